/** Releases and workers as operators list them, newest first. */
import type { Knex } from 'knex';
import type { Scope } from '../../ports/scope.ts';
import type { Database } from '../driver/database.ts';
import { isLockedBy } from '../workers/registration-id.ts';
import { RELEASE_COLUMNS, type Release } from '../workers/releases.ts';
import type { NewRegistration } from '../workers/workers.ts';
import { decodeCursor, readPage, runComposed, UUID_PART, type Page, type PageRequest } from './list.ts';
import { inScopeSql, rowsInScope } from './scope.ts';

/** Null: not filtered by. */
export interface ReleaseFilter {
  readonly scope: Scope;
  readonly tenant: string | null;
  readonly module: string | null;
  readonly digest: string | null;
}

/** Uses `worker_release_pkey`. */
export function listReleases(
  database: Database,
  { scope, ...equal }: ReleaseFilter,
  page: PageRequest,
): Promise<Page<Release>> {
  const builder = rowsInScope(database, 'worker_release', scope).select(database.knex.raw(RELEASE_COLUMNS));
  return newestFirst(database, 'list_releases', whereEqual(builder, equal), page);
}

export const WORKER_STATUSES = ['active', 'revoked'] as const;

/** Null: not filtered by. */
export interface WorkerFilter {
  readonly scope: Scope;
  readonly tenant: string | null;
  readonly module: string | null;
  readonly channel: string | null;
  /** An id or a digest. */
  readonly release: string | null;
  readonly status: WorkerSummary['status'] | null;
}

export interface WorkerSummary extends NewRegistration {
  readonly kind: 'registered';
  readonly releaseDigest: string;
  readonly activeLocks: number;
  readonly status: (typeof WORKER_STATUSES)[number];
  readonly registeredAt: Date;
  /** Exact to ten seconds. */
  readonly lastContactAt: Date;
  readonly revokedAt: Date | null;
}

const WORKERS = `(
SELECT w.id, 'registered' AS kind, w.name, w.principal_id AS "principalId", w.release_id AS "releaseId",
  r.digest AS "releaseDigest", w.tenant, w.module, w.channels, w.capacity,
  (SELECT count(*)::integer FROM external_task AS t WHERE ${isLockedBy('w.id::text')} AND t.visible_at > now()) AS "activeLocks",
  CASE WHEN w.revoked_at IS NULL THEN 'active' ELSE 'revoked' END AS status,
  w.registered_at AS "registeredAt", w.last_contact_at AS "lastContactAt", w.revoked_at AS "revokedAt"
FROM worker AS w
JOIN worker_release AS r ON r.id = w.release_id
) AS workers`;

/** Uses `worker_pkey`, `external_task_worker`. */
export function listWorkers(
  database: Database,
  { scope, channel, release, ...equal }: WorkerFilter,
  page: PageRequest,
): Promise<Page<WorkerSummary>> {
  const builder = whereEqual(database.knex.fromRaw(WORKERS), equal);
  if (scope !== null) builder.whereRaw(inScopeSql('?', 'workers', false), [JSON.stringify(scope)]);
  if (channel !== null) builder.whereRaw('? = ANY (channels)', [channel]);
  if (release !== null) builder.whereRaw('? IN ("releaseId"::text, "releaseDigest")', [release]);
  return newestFirst(database, 'list_workers', builder, page);
}

export async function readWorker(database: Database, id: string): Promise<WorkerSummary | null> {
  const builder = database.knex.fromRaw(WORKERS).where('id', id);
  const [row] = await runComposed<WorkerSummary>(database, 'read_worker', builder);
  return row ?? null;
}

function whereEqual(
  builder: Knex.QueryBuilder,
  values: Readonly<Record<string, string | null>>,
): Knex.QueryBuilder {
  return builder.where(Object.fromEntries(Object.entries(values).filter(([, value]) => value !== null)));
}

function newestFirst<Row extends { readonly id: string }>(
  database: Database,
  list: string,
  builder: Knex.QueryBuilder,
  page: PageRequest,
): Promise<Page<Row>> {
  if (page.cursor !== null) builder.where('id', '<', decodeCursor(list, page.cursor, [UUID_PART])[0] ?? '');
  return readPage<Row>(database, { list, builder: builder.orderBy('id', 'desc'), page }, ({ id }) => [id]);
}
