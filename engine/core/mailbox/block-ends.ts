/**
 * The end of a block's steps has its place in the order of events (order.ts), at the time of the event that led to it.
 *
 * B1 The steps leave their block once no exclusive handler of it runs, and no older message or timer is left for its handlers.
 * B2 Meanwhile the block's handlers take no new message.
 * B3 An error, and an exit from a handler or beside other steps, are interruptions and wait for nothing.
 */
import { isEventSubProcess } from '../../../definitions/model/model.ts';
import { isExclusive } from '../../../definitions/model/paths.ts';
import { isHalted } from '../halt.ts';
import type { LiveScope, LiveToken } from '../state/live-state.ts';
import type { Wait, WaitOf } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { isOlder, type BlockEnd, type MessageQueue } from './mailbox.ts';
import { isOrdered, Order } from './order.ts';

export interface HeldEnd {
  readonly wait: WaitOf<'hold'>;
  readonly token: LiveToken;
  readonly end: BlockEnd;
}

/** Lets a token wait that is about to leave the blocks up to `outermost` (B1), and returns whether it does. */
export function holdBlockEnd(step: Step, token: LiveToken, outermost: LiveScope): boolean {
  if (token.state !== 'running' || step.releasedEnds?.delete(token) === true) return false;
  const blocks = blocksLeftBy(token, outermost.id);
  if (blocks.length === 0 || (step.before.mailbox === undefined && !blocks.some(runsHandler))) return false;
  const queueEnds = step.queues.map(({ id, first, count }) => ({ queueId: id, number: first + count }));
  const blockEnd = { scopeId: outermost.id, queueEnds, ...timeOfTurn(step) };
  if (!isBusy(step, blocks, blockEnd)) return false;
  const { id: tokenId, elementId } = token;
  token.state = 'waiting';
  step.addWait(token, { kind: 'hold', id: step.allocate(), tokenId, elementId, before: 'end', blockEnd });
  return true;
}

export function heldEndsOf(step: Step): readonly HeldEnd[] {
  const held: HeldEnd[] = [];
  for (const wait of step.waits.values()) {
    if (wait.kind !== 'hold' || wait.blockEnd === undefined) continue;
    const token = step.holderOf(wait);
    if (!('tokens' in token)) held.push({ wait, token, end: wait.blockEnd });
  }
  return held;
}

/** Lets the token leave if its blocks are no longer busy, and returns whether it does. */
export function releaseBlockEnd(step: Step, { wait, token, end }: HeldEnd): boolean {
  if (isBusy(step, blocksLeftBy(token, end.scopeId), end)) return false;
  step.satisfyWait(wait);
  (step.releasedEnds ??= new Set()).add(token);
  step.enqueue(token, 'leaving');
  return true;
}

/** Whether the wait is a handler of a block whose steps have ended (B2). */
export function isClosing(step: Step, wait: Wait): boolean {
  return heldEndsOf(step).some(({ token, end }) =>
    handlerWaitsOf(blocksLeftBy(token, end.scopeId)).has(wait),
  );
}

/** Lists the scopes around the token, up to the given one. There are none if its leaving is an interruption (B3). */
function blocksLeftBy(token: LiveToken, outermostId: number): readonly LiveScope[] {
  const { scope } = token;
  if (isHandler(token)) return [];
  for (const other of scope.tokens)
    if (other !== token && !isHandler(other) && other.compensating?.isBesideFlow !== true) return [];
  if (scope.id === outermostId || scope.owner === null) return [scope];
  const outer = blocksLeftBy(scope.owner, outermostId);
  return outer.length === 0 ? outer : [scope, ...outer];
}

function isHandler({ scope, elementId }: LiveToken): boolean {
  return isEventSubProcess(scope.graph.node(elementId));
}

function runsHandler({ graph, tokens }: LiveScope): boolean {
  return tokens.size > 1 && [...tokens].some(({ elementId }) => isExclusive(graph.node(elementId)));
}

function handlerWaitsOf(blocks: readonly LiveScope[]): ReadonlySet<Wait> {
  return new Set(blocks.flatMap(({ waits, owner }) => [...waits, ...(owner?.waits ?? [])]));
}

function isBusy(step: Step, blocks: readonly LiveScope[], end: BlockEnd): boolean {
  if (blocks.some(runsHandler)) return true;
  const waits = handlerWaitsOf(blocks);
  const isOlderTimer = (wait: Wait): boolean =>
    wait.kind === 'timer' && wait.dueAtMs < end.atMs && isOrdered(step, wait);
  if (end.isKept !== true && [...waits].some(isOlderTimer)) return true;
  const order = new Order(step, null);
  return step.queues
    .filter((queue) => beginsBefore(queue, end))
    .flatMap((queue) => order.waitFor(queue) ?? [])
    .some((wait) => waits.has(wait));
}

function beginsBefore({ id, first, head }: MessageQueue, { queueEnds, atMs, messageId }: BlockEnd): boolean {
  if (!queueEnds.some(({ queueId, number }) => queueId === id && first < number)) return false;
  return messageId === undefined ? head.atMs <= atMs : isOlder(head, { id: messageId, atMs });
}

function timeOfTurn({
  stimulus,
  before,
  context,
  firedDueAtMs,
}: Step): Pick<BlockEnd, 'atMs' | 'messageId' | 'isKept'> {
  if (stimulus?.kind === 'timer' && firedDueAtMs > 0) return { atMs: firedDueAtMs };
  const message = stimulus?.kind === 'message' ? (stimulus.dequeued?.head ?? stimulus.envelope) : undefined;
  if (message?.atMs !== undefined) return { atMs: message.atMs, messageId: message.id };
  return { atMs: context.nowMs, ...(isHalted(before) && { isKept: true }) };
}
