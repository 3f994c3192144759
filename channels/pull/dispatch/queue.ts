/**
 * A queue is the part of a channel whose tasks are alike in who may take them. Fetches wait on queues, and claims,
 * hand-offs and wake-ups go by queue, so a fetch never comes near a task that it may not have.
 *
 * - Each channel of a live deployment is in exactly one queue.
 * - Whatever `admits` reads of an endpoint is part of `partitionOf`. Otherwise it would refuse a whole queue for one member.
 * - While nothing tells the deployments of a channel apart, they share one queue, whose key is the channel's name.
 *   An installation without scopes then pays nothing for having many tenants.
 */
import { isInScope, type Scope } from '../../../engine/ports/scope.ts';
import type { ChannelEndpoint, ServiceGate } from '../../../engine/ports/transport.ts';

export type QueueEndpoint = Pick<
  ChannelEndpoint,
  'name' | 'deploymentId' | 'tenant' | 'module' | 'task' | 'gate' | 'isFair' | 'keyLimit'
>;

export interface Queue {
  /** The key is the same on every replica, and from one deployment of a module to the next. */
  readonly key: string;
  readonly channel: string;
  /** The channel in each live deployment; never empty. A deployment that computes job types appears with its wildcard name. */
  readonly endpoints: readonly QueueEndpoint[];
}

/** Decides which queues a fetch may take from. It is plain data, because its JSON is the key of a cache. */
export interface QueueAccess {
  readonly scope: Scope;
  /** The digest of a registered worker's release, or `ANY_RELEASE`. Without it, channels that pin a release are excluded. */
  readonly release?: string;
}

/** Matches every pinned release. The simulator uses it, because it stands in for every worker. */
export const ANY_RELEASE = '*';

/** Endpoints of one channel with the same partition share a queue. */
export function partitionOf(
  { tenant, module, task, gate, isFair, keyLimit }: QueueEndpoint,
  isScoped: boolean,
): string {
  const place = isScoped || isFair === true ? JSON.stringify([tenant, module]) : '';
  const keys = keyLimit === undefined ? 'fair' : 'keys';
  return `${place}${task?.release ?? ''}${gate?.id ?? ''}${isFair === true ? keys : ''}`;
}

/** Returns the gate of the queue's service, if it has one. */
export function gateOf(queue: Queue | undefined): ServiceGate | undefined {
  return queue?.endpoints[0]?.gate;
}

/** Returns the limits of the queue's newest deployment, if it has any, so that a new limit also holds for the backlog. */
export function keyLimitOf({ endpoints }: Queue): QueueEndpoint['keyLimit'] {
  return endpoints[0]?.keyLimit;
}

export function admits(queue: Queue, { scope, release }: QueueAccess): boolean {
  const { channel, endpoints } = queue;
  return (
    isOpenTo(queue, release) &&
    (scope === null || endpoints.every(({ tenant, module }) => isInScope(scope, { tenant, module, channel })))
  );
}

/** Whether the queue pins no release, or this one. */
export function isOpenTo({ endpoints }: Queue, release: QueueAccess['release']): boolean {
  const pinned = endpoints[0]?.task?.release ?? null;
  return pinned === null || pinned === release || release === ANY_RELEASE;
}

/** Joins the channel and the partition with a NUL, which no channel name contains. */
export function queueKey(channel: string, partition: string): string {
  return partition === '' ? channel : `${channel}\0${partition}`;
}

export function splitQueueKey(key: string): readonly [channel: string, partition: string] {
  const end = key.indexOf('\0');
  return end < 0 ? [key, ''] : [key.slice(0, end), key.slice(end + 1)];
}
