/**
 * Rule 5 for cancellations and migrations: every finished effect whose model has undo steps is undone, or a warning names those.
 * Its converse: no warning names an undo step that has run or was never owed, and no cancellation withdraws one that is queued.
 */
import { demand } from '../fuzz-failure.ts';
import { count } from './history.ts';
import type { Ledger } from './ledger.ts';
import { allSteps, type PlacedStep, type PlanStep } from './plan.ts';
import { planOfVersion } from './versions.ts';
import type { View } from './world.ts';

/** The history or an incident has told a person of these effects in another way. */
const TOLD_OTHERWISE = ['notUndone', 'callAbandoned'];

const isCancellation = ({ event }): boolean => event === 'cancelling' || event === 'cancelled';

/** Counts the times that the texts name the undo step of a step. */
function namedCount(texts: readonly unknown[], id: string): number {
  const naming = new RegExp(`\\bundo-${id}(?:-new)?\\b(?: \\((\\d+) times\\))?`, 'g');
  return [...texts.join('\n').matchAll(naming)].reduce((sum, [, times = 1]) => sum + Number(times), 0);
}

/** Lists the call and the blocks around it that have undo steps, each with the most runs of the call that one of its runs has. */
function undoersOf({ step, around }: PlacedStep): { id: string; runCount: number }[] {
  const undoers = step.undoes ? [{ id: step.id, runCount: 1 }] : [];
  let runCount = 1;
  for (const { step: outer } of around.toReversed()) {
    if (outer.kind === 'each') runCount *= outer.runs ?? 2;
    if (outer.kind === 'block' && outer.undoes) undoers.push({ id: outer.id, runCount });
  }
  return undoers;
}

class Warnings {
  readonly left;
  readonly doubtful;
  readonly ofMigrations;

  constructor({ history }: View) {
    this.left = history.filter(isCancellation).map(({ detail }) => detail.undoStepsLeft);
    this.doubtful = history.filter(isCancellation).map(({ detail }) => detail.undoStepsInDoubt);
    this.ofMigrations = history.flatMap(({ event, detail }) =>
      event === 'migrationWarning' ? detail.message : [],
    );
  }
}

/** @param isCompensated tells whether a `compensate` of the model has covered the call */
export function checkWarnings(
  ledger: Ledger,
  view: View,
  isCompensated: (call: PlacedStep) => boolean,
): void {
  if (view.tokens.length > 0) return;
  const migrationCount = view.history.filter(({ event }) => event === 'migrated').length;
  const stepsOf = (version: string) => allSteps(planOfVersion(ledger.plan, version).steps);
  const [last, other] = (migrationCount % 2 === 0 ? ['1', '2'] : ['2', '1']).map(stepsOf);
  const warnings = new Warnings(view);
  const isCancelled = view.history.some(isCancellation);
  const effectsOn = (channel: string) =>
    [...ledger.effects.values()].filter((each) => each.channel === channel);
  for (const placed of last.filter(({ step }) => step.kind === 'call')) {
    const { id, check } = placed.step;
    const undoers = undoersOf(placed);
    const isChanged = [placed.step, ...placed.around.map(({ step }) => step)].some(({ next }) => next);
    const isOwed =
      isCancelled || (isChanged && migrationCount > 0 && ledger.plan.isTidy && isCompensated(placed));
    // An answer that `throws` turns into an error is no effect.
    if (!isOwed || undoers.length === 0 || check === 'throws') continue;
    const accountedFor = ({ id: undoer }): number => {
      if (namedCount(isCancelled ? warnings.doubtful : warnings.ofMigrations, undoer) > 0) return Infinity;
      const incidents = view.incidents.map(({ elementId, message }) => `${elementId} ${message}`);
      // In Camunda 7, a worker's error that nothing catches ends its path.
      const endedCount =
        ledger.plan.notation === 'camunda7' ? count(view, ['errorThrown'], `undo-${undoer}`) : 0;
      // The model's own `compensate` does not undo a block that has not finished.
      const cutCount = isCancelled || undoer === id ? 0 : count(view, ['interrupted'], undoer);
      const undoneCount = effectsOn(`undo-${undoer}`).length;
      return undoneCount + namedCount([...warnings.left, ...incidents], undoer) + endedCount + cutCount;
    };
    const doneCount = effectsOn(id).filter(({ isReported }) => isReported).length;
    const toldCount =
      count(view, TOLD_OTHERWISE, id) + view.incidents.filter(({ elementId }) => elementId === id).length;
    // The undo steps that the work had before a migration still stand for it.
    const former = migrationCount === 0 ? [] : undoersOf(other.find(({ step }) => step.id === id));
    const covering = [...undoers, ...former.filter((each) => !undoers.some((own) => own.id === each.id))];
    const coveredCount = covering.reduce((sum, each) => sum + accountedFor(each) * each.runCount, toldCount);
    demand(
      coveredCount >= doneCount,
      `rule 5: not named by a ${isCancelled ? 'cancellation' : 'migration'}`,
      `${id} had ${doneCount} effects, of which ${coveredCount} are undone or named`,
    );
  }
  if (ledger.plan.isTidy && migrationCount === 1) checkRemovals(view, other, last);
  if (ledger.plan.isTidy) checkConverse(ledger, view, last, migrationCount > 0);
}

/** A migration that takes all undo steps from a finished call names them, and so does a cancellation. */
function checkRemovals(view: View, former: readonly PlacedStep[], steps: readonly PlacedStep[]): void {
  const before = {
    ...view,
    history: view.history.slice(
      0,
      view.history.findIndex(({ event }) => event === 'migrated'),
    ),
  };
  const { ofMigrations, left, doubtful } = new Warnings(view);
  for (const [index, placed] of former.entries()) {
    const [{ id, kind }, undoers] = [placed.step, undoersOf(placed)];
    if (kind !== 'call' || undoers.length === 0 || undoersOf(steps[index]).length > 0) continue;
    const isTold = (undoer: string) =>
      count(before, ['entered'], `undo-${undoer}`) + namedCount(ofMigrations, undoer) > 0;
    demand(
      count(before, ['completed'], id) === 0 || undoers.some((each) => isTold(each.id)),
      'rule 5: removed by a migration',
      `${id} has lost its undo steps without a warning`,
    );
    const isToldAgain = (undoer: string) =>
      count(before, ['entered'], `undo-${undoer}`) + namedCount([...left, ...doubtful], undoer) > 0;
    demand(
      !view.history.some(isCancellation) ||
        count(before, ['completed'], id) === 0 ||
        undoers.some((each) => isToldAgain(each.id)),
      'rule 5: forgotten after a migration',
      `the cancellation does not name the undo steps that ${id} has lost`,
    );
  }
}

/** In a tidy story each task that is fetched has its effect, and no undo step fails. */
function checkConverse(
  { effects }: Ledger,
  view: View,
  steps: readonly PlacedStep[],
  isMigrated: boolean,
): void {
  const warnings = new Warnings(view);
  const effectCount = (channel: string) =>
    [...effects.values()].filter((each) => each.channel === channel).length;
  const cancelledAt = view.history.findIndex(({ event }) => event === 'cancelling');
  const afterwards = cancelledAt < 0 ? [] : view.history.slice(cancelledAt);
  for (const { step, around } of steps.filter((each) => each.step.undoes && each.step.kind !== 'guard')) {
    const { id } = step;
    const calls = allSteps([step]).filter((each) => each.step.kind === 'call');
    const doneCount = calls.reduce((sum, each) => sum + effectCount(each.step.id), 0);
    const mostCount = step.kind === 'call' ? doneCount : Math.min(doneCount, count(view, ['entered'], id));
    const [undoneCount, leftCount] = [effectCount(`undo-${id}`), namedCount(warnings.left, id)];
    const counts = `${id} had ${mostCount} effects and ${undoneCount} undos, and is named ${leftCount} times`;
    demand(undoneCount + leftCount <= mostCount, 'rule 5: named without need', counts);
    demand(
      count({ ...view, history: afterwards }, ['interrupted'], `undo-${id}`) === 0,
      'rule 5: undo step withdrawn',
      `the cancellation has interrupted the undo step of ${id}`,
    );
    const isInBlock = (each: PlanStep): boolean => each.kind === 'block';
    const hasChanged = steps.some((each) => each.step.next);
    const mayDoubt =
      [step, ...around.map((each) => each.step)].some(isInBlock) ||
      (isMigrated && hasChanged) ||
      count(view, ['interrupted'], `undo-${id}`) > 0;
    const isDoubted = namedCount(warnings.doubtful, id) > 0;
    demand(!isDoubted || (mayDoubt && doneCount > 0), 'rule 5: doubted without need', counts);
    const isWarned = namedCount(warnings.ofMigrations, id) > 0;
    demand(!isWarned || (hasChanged && doneCount > 0), 'rule 5: migration warns without need', counts);
  }
}
