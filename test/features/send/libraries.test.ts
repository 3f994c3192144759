/** `inTransaction` with the real database libraries. install-libraries.sh installs those for Node, and Debian has Python's. */
import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import { after, before, beforeEach, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { Client } from '../../../worker/index.ts';
import { PYTHON_ENV, pythonFile } from '../../python/python.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { recordEvidence } from '../../support/evidence.ts';
import { sql } from '../../support/own-servers.ts';
import { isCompiled } from '../../support/program.ts';
import { connect, grant } from './shop.ts';

// Compiled tests run in .cache/compiled.
const MANIFEST = resolve(isCompiled ? '..' : '.cache', 'orms/package.json');
const load = createRequire(MANIFEST);
const python = ['python3', '/usr/bin/python3'].find(
  (program) => spawnSync(program, ['-c', 'import asyncpg, psycopg, psycopg2, sqlalchemy']).status === 0,
);
const poolOf = (connectionString) => new (load('pg').Pool)({ connectionString });

/** Each gives its database object, and functions that run a transaction and close it. The shape of some hides their pool. */
const LIBRARIES = {
  'Drizzle on pg': (url) => {
    const db = load('drizzle-orm/node-postgres').drizzle(poolOf(url));
    return { db, transact: (work) => db.transaction(work), close: () => db.$client.end() };
  },
  'Drizzle on postgres.js': (url) => {
    const db = load('drizzle-orm/postgres-js').drizzle(load('postgres').default(url));
    return { db, transact: (work) => db.transaction(work), close: () => db.$client.end() };
  },
  Kysely: (url) => {
    const { Kysely, PostgresDialect, CamelCasePlugin } = load('kysely');
    const db = new Kysely({
      dialect: new PostgresDialect({ pool: poolOf(url) }),
      plugins: [new CamelCasePlugin()],
    });
    return { db, transact: (work) => db.transaction().execute(work), close: () => db.destroy() };
  },
  Prisma: (connectionString) => {
    const { PrismaPg } = load('@prisma/adapter-pg');
    const db = new (prismaClass())({ adapter: new PrismaPg({ connectionString }) });
    return {
      db,
      transact: (work) => db.$transaction(work, { maxWait: 60_000, timeout: 60_000 }),
      close: () => db.$disconnect(),
    };
  },
  TypeORM: async (url) => {
    const db = await new (load('typeorm').DataSource)({ type: 'postgres', url }).initialize();
    return { db, hidesPool: true, transact: (work) => db.transaction(work), close: () => db.destroy() };
  },
  Sequelize: (url) => {
    const db = new (load('sequelize').Sequelize)(url, { logging: false });
    return { db, hidesPool: true, transact: (work) => db.transaction(work), close: () => db.close() };
  },
  'postgres.js': (url) => {
    const db = load('postgres').default(url);
    return { db, transact: (work) => db.begin(work), close: () => db.end() };
  },
};

/** This does what `prisma generate` writes for a schema without models. Prisma's command would download a binary. */
function prismaClass() {
  const compiler = '@prisma/client/runtime/query_compiler_small_bg.postgresql';
  return load('@prisma/client/runtime/client').getPrismaClient({
    previewFeatures: [],
    clientVersion: load('@prisma/client/package.json').version,
    activeProvider: 'postgresql',
    inlineSchema: 'datasource db {\n  provider = "postgresql"\n}',
    runtimeDataModel: { models: {}, enums: {}, types: {} },
    parameterizationSchema: { strings: [], graph: 'AAAA' },
    compilerWasm: {
      importName: './query_compiler_small_bg.js',
      getRuntime: () => load(`${compiler}.js`),
      getQueryCompilerWasmModule: () =>
        WebAssembly.compile(Buffer.from(load(`${compiler}.wasm-base64.js`).wasm, 'base64')),
    },
  });
}

for (const target of postgresqlOnly()) {
  describe("the transactions of an application's library", () => {
    // No engine runs, so whatever was committed stays in the queue.
    const client = new Client({ baseUrl: 'http://engine.invalid', tenant: 'acme', module: 'shop' });
    let store;
    before(async () => {
      store = await target.create();
      await grant(store.url, 'message', 'acme/shop/orders', 'acme/other/orders');
      await grant(store.url, 'job', 'acme/shop/mail', 'acme/other/mail');
    });
    beforeEach(() => sql(store.url, 'DELETE FROM send_queue'));
    after(() => store.drop());

    const queued = async () =>
      (await sql(store.url, 'SELECT body FROM send_queue ORDER BY position')).map(({ body }) =>
        JSON.parse(body),
      );

    it('warns of a connection on which no transaction has begun', async (t) => {
      const warned = t.mock.method(console, 'error', () => {});
      const app = await connect(store.url);
      t.after(() => app.end());
      await client.inTransaction(app).send('orders', 1);
      assert.deepEqual(await queued(), [1]);
      assert.match(
        warned.mock.calls[0].arguments[0],
        /not in a transaction: the work on "orders" is committed/,
      );
    });

    it('queues a list in its order, each item with its options, in a statement for each large chunk', async (t) => {
      const app = await connect(store.url);
      t.after(() => app.end());
      const query = t.mock.method(app, 'query');
      await app.query('BEGIN');
      const bound = client.inTransaction(app);
      await assert.rejects(bound.enqueueMany('mail', [{ input: 1 }, { input: 2, runId: 'r' }]), /item 1/);
      await bound.enqueueMany('mail', []);
      const jobs = Array.from({ length: 5_001 }, (_, input) => ({ input, priority: input % 3 }));
      await bound.enqueueMany('mail', jobs);
      await bound.sendMany('orders', [
        { body: null, idempotencyKey: 'A', headers: { Shop: 'north' } },
        { body: 'b', module: 'other' },
      ]);
      await app.query('COMMIT');
      assert.equal(query.mock.calls.filter((call) => call.arguments[0].includes('sutra_')).length, 3);
      assert.deepEqual(await queued(), [...jobs.map((job) => ({ channel: 'mail', ...job })), null, 'b']);
      assert.deepEqual(
        await sql(
          store.url,
          "SELECT module, headers FROM send_queue WHERE kind = 'message' ORDER BY position",
        ),
        [
          { module: 'shop', headers: { shop: 'north', 'idempotency-key': 'A' } },
          { module: 'other', headers: {} },
        ],
      );
    });

    for (const [name, open] of existsSync(MANIFEST) ? Object.entries(LIBRARIES) : []) {
      it(`follows the commit and the rollback of ${name}, and takes its pool for neither`, async (t) => {
        const warned = t.mock.method(console, 'error', () => {});
        const { db, hidesPool, transact, close } = await open(store.url);
        t.after(close);
        const body = { text: "it's $1 or ?" };
        const work = async (transaction) => {
          await client.inTransaction(transaction).send('orders', body, { headers: { shop: 'north' } });
          await client.inTransaction(transaction, { schema: 'public' }).enqueue('mail', body);
          await client.inTransaction(transaction).sendMany('orders', [{ body }, { body: 2 }]);
          await client
            .inTransaction(transaction, { schema: 'public' })
            .enqueueMany('mail', [{ input: body }]);
        };
        const failing = (transaction) =>
          work(transaction).then(() => Promise.reject(new Error('out of stock')));
        await assert.rejects(transact(failing), /out of stock/);
        await transact(work);
        const job = { channel: 'mail', input: body };
        assert.deepEqual(await queued(), [body, job, body, 2, job]);
        assert.equal(warned.mock.callCount(), 0);
        if (hidesPool) {
          await work(db);
          assert.match(warned.mock.calls[0].arguments[0], /not in a transaction/);
        } else await assert.rejects(work(db), /not a pool/);
        recordEvidence('orms');
      });
    }

    if (python !== undefined) {
      it('does the same in Python with psycopg and SQLAlchemy', async () => {
        const env = { ...PYTHON_ENV, DATABASE_URL: store.url };
        const { stderr } = await promisify(execFile)(python, [pythonFile('transaction_cases.py')], { env });
        assert.match(stderr, /^Ran 7 tests .*\n\nOK$/m);
        recordEvidence('python-orms');
      });
    }
  });
}
