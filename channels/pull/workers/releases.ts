/** Admits releases, and finds the one that a worker names. */
import { isDeepStrictEqual } from 'node:util';
import { newId } from '../../../base/new-id.ts';
import { covers, type Scope, type ScopeEntry } from '../../../engine/ports/scope.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import {
  findReleases,
  insertRelease,
  type NewRelease,
  type Release,
} from '../../../engine/store/workers/releases.ts';
import { workerError } from './codes.ts';

/** A tenant and a module. Null in either field matches any. */
export type Area = Pick<ScopeEntry, 'tenant' | 'module'>;

export function describeArea({ tenant, module }: Area): string {
  return `${tenant === null ? 'every tenant' : `tenant ${tenant}`} and ${module === null ? 'every module' : `module ${module}`}`;
}

/** Admits a release. A repeated request returns the existing release. @throws EngineError FORBIDDEN, CONFLICT */
export async function admitRelease(
  database: Database,
  request: NewRelease,
  scope: Scope,
): Promise<{ readonly release: Release; readonly isNew: boolean }> {
  const { digest, tenant, module } = request;
  if (!covers(scope, { tenant, module, channels: null })) {
    throw workerError('SUTRA.WORKER.FORBIDDEN', `You may not admit a release for ${describeArea(request)}.`);
  }
  const capabilities = request.capabilities.toSorted((one, other) => (one.channel < other.channel ? -1 : 1));
  const admitted = await insertRelease(database, newId(), { ...request, capabilities });
  if (admitted !== null) return { release: admitted, isNew: true };
  const earlier = (await findReleases(database, digest)).find(
    (release) => release.tenant === tenant && release.module === module,
  );
  if (earlier?.withdrawnAt !== null) {
    throw workerError('SUTRA.RELEASE.CONFLICT', `Release ${digest} was withdrawn.`);
  }
  if (!isDeepStrictEqual([earlier.capabilities, earlier.metadata], [capabilities, { ...request.metadata }])) {
    const message = `Release ${digest} was admitted with other capabilities or metadata, and cannot change.`;
    throw workerError('SUTRA.RELEASE.CONFLICT', message, { releaseId: earlier.id });
  }
  return { release: earlier, isNew: false };
}

/** Returns the release if the scope covers all of it. @throws EngineError NOT_FOUND */
export async function readRelease(database: Database, id: string, scope: Scope): Promise<Release> {
  const [release] = await findReleases(database, id);
  if (release !== undefined && covers(scope, { ...release, channels: null })) return release;
  throw releaseNotFound(id);
}

/**
 * The release that a worker registers with. Of several with one digest, the one for exactly the given area wins.
 * @throws EngineError NOT_FOUND, AMBIGUOUS
 */
export async function chooseRelease(
  database: Database,
  idOrDigest: string,
  area: Area,
  scope: Scope,
): Promise<Release> {
  const usable = (await findReleases(database, idOrDigest)).filter(
    (release) =>
      release.withdrawnAt === null &&
      overlaps(release, area) &&
      (scope?.some((entry) => overlaps(release, entry)) ?? true),
  );
  const exact = usable.find(({ tenant, module }) => tenant === area.tenant && module === area.module);
  if (exact === undefined && usable.length > 1) {
    const message = `Release ${idOrDigest} is admitted for ${usable.length} tenants or modules.`;
    throw workerError('SUTRA.RELEASE.AMBIGUOUS', message);
  }
  const release = exact ?? usable[0];
  if (release === undefined) throw releaseNotFound(idOrDigest);
  return release;
}

export function overlaps(one: Area, other: Area): boolean {
  return (['tenant', 'module'] as const).every(
    (part) => one[part] === null || other[part] === null || one[part] === other[part],
  );
}

export function releaseNotFound(idOrDigest: string): Error {
  return workerError('SUTRA.RELEASE.NOT_FOUND', `There is no admitted release ${idOrDigest}.`);
}
