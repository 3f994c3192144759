/** Multiplies real orders of the demo's shop by SQL, which is a hundred times as fast as to send them. */
import type pg from 'pg';

/** Of the copy `n`, whose ids begin with a millisecond of their own, as if it had been made then. */
const copied = (id: string): string =>
  `(lpad(to_hex(c.ms), 12, '0') || '7' || right(replace(${id}::text, '-', ''), 19))::uuid`;
const KEY = `(o.business_key || '.' || c.n)`;
const renamed = (text: string): string =>
  `replace(replace(${text}, '"' || o.business_key || '"', '"' || ${KEY} || '"'), o.id::text, ${copied('o.id')}::text)`;

/** As `engine/store/instances/terms.ts` hashes without encryption. */
const hashed = (text: string): string =>
  `translate(encode(sha256(convert_to(${text}, 'UTF8')), 'base64'), '+/=', '-_')`;
const TERM = hashed(`'["acme","order.orderId","' || ${KEY} || '"]'`);

/** For each table, the columns in which a copy differs, beside its `instance_id`. */
const CHANGES = {
  instance: { id: copied('t.id'), business_key: KEY, snapshot: renamed('t.snapshot') },
  instance_term: { id: hashed(TERM), data: TERM },
  alias: { value: KEY },
  history: {},
  timer: {},
  incident: { id: copied('t.id') },
  receipt: { task_id: copied('t.task_id') },
  external_task: { id: copied('t.id') },
} as const;

export const ORDER_TABLES = Object.keys(CHANGES) as readonly (keyof typeof CHANGES)[];

/** Makes `count` copies of every order. The order `ended-1` gets the copies `ended-1.1`, `ended-1.2` and so on. */
export async function copyOrders(client: pg.Client, count: number, tables = ORDER_TABLES): Promise<void> {
  await client.query('CREATE TEMPORARY TABLE original AS SELECT id, business_key FROM instance');
  const firstMs = Date.now() - 60_000 - count;
  for (const table of tables) {
    const changes: Readonly<Record<string, string>> = { instance_id: copied('o.id'), ...CHANGES[table] };
    const { rows, fields } = await client.query(`SELECT * FROM ${table} LIMIT 1`);
    if (rows.length === 0) continue;
    await client.query(`
      WITH t AS MATERIALIZED (SELECT * FROM ${table})
      INSERT INTO ${table}
      SELECT ${fields.map(({ name }) => changes[name] ?? `t.${name}`).join(', ')}
      FROM (SELECT n, ${firstMs} + n AS ms FROM generate_series(1, ${count}) AS n) AS c
      CROSS JOIN LATERAL (SELECT id, business_key FROM original OFFSET c.n * 0) AS o
      JOIN t ON t.${table === 'instance' ? 'id' : 'instance_id'} = o.id`);
    await client.query(`VACUUM (ANALYZE) ${table}`);
  }
}
