/** Refuses a change that may do harm, until whoever deploys it says that it is meant. */
import { EngineError, type Finding } from '../../base/engine-error.ts';
import { howToAccept, MEANING_CHANGED, REPAIR_CODES, SECRET_MISSING } from '../../base/operate/acceptable.ts';
import type { PackageFile, PackageModel } from '../../definitions/model/package-model.ts';
import { textsInFlows } from '../../definitions/package/compile/flow-texts.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import { readLatestRewrites, type Rewrite } from '../store/rewrites.ts';

/** Finds the places to check if a new package follows one that an upgrade has rewritten. */
export async function changedMeanings(
  runner: StatementRunner,
  { identity, files }: PackageModel,
): Promise<readonly Finding[]> {
  const latest = await readLatestRewrites(runner, identity.tenant, identity.module);
  return findingsOf(latest?.rewrites ?? [], files);
}

/** Finds the places to check if a repair changes a file in which an upgrade has kept a meaning, or brings its original back. */
export function undoneRewrites(
  rewrites: readonly Rewrite[],
  running: readonly PackageFile[],
  files: readonly PackageFile[],
): readonly Finding[] {
  const contents = new Map(running.map(({ path, content }) => [path, content]));
  const changed = files.filter(({ path, content }) => {
    const before = contents.get(path);
    return before === undefined || Buffer.compare(before, content) !== 0;
  });
  const paths = new Set(changed.map(({ path }) => path));
  return findingsOf(
    rewrites.filter(({ place }) => paths.has(place.file ?? '')),
    changed,
  );
}

/** The lines are those of the files that were deployed. */
function findingsOf(rewrites: readonly Rewrite[], files: readonly PackageFile[]): readonly Finding[] {
  if (rewrites.length === 0) return [];
  const texts = textsInFlows(files);
  return rewrites
    .filter(({ text }) => text === undefined || texts.has(text))
    .map(({ message, place }): Finding => ({ code: MEANING_CHANGED, severity: 'warning', message, place }))
    .sort(
      ({ place: one }, { place: other }) =>
        (one.file ?? '').localeCompare(other.file ?? '') || (one.line ?? 0) - (other.line ?? 0),
    );
}

/** @throws EngineError SUTRA.DEPLOYMENT.NOT_ACCEPTED if a warning has a code that must be accepted, and is not */
export function requireAccepted(
  { isOriginalFormat }: PackageModel,
  warnings: readonly Finding[],
  accepted: readonly string[],
): void {
  const findings = warnings
    .filter(({ code }) => REPAIR_CODES.includes(code) && !accepted.includes(code))
    // In the original format, a channel that cannot connect stops only itself.
    .filter(({ code }) => code !== SECRET_MISSING || isOriginalFormat !== true)
    .map(({ code, message, place }): Finding => ({ code, severity: 'error', message, place }));
  if (findings.length === 0) return;
  const codes = [...new Set(findings.map(({ code }) => code))];
  const places = findings.length === 1 ? 'one place' : `${findings.length} places`;
  throw new EngineError(
    'SUTRA.DEPLOYMENT.NOT_ACCEPTED',
    `The package may harm the running system in ${places}. Check the findings, and ${howToAccept(codes)}. For a watched folder, set sutra.deployments.accept.`,
    { attributes: { findings, codes } },
  );
}
