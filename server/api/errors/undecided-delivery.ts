/** Refuses to retry a delivery in passing, because that could do its work twice. */
import { EngineError } from '../../../base/engine-error.ts';

export function undecidedDelivery(id: string): EngineError {
  const message = `delivery ${id} may have had its effect; check that, then run \`sutra delivery retry ${id}\` or \`sutra delivery resolve ${id}\``;
  return new EngineError('SUTRA.OUTBOX.OUTCOME_UNKNOWN', message, { attributes: { deliveryId: id } });
}
