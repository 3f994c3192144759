/** `npm run bench:large` measures what one large tenant costs the database, with two replicas. */
import { randomUUID } from 'node:crypto';
import { newId } from '../../base/new-id.ts';
import { listOf, oneOf, option, readArguments, wholeNumber } from '../harness/arguments.ts';
import { withCleanup } from '../harness/cleanup.ts';
import { findServer, type Database, type Server } from '../harness/database.ts';
import { runCommand } from '../harness/engine-process.ts';
import { runBenchmark, type Report } from '../harness/report.ts';
import { PLACE, PULL_CHANNEL } from '../peers/project.ts';
import { install, type Keys } from './installation.ts';
import { measureKept } from './kept-orders.ts';
import { measureCosts } from './statements.ts';

const PARTS = {
  limit: measureLimit,
  gate: measureGate,
  wal: measureWal,
  stored: measureStored,
  kept: measureBesideKept,
};
const PART_NAMES = ['limit', 'gate', 'wal', 'stored', 'kept'] as const;

const options = readArguments('npm run bench:large -- [options]', {
  parts: option(listOf(oneOf(PART_NAMES)), PART_NAMES.join(), 'what to measure'),
  orders: option(wholeNumber, '1000', 'the orders of one measurement'),
  kept: option(wholeNumber, '1000000', 'the ended orders beside which the WAL is measured'),
  sizes: option(listOf(wholeNumber), '200000,2000000', 'the ended orders beside which buffers are counted'),
  checkout: option(String, '.', 'the built checkout to measure'),
});
const { checkout, orders, rounds } = options;

const ALL = /./;

/** The other live instances are only their rows of `alias`, which is all that the limit sees of them. */
async function measureLimit(report: Report, server: Server): Promise<void> {
  const { database, runOrders } = await install(server, { checkout, maxConcurrentInstances: 50_000 });
  await runOrders(orders);
  for (const liveCount of [400, 40_000]) {
    await database.query(
      `INSERT INTO alias SELECT $1, $2, 'startedOn:channel', 'requests', gen_random_uuid(), false
       FROM generate_series((SELECT count(*) FROM alias) + 1, $3)`,
      [PLACE.tenant, PLACE.module, liveCount],
    );
    for (let round = 0; round < rounds; round += 1) {
      await database.settle();
      const costs = await measureCosts(database, () => runOrders(orders));
      const counting = costs.of(/FROM channel_count|AS count\s+FROM alias/);
      const name = `beside ${liveCount} live instances`;
      report.record(
        `${name}: buffers of the count/commit`,
        counting.buffers / costs.of(/advisory_xact_lock\(/).calls,
      );
      report.record(`${name}: all buffers/order`, costs.of(ALL).buffers / orders);
      report.record(`${name}: % of active sessions that wait for the lock`, 100 * costs.waitingShare);
    }
  }
}

/** The workers have 128 slots, so the first limit is never reached, and the second nearly always. */
async function measureGate(report: Report, server: Server): Promise<void> {
  const { database, engines, runOrders } = await install(server, { checkout, workMs: 300 });
  for (const limit of ['500', '100']) {
    await runCommand(engines[0], 'service', 'policy', PULL_CHANNEL, '--max-concurrent', limit);
    await runOrders(orders);
    for (let round = 0; round < rounds; round += 1) {
      await database.settle();
      const costs = await measureCosts(database, () => runOrders(orders));
      const reads = costs.of(/AS "firstExpiryMs"/);
      const name = `gate of ${limit}`;
      report.record(`${name}: reads/claim`, reads.calls / costs.of(/SET task_ids/).calls);
      report.record(`${name}: buffers/read`, reads.buffers / reads.calls);
      report.record(`${name}: buffers of reads/order`, reads.buffers / orders);
      report.record(`${name}: all buffers/order`, costs.of(ALL).buffers / orders);
    }
  }
}

const KEYS: Readonly<Record<string, Keys>> = {
  'random keys': () => ({ id: randomUUID(), idempotencyKey: randomUUID() }),
  'random ids': () => ({ id: randomUUID() }),
  'ordered keys': () => ({ id: newId() }),
};

/** Copies one order's rows in the tables that have an index of random keys. Other indexes only grow at their ends. */
async function keepOrders(database: Database, count: number): Promise<void> {
  const olderId = `overlay(id::text PLACING lpad(to_hex(n), 8, '0') FROM 1)::uuid`;
  const random = 'gen_random_uuid()';
  const hash = "translate(encode(sha256(int4send(n)), 'base64'), '+/', '-_')";
  const changes: Readonly<Record<string, Readonly<Record<string, string>>>> = {
    instance: { id: olderId, business_key: random, snapshot: `''` },
    instance_subject: { row_id: random, id: `left(${hash}, length(id))` },
    inbox: { dedup_key: random },
  };
  for (const [table, changed] of Object.entries(changes)) {
    const columns = await database.query<{ name: string }>(
      'SELECT attname AS name FROM pg_attribute WHERE attrelid = $1::regclass AND attnum > 0 AND NOT attisdropped ORDER BY attnum',
      [table],
    );
    const values = columns.map(({ name }) => changed[name] ?? name);
    const first = `SELECT * FROM ${table} ${table === 'inbox' ? `WHERE channel = 'requests'` : ''} LIMIT 1`;
    await database.query(
      `INSERT INTO ${table} SELECT ${values.join(', ')} FROM (${first}) AS first, generate_series(1, ${count}) AS n`,
    );
  }
}

/** Changes `wal_compression` for the whole server, because that reaches the replicas' open sessions. */
async function measureWal(report: Report, server: Server): Promise<void> {
  const { database, runOrders } = await install(server, { checkout });
  const record = async (name: string, keys?: Keys): Promise<void> => {
    const before = await database.walBytes();
    await runOrders(orders, keys);
    report.record(`${name}: WAL, kB/order`, ((await database.walBytes()) - before) / 1000 / orders);
  };
  await runOrders(orders);
  for (let round = 0; round < rounds; round += 1) await record('small database');
  await keepOrders(database, options.kept);
  await database.settle();
  for (const method of ['off', 'lz4', 'zstd']) {
    await withCleanup(async () => {
      await database.alterSystem('wal_compression', method);
      for (let round = 0; round < rounds; round += 1) {
        for (const [name, keys] of Object.entries(KEYS)) {
          await database.query('CHECKPOINT');
          await record(`${name}, compression ${method}`, keys);
        }
      }
    });
  }
}

/** Indexes keep their free space here, as they do in a database that nobody rewrites. */
async function measureStored(report: Report, server: Server): Promise<void> {
  for (const isEncrypted of [false, true]) {
    await withCleanup(async () => {
      const { database, runOrders } = await install(server, { checkout, isEncrypted });
      const grow = async (): Promise<number> => {
        for (let step = 0; step < 4; step += 1) {
          await runOrders(orders);
          await database.query('VACUUM');
        }
        return database.count('SELECT pg_database_size(current_database()) AS count');
      };
      let before = await grow();
      for (let round = 0; round < rounds; round += 1) {
        const after = await grow();
        report.record(
          `${isEncrypted ? 'encrypted' : 'plain'}: stored, kB/order`,
          (after - before) / 4000 / orders,
        );
        before = after;
      }
    });
  }
}

async function measureBesideKept(report: Report, server: Server): Promise<void> {
  for (const size of options.sizes)
    await withCleanup(() => measureKept(report, server, { checkout, orders, size }));
}

await runBenchmark('large', options, async (report) => {
  const server = await findServer(report);
  for (const part of options.parts) await withCleanup(() => PARTS[part](report, server));
});
