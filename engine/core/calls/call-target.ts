import type { FlowNode, ServiceTask } from '../../../definitions/model/model.ts';

export interface CallTarget {
  readonly channel: string;
  readonly registeredName: string | null;
}

/** Returns the channel that a service task calls, or null if the engine does the work itself. */
export function callTarget(node: ServiceTask): CallTarget | null {
  const { implementation } = node;
  if (implementation.kind !== 'channel' && implementation.kind !== 'registered') return null;
  if (implementation.kind === 'channel') return { channel: implementation.channel, registeredName: null };
  return { channel: `registered:${implementation.name}`, registeredName: implementation.name };
}

/** Returns the declared channel that the node calls, or null if it calls none. */
export function channelOf(node: FlowNode | undefined): string | null {
  if (node === undefined || !('implementation' in node)) return null;
  return node.implementation.kind === 'channel' ? node.implementation.channel : null;
}
