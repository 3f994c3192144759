/** Says why the repair of a delivery was refused, or why it is risky. */
import { EngineError } from '../../../base/engine-error.ts';
import { readDeliveryState } from '../../../engine/store/queries/deliveries.ts';
import type { Services } from '../services.ts';

export const deliveryCodes = ['SUTRA.DELIVERY.NOT_FOUND', 'SUTRA.DELIVERY.NOT_POISONED'];

/** Reads a delivery with the gate that holds it back, if any. */
export async function readHeld({ database, policies }: Services, id: string) {
  const row = await readDeliveryState(database, id);
  return (await policies.withHolds(row === null ? [] : [row]))[0];
}

/** Throws the reason why a delivery was not changed: it does not exist, or it is not poisoned. */
export async function refuse(services: Services, id: string, isRetry = false): Promise<never> {
  const more = { attributes: { deliveryId: id } };
  const row = await readHeld(services, id);
  if (row === undefined)
    throw new EngineError('SUTRA.DELIVERY.NOT_FOUND', `there is no delivery ${id}`, more);
  const detail =
    row.heldBy === undefined
      ? 'An attempt is due or under way.'
      : `It waits for the service ${row.heldBy.service}. ${row.heldBy.explanation ?? ''}`;
  const message = `delivery ${id} is not poisoned; it is still being tried${isRetry ? `. ${detail}` : ''}`;
  throw new EngineError('SUTRA.DELIVERY.NOT_POISONED', message, more);
}

export function callRefusal(id: string): EngineError {
  const message = `a call waits for delivery ${id}, so it cannot be discarded; run \`sutra delivery retry ${id}\` or \`sutra delivery resolve ${id}\`, or move or cancel its instance`;
  return new EngineError('SUTRA.DELIVERY.CALL_WAITS', message, { attributes: { deliveryId: id } });
}

/** With `effect: once`, a plain retry ends a doubt. It must not also mean "try now", because the next attempt may raise one at any time. */
export function hasteRefusal(id: string): EngineError {
  const message = `delivery ${id} has effect: once and is still being tried; to try it now, use \`sutra delivery retry --failing\` or keepDoubt=true, which send no request in doubt`;
  return new EngineError('SUTRA.DELIVERY.NOT_POISONED', message, { attributes: { deliveryId: id } });
}

/** Returns the warning for the retry of a delivery whose key has expired. @param isSent its incident has said so before */
export function expiryWarning(isSent: boolean): string {
  const risk = 'the request may have had its effect, and the lifetime of its key has passed';
  return isSent
    ? `${risk}, so the service may do the work again`
    : `${risk}, so it is not sent, and raises the incident SUTRA.OUTBOX.KEY_EXPIRED`;
}

/** Returns the warning for the retry of a delivery that a changed `bind` has stopped. */
export function addressWarning(isAllowed: boolean): string {
  const risk = 'the request may have had its effect at another address';
  return isAllowed
    ? `${risk}, so a service that does not know its key may do the work again`
    : `${risk}, so it is sent only if the channel has that bind again`;
}
