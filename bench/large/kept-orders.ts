/** Fills a database with ended orders, as copies of one order's rows, and counts the buffers that requests read beside them. */
import { callJson } from '../harness/call-json.ts';
import type { Database, Server } from '../harness/database.ts';
import type { Report } from '../harness/report.ts';
import { PLACE } from '../peers/project.ts';
import { install } from './installation.ts';
import { measureCosts } from './statements.ts';

/** The copies go back in time from two days ago, so that the overview's period has none of them. */
const ENDED_AT = `(date_trunc('day', now()) - interval '2 days' - n * interval '1 second')`;
const ID = `(lpad(to_hex((extract(epoch FROM ${ENDED_AT}) * 1000)::bigint), 12, '0') || '70008000' || left(md5(n::text), 12))::uuid`;
const HASH = "translate(encode(sha256(int4send(n) || convert_to(id, 'UTF8')), 'base64'), '+/', '-_')";

/** These columns of each table differ between the copies. The snapshot and the history are left empty, to spare the disk. */
const COPIES: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  instance: {
    id: ID,
    business_key: 'gen_random_uuid()',
    snapshot: `''`,
    created_at: ENDED_AT,
    updated_at: ENDED_AT,
    ended_at: ENDED_AT,
  },
  history: { instance_id: ID, at: ENDED_AT, entries: `'[]'` },
  instance_subject: { row_id: ID, instance_id: ID, id: `left(${HASH}, length(id))` },
  instance_term: { instance_id: ID, id: `left(${HASH}, length(id))` },
};

async function copyOrder(database: Database, instanceId: string, count: number): Promise<void> {
  for (const [table, changed] of Object.entries(COPIES)) {
    const columns = await database.query<{ name: string }>(
      'SELECT attname AS name FROM pg_attribute WHERE attrelid = $1::regclass AND attnum > 0 AND NOT attisdropped ORDER BY attnum',
      [table],
    );
    const values = columns.map(({ name }) => changed[name] ?? name).join(', ');
    const original = `SELECT * FROM ${table} WHERE ${table === 'instance' ? 'id' : 'instance_id'} = $1`;
    await database.query(
      `INSERT INTO ${table} SELECT ${values} FROM generate_series(${count}, 1, -1) AS n, (${original}) AS original`,
      [instanceId],
    );
  }
}

function requestsFor(key: string): Readonly<Record<string, readonly string[]>> {
  const list = (query: string): string[] => [`/sutra/instances?${query}`];
  return {
    list: list(''),
    'list of a process': list(`processId=${PLACE.module}&status=completed`),
    'list of the running': list('status=running'),
    'list of the stuck': list('stuck=true'),
    'list of the paused': list('paused=true'),
    'list at an element': list('elementId=none'),
    'list by a failure': list('failureCode=NONE'),
    'search by key': list(`key=${key}`),
    'search by value': list(`variable=request.id&value=${key}`),
    overview: ['incidents/summary', 'processes', 'queues', 'throughput'].map((path) => `/sutra/${path}`),
    timings: [`/sutra/timings?processId=${PLACE.module}`],
    "Camunda's running instances": ['/engine-rest/process-instance?maxResults=50'],
    "Camunda's instances with an incident": ['/engine-rest/process-instance?withIncident=true&maxResults=50'],
  };
}

/** The replicas' loops read other tables meanwhile. */
const OF_INSTANCES = /\b(instance|history|instance_term|instance_subject)\b/;
const REPETITIONS = 20;

/** Each size needs an installation of its own, so that the overview has the same recent orders. */
export async function measureKept(
  report: Report,
  server: Server,
  { checkout, orders, size }: { checkout: string; orders: number; size: number },
): Promise<void> {
  const env = { SUTRA_COMPAT_CAMUNDA7: 'true' };
  const { database, engines, runOrders } = await install(server, { checkout, env, searchable: 'request.id' });
  await runOrders(orders);
  const [original] = await database.query<{ id: string; key: string }>(
    'SELECT id, business_key AS key FROM instance ORDER BY id LIMIT 1',
  );
  if (original === undefined) throw new Error('no order has ended');
  await copyOrder(database, original.id, size);
  // In a large table, a plain vacuum leaves a few dead rows in the indexes.
  await database.query('VACUUM (INDEX_CLEANUP ON) instance');
  await database.settle();
  const get = (path: string): Promise<unknown> => callJson(engines[0].url + path);
  for (const [name, paths] of Object.entries(requestsFor(original.key))) {
    const costs = await measureCosts(database, async () => {
      for (let count = 0; count < REPETITIONS; count += 1) await Promise.all(paths.map(get));
    });
    report.record(`${name}: buffers beside ${size}`, costs.of(OF_INSTANCES).buffers / REPETITIONS);
  }
  const costs = await measureCosts(database, () => runOrders(orders));
  report.record(`an order: buffers beside ${size}`, costs.of(/./).buffers / orders);
}
