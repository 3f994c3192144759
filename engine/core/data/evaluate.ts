/** Evaluates a model's expressions with the variables that a token sees. */
import { toText } from '../../../definitions/data/values/number-text.ts';
import { isFeelNumber } from '../../../definitions/data/values/number.ts';
import { ownProperty, Temporal, type Context, type Value } from '../../../definitions/data/values/value.ts';
import {
  ALL_VARIABLES,
  TurnBudgetError,
  type CompiledExpression,
  type VariableLookup,
  type Warning,
} from '../../../definitions/feel.ts';
import { explainFailure, Failures } from '../../../definitions/feel/failures.ts';
import { untilOfLoop, type StandardLoop } from '../../../definitions/model/loop-definition.ts';
import type { HeaderDefinition, SequenceFlow } from '../../../definitions/model/model.ts';
import { ANSWER } from '../../../definitions/model/original-body.ts';
import { stopsAtFailures } from '../../../definitions/model/rules.ts';
import { expressionsIn } from '../../../definitions/model/variables/variable-reads.ts';
import { MAX_NAME_LENGTH } from '../../../definitions/notations/bpmn/q-values.ts';
import { nullCauseOf, reportNullCondition } from '../conditions/null-conditions.ts';
import { sentValue } from '../messages/sent-value.ts';
import { calledInstanceId } from '../state/called-instance.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { LiveScope, LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import { reportFailure } from './failed-expressions.ts';
import { lookUp, visibleContext } from './scope-variables.ts';
import { executionOf, isUsersCounter, loopCount } from './task-variables.ts';
import { isTooLarge, MAX_VALUE_SIZE } from './value-size.ts';

/** Matches line breaks and other control characters, which must not reach a transport in a header value. */
// oxlint-disable-next-line no-control-regex -- control characters are what it looks for
const CONTROL_CHARACTER = /[\u0000-\u001f\u007f]/;

/** A filter over a long list may give the same warning for each element. */
const MAX_WARNINGS = 10;

/** Where an expression is evaluated: a token, or the scope of an event that has no token yet. */
export interface Site {
  readonly scope: LiveScope;
  readonly elementId: string;
  readonly message: LiveToken['message'];
}

/** Returns a place to evaluate expressions in a scope without a token, as the start events of event sub-processes need. */
export function siteOf(scope: LiveScope, elementId: string): Site {
  return { scope, elementId, message: null };
}

/**
 * The value of a name at a token. While the token is at the node that a message came to, `header` and
 * `event` are that message's, and `payload` is its payload unless a variable has that name.
 */
export function resolve(site: Site, name: string): Value | undefined {
  const { message } = site;
  if (site.scope.graph.rules.hasExecutionNames) {
    const variable = name === ALL_VARIABLES ? visibleContext(site.scope) : taskVariable(site, name);
    const value = variable === undefined ? loopCount(site.scope, name) : variable;
    if (value !== undefined) return value;
  }
  if (message !== null) {
    if (name === 'header') return message.headers;
    if (name === 'event') return message.event;
    if (name === ANSWER) return message.payload;
  }
  const value = lookUp(site.scope, name);
  return value === undefined && message !== null && name === 'payload' ? message.payload : value;
}

/** Looks up a variable, a worker's local variables first. These variables hide `header` and `event`. */
function taskVariable({ scope, message }: Site, name: string): Value | undefined {
  const local = message?.scoped === undefined ? undefined : ownProperty(message.scoped.local, name);
  if (local !== undefined) return local;
  const value = lookUp(scope, name);
  if (name === 'loopCounter' && typeof value === 'number' && isUsersCounter(scope)) return value + 1;
  return value;
}

/** Looks up a name for translated JUEL, which sees only variables and loop counts such as `nrOfInstances`. */
function variableOnly(site: Site, name: string, names: Context | undefined): Value | undefined {
  const count = name.startsWith('nrOf') ? name.replace('nr', 'number') : null;
  const counted =
    count === null ? undefined : ((names && ownProperty(names, count)) ?? loopCount(site.scope, count));
  return counted ?? taskVariable(site, name);
}

/**
 * @param names additional variables that only this expression sees
 * @throws ElementFailure if the evaluation fails or its result is too large
 */
export function evaluate(step: Step, site: Site, expression: CompiledExpression, names?: Context): Value {
  return evaluateOver(step, site, expression, lookupAt(step, site, names));
}

/** Evaluates an expression whose data may come later, so that it gives null where `evaluate` would fail. @throws ElementFailure */
export function evaluateSoFar(step: Step, site: Site, expression: CompiledExpression): Value {
  return compute(step, expression, lookupAt(step, site, undefined));
}

/** Fails a step before its first effect if a later part of it cannot be computed, so that a retry repeats no effect. @throws ElementFailure */
export function tryAhead(step: Step, site: Site, parts: unknown): void {
  if (!stopsAtFailures(site.scope.graph.rules)) return;
  for (const expression of expressionsIn(parts)) evaluate(step, site, expression);
}

function lookupAt(step: Step, site: Site, names: Context | undefined): VariableLookup {
  return (name, isVariable = false) => {
    const own = names === undefined || isVariable ? undefined : ownProperty(names, name);
    const value = isVariable ? variableOnly(site, name, names) : (own ?? resolve(site, name));
    if (value === undefined && own === null) return null;
    const isExecution =
      value === undefined && name === 'execution' && site.scope.graph.rules.hasExecutionNames;
    if (!isExecution) return value;
    return executionOf(calledInstanceId(step.context.instanceId, site.scope.callId), site.elementId);
  };
}

/**
 * Evaluates an expression that sees only the variables that `find` returns.
 * @throws ElementFailure if the evaluation fails or its result is too large
 */
export function evaluateOver(
  step: Step,
  site: Site,
  expression: CompiledExpression,
  find: VariableLookup,
): Value {
  const failures = new Failures(stopsAtFailures(site.scope.graph.rules));
  const value = compute(step, expression, find, undefined, failures);
  toleratedCause(expression, failures);
  return value;
}

/** Explains the first failure, or returns null if there was none. @throws ElementFailure if it is fatal */
function toleratedCause({ text }: CompiledExpression, { first, areFatal }: Failures): string | null {
  if (first === null) return null;
  const cause = `${explainFailure(first, text)} (expression: ${shorten(text)})`;
  if (areFatal) throw new ElementFailure('SUTRA.CORE.EXPRESSION_FAILED', cause);
  return cause;
}

/** Evaluates an expression outside any instance. @throws ElementFailure if any part of it fails */
export function evaluateAlone(
  budget: Step['budget'],
  expression: CompiledExpression,
  find: VariableLookup,
): Value {
  const failures = new Failures(true);
  const value = compute({ budget }, expression, find, undefined, failures);
  toleratedCause(expression, failures);
  return value;
}

function compute(
  step: Pick<Step, 'budget'>,
  expression: CompiledExpression,
  find: VariableLookup,
  onWarning?: (warning: Warning) => void,
  failures?: Failures,
): Value {
  let value: Value;
  try {
    value = expression.evaluate(find, step.budget, onWarning, failures);
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : 'unknown error';
    throw new ElementFailure(
      cause instanceof TurnBudgetError ? 'SUTRA.CORE.COST_LIMIT' : 'SUTRA.CORE.EXPRESSION_FAILED',
      `${reason} (expression: ${shorten(expression.text)})`,
    );
  }
  if (!isTooLarge(value)) return value;
  throw new ElementFailure(
    'SUTRA.CORE.VALUE_TOO_LARGE',
    `an expression gave a ${kindOf(value)} larger than ${MAX_VALUE_SIZE} (expression: ${shorten(expression.text)})`,
  );
}

/**
 * Evaluates an expression that must give a name or code: a short, printable string.
 * @param what describes the value in the failure's message, for example `signal name`
 * @throws ElementFailure
 */
export function evaluateName(step: Step, site: Site, expression: CompiledExpression, what: string): string {
  const value = evaluate(step, site, expression);
  const isText = typeof value === 'string';
  if (isText && value.trim() !== '' && value.length <= MAX_NAME_LENGTH && !CONTROL_CHARACTER.test(value)) {
    return value;
  }
  throw new ElementFailure(
    'SUTRA.CORE.COMPUTED_NAME_INVALID',
    `the ${what} of ${site.elementId} must be a string of 1 to ${MAX_NAME_LENGTH} printable characters${isText ? '' : `, and is a ${kindOf(value)}`} (expression: ${shorten(expression.text)})`,
  );
}

/** A flow without a condition may always be taken. */
export function flowHolds(step: Step, token: LiveToken, flow: SequenceFlow): boolean {
  return flow.condition === null || decides(step, token, flow.condition, flow.id);
}

/** Evaluates a condition that chooses a path. Unlike `holds`, it also fails on null under the rule `hasStrictConditions`. */
export function decides(
  step: Step,
  site: Site,
  condition: CompiledExpression,
  ownerId: string,
  names?: Context,
): boolean {
  return site.scope.graph.rules.hasStrictConditions
    ? asBoolean(evaluateCondition(step, site, condition, ownerId, names), condition, ownerId)
    : holds(step, site, condition, ownerId, names);
}

/**
 * Whether a condition is true. Null fails the step, or counts as false with `strict-conditions: false`.
 * @param ownerId the element that has the condition, which a failure's message names
 */
export function holds(
  step: Step,
  site: Site,
  condition: CompiledExpression,
  ownerId: string,
  names?: Context,
): boolean {
  return asBoolean(evaluateCondition(step, site, condition, ownerId, names) ?? false, condition, ownerId);
}

/** Evaluates a condition that an event waits for. Missing variables are not reported, because they may be set later. */
export function holdsYet(step: Step, site: Site, condition: CompiledExpression, ownerId: string): boolean {
  return asBoolean(evaluateSoFar(step, site, condition) ?? false, condition, ownerId);
}

/** Whether a condition is true and would not stop its step. It reports nothing. @throws ElementFailure if it costs too much */
export function isTrue(step: Step, site: Site, condition: CompiledExpression, names?: Context): boolean {
  const failures = failuresOfCondition(site);
  const value = compute(step, condition, lookupAt(step, site, names), undefined, failures);
  return value === true && (failures.first === null || !failures.areFatal);
}

function failuresOfCondition({ scope: { graph } }: Site): Failures {
  return new Failures(graph.rules.stopsAtNullConditions && stopsAtFailures(graph.rules));
}

/** Whether the condition of a loop asks for the run with this number. */
export function wantsRun(step: Step, token: LiveToken, loop: StandardLoop, loopCounter: number): boolean {
  if (loop.condition === null) return true;
  const ownerId = `the loop of ${token.elementId}`;
  const names = { loopCounter };
  const until = untilOfLoop(loop);
  if (until !== null) {
    const value = evaluateCondition(step, token, until, ownerId, names) ?? false;
    if (typeof value === 'boolean' || token.scope.graph.rules.stopsAtNullConditions)
      return !asBoolean(value, until, ownerId);
  }
  return holds(step, token, loop.condition, ownerId, names);
}

/** @throws ElementFailure if the condition gives null, unless the package has `strict-conditions: false` */
function evaluateCondition(
  step: Step,
  site: Site,
  condition: CompiledExpression,
  ownerId: string,
  names?: Context,
): Value {
  const warnings: Warning[] = [];
  const find = lookupAt(step, site, names);
  const failures = failuresOfCondition(site);
  const onWarning = (warning: Warning): void => {
    if (warnings.length < MAX_WARNINGS) warnings.push(warning);
  };
  const value = compute(step, condition, find, onWarning, failures);
  if (value !== null) {
    const tolerated = toleratedCause(condition, failures);
    if (tolerated !== null) reportFailure(step, site, tolerated);
    return value;
  }
  if (!site.scope.graph.rules.stopsAtNullConditions) {
    reportNullCondition(step, site, condition, find, warnings);
    return null;
  }
  const cause = nullCauseOf(step, condition, find, warnings, failures.areFatal ? failures.first : null);
  throw new ElementFailure(
    'SUTRA.CORE.CONDITION_NOT_BOOLEAN',
    `the condition of ${ownerId} is neither true nor false, because ${cause} (expression: ${shorten(condition.text)})`,
  );
}

function asBoolean(value: Value, condition: CompiledExpression, ownerId: string): boolean {
  if (typeof value === 'boolean') return value;
  throw new ElementFailure(
    'SUTRA.CORE.CONDITION_NOT_BOOLEAN',
    `the condition of ${ownerId} gave ${value === null ? 'null' : `a ${kindOf(value)}`}, not true or false (expression: ${shorten(condition.text)})`,
  );
}

/**
 * Evaluates headers. A null value leaves its header out; `sutra-park-*` names are reserved and have no
 * effect when an author sets them.
 */
export function evaluateHeaders(
  step: Step,
  site: Site,
  headers: readonly HeaderDefinition[],
): Readonly<Record<string, string>> {
  if (headers.length === 0) return {};
  const entries: [string, string][] = [];
  for (const { name, value: expression } of headers) {
    if (name.toLowerCase().startsWith('sutra-park-')) continue;
    const value = evaluate(step, site, expression);
    if (value === null) continue;
    entries.push([name, headerValue(name, sentValue(step, site, value))]);
  }
  return Object.fromEntries(entries);
}

/** Converts a value to a header's string. @throws ElementFailure for null, a list, a context or a control character */
export function headerValue(name: string, value: Value): string {
  const text = headerText(value);
  if (text !== null && !CONTROL_CHARACTER.test(text)) return text;
  const problem = text === null ? `is a ${kindOf(value)}` : 'holds a control character';
  throw new ElementFailure('SUTRA.CORE.HEADER_VALUE_INVALID', `the value of the header ${name} ${problem}`);
}

/** Returns null for a value that no header can hold: null, a list or a context. */
export function headerText(value: Value): string | null {
  if (typeof value === 'string') return value;
  if (typeof value === 'boolean') return String(value);
  if (isFeelNumber(value)) return toText(value);
  return value instanceof Temporal ? value.text : null;
}

export function kindOf(value: Value): string {
  if (value === null) return 'null';
  if (value instanceof Temporal) return value.kind;
  if (isFeelNumber(value)) return 'number';
  if (Array.isArray(value)) return 'list';
  return typeof value === 'object' ? 'context' : typeof value;
}

export function shorten(text: string): string {
  return text.length <= 120 ? text : `${text.slice(0, 120)}…`;
}
