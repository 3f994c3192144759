/**
 * With `audit: true` in `package.yaml`, the history also gets the values that never leave the instance: the input and the result of a
 * called process, the variables that a step computes, and the item of a loop's iteration.
 *
 * Such steps can run thousands of times in one turn. So, as with decisions, recording takes nothing of the turn's budget and has
 * bounds of its own.
 */
import type { Context, Value } from '../../../definitions/data/values/value.ts';
import type { Activity, FlowNode } from '../../../definitions/model/model.ts';
import { storable } from '../compensation/called-flows.ts';
import { shownVariables } from '../secrets/scope-marks.ts';
import type { LiveScope, LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import { recordedValue } from './decision-record.ts';
import { lookUp } from './scope-variables.ts';

/** The number is a guess. */
const MAX_STEP_RECORDS_PER_TURN = 200;

/** Returns the item of the iteration that the token begins, under the name of its variable, or undefined if none is recorded. */
export function recordedItem(step: Step, { scope }: LiveToken, node: Activity): Value | undefined {
  const name = node.loop?.kind === 'multiInstance' ? node.loop.itemVariable : null;
  if (name === null || !isRecorded(scope, node)) return undefined;
  return recorded(step, scope, valuesOf(scope, [name]));
}

/** Records the present values of the variables that a step has computed. */
export function recordComputed(
  step: Step,
  { scope }: LiveToken,
  node: FlowNode,
  names: readonly string[],
): void {
  if (names.length === 0 || !isRecorded(scope, node)) return;
  const payload = recorded(step, scope, valuesOf(scope, names));
  if (payload !== undefined) step.historyIn(scope, 'resultRecorded', node.id, undefined, payload);
}

/** Records what a call has passed or taken. The called process can forbid that with its own setting. */
export function recordCall(
  step: Step,
  { scope }: LiveToken,
  node: FlowNode,
  event: 'inputRecorded' | 'resultRecorded',
  { called, variables }: { readonly called: LiveScope; readonly variables: Context },
): void {
  if (!isRecorded(scope, node)) return;
  if (called.graph.process.isAudited !== true || Object.keys(variables).length === 0) return;
  const [giver, taker] = event === 'inputRecorded' ? [scope, called] : [called, scope];
  const payload = recorded(step, taker, storable(giver, variables));
  if (payload !== undefined) step.historyIn(scope, event, node.id, undefined, payload);
}

function isRecorded({ graph }: LiveScope, node: FlowNode): boolean {
  return node.isAudited === true && graph.rules.auditsPackage;
}

function valuesOf(scope: LiveScope, names: readonly string[]): Context {
  return Object.fromEntries(names.map((name) => [name, lookUp(scope, name) ?? null]));
}

function recorded(step: Step, scope: LiveScope, variables: Context): Value | undefined {
  if ((step.recordCount += 1) > MAX_STEP_RECORDS_PER_TURN) return undefined;
  const shown = shownVariables(scope, storable(scope, variables)) as Context;
  return Object.fromEntries(Object.entries(shown).map(([name, value]) => [name, recordedValue(value)]));
}
