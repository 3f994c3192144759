/** Measures in buffers what some work costs a database, and takes the work back. */
import type { Database } from '../../../../engine/store/driver/database.ts';

/** The buffers of each table, with its indexes. */
export type Cost = Readonly<Record<string, number>>;

/** The counts of the session, which PostgreSQL does not reset within a transaction. */
const READ_BUFFERS = {
  name: 'test_read_buffers',
  text: `
SELECT name, sum(pg_stat_get_xact_blocks_fetched(relation))::integer AS buffers
FROM unnest($1::text[], $2::text[]::oid[]) AS r (name, relation)
GROUP BY name`,
};

export class Meter {
  readonly database: Database;
  #relations: [names: string[], oids: string[]] = [[], []];

  /** @param database has one connection, because plans and counts belong to a session */
  constructor(database: Database) {
    this.database = database;
  }

  sql<Row = Record<string, string>>(text: string): Promise<Row[]> {
    return this.database.run<Row>({ name: '', text, isLong: true, isOutsideTransaction: true }, []);
  }

  async watch(tables: readonly string[]): Promise<void> {
    const rows = await this.sql(`
SELECT name, relation::oid::text FROM unnest('{${tables.join()}}'::text[]) AS name,
  LATERAL (SELECT name::regclass UNION ALL SELECT indexrelid FROM pg_index WHERE indrelid = name::regclass) AS r (relation)`);
    this.#relations = [rows.map((row) => row.name), rows.map((row) => row.relation)];
  }

  /** `work` gets a database on which all statements and transactions are part of one transaction, which is rolled back. */
  async measure(work: (database: Database) => Promise<unknown>): Promise<Cost> {
    const undo = new Error('undo');
    const cost: Record<string, number> = {};
    const measuring = this.database.transaction(async (transaction) => {
      const read = () => transaction.run<{ name: string; buffers: number }>(READ_BUFFERS, this.#relations);
      const before = new Map((await read()).map(({ name, buffers }) => [name, buffers]));
      const { knex, cipher } = this.database;
      const run = transaction.run.bind(transaction);
      await work({ knex, cipher, run, transaction: (inner) => inner(transaction) });
      for (const { name, buffers } of await read())
        if (buffers > before.get(name)) cost[name] = buffers - before.get(name);
      throw undo;
    });
    await measuring.catch((error: unknown) => {
      if (error !== undo) throw error;
    });
    return cost;
  }
}

/** Work that may read these tables in proportion to their size, the reason why that is acceptable, and any tighter bound. */
export type Scan = readonly [tables: string, reason: string, maxBuffers?: number];

export interface Probe {
  /** The name is the same at every size. */
  readonly name: string;
  readonly read: (database: Database) => Promise<unknown>;
  readonly scan?: Scan;
}

/** A larger index has a further level, and rows lie on their pages in another way. */
const SLACK_BUFFERS = 12;

/** A listed scan may pay so many buffers for each row of the large size: the row, and two look-ups by an index. */
const SCAN_BUFFERS_PER_ROW = 7;

const sum = (cost: Cost, isCounted: (table: string) => boolean): number =>
  Object.entries(cost).reduce((total, [table, buffers]) => total + (isCounted(table) ? buffers : 0), 0);

/** Returns what is wrong with the costs of some work at two sizes, or null. */
export function faultOf(small: Cost, large: Cost, largeRows: number, scan?: Scan): string | null {
  const scanned = scan?.[0].split(' ') ?? [];
  const [before, after] = [small, large].map((cost) => sum(cost, (table) => !scanned.includes(table)));
  const isFlat = after <= 2 * before + SLACK_BUFFERS;
  if (
    isFlat &&
    sum(large, (table) => scanned.includes(table)) <= (scan?.[2] ?? SCAN_BUFFERS_PER_ROW * largeRows)
  )
    return null;
  const grown = Object.keys(large).filter((table) => large[table] > 2 * (small[table] ?? 0));
  return grown.length === 0
    ? JSON.stringify({ small, large })
    : grown.map((table) => `${table} ${small[table] ?? 0} → ${large[table]}`).join(', ');
}
