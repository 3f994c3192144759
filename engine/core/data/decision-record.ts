/**
 * Writes into the history how a decision came out: its inputs, the tables and decisions that it went through, and its result.
 *
 * - Matched rules tell much about the inputs and all about the outputs. So if the decision may have read or given anything
 *   sensitive, only its other inputs are kept.
 * - Recording never fails a turn: it takes nothing of the turn's budget, and has bounds of its own instead.
 */
import type { Context, Value } from '../../../definitions/data/values/value.ts';
import type { DecisionStep } from '../../../definitions/dmn/decision-run.ts';
import type { Decision } from '../../../definitions/dmn/decisions.ts';
import { FeelFunction, FeelRange, type FeelValue } from '../../../definitions/feel/runtime.ts';
import { isFeelContext, isList } from '../../../definitions/feel/value-kind.ts';
import type { ServiceTask } from '../../../definitions/model/model.ts';
import type { Reader } from '../secrets/expression-marks.ts';
import { CLEAN } from '../secrets/mark.ts';
import { shownValue } from '../secrets/scope-marks.ts';
import type { LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';

/** A loop may evaluate thousands of decisions in one turn, and only this many are recorded. The number is a guess. */
const MAX_RECORDS_PER_TURN = 100;
/** The largest recorded value, roughly in characters, so that a large input does not crowd out the rules. It is a guess. */
const MAX_VALUE_SIZE = 1_000;
const NODE_SIZE = 8;

export interface EvaluatedDecision {
  readonly decision: Decision;
  /** The deployment that has the decision. */
  readonly deploymentId: string;
  readonly lookup: (name: string) => Value | undefined;
  /** This is null in an instance without marks. */
  readonly reader: Reader | null;
  /** The decision has read or given something that is hidden for this cause. */
  readonly withheld: string | null;
  readonly steps: readonly DecisionStep[];
  /** The decision's result, or undefined if the evaluation failed. */
  readonly result: Value | undefined;
}

export function recordDecision(
  step: Step,
  token: LiveToken,
  node: ServiceTask,
  evaluated: EvaluatedDecision,
): void {
  if (node.isUnaudited === true || (step.decisionCount += 1) > MAX_RECORDS_PER_TURN) return;
  const { decision, deploymentId, result, reader, withheld } = evaluated;
  const inputs = decision.inputs.map(({ name }) => ({ name, value: evaluated.lookup(name) ?? null }));
  const steps = evaluated.steps.map(stepRecord);
  step.historyOf(
    token.scope,
    'decided',
    token.elementId,
    { decision: decision.name, deploymentId, hasResult: result !== undefined, withheld },
    {
      inputs: inputs.map(({ name, value }) => ({
        name,
        value: recordedValue(reader ? shownValue(token.scope, value, reader.read(name).mark) : value),
      })),
      steps: withheld === null ? shownValue(token.scope, steps, CLEAN) : [],
      value: withheld === null ? recordedValue(result ?? null) : { withheld },
    },
  );
}

function stepRecord({ key, inputs, hits, value }: DecisionStep): Context {
  return {
    key,
    inputs: inputs.map(recordedValue),
    rules: hits.map(({ ruleNumber }) => ruleNumber),
    outputs: hits.map((hit) => recordedValue(hit.value)),
    value: recordedValue(value),
  };
}

/** The value, or `{ omitted: true }` if it is large, or has a function or a range in it. */
export function recordedValue(value: FeelValue): Value {
  return roomAfter(value, MAX_VALUE_SIZE) < 0 ? { omitted: true } : (value as Value);
}

function roomAfter(value: FeelValue, room: number): number {
  if (value instanceof FeelFunction || value instanceof FeelRange) return -1;
  let left = room - NODE_SIZE - (typeof value === 'string' ? value.length : 0);
  if (isList(value)) {
    for (const item of value) if (left < 0 || (left = roomAfter(item, left)) < 0) break;
  } else if (isFeelContext(value)) {
    for (const key in value)
      if (left < 0 || (left = roomAfter(value[key] ?? null, left - key.length)) < 0) break;
  }
  return left;
}
