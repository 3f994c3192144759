/** An operator replaces the request of a call by one that the current model computes from the current variables. */
import { EngineError } from '../../../base/engine-error.ts';
import { coreCodes } from '../../../engine/core/state/codes.ts';
import { readDeliveryState } from '../../../engine/store/queries/deliveries.ts';
import { jsonAnswer } from '../http/answer.ts';
import * as about from './concerns.ts';
import { refuse } from './delivery-refusals.ts';
import { uuidOf } from './path-parameters.ts';
import { defineRoute, jsonDoc, type RestRoute } from './rest-route.ts';
import { COMMAND_CODES } from './routes/instances.ts';

const CODES: readonly string[] = [
  ...COMMAND_CODES,
  'SUTRA.DELIVERY.NOT_FOUND',
  'SUTRA.DELIVERY.NOT_A_CALL',
  'SUTRA.DELIVERY.INPUT_REFUSED',
  'SUTRA.CORE.REQUEST_IN_DOUBT',
  'SUTRA.CORE.REQUEST_IN_FLIGHT',
  'SUTRA.CORE.CALL_NOT_RENEWABLE',
  'SUTRA.CORE.BLOCKED',
];

const HELD_WARNING =
  'the old request may have been sent after the backup; the new one has another key, so look the old one up before you end the hold';

export const renewDeliveryRoute: RestRoute = defineRoute({
  method: 'POST',
  path: '/admin/deliveries/{id}/renew',
  concerns: about.deliveries,
  grant: 'operate',
  operationId: 'renewDelivery',
  tag: 'admin',
  summary:
    'Replaces the request of a call by one from the current variables and model, with a new idempotency key. No attempt may be in flight or in doubt.',
  params: { id: uuidOf('a delivery id') },
  answers: { 200: jsonDoc('The delivery is gone, and its call has made a new one.', 'RenewDeliveryAnswer') },
  codes: CODES,
  handle: async ({ params: { id }, caller }, services) => {
    const row = (await readDeliveryState(services.database, id)) ?? (await refuse(services, id));
    const { channel, transport, instanceId, idempotencyKey: key } = row;
    if (!row.expectsAnswer) {
      const message = `delivery ${id} is a send, so no step can compute its request again`;
      throw new EngineError('SUTRA.DELIVERY.NOT_A_CALL', message, { attributes: { deliveryId: id } });
    }
    await services.instances
      .by(caller.principal)
      .run(instanceId, { kind: 'callRenewed', key, isDelivery: true }, null, 'renewDelivery')
      .catch(refuseInput);
    services.log.info('outbox.delivery-replaced', { deliveryId: id, transport });
    const warned = services.heldSince !== undefined && { warnings: [HELD_WARNING] };
    return jsonAnswer(200, { deliveryId: id, channel, transport, instanceId, status: 'REPLACED', ...warned });
  },
});

/** A step that cannot build its request refuses under a code of its own, such as that of a failed expression. */
function refuseInput(cause: unknown): never {
  const isOfStep =
    cause instanceof EngineError && !CODES.includes(cause.code) && Object.hasOwn(coreCodes, cause.code);
  if (!isOfStep) throw cause;
  const attributes = { code: cause.code };
  throw new EngineError('SUTRA.DELIVERY.INPUT_REFUSED', cause.message, { attributes, cause });
}
