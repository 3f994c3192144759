/** Finds and evaluates the decision of a business rule task. */
import type { Value } from '../../../definitions/data/values/value.ts';
import type { DecisionStep } from '../../../definitions/dmn/decision-run.ts';
import type { Decision, DecisionProblem, DecisionResult } from '../../../definitions/dmn/decisions.ts';
import { inForm, rowsOf } from '../../../definitions/dmn/result-rows.ts';
import { TurnBudgetError, type ResultForm, type TurnBudget } from '../../../definitions/feel.ts';
import { Meter } from '../../../definitions/feel/budget.ts';
import { explainFailure, Failures, type FailedOperation } from '../../../definitions/feel/failures.ts';
import { toVariableValue } from '../../../definitions/feel/result.ts';
import type { FeelValue } from '../../../definitions/feel/runtime.ts';
import type { DecisionCall } from '../../../definitions/model/call-binding.ts';
import type { ServiceTask } from '../../../definitions/model/model.ts';
import { stopsAtFailures } from '../../../definitions/model/rules.ts';
import { bindingAt, textAt, whichIsMissing } from '../calls/call-binding.ts';
import { markReceiver } from '../secrets/arrivals.ts';
import { markOfDecision } from '../secrets/expression-marks.ts';
import { CLEAN, hiddenBy } from '../secrets/mark.ts';
import { withheldText } from '../secrets/masking.ts';
import { causeIn } from '../secrets/scope-marks.ts';
import { quotable, readerWithParams } from '../secrets/site-marks.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import { recordDecision, type EvaluatedDecision } from './decision-record.ts';
import { evaluate } from './evaluate.ts';
import { lookUp } from './scope-variables.ts';
import { receiverOfAnswer } from './take-answer.ts';
import { isTooLarge, MAX_VALUE_SIZE } from './value-size.ts';

type FoundDecision = Pick<EvaluatedDecision, 'decision' | 'deploymentId'>;

/**
 * Finds the deployed decision that a `q:call` currently refers to.
 * @param own the decision in the task's own package, which is the fallback if the call names no version
 * @throws ElementFailure if there is no such decision
 */
export function calledDecision(
  step: Step,
  token: LiveToken,
  call: DecisionCall,
  own: Decision | null,
): FoundDecision {
  const code = 'SUTRA.CORE.CALLED_DECISION_UNKNOWN';
  const id = textAt(step, token, call.decisionId, 'the decision', code);
  const binding = bindingAt(step, token, call.binding, code);
  const found = step.context.calls?.resolveDecision?.(id, binding, token.scope.deploymentId) ?? null;
  if (found !== null) return found;
  if (typeof binding === 'string' && own !== null)
    return { decision: own, deploymentId: token.scope.deploymentId };
  const [shownId, missing] = [
    quotable(token, call.decisionId, id),
    whichIsMissing(token, call.binding, binding),
  ];
  throw new ElementFailure(code, `${token.elementId} calls the decision ${shownId}${missing}`);
}

/**
 * Evaluates a decision and records it in the history. Each input is the parameter of its name, or else the visible variable.
 * @throws ElementFailure if the decision has no result, or an expression fails
 */
export function decide(
  step: Step,
  token: LiveToken,
  node: ServiceTask,
  { decision, deploymentId }: FoundDecision,
  form: ResultForm | null,
): Value {
  const given = new Map(node.params.map(({ name, expression }) => [name, evaluate(step, token, expression)]));
  const lookup = (name: string): Value | undefined =>
    given.has(name) ? given.get(name) : lookUp(token.scope, name);
  const [readNames, steps] = [new Set<string>(), new Array<DecisionStep>()];
  const read = (name: string): Value | undefined => {
    readNames.add(name);
    return lookup(name);
  };
  let result: Value | undefined;
  const { rules } = token.scope.graph;
  const failures = new Failures(stopsAtFailures(rules));
  const reader = token.scope.writes.marks && readerWithParams(token, node.params, Object.fromEntries(given));
  try {
    result = decisionResult(step.budget, decision, form, read, steps, rules.checksResultTypes, failures);
    return result;
  } catch (error) {
    const cause = reader && hiddenBy(markOfDecision(decision, readNames, reader));
    if (cause === null || !(error instanceof ElementFailure)) throw error;
    // The problem names the rules that have matched, which tell of the inputs.
    throw new ElementFailure(
      error.code,
      `the decision ${decision.name} has no result: ${withheldText(cause)}`,
      error.message,
    );
  } finally {
    const mark = reader === null ? CLEAN : markOfDecision(decision, readNames, reader);
    const ofResult = markReceiver(
      token.scope,
      receiverOfAnswer(node, { payload: result ?? null }),
      result ?? null,
      mark,
    );
    const withheld = causeIn(token.scope, mark) ?? causeIn(token.scope, ofResult, result);
    recordDecision(step, token, node, { decision, deploymentId, lookup, reader, withheld, steps, result });
  }
}

/**
 * Evaluates a decision and converts its result to a variable's value. The first steps of the evaluation are added to `steps`.
 * @throws ElementFailure, also for the first of `failures` if they are fatal
 */
export function decisionResult(
  budget: TurnBudget,
  decision: Decision,
  form: ResultForm | null,
  lookup: (name: string) => Value | undefined,
  steps: DecisionStep[],
  checksTypes = false,
  failures?: Failures,
): Value {
  try {
    const result = decision.evaluate(lookup, budget, steps, failures);
    const [problem, ...more] = errorsOf(result, checksTypes);
    if (problem !== undefined) throw noResult(decision, problem, more.length);
    const meter = new Meter(budget);
    try {
      const value = toVariableValue(
        form === null ? result.value : inResultForm(decision, result.value, form),
        meter,
      );
      if (isTooLarge(value)) {
        const message = `the decision ${decision.name} gave a value larger than ${MAX_VALUE_SIZE}`;
        throw new ElementFailure('SUTRA.CORE.VALUE_TOO_LARGE', message);
      }
      if (failures?.areFatal === true && failures.first !== null)
        throw new ElementFailure('SUTRA.CORE.DECISION_FAILED', causeOf(decision, failures.first));
      return value;
    } finally {
      meter.end();
    }
  } catch (cause) {
    if (cause instanceof ElementFailure) throw cause;
    const reason = cause instanceof Error ? cause.message : 'unknown error';
    throw new ElementFailure(
      cause instanceof TurnBudgetError ? 'SUTRA.CORE.COST_LIMIT' : 'SUTRA.CORE.DECISION_FAILED',
      `${reason} (decision ${decision.name} in ${formatPlace(decision.place)})`,
    );
  }
}

function inResultForm({ name, shape }: Decision, value: FeelValue, form: ResultForm): FeelValue {
  const result = inForm(rowsOf(value, shape), form);
  if ('value' in result) return result.value;
  throw new ElementFailure(
    'SUTRA.CORE.DECISION_FAILED',
    `the decision ${name} gives no ${form}: ${result.reason}`,
  );
}

/** Returns the problems that fail a decision. A warning only says that some value was null, but `checksTypes` counts a wrong type. */
function errorsOf({ problems }: DecisionResult, checksTypes: boolean): readonly DecisionProblem[] {
  return problems.filter(
    ({ severity, code }) => severity === 'error' || (checksTypes && code === 'SUTRA.DMN.TYPE_MISMATCH'),
  );
}

function noResult({ name }: Decision, problem: DecisionProblem, moreCount: number): ElementFailure {
  const { code, message, place } = problem;
  const more = moreCount === 0 ? '' : ` (and ${moreCount} more)`;
  return new ElementFailure(
    'SUTRA.CORE.DECISION_FAILED',
    `the decision ${name} has no result: ${code}: ${message}, in ${formatPlace(place)}${more}`,
  );
}

function causeOf({ name, place }: Decision, failure: FailedOperation): string {
  const { source, part } = failure;
  const where = formatPlace(source?.placeAt(part.from) ?? place);
  return `the decision ${name} has no result: ${explainFailure(failure, source?.text ?? '')}, in ${where}`;
}

/** Formats a place in a decision file, as in `rules/loan.dmn:12:7 (rule-2)`. */
function formatPlace({ file, line, column, elementId }: DecisionProblem['place']): string {
  const position = [file, line, column].filter((part) => part !== undefined).join(':');
  return elementId === undefined ? position : `${position} (${elementId})`;
}
