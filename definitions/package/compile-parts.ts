/** Compiles the parts of a package. With `parts`, each comes from an earlier version if that has the same files (`package-parts.ts`). */
import type { Steps } from '../../base/steps.ts';
import { decisionSteps, readDecisionFiles, type CompiledDecisions } from '../dmn/decisions.ts';
import { LazyDecisions } from '../dmn/lazy-decisions.ts';
import type { PackageFile } from '../model/package-model.ts';
import { readForms, type FormsReading } from '../notations/forms/read-forms.ts';
import { bpmnSteps, type BpmnOptions } from './compile/compile-bpmn.ts';
import { compileFlow, type FlowResult } from './compile/compile-flow.ts';
import { deploymentIdOf } from './identity.ts';
import { isFlow, type PackageLayout } from './layout.ts';
import type { PackageParts } from './package-parts.ts';

interface Terms {
  readonly isOriginalFormat: boolean;
  readonly maxExpressionLength: number;
}

export function formsOf(files: readonly PackageFile[], parts: PackageParts | undefined): Steps<FormsReading> {
  const compile = () => readForms(files);
  return parts?.shareChecked({ kind: 'forms', files, terms: null }, compile) ?? compile();
}

/** The decisions of a stored package are compiled only when one is used. */
export function* decisionsOf(
  given: readonly PackageFile[],
  terms: Terms,
  parts: PackageParts | undefined,
): Steps<CompiledDecisions> {
  const { isOriginalFormat, maxExpressionLength } = terms;
  if (parts === undefined) return yield* decisionSteps(given, maxExpressionLength, isOriginalFormat);
  const files = given.map((file) => parts.shareFile(file));
  const source = { kind: 'decisions', files, terms: [isOriginalFormat] } as const;
  const decisions = yield* parts.share(source, () => lazyDecisions(files, terms, parts.isStored));
  if (!(decisions instanceof LazyDecisions)) return decisions;
  return { models: decisions.models, findings: parts.isStored ? [] : (yield* decisions.load()).findings };
}

/** Files with an error give plain decisions, with their findings. */
function* lazyDecisions(
  files: readonly PackageFile[],
  { isOriginalFormat, maxExpressionLength }: Terms,
  isStored: boolean,
): Steps<LazyDecisions | CompiledDecisions> {
  const compile = (limit = Infinity) => decisionSteps(files, limit, isOriginalFormat);
  const sources = isStored ? yield* readDecisionFiles(files, isOriginalFormat) : null;
  if (sources !== null) return new LazyDecisions(sources, compile, null);
  const compiled = yield* compile(maxExpressionLength);
  if (compiled.findings.some(({ severity }) => severity === 'error')) return compiled;
  return new LazyDecisions(
    compiled.models.map(({ source }) => source),
    compile,
    compiled,
  );
}

/** Returns the compiler for the package's BPMN files and flows. */
export function modelCompiler(
  layout: PackageLayout,
  options: BpmnOptions,
  parts: PackageParts | undefined,
): (file: PackageFile) => Steps<FlowResult> {
  if (parts === undefined) return (file) => modelSteps(file, options);
  // A process holds its decisions and templates. The limit on expressions only decides whether it is refused.
  const terms = {
    ...options,
    decisions: deploymentIdOf(layout.decisions),
    templates: deploymentIdOf(layout.templates),
    maxExpressionLength: null,
  };
  return (file) =>
    parts.shareChecked(
      { kind: 'processes', files: [file], terms },
      () => modelSteps(file, options),
      withoutChecks,
    );
}

function* modelSteps(file: PackageFile, options: BpmnOptions): Steps<FlowResult> {
  return isFlow(file)
    ? compileFlow(file, { isInPackage: true, ...options })
    : yield* bpmnSteps(file, options);
}

/** The expressions and the flow are only for the checks, and would keep the file's whole document in memory. */
function withoutChecks({ flow: _, ...compiled }: FlowResult): FlowResult {
  return {
    ...compiled,
    findings: compiled.findings.filter(({ severity }) => severity === 'error'),
    expressions: [],
  };
}
