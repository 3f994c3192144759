/** Releases and workers as operators list them, newest first. */
import * as lists from '../../../base/operate/list-filters.ts';
import type { Database } from '../driver/database.ts';
import { principalIdOf, workerIdOf } from '../tasks/lock-owner.ts';
import { isRecent } from '../workers/pollers.ts';
import { isLockedBy } from '../workers/registration-id.ts';
import { RELEASE_COLUMNS, type Release } from '../workers/releases.ts';
import type { NewRegistration } from '../workers/workers.ts';
import { bound, whereFiltered, type FilterOf } from './filters.ts';
import { decodeCursor, readPage, readPageById, runComposed, type Page, type PageRequest } from './list.ts';
import { inScopeSql, rowsInScope, type Scoped } from './scope.ts';

export type ReleaseFilter = Scoped & FilterOf<typeof lists.releases>;

/** Uses `worker_release_pkey`. */
export function listReleases(
  database: Database,
  { scope, ...filter }: ReleaseFilter,
  page: PageRequest,
): Promise<Page<Release>> {
  const builder = rowsInScope(database, 'worker_release', scope).select(database.knex.raw(RELEASE_COLUMNS));
  whereFiltered(builder, filter, lists.releases);
  return readPageById<Release>(database, { list: 'list_releases', builder, page }, 'desc');
}

export const WORKER_KINDS = lists.workers.kind.type;
export const WORKER_STATUSES = ['active', 'revoked'] as const;

export type WorkerFilter = Scoped & FilterOf<typeof lists.workers>;

export interface WorkerSummary extends NewRegistration {
  readonly kind: 'registered';
  readonly releaseDigest: string;
  readonly slots: number;
  readonly activeLocks: number;
  readonly status: (typeof WORKER_STATUSES)[number];
  /** The worker is not revoked, and has contacted the engine recently or holds a lock. */
  readonly isPresent: boolean;
  readonly registeredAt: Date;
  /** The time of the worker's last contact, accurate to ten seconds. */
  readonly lastContactAt: Date;
  readonly revokedAt: Date | null;
}

type OfRegistration = 'releaseId' | 'releaseDigest' | 'capacity' | 'activeLocks' | 'registeredAt';

/** A worker that is known only from its fetches or its stream. */
export type PollerSummary = Omit<WorkerSummary, 'kind' | OfRegistration> &
  Readonly<Record<OfRegistration, null>> & { readonly kind: 'polling' | 'streaming' };

const REGISTERED = `
SELECT w.id::text AS id, 'registered' AS kind, w.name, w.principal_id AS "principalId", w.release_id AS "releaseId",
  r.digest AS "releaseDigest", w.tenant, w.module, w.channels, w.capacity AS slots, w.capacity, held.count AS "activeLocks",
  CASE WHEN w.revoked_at IS NULL THEN 'active' ELSE 'revoked' END AS status,
  w.revoked_at IS NULL AND (held.count > 0 OR ${isRecent('GREATEST(w.last_contact_at, polled.at)')}) AS "isPresent",
  w.registered_at AS "registeredAt", GREATEST(w.last_contact_at, polled.at) AS "lastContactAt", w.revoked_at AS "revokedAt"
FROM worker AS w
JOIN worker_release AS r ON r.id = w.release_id
LEFT JOIN (SELECT lock_owner, max(last_contact_at) AS at FROM poller GROUP BY 1) AS polled ON polled.lock_owner = w.id::text
CROSS JOIN LATERAL (
  SELECT count(*)::integer AS count
  FROM external_task AS t
  WHERE ${isLockedBy('w.id::text')}
    AND t.visible_at > now()
) AS held`;

/** Selects unregistered workers, with the lock owner as the id. The tenant is null for a worker that fetched for several. */
const POLLING = `
SELECT p.lock_owner, CASE WHEN bool_or(p.is_streaming) THEN 'streaming' ELSE 'polling' END, NULL, NULL, NULL, NULL,
  CASE WHEN count(DISTINCT COALESCE(p.tenant, '')) = 1 THEN min(p.tenant) END,
  CASE WHEN count(DISTINCT COALESCE(p.module, '')) = 1 THEN min(p.module) END,
  array_remove(array_agg(DISTINCT asked.channel), NULL), max(p.slots), NULL, NULL, 'active', true, NULL, max(p.last_contact_at), NULL
FROM poller AS p
LEFT JOIN LATERAL jsonb_array_elements_text(p.channels) AS asked (channel) ON true
WHERE ${isRecent('p.last_contact_at')}
  AND p.access -> 'release' IS NULL
GROUP BY p.lock_owner`;

const WORKER_LIST = 'list_workers';

/** Registered workers come first. Scans the workers and pollers; uses `external_task_worker`. */
export async function listWorkers(
  database: Database,
  { scope, ...filter }: WorkerFilter,
  page: PageRequest,
): Promise<Page<WorkerSummary | PollerSummary>> {
  const builder = database.knex.fromRaw(`(${REGISTERED} UNION ALL ${POLLING}) AS workers`);
  whereFiltered(builder, filter, lists.workers, {
    status: bound(`? IN (status, CASE WHEN "isPresent" THEN kind WHEN status = 'active' THEN 'silent' END)`),
    channel: bound('? = ANY (channels)'),
    release: bound('? IN ("releaseId"::text, "releaseDigest")'),
    present: bound('"isPresent" = ?'),
  });
  if (scope !== null) builder.whereRaw(inScopeSql('?', 'workers', false), [JSON.stringify(scope)]);
  if (page.cursor !== null) {
    const key = decodeCursor(WORKER_LIST, page.cursor, [/^[a-z]+$/, /^.+$/s]);
    builder.whereRaw(`(kind = 'registered', id COLLATE "C") < (? = 'registered', ?)`, [...key]);
  }
  const { rows, nextCursor } = await readPage<WorkerSummary | PollerSummary>(
    database,
    { list: WORKER_LIST, builder: builder.orderByRaw(`kind = 'registered' DESC, id COLLATE "C" DESC`), page },
    ({ kind, id }) => [kind, id],
  );
  const named = rows.map((row) =>
    row.kind !== 'registered' ? { ...row, id: workerIdOf(row.id), principalId: principalIdOf(row.id) } : row,
  );
  return { rows: named, nextCursor };
}

/** Uses `worker_pkey`, `external_task_worker`. */
export async function readWorker(database: Database, id: string): Promise<WorkerSummary | null> {
  const builder = database.knex.fromRaw(
    database.knex.raw(`(${REGISTERED} WHERE w.id = ?::uuid) AS worker`, [id]),
  );
  const [row] = await runComposed<WorkerSummary>(database, builder);
  return row ?? null;
}
