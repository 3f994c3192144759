/**
 * Data that an activity reads when it begins and writes when it is done. BPMN 2.0.2 §10.4.2.
 * Mappings run in document order; each sees what those before it wrote. Under `hasIndependentInputs`, inputs do not.
 */
import type { Value } from '../../../definitions/data/values/value.ts';
import {
  isActivity,
  type Activity,
  type DataMapping,
  type LoopDefinition,
} from '../../../definitions/model/model.ts';
import { stopsAtFailures } from '../../../definitions/model/rules.ts';
import { outputMappingsOf } from '../../../definitions/model/variables/reads-and-writes.ts';
import { markPath } from '../secrets/scope-marks.ts';
import { markOf } from '../secrets/site-marks.ts';
import { readStore, writeStore } from '../semantics/store-records.ts';
import { unlessItFails } from '../state/element-failure.ts';
import { isRun, type LiveToken } from '../state/live-state.ts';
import { hasFrames } from '../state/loop-facts.ts';
import type { Step } from '../state/step.ts';
import { evaluateCopy } from './copied-values.ts';
import { mappedVariables, releasePayload } from './ordered-mappings.ts';
import { assignPath, define, definePath, forget, restoringOnFailure } from './scope-variables.ts';
import { recordComputed } from './step-records.ts';

/**
 * Runs an activity's input mappings. A local variable hides an outer one only once it is filled, so a data input can have the
 * name of the variable that it is filled from.
 * @throws ElementFailure
 */
export function takeInputs(step: Step, token: LiveToken, { data, loop }: Activity): void {
  const { scope } = token;
  const { locals, inputs } = data;
  // A retry must read the outer variables again, so the locals are cleared. The loop's item and counter stay, as nothing refills them.
  if (locals.length > 0)
    forget(scope, loop === null ? locals : locals.filter((name) => !isOfLoop(loop, name)));
  if (inputs.length > 0) {
    const write = (path: readonly string[], value: Value): void => {
      if (isOneOf(locals, path)) definePath(scope, path, value);
      else assignPath(scope, path, value);
    };
    const held: Parameters<typeof write>[] = [];
    const isHeld =
      scope.graph.rules.hasIndependentInputs && scope.graph.marks.independentInputIds.has(token.elementId);
    runMappings(step, token, inputs, 'input', isHeld ? (...input) => held.push(input) : write);
    for (const input of held) write(...input);
  }
  const own = loop?.kind === 'multiInstance' ? [loop.itemVariable, loop.outputItemVariable] : [];
  for (const name of locals) {
    if (!Object.hasOwn(scope.variables, name) && !own.includes(name)) define(scope, name, null);
  }
}

/**
 * Runs an activity's input mappings, and then `begin`. If that fails, the outer variables that they have written get their
 * earlier values back under `stopsAtFailures`, because a retry maps them again.
 * @throws ElementFailure
 */
export function beginWithInputs<Result>(
  step: Step,
  token: LiveToken,
  node: Activity,
  begin: () => Result,
): Result {
  const { inputs, locals } = node.data;
  const isUndone = inputs.length > 0 && stopsAtFailures(token.scope.graph.rules);
  const outer = isUndone ? targetsOf(inputs).filter((name) => !locals.includes(name)) : [];
  return restoringOnFailure(token.scope, outer, () => {
    takeInputs(step, token, node);
    return begin();
  });
}

/**
 * Runs an activity's output mappings. They write to the outer scopes, even if a local variable has the target's name.
 * @throws ElementFailure
 */
export function mapOutputs(step: Step, token: LiveToken, { data, loop }: Activity): void {
  const { scope } = token;
  if (data.outputs.length === 0) return;
  const isOwn = data.locals.length > 0 || data.isClosed;
  const outer = isOwn && scope.parent !== null ? scope.parent : scope;
  const item = loop?.kind === 'multiInstance' ? loop.outputItemVariable : null;
  const startsInside = loop !== null && scope.graph.rules.loopOutputsStayInRun;
  runMappings(step, token, data.outputs, 'output', (path, value) => {
    const [name = ''] = path;
    const staysInside = name === item || (startsInside && Object.hasOwn(scope.variables, name));
    assignPath(staysInside ? scope : outer, path, value);
  });
}

/**
 * Runs an activity's output mappings, and then `complete`. If either fails, the mapped variables get their earlier values back,
 * because a retry maps the same answer again. Without `stopsAtFailures`, the assignments of a task that calls nothing stay.
 * @throws ElementFailure
 */
export function completeWithOutputs(
  step: Step,
  token: LiveToken,
  node: Activity,
  complete: () => void,
): void {
  const { outputs } = node.data;
  const hasAnswer = !('implementation' in node) || node.implementation.kind !== 'data';
  const isUndone = hasAnswer || stopsAtFailures(token.scope.graph.rules);
  restoringOnFailure(token.scope, isUndone ? targetsOf(outputs) : [], () => {
    mapOutputs(step, token, node);
    if (!hasAnswer && node.isAudited === true) recordComputed(step, token, node, targetsOf(outputs));
    complete();
  });
}

function targetsOf(mappings: readonly DataMapping[]): readonly string[] {
  return mappings.flatMap(({ to }) => (to.kind === 'variable' ? to.path.slice(0, 1) : []));
}

/** Runs the output mappings of an interrupted element. A mapping that fails, as on a result that never came, is skipped. */
export function mapFinalOutputs(step: Step, token: LiveToken): void {
  const { graph } = token.scope;
  const node = graph.node(token.elementId);
  const names = graph.marks.finalOutputs.get(node.id);
  if (names === undefined || (isActivity(node) && hasFrames(node) && !isRun(token))) return;
  const outputs = outputMappingsOf(node);
  for (const output of outputs) {
    if (output.to.kind !== 'variable' || !names.includes(output.to.path.join('.'))) continue;
    unlessItFails(() => {
      if (isActivity(node)) mapOutputs(step, token, { ...node, data: { ...node.data, outputs: [output] } });
      else setOutputs(step, token, [output]);
    });
  }
}

/** Runs the output mappings of an event that has occurred. @throws ElementFailure */
export function setOutputs(step: Step, token: LiveToken, outputs: readonly DataMapping[]): void {
  if (outputs.length === 0) return;
  runMappings(step, token, outputs, 'output', (path, value) => {
    assignPath(token.scope, path, value);
  });
  releasePayload(token);
}

function isOfLoop(loop: LoopDefinition, name: string): boolean {
  return name === 'loopCounter' || (loop.kind === 'multiInstance' && name === loop.itemVariable);
}

function runMappings(
  step: Step,
  token: LiveToken,
  mappings: readonly DataMapping[],
  direction: 'input' | 'output',
  write: (path: readonly string[], value: Value) => void,
): void {
  const mapped = mappedVariables(step, token, mappings, direction);
  if (mapped !== null) {
    for (const [name, value] of Object.entries(mapped)) write([name], value);
    return;
  }
  // A retry runs all mappings again, so one such as `n + 1` must not stay when a later one fails.
  const isUndone = mappings.length > 1 && stopsAtFailures(token.scope.graph.rules);
  restoringOnFailure(token.scope, isUndone ? targetsOf(mappings) : [], () => {
    for (const mapping of mappings) runMapping(step, token, mapping, write);
  });
}

function isOneOf(names: readonly string[], [name]: readonly string[]): boolean {
  return name !== undefined && names.includes(name);
}

function runMapping(
  step: Step,
  token: LiveToken,
  { from, to }: DataMapping,
  write: (path: readonly string[], value: Value) => void,
): void {
  const { value, mark } =
    from.kind === 'expression'
      ? { value: evaluateCopy(step, token, from.expression), mark: markOf(token, from.expression) }
      : readStore(step, token, from.store);
  if (to.kind === 'store') {
    writeStore(step, token, to.store, value, mark);
    return;
  }
  markPath(token.scope, to.path, mark);
  write(to.path, value);
}
