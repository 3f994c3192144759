/**
 * Variable mappings and event payloads under the rules `mapsAllOrNothing` and `eventsKeepPayload`.
 *
 * - The mappings of one direction are evaluated in order, each seeing the results of those before it. Nothing is
 *   written unless all succeed.
 * - An input with a nested target creates a variable with only the mapped properties. Later sources still see the other
 *   properties of the variable that it hides.
 * - An output with a nested target keeps the other properties of the variable that the element sees.
 * - An event with output mappings keeps its payload to itself: only the mapped values leave it.
 * - Under `mapsInputsBeforePayload`, the start event of an event sub-process holds its payload while the inputs are mapped.
 */
import {
  isContext,
  ownProperty,
  setProperty,
  type Context,
  type Value,
} from '../../../definitions/data/values/value.ts';
import type { DataMapping, FlowNode, ProcessDefinition } from '../../../definitions/model/model.ts';
import { markOfExpression, type Marked } from '../secrets/expression-marks.ts';
import { markOfVariable, markOfVariables, markPath } from '../secrets/scope-marks.ts';
import { readerAt } from '../secrets/site-marks.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { LiveScope, LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import { asStored } from './copied-values.ts';
import { evaluateOver, resolve } from './evaluate.ts';
import { assignAll, countCopy, define, forget, lookUp } from './scope-variables.ts';

/**
 * Evaluates mappings together and returns the resulting variables. Returns null if there are no mappings, the process
 * lacks the rule, or a mapping uses a data store.
 * @throws ElementFailure
 */
export function mappedVariables(
  step: Step,
  token: LiveToken,
  mappings: readonly DataMapping[],
  direction: 'input' | 'output',
): Context | null {
  const { scope } = token;
  if (mappings.length === 0 || !scope.graph.rules.mapsAllOrNothing) return null;
  const results: Context = {};
  const { rules } = scope.graph;
  const seen: Context =
    direction === 'input' && rules.mapsInputsBeforePayload ? {} : { ...heldPayload(token) };
  const find = (name: string): Value | undefined => {
    const own = ownProperty(seen, name);
    if (own !== undefined) return own;
    const variable = lookUp(scope, name);
    return variable === undefined && !rules.mapsOnlyVariables ? resolve(token, name) : variable;
  };
  for (const { from, to } of mappings) {
    if (from.kind === 'store' || to.kind === 'store') return null;
    const [name = '', ...path] = to.path;
    const value = mapped(scope, () => evaluateOver(step, token, from.expression, find));
    if (scope.writes.marks !== null) {
      const own = (each: string): Marked | undefined =>
        Object.hasOwn(seen, each) ? { mark: markOfVariable(scope, each), value: seen[each] } : undefined;
      markPath(scope, to.path, markOfExpression(from.expression, readerAt(token, own)));
    }
    const merged = withPath(scope, find(name), path, value);
    setProperty(seen, name, merged);
    const result = direction === 'output' ? merged : withPath(scope, ownProperty(results, name), path, value);
    setProperty(results, name, asStored(scope, result));
  }
  return results;
}

/** @throws ElementFailure with the code of a mapping, if the process tells that from the failure of another expression */
function mapped({ graph }: LiveScope, evaluate: () => Value): Value {
  try {
    return evaluate();
  } catch (error) {
    const isOfExpression = error instanceof ElementFailure && error.code === 'SUTRA.CORE.EXPRESSION_FAILED';
    if (!isOfExpression || !graph.rules.namesFailedMappings) throw error;
    throw new ElementFailure('SUTRA.CORE.MAPPING_FAILED', error.message);
  }
}

/** Returns a copy of `base` with `value` at the path. Any value along the path that is not a context is replaced by a context. */
function withPath(scope: LiveScope, base: Value | undefined, path: readonly string[], value: Value): Value {
  const [key, ...rest] = path;
  if (key === undefined) return value;
  const context = base !== undefined && isContext(base) ? base : {};
  countCopy(scope, context);
  return { ...context, [key]: withPath(scope, ownProperty(context, key), rest, value) };
}

/** Whether the node is an event with output mappings, whose payload is visible only to those mappings. */
export function keepsPayload(process: ProcessDefinition, node: FlowNode | null): boolean {
  return process.rules.eventsKeepPayload && node !== null && 'triggers' in node && node.outputs.length > 0;
}

/** Stores the payload on the token if it must not be written yet, or only output mappings may see it. Returns whether it did. */
export function holdPayload(token: LiveToken, payload: Value): boolean {
  const { graph } = token.scope;
  const node = graph.node(token.elementId);
  const awaitsInputs =
    graph.rules.mapsInputsBeforePayload && node.kind === 'startEvent' && node.parentId !== graph.process.id;
  if (!isContext(payload) || !(awaitsInputs || keepsPayload(graph.process, node))) return false;
  token.heldPayload = payload;
  return true;
}

/** Writes a payload that the token still holds, because its event has no output mappings. */
export function writeHeldPayload(token: LiveToken): void {
  assignAll(token.scope, heldPayload(token));
  releasePayload(token);
}

/** A snapshot has no place for a held payload, so a token that fails leaves it in a variable for the retry. */
export function savePayload(token: LiveToken): void {
  const { scope, heldPayload: payload } = token;
  if (payload === null) return;
  markPath(scope, [savedName(token)], markOfVariables(scope, payload));
  define(scope, savedName(token), payload);
}

export function releasePayload(token: LiveToken): void {
  token.heldPayload = null;
  if (Object.hasOwn(token.scope.variables, savedName(token))) forget(token.scope, [savedName(token)]);
}

function heldPayload(token: LiveToken): Context {
  const payload = token.heldPayload ?? ownProperty(token.scope.variables, savedName(token)) ?? null;
  return isContext(payload) ? payload : {};
}

function savedName({ elementId, id }: LiveToken): string {
  return `payload of ${elementId} ${id}`;
}
