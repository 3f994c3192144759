/** JSON Schemas of the responses about deliveries. */
import { DELIVERY_STATES } from '../../../../engine/store/queries/deliveries.ts';
import {
  count,
  flag,
  instant,
  listOf,
  object,
  oneOf,
  orNull,
  page,
  schemaRef,
  stepWarnings,
  text,
  uuid,
  type Schema,
} from './parts.ts';

const failingSince = {
  ...orNull(instant),
  description: 'Null unless it has failed and is still being tried.',
};

const doubt = {
  effect: orNull(oneOf(['once'])),
  doubtSince: {
    ...orNull(instant),
    description: 'The start of the first attempt that may have had its effect.',
  },
  isKeyExpired: { ...flag, description: "The channel's key-lifetime has passed since then." },
  isAddressChanged: {
    ...flag,
    description: "It has an incident because the channel's bind has changed since then.",
  },
};

const repaired = { deliveryId: uuid, channel: text, transport: text, instanceId: uuid };

export const deliverySchemas: Readonly<Record<string, Schema>> = {
  OpenDelivery: object({
    id: uuid,
    channel: text,
    transport: text,
    processId: text,
    elementId: text,
    idempotencyKey: text,
    state: oneOf(DELIVERY_STATES),
    'heldBy?': schemaRef('ServiceHold'),
    attempts: count,
    visibleAt: instant,
    lastError: orNull(text),
    failingSince,
    ...doubt,
    createdAt: instant,
  }),
  Delivery: object({
    id: uuid,
    deploymentId: text,
    tenant: text,
    module: text,
    version: text,
    channel: text,
    transport: text,
    processId: text,
    instanceId: uuid,
    elementId: text,
    idempotencyKey: text,
    expectsAnswer: flag,
    state: oneOf(DELIVERY_STATES),
    'heldBy?': schemaRef('ServiceHold'),
    attempts: count,
    visibleAt: { ...instant, description: 'When an open one is tried (again).' },
    deadline: { ...orNull(instant), description: 'From then on it is not tried any more.' },
    lastError: orNull(text),
    failingSince,
    ...doubt,
    createdAt: instant,
  }),
  DeliveryPage: page('deliveries', 'Delivery', stepWarnings),
  FailingChannelList: object({
    channels: listOf(
      object({
        tenant: text,
        module: text,
        channel: text,
        count,
        failingSince: instant,
        failingSeconds: { type: 'number' },
        deliveryId: { ...uuid, description: 'The oldest of them. The next fields are its own.' },
        instanceId: uuid,
        attempts: count,
        lastError: orNull(text),
      }),
    ),
    isCut: flag,
  }),
  RequeueDeliveryAnswer: object({
    ...repaired,
    status: { const: 'OPEN' },
    'heldBy?': schemaRef('ServiceHold'),
    'warnings?': listOf(text),
  }),
  RenewDeliveryAnswer: object({ ...repaired, status: { const: 'REPLACED' }, 'warnings?': listOf(text) }),
  ResolveDeliveryAnswer: object({ ...repaired, status: { const: 'RESOLVED' } }),
  DiscardDeliveryAnswer: object({ ...repaired, status: { const: 'DISCARDED' } }),
};
