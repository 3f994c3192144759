/** Names the situations that the laws are about, so that a run can fail if its stories never get into one of them. */
import type { Random } from '../../random.ts';
import { count } from '../history.ts';
import type { Ledger } from '../ledger.ts';
import { allSteps, type PlanStep } from '../plan.ts';
import type { View } from '../world.ts';
import type { Call } from './call-accounts.ts';
import { effectOf, OUTCOME_UNKNOWN, TERMINAL, TIMEOUT } from './guards.ts';
import { hasEntry, isGuarded, isTaken } from './laws.ts';

type Situation = (call: Call, ledger: Ledger, view: View) => boolean;

const hasBegun = ({ openAttempts }: Call): boolean => openAttempts.size > 0;
const wasLeftUnsettled = (call: Call): boolean =>
  isGuarded(call) && hasBegun(call) && call.leftAt !== null && call.outcome?.isLate !== false;
const isFollowed = ({ leftAt }: Call, { calls }: Ledger): boolean =>
  calls.all.some(({ placed, sentAt }) => placed !== undefined && sentAt >= leftAt);

const declares =
  (effect: string | undefined): Situation =>
  (call, { plan }) =>
    hasBegun(call) && !call.placed.step.isRemote && effectOf(plan, call.placed) === effect;
const fallsBackAfter =
  (code: string): Situation =>
  (call, ledger) =>
    call.guard === 'channel' && call.thrownCode === code && isFollowed(call, ledger);
const isLeftInside =
  (matches: (step: PlanStep, view: View) => boolean | undefined): Situation =>
  (call, ledger, view) =>
    wasLeftUnsettled(call) &&
    isFollowed(call, ledger) &&
    call.placed.around.some(({ step }) => matches(step, view));
const exits = (kind: string) => (step: PlanStep, view: View) =>
  step.kind === 'guard' &&
  allSteps(step.blocks[1]).some(
    (each) => each.step.kind === kind && count(view, ['entered'], each.step.id) > 0,
  );

/** Each of these is about one call, at the end of its story. */
const OF_CALLS: Record<string, Situation> = {
  'a harmless call': declares('harmless'),
  'an idempotent call': declares('idempotent'),
  'a call with effect: once': declares('once'),
  'an undeclared call': declares(undefined),
  'a fallback after a timeout': fallsBackAfter(TIMEOUT),
  'a fallback after a last attempt': fallsBackAfter(TERMINAL),
  'a handler that names the unknown outcome': fallsBackAfter(OUTCOME_UNKNOWN),
  'a fallback after a deadline': isLeftInside(({ event }) => event === 'timer'),
  'a fallback after a race': isLeftInside(({ kind }) => kind === 'race'),
  'a doubt in a sequential loop': isLeftInside(({ isSequential }) => isSequential),
  'a doubt in a parallel loop': isLeftInside(({ kind, isSequential }) => kind === 'each' && !isSequential),
  'a doubt before a break': isLeftInside(exits('break')),
  'a doubt before a next': isLeftInside(exits('next')),
  'a doubt in a flow with inputs': isLeftInside(({ hasInputs }) => hasInputs),
  'a doubt in a flow without inputs': isLeftInside(({ kind, hasInputs }) => kind === 'child' && !hasInputs),
  'a doubt with max-attempts': (call) => wasLeftUnsettled(call) && call.placed.step.maxAttempts !== undefined,
  'a result after the timeout of its call': (call, _, view) =>
    hasEntry(view, 'reportAwaited', call) && isTaken(view, call),
  'a late success with undo steps': ({ guard, outcome }) =>
    guard === 'undo-steps' && outcome?.isLate && outcome.isDone,
  'a late success without undo steps': ({ guard, outcome }) =>
    guard === 'channel' && outcome?.isLate && outcome.isDone,
  'a call that an operator lets go': ({ decision }) => decision === 'let-go',
  'a call that an operator has undone': ({ decision }) => decision === 'undo',
  'an abandoned call': (call, _, view) => hasEntry(view, 'callAbandoned', call),
};

const OPERATORS_VERBS = ['retry', 'record', 'resolve', 'migrate', 'cancel', 'cancel-undoing', 'force'];
const overDoubt = (verb: string): string => `${verb} over an unsettled call`;

export const OUTCOME_SITUATIONS = [
  ...Object.keys(OF_CALLS),
  ...OPERATORS_VERBS.map(overDoubt),
  'a hold',
  'a refused move',
  'a retry under the same key',
  'a good day',
];

/** Random events seldom leave a call unsettled just when a timer fires. These begin a guarded call, and let time pass. */
export function strandingEvents({ calls }: Ledger, { waits }: View, random: Random): string[] {
  const fresh = calls.all.filter((call) => isGuarded(call) && call.leftAt === null && !hasBegun(call));
  if (fresh.length === 0) return [];
  const { channel, placed } = random.pick(fresh);
  const canBeLeft = placed.step.attempts !== undefined || waits.some(({ kind }) => kind === 'timer');
  if (!canBeLeft) return [];
  const endings = random.pick([
    [],
    [],
    [],
    ['time-out'],
    ['stumble'],
    ['die'],
    ['fail'],
    ['give-up'],
    ['stumble', 'give-up'],
  ]);
  const attempts = endings.flatMap((verb) => [`fetch ${channel}`, `${verb} ${channel}`, 'pass 25']);
  const start = placed.step.isRemote ? `deliver ${channel}` : `fetch ${channel}`;
  return [
    ...(attempts.length > 0 && !placed.step.isRemote ? attempts : [start]),
    random.pick(['pass 200', 'pass 330']),
  ];
}

/** Call this before each event. */
export function situationsAt({ calls }: Ledger, view: View, verb: string): string[] {
  const isUnsettled = (call: Call): boolean =>
    isGuarded(call) && hasBegun(call) && call.outcome === null && call.decision === null;
  return [
    ...(view.waits.some(({ kind }) => kind === 'hold') ? ['a hold'] : []),
    ...(OPERATORS_VERBS.includes(verb) && calls.all.some(isUnsettled) ? [overDoubt(verb)] : []),
  ];
}

export function situationsAtEnd(ledger: Ledger, view: View): string[] {
  const calls = ledger.calls.all.filter(({ placed }) => placed !== undefined);
  const names = Object.keys(OF_CALLS).filter((name) =>
    calls.some((call) => OF_CALLS[name](call, ledger, view)),
  );
  const isGoodDay = ledger.calls.isGoodDay && calls.some((call) => isGuarded(call) && hasBegun(call));
  return isGoodDay ? [...names, 'a good day'] : names;
}
