/**
 * Keeps a block open for the messages that were queued for its exclusive handlers before its steps had finished. A result or a
 * person may finish the steps while a handler is busy, and must not pass those messages.
 */
import { isEventSubProcess } from '../../../definitions/model/model.ts';
import { isExclusive } from '../../../definitions/model/paths.ts';
import type { LiveScope, LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import { Order } from './order.ts';

/** Lets the last token of a block's steps wait at their end, and returns whether it does. */
export function holdForQueued(step: Step, token: LiveToken): boolean {
  if (step.queues.length === 0 || token.state !== 'running' || hasKeptOrder(step)) return false;
  const { id: tokenId, scope, elementId } = token;
  const isStep = (other: LiveToken): boolean => !isEventSubProcess(scope.graph.node(other.elementId));
  if (!isStep(token) || [...scope.tokens].some((other) => other !== token && isStep(other))) return false;
  if (!hasQueued(step, scope, Infinity)) return false;
  token.state = 'waiting';
  const queuedUpToMs = step.context.nowMs;
  step.addWait(token, { kind: 'hold', id: step.allocate(), tokenId, elementId, before: 'end', queuedUpToMs });
  return true;
}

/** Lets the blocks end whose handlers have taken those messages. Returns whether there were any. */
export function releaseEmptied(step: Step): boolean {
  if (step.before.mailbox === undefined && !step.isRepairing) return false;
  let hasReleased = false;
  for (const wait of [...step.waits.values()]) {
    if (wait.kind !== 'hold' || wait.queuedUpToMs === undefined) continue;
    const token = step.holderOf(wait);
    if ('tokens' in token || hasQueued(step, token.scope, wait.queuedUpToMs)) continue;
    step.satisfyWait(wait);
    step.enqueue(token, 'leaving');
    hasReleased = true;
  }
  return hasReleased;
}

/** A message or a timer is taken only as the oldest event, so all that is still queued has come later. */
function hasKeptOrder({ stimulus, firedDueAtMs }: Step): boolean {
  if (stimulus?.kind === 'message') return (stimulus.envelope ?? stimulus.dequeued) !== undefined;
  return stimulus?.kind === 'queueHead' || firedDueAtMs > 0;
}

function hasQueued(step: Step, block: LiveScope, upToMs: number): boolean {
  const order = new Order(step, null);
  return step.queues.some((queue) => {
    const wait = queue.head.atMs <= upToMs ? order.waitFor(queue) : undefined;
    return (
      wait?.scopeId === block.id && isExclusive(block.graph.node(block.graph.node(wait.elementId).parentId))
    );
  });
}
