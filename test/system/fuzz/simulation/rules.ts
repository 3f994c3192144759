/**
 * The rules of docs/architecture.md, as checks of a ledger against the operator's view. They know the plan, and nothing of how
 * the engine runs it. Rule 4 is in task-accounts.ts, rule 5 in undo-rules.ts, and rule 7 in secrets.ts.
 */
import { FuzzFailure } from '../fuzz-failure.ts';
import { count, isBlocked, LEFT_ALONE } from './history.ts';
import type { Ledger } from './ledger.ts';
import { hasReplies, repeats, type PlacedStep } from './plan.ts';
import { checkUndoing } from './undo-rules.ts';
import type { View } from './world.ts';

/** Each input that is applied leaves one entry of one of these groups. */
const APPLIED = [['completed', 'variablesSet'], ['signalReceived']];

/** Rule 6. Call it when all work is done that needs no operator. */
export function checkAtRest({ steps }: Ledger, view: View): void {
  const { status, incidents, tokens, waits, tasks } = view;
  const isNamed = tokens.some(({ elementId }) => hasWarning(view, 'joinStuck', elementId));
  if (tokens.length > 0 && incidents.length === 0 && !isNamed) {
    const places = tokens.map(({ elementId }) => elementId).join(', ');
    throw new FuzzFailure('rule 6: stuck', `the instance is ${status} at ${places}, without an incident`);
  }
  const open = tasks.find(({ state }) => state === 'open');
  if (open !== undefined && status !== 'failed')
    throw new FuzzFailure('rule 6: stuck task', `a task of ${open.channel} is never handed out`);
  if (isBlocked(view) || waits.some(({ isSuspended }) => isSuspended)) return;
  for (const { elementId } of tokens.filter(({ state }) => state === 'failed')) {
    const guard = steps
      .get(elementId)
      ?.around.find(({ step, block }) => step.event === 'timer' && !step.continues && block === 0);
    if (guard !== undefined)
      throw new FuzzFailure('rule 6: deadline', `${guard.step.id} has not ended the failed ${elementId}`);
  }
}

export function checkAtEnd(ledger: Ledger, view: View): void {
  checkInputs(ledger, view);
  checkReplies(ledger, view);
  checkLostReplies(ledger, view);
  checkRepetitions(ledger);
  checkUndoing(ledger, view);
}

/** Rule 1. An input is applied if its value is a variable. Where a later run or a scope's end removes the value, its step must complete. */
function checkInputs({ inputs, steps }: Ledger, view: View): void {
  // A failed instance may still hold inputs for the time after its repair.
  if (view.status === 'failed') return;
  const variables = JSON.stringify(view.variables);
  for (const [id, placed] of steps) {
    const own = inputs.filter(({ stepId }) => stepId === id);
    const returnsIt = ({ id: childId, hasInputs, next, blocks }) =>
      hasInputs &&
      !next &&
      placed.step.kind === 'call' &&
      blocks[0].includes(placed.step) &&
      count(view, ['completed'], childId) > 0;
    const isKept =
      !repeats(placed) && placed.around.every(({ step }) => step.kind !== 'child' || returnsIt(step));
    const isApplied = isKept && own.some(({ mark }) => variables.includes(mark));
    const elementId = placed.step.kind === 'guard' ? `on-${id}` : id;
    const recordedCount = Math.max(...APPLIED.map((events) => count(view, events, elementId)));
    const appliedCount = isKept && !isApplied ? 0 : Math.max(recordedCount, Number(isApplied));
    // An answer that `throws` cannot judge is named by the failure of its call.
    const naming = ['lateSuccess', 'outcomeKept', ...(placed.step.check === 'throws' ? ['failed'] : [])];
    const namedCount = count(view, [...LEFT_ALONE, ...naming], elementId);
    if (appliedCount + namedCount < own.length) {
      const message = `${id} accepted ${own.length} inputs; ${appliedCount} were applied, and the history names ${namedCount}`;
      throw new FuzzFailure(`rule 1: ${placed.step.kind}`, message);
    }
  }
}

/** Rule 2. A path that took one message cannot have taken another that came in on a branch beside it. */
export function checkReplies({ messages, steps }: Ledger, view: View): void {
  const repliedCounts = new Map<string, number>();
  for (const { channel, answers } of messages) {
    const from = answers.find(({ reply }) => reply !== undefined)?.reply.from;
    if (from === undefined) continue;
    if (runsBeside(steps.get(channel), steps.get(from)))
      throw new FuzzFailure('rule 2: another branch', `the sender of ${channel} got the reply for ${from}`);
    const { step, around } = steps.get(from);
    const isInner =
      step.kind === 'ask' && around.at(-1)?.step.id === channel && around.at(-1).step.kind === 'ask';
    // If a further reply has answered the inner request, that request's own reply goes to the last one that is open.
    const hasFurtherReply = [...steps.values()].some(
      (each) => each.step.kind === 'tell' && each.around.some((outer) => outer.step === step),
    );
    if (isInner && !hasFurtherReply)
      throw new FuzzFailure('rule 2: inner request', `the sender of ${channel} got the reply for ${from}`);
    if (from === channel) repliedCounts.set(from, (repliedCounts.get(from) ?? 0) + 1);
  }
  // A path that an interruption has kept from replying carries its request on to a later run.
  if (view.history.some(({ event }) => event === 'interrupted')) return;
  for (const [id, repliedCount] of repliedCounts)
    if (repliedCount > count(view, ['completed'], `reply-${id}`))
      throw new FuzzFailure('rule 2: another run', `one reply for ${id} went to several senders`);
}

const hasWarning = ({ warnings = [] }: View, event: string, elementId: string): boolean =>
  warnings.some((each) => each.event === event && each.elementId === elementId);

function runsBeside(asked: PlacedStep, replier: PlacedStep): boolean {
  // The handler of a message begins with its guard, and the reply stands at the handler's end.
  const pathOf = ({ step, around }: PlacedStep) => [
    ...around,
    { step, block: step.kind === 'guard' ? 1 : 0 },
  ];
  const [one, other] = [pathOf(asked), pathOf(replier)];
  const forkAt = one.findIndex((each, at) => each.step !== other[at]?.step || each.block !== other[at].block);
  if (forkAt < 0 || one.slice(0, forkAt).some(({ step }) => step.isSequential)) return false;
  const isOwnPath = ({ step, block }) => step.event === 'message' && step.continues && block === 1;
  if (other.slice(forkAt).some(isOwnPath)) return true;
  return one[forkAt].step === other[forkAt]?.step && ['parallel', 'race'].includes(one[forkAt].step.kind);
}

/** Rule 2. A failure of the instance answers every request that waits, so later replies find none. */
function checkLostReplies({ plan, messages, steps }: Ledger, view: View): void {
  if (!hasReplies(plan) || view.history.some(({ event }) => event === 'failed' || event === 'suspended'))
    return;
  for (const [id, placed] of steps) {
    if (placed.step.kind === 'tell' || placed.step.isUnawaited) continue;
    const replied = messages.filter(
      ({ channel, answers }) => channel === id && answers.some(({ reply }) => reply),
    );
    if (replied.length < count(view, ['completed'], `reply-${id}`))
      throw new FuzzFailure('rule 2: lost reply', `a reply for ${id} did not reach its sender`);
  }
}

/** Rule 3, for messages. Repeated reports are checked as they are made. */
function checkRepetitions({ messages }: Ledger): void {
  for (const { channel, answers } of messages) {
    const refusal = answers.find((answer) => answer.refusal !== undefined)?.refusal;
    if (refusal !== undefined)
      throw new FuzzFailure('rule 3: refused', `the repetition of an accepted ${channel} got ${refusal}`);
    const replies = new Set(answers.flatMap(({ reply }) => reply?.from ?? []));
    const isForgotten = answers[0]?.reply !== undefined && answers.at(-1).reply === undefined;
    if (new Set(answers.map(({ instanceId }) => instanceId)).size > 1 || replies.size > 1 || isForgotten)
      throw new FuzzFailure('rule 3: another answer', `${channel} got ${JSON.stringify(answers)}`);
  }
}
