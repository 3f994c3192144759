/** Marks the sends to a broker that must arrive in the order in which their instance made them. */
import { KEY_HEADER, TARGET_HEADER } from '../../../base/broker-address.ts';
import { sha256 } from '../../../base/sha256.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import { transportKindOf } from '../../../definitions/notations/channels/transports.ts';
import type { OutboxRow } from '../../store/outbox/outbox.ts';

/**
 * Sends share a key if they have the same instance, destination and `record-key`, even through different channels. A folder
 * keeps no order, and neither does Kafka among records without a key.
 *
 * @param turn orders the sends of different commits, because ids rise only within one replica.
 */
export function withOrder(row: OutboxRow, model: PackageModel | undefined, turn: number): OutboxRow {
  const channel = model?.channels.get(row.channel);
  if (channel?.broker?.isOrdered !== true) return row;
  const kind = transportKindOf(channel)?.broker;
  const key = Object.entries(row.headers).find(([name]) => name.toLowerCase() === KEY_HEADER)?.[1];
  if (kind?.place === 'folder' || (kind?.isPartitioned === true && key === undefined)) return row;
  const { exchange, target } = channel.broker;
  const parts = [
    row.instanceId,
    row.transport,
    channel.bind,
    exchange,
    row.headers[TARGET_HEADER] ?? target,
    key,
  ];
  const orderKey = sha256(JSON.stringify(parts)).toString('base64', 0, 18);
  return { ...row, policy: { orderKey, turn, ...row.policy } };
}
