import type { Finding } from '../../base/engine-error.ts';
import type { Steps } from '../../base/steps.ts';
import { BASELINE_EDITION, editions, keptEffect, NEWEST_EDITION } from '../edition.ts';
import type { PackageFile } from '../model/package-model.ts';
import { readIdentity } from './identity.ts';
import type { CompileOptions } from './package.ts';
import { savedPackageSteps, withStandardPaths } from './standard-names.ts';

/**
 * Warns of each element whose meaning has been corrected since the baseline edition, unless the package names its edition.
 * It compiles the package under that edition. Call it before the real compilation, so that only one model is in memory at a time.
 */
export function* changedMeanings(
  files: readonly PackageFile[],
  options: CompileOptions,
): Steps<readonly Finding[]> {
  if (readIdentity(withStandardPaths(files), undefined).namedEdition !== undefined) return [];
  const { findings } = yield* savedPackageSteps(files, { ...options, edition: BASELINE_EDITION });
  return findings.flatMap((finding): Finding[] => {
    const effect = keptEffect(finding);
    if (effect === null) return [];
    const message =
      `this has been corrected since release ${editions[BASELINE_EDITION].release}, in which ${effect}; ` +
      `name edition ${NEWEST_EDITION} to confirm the correction, or edition ${BASELINE_EDITION} to keep the earlier meaning`;
    return [{ code: 'SUTRA.PACKAGE.MEANING_CHANGED', severity: 'warning', message, place: finding.place }];
  });
}
