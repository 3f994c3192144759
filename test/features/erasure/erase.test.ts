import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { afterEach, describe, it } from 'node:test';
import {
  fieldsWithValue,
  mentionOfAny,
  personPrintOf,
  printsOf,
} from '../../../engine/intake/erasure/mentions.ts';
import { ALL_TABLES, OWNED_TABLES } from '../../../engine/store/catalogue/selections.ts';
import { rekey } from '../../../engine/store/encryption/rekey.ts';
import { printOf } from '../../../engine/store/erasure/instance-keys.ts';
import { silentLog } from '../../../engine/telemetry/observe.ts';
import { Canary, columnsWithCanary } from '../../engine/store/encryption/canary.ts';
import { sutra } from '../../support/command.ts';
import { anyDatabase, postgresqlOnly, testDatabases } from '../../support/database.ts';
import { keyList, keysEnv } from '../../support/encryption.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { principalWith, startSecured } from '../../support/principals.ts';
import {
  deployCalls,
  ok,
  report,
  rows,
  shop,
  start,
  storePerson,
  sweeper,
  tableNames,
  tablesWith,
} from './people.ts';

const JANE = 'jane-4111@example.com';
const JOHN = 'john-5222@example.com';

const subject = (value: string, more = {}) => ({ keyId: 'acme', subjectName: 'customerId', value, ...more });
const eraseSubject = (engine, value, more = {}) =>
  ok(engine, 'POST', '/admin/subjects/erase', subject(value, more));
const kinds = (messages) => messages.map(({ kind }) => kind).sort();

/** Engines on one new database, which goes after the test. */
function engines(target) {
  let created;
  const running = [];
  const stop = () => Promise.all(running.splice(0).map((engine) => engine.stop()));
  afterEach(async () => {
    await stop();
    await created?.drop();
    created = undefined;
  });
  const open = async (env = {}, begin = (options) => TestEngine.start(options)) => {
    created ??= await target.createInProcess();
    running.push(await begin({ database: await created.open(), env }));
    return running.at(-1);
  };
  return { open, stop, database: () => created.open() };
}

for (const target of testDatabases()) {
  describe(`erasure on ${target.name}`, () => {
    const { open } = engines(target);

    const orders = {
      'last first': async (ids, erase) => {
        for (const id of ids.toReversed()) await erase(id);
      },
      'at once': (ids, erase) => Promise.all(ids.map(erase)),
    };
    for (const [order, eraseAll] of Object.entries(orders)) {
      it(`leaves no key of an erased instance in another erasure's list, when they go ${order}`, async () => {
        const engine = await open();
        await engine.deploy(shop('acme'));
        await deployCalls(engine);
        const jane = await storePerson(engine, JANE, 'r-1');
        await eraseAll(jane.ids, (id) => ok(engine, 'POST', `/admin/instances/${id}/erase`, {}));
        assert.deepEqual(await tablesWith(engine, JANE), []);
      });
    }

    it('knows what to do with every table', async () => {
      const engine = await open();
      const kept = ALL_TABLES.filter(({ owned }) => owned === undefined).map(({ name }) => name);
      const message = 'give each table a row in engine/store/catalogue/tables.ts';
      assert.deepEqual(ALL_TABLES.map(({ name }) => name).sort(), (await tableNames(engine)).sort(), message);
      const owned = await rows(
        engine,
        `information_schema.columns WHERE table_schema = 'public' AND column_name = 'instance_id'`,
      );
      const keptOwned = owned.map((row) => row.table_name).filter((name) => kept.includes(name));
      assert.deepEqual(keptOwned.sort(), ['camunda_key', 'erased_key', 'operation_item', 'skipped_start']);
    });

    for (const isEncrypted of [false, true]) {
      it(`leaves no trace of ${isEncrypted ? 'a person, with' : 'their instances, without'} encryption`, async () => {
        const engine = await open(isEncrypted ? keysEnv('k1') : {});
        await engine.deploy(shop('acme'));
        await deployCalls(engine);
        const john = await storePerson(engine, JOHN, 'r-2');
        const jane = await storePerson(engine, JANE, 'r-1');
        const before = await tablesWith(engine, JANE, ...jane.ids);
        assert.deepEqual(
          OWNED_TABLES.map(({ name }) => name)
            .filter((name) => !before.includes(name))
            .sort(),
          [
            'ended_user_task',
            'history_end',
            'outbox',
            'receipt',
            'run',
            'run_step',
            'set_aside',
            'start_request',
            'sticky_instance',
            'worker_query',
          ],
        );
        const ofJohn = await tablesWith(engine, JOHN, ...john.ids);
        const erase = async (dryRun: boolean) => {
          if (isEncrypted) return [await eraseSubject(engine, JANE, { dryRun })];
          const answers = [];
          for (const id of jane.ids)
            answers.push(await ok(engine, 'POST', `/admin/instances/${id}/erase`, { dryRun }));
          return answers;
        };

        const dry = await erase(true);
        assert.deepEqual(await tablesWith(engine, JANE, ...jane.ids), before);
        const done = await erase(false);
        // A message that has gone with an earlier instance is no longer there to be mentioned.
        const isLeftFor =
          (index) =>
          ({ id }) =>
            !done.slice(0, index).some(({ messages }) => messages.some((gone) => gone.id === id));
        const erasedCount = isEncrypted && { erasedCount: 4 };
        assert.deepEqual(
          done.map(({ kept: _, operationId: _id, ...answer }) => answer),
          dry.map(
            (
              { kept: _, operationId: _id, instances: _preview, keptInstances: _spared, ...answer },
              index,
            ) => ({
              ...answer,
              mentions: answer.mentions.filter(isLeftFor(index)),
              erased: true,
              ...erasedCount,
            }),
          ),
        );
        assert.deepEqual(kinds(done.flatMap(({ messages }) => messages)), [
          'buffered-message',
          'dead-letter',
        ]);
        if (isEncrypted) assert.deepEqual([done[0].matched, done[0].instanceIds], [4, jane.ids]);

        for (const task of [jane.held, jane.once]) {
          for (const [verb, fields] of [
            ['complete', { result: { JANE } }],
            ['failure', { errorMessage: JANE }],
          ])
            assert.equal(
              (await report(engine, task, verb, fields)).body.code,
              'SUTRA.EXTERNAL_TASK.WITHDRAWN',
            );
        }
        for (const repeat of [jane.order, jane.early])
          assert.equal((await repeat()).body.code, 'SUTRA.INBOUND.CONTENT_NOT_COMPARED');
        assert.deepEqual(await tablesWith(engine, JANE), []);
        assert.deepEqual(await tablesWith(engine, ...jane.ids), [
          'audit_entry',
          'erased_key',
          ...(isEncrypted ? [] : ['operation']),
          'operation_item',
          'receipt',
        ]);
        assert.ok(!engine.log.lines.join().includes(JANE));
        for (const { operationId } of done)
          await ok(engine, 'POST', `/sutra/operations/${operationId}/cancel`);
        assert.equal((await engine.post(`/admin/instances/${jane.busy}/erase`, {})).status, 404);

        assert.deepEqual(await tablesWith(engine, JOHN, ...john.ids), ofJohn);
        assert.equal((await john.order()).body, JOHN);
        assert.equal((await engine.complete(john.held, {})).status, 200);

        await engine.engine.database.knex.raw(`UPDATE operation SET updated_at = now() - interval '8 days'`);
        for (let count = 0; count < 2; count += 1)
          await sweeper(engine, { SUTRA_INBOX_RETENTION: 'PT0.001S' }).sweep();
        assert.deepEqual(await tablesWith(engine, ...jane.ids), ['audit_entry']);
      });
    }
  });
}

for (const target of anyDatabase()) {
  describe(`erasing a person on ${target.name}`, () => {
    const { open, stop, database } = engines(target);

    it('needs a key and all fields, and finds instances from before the key and after its rotation', async () => {
      let engine = await open();
      await engine.deploy(shop('acme'));
      const ids = [await start(engine, 'plain', { customerId: 42 })];
      assert.equal((await engine.post('/admin/subjects/erase', subject('42'))).status, 412);
      for (const field of ['keyId', 'subjectName', 'value'])
        assert.equal(
          (await engine.post('/admin/subjects/erase', subject('42', { [field]: undefined }))).status,
          400,
        );
      await stop();
      engine = await open(keysEnv('k1'));
      ids.push(await start(engine, 'plain', { customerId: '42' }));
      assert.deepEqual((await eraseSubject(engine, '42', { dryRun: true })).instanceIds, ids);
      await stop();
      const opened = await database();
      await rekey(opened, {
        keys: keyList('k2', 'k1'),
        isDecrypting: false,
        onProgress: () => {},
        log: silentLog,
      });
      await opened.close();
      assert.deepEqual((await eraseSubject(await open(keysEnv('k2')), '42')).instanceIds, ids);
    });

    it('finds an earlier value, a migrated instance, and what outlives the row of an instance', async () => {
      const retention = { SUTRA_INSTANCE_RETENTION: 'PT0S', SUTRA_HISTORY_RETENTION: 'P1D' };
      const engine = await open({ ...keysEnv('k1'), ...retention });
      const first = await engine.deploy(shop('acme'));
      const gone = await start(engine, 'plain', { customerId: JANE });
      await engine.complete(await engine.fetchTask('work'), {});
      await engine.post('/acme/orders', { customerId: JANE }, { 'idempotency-key': JANE });
      const changed = await start(engine, 'plain', { customerId: JANE });
      await ok(engine, 'POST', `/sutra/instances/${changed}/variables`, { variables: { customerId: JOHN } });
      const deploymentId = await engine.deploy(shop('acme', '2'));
      await ok(engine, 'POST', `/admin/instances/${changed}/migrate`, { deploymentId });
      const matched = async (value, more = {}) =>
        (await eraseSubject(engine, value, { dryRun: true, includeShared: true, ...more })).matched;
      assert.deepEqual(
        [
          await matched(JOHN, { deploymentId }),
          await matched(JANE, { deploymentId }),
          await matched(JANE, { deploymentId: first }),
        ],
        [1, 0, 3],
      );

      await sweeper(engine, { ...retention, SUTRA_INBOX_RETENTION: 'PT0.001S' }).sweep();
      assert.equal(await matched(JANE), 3);
      await ok(engine, 'POST', `/admin/instances/${gone}/erase`, {});
      assert.equal((await engine.get(`/sutra/instances/${gone}/history`)).status, 404);
      await sweeper(engine, { SUTRA_INSTANCE_RETENTION: 'PT0S', SUTRA_INBOX_RETENTION: 'PT0.001S' }).sweep();
      assert.deepEqual((await eraseSubject(engine, JANE, { includeShared: true })).instanceIds, [changed]);
      assert.deepEqual(await rows(engine, 'instance_subject'), []);
    });

    it("erases the messages and operations that name the person, and only reports those that may be another's, also by the command", async () => {
      const engine = await open(keysEnv('k1'));
      await engine.deploy(shop('acme'));
      const letter = async (body) => (await engine.post('/acme/strict', body)).body.attributes.deadLetterId;
      const [named, broken, amount] = [
        await letter({ customerId: 42 }),
        await letter('{"customerId": "42",'),
        await letter({ amount: 42 }),
      ];
      await letter({ customerId: 421 });
      const own = await start(engine, 'plain', { customerId: 42 });
      const other = await start(engine, 'plain', { customerId: 7 });
      const { id } = await ok(engine, 'POST', '/sutra/operations', {
        action: 'cancel',
        filter: { variable: 'customerId', value: '42' },
      });
      await eventually(
        async () => (await ok(engine, 'GET', `/sutra/operations/${id}`)).state === 'done',
        'the operation ends',
      );
      const erase = (...args) => sutra(['instance', 'erase', ...args, '--url', engine.url]);
      const person = ['--subject', 'customerId=42', '--tenant', 'acme'];
      const [dry, byId, both] = await Promise.all([
        erase(...person, '--dry-run'),
        erase(other),
        erase(own, ...person),
      ]);
      assert.deepEqual(dry.stdout.trimEnd().split('\n'), [
        `would erase instance ${own} (plain, terminated)`,
        `would erase dead-letter ${named}`,
        `would erase dead-letter ${broken}`,
        `would erase operation ${id}`,
        `kept dead-letter ${amount}: it has the same text, but may be somebody else's`,
        '  found in dead_letter.body',
        `  to remove it: sutra dead-letter discard ${amount}`,
      ]);
      assert.deepEqual([byId.code, byId.stdout], [0, `erased instance ${other}\n`]);
      assert.deepEqual(
        [both.code, /give an id, or --subject and --tenant; not both/.test(both.stderr)],
        [2, true],
      );
      const { messages, mentions } = JSON.parse((await erase(...person, '--json')).stdout);
      assert.deepEqual(await rows(engine, 'instance'), []);
      assert.deepEqual(
        [messages.map((row) => row.id), mentions],
        [[named, broken, id], [{ kind: 'dead-letter', id: amount }]],
      );
      assert.deepEqual(await tablesWith(engine, named, broken), ['audit_entry']);
      assert.equal((await rows(engine, 'dead_letter')).length, 2);
    });

    it('keeps to the tenant, leaves runs alone, and is audited without the value', async () => {
      const admin = await open(keysEnv('k1'), startSecured);
      const [deploymentId, ofZeta] = [await admin.deploy(shop('acme')), await admin.deploy(shop('zeta'))];
      const [own, other] = [
        await start(admin, 'plain', { customerId: JANE }),
        await start(admin, 'plain', { customerId: JANE }, 'zeta'),
      ];
      await admin.post('/zeta/strict', { customerId: JANE });
      const caller = await principalWith(admin, [{ role: 'admin', tenant: 'acme', module: 'shop' }]);
      const statusOf = async (more) =>
        (await caller.post('/admin/subjects/erase', subject(JANE, more))).status;
      assert.deepEqual(
        [await statusOf({}), await statusOf({ keyId: 'zeta', deploymentId: ofZeta })],
        [403, 403],
      );
      assert.equal((await caller.post(`/admin/instances/${other}/erase`, {})).status, 404);
      assert.equal(
        (await admin.post('/admin/subjects/erase', subject(JANE, { deploymentId: ofZeta }))).status,
        404,
      );
      assert.deepEqual((await eraseSubject(caller, JANE, { deploymentId, dryRun: true })).instanceIds, [own]);

      const { instanceIds, messages } = await eraseSubject(admin, JANE);
      assert.deepEqual([instanceIds, messages], [[own], []]);
      assert.equal((await admin.instance(other)).variables.customerId, JANE);
      const [entry] = (await ok(admin, 'GET', '/admin/audit?tenant=acme&limit=1')).entries;
      assert.deepEqual(
        [entry.status, entry.detail],
        [200, { event: 'SUBJECT_ERASED', subjectName: 'customerId', instanceIds: [own], messages: [] }],
      );
      assert.deepEqual(await tablesWith(admin, JANE), []);

      const { id: runId } = await ok(admin, 'POST', '/sutra/runs', {
        tenant: 'acme',
        module: 'jobs',
        name: 'mail',
      });
      await ok(admin, 'POST', `/sutra/runs/${runId}/steps`, { channel: 'mail', input: {} });
      for (const id of [runId, randomUUID()])
        assert.equal((await admin.post(`/admin/instances/${id}/erase`, {})).status, 404);
      assert.equal((await admin.fetchTask('mail')).instanceId, runId);
    });

    it('takes every kind of payload with its instance, a poisoned delivery too', async () => {
      const engine = await open();
      await new Canary().store(engine);
      for (const { id } of await rows(engine, 'instance'))
        await ok(engine, 'POST', `/admin/instances/${id}/erase`, {});
      const tables = (await columnsWithCanary(engine.engine.database)).map((column) => column.split('.')[0]);
      // No instance has these.
      assert.deepEqual([...new Set(tables)], ['buffered_message', 'data_record', 'dead_letter']);
    });

    it('refuses a subject key that is never stored', async () => {
      const text =
        'variables: { id: { subject-key: true, transient: true } }\nsteps: [{ wait: { timer: PT1S } }]';
      const files = [
        { path: 'flows/a.yaml', text },
        { path: 'package.yaml', text: shop('acme')['package.yaml'] },
      ];
      const { body } = await (await open()).post('/admin/deployments', { files });
      assert.match(JSON.stringify(body), /transient, so it is never stored and cannot be a subject key/);
    });
  });
}

for (const target of postgresqlOnly()) {
  describe('erasure beside another replica', () => {
    const { open } = engines(target);

    it('is not undone by cached rows, nor by reports that race with it', async () => {
      const [one, two] = [await open(), await open()];
      await one.deploy(shop('acme'));
      for (let round = 0; round < 12; round += 1) {
        const id = await start(one, 'plain', { customerId: JANE });
        const task = await one.fetchTask('work');
        const erased = ok(two, 'POST', `/admin/instances/${id}/erase`, {});
        if (round === 0) await erased;
        await Promise.all(Array.from({ length: round }, () => two.get(`/sutra/instances/${id}`)));
        const { status } = await (round % 2 === 0
          ? one.complete(task, { JANE }, { completionId: JANE })
          : report(one, task, 'failure', { errorMessage: JANE, retries: 0 }));
        assert.ok([200, 404, 409, 410].includes(status), String(status));
        await erased;
      }
      assert.deepEqual(await tablesWith(one, JANE), []);
    });
  });
}

it('a text mentions a long value anywhere and a short one as a word, however it is escaped', () => {
  const cases = [
    [JANE, `{"to":"${JANE}"}`, true],
    [JANE, `to=${encodeURIComponent(JANE)}&a=1`, true],
    [JANE, JSON.stringify(`Dear\n${JANE}.`), true],
    [JANE, `mary.${JANE}`, true],
    [JANE, `${JANE}.au`, true],
    [JANE, `mary${JANE}`, true],
    ['Zoë (O"Neil) & Co', String.raw`"Zo\u00eb (O\"Neil) & Co"`, true],
    ['Zoë (O"Neil) & Co', '<a>Zoë (O"Neil) &amp; Co</a>', true],
    ['42', '"customerId": 421', false],
  ];
  for (const [value, text, expected] of cases)
    assert.equal(mentionOfAny(printsOf(value))(text), expected, text);
  const texts = [JANE, `to ${JANE}.`, `mary${JANE}`, JOHN];
  assert.deepEqual(texts.map(mentionOfAny([printOf(JANE)])), [true, true, true, false]);
});

it('only a field of that name with the whole value names a person', () => {
  const cases = {
    all: ['{"customerId": 42}', '{"a":{"customerId" : "42"}}', '{"customerId": "42",'],
    some: ['[{"customerId":42},{"customerId": 43}]'],
    none: [
      '{"amount":42}',
      '{"customerId":42.5}',
      '{"customerId":"42/B"}',
      '{"my_customerId":42}',
      '{"customerId":42',
      JSON.stringify({ note: '{"customerId":42}' }),
    ],
  };
  for (const [expected, texts] of Object.entries(cases))
    for (const text of texts)
      assert.equal(fieldsWithValue(personPrintOf('customerId', '42'))(text), expected, text);
});
