/** Evaluates a decision that is being edited, as a task would. It need not be saved, and its package need not deploy. */
import { randomUUID } from 'node:crypto';
import { databaseNowMs } from '../../../base/database-time.ts';
import { heapLimits } from '../../../base/heap-limits.ts';
import type { TableTrial, TriedValues } from '../../../base/operate/editor.ts';
import { runAtOnce } from '../../../base/steps.ts';
import { parseExactJsonText } from '../../../definitions/data/values/exact-json.ts';
import { toPlainJson } from '../../../definitions/data/values/plain-json.ts';
import type { Value } from '../../../definitions/data/values/value.ts';
import { readXml } from '../../../definitions/data/xml/read-xml.ts';
import type { DecisionStep } from '../../../definitions/dmn/decision-run.ts';
import { decisionSteps, type Decision } from '../../../definitions/dmn/decisions.ts';
import { placeKey } from '../../../definitions/dmn/model-parts.ts';
import { TurnBudget, type CostLimits } from '../../../definitions/feel.ts';
import { Failures } from '../../../definitions/feel/failures.ts';
import type { PackageFile } from '../../../definitions/model/package-model.ts';
import { rulesOfDecision, stopsAtFailures } from '../../../definitions/model/rules.ts';
import { fileKindOf } from '../../../definitions/package/editing/file-kinds.ts';
import { cellAt } from '../../../definitions/package/editing/tables/cell-at.ts';
import { readIdentity } from '../../../definitions/package/identity.ts';
import { withStandardPaths } from '../../../definitions/package/standard-names.ts';
import { decisionResult } from '../../../engine/core/data/decide.ts';
import { ElementFailure } from '../../../engine/core/state/element-failure.ts';

/** A value of these types is typed without quotes. The decision parses dates and durations from strings. */
const WRITTEN_AS_TEXT = /^(?:string|date|time|date-time|.*-duration)$/;

/** @param saved the files of the package, whose decisions the file may import */
export function tryTable(
  file: PackageFile,
  saved: readonly PackageFile[],
  tried: TriedValues,
  limits: CostLimits,
): TableTrial {
  const { isOriginalFormat } = readIdentity(withStandardPaths(saved), undefined);
  const others = saved.filter(({ path }) => path !== file.path && fileKindOf(path) === 'table');
  const { models, findings } = runAtOnce(
    decisionSteps([...others, file], heapLimits.expressionLength, isOriginalFormat),
  );
  const { document } = readXml(file);
  const model = models.find((each) => each.file === file.path);
  const decision = model?.decisions.find(
    ({ place }) => document !== null && cellAt(document, place)?.decision === tried.decision,
  );
  const inputs =
    decision?.inputs.map(({ name, type }) => ({
      name,
      type: type.kind,
      fields: type.kind === 'context' ? [...type.entries.keys()] : [],
    })) ?? [];
  const hasImports = model !== undefined && model.source.imports.length > 0;
  const hasErrors = findings.some(
    ({ severity, place }) => severity === 'error' && (hasImports || place.file === file.path),
  );
  if (decision === undefined || hasErrors)
    return { inputs, rules: null, result: null, problem: 'Correct the errors first.' };
  const steps: DecisionStep[] = [];
  const failures = new Failures(stopsAtFailures(rulesOfDecision(decision)));
  const outcome = evaluate(decision, new Map(tried.values), limits, steps, failures);
  const logic = model?.source.decisions.find(
    ({ place }) => placeKey(place) === placeKey(decision.place),
  )?.logic;
  const step =
    logic?.kind === 'decision-table' ? steps.find(({ key }) => key === placeKey(logic.place)) : undefined;
  return { inputs, rules: step?.hits.map(({ ruleNumber }) => ruleNumber) ?? null, ...outcome };
}

function evaluate(
  decision: Decision,
  texts: ReadonlyMap<string, string>,
  limits: CostLimits,
  steps: DecisionStep[],
  failures: Failures,
): Pick<TableTrial, 'result' | 'problem'> {
  const values = new Map<string, Value>();
  for (const input of decision.inputs) {
    const value = parseValue(texts.get(input.name) ?? '', input);
    if (value === undefined) {
      const wanted = input.type.kind === 'number' ? 'a number, such as 1250.5' : 'JSON; put text in quotes';
      return { result: null, problem: `The value of ${input.name} is not ${wanted}.` };
    }
    values.set(input.name, value);
  }
  try {
    const budget = new TurnBudget(databaseNowMs(), limits, { nextSeed: randomUUID });
    const result = decisionResult(budget, decision, null, (name) => values.get(name), steps, true, failures);
    return { result: toPlainJson(result), problem: null };
  } catch (error) {
    if (error instanceof ElementFailure) return { result: null, problem: error.message };
    throw error;
  }
}

/** An empty field is null. Returns undefined for a text that cannot be read. */
function parseValue(text: string, { type }: Decision['inputs'][number]): Value | undefined {
  if (text === '') return null;
  if (WRITTEN_AS_TEXT.test(type.kind)) return text;
  const parsed = parseExactJsonText(text);
  return parsed.ok ? (parsed.value as Value) : undefined;
}
