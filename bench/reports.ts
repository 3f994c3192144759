/** `npm run bench:reports` times the manual's report and each view on large tables. See bench/README.md. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import pg from 'pg';
import { listOf, option, readArguments, wholeNumber } from './harness/arguments.ts';
import { onCleanup } from './harness/cleanup.ts';
import { Database, findServer } from './harness/database.ts';
import { root, startEngine } from './harness/engine-process.ts';
import { runBenchmark, type Report } from './harness/report.ts';

const READER = `sutra_bench_reader_${process.pid}`;
const DAYS = 3 * 365;
const CUSTOMER_COUNT = 1_000;
const BOOKINGS_PER_INCIDENT = 100;

const FILES = {
  'package.yaml':
    'labels: { tenant: bench, module: bookings, version: 1.0.0 }\nsearchable: [booking.customer, fee]',
  'channels.yaml': 'channels: []',
  'flows/booking.yaml': `inputs: { booking: any }
steps:
  - set: { fee: =booking.nights * 10.1 }
  - { user-task: Approve the booking, candidate-groups: desk }`,
};

async function call<Answer>(url: string, body?: unknown): Promise<Answer> {
  const headers = { 'content-type': 'application/json' };
  const response = await fetch(
    url,
    body === undefined ? {} : { method: 'POST', headers, body: JSON.stringify(body) },
  );
  if (!response.ok) throw new Error(`${url} answered ${response.status}: ${await response.text()}`);
  return (await response.json()) as Answer;
}

/** The engine writes the rows that are then copied. */
async function completeBooking(database: Database): Promise<void> {
  const engine = await startEngine({ SUTRA_DATASOURCE_URL: database.url });
  const files = Object.entries(FILES).map(([path, text]) => ({ path, text }));
  await call(`${engine.url}/admin/deployments`, { files });
  await call(`${engine.url}/sutra/processes/booking/start`, {
    variables: { booking: { customer: 'Ada', nights: 3 } },
  });
  const { userTasks } = await call<{ userTasks: { id: string }[] }>(`${engine.url}/sutra/user-tasks`);
  for (const { id } of userTasks)
    await call(`${engine.url}/sutra/user-tasks/${id}/complete`, { variables: {} });
  await engine.stop();
}

/** The copies lie in the order of their times, and their ids begin with those, as the engine's do. */
function copyBooking(count: number): string {
  const copy = (table: string, fields: string): string => `
INSERT INTO ${table}
SELECT copied.*
FROM booking AS b, ${table} AS t, jsonb_populate_record(t, jsonb_build_object(${fields})) AS copied
ORDER BY b.n;`;
  const times = `'created_at', b.at, 'ended_at', b.at + interval '1 minute'`;
  const customer = `CASE WHEN t.text_value IS NOT NULL THEN 'customer ' || b.n % ${CUSTOMER_COUNT} END`;
  return `
CREATE TEMPORARY TABLE booking AS
SELECT n, at, (lpad(to_hex((extract(epoch FROM at) * 1000)::bigint), 12, '0') || '70008' || left(md5(n::text), 15))::uuid AS id
FROM generate_series(1, ${count - 1}) AS n,
  LATERAL (SELECT now() - interval '${DAYS} days' * (1 - n::float8 / ${count}) AS at) AS timed;
${copy('instance', `'id', b.id, ${times}`)}
${copy('ended_user_task', `'id', b.id, 'instance_id', b.id, ${times}`)}
${copy('searchable_value', `'instance_id', b.id, 'text_value', ${customer}`)}
INSERT INTO incident (id, kind, tenant, module, process_id, instance_id, code, message, created_at, resolved_at)
SELECT id, 'task-terminal', 'bench', 'bookings', 'booking', id, 'FULL', 'no room', at, at + interval '1 second'
FROM booking
WHERE n % ${BOOKINGS_PER_INCIDENT} = 0`;
}

async function readQueries(): Promise<Record<string, string>> {
  const page = await readFile(join(root, 'docs/reference/reports.md'), 'utf8');
  const fees = /```sql\n(SELECT customer[^`]*)```/.exec(page)?.[1];
  if (fees === undefined) throw new Error('the manual has no query for the fees');
  const queries: Record<string, string> = { "last month's fees by customer": fees };
  for (const view of ['instances', 'values', 'user_tasks', 'incidents']) {
    queries[`${view}, all of last week`] =
      `SELECT * FROM report.${view} WHERE created_at >= now() - interval '7 days'`;
    queries[`${view}, count of all time`] = `SELECT process_id, count(*) FROM report.${view} GROUP BY 1`;
  }
  return queries;
}

async function measure(report: Report, database: Database, count: number): Promise<void> {
  const client = new pg.Client({ connectionString: database.url });
  await client.connect();
  onCleanup(() => client.end());
  await client.query(`SELECT sutra_grant('${READER}', 'read', 'bench/bookings'); SET ROLE ${READER}`);
  const { rowCount } = await client.query('SELECT FROM report.instances');
  if (rowCount !== count) report.fail(`the role sees ${String(rowCount)} of ${count} instances`);
  for (const [name, text] of Object.entries(await readQueries())) {
    // The first run is not timed, because it fills the caches.
    const { rows } = await client.query(text);
    if (rows.length === 0) report.fail(`"${name}" finds nothing among ${count} instances`);
    for (let round = 0; round < options.rounds; round += 1) {
      const beganAt = performance.now();
      await client.query(text);
      report.record(`${name}: ${count} instances, ms`, performance.now() - beganAt);
    }
  }
}

const options = readArguments('npm run bench:reports -- [options]', {
  instances: option(
    listOf(wholeNumber),
    '100000,1000000',
    'the numbers of ended instances, each at least 20000',
  ),
});
await runBenchmark('reports', options, async (report) => {
  const server = await findServer(report);
  const admin = await Database.create(server);
  await admin.query(`CREATE ROLE ${READER}`);
  onCleanup(() => admin.query(`DROP ROLE ${READER}`));
  for (const count of options.instances) {
    const database = await Database.create(server);
    await completeBooking(database);
    await database.query(copyBooking(count));
    await database.settle();
    await measure(report, database, count);
  }
  const columns = options.instances.map((count) => `${count} instances, ms`);
  report.showAsTable(Object.keys(await readQueries()), columns);
});
