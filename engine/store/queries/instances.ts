/** Reads instances for operators: lists, one whole instance, its journal and its open work. */
import type { Knex } from 'knex';
import * as lists from '../../../base/operate/list-filters.ts';
import type { Scope } from '../../ports/scope.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Database, Statement } from '../driver/database.ts';
import { returningRows } from '../driver/returning.ts';
import { opening, type OpenRows } from '../encryption/open-rows.ts';
import { SHOWN_ALIAS_VALUE, SHOWN_BUSINESS_KEY } from '../instances/aliases.ts';
import { openingPacked, openPacked } from '../instances/packed-text.ts';
import { openValue } from '../instances/values.ts';
import { hidingDeliveryErrors } from '../tasks/hidden-errors.ts';
import {
  COUNTED_ATTEMPTS,
  DOUBT_COLUMNS,
  FAILING_SINCE,
  LAST_ERROR,
  SHOWN_STATE,
  type DeliveryRow,
} from './deliveries.ts';
import { readEndedPage } from './ended-list.ts';
import { ENDS_LIST, hasReachedAny, type EndRef } from './ends.ts';
import {
  bound,
  CREATED,
  either,
  stateIs,
  whereFiltered,
  type Conditions,
  type FilterOf,
  indexedIdSuffix,
  isIndexedSuffix,
} from './filters.ts';
import { readNewestFirst } from './instance-order.ts';
import type { InstanceBounds } from './instance-walks.ts';
import type { Page, PageRequest } from './list.ts';
import { inScopeSql, rowsInScope, type Scoped } from './scope.ts';

export const INSTANCE_STATUSES = lists.instances.status.type;
export type InstanceRowStatus = (typeof INSTANCE_STATUSES)[number];

export type InstanceFilter = Scoped &
  Omit<FilterOf<typeof lists.instances>, 'ends'> & {
    /** An instance must have reached one of these. */
    readonly ends?: readonly EndRef[] | null;
    /** Only those that have not ended. */
    readonly isLive?: true;
    /** The list goes by the ids, and not by the starts. */
    readonly isInIdOrder?: boolean;
  };

export interface InstanceSummary {
  readonly id: string;
  readonly deploymentId: string;
  readonly tenant: string;
  readonly module: string;
  readonly processId: string;
  readonly businessKey: string | null;
  /** These ids of the elements with a token are separated by spaces. They are null if an earlier release wrote the row last. */
  readonly activeElements: string | null;
  readonly status: InstanceRowStatus;
  readonly turn: number;
  readonly failureCode: string | null;
  readonly failureMessage: string | null;
  readonly failureElement: string | null;
  readonly createdAt: Date;
  readonly updatedAt: Date;
  readonly endedAt: Date | null;
  readonly pausedAt: Date | null;
  /** These are null until the instance has ended, and if they are not known. */
  readonly ends: readonly string[] | null;
  /** The instance is a copy of this one. */
  readonly rerunOf: string | null;
  /** The instance has this copy, which began at `rerunFrom` or else at its start. */
  readonly rerunAs: string | null;
  readonly rerunFrom: string | null;
}

export interface InstanceRow extends InstanceSummary {
  /** A long snapshot is null here, and `wholeInstance` reads it. */
  readonly snapshot: string | null;
  /** These are the snapshot's large variables by id. If they are too long this is null, and `wholeInstance` reads them. */
  readonly largeValues: Readonly<Record<string, string>> | null;
  /** The size covers the snapshot and its large variables. */
  readonly textBytes: number;
}

const openSummaries = opening<InstanceSummary>((row) => row.id, ['failureMessage']);

/** A row of `selectInstanceRow`, decrypted. */
function openInstanceRow({ cipher }: StatementRunner, row: InstanceRow): InstanceRow {
  const values = Object.entries(row.largeValues ?? {})
    .map(([id, data]) => openValue(cipher, { instanceId: row.id, id, data }))
    .map(({ id, data }) => [id, data] as const);
  return {
    ...row,
    failureMessage: cipher.open(row.failureMessage, row.id),
    snapshot: row.snapshot === null ? null : openPacked(cipher, row.snapshot, row.id),
    largeValues: row.largeValues === null ? null : Object.fromEntries(values),
  };
}

const SUMMARY_COLUMNS = `id, deployment_id AS "deploymentId", tenant, module, process_id AS "processId",
  ${SHOWN_BUSINESS_KEY} AS "businessKey", active_elements AS "activeElements", status, turn,
  failure_code AS "failureCode", failure_message AS "failureMessage", failure_element AS "failureElement",
  created_at AS "createdAt", updated_at AS "updatedAt", ended_at AS "endedAt", ${ENDS_LIST} AS ends,
  rerun_of AS "rerunOf", rerun_as AS "rerunAs", rerun_from AS "rerunFrom", paused_at AS "pausedAt"`;

/** SQL that selects instance ids by a business key or alias value that readers see. Bind the key to both parameters. */
export const IDS_BY_KEY = `SELECT id FROM instance WHERE business_key = ? AND NOT is_key_hidden
UNION ALL SELECT instance_id FROM alias WHERE value = ? AND NOT is_hidden`;

export const INSTANCE_LIST = 'list_instances';

/**
 * Lists instances, newest first. Uses the indexes of `instance-walks.ts`, or the primary key, `instance_short_id`,
 * `instance_key`, `incident_open` or the primary key of `alias`. With `endedAfter` the latest end comes first.
 */
export async function listInstances(
  database: Database,
  filter: InstanceFilter,
  page: PageRequest,
): Promise<Page<InstanceSummary>> {
  const builder = instancesMatching(database, filter).select(database.knex.raw(SUMMARY_COLUMNS));
  const bounds = boundsOf(filter);
  const query = { list: INSTANCE_LIST, builder, page, open: openSummaries };
  if (filter.endedAfter)
    return readEndedPage(
      database,
      { ...query, table: 'instance', isNarrow: bounds === null },
      filter.endedAfter,
    );
  const found = await readNewestFirst(database, { ...query, bounds, isInIdOrder: filter.isInIdOrder });
  for (const row of found.rows) Reflect.deleteProperty(row, 'sortId');
  return found;
}

/** Returns the bounds of the walks, or null if an index of the filter finds its few rows. */
export function boundsOf(filter: InstanceFilter): InstanceBounds | null {
  const { ids, key, aliasValue, idSuffix, stuck, failureCode, failureElement, elementId } = filter;
  if (Boolean(ids ?? key ?? aliasValue) || isIndexedSuffix(idSuffix) || stuck === true) return null;
  const isLive = Boolean(elementId) || filter.isLive === true || filter.paused === true;
  const implied = (failureCode ?? failureElement) ? 'failed' : isLive ? 'live' : null;
  return { ...filter, status: filter.status ?? implied };
}

const CONDITIONS: Conditions<InstanceFilter> = {
  ...CREATED,
  // `IS TRUE` keeps the planner off `instance_ended`, which only `readEndedPage` reads in a bounded way.
  endedAfter: bound('(ended_at > ?) IS TRUE'),
  ends: hasReachedAny,
  status: stateIs('instance.status', 'failed'),
  stuck: either(
    'instance.id = ANY(ARRAY(SELECT instance_id FROM incident WHERE resolved_at IS NULL))',
    'NOT EXISTS (SELECT FROM incident WHERE instance_id = instance.id AND resolved_at IS NULL OFFSET 0)',
  ),
  paused: either('instance.paused_at IS NOT NULL', 'instance.paused_at IS NULL'),
  failureCode: bound(`instance.status = 'failed' AND failure_code = ?`),
  failureElement: bound(`instance.status = 'failed' AND failure_element = ?`),
  idSuffix: indexedIdSuffix('instance'),
  ids: bound('instance.id = ANY(?::uuid[])'),
  elementId: bound(
    `instance.ended_at IS NULL AND ?::text = ANY(string_to_array(instance.active_elements, ' '))`,
  ),
  isLive: () => ['instance.ended_at IS NULL'],
  key: (key) => [`instance.id = ANY(ARRAY(${IDS_BY_KEY}))`, key, key],
  aliasValue: (value, { aliasName: name, tenant, module }) => {
    // The primary key of the aliases begins with the tenant and the module.
    const given = Object.entries({ tenant, module, name, value }).filter(
      ([, text]) => typeof text === 'string',
    );
    const equalities = given.map(([column]) => `${column} = ?`).join(' AND ');
    return [
      `instance.id IN (SELECT instance_id FROM alias WHERE ${equalities} AND NOT is_hidden)`,
      ...given.map(([, text]) => String(text)),
    ];
  },
  aliasName: null,
  // No statement may look into a payload, so the engine compares values itself.
  variable: null,
  value: null,
};

export function instancesMatching(database: Database, filter: InstanceFilter): Knex.QueryBuilder {
  return whereFiltered(rowsInScope(database, 'instance', filter.scope), filter, lists.instances, CONDITIONS);
}

export interface InstanceKey {
  readonly key: string;
  readonly tenant: string;
  readonly module: string | null;
  readonly processId: string | null;
}

/** Uses `instance_key`. The order is that of the list of instances. */
export const FIND_INSTANCE_BY_KEY: Statement = {
  name: 'find_instance_by_key',
  text: `
SELECT id
FROM instance
WHERE business_key = $1::text AND tenant = $2::text AND NOT is_key_hidden
  AND ($3::text IS NULL OR module = $3::text)
  AND ($4::text IS NULL OR process_id = $4::text)
  AND ($5::jsonb IS NULL OR ${inScopeSql('$5', 'instance', false)})
ORDER BY COALESCE(sort_id, id) DESC
LIMIT 1`,
};

/** Returns the id of the instance with this key that has started last, or null. A hidden key matches nothing. */
export async function findInstanceByKey(
  database: Database,
  { key, tenant, module, processId }: InstanceKey,
  scope: Scope,
): Promise<string | null> {
  const values = [key, tenant, module, processId, scope && JSON.stringify(scope)];
  const [row] = await database.run<{ id: string }>(FIND_INSTANCE_BY_KEY, values);
  return row?.id ?? null;
}

/** Selects an `InstanceRow`. A snapshot and its large values belong together, so they come in one statement if they fit. */
const selectInstanceRow = (
  snapshot = 'CASE WHEN octet_length(snapshot) <= 262144 THEN snapshot END',
): string => `
SELECT ${SUMMARY_COLUMNS}, ${snapshot} AS snapshot,
  octet_length(snapshot) + large.bytes AS "textBytes",
  CASE WHEN large.bytes <= 262144 THEN (
    SELECT COALESCE(json_object_agg(v.id, v.data), '{}')
    FROM instance_value AS v
    WHERE v.instance_id = instance.id
  ) END AS "largeValues"
FROM instance
CROSS JOIN LATERAL (
  SELECT COALESCE(sum(octet_length(v.data)), 0) AS bytes
  FROM instance_value AS v
  WHERE v.instance_id = instance.id
) AS large`;

/** Uses the primary keys. */
export const READ_INSTANCE = {
  name: 'read_instance',
  text: `${selectInstanceRow()}
WHERE id = $1::uuid`,
};

export async function readInstance(database: Database, id: string): Promise<InstanceRow | null> {
  const [row] = await database.run<InstanceRow>(READ_INSTANCE, [id]);
  return row === undefined ? null : openInstanceRow(database, row);
}

/** Uses the primary keys. */
export const READ_INSTANCES = {
  name: 'read_instances',
  text: `${selectInstanceRow()}
WHERE id = ANY($1::uuid[])`,
};

/** Reads the instances that exist, in no order. That includes ended ones as long as they are kept. */
export async function readInstances(
  database: Database,
  ids: readonly string[],
): Promise<readonly InstanceRow[]> {
  const rows = await database.run<InstanceRow>(READ_INSTANCES, [ids]);
  return rows.map((row) => openInstanceRow(database, row));
}

const INSTANCES_PER_READ = 25;

/** Splits ids into groups for `readInstances`, to limit the data that one query returns. */
export function* inReadGroups(ids: readonly string[]): Generator<readonly string[]> {
  for (let at = 0; at < ids.length; at += INSTANCES_PER_READ) yield ids.slice(at, at + INSTANCES_PER_READ);
}

/** Uses the primary keys. */
export const READ_LONG_INSTANCE = {
  name: 'read_long_instance',
  text: `${selectInstanceRow('snapshot')}
WHERE id = $1::uuid`,
};

/** This works like `readInstance`, but reads a snapshot of any length. */
export async function readLongInstance(runner: StatementRunner, id: string): Promise<InstanceRow | null> {
  const [row] = await runner.run<InstanceRow>(READ_LONG_INSTANCE, [id]);
  return row === undefined ? null : openInstanceRow(runner, row);
}

export interface AliasRow {
  readonly name: string;
  readonly value: string;
  readonly isUnique: boolean;
}

/** Uses `alias_instance`. It sorts by what is shown, because the order would tell of a hidden value. */
export const READ_INSTANCE_ALIASES = {
  name: 'read_instance_aliases',
  text: `
SELECT name, ${SHOWN_ALIAS_VALUE} AS value, is_unique AS "isUnique"
FROM alias
WHERE instance_id = $1::uuid
ORDER BY 1, 2, 3
LIMIT 1000`,
};

export const readInstanceAliases = returningRows<AliasRow, [id: string]>(READ_INSTANCE_ALIASES);

export interface PartRow {
  readonly partId: number;
  readonly data: string;
}

/** Uses the primary key. */
export const LIST_INSTANCE_PARTS = {
  name: 'list_instance_parts',
  text: `
SELECT part_id AS "partId", data
FROM instance_part
WHERE instance_id = $1::uuid AND part_id > $2::integer AND is_open
ORDER BY part_id
LIMIT $3::integer`,
};

/** The open parts after `afterPart`, in the order of their ids, at most `limit`. */
export async function listInstanceParts(
  database: Database,
  id: string,
  afterPart: number,
  limit: number,
): Promise<readonly PartRow[]> {
  const rows = await database.run<PartRow>(LIST_INSTANCE_PARTS, [id, afterPart, limit]);
  return opening<PartRow>(() => id, ['data'])(database.cipher, rows);
}

/** Uses the primary key. */
export const COUNT_INSTANCE_PARTS = {
  name: 'count_instance_parts',
  text: `
SELECT count(*) AS count
FROM instance_part
WHERE instance_id = $1::uuid AND is_open`,
};

export async function countInstanceParts(database: Database, id: string): Promise<number> {
  const [row] = await database.run<{ count: number }>(COUNT_INSTANCE_PARTS, [id]);
  return row?.count ?? 0;
}

export type OpenDeliveryRow = Omit<
  DeliveryRow,
  'deploymentId' | 'version' | 'instanceId' | 'expectsAnswer' | 'deadline'
>;

/** Uses `outbox_instance`. */
export const READ_INSTANCE_DELIVERIES = {
  name: 'read_instance_deliveries',
  text: `
SELECT id, tenant, module, channel, transport, process_id AS "processId", element_id AS "elementId",
  idempotency_key AS "idempotencyKey",
  ${SHOWN_STATE}, ${COUNTED_ATTEMPTS}, visible_at AS "visibleAt", ${LAST_ERROR}, ${FAILING_SINCE}, ${DOUBT_COLUMNS},
  created_at AS "createdAt"
FROM outbox
WHERE instance_id = $1::uuid
ORDER BY created_at, id
LIMIT 1000`,
};

export const readInstanceDeliveries = returningRows<OpenDeliveryRow, [id: string]>(READ_INSTANCE_DELIVERIES, {
  open: hidingDeliveryErrors(opening<OpenDeliveryRow>((row) => row.id, ['lastError'])),
});

export interface HistoryTurnRow {
  readonly turn: number;
  readonly at: Date;
  /** The history entries stay a JSON string, so that numbers keep all their digits. */
  readonly entries: string;
}

const openHistory = (id: string): OpenRows<HistoryTurnRow> =>
  openingPacked<HistoryTurnRow>(() => id, 'entries');

/** A page of history ends with the turn that brings its size to this limit. */
export const MAX_HISTORY_PAGE_BYTES = 8 * 1024 * 1024;

const historyPage = (beyond: '<' | '>', order: 'ASC' | 'DESC'): string => `
SELECT turn, at, entries
FROM (
  SELECT turn, at, entries, sum(octet_length(entries)) OVER (ORDER BY turn ${order}) - octet_length(entries) AS bytes_before
  FROM history
  WHERE instance_id = $1::uuid AND turn ${beyond} $2::integer
  ORDER BY turn ${order}
  LIMIT $3::integer
) AS page
WHERE bytes_before < ${MAX_HISTORY_PAGE_BYTES}
ORDER BY turn ${order}`;

/** Uses the primary key. */
export const READ_HISTORY = {
  name: 'read_history',
  text: historyPage('>', 'ASC'),
};

/** Reads at most `limit` turns after `afterTurn`, in order, even if the instance's row has been deleted. */
export async function readHistory(
  database: Database,
  id: string,
  afterTurn: number,
  limit: number,
): Promise<readonly HistoryTurnRow[]> {
  const rows = await database.run<HistoryTurnRow>(READ_HISTORY, [id, afterTurn, limit]);
  return openHistory(id)(database.cipher, rows);
}

/** Uses the primary key. */
export const READ_HISTORY_BACK = {
  name: 'read_history_back',
  text: historyPage('<', 'DESC'),
};

/** The turns before `beforeTurn`, the latest first, at most `limit`. */
export async function readHistoryBack(
  database: Pick<Database, 'run' | 'cipher'>,
  id: string,
  beforeTurn: number,
  limit: number,
): Promise<readonly HistoryTurnRow[]> {
  const rows = await database.run<HistoryTurnRow>(READ_HISTORY_BACK, [id, beforeTurn, limit]);
  return openHistory(id)(database.cipher, rows);
}

/** An incident of a task or a delivery. */
export interface InstanceIncidentRow {
  readonly kind: 'task-terminal' | 'delivery-poisoned';
  readonly elementId: string | null;
  readonly subjectId: string;
  readonly code: string;
  readonly message: string;
  readonly createdAt: Date;
  readonly resolvedAt: Date | null;
}

/** Reads the incidents of an instance's tasks and deliveries. Its own failures are in its history. Uses `incident_instance`. */
export const READ_INSTANCE_INCIDENTS = {
  name: 'read_instance_incidents',
  text: `
SELECT kind, element_id AS "elementId", subject_id AS "subjectId", code, message, created_at AS "createdAt",
  resolved_at AS "resolvedAt"
FROM incident
WHERE instance_id = $1::uuid AND kind IN ('task-terminal', 'delivery-poisoned')
ORDER BY created_at, id
LIMIT 1000`,
};

export const readInstanceIncidents = returningRows<InstanceIncidentRow, [id: string]>(
  READ_INSTANCE_INCIDENTS,
  { open: opening<InstanceIncidentRow>((row) => row.subjectId, ['message']) },
);
