import type { Steps } from '../../base/steps.ts';
import { decisionSteps, readDecisionFiles, type CompiledDecisions } from '../dmn/decisions.ts';
import { LazyDecisions } from '../dmn/lazy-decisions.ts';
import type { Edition } from '../edition.ts';
import type { PackageFile } from '../model/package-model.ts';
import type { PackageParts } from './package-parts.ts';

interface Terms {
  readonly edition: Edition;
  readonly isOriginalFormat: boolean;
  readonly maxExpressionLength: number;
}

/** Compiles a package's decisions. With `parts`, other versions share them, and those of a stored package wait for their first use. */
export function* sharedDecisions(
  given: readonly PackageFile[],
  { edition, isOriginalFormat, maxExpressionLength }: Terms,
  parts: PackageParts | undefined,
): Steps<CompiledDecisions> {
  if (parts === undefined) return yield* decisionSteps(given, edition, maxExpressionLength, isOriginalFormat);
  const files = given.map((file) => parts.shareFile(file));
  const compile = (limit = Infinity): Steps<CompiledDecisions> =>
    decisionSteps(files, edition, limit, isOriginalFormat);
  const source = { kind: 'decisions', files, terms: [edition, isOriginalFormat] } as const;
  const decisions = yield* parts.share(source, function* () {
    const sources = parts.isStored ? yield* readDecisionFiles(files, edition, isOriginalFormat) : null;
    if (sources !== null) return new LazyDecisions(sources, compile, null);
    const compiled = yield* compile(maxExpressionLength);
    if (compiled.findings.some(({ severity }) => severity === 'error')) return compiled;
    return new LazyDecisions(
      compiled.models.map((model) => model.source),
      compile,
      compiled,
    );
  });
  if (!(decisions instanceof LazyDecisions)) return decisions;
  return { models: decisions.models, findings: parts.isStored ? [] : (yield* decisions.load()).findings };
}
