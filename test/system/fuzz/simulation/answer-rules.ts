/** The converse of rule 1: a process goes on only with an answer that it has accepted and can judge, and asks for no effect twice. */
import { demand } from '../fuzz-failure.ts';
import { count } from './history.ts';
import type { Ledger } from './ledger.ts';
import type { PlacedStep } from './plan.ts';
import type { View } from './world.ts';

/** Call this after each event. */
export function checkAnswers(ledger: Ledger, view: View): void {
  for (const mark of ledger.refusedMarks)
    demand(
      !JSON.stringify(view.variables).includes(mark),
      'rule 1: refused result',
      `a variable has ${mark}`,
    );
  for (const { channel, body } of ledger.effects.values()) {
    const due = body?.due?.text ?? body?.due;
    demand(
      due === undefined || due === '2030-03-05T17:00:00+01:00',
      'time without offset',
      `${channel} got ${due}`,
    );
  }
  for (const [id, placed] of ledger.steps) {
    if (placed.step.kind === 'user') checkPeople(ledger, view, placed);
    if (placed.step.kind !== 'call') continue;
    const effects = [...ledger.effects.values()].filter(({ channel }) => channel === id);
    const { hasTimeout, check, attempts, options } = placed.step;
    const runCount = runCountOf(placed);
    // A call gets a new key if it is retried after its timeout, or if a token is moved onto it.
    if (!hasTimeout && !ledger.repairs.has('redo'))
      demand(effects.length <= runCount, 'rule 1: effect repeated', `${id} had ${effects.length} effects`);
    if (check !== undefined) checkJudging(ledger, view, placed, effects);
    if (attempts !== undefined && options?.effect === 'once' && ledger.repairs.size === 0)
      demand(
        effects.length + count(view, ['errorThrown'], `throw-${id}`) <= runCount,
        'rule 5: unknown outcome caught',
        `the flow went on as if ${id} had no effect`,
      );
  }
}

/** A task for nobody is not offered before the first repair. No other task is stopped. */
function checkPeople({ repairs }: Ledger, view: View, { step: { id, isForNobody } }: PlacedStep): void {
  const isOffered = view.waits.some(({ kind, elementId }) => kind === 'user-task' && elementId === id);
  if (isForNobody) demand(!isOffered || repairs.has('repair'), 'rule 6: task for nobody', `${id} waits`);
  else demand(count(view, ['failed'], id) === 0, 'rule 6: good task stopped', `${id} has failed`);
}

function runCountOf({ around }: PlacedStep): number {
  if (around.some(({ step, block }) => step.continues && block === 1)) return Infinity;
  return around.reduce((product, { step }) => product * (step.kind === 'each' ? (step.runs ?? 2) : 1), 1);
}

/** An answer without `risk` stops a strict condition or a typed input until the first repair. No other answer does. */
function checkJudging(
  { plan, repairs }: Ledger,
  view: View,
  { step: { id, check } }: PlacedStep,
  effects,
): void {
  const judgeId = check === 'throws' ? id : `judge-${id}`;
  const results = effects.flatMap(({ result }) => result ?? []);
  const isStrict = !plan.isLenient || check === 'input';
  const stoppedCount = isStrict ? results.filter(({ risk }) => risk === undefined).length : 0;
  const mostPassing = results.length - (repairs.has('repair') ? 0 : stoppedCount);
  demand(
    count(view, ['completed'], judgeId) <= mostPassing,
    'rule 1: bad answer passed',
    `${judgeId} has completed`,
  );
  const hasStopped = view.history.some(
    ({ event, elementId, detail }) =>
      event === 'failed' && elementId === judgeId && /CONDITION|INPUT|EXPRESSION/.test(detail.code),
  );
  demand(stoppedCount > 0 || !hasStopped, 'rule 1: good answer stopped', `${judgeId} has failed`);
}
