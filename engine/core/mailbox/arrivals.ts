/**
 * Decides whether a message that arrives is taken now, queued or refused. A message may be early, but never late.
 *
 * - Each open wait has room for one message that it cannot take yet. If an older event ends that wait, no later one gets it.
 * - A wait that is still to come has room for one, unless the instance has already waited for that channel and key.
 * - A stream has room for any number: a non-interrupting event, a wait with `queue: true`, or a start that correlates.
 */
import { staysOpen } from '../../../definitions/model/paths.ts';
import { admissionOf, refusal, notWaitingRefusal, type StimulusOf } from '../apply-stimulus.ts';
import { BLOCKED } from '../barrier.ts';
import {
  addressOf,
  findWait,
  isKeyOfSend,
  matchingWaits,
  shareAlias,
  sourceOf,
} from '../data/correlation.ts';
import { admitMessage } from '../messages/admit-message.ts';
import type { AdvanceResult } from '../state/effect.ts';
import type { AliasValue, WaitOf } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { isClosing } from './block-ends.ts';
import { isOlder, type Acceptance, type Address, type Envelope, type MessageQueue } from './mailbox.ts';
import { isOrdered, Order } from './order.ts';
import { receiversOf, type Receiver } from './process-receivers.ts';
import { allReceivers, fits, receiversAhead } from './receivers.ts';

type Arrival = StimulusOf<'message'>;

/** Returns null if the message is to be applied as usual, which may be a refusal. @throws NeedsParts */
export function meetArrival(step: Step, stimulus: Arrival): AdvanceResult | null {
  const { envelope } = stimulus;
  // No repair follows a block, so the sender must not be told that its message is kept.
  if (step.before.failure?.code === BLOCKED) return null;
  const wait = findWait(step, stimulus);
  if (wait !== undefined && !isOrdered(step, wait)) return null;
  const order = new Order(step, step.before.failure);
  if (envelope === undefined) return wait !== undefined && order.isBlocked(wait) ? busy(step) : null;
  const isOpen = wait?.kind === 'message' && isOpenFor(step, wait, envelope);
  if (isOpen && order.canTake(wait) && isOldest(step, order, envelope)) return null;
  const receivers = allReceivers(step);
  const address = heldAddress(step, addressOf(stimulus), receivers);
  if (address === null || !receivers.some((receiver) => fits(receiver, address))) return null;
  const queue = step.queues.find((each) => isSameAddress(each, address));
  const waits = matchingWaits(step, address).filter((each) => each.kind === 'message');
  // A local message has the key of its send, and its own keys say that it is for another instance.
  if (waits.length === 0 && address.aliases.length === 0 && stimulus.aliases.length > 0) return null;
  const open = waits.filter((each) => isOpenFor(step, each, envelope));
  const ahead = receiversAhead(step).filter((receiver) => fits(receiver, address));
  const room = roomFor(step, address, open, ahead, envelope);
  if ((queue?.count ?? 0) >= room) {
    // A message that may start an instance waits in the buffer for the next one.
    const isForNext = envelope.mayStart === true && ahead.length === 0;
    return isForNext ? notWaitingRefusal(step.before, address.channel) : late(step, address, queue, ahead);
  }
  const invalid = invalidRefusal(step, stimulus, open[0], ahead);
  if (invalid !== null) return invalid;
  const { id, atMs = step.context.nowMs } = envelope;
  const isForOpenWaits = open.length > 0 && room < Infinity;
  const joined = queue ?? emptyQueue(step, address, { ...envelope, atMs }, isForOpenWaits);
  return enqueue(step, joined, { id, atMs }, open.length === 0);
}

/** A buffered message is early for every wait, however late it is offered. So the second round of a loop cannot take it. */
function isOpenFor(step: Step, wait: WaitOf<'message'>, { wasBuffered, mayStart }: Envelope): boolean {
  if (isClosing(step, wait)) return false;
  if (wasBuffered !== true) return true;
  const node = step.scopeOf(wait).graph.node(wait.elementId);
  const queue = sourceOf(node, wait.trigger)?.queue ?? mayStart;
  if (queue !== undefined || staysOpen(node)) return queue !== false;
  return recordsOf(step, wait).every(
    (record = []) => record.filter((name) => name === wait.channel).length < 2,
  );
}

function recordsOf(
  { aliases: held }: Step,
  { aliases }: Pick<Address, 'aliases'>,
): readonly AliasValue['awaitedOn'][] {
  return held.filter((key) => shareAlias([key], aliases)).map(({ awaitedOn }) => awaitedOn);
}

/** The clock is read only if a timer or another message competes. */
function isOldest(step: Step, order: Order, { id, atMs }: Envelope): boolean {
  const queue = order.firstQueue();
  if (queue !== undefined && (atMs === undefined || isOlder(queue.head, { id, atMs }))) return false;
  const timer = order.firstTimer();
  return timer === undefined || (atMs ?? step.context.nowMs) <= timer.dueAtMs;
}

/** Keeps only what can decide between this instance's waits, so that a sender cannot make a queue for each message. */
function heldAddress(step: Step, given: Address, receivers: readonly Receiver[]): Address | null {
  const { channel, messageType, qualifiedTypes } = given;
  const aliases = given.aliases.filter((alias) => shareAlias(step.aliases, [alias]));
  const key = given.key !== null && isKeyOfSend(step, given.key) ? given.key : null;
  if (key === null && aliases.length === 0) return null;
  const hasTypes = receivers.some(
    ({ source }) => source.channel === channel && source.messageType.kind !== 'any',
  );
  if (!hasTypes) return { channel, key, aliases, messageType: null };
  return { channel, key, aliases, messageType, ...(qualifiedTypes && { qualifiedTypes }) };
}

function isSameAddress(one: Address, other: Address): boolean {
  const textOf = ({ channel, key, aliases, messageType, qualifiedTypes }: Address): string =>
    JSON.stringify([channel, key, aliases, messageType, qualifiedTypes]);
  return one.channel === other.channel && textOf(one) === textOf(other);
}

function roomFor(
  step: Step,
  address: Address,
  open: readonly WaitOf<'message'>[],
  ahead: readonly Receiver[],
  { mayStart }: Envelope,
): number {
  if (open.some((wait) => staysOpen(step.scopeOf(wait).graph.node(wait.elementId)))) return Infinity;
  if (ahead.length === 0 || ahead.some(({ source }) => source.queue === false)) return open.length;
  // A single wait that takes no stream could get the double click, so all must agree.
  if (mayStart === true || ahead.every(({ node, source }) => source.queue === true || staysOpen(node)))
    return Infinity;
  return open.length > 0 ? open.length : Number(isEarly(step, address, ahead));
}

/** Whether the instance has yet to wait for the channel and key. Without a record, the places of the tokens must prove it. */
function isEarly(step: Step, address: Address, ahead: readonly Receiver[]): boolean {
  const records = recordsOf(step, address);
  if (address.key === null && records.every((record) => record !== undefined))
    return records.every((record) => !record.includes(address.channel));
  const own = receiversOf(step.root.graph);
  return allReceivers(step)
    .filter((receiver) => fits(receiver, address))
    .every((each) => ahead.includes(each) && own.whole.receivers.includes(each) && !own.isRepeated(each));
}

/** The sender of an invalid message is told at once. The wait that takes the message judges it again. */
function invalidRefusal(
  step: Step,
  { message }: Arrival,
  wait: WaitOf<'message'> | undefined,
  ahead: readonly Receiver[],
): AdvanceResult | null {
  const admissions =
    wait === undefined
      ? ahead.map(({ source }) => admitMessage(step.budget, step.root, source, message))
      : [admissionOf(step, wait, message)];
  if (admissions.some(({ kind }) => kind === 'admitted')) return null;
  return admissions.find((admission) => admission.kind === 'refused') ?? null;
}

function emptyQueue(
  step: Step,
  address: Address,
  { id, atMs, mayStart }: Envelope & Acceptance,
  isForOpenWaits: boolean,
): MessageQueue {
  const queueId = step.allocate();
  return {
    id: queueId,
    ...address,
    first: 1,
    count: 0,
    head: { id, atMs },
    ...(mayStart && { mayStart }),
    ...(isForOpenWaits && { waitIdsBelow: queueId }),
  };
}

function enqueue(step: Step, queue: MessageQueue, { id, atMs }: Acceptance, isEarly: boolean): AdvanceResult {
  const { id: queueId, channel, first, count } = queue;
  step.queues = [...step.queues.filter((other) => other !== queue), { ...queue, count: count + 1 }];
  step.history('messageQueued', null, { channel, messageId: id });
  step.effects.push({ kind: 'messageQueued', queueId, number: first + count, atMs, isEarly });
  return step.finish();
}

function late(
  { before }: Step,
  { channel }: Address,
  queue: MessageQueue | undefined,
  ahead: readonly Receiver[],
): AdvanceResult {
  const state =
    queue === undefined ? 'does not wait for this message now' : 'has queued a message with this key already';
  const outlook = ahead.length === 0 ? 'has no later wait' : 'a later wait lacks queue: true';
  return {
    kind: 'refused',
    code: 'SUTRA.INBOUND.NOT_CORRELATED',
    message: `instance ${before.instanceId} ${state}, and ${outlook} (channel ${channel})`,
    isRetryable: false,
    attributes: { reason: 'late' },
  };
}

function busy({ before }: Step): AdvanceResult {
  const text = `a handler of instance ${before.instanceId} is running, and this message cannot be queued behind it`;
  return refusal('SUTRA.INBOUND.NOT_CORRELATED', text, true);
}
