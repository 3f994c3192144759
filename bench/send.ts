/** `npm run bench:send`: how soon, and how many a second, the engine takes what `sutra_send` and `sutra_enqueue` commit. */
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import pg from 'pg';
import { startPgBouncer } from '../test/support/own-servers.ts';
import { packageFiles } from '../test/support/packages.ts';
import { startEngine } from './engine-process.ts';
import { HttpClient } from './http-client.ts';
import { withCleanup, type Cleanup } from './support/cleanup.ts';
import { Report } from './support/report.ts';

const { values: options } = parseArgs({
  options: {
    samples: { type: 'string', default: '200' },
    backlog: { type: 'string', default: '3000' },
    replicas: { type: 'string', default: '1' },
    /** Puts PgBouncer in transaction mode before the engine, which then gets no notifications. */
    pooler: { type: 'boolean', default: false },
  },
});

/** Each has `n` in scope. */
const CALLS = {
  start: `sutra_send('orders', jsonb_build_object('ref', n), n::text)`,
  'message by alias': `sutra_send('payments', jsonb_build_object('ref', n), n::text)`,
  job: `sutra_enqueue(jsonb_build_object('channel', 'mail', 'input', n))`,
};

const FLOW = `steps:
  - { start: orders, variable: order, alias: { ref: =order.ref } }
  - { wait: payments, alias: { ref: =payload.ref } }`;

async function bench(cleanup: Cleanup, server: string): Promise<void> {
  const app = await setUp(cleanup, server);
  const report = new Report('send', options);
  const [samples, backlog] = [Number(options.samples), Number(options.backlog)];
  for (const [name, call] of Object.entries(CALLS)) {
    const taken = async (from: number, to: number, pauseMs: number): Promise<number> => {
      await app.query(`SELECT count(${call}) FROM generate_series($1::integer, $2::integer) AS n`, [
        from,
        to,
      ]);
      const committedAt = performance.now();
      while ((await app.query('SELECT FROM send_queue LIMIT 1')).rowCount !== 0) await sleep(pauseMs);
      return performance.now() - committedAt;
    };
    // The backlog comes first, and warms the engine up.
    const rate = (backlog * 1_000) / (await taken(samples + 1, samples + backlog, 20));
    const times: number[] = [];
    for (let n = 1; n <= samples; n += 1) {
      times.push(await taken(n, n, 1));
      await sleep(Math.random() * 20);
    }
    times.sort((one, other) => one - other);
    const at = (share: number): number => times[Math.ceil(share * samples) - 1] ?? NaN;
    report.figure(`${name}: from the commit until it is taken, p50`, at(0.5), { unit: 'ms', digits: 1 });
    report.figure(`${name}: p99`, at(0.99), { unit: 'ms', digits: 1, target: { atMost: 50 }, raw: times });
    report.figure(`${name}: a second, from a backlog`, rate, { digits: 0 });
  }
  const { rows } = await app.query<{ done: string }>(`
    SELECT concat_ws(' ', (SELECT count(*) FROM instance WHERE status = 'completed'), (SELECT count(*) FROM external_task)) AS done`);
  if (rows[0]?.done !== `${samples + backlog} ${samples + backlog}`)
    throw new Error('work was lost or doubled');
  await report.write();
}

async function setUp(cleanup: Cleanup, server: string): Promise<pg.Client> {
  const database = await cleanup.database(server);
  const pooler = options.pooler ? await startPgBouncer(database, { pool_mode: 'transaction' }) : null;
  if (pooler !== null) cleanup.add(pooler.stop);
  let url = '';
  for (let count = 0; count < Number(options.replicas); count += 1) {
    const engine = await startEngine({ SUTRA_DATASOURCE_URL: pooler?.url ?? database });
    cleanup.addProcess(engine.process);
    url = engine.url;
  }
  const client = new HttpClient(url, 1);
  cleanup.add(() => Promise.resolve(client.close()));
  const channels = ['orders', 'payments'].map(
    (name) => `  - { name: ${name}, transport: http, bind: POST /${name} }`,
  );
  const texts = packageFiles({
    channels: channels.join('\n'),
    processes: {},
    files: { 'flows/order.yaml': FLOW },
  });
  const files = Object.entries(texts).map(([path, text]) => ({ path, text }));
  const deployed = await client.post('/admin/deployments', JSON.stringify({ files }));
  if (deployed.status !== 201) throw new Error(deployed.text);
  const app = new pg.Client(database);
  await app.connect();
  cleanup.add(() => app.end());
  await app.query(`SELECT sutra_grant(current_user, 'message', 'test/main/orders'),
    sutra_grant(current_user, 'message', 'test/main/payments'), sutra_grant(current_user, 'job', 'test/main/mail')`);
  // Without notifications, an engine takes this long to notice its first grant.
  if (options.pooler) await sleep(5_500);
  return app;
}

const server = process.env['SUTRA_TEST_DATABASE_URL'];
if (server === undefined) throw new Error('set SUTRA_TEST_DATABASE_URL to a PostgreSQL server');
await withCleanup((cleanup) => bench(cleanup, server));
