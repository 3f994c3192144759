/** Shows a decision from an instance's history, together with the decision tables that were used. */
import { logicsOf, type NamedLogic } from '../../../definitions/dmn/model-parts.ts';
import type { DecisionTable, SourceText } from '../../../definitions/dmn/model.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import type { TimelineEntry } from './timeline.ts';

/** A longer table is shown with its matched rules only. The number is a guess at how far a person scrolls. */
const MAX_RULES_SHOWN = 200;

/** The record that `engine/core/data/decision-record.ts` writes. It has none of these fields if it was too large to keep. */
interface DecisionRecord {
  readonly inputs?: readonly object[];
  readonly steps?: readonly StepRecord[];
  readonly value?: unknown;
}

interface StepRecord {
  readonly key: string;
  readonly inputs: readonly unknown[];
  readonly rules: readonly number[];
  readonly outputs: readonly unknown[];
  readonly value: unknown;
}

/** Removes a decision's inputs and results from a history entry. The history list shows only that the decision was made. */
export function withoutDecisionValues(entry: TimelineEntry): TimelineEntry {
  if (entry.event !== 'decided') return entry;
  const { payload: _, ...detail } = entry.detail;
  return { ...entry, detail };
}

export function decisionView(
  { at, turn, elementId, detail }: TimelineEntry,
  model: PackageModel | null,
): object {
  const { payload = {}, ...facts } = detail;
  const { inputs = [], steps, value = null } = payload as DecisionRecord;
  const logics = model?.decisions.models.map(({ source }) => logicsOf(source)) ?? [];
  const logicOf = (key: string): NamedLogic | undefined => logics.find((each) => each.has(key))?.get(key);
  return {
    at,
    turn,
    elementId,
    ...facts,
    version: model?.identity.version ?? null,
    isOmitted: steps === undefined,
    inputs,
    steps: steps?.map((step) => stepView(step, logicOf(step.key))) ?? [],
    value,
  };
}

function stepView(step: StepRecord, found: NamedLogic | undefined): object {
  const logic = found?.logic;
  return {
    name: found?.name ?? step.key,
    expression: logic?.kind === 'literal' ? logic.source.text : null,
    inputs: step.inputs.map((value) => ({ value })),
    matches: step.rules.map((rule, index) => ({ rule, value: step.outputs[index] })),
    table: logic?.kind === 'decision-table' ? tableView(logic, step.rules) : null,
    value: step.value,
  };
}

function tableView(
  { hitPolicy, aggregation, inputs, outputs, rules }: DecisionTable,
  matched: readonly number[],
): object {
  const numbers = rules.length > MAX_RULES_SHOWN ? matched : rules.map((_, index) => index + 1);
  const textsOf = (cells: readonly (SourceText | null)[] = []): (string | null)[] =>
    cells.map((cell) => cell?.text.trim() ?? null);
  return {
    hitPolicy,
    aggregation,
    inputs: inputs.map(({ label = null, source }) => ({ label, expression: source.text.trim() })),
    outputs: outputs.map(({ label = null, name }) => ({ label, name })),
    ruleCount: rules.length,
    rules: numbers.map((number) => ({
      number,
      inputs: textsOf(rules[number - 1]?.inputs),
      outputs: textsOf(rules[number - 1]?.outputs),
    })),
  };
}
