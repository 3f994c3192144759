/** Refuses a change that may be meant, until whoever deploys it says so. */
import { EngineError, type Finding } from '../../base/engine-error.ts';
import { MEANING_CHANGED } from '../../base/operate/acceptable.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import { readLatestRewrites } from '../store/rewrites.ts';

/** Finds the places to check if a new package follows one that an upgrade has rewritten. Their lines are those of that one. */
export async function changedMeanings(
  runner: StatementRunner,
  { identity }: PackageModel,
): Promise<readonly Finding[]> {
  const latest = await readLatestRewrites(runner, identity.tenant, identity.module);
  return (latest?.rewrites ?? []).map((rewrite) => ({
    code: MEANING_CHANGED,
    severity: 'error',
    ...rewrite,
  }));
}

/** Returns the findings as warnings. @throws EngineError SUTRA.DEPLOYMENT.NOT_ACCEPTED unless all their codes are accepted */
export function requireAccepted(found: readonly Finding[], accepted: readonly string[]): readonly Finding[] {
  const findings = found.filter(({ code }) => !accepted.includes(code));
  if (findings.length === 0) return found.map((finding) => ({ ...finding, severity: 'warning' }));
  const codes = [...new Set(findings.map(({ code }) => code))];
  const places = findings.length === 1 ? 'one place' : `${findings.length} places`;
  throw new EngineError(
    'SUTRA.DEPLOYMENT.NOT_ACCEPTED',
    `The package may behave differently from the running version in ${places}. Check the findings, then deploy with --accept ${codes.join(' --accept ')}. For a watched folder, set sutra.deployments.accept.`,
    { attributes: { findings, codes } },
  );
}
