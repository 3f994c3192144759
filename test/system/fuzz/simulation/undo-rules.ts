/** Rule 5: every effect of a saga that is compensated is undone once, with its own data, or an open incident tells a person. */
import { FuzzFailure } from '../fuzz-failure.ts';
import { checkWarnings } from './cancellation-rules.ts';
import { count, LEFT_ALONE } from './history.ts';
import type { Ledger } from './ledger.ts';
import { hasReplies, repeats, type PlacedStep, type Plan, type PlanStep } from './plan.ts';
import { firstIdOf } from './versions.ts';
import type { View } from './world.ts';

const incidentsAt = ({ incidents }: View, id: string) =>
  incidents.filter(({ elementId }) => firstIdOf(elementId) === id);

/** A flow puts a step with undo steps into a sub-process of its own, and that step may stand around the call. */
const countAround = (view: View, events: readonly string[], id: string): number =>
  ['', '-try', '-whole', '-whole-try'].reduce((sum, suffix) => sum + count(view, events, id + suffix), 0);

/** Only a repair, or a report of its own worker, ends the incident of an undo step. Call this after any other event. */
export function checkIncidentsStay(before: View, after: View, channel?: string): void {
  for (const id of before.incidents.map(({ elementId }) => firstIdOf(elementId)))
    if (id.startsWith('undo-') && id !== channel && incidentsAt(after, id).length === 0)
      throw new FuzzFailure('rule 5: incident closed', `the incident of ${id} has gone without a repair`);
}

export function checkUndoing(ledger: Ledger, view: View): void {
  const { plan, steps, effects } = ledger;
  const effectsOn = (channel: string) => [...effects.values()].filter((each) => each.channel === channel);
  // The model has taken over if it has caught an error of an undo step. Otherwise the step has failed with it.
  const hasCaught = [...steps.keys()].some(
    (id) => count(view, ['errorThrown'], `undo-${id}`) > count(view, ['failed'], `undo-${id}`),
  );
  const needsIncident = hasReplies(plan) && !hasCaught;
  const isCancelled = view.history.some(({ event }) => event === 'cancelled');
  checkWarnings(ledger, view, (placed) => isCompensated(plan, placed, view, 'completed'));
  for (const [id, placed] of steps) {
    // Only `checkWarnings` knows the undo steps of blocks, and those that a migration moves.
    if (placed.step.kind === 'block') continue;
    const isPlain = [placed, ...placed.around].every(({ step }) => step.kind !== 'block' && !step.next);
    const [done, undone] = [effectsOn(id), effectsOn(`undo-${id}`)];
    const counts = `${id} had ${done.length} effects and ${undone.length} undos`;
    if (undone.length > done.length) throw new FuzzFailure('rule 5: undone too often', counts);
    if (placed.step.passesResult) checkData(id, done, undone);
    const event = needsIncident && view.tokens.length === 0 ? 'compensationThrown' : 'completed';
    const isOwed =
      isCompensated(plan, placed, view, event) ||
      (needsIncident && !isCancelled && isOwedByCancellation(plan, placed, view));
    if (placed.step.kind !== 'call' || !placed.step.undoes || !isOwed || !isPlain) continue;
    // BPMN's own compensation knows only the activities that have completed. Camunda has it too.
    const awaitsReports = hasReplies(plan) && !isCancelled;
    const owedCount = done.filter(({ isReported }) => isReported || awaitsReports).length;
    const excuses = needsIncident ? ['callAbandoned'] : LEFT_ALONE;
    const waivedCount = ledger.calls.all.filter(({ channel, isWaived }) => channel === id && isWaived).length;
    const excusedCount = countAround(view, excuses, id) + waivedCount;
    // In Camunda 7, a worker's error that nothing catches ends its path.
    const endedCount = plan.notation === 'camunda7' ? count(view, ['errorThrown'], `undo-${id}`) : 0;
    const toldCount = Math.min(
      toldCountOf(view, id),
      needsIncident ? mostLeftOf(plan, placed, view) : Infinity,
    );
    if (undone.length + excusedCount + endedCount + toldCount < owedCount) {
      const message = `${counts}, and incidents tell of ${toldCount}`;
      throw new FuzzFailure(`rule 5: forgotten in ${hasReplies(plan) ? 'a saga' : 'Camunda'}`, message);
    }
  }
}

/** Counts the open incidents at a call and at its undo step, and the times that other incidents name that step. */
function toldCountOf(view: View, id: string): number {
  const naming = new RegExp(`[:,] undo-${id}(?:-new)?\\b(?: \\((\\d+) times\\))?`, 'g');
  const named = view.incidents.flatMap(({ message = '' }) => [...message.matchAll(naming)]);
  const namedCount = named.reduce((sum, [, times = 1]) => sum + Number(times), 0);
  return incidentsAt(view, id).length + incidentsAt(view, `undo-${id}`).length + namedCount;
}

/** A compensation that runs to its end after the last interruption leaves only the undo steps that were interrupted themselves. */
function mostLeftOf(plan: Plan, placed: PlacedStep, view: View): number {
  const { id } = placed.step;
  const lastAt = view.history.findLastIndex(({ event }) => event === 'interrupted');
  const later = { ...view, history: view.history.slice(lastAt + 1) };
  if (!['compensationThrown', 'completed'].every((event) => isCompensated(plan, placed, later, event)))
    return Infinity;
  const cutCount = countAround(view, ['undoInterrupted'], id);
  return incidentsAt(view, id).length + cutCount;
}

/** Each undo gets the result of another effect. The second version also reads its receipt. */
function checkData(id: string, done, undone): void {
  const results = done.flatMap(({ result }) => result ?? []);
  for (const { body } of undone) {
    const index = results.findIndex((result) => result[id] === body.of);
    if (index < 0 || ('receipt' in body && body.receipt !== results[index].receipt))
      throw new FuzzFailure('rule 5: wrong data', `the undo step of ${id} got ${JSON.stringify(body)}`);
    results.splice(index, 1);
  }
}

/** As in BPMN, a called process without `inputs` is undone only by a handler on its call activity. */
const isClosed = ({ kind, hasInputs }: PlanStep): boolean => kind === 'child' && !hasInputs;

/** Whether a cancellation with compensation has ended the instance, and has not warned that it leaves the call's undo step. */
function isOwedByCancellation(
  { notation }: Plan,
  { step, around }: PlacedStep,
  { history, tokens }: View,
): boolean {
  // BPMN's own rules forget a call that an event has interrupted before.
  if (notation !== 'flow' && (step.hasTimeout || around.length > 0)) return false;
  const entry = history.find(({ event }) => event === 'cancelling');
  if (entry === undefined || tokens.length > 0 || around.some((each) => isClosed(each.step))) return false;
  return !new RegExp(`undo-${step.id}\\b`).test(entry.detail.undoStepsLeft ?? '');
}

/** Whether the history has the event for a compensation that covers the call. */
function isCompensated({ notation }: Plan, { around }: PlacedStep, view: View, event: string): boolean {
  return around.some(({ step, block }, at) => {
    const inside = around.slice(at + 1).map((each) => each.step);
    if (block !== 0 || repeats({ step, around: around.slice(0, at) })) return false;
    if (inside.some(isClosed)) return false;
    if (count(view, [event], `compensate-${step.id}`) === 0) return false;
    // Without the rules of flows, nothing inside an unfinished sub-process is compensated.
    if (step.isInside)
      return (
        notation.startsWith('camunda') && inside.every(({ kind }) => kind === 'parallel' || kind === 'ask')
      );
    return !notation.startsWith('camunda');
  });
}
