/**
 * Compiles the decision models of a package into decisions that can be evaluated.
 *
 * D1 Models that refer to each other are compiled together. A model with errors is compiled as far as possible, and its broken
 *    parts give null. The caller must not use it if any finding has the severity `error`.
 * D2 Bad data never throws. If there is no result, the value is null and a problem says why. Only too much work or too deep a
 *    recursion aborts an evaluation.
 * D3 A decision is computed at most once in an evaluation, and only when its value is needed.
 * D4 A file that was made for Camunda is compiled by Camunda's rules. If it is also valid standard DMN, it is compiled both ways,
 *    and native processes, which may rely on the standard's results, use the standard version.
 *
 * Source: OMG DMN 1.5, 10.4 (execution semantics).
 */
import type { Finding, Place } from '../../base/engine-error.ts';
import { runAtOnce, type Steps } from '../../base/steps.ts';
import type { PackageFile } from '../data/package-file.ts';
import { Meter, type TurnBudget } from '../feel/budget.ts';
import { deserialised } from '../feel/camunda/object-values.ts';
import type { FeelType } from '../feel/compile/conformance.ts';
import type { Failures } from '../feel/failures.ts';
import type { FeelValue } from '../feel/runtime.ts';
import { checkTexts } from './check-texts.ts';
import type { Callable } from './compile/elements.ts';
import { compileModels, type CompiledModels } from './compile/models.ts';
import { reportMismatch } from './compile/typed.ts';
import type { NeededInput } from './decision-inputs.ts';
import { DecisionRun, type DecisionProblem, type DecisionStep } from './decision-run.ts';
import { Environment, type InputLookup } from './environment.ts';
import type { DmnModel } from './model.ts';
import { readDmn } from './read/read-dmn.ts';
import type { Element } from './requirement-graph.ts';
import { shapeOf, type ResultShape } from './result-rows.ts';
import { TypeMismatch } from './types/item-conformance.ts';
import { readInput } from './types/read-input.ts';

export type { DecisionProblem } from './decision-run.ts';

export interface CompiledDecisions {
  readonly models: readonly DecisionModel[];
  readonly findings: readonly Finding[];
}

export interface DecisionModel {
  readonly file: string;
  readonly id: string | null;
  readonly namespace: string;
  readonly name: string;
  /** Decisions, decision services and knowledge models, in the order of the file. */
  readonly decisions: readonly Decision[];
  readonly source: DmnModel;
}

export interface Decision {
  readonly kind: 'decision' | 'decision-service' | 'knowledge-model';
  readonly id: string | null;
  readonly name: string;
  readonly place: Place;
  /**
   * The values that the caller must supply: a decision's input data, including that of required decisions; a service's input data
   * and input decisions; or a knowledge model's parameters. An imported model's inputs are a context under the import's name.
   */
  readonly inputs: readonly NeededInput[];
  readonly resultType: FeelType;
  readonly shape: ResultShape;
  readonly versionTag: string | null;
  /** The same decision compiled by Camunda's rules. It is set on the standard version of a file that is valid both ways (D4). */
  readonly byCamunda?: Decision;
  /** All models that were compiled together with this decision. */
  readonly sources: readonly DmnModel[];
  /**
   * Evaluates the decision. An input that `lookup` does not find is null.
   * @param steps gets the first steps of the evaluation, also if it throws
   * @param failures also gets a missing input, and a table with one result that has neither a matching rule nor a default
   * @throws FeelEvaluationError, TurnBudgetError
   */
  readonly evaluate: (
    lookup: InputLookup,
    turn: TurnBudget,
    steps?: DecisionStep[],
    failures?: Failures,
  ) => DecisionResult;
}

export interface DecisionResult {
  readonly value: FeelValue;
  /** The errors and warnings of the evaluation, up to a limit. */
  readonly problems: readonly DecisionProblem[];
}

/** Compiles a package's decision models, which may import each other by namespace. Errors in them are findings, and never throw. */
export function compileDecisions(files: readonly PackageFile[]): CompiledDecisions {
  const { models, findings } = runAtOnce(decisionSteps(files, Infinity));
  return { models, findings };
}

/** Compiles decision models in steps that can be paused. `maxExpressionLength` limits the total length of a file's expressions. */
export function* decisionSteps(
  files: readonly PackageFile[],
  maxExpressionLength: number,
  isOpen = false,
): Steps<CompiledDecisions> {
  const byDialect = yield* compileFiles(files, true, maxExpressionLength, isOpen);
  const marked = byDialect.sources.filter(({ dialect }) => dialect !== 'standard');
  if (marked.length === 0) return { models: byDialect.models, findings: byDialect.findings };
  const byStandard = yield* compileFiles(files, false, maxExpressionLength, isOpen);
  const invalidFiles = new Set(byStandard.findings.filter(isError).map(({ place }) => place.file));
  // An error in an imported file also makes the importing file invalid.
  const valid = marked.filter(({ file, imports }) =>
    imports.length === 0 ? !invalidFiles.has(file) : invalidFiles.size === 0,
  );
  const twice = new Set<string | undefined>(valid.map(({ file }) => file));
  const findings = [
    ...byDialect.findings.filter((finding) => !twice.has(finding.place.file) || isError(finding)),
    ...byStandard.findings.filter(({ place }) => twice.has(place.file)),
  ];
  const models = byDialect.models.map((model) => {
    const standard = twice.has(model.file)
      ? byStandard.models.find(({ file }) => file === model.file)
      : undefined;
    return standard === undefined ? model : withBothReadings(standard, model);
  });
  return { models, findings };
}

/** Reads the files without compiling their expressions. Returns null if any has an error. */
export function* readDecisionFiles(
  files: readonly PackageFile[],
  isOpen: boolean,
): Steps<readonly DmnModel[] | null> {
  const sources: DmnModel[] = [];
  for (const { path, content } of files) {
    yield;
    const { model, findings } = readDmn(path, content, true, Infinity, isOpen);
    if (model === null || findings.some(isError)) return null;
    sources.push(model);
  }
  return sources;
}

function isError({ severity }: Finding): boolean {
  return severity === 'error';
}

/** Attaches each decision's Camunda version to its standard version. Both models list the same decisions in the same order. */
function withBothReadings(standard: DecisionModel, camunda: DecisionModel): DecisionModel {
  const decisions = standard.decisions.map((decision, index) => ({
    byCamunda: camunda.decisions[index] ?? decision,
    ...decision,
  }));
  return { ...standard, decisions };
}

function* compileFiles(
  files: readonly PackageFile[],
  allowsDialects: boolean,
  maxExpressionLength: number,
  isOpen: boolean,
): Steps<CompiledDecisions & { readonly sources: readonly DmnModel[] }> {
  const findings: Finding[] = [];
  const sources: DmnModel[] = [];
  for (const { path, content } of files) {
    yield;
    const reading = readDmn(path, content, allowsDialects, maxExpressionLength, isOpen);
    findings.push(...reading.findings);
    if (reading.model !== null) sources.push(reading.model);
  }
  const compiled = yield* compileModels(sources);
  findings.push(...compiled.findings, ...(yield* checkTexts(compiled.texts)));
  return { models: sources.map((model) => decisionModelOf(model, compiled, sources)), findings, sources };
}

function decisionModelOf(
  model: DmnModel,
  compiled: CompiledModels,
  sources: readonly DmnModel[],
): DecisionModel {
  const { file, id, namespace, name } = model;
  const decisions = compiled.elements
    .filter((element) => element.model === model)
    .flatMap((element) => decisionOf(element, compiled, sources) ?? []);
  return { file, id, namespace, name, decisions: decisions.toSorted(byPlace), source: model };
}

function byPlace({ place: one }: Decision, { place: other }: Decision): number {
  return (one.line ?? 0) - (other.line ?? 0) || (one.column ?? 0) - (other.column ?? 0);
}

const kinds = { decision: 'decision', knowledge: 'knowledge-model', service: 'decision-service' } as const;

/** Returns null for input data, and for an element that was not compiled. */
function decisionOf(
  element: Element,
  { known, inputs }: CompiledModels,
  sources: readonly DmnModel[],
): Decision | null {
  const compiled = known(element);
  if (element.kind === 'input' || compiled === undefined) return null;
  const { id, name, place } = element.node;
  const { callable, type } = compiled;
  const decide = callable === null ? ofElement(element, known) : ofCall(callable, place);
  return {
    kind: kinds[element.kind],
    id,
    name,
    place,
    inputs: callable === null ? inputs.inputsOf(element) : callable.parameters.map(neededBy),
    resultType: (callable?.result ?? type).feelType,
    shape: element.kind === 'decision' ? shapeOf(element.node) : { names: [name], rows: 'one' },
    versionTag: element.kind === 'decision' ? element.node.versionTag : null,
    sources,
    evaluate: (lookup, turn, steps, failures) => evaluate(decide, lookup, turn, steps, failures),
  };
}

function neededBy({ name, type }: Callable['parameters'][number]): NeededInput {
  return { name, type: type.feelType };
}

type Decide = (lookup: InputLookup, run: DecisionRun) => FeelValue;

function evaluate(
  decide: Decide,
  lookup: InputLookup,
  turn: TurnBudget,
  steps?: DecisionStep[],
  failures?: Failures,
): DecisionResult {
  const meter = new Meter(turn);
  const run = new DecisionRun(meter, failures);
  run.steps = steps;
  try {
    const value = decide((name) => deserialised(lookup(name), run.meter), run);
    return { value, problems: run.problems.all };
  } finally {
    meter.end();
  }
}

function ofElement(element: Element, known: CompiledModels['known']): Decide {
  return (lookup, run) => new Environment(run, (one) => known(one)?.compute, lookup).valueOfOwn(element);
}

/** An argument that is not of its type leaves the function without a result. */
function ofCall({ fn, parameters }: Callable, place: Place): Decide {
  return (lookup, run) => {
    const args = parameters.map(({ name, type }) => readInput(lookup(name) ?? null, type, run));
    const values: FeelValue[] = [];
    for (const [index, value] of args.entries()) {
      if (value instanceof TypeMismatch)
        reportMismatch(value, `the input "${parameters[index]?.name ?? ''}"`, place, { run });
      else values.push(value);
    }
    return values.length === args.length ? fn.invoke(values, run) : null;
  };
}
