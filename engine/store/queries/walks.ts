/**
 * Finds the first rows of a filtered list without reading the whole table, however rare they are.
 *
 * A _walk_ reads one index in the order of the ids. The list names walks that together pass all rows that can match, and its
 * filter is applied to what they pass. The planner gets no choice, because it cannot know which tenant or process is rare.
 *
 * W1 The rows next to the cursor are tried first, because most filters fill a page with those.
 * W2 If the request allows it, the walks stop after `maxScannedRows`, and the page ends early.
 * W3 While an index is still being built, the primary key takes its place.
 */
import type { Knex } from 'knex';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Database, Statement } from '../driver/database.ts';
import { onlyRow } from '../driver/returning.ts';
import { SET_SETTINGS } from '../driver/session-settings.ts';
import type { Sql } from './filters.ts';

export interface Walk {
  /** The name of a table, or a subquery on one. */
  readonly table: string;
  /** The index, unless it is the primary key. Its columns are `keys` and then the id. */
  readonly index?: string;
  /** The predicate of a partial index. */
  readonly where?: string;
  /** The walk goes through each combination of these columns' values. A column without a query for them takes all that occur. */
  readonly keys?: Readonly<Record<string, Sql | null>>;
  /** The walk leaves out the combinations that fail this condition, in which `of_status.value` stands for the key `status`. */
  readonly keysWhere?: Sql;
  /** Only ids above the first and below the second are passed. */
  readonly between?: readonly [string, string];
}

export interface WalkRequest {
  /** Selects the list's columns and applies its filter. */
  readonly builder: Knex.QueryBuilder;
  /** The builder knows its table by this name. */
  readonly alias: string;
  readonly walks: readonly Walk[];
  readonly order: 'asc' | 'desc';
  /** This column takes the place of the id, and rows in which it is null are left out. It needs an index of its own. */
  readonly idColumn?: string;
  readonly afterId: string | null;
  /** The rows beyond this id are not needed. */
  readonly lastId?: string | null;
  readonly count: number;
  readonly maxScannedRows: number | null;
}

export interface Walked<Row> {
  readonly rows: readonly Row[];
  /** The walks stopped at this id, with rows left that they have not seen. */
  readonly stoppedAt: string | null;
}

/** So many rows are tried first for each wanted one (W1). This is a guess. */
const NEAR_ROWS_FACTOR = 10;

export const COUNT_VALID_INDEXES: Statement = {
  name: 'count_valid_indexes',
  text: `
SELECT count(*) AS count
FROM unnest($1::text[]) AS asked (name)
WHERE (SELECT indisvalid FROM pg_index WHERE indexrelid = to_regclass(name))`,
};

/** Runs statements for which the planner must take every order from an index that has it. */
export function withoutSorting<Result>(
  database: Database,
  read: (runner: StatementRunner) => Promise<Result>,
): Promise<Result> {
  return database.transaction(
    async (transaction) => {
      const setting = transaction.run(SET_SETTINGS, [['enable_sort'], ['off'], true]);
      return (await Promise.all([setting, read(transaction)]))[1];
    },
    { judgesNoLocks: true },
  );
}

export function walkRows<Row>(database: Database, request: WalkRequest): Promise<Walked<Row>> {
  const { walks, count, maxScannedRows } = request;
  const byKey = [...new Set(walks.map(({ table }) => table))].map((table) => ({ table }));
  const indexes = walks.flatMap(({ index }) => index ?? []);
  return withoutSorting(database, async (runner) => {
    const walker = new Walker(database.knex, runner, request);
    const near = await walker.read<Row>(byKey, count * NEAR_ROWS_FACTOR);
    if (near.rows.length === count || near.stoppedAt === null) return near;
    const valid = onlyRow(await runner.run<{ count: number }>(COUNT_VALID_INDEXES, [indexes]));
    return walker.read<Row>(valid.count === indexes.length ? walks : byKey, maxScannedRows);
  });
}

/**
 * Counts the rows of each combination of the walk's keys. It returns null while the walk's index is still being built.
 * @param limits a count stops at `each`, or at its even share of `all`
 */
export function countGroups<Keys>(
  database: Database,
  walk: Walk,
  limits: { readonly each: number; readonly all: number },
): Promise<readonly (Keys & { readonly count: number; readonly isCut: boolean })[] | null> {
  const { knex } = database;
  const keys = Object.keys(walk.keys ?? {}).map((column) => `g.${column}`);
  const counts = knex.raw(
    `SELECT ${keys.join(', ')}, LEAST(found.count, most) AS count, found.count > most AS "isCut"
    FROM (?) AS g
    CROSS JOIN LATERAL LEAST(?::bigint, GREATEST(1, ?::bigint / g.group_count)) AS most
    CROSS JOIN LATERAL (SELECT count(*) FROM (? LIMIT most + 1) AS passed) AS found`,
    [
      groupsOf(knex, walk),
      limits.each,
      limits.all,
      passing(knex, walk, { order: 'asc', afterId: null }, null),
    ],
  );
  return withoutSorting(database, async (runner) => {
    const valid = onlyRow(await runner.run<{ count: number }>(COUNT_VALID_INDEXES, [[walk.index]]));
    return valid.count === 0 ? null : run(runner, counts);
  });
}

class Walker {
  readonly #knex: Knex;
  readonly #runner: StatementRunner;
  readonly #request: WalkRequest;

  constructor(knex: Knex, runner: StatementRunner, request: WalkRequest) {
    this.#knex = knex;
    this.#runner = runner;
    this.#request = request;
  }

  async read<Row>(walks: readonly Walk[], maxRows: number | null): Promise<Walked<Row>> {
    const { builder, alias, order, count, idColumn = 'id', lastId = null } = this.#request;
    const stoppedAt = maxRows === null ? null : await this.#endOf(walks, maxRows);
    const ids = this.#firstIds(walks, count, (walk) => {
      const passed = this.#knex.raw(`(? OFFSET 0) AS ${alias}`, [
        passing(this.#knex, walk, this.#request, stoppedAt ?? lastId),
      ]);
      const matching = builder.clone().clear('select').clear('order').select({ id: idColumn }).from(passed);
      // The order is repeated, because the planner may turn a filter into a join that loses it.
      return matching.orderByRaw(orderOf(walk.keys, alias, this.#request)).limit(count);
    });
    const page = builder
      .clone()
      .clear('where')
      .clear('order')
      .whereRaw(`${idColumn} = ANY (ARRAY(?))`, [ids]);
    return { rows: await run<Row>(this.#runner, page.orderBy(idColumn, order)), stoppedAt };
  }

  /** Returns an id up to which the walks pass about `maxRows` rows, or null if they have fewer. */
  async #endOf(walks: readonly Walk[], maxRows: number): Promise<string | null> {
    const { count, order, idColumn = 'id', lastId = null } = this.#request;
    const ends = this.#firstIds(walks, 1, (walk) =>
      this.#knex.raw(
        `(SELECT ${idColumn} AS id FROM (? OFFSET GREATEST(?, ? / g.group_count) LIMIT 1) AS last)`,
        [passing(this.#knex, walk, this.#request, lastId), count, Math.ceil(maxRows / walks.length)],
      ),
    );
    const [end] = await run<{ id: string }>(this.#runner, ends);
    // The random end of the id is dropped, because the row may be outside the caller's scope.
    return end === undefined ? null : end.id.slice(0, -10) + (order === 'asc' ? 'f' : '0').repeat(10);
  }

  /** Builds the query that runs `each` for every group `g` of every walk, and selects the first `count` ids of them all. */
  #firstIds(
    walks: readonly Walk[],
    count: number,
    each: (walk: Walk) => Knex.QueryBuilder | Knex.Raw,
  ): Knex.Raw {
    const selects = walks.map((walk) =>
      this.#knex.raw('SELECT found.id FROM (?) AS g CROSS JOIN LATERAL ? AS found', [
        groupsOf(this.#knex, walk),
        each(walk),
      ]),
    );
    const union = selects.map(() => '?').join(' UNION ');
    return this.#knex.raw(`${union} ORDER BY id ${this.#request.order} LIMIT ?`, [...selects, count]);
  }
}

function run<Row>(runner: StatementRunner, query: Knex.QueryBuilder | Knex.Raw): Promise<Row[]> {
  const { sql, bindings } = query.toSQL().toNative();
  return runner.run<Row>({ name: '', text: sql }, bindings);
}

/** Builds the query for the combinations of the walk's keys. */
function groupsOf(knex: Knex, { table, where = 'true', keys = {}, keysWhere = ['true'] }: Walk): Knex.Raw {
  const columns = Object.keys(keys);
  const joins = columns.map((column, at) => {
    const earlier = columns.slice(0, at).map((name) => ` AND ${name} = of_${name}.value`);
    const [text, ...bindings] = keys[column] ?? [distinctValues(table, column, where + earlier.join(''))];
    return knex.raw(`CROSS JOIN LATERAL (${text}) AS of_${column} (value)`, bindings);
  });
  const values = columns.map((column) => `, of_${column}.value AS ${column}`).join('');
  const from = `(SELECT) AS always ${joins.map(() => '?').join(' ')}`;
  const [condition, ...bindings] = keysWhere;
  const text = `SELECT count(*) OVER () AS group_count${values} FROM ${from} WHERE ${condition}`;
  return knex.raw(text, [...joins, ...bindings]);
}

/** Builds the query for the rows of one group `g`, in the order of their ids, from the cursor up to `lastId`. */
function passing(
  knex: Knex,
  { table, where = 'true', keys = {}, between }: Walk,
  request: Pick<WalkRequest, 'order' | 'afterId' | 'idColumn'>,
  lastId: string | null,
): Knex.Raw {
  const { order, afterId, idColumn } = request;
  const [first, ...others] = Object.keys(keys);
  const bounds = [
    [order === 'asc' ? '>' : '<', afterId],
    [order === 'asc' ? '<=' : '>=', lastId],
    ['>', between?.[0] ?? null],
    ['<', between?.[1] ?? null],
  ].filter(([, id]) => id !== null);
  const conditions = [
    where,
    ...(idColumn === undefined ? [] : [`r.${idColumn} IS NOT NULL`]),
    // With `=` the planner would drop the column from the order, which the primary key could then provide too.
    ...(first === undefined ? [] : [`r.${first} = ANY (ARRAY[g.${first}])`]),
    ...others.map((column) => `r.${column} = g.${column}`),
    ...bounds.map(([operator]) => `r.${idColumn ?? 'id'} ${operator ?? ''} ?::uuid`),
  ];
  return knex.raw(
    `SELECT * FROM ${table} AS r WHERE ${conditions.join(' AND ')} ORDER BY ${orderOf(keys, 'r', request)}`,
    bounds.map(([, id]) => id ?? null),
  );
}

function orderOf(
  keys: Walk['keys'],
  row: string,
  { order, idColumn = 'id' }: Pick<WalkRequest, 'order' | 'idColumn'>,
): string {
  return [...Object.keys(keys ?? {}).slice(0, 1), idColumn]
    .map((column) => `${row}.${column} ${order}`)
    .join(', ');
}

/** Builds the query for the values of an indexed column. It reads one entry for each value. */
function distinctValues(table: string, column: string, where: string): string {
  const first = (after: string): string =>
    `(SELECT ${column} FROM ${table} AS r WHERE ${where}${after} ORDER BY ${column} LIMIT 1)`;
  return `WITH RECURSIVE seen (value) AS (
    SELECT ${first('')}
    UNION ALL
    SELECT ${first(` AND ${column} > seen.value`)} FROM seen WHERE seen.value IS NOT NULL
  ) SELECT value FROM seen WHERE value IS NOT NULL`;
}

/** Builds the query for the given values of a key. It returns null, which stands for all values, if none are given. */
export function among(values: readonly string[] | string | null | undefined): Sql | null {
  return values === null || values === undefined
    ? null
    : ['SELECT DISTINCT unnest(?::text[])', [values].flat()];
}
