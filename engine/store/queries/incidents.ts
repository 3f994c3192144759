/** Lists the open incidents, oldest first, and counts them by group. */
import type { Knex } from 'knex';
import * as lists from '../../../base/operate/list-filters.ts';
import type { Database } from '../driver/database.ts';
import { returningRows } from '../driver/returning.ts';
import { opening } from '../encryption/open-rows.ts';
import { SHOWN_BUSINESS_KEY } from '../instances/aliases.ts';
import { needsDecision } from '../outbox/doubt.ts';
import { JOB_ELEMENT } from '../runs/jobs.ts';
import { NEEDS_DECISION } from '../tasks/doubt.ts';
import { bound, CREATED, whereFiltered, type FilterOf } from './filters.ts';
import { readLargePage, runComposed, type Page, type PageRequest } from './list.ts';
import { rowsInScope, type Scoped } from './scope.ts';
import { among } from './walks.ts';

export const INCIDENT_KINDS = lists.incidents.kind.type;

export type IncidentFilter = Scoped &
  FilterOf<typeof lists.incidents> & {
    readonly ids?: readonly string[];
    /** Adds `idempotencyKey` to each row. */
    readonly withKeys?: boolean;
  };

export interface IncidentRow {
  readonly id: string;
  readonly kind: (typeof INCIDENT_KINDS)[number];
  readonly tenant: string;
  readonly module: string;
  /** This is the failed instance's process, or the process that sent the task or delivery, which may be a called one. */
  readonly processId: string | null;
  /** The incident of a dead letter has no instance. */
  readonly instanceId: string | null;
  readonly businessKey: string | null;
  readonly elementId: string | null;
  /** The id of the task, outbox row or dead letter that the incident is about. */
  readonly subjectId: string | null;
  /** The number of the interrupted call that the incident is about. */
  readonly callNumber: number | null;
  readonly idempotencyKey?: string | null;
  readonly code: string;
  readonly message: string;
  readonly createdAt: Date;
}

const COLUMNS = `id, kind, tenant, module, process_id AS "processId", instance_id AS "instanceId",
  element_id AS "elementId", subject_id AS "subjectId", code, message, created_at AS "createdAt",
  interrupted_call -> 'number' AS "callNumber",
  (SELECT ${SHOWN_BUSINESS_KEY} FROM instance WHERE id = incident.instance_id) AS "businessKey"`;

const KEY_COLUMN = `COALESCE(interrupted_call ->> 'idempotencyKey',
  (SELECT idempotency_key FROM external_task WHERE id = incident.subject_id),
  (SELECT idempotency_key FROM outbox WHERE id = incident.subject_id)) AS "idempotencyKey"`;

/** An incident's message is copied from its task, delivery or dead letter, so it is decrypted for that row's owner. */
const openMessages = opening<IncidentRow>(
  (row) => (row.kind === 'dead-letter' ? row.tenant : (row.subjectId ?? row.instanceId ?? '')),
  ['message'],
);

function openIncidents(database: Database, filter: IncidentFilter): Knex.QueryBuilder {
  const builder = rowsInScope(database, 'incident', filter.scope).whereNull('resolved_at');
  return whereFiltered(builder, filter, lists.incidents, { ...CREATED, ids: bound('id = ANY (?::uuid[])') });
}

/** Lists open incidents, oldest first. Uses `incident_open` or `incident_instance`. An outage can leave very many open. */
export function listOpenIncidents(
  database: Database,
  filter: IncidentFilter,
  page: PageRequest,
): Promise<Page<IncidentRow>> {
  const query = {
    list: 'list_incidents',
    table: 'incident',
    builder: openIncidents(database, filter).select(
      database.knex.raw(filter.withKeys === true ? `${COLUMNS}, ${KEY_COLUMN}` : COLUMNS),
    ),
    isNarrow: typeof filter.instanceId === 'string',
    walks: [
      {
        table: 'incident',
        index: 'incident_open',
        where: 'resolved_at IS NULL',
        keys: { kind: among(filter.kind) },
      },
    ],
    page,
    open: openMessages,
  };
  return readLargePage(database, query, 'asc');
}

export interface IncidentGroup {
  readonly kind: IncidentRow['kind'];
  readonly code: string;
  readonly processId: string | null;
  readonly elementId: string | null;
  readonly count: number;
}

export interface IncidentSummary {
  /** The groups are sorted by their number of incidents, largest first. */
  readonly groups: readonly IncidentGroup[];
  /** The count includes all incidents that the filters find, also in groups that are not shown. */
  readonly incidentCount: number;
  /** The summary is truncated, because there are more groups than it can hold. */
  readonly isCut: boolean;
}

const MAX_GROUPS = 200;

/** Counts open incidents by kind, code, process and element. Uses `incident_open` or `incident_instance`. */
export async function summarizeOpenIncidents(
  database: Database,
  filter: IncidentFilter,
): Promise<IncidentSummary> {
  const { knex } = database;
  const columns = ['kind', 'code', 'process_id', 'element_id'];
  const builder = openIncidents(database, filter)
    .select('kind', 'code', { processId: 'process_id', elementId: 'element_id' })
    .select(knex.raw('count(*) AS "count", (sum(count(*)) OVER ())::bigint AS "incidentCount"'))
    .groupBy(columns)
    .orderBy([{ column: 'count', order: 'desc' }, ...columns])
    .limit(MAX_GROUPS + 1);
  const rows = await runComposed<IncidentGroup & Pick<IncidentSummary, 'incidentCount'>>(database, builder);
  return {
    groups: rows
      .slice(0, MAX_GROUPS)
      .map(({ kind, code, processId, elementId, count }) => ({ kind, code, processId, elementId, count })),
    incidentCount: rows[0]?.incidentCount ?? 0,
    isCut: rows.length > MAX_GROUPS,
  };
}

export interface IncidentCount {
  readonly kind: IncidentRow['kind'];
  readonly tenant: string;
  readonly module: string;
  readonly process: string;
  readonly count: number;
  readonly oldestAgeSeconds: number;
}

/** Uses `incident_open`. A job has its run's name in the place of a process, and producers may choose any number of those. */
export const COUNT_OPEN_INCIDENTS = {
  name: 'count_open_incidents',
  text: `
WITH counted AS (
  SELECT kind, tenant, module, CASE WHEN element_id = '${JOB_ELEMENT}' THEN '(job)' ELSE COALESCE(process_id, '') END AS process,
    count(*) AS count, min(created_at) AS oldest_at, row_number() OVER (ORDER BY min(created_at)) <= $1::integer AS is_named
  FROM incident
  WHERE resolved_at IS NULL
  GROUP BY 1, 2, 3, 4
)
SELECT kind, CASE WHEN is_named THEN tenant ELSE $2::text END AS tenant, CASE WHEN is_named THEN module ELSE $2::text END AS module,
  CASE WHEN is_named THEN process ELSE $2::text END AS process,
  sum(count)::bigint AS count, date_part('epoch', now() - min(oldest_at)) AS "oldestAgeSeconds"
FROM counted
GROUP BY 1, 2, 3, 4`,
};

/** Counts open incidents by kind and process. The `maxNamed` oldest groups keep their names, and the rest are named `other`. */
export const countOpenIncidents = returningRows<IncidentCount, [maxNamed: number, other: string]>(
  COUNT_OPEN_INCIDENTS,
);

export type FirstIncident = Pick<IncidentRow, 'kind' | 'code' | 'elementId'> & {
  readonly instanceId: string;
};

/** Uses `incident_instance`. */
export const READ_FIRST_INCIDENTS = {
  name: 'read_first_incidents',
  text: `
SELECT asked.id AS "instanceId", oldest.kind, oldest.code, oldest.element_id AS "elementId"
FROM unnest($1::uuid[]) AS asked (id)
CROSS JOIN LATERAL (
  SELECT kind, code, element_id
  FROM (SELECT id, kind, code, element_id, created_at, resolved_at FROM incident WHERE instance_id = asked.id OFFSET 0) AS own
  WHERE resolved_at IS NULL
  ORDER BY created_at, own.id
  LIMIT 1
) AS oldest`,
};

/** Reads the oldest open incident of each of the instances that has one. Of several with one time, the id tells which was raised first. */
export const readFirstIncidents = returningRows<FirstIncident, [instanceIds: readonly string[]]>(
  READ_FIRST_INCIDENTS,
);

/** A task, a delivery or an interrupted call that has an open incident. */
export interface StuckWork {
  readonly kind: 'task-terminal' | 'delivery-poisoned' | 'outcome-unknown';
  readonly subjectId: string;
  /** The reason why a person must decide about this work before it is done again. */
  readonly obstacle: 'outcome-unknown' | 'replay-forbidden' | null;
  /** The number of the instance's open incidents, including those beyond the limit. */
  readonly totalCount: number;
}

/** Uses the primary keys and `incident_instance`. */
export const READ_STUCK_WORK = {
  name: 'read_stuck_work',
  text: `
SELECT kind, "subjectId", obstacle, count(*) OVER () AS "totalCount"
FROM (
  SELECT i.id, i.kind, i.subject_id AS "subjectId",
    CASE
      WHEN t.policy -> 'contract' ->> 'isReplayForbidden' = 'true' THEN 'replay-forbidden'
      WHEN i.kind = 'outcome-unknown' OR ${NEEDS_DECISION} THEN 'outcome-unknown'
      WHEN (SELECT ${needsDecision('o')} FROM outbox AS o WHERE o.id = i.subject_id) THEN 'outcome-unknown'
    END AS obstacle
  FROM (SELECT id, kind, subject_id, resolved_at FROM incident WHERE instance_id = $1::uuid OFFSET 0) AS i
  LEFT JOIN LATERAL (SELECT policy, state, generation, failures, lost_locks FROM external_task WHERE id = i.subject_id OFFSET 0) AS t ON true
  WHERE i.resolved_at IS NULL AND i.subject_id IS NOT NULL AND (SELECT status FROM instance WHERE id = $1::uuid) = 'running'
) AS stuck
ORDER BY obstacle NULLS FIRST, id
LIMIT $2::integer`,
};

/** Reads what a running instance is stuck on, first the work without an obstacle. It finds nothing for any other instance. */
export const readStuckWork = returningRows<StuckWork, [instanceId: string, limit: number]>(READ_STUCK_WORK);
