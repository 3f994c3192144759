/**
 * Runs activities that loop or have local data.
 *
 * The token of such an activity waits while its runs go on. Each run has a frame: a scope with the run's own
 * variables and one token, which stands at the same activity and does its work.
 *
 * - `active` counts the frames, `completed` the runs that have ended normally; they never exceed `started`.
 * - Boundary events belong to the activity as a whole: they are armed once, at its own token.
 * - A run that fails is retried by itself; the others go on.
 */
import { InvariantError } from '../../../base/invariant-error.ts';
import { numberLiteral } from '../../../definitions/data/values/number-literal.ts';
import { isFeelNumber } from '../../../definitions/data/values/number.ts';
import type { Context, Value } from '../../../definitions/data/values/value.ts';
import { outputLocalsOf, outputsOfLoop } from '../../../definitions/model/loop-definition.ts';
import type { Activity, MultiInstanceLoop, StandardLoop } from '../../../definitions/model/model.ts';
import { keepRun, keepRuns } from '../compensation/compensation-records.ts';
import { keepUnfinished } from '../compensation/nested-compensation.ts';
import { asStored, copiedItems } from '../data/copied-values.ts';
import { decides, evaluate, kindOf, siteOf, wantsRun } from '../data/evaluate.ts';
import { assign, forget, lookUp } from '../data/scope-variables.ts';
import { unwind } from '../depth-first/unwinding.ts';
import { itemIdsOf, rereadItemIds } from '../keys/item-ids.ts';
import { hasKeysByItem, placeScope } from '../keys/places.ts';
import { CLEAN } from '../secrets/mark.ts';
import { markOfVariable, markPath } from '../secrets/scope-marks.ts';
import { markOf, quotable } from '../secrets/site-marks.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { LiveLoop, LiveToken } from '../state/live-state.ts';
import { activeLimitOf, activityAt, outputsInOrder } from '../state/loop-facts.ts';
import type { Step } from '../state/step.ts';
import { throwBpmnError } from './bpmn-error.ts';
import { removeInside } from './interrupt.ts';
import { admitRuns, isPaced, isPause, pauseIfBusy } from './loop-pacing.ts';
import { chooseLayout, mergeAroundLongLoop } from './parts.ts';

/** The most runs of one activity. Above it, a turn that needs all runs, as a cancellation does, would take many seconds. */
export const MAX_RUNS = 100_000;

/**
 * Starts the first runs. BPMN 2.0.2 §13.3.6, §13.3.7.
 * @returns `done` when there is nothing to run
 * @throws ElementFailure
 */
export function beginRuns(step: Step, token: LiveToken, node: Activity): 'done' | 'waits' {
  const { loop } = node;
  if (loop === null) {
    openFrame(step, token, node, {});
    return 'waits';
  }
  return loop.kind === 'standard'
    ? beginStandardLoop(step, token, node, loop)
    : beginMultiInstance(step, token, node, loop);
}

function beginStandardLoop(
  step: Step,
  token: LiveToken,
  node: Activity,
  loop: StandardLoop,
): 'done' | 'waits' {
  if (loop.isTestedBefore && !wantsRun(step, token, loop, 1)) return 'done';
  token.loop = newLoop(null);
  openFrame(step, token, node, { loopCounter: 1 }, 0);
  return 'waits';
}

function beginMultiInstance(
  step: Step,
  token: LiveToken,
  node: Activity,
  loop: MultiInstanceLoop,
): 'done' | 'waits' {
  const items = loop.collection === null ? null : itemsOf(step, token, node, loop.collection);
  const total = items === null ? cardinalityOf(step, token, node, loop) : items.length;
  if (total === 0) {
    for (const { list } of outputsOfLoop(loop)) assign(token.scope, list, []);
    return 'done';
  }
  const itemIds = items !== null && hasKeysByItem(step.root, token.scope) ? itemIdsOf(step, items) : null;
  if (!loop.isSequential) admitRuns(step, token, Math.min(total, activeLimitOf(loop)));
  mergeAroundLongLoop(step, token, total);
  token.loop = newLoop(total);
  chooseLayout(step, token, token.loop);
  token.loop.items = items;
  token.loop.itemIds = itemIds;
  openRuns(step, token);
  return 'waits';
}

/** Opens the runs of the token's multi-instance activity for which there is room. */
export function openRuns(step: Step, owner: LiveToken): void {
  const node = activityAt(owner);
  const { loop } = node;
  const state = owner.loop;
  if (state === null || loop?.kind !== 'multiInstance') throw new InvariantError(`${node.id} has no runs`);
  const room = Math.min((state.total ?? 0) - state.started, activeLimitOf(loop) - state.active);
  const isScheduled = !loop.isSequential && step.agenda?.itemOf(owner.id) !== undefined;
  if (room <= 0 || isScheduled || owner.waits.some(isPause)) return;
  const isPacing = isPaced(step, owner);
  if (isPacing && pauseIfBusy(step, owner)) return;
  // A depth-first process opens each run of a parallel loop when the run before it has come to a wait.
  const count = isPacing || owner.scope.graph.rules.runsDepthFirst ? 1 : room;
  if (count < room) step.openAgenda().add({ id: owner.id, action: 'opening' });
  // The turn's limit of flow nodes grows with its parallel runs, and the turn that began the loop has counted them.
  if (!loop.isSequential && owner.id < step.before.nextSequence) step.begunInstanceCount += count;
  for (let opened = 0; opened < count; opened += 1) openNextRun(step, owner, node, loop, state);
  if (loop.isSequential || state.started !== state.total) return;
  state.items = null;
  state.itemIds = null;
}

/** Reads the collection of a sequential loop again. The loop keeps its number of runs. */
function rereadItems(
  step: Step,
  owner: LiveToken,
  node: Activity,
  loop: MultiInstanceLoop,
  state: LiveLoop,
): void {
  if (loop.collection === null || loop.itemVariable === null) return;
  const items = itemsOf(step, owner, node, loop.collection);
  if (items.length <= state.started)
    invalid(node, `its collection has only ${items.length} items left for run ${state.started + 1}`);
  state.itemIds &&= rereadItemIds(step, state.itemIds, items, state.started);
  state.items = items;
  state.nextItem = state.started;
}

function newLoop(total: number | null): LiveLoop {
  return {
    total,
    started: 0,
    active: 0,
    completed: 0,
    items: null,
    nextItem: 0,
    itemIds: null,
    outputs: null,
    earlierOutputs: [],
    isParted: false,
    hasUndoInParts: false,
    sharedInputs: [],
    place: null,
  };
}

function itemsOf(
  step: Step,
  token: LiveToken,
  node: Activity,
  collection: NonNullable<MultiInstanceLoop['collection']>,
): readonly Value[] {
  const value = asStored(token.scope, evaluate(step, token, collection));
  if (!isList(value)) invalid(node, `its collection is a ${kindOf(value)}, not a list`);
  if (value.length > MAX_RUNS)
    invalid(node, `its collection has ${value.length} items, more than ${MAX_RUNS}`);
  const item = node.loop?.kind === 'multiInstance' ? node.loop.itemVariable : null;
  if (item !== null) markPath(token.scope, [item], markOf(token, collection));
  return copiedItems(step, token, collection, value);
}

function isList(value: Value): value is readonly Value[] {
  return Array.isArray(value);
}

function cardinalityOf(step: Step, token: LiveToken, node: Activity, loop: MultiInstanceLoop): number {
  if (loop.cardinality === null) throw new InvariantError(`the loop of ${node.id} has no cardinality`);
  const given = evaluate(step, token, loop.cardinality);
  const value = token.scope.graph.rules.convertsCardinality ? asWholeNumber(given) : given;
  if (typeof value !== 'number' || !Number.isInteger(value) || value < 0 || value > MAX_RUNS) {
    const found = isFeelNumber(value)
      ? quotable(token, loop.cardinality, numberLiteral(value))
      : `a ${kindOf(value)}`;
    invalid(node, `its cardinality is ${found}, not a whole number from 0 to ${MAX_RUNS}`);
  }
  return value;
}

/** Parses a string of digits, and truncates a fraction. */
function asWholeNumber(value: Value): Value {
  if (typeof value === 'string') return /^\+?\d+$/.test(value) ? Number(value) : value;
  return isFeelNumber(value) ? Math.trunc(Number(numberLiteral(value))) : value;
}

function invalid({ id }: Activity, problem: string): never {
  throw new ElementFailure('SUTRA.CORE.LOOP_INVALID', `${id} cannot run: ${problem}`);
}

function openNextRun(
  step: Step,
  token: LiveToken,
  node: Activity,
  loop: MultiInstanceLoop,
  state: LiveLoop,
): void {
  const variables: Record<string, Value> = { loopCounter: state.started + 1 };
  for (const name of outputLocalsOf(loop)) variables[name] = null;
  // A run's own variable hides an outer one of its name from the beginning.
  for (const name of token.scope.graph.runScopes.get(node.id)?.own ?? [])
    if (lookUp(token.scope, name) !== undefined) variables[name] = null;
  if (loop.itemVariable !== null) variables[loop.itemVariable] = state.items?.[state.nextItem] ?? null;
  state.nextItem += 1;
  openFrame(step, token, node, variables, state.started);
}

function openFrame(step: Step, token: LiveToken, node: Activity, variables: Context, index?: number): void {
  const state = token.loop;
  const isPart = state?.isParted === true;
  const frame = step.newScope(token, variables, {
    kind: 'frame',
    isPart,
    ...(index === undefined ? {} : { index }),
  });
  if (state !== null) {
    // The ids may be gone when the run first needs its place.
    if (state.itemIds !== null) placeScope(frame);
    state.started += 1;
    state.active += 1;
  }
  step.newToken(frame, node.id, 'entering', null);
}

/**
 * Ends a finished run of an activity. It then starts the next run or completes the activity, unless other runs remain.
 * @param isLast the loop ends with this run, whatever its conditions say
 * @throws ElementFailure before it has changed anything
 */
export function endRun(step: Step, run: LiveToken, isLast = false): void {
  const owner = run.scope.owner;
  if (owner === null) throw new InvariantError(`the run ${run.id} belongs to no activity`);
  const node = activityAt(owner);
  const { loop } = node;
  const state = owner.loop;
  if (loop === null || state === null) {
    keepRun(step, run, owner);
    removeRun(step, run);
    step.complete(owner);
  } else if (loop.kind === 'standard') {
    endStandardRun(step, { run, owner, node, state, isLast }, loop);
  } else {
    endInstance(step, { run, owner, node, state, isLast }, loop);
  }
}

interface EndedRun {
  readonly run: LiveToken;
  readonly owner: LiveToken;
  readonly node: Activity;
  readonly state: LiveLoop;
  readonly isLast: boolean;
}

function removeRun(step: Step, run: LiveToken): void {
  step.removeToken(run);
  step.removeScope(run.scope);
}

/** Takes out a cancelled run of a parallel activity that has others left. It counts as done, and its output is null. */
export function dropRun(step: Step, run: LiveToken): void {
  const state = run.scope.owner?.loop ?? null;
  if (state === null) throw new InvariantError(`the run ${run.id} belongs to no loop`);
  removeRun(step, run);
  state.active -= 1;
  state.completed += 1;
  if (state.isParted) keepOutput(step, run.scope.id, null);
}

function endStandardRun(step: Step, { run, owner, node, state, isLast }: EndedRun, loop: StandardLoop): void {
  const ran = state.completed + 1;
  const mayGoOn = loop.maximum === null || ran < loop.maximum;
  // Whether the loop tests before or after, the condition is evaluated between two runs and sees the finished run's variables.
  const isTested = !isLast && (mayGoOn || loop.maximumError !== undefined);
  const goesOn = isTested && wantsRun(step, run, loop, loop.isTestedBefore ? ran + 1 : ran);
  if (goesOn && !mayGoOn && loop.maximumError !== undefined) {
    const message = `${node.id} is not done after ${ran} runs, which is its limit`;
    throwBpmnError(step, run, { code: loop.maximumError, message, uncaughtAs: 'SUTRA.BPMN_ERROR.UNCAUGHT' });
    return;
  }
  keepRun(step, run, owner);
  removeRun(step, run);
  state.active -= 1;
  state.completed = ran;
  if (goesOn) {
    openFrame(step, owner, node, { loopCounter: ran + 1 }, ran);
    return;
  }
  owner.loop = null;
  step.complete(owner);
}

function endInstance(
  step: Step,
  { run, owner, node, state, isLast }: EndedRun,
  loop: MultiInstanceLoop,
): void {
  const { rules, marks } = run.scope.graph;
  if (rules.dropsInputsOfEndedRuns && !marks.loopInputIds.has(node.id) && loop.outputCollection === null)
    forget(
      run.scope,
      node.data.locals.filter((name) => name !== loop.itemVariable && name !== 'loopCounter'),
    );
  const { index = 0, id } = run.scope;
  // The completion condition may see the run's output. If it fails, a retry sets that output again.
  const shown = rules.showsOutputsInLoop ? outputOf(step, run, loop) : undefined;
  if (shown !== undefined) state.outputs?.set(index, shown);
  // A worker or a called process may have returned the list as it saw it, and that copy would hide the current one.
  const { shownList } = run.scope.graph.facts(node.id);
  if (shownList !== null) forget(run.scope, [shownList]);
  const isOver = isLast || isCompleteWith(step, run, node, loop, state);
  const output = shown === undefined ? outputOf(step, run, loop) : shown;
  if (!isOver && loop.isSequential && rules.rereadsSequentialLoops)
    rereadItems(step, owner, node, loop, state);
  // A run that an uncaught error has ended leaves nothing to compensate.
  if (run.chosenFlowIds?.length !== 0) keepRun(step, run, owner);
  removeRun(step, run);
  state.active -= 1;
  state.completed += 1;
  if (state.isParted) keepOutput(step, id, loop.outputCollection === null ? null : output);
  else state.outputs?.set(index, output);
  if (!isOver) {
    openRuns(step, owner);
    return;
  }
  if (loop.outputCollection !== null) assignOutputs(owner, loop, outputsOf(step, owner, state));
  keepRuns(step, owner, node);
  keepUnfinished(step, owner);
  const others = [...(owner.childScopes ?? [])].flatMap(({ tokens }) => [...tokens]);
  if (state.isParted && others.length < state.active) step.requireParts();
  if (!unwind(step, owner.scope, others)) removeInside(step, owner);
  step.complete(owner);
}

/** Returns the run's output. If the loop fills several lists, that is a list with one value for each. */
function outputOf(step: Step, run: LiveToken, loop: MultiInstanceLoop): Value {
  const { outputElement, moreOutputs } = loop;
  if (run.scope.writes.marks !== null) markOutputs(run, loop);
  // Variables named `event` or `header` must not be hidden by the message that answered the run.
  if (outputElement !== undefined)
    return asStored(run.scope, evaluate(step, siteOf(run.scope, run.elementId), outputElement));
  const values = outputsOfLoop(loop).map(({ variable }) =>
    variable === null ? null : (lookUp(run.scope, variable) ?? null),
  );
  return moreOutputs === undefined ? (values[0] ?? null) : values;
}

function markOutputs({ scope, elementId }: LiveToken, loop: MultiInstanceLoop): void {
  const ofElement = loop.outputElement && markOf(siteOf(scope, elementId), loop.outputElement);
  for (const { list, variable } of outputsOfLoop(loop))
    markPath(scope, [list], ofElement ?? (variable === null ? CLEAN : markOfVariable(scope, variable)));
}

function assignOutputs({ scope }: LiveToken, loop: MultiInstanceLoop, outputs: readonly Value[]): void {
  for (const [name, list] of listsOf(loop, outputs)) assign(scope, name, list);
}

function listsOf(loop: MultiInstanceLoop, outputs: readonly Value[]): readonly (readonly [string, Value])[] {
  return outputsOfLoop(loop).map(({ list }, index) => {
    const valueOf = (output: Value): Value => (isList(output) ? (output[index] ?? null) : null);
    return [list, loop.moreOutputs === undefined ? outputs : outputs.map(valueOf)];
  });
}

/** Returns the lists that a running loop fills, with the outputs that it has so far, in any order. */
export function collectedSoFar(step: Step, owner: LiveToken): Readonly<Record<string, Value>> {
  const { loop } = activityAt(owner);
  if (owner.loop === null || loop?.kind !== 'multiInstance' || loop.outputCollection === null) return {};
  const inParts = [...step.parts.values()]
    .filter((part) => part.owner === owner)
    .map(({ output }) => output ?? null);
  return Object.fromEntries(listsOf(loop, owner.loop.isParted ? inParts : outputsInOrder(owner.loop)));
}

/** Keeps a finished run's output in its stored part, or deletes the part if the loop collects no output. */
function keepOutput(step: Step, partId: number, output: Value | null): void {
  const part = step.parts.get(partId);
  if (part === undefined) throw new InvariantError(`there is no part ${partId}`);
  const { loop } = activityAt(part.owner);
  if (loop?.kind === 'multiInstance' && loop.outputCollection !== null) part.output = output ?? null;
  else step.parts.delete(partId);
}

/** Whether the multi-instance activity completes with this run. The completion condition sees the run's own variables. */
function isCompleteWith(
  step: Step,
  run: LiveToken,
  node: Activity,
  { completionCondition, isSequential }: MultiInstanceLoop,
  { total, started, active, completed }: LiveLoop,
): boolean {
  const { rules } = run.scope.graph;
  const isLast = completed + 1 === total;
  if (completionCondition === null || (isLast && !rules.testsLastRun)) return isLast;
  // Under this rule, a sequential loop counts one active run from its beginning to its end.
  const othersActive = isSequential
    ? Number(rules.loopCountsAreVariables)
    : active - 1 + (total ?? started) - started;
  const counters = {
    numberOfInstances: isSequential && rules.countsStartedRuns ? started : (total ?? started),
    numberOfActiveInstances: othersActive,
    numberOfCompletedInstances: completed + 1,
    numberOfTerminatedInstances: 0,
  };
  const site = rules.mapsOnlyVariables ? siteOf(run.scope, run.elementId) : run;
  return decides(step, site, completionCondition, `the loop of ${node.id}`, counters) || isLast;
}

function outputsOf(step: Step, owner: LiveToken, state: LiveLoop): readonly Value[] {
  if (!state.isParted) return outputsInOrder(state);
  const outputs = new Map(step.partsOf(owner, true).map(({ index, output }) => [index, output ?? null]));
  return outputsInOrder({ ...state, outputs });
}
