/**
 * An engine with a small heap, and the input that used to end it. The heap is 160 MB instead of the documented 512, with
 * sizes to match, so that the tests are quick. The limits are strict, except in the last tests.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { after, before, describe, it } from 'node:test';
import pg from 'pg';
import { DEPLOY_ANYWAY } from '../../support/accept.ts';
import { anyDatabase } from '../../support/database.ts';
import { EngineProcess, freePort } from '../../support/engine-process.ts';
import { eventually } from '../../support/eventually.ts';
import { flows, packageFiles, start as startOn } from '../../support/packages.ts';

const MIB = 2 ** 20;
const files = {
  'package.yaml': "labels: { tenant: default, module: shop, version: '1' }",
  'channels.yaml': `channels:
  - { name: orders, transport: http, bind: 'POST /orders', ack-mode: on-persist }
  - { name: jobs, transport: http, bind: 'POST /jobs', ack-mode: on-complete }
  - { name: work, transport: pull }
  - { name: idle, transport: pull }`,
  'flows/order.yaml': 'steps:\n  - start: orders\n    variable: order\n  - call: idle\n    input: { a: 1 }',
  'flows/held.yaml': 'steps:\n  - start: jobs\n    variable: order\n  - call: work\n    input: { a: 1 }',
  'flows/job.yaml': 'steps:\n  - call: work\n    input: { a: 1 }\n    output: result',
};
const group = '<q:alias name="group" expression="payload.group" multi="true"/>';
const wideFiles = packageFiles({
  channels: ['join', 'go', 'read']
    .map((name) => `  - { name: ${name}, transport: http, bind: 'POST /${name}', ack-mode: on-persist }`)
    .join('\n'),
  definitions: '<dataStore id="ds" name="stock"/>',
  processes: {
    member: `${startOn('join', group)}
      <receiveTask id="wait"><extensionElements><q:source channel="go" name="go"/>${group}</extensionElements></receiveTask>
      <endEvent id="end"/>${flows('start -> wait', 'wait -> end')}`,
    reader: `${startOn('read')}
      <dataStoreReference id="r" name="r" dataStoreRef="ds"><extensionElements><q:store key="=string(payload.keys[loopCounter])"/></extensionElements></dataStoreReference>
      <task id="t">
        <ioSpecification><dataInput id="in" name="record"/><inputSet/><outputSet/></ioSpecification>
        <dataInputAssociation><sourceRef>r</sourceRef><targetRef>in</targetRef></dataInputAssociation>
        <multiInstanceLoopCharacteristics><loopCardinality>=count(payload.keys)</loopCardinality></multiInstanceLoopCharacteristics>
      </task>
      <endEvent id="end"/>${flows('start -> t', 't -> end')}`,
  },
});
const TOO_LARGE = [413, 'SUTRA.INTAKE.TURN_TOO_LARGE'];
const range = (count: number) => Array.from({ length: count }, (_, n) => n);
const list = (count: number, item: string) => `[${Array.from({ length: count }, () => item).join(',')}]`;
/** 19 MB in the heap: seven of them end the engine. */
const largeOrder = (n: number) => `{"order":[${n},${list(300_000, '{}')}]}`;

for (const target of anyDatabase()) {
  describe(`an engine with a small heap on ${target.name}`, () => {
    let store, engine: EngineProcess;
    let storedId = '';

    const start = async (heapMb: number, isStrict = true) => {
      const env = {
        SUTRA_LIMITS_STRICT: String(isStrict),
        SUTRA_HISTORY_MAX_PAYLOAD_BYTES: String(MIB),
        NODE_OPTIONS: `--max-old-space-size=${heapMb}`,
        SUTRA_COMPAT_CAMUNDA7: 'true',
        SUTRA_COMPAT_CAMUNDA8: 'true',
        SUTRA_HTTP_MAX_HOLD: 'PT4M',
        SUTRA_EXTERNAL_TASK_MAX_ASYNC_RESPONSE_TIMEOUT: 'PT4M',
      };
      engine = new EngineProcess(await freePort(), { ...store.env, ...env });
      await engine.start();
    };
    const call = async (path: string, body?: unknown, type = 'application/json', method = 'POST') => {
      const text = typeof body === 'string' ? body : JSON.stringify(body);
      const init = body === undefined ? {} : { method, headers: { 'content-type': type }, body: text };
      const response = await fetch(engine.url + path, init).catch(() => assert.fail(engine.errors));
      return { status: response.status, json: response.status === 204 ? null : await response.json() };
    };
    const startJob = async (variables = {}) =>
      (await call('/sutra/processes/job/start', { variables })).json.instanceId;
    const fetchWork = async (maxTasks: number, channel = 'work') => {
      const request = { workerId: 'w', channels: [channel], maxTasks, lockDuration: 'PT10M' };
      return (await call('/sutra/external-tasks/fetch-and-lock', request)).json.tasks;
    };
    const complete = (task, result: unknown = 1) =>
      call(`/sutra/external-tasks/${task.id}/complete`, { workerId: 'w', result });
    /** Each has another text: equal values are stored once. */
    const write = (id: string, n: number, bytes: number) =>
      call(`/sutra/instances/${id}/variables`, { variables: { [`v${n}`]: String(n).padEnd(bytes, 'x') } });

    before(async () => {
      store = await target.create();
      await start(2_048);
      for (const each of [files, wideFiles]) {
        await call('/admin/deployments', {
          files: Object.entries(each).map(([path, text]) => ({ path, text })),
        });
      }
      storedId = await startJob();
      for (let n = 0; n < 7; n += 1) assert.equal((await write(storedId, n, 9 * MIB)).status, 200);
      await engine.kill('SIGTERM');
      await start(160);
    });
    after(async () => {
      await engine.kill();
      await store.drop();
    });

    it('shows and finishes an instance that was stored at twice its limit', async () => {
      const { json } = await call(`/sutra/instances/${storedId}`);
      assert.deepEqual(
        Object.values(json.variables).map((text) => [text[0], text.length]),
        '0123456'.split('').map((first) => [first, 9 * MIB]),
      );
      assert.equal((await complete((await fetchWork(1))[0])).status, 200);
      assert.equal((await call('/sutra/instances?status=completed')).json.instances[0].id, storedId);
    });

    it('refuses JSON whose values would not fit', async () => {
      for (const body of [list(1_700_000, '1e999'), list(3_400_000, '{}')]) {
        const { status, json } = await call('/orders', body);
        assert.deepEqual([status, json.code], [413, 'SUTRA.CODEC.TOO_MANY_VALUES']);
      }
      assert.equal(
        (await call('/orders', '['.repeat(5e6) + ']'.repeat(5e6))).json.code,
        'SUTRA.CODEC.TOO_DEEP',
      );
    });

    it('refuses JSON with very many different keys, and takes as many equal ones', async () => {
      const objects = (key) => JSON.stringify(range(60_000).map((n) => ({ [key(n)]: 1 })));
      const { status, json } = await call(
        '/orders',
        objects((n) => `k${n}`),
      );
      assert.deepEqual([status, json.code], [413, 'SUTRA.CODEC.TOO_MANY_VALUES']);
      assert.match(json.detail, /different keys/);
      assert.equal(
        (
          await call(
            '/orders',
            objects((n) => `k:${n % 100}`),
          )
        ).status,
        202,
      );
    });

    it('takes a YAML body of 25,000 keys, and finds a duplicate among them', async () => {
      const body = Array.from({ length: 25_000 }, (_, n) => `k${n}: 1\n`).join('');
      assert.equal((await call('/orders', body, 'application/yaml')).status, 202);
      assert.match((await call('/orders', `${body}k7: 2`, 'application/yaml')).json.detail, /occurs twice/);
    });

    it('takes 6 MB of base64 from a worker of either API', async () => {
      const base64 = Buffer.alloc(4.5 * MIB, 7).toString('base64');
      await Promise.all([startJob(), startJob()]);
      const [one, other] = await fetchWork(2);
      const variables = { label: { type: 'Bytes', value: base64 } };
      assert.equal(
        (await call(`/sutra/external-tasks/${one.id}/complete`, { workerId: 'w', resultBase64: base64 }))
          .status,
        200,
      );
      assert.equal(
        (await call(`/engine-rest/external-task/${other.id}/complete`, { workerId: 'w', variables })).status,
        204,
      );
    });

    it('refuses the write that takes an instance over its limit', async () => {
      const { instanceId } = (await call('/orders', {})).json;
      const statuses = [];
      for (let n = 0; n < 4; n += 1) statuses.push((await write(instanceId, n, 9 * MIB)).status);
      assert.deepEqual(statuses, [200, 200, 200, 413]);
    });

    it('splits a batch that reads many large records, and refuses one turn that reads too many', async () => {
      // 13 MB each in the heap.
      for (const n of range(14)) {
        const body = `{"value":[${n},${list(200_000, '{}')}]}`;
        const path = `/admin/data-stores/stock/records/${n}?tenant=test`;
        assert.equal((await call(path, body, 'application/json', 'PUT')).status, 200);
      }
      const read = (n: number) =>
        eventually(async () => (await call('/read', { keys: [n] })).json.instanceId, 'a start', 120_000);
      for (const id of await Promise.all(range(14).map(read)))
        assert.equal((await call(`/sutra/instances/${id}`)).json.status, 'completed');
      const { status, json } = await call('/read', { keys: range(14) });
      assert.deepEqual([status, json.code], TOO_LARGE);
    });

    it('refuses a message whose receivers do not fit together, and changes none of them', async () => {
      const ids = [];
      for (const n of range(6)) {
        ids.push(
          (await call('/join', `{"group":"large","a":[${n},${list(300_000, '{}')}]}`)).json.instanceId,
        );
      }
      const { status, json } = await call('/go', { group: 'large' });
      assert.deepEqual([status, json.code], TOO_LARGE);
      const message = { messageName: 'go', all: true, resultEnabled: true };
      const processVariables = { text: { value: 'x'.repeat(6 * MIB) } };
      const shown = await call('/engine-rest/message', {
        ...message,
        processVariables,
        variablesInResultEnabled: true,
      });
      assert.equal(shown.status, 400);
      assert.match(shown.json.message, /without variablesInResultEnabled/);
      assert.equal((await call('/engine-rest/message', message)).json.length, ids.length);
    });

    it('refuses a message that is too large for all its receivers to keep', async () => {
      await Promise.all(range(50).map(() => call('/join', { group: 'many' })));
      const { status, json } = await call('/go', { group: 'many', text: 'x'.repeat(4 * MIB) });
      assert.deepEqual([status, json.code], TOO_LARGE);
      assert.equal((await call('/go', { group: 'many' })).status, 202);
    });

    it('shows an instance whose snapshot is long', async () => {
      const variables = Object.fromEntries(range(100).map((n) => [`v${n}`, 'x'.repeat(4_000)]));
      const { instanceId } = (await call('/orders', {})).json;
      await call(`/sutra/instances/${instanceId}/variables`, { variables });
      assert.deepEqual((await call(`/sutra/instances/${instanceId}`)).json.variables, {
        order: {},
        ...variables,
      });
    });

    it('refuses a body while unfinished ones fill the room, and takes it when they are gone', async () => {
      const head = `POST /orders HTTP/1.1\r\nhost: a\r\ncontent-length: ${10 * MIB}\r\n\r\n`;
      const part = Buffer.alloc(9 * MIB, ' ');
      const sockets = range(20).map(() => connect(Number(new URL(engine.url).port), '127.0.0.1'));
      for (const socket of sockets) {
        socket.on('error', () => undefined).write(head);
        socket.write(part);
      }
      const [answer] = await Promise.any(sockets.map((socket) => once(socket, 'data')));
      assert.match(String(answer), /^HTTP\/1.1 429 .*SUTRA.INTAKE.CAPACITY/s);
      assert.equal((await call('/orders', { text: 'x'.repeat(60_000) })).status, 202);
      for (const socket of sockets) socket.destroy();
      const large = { text: 'x'.repeat(9 * MIB) };
      await eventually(async () => (await call('/orders', large)).json.instanceId, 'room for a body');
    });

    for (const [api, path, bodyOf] of [
      ['a channel', '/jobs', largeOrder],
      [
        'Camunda 8',
        '/v2/process-instances',
        (n: number) =>
          `{"processDefinitionId":"job","awaitCompletion":true,"fetchVariables":["none"],"variables":${largeOrder(n)}}`,
      ],
    ] as const) {
      it(`holds many large requests to ${api} until their instances end, and takes the workers' results meanwhile`, async () => {
        const answers = [];
        const tasks = [];
        for (const n of range(8)) {
          answers.push(call(path, bodyOf(n)));
          tasks.push(await eventually(async () => (await fetchWork(1))[0], 'a task', 60_000));
        }
        for (const task of tasks) assert.equal((await complete(task, 'x'.repeat(MIB))).status, 200);
        for (const { status, json } of await Promise.all(answers)) assert.equal(status, 200, json.detail);
      });
    }

    if (target.name !== 'embedded') {
      it('decodes no more large bodies while the database stalls', async () => {
        const blocker = new pg.Client(store.url);
        await blocker.connect();
        await blocker.query('BEGIN; LOCK TABLE instance IN EXCLUSIVE MODE');
        const start = (n: number) => async () => (await call('/orders', largeOrder(n))).json.instanceId;
        const ids = Promise.all(range(10).map((n) => eventually(start(n), 'a start', 120_000)));
        await Promise.race([ids, blocker.query('SELECT pg_sleep(6)')]).finally(() => blocker.end());
        assert.equal(new Set(await ids).size, 10);
      });
    }

    if (target.name !== 'embedded') {
      it('holds no large instances that it shows while the database stalls', async () => {
        const start = (n: number) => async () => (await call('/orders', largeOrder(n))).json.instanceId;
        const ids = await Promise.all(range(10).map((n) => eventually(start(n), 'a start', 120_000)));
        const blocker = new pg.Client(store.url);
        await blocker.connect();
        await blocker.query('BEGIN; LOCK TABLE deployment IN ACCESS EXCLUSIVE MODE');
        const shown = Promise.all(ids.map(async (id) => (await call(`/sutra/instances/${id}`)).status));
        await Promise.race([shown, blocker.query('SELECT pg_sleep(6)')]).finally(() => blocker.end());
        assert.deepEqual(new Set(await shown), new Set([200]));
      });
    }

    it('takes, shows and continues many large instances at once', async () => {
      const bodies = range(12).map((n) => `{"variables":${largeOrder(n)}}`);
      const ids = await Promise.all(
        bodies.map((body) =>
          eventually(
            async () => (await call('/sutra/processes/job/start', body)).json.instanceId,
            'a start',
            120_000,
          ),
        ),
      );
      const shown = await Promise.all(
        ids.map(async (id) => {
          const { json } = await call(`/sutra/instances/${id}`);
          return json.variables?.order[0] ?? json;
        }),
      );
      assert.deepEqual(shown, [...bodies.keys()]);
      const answers = await Promise.all((await fetchWork(12)).map((task) => complete(task)));
      assert.deepEqual(
        answers.map(({ status }) => status),
        bodies.map(() => 200),
      );
    });

    describe('and the default limits', () => {
      const deploy = (more) =>
        call(DEPLOY_ANYWAY, {
          files: Object.entries({
            'package.yaml': "labels: { tenant: big, module: big, version: '1' }",
            ...more,
          }).map(([path, text]) => ({ path, text })),
        });
      before(async () => {
        await engine.kill();
        await start(160, false);
        // The tests below must get their own tasks.
        const request = { workerId: 'w', channels: ['work'], maxTasks: 100, lockDuration: 'PT10M' };
        await call('/sutra/external-tasks/fetch-and-lock', { asyncResponseTimeout: 'PT0S', ...request });
      });

      it('takes and shows JSON that fits, and refuses JSON that does not', async () => {
        const prices = JSON.stringify(Object.fromEntries(range(150_000).map((n) => [`p${n}`, 1])));
        for (const body of [prices, list(930_000, '{}')]) {
          const { instanceId } = (await call('/orders', body)).json;
          assert.equal(
            JSON.stringify((await call(`/sutra/instances/${instanceId}`)).json.variables.order),
            body,
          );
        }
        const ownKeys = JSON.stringify(range(500_000).map((n) => ({ [`k${n}`]: 1 })));
        for (const body of [list(1_700_000, '1e999'), list(3_400_000, '{}'), list(1e6, '{"30":1}'), ownKeys])
          assert.equal((await call('/orders', body)).json.code, 'SUTRA.CODEC.TOO_MANY_VALUES');
      });

      it('lets an instance grow beyond its strict limit, and refuses what does not fit beside it', async () => {
        const id = await startJob();
        const statuses = [];
        for (const n of range(7)) statuses.push((await write(id, n, 9 * MIB)).status);
        assert.deepEqual(statuses, [...range(6).map(() => 200), 413]);
        const more = `{"variables":{"more":${list(560_000, '{}')}}}`;
        assert.equal((await call(`/sutra/instances/${id}/variables`, more)).status, 413);
        assert.equal(Object.keys((await call(`/sutra/instances/${id}`)).json.variables).length, 6);
        assert.equal(
          Object.keys((await call(`/engine-rest/process-instance/${id}/variables`)).json).length,
          6,
        );
        assert.equal((await complete((await fetchWork(1))[0])).status, 200);
      });

      it("takes a worker's result that fits twice", async () => {
        await startJob();
        const [task] = await fetchWork(1);
        const send = (count) =>
          call(`/sutra/external-tasks/${task.id}/complete`, `{"workerId":"w","result":${list(count, '{}')}}`);
        assert.deepEqual([(await send(930_000)).status, (await send(560_000)).status], [413, 200]);
      });

      it('gives a message to receivers that exceed the strict limit together', async () => {
        await Promise.all(range(13).map(() => call('/join', { group: 'half' })));
        assert.equal((await call('/go', { group: 'half', text: 'x'.repeat(4 * MIB) })).status, 202);
      });

      it('shows a history of over 8 MiB on one page', async () => {
        const steps = range(11).map((n) => `{ id: s${n}, call: long, input: { a: 1 }, output: result }`);
        const flow = `audit: true\nsteps: [${steps.join()}]`;
        await deploy({
          'channels.yaml': 'channels: [{ name: long, transport: pull }]',
          'flows/long.yaml': flow,
        });
        const { instanceId } = (await call('/sutra/processes/long/start', {})).json;
        for (const n of range(11))
          await complete((await fetchWork(1, 'long'))[0], String(n).padEnd(1e6, 'x'));
        for (const order of ['oldest', 'newest']) {
          const { json } = await call(`/sutra/instances/${instanceId}/history?order=${order}`);
          assert.deepEqual([json.nextCursor, JSON.stringify(json).match(/"\d+xxx/g).length], [null, 11]);
        }
      });

      it('takes large requests of several kinds in turn, each beside the garbage of the last', async () => {
        const [{ id }] = (await call('/sutra/instances?processId=long')).json.instances;
        const showHistory = async () => (await call(`/sutra/instances/${id}/history`)).status;
        const sendResult = async () => {
          await startJob();
          const [task] = await fetchWork(1);
          const body = `{"workerId":"w","result":${list(560_000, '{}')}}`;
          return (await call(`/sutra/external-tasks/${task.id}/complete`, body)).status;
        };
        for (const group of ['first', 'second', 'third']) {
          await Promise.all(range(13).map(() => call('/join', { group })));
          assert.deepEqual([await sendResult(), await showHistory(), await sendResult()], [200, 200, 200]);
          assert.equal((await call('/go', { group, text: 'x'.repeat(4 * MIB) })).status, 202);
        }
      });

      it('deploys a large package that fits, and refuses one that does not', async () => {
        const many = (count, flow) =>
          Object.fromEntries(range(count).map((n) => [`flows/f${n}.yaml`, flow(n)]));
        const plain = many(5, () => `# ${'x'.repeat(200_000)}\nsteps: [{ wait: { timer: P1D } }]`);
        assert.equal((await deploy(plain)).status, 201);
        const step = (n, at) => `- { id: s${at}, set: { a: "=[${n}, ${at}, ${list(1_000, 'b')}]" } }\n`;
        const { json } = await deploy(
          many(
            60,
            (n) =>
              `steps:\n${range(20)
                .map((at) => step(n, at))
                .join('')}`,
          ),
        );
        assert.equal(json.attributes.findings[0].code, 'SUTRA.PACKAGE.TOO_LARGE');
      });
    });
  });
}
