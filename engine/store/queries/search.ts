/** The statements of a search by value (`server/api/views/value-search.ts`). They find candidates, and never look into a payload. */
import type { Knex } from 'knex';
import { timeOfId } from '../../../base/new-id.ts';
import { persistenceUnavailable } from '../driver/connection-errors.ts';
import type { Database, Statement } from '../driver/database.ts';
import { onlyRow, returningRows } from '../driver/returning.ts';
import { termIds, type Term } from '../searchable/terms.ts';
import {
  idsInRangeSql,
  listIdsInRange,
  listIdsInRangeAmong,
  type RangeLookup,
} from '../searchable/value-ranges.ts';
import { hasSortIds, readNewestFirst, type InstanceListQuery } from './instance-order.ts';
import { boundsOf, IDS_BY_KEY, INSTANCE_LIST, instancesMatching, type InstanceFilter } from './instances.ts';
import {
  encodeCursor,
  idOfCursor,
  isCursorOf,
  LAST_ID,
  MAX_SCANNED_ROWS,
  runComposed,
  type Page,
  type PageRequest,
} from './list.ts';

export interface SearchedDeployment {
  readonly id: string;
  readonly tenant: string;
  readonly module: string;
  readonly searchable: readonly string[];
  readonly plainPaths: readonly string[];
}

/**
 * Uses `instance_live_by_process` and `instance_ended`. No index finds a deployment's ended instances. But a retired deployment's instances
 * ended before or just after it retired, so it has none once all instances of that age are purged.
 */
export const LIST_SEARCHED_DEPLOYMENTS: Statement = {
  name: 'list_searched_deployments',
  text: `
SELECT d.id, d.tenant, d.module, COALESCE(d.searchable, '{}') AS searchable, COALESCE(d.plain_paths, '{}') AS "plainPaths"
FROM deployment AS d
WHERE d.state <> 'retired'
  OR d.retired_at + interval '1 hour' >= (SELECT ended_at FROM instance WHERE ended_at > '-infinity' ORDER BY ended_at LIMIT 1)
  OR d.id = (SELECT deployment_id FROM instance WHERE deployment_id >= d.id AND ended_at IS NULL ORDER BY deployment_id LIMIT 1)
ORDER BY d.retired_at DESC`,
};

/** The deployments that may have instances. The live ones come first, and then those that retired last. */
export const listSearchedDeployments = returningRows<SearchedDeployment>(LIST_SEARCHED_DEPLOYMENTS);

/** The index keys by which a search finds instances without reading their snapshots. */
export interface Lookup {
  readonly termIds: readonly string[];
  /** A business key, or the value of an alias. */
  readonly key: string | null;
  /** A lookup with a range has no terms and no key. */
  readonly range?: RangeLookup;
}

export const HAS_NEEDED_KEYS: Statement = {
  name: 'has_needed_keys',
  text: `
SELECT NOT EXISTS (SELECT FROM encryption WHERE NOT needed <@ $1::text[]) AS "hasAll"`,
};

/** @throws SUTRA.PERSISTENCE_UNAVAILABLE if this replica lacks a key, and would miss the terms that were written with it */
export async function lookupOf(
  database: Database,
  terms: readonly Term[],
  key: string | null,
): Promise<Lookup> {
  const { cipher } = database;
  const labels = cipher.keyLabels?.split(',') ?? [];
  if (terms.length > 0 && !onlyRow(await database.run<{ hasAll: boolean }>(HAS_NEEDED_KEYS, [labels])).hasAll)
    throw persistenceUnavailable('this replica lacks an encryption key of the search index', undefined);
  return { termIds: [...new Set(terms.flatMap((term) => termIds(cipher, term)))], key };
}

/** Uses `instance_term_search`. It reads only the newest rows of each term, however many the term has. */
export const LIST_INDEXED_IDS: Statement = {
  name: 'list_indexed_ids',
  text: `
SELECT DISTINCT t.instance_id AS id
FROM unnest($1::text[]) AS k (id)
CROSS JOIN LATERAL (
  SELECT instance_id
  FROM instance_term
  WHERE (id, instance_id) < (k.id, $2::uuid) AND id >= k.id AND id <> ''
  ORDER BY id DESC, instance_id DESC
  LIMIT $3::integer
) AS t
ORDER BY t.instance_id DESC
LIMIT $3::integer`,
};

/** Builds the SQL condition that the column `instance_id` names an instance that the lookup finds. */
export function isIndexedSql({ termIds: ids, key, range }: Lookup): readonly [string, ...Knex.RawBinding[]] {
  if (range !== undefined) {
    const [inRange, ...values] = idsInRangeSql(range);
    return [`instance_id IN (${inRange})`, ...values];
  }
  const byTerm = `SELECT instance_id FROM instance_term WHERE id = ANY (?::text[]) AND id <> ''`;
  if (key === null) return [`instance_id IN (${byTerm})`, [...ids]];
  return [`instance_id IN (${byTerm} UNION ALL ${IDS_BY_KEY})`, [...ids], key, key];
}

/** An instance that may match a search by value, and whose variables must still be compared. */
export interface Candidate {
  readonly instanceId: string;
  readonly createdAt: Date;
}

export interface Candidates<Row> extends Page<Row> {
  /** The creation time of the last row that the scan covered, if the scan went past its last result. */
  readonly reachedAt?: Date;
}

export interface InstanceCandidate extends Candidate {
  /** The list goes on after this row with this cursor. */
  readonly cursor: string;
}

/** The hits of a lookup have cursors of this list if they are in the order of their starts, and not of their ids. */
const SORTED_HITS = 'list_sorted_hits';

async function readCandidates(
  database: Database,
  query: Omit<InstanceListQuery<never>, 'open'>,
): Promise<Page<InstanceCandidate>> {
  query.builder.select('id', { createdAt: 'created_at' });
  const { rows, nextCursor } = await readNewestFirst<{ id: string; createdAt: Date }>(database, query);
  return {
    rows: rows.map(({ id, createdAt, sortId }) => ({
      instanceId: id,
      createdAt,
      cursor: encodeCursor(query.list, [sortId]),
    })),
    nextCursor,
  };
}

/** Lists the ids of instances with this business key or alias value. Uses `instance_key` and `alias_pkey`. */
function listKeyedIds(
  database: Database,
  key: string,
  before: string,
  limit: number,
): Promise<readonly { id: string }[]> {
  const { knex } = database;
  const keyed = knex.from(knex.raw(`(${IDS_BY_KEY} OFFSET 0) AS keyed`, [key, key])).distinct('id');
  return runComposed(database, keyed.where('id', '<', before).orderBy('id', 'desc').limit(limit));
}

/** Lists the ids that the lookup finds, the highest first. */
async function listHits(
  database: Database,
  lookup: Lookup,
  before: string,
  limit: number,
): Promise<string[]> {
  if (lookup.range !== undefined)
    return (await listIdsInRange(database, lookup.range, before, limit)).map(({ id }) => id);
  const found = await Promise.all([
    database.run<{ id: string }>(LIST_INDEXED_IDS, [lookup.termIds, before, limit]),
    lookup.key === null ? [] : listKeyedIds(database, lookup.key, before, limit),
  ]);
  return [...new Set(found.flat().map(({ id }) => id))].toSorted().toReversed().slice(0, limit);
}

/** Returns all hits if they are to be sorted by their starts. The first page decides that, because the order must not change. */
async function hitsToSort(
  database: Database,
  lookup: Lookup,
  cursor: string | null,
): Promise<string[] | null> {
  if (cursor !== null)
    return isCursorOf(SORTED_HITS, cursor) ? listHits(database, lookup, LAST_ID, 2 ** 31 - 1) : null;
  if (!(await hasSortIds(database))) return null;
  const ids = await listHits(database, lookup, LAST_ID, MAX_SCANNED_ROWS + 1);
  return ids.length > MAX_SCANNED_ROWS ? null : ids;
}

/** Lists the instances that the lookup finds, newest first. Too many to sort come in the order of their ids. Uses the primary key. */
export async function listIndexedInstances(
  database: Database,
  filter: InstanceFilter,
  lookup: Lookup,
  page: PageRequest,
): Promise<Candidates<InstanceCandidate>> {
  const { limit, cursor } = page;
  const all = filter.isInIdOrder === true ? null : await hitsToSort(database, lookup, cursor);
  const ids = all ?? (await listHits(database, lookup, idOfCursor(INSTANCE_LIST, cursor) ?? LAST_ID, limit));
  if (ids.length === 0) return { rows: [], nextCursor: null };
  const builder = instancesMatching(database, filter).whereRaw('id = ANY (?::uuid[])', [ids]);
  if (all !== null) return readCandidates(database, { list: SORTED_HITS, builder, page, bounds: null });
  builder.select({ instanceId: 'id', createdAt: 'created_at' }).orderBy('id', 'desc');
  const rows = await runComposed<Candidate>(database, builder);
  const cursorAfter = (id: string): string => encodeCursor(INSTANCE_LIST, [id]);
  const last = ids[limit - 1];
  return {
    rows: rows.map((row) => ({ ...row, cursor: cursorAfter(row.instanceId) })),
    nextCursor: last === undefined ? null : cursorAfter(last),
  };
}

/** Lists candidates, newest first. If `deploymentIds` is null, it scans all deployments. */
export async function listScannedInstances(
  database: Database,
  filter: InstanceFilter,
  deploymentIds: readonly string[] | null,
  { limit, cursor }: PageRequest,
): Promise<Candidates<InstanceCandidate>> {
  const builder = instancesMatching(database, filter);
  if (deploymentIds !== null) builder.whereRaw('deployment_id = ANY (?::text[])', [[...deploymentIds]]);
  const page = { limit, cursor, maxScannedRows: MAX_SCANNED_ROWS };
  const found = await readCandidates(database, {
    list: INSTANCE_LIST,
    builder,
    page,
    bounds: boundsOf(filter),
    isInIdOrder: filter.isInIdOrder,
  });
  const reachedId = found.rows.length < limit ? idOfCursor(INSTANCE_LIST, found.nextCursor) : null;
  return reachedId === null ? found : { ...found, reachedAt: new Date(timeOfId(reachedId)) };
}

/** Uses the primary keys and `alias_instance`. It leaves out the instances that the lookup of $2 and $3 finds. */
export const MEASURE_CANDIDATES: Statement = {
  name: 'measure_candidates',
  text: `
SELECT i.id, octet_length(i.snapshot)
  + (SELECT COALESCE(sum(octet_length(v.data)), 0) FROM instance_value AS v WHERE v.instance_id = i.id) AS bytes
FROM instance AS i
WHERE i.id = ANY ($1::uuid[])
  AND (cardinality($2::text[]) = 0
    OR NOT ARRAY(SELECT t.id FROM instance_term AS t WHERE t.instance_id = i.id) && $2::text[])
  AND ($3::text IS NULL OR (i.business_key IS DISTINCT FROM $3::text OR i.is_key_hidden)
    AND $3::text <> ALL (ARRAY(SELECT a.value FROM alias AS a WHERE a.instance_id = i.id AND NOT a.is_hidden)))`,
};

/** Returns the stored size of each existing instance, except the instances that the lookup `without` finds. */
export async function measureCandidates(
  database: Database,
  ids: readonly string[],
  without: Lookup | null,
): Promise<ReadonlyMap<string, number>> {
  const values = [ids, without?.termIds ?? [], without?.key ?? null];
  const rows = await database.run<{ id: string; bytes: number }>(MEASURE_CANDIDATES, values);
  const sizes = new Map(rows.map(({ id, bytes }) => [id, bytes]));
  if (without?.range !== undefined)
    for (const { id } of await listIdsInRangeAmong(database, without.range, ids)) sizes.delete(id);
  return sizes;
}
