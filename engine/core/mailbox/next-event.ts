/** Lets queued messages and due timers pass one at a time, the oldest first (order.ts). */
import { refusal, runUnlessHalted, type StimulusOf } from '../apply-stimulus.ts';
import { findWait } from '../data/correlation.ts';
import { lateCallOf } from '../late-reports.ts';
import type { AdvanceResult } from '../state/effect.ts';
import type { Failure, WaitOf } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import type { Stimulus } from '../state/stimulus.ts';
import { meetArrival } from './arrivals.ts';
import type { Acceptance, Dequeued, Mailbox, MessageQueue, QueuePlace } from './mailbox.ts';
import { isOrdered, Order } from './order.ts';
import type { Receiver } from './process-receivers.ts';
import { fits, receiversAhead } from './receivers.ts';

/** Gives a message that comes out of the mailbox the keys of its queue. */
export function withQueueKeys<Of extends Stimulus>(step: Step, stimulus: Of): Of {
  const queue = stimulus.kind === 'message' && stimulus.dequeued && queueWithHead(step, stimulus.dequeued);
  return queue ? { ...stimulus, key: queue.key, aliases: queue.aliases } : stimulus;
}

/** Queues a message or holds a timer that is not the oldest event. Returns null if the stimulus is to be applied. @throws NeedsParts */
export function keepOrder(step: Step, stimulus: Stimulus): AdvanceResult | null {
  if (stimulus.kind === 'timer') return meetTimer(step, stimulus);
  if (stimulus.kind === 'queueHead') return correctHead(step, stimulus);
  if (stimulus.kind !== 'message' || stimulus.processes !== undefined) return null;
  if (lateCallOf(step, stimulus) !== undefined) return null;
  return stimulus.dequeued === undefined
    ? meetArrival(step, stimulus)
    : dequeue(step, stimulus, stimulus.dequeued);
}

/** A held timer has no row. `askForNext` sets it again when its turn has come. */
function meetTimer(step: Step, { waitId }: StimulusOf<'timer'>): AdvanceResult | null {
  const wait = step.waits.get(waitId);
  if (wait?.kind !== 'timer' || !isOrdered(step, wait)) return null;
  if (step.before.mailbox?.isPressing === true) step.requireParts();
  const order = new Order(step, step.before.failure);
  // The barrier holds the other timers of a failed or paused instance.
  if (!order.isBlocked(wait) && (!order.canTake(wait) || isOldestTimer(order, wait))) return null;
  step.replaceWait({ ...wait, isHeld: true });
  step.holdsTimer = true;
  return step.finish();
}

function isOldestTimer(order: Order, { dueAtMs }: WaitOf<'timer'>): boolean {
  const messageAtMs = order.firstQueue()?.head.atMs ?? Infinity;
  return dueAtMs < messageAtMs && dueAtMs <= (order.firstTimer()?.dueAtMs ?? Infinity);
}

function dequeue(step: Step, stimulus: StimulusOf<'message'>, place: Dequeued): AdvanceResult | null {
  const queue = queueWithHead(step, place);
  if (queue?.head.id !== place.head.id) return notNext(step);
  step.requireParts();
  if (nextEvent(new Order(step, step.before.failure)) !== queue) return notNext(step);
  // A migration may have given the wait a type, which the queue has not recorded.
  if (findWait(step, stimulus) === undefined) {
    const text = `instance ${step.before.instanceId} no longer takes this message on channel ${queue.channel}`;
    return refusal('SUTRA.INBOUND.NOT_CORRELATED', text);
  }
  removeHead(step, queue, place.next);
  return null;
}

/** Notes the true time of a queue's first message (M2), or that the message has gone without being taken. */
function correctHead(step: Step, stimulus: StimulusOf<'queueHead'>): AdvanceResult {
  const { head } = stimulus;
  const queue = queueWithHead(step, stimulus);
  if (queue === undefined || queue.head.id === head?.id) return notNext(step);
  if (head === null) {
    step.history('messageDropped', null, { channel: queue.channel, count: 1 });
    removeHead(step, queue, null);
  } else replaceQueue(step, queue, { ...notDue(queue), head });
  // The end of a block may have waited for the message.
  return runUnlessHalted(step);
}

function queueWithHead({ queues }: Step, { queueId, number }: QueuePlace): MessageQueue | undefined {
  return queues.find(({ id, first }) => id === queueId && first === number);
}

function removeHead(step: Step, queue: MessageQueue, next: Acceptance | null): void {
  const { first, count, head } = queue;
  if (count === 1) step.queues = step.queues.filter((other) => other !== queue);
  else
    replaceQueue(step, queue, { ...notDue(queue), first: first + 1, count: count - 1, head: next ?? head });
}

function replaceQueue(step: Step, old: MessageQueue, queue: MessageQueue): void {
  step.queues = step.queues.map((each) => (each === old ? queue : each));
}

function notDue({ isDue: _, ...queue }: MessageQueue): MessageQueue {
  return queue;
}

function notNext({ before }: Step): AdvanceResult {
  return refusal(
    'SUTRA.CORE.WAIT_GONE',
    `the message is not the next event of instance ${before.instanceId}`,
  );
}

function nextEvent(order: Order): MessageQueue | WaitOf<'timer'> | undefined {
  const queue = order.firstQueue();
  const timer = order.firstTimer();
  return queue !== undefined && queue.head.atMs <= (timer?.dueAtMs ?? Infinity) ? queue : timer;
}

/**
 * Ends a turn: drops the queues that no wait can take any more, and asks for the oldest event. Returns the mailbox to store.
 * @throws NeedsParts
 */
export function askForNext(step: Step, failure: Failure | null): Mailbox | undefined {
  if (step.before.mailbox === undefined && step.queues.length === 0 && !step.holdsTimer) return undefined;
  const order = new Order(step, failure);
  const isAwaited = (queue: MessageQueue): boolean => order.waitFor(queue) !== undefined;
  if (step.before.mailbox?.isPressing === true || step.holdsTimer || step.queues.some(isAwaited))
    step.requireParts();
  dropUnreachable(step);
  const next = nextEvent(order);
  if (next !== undefined && 'dueAtMs' in next) release(step, next);
  const queues = step.queues.map((queue) => (queue === next ? askFor(step, queue) : notDue(queue)));
  const isPressing = queues.some(isAwaited) || [...step.waits.values()].some((wait) => 'isHeld' in wait);
  if (isPressing) return { queues, isPressing };
  return queues.length === 0 ? undefined : { queues };
}

/** Lists the queues whose messages no wait can take any more. */
export function unreachableQueues(step: Step): readonly MessageQueue[] {
  if (step.endedAs !== null || step.queues.length === 0) return step.queues;
  const order = new Order(step, null);
  let ahead: readonly Receiver[] | null = null;
  return step.queues.filter((queue) => {
    if (order.waitFor(queue) !== undefined) return false;
    ahead ??= receiversAhead(step);
    return queue.waitIdsBelow !== undefined || !ahead.some((receiver) => fits(receiver, queue));
  });
}

function dropUnreachable(step: Step): void {
  const dropped = unreachableQueues(step);
  for (const { id: queueId, channel, count, mayStart = false } of dropped) {
    if (!mayStart) step.history('messageDropped', null, { channel, count });
    step.effects.push({ kind: 'queueDropped', queueId, mayStart });
  }
  step.queues = step.queues.filter((queue) => !dropped.includes(queue));
}

function askFor(step: Step, queue: MessageQueue): MessageQueue {
  if (queue.isDue !== true) step.effects.push({ kind: 'messageDue', queueId: queue.id, number: queue.first });
  return { ...queue, isDue: true };
}

function release(step: Step, { isHeld, ...wait }: WaitOf<'timer'>): void {
  if (isHeld !== true) return;
  const { id: waitId, elementId, dueAtMs } = wait;
  step.replaceWait(wait);
  // A migration may have given the timer a row again.
  step.effects.push({ kind: 'timerCleared', waitId });
  step.effects.push({ kind: 'timerSet', waitId, elementId, dueAtMs, partId: step.scopeOf(wait).partId });
}
