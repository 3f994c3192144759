/**
 * `npm run bench:keys`: the median time of a fetch of 10 tasks from a channel with `max-concurrent-per-key: 1`, on the
 * PostgreSQL of SUTRA_TEST_DATABASE_URL. Each case has a channel of its own, and the cases take turns.
 */
import { performance } from 'node:perf_hooks';
import { createDatabase, startEngine, stopEngine, withClient } from './engine-process.ts';
import { HttpClient } from './http-client.ts';

const ROUNDS = 21;
const TASK = { 'concurrency-key': 'payload', 'max-concurrent-per-key': 1, 'lock-duration': 'PT10M' };

/** The number of free keys, each with one task; and of busy keys, with the tasks that wait behind each. */
const CASES = [
  { channel: 'no-busy-key', free: 10_000, busy: 0, behind: 0 },
  { channel: 'one-busy-key', free: 10_000, busy: 1, behind: 100_000 },
  { channel: 'only-one-busy-key', free: 0, busy: 1, behind: 100_000 },
  { channel: 'only-10000-busy-keys', free: 0, busy: 10_000, behind: 2 },
];

const COLUMNS = `deployment_id, tenant, module, version, process_id, channel, element_id, idempotency_key, expects_answer,
  task_type, retries, priority, headers, content_type, body`;

/** Copies the channel's first task: $2 times for each of $3 keys. */
const COPY = `
INSERT INTO external_task (id, instance_id, policy, visible_at, ${COLUMNS})
SELECT gen_random_uuid(), gen_random_uuid(), policy || jsonb_build_object('fairnessKey', left(md5($4 || k), 16)), now(), ${COLUMNS}
FROM (SELECT * FROM external_task WHERE channel = $1 ORDER BY created_at LIMIT 1) AS t,
  generate_series(1, $2::integer), generate_series(1, $3::integer) AS k`;

async function measure(client: HttpClient, databaseUrl: string): Promise<void> {
  const post = async (path: string, body: object): Promise<{ id?: string; tasks?: unknown[] }> => {
    const { status, text } = await client.post(path, JSON.stringify(body));
    if (status >= 300) throw new Error(`${path} answered ${String(status)}: ${text}`);
    return JSON.parse(text) as object;
  };
  const fetchCount = async (channel: string, maxTasks: number): Promise<number> => {
    const demand = { workerId: 'bench', channels: [channel], maxTasks, asyncResponseTimeout: 'PT0S' };
    return (await post('/sutra/external-tasks/fetch-and-lock', demand)).tasks?.length ?? 0;
  };
  const sql = (text: string, ...values: unknown[]) => withClient(databaseUrl, (db) => db.query(text, values));
  const channels = CASES.map(({ channel }) => ({ name: channel, transport: 'pull', task: TASK }));
  const files = [
    { path: 'package.yaml', text: 'labels: { tenant: default, module: default, version: 1.0.0 }' },
    { path: 'channels.yaml', text: JSON.stringify({ channels }) },
  ];
  await post('/admin/deployments', { files });
  const { id = '' } = await post('/sutra/runs', { name: 'keys' });
  for (const { channel, free, busy, behind } of CASES) {
    await post(`/sutra/runs/${id}/steps`, { channel, input: 'first' });
    await sql(COPY, channel, behind + 1, busy, 'busy');
    while ((await fetchCount(channel, 100)) > 0);
    await sql(COPY, channel, 1, free, 'free');
  }
  await sql('ANALYZE');
  const times = CASES.map((): number[] => []);
  for (let round = 0; round < ROUNDS; round += 1) {
    for (const [index, { channel, free }] of CASES.entries()) {
      const startedAt = performance.now();
      if ((await fetchCount(channel, 10)) !== Math.min(free, 10))
        throw new Error(`${channel} gave a wrong count`);
      times[index]?.push(performance.now() - startedAt);
    }
  }
  for (const [index, { channel }] of CASES.entries()) {
    const medianMs = times[index]?.sort((left, right) => left - right)[ROUNDS >> 1] ?? NaN;
    process.stdout.write(`${channel.padEnd(24)}${medianMs.toFixed(1)} ms\n`);
  }
}

const server = process.env['SUTRA_TEST_DATABASE_URL'];
if (server === undefined) throw new Error('SUTRA_TEST_DATABASE_URL must name a PostgreSQL server');
const database = await createDatabase(server);
const engine = await startEngine({ SUTRA_DATASOURCE_URL: database.url });
const client = new HttpClient(engine.url, 1);
try {
  await measure(client, database.url);
} finally {
  client.close();
  await stopEngine(engine);
  await database.drop();
}
