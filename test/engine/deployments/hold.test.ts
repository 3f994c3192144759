/** An instance that cannot go on is held whole, and goes on after a repair. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { after, before, describe, test } from 'node:test';
import { Worker } from '../../../worker/index.ts';
import { postgresqlOnly, testDatabases } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { principalWith, startSecured } from '../../support/principals.ts';
import { becomes, fastPolling, statesByVersion } from './states.ts';

const UNREADABLE = 'SUTRA.DEPLOYMENT.UNREADABLE';
const MISFIT = 'SUTRA.DEPLOYMENT.INSTANCE_MISFIT';
const SECRET = 'secret-4711';
const FLOW = `variables: { pin: { sensitive: true } }
steps:
  - parallel:
      all:
        - [{ call: NAME-pack, id: pack, input: none }]
        - [{ wait: { channel: paid, alias: { order: { expression: order, message: payload.order } } }, id: payment }]
        - [{ wait: { timer: P1D }, id: cool-off }]
        - [{ wait: { signal: NAME-go }, id: go }]
    id: all
  - { wait: { channel: noted, alias: { note: { expression: order, message: payload.order } } }, id: note }
  - { call: NAME-ship, id: ship, input: none }
`;

const shop = (name, { tenant = 'default', version = '1', flow = FLOW, channels = '' } = {}) => ({
  'package.yaml': `labels: { tenant: ${tenant}, module: ${name}, version: '${version}' }\n`,
  'channels.yaml': `channels:
  - { name: ${name}-pack, transport: pull }
  - { name: ${name}-ship, transport: pull }
  - { name: paid, transport: http, bind: POST /${tenant}/${name}/paid, ack-mode: on-persist }
  - { name: noted, transport: http, bind: POST /${tenant}/${name}/noted, ack-mode: on-persist, buffer: PT1H }
${channels}`,
  [`flows/${name}.yaml`]: flow.replaceAll('NAME', name),
});

const table = (engine, name) => engine.engine.database.knex(name);
const outcome = ({ status, body }) => [status, body.code];
const repair = (engine, id, files) =>
  engine.post(`/admin/deployments/${id}/repair`, {
    files: Object.entries(files).map(([path, text]) => ({ path, text })),
  });
const incidentsOf = async (engine, id) =>
  (await engine.get(`/sutra/incidents?instanceId=${id}`)).body.incidents;
const held = (engine, id) => eventually(async () => (await incidentsOf(engine, id))[0]);
const damage = (engine, id, name, text) =>
  table(engine, 'deployment_file')
    .where({ deployment_id: id, path: `flows/${name}.yaml` })
    .update({ content: Buffer.from(text.replaceAll('NAME', name)) });
const BROKEN = FLOW.replace('id: ship,', 'id: ship, colour: red,');

async function begin(engine, name, order = 'o-1', more = {}) {
  const { status, body } = await engine.post(`/sutra/processes/${name}/start`, {
    variables: { order, pin: SECRET },
    ...more,
  });
  assert.equal(status, 201, JSON.stringify(body));
  return body.instanceId;
}

for (const target of testDatabases())
  describe(`held instances on ${target.name}`, () => {
    let stored, engine;
    const restart = async () => {
      await engine?.stop();
      const env = {
        ...fastPolling,
        ...keysEnv('one'),
        SUTRA_COMPAT_CAMUNDA7: 'true',
        SUTRA_COMPAT_CAMUNDA8: 'true',
      };
      engine = await TestEngine.start({ database: await stored.open(), env });
    };
    before(async () => {
      stored = await target.createInProcess();
      await restart();
    });
    after(async () => {
      await engine.stop();
      await stored.drop();
    });

    for (const [name, code, text, words] of [
      ['broken', UNREADABLE, BROKEN, /no longer compiles: flows\/broken\.yaml:11: .*colour/],
      [
        'renamed',
        MISFIT,
        FLOW.replace('id: pack', 'id: wrap'),
        /element pack, which flows\/renamed\.yaml .* lacks/,
      ],
      [
        'changed',
        MISFIT,
        FLOW.replace('wait: { timer: P1D }', 'call: NAME-pack'),
        /element cool-off to be a timer, which it is not in flows\/changed\.yaml/,
      ],
    ])
      test(`a ${name} flow holds its instance whole, until a repair gives it corrected files`, async () => {
        const id = await engine.deploy(shop(name));
        const instanceId = await begin(engine, name);
        const task = await engine.fetchTask(`${name}-pack`, { lockDuration: 'PT10M' });
        const waitingId = await begin(engine, name, 'o-2');
        assert.equal((await engine.post(`/default/${name}/noted`, { order: 'o-1' })).status, 202);
        const rowOf = () => table(engine, 'instance').where({ id: instanceId }).first('snapshot', 'turn');
        const row = await rowOf();
        await damage(engine, id, name, text);
        await restart();

        const incident = await held(engine, instanceId);
        assert.equal(incident.code, code);
        assert.match(incident.message, words);
        assert.match(incident.message, new RegExp(`sutra deployment repair ${id}`));
        await held(engine, waitingId);
        await table(engine, 'timer')
          .where({ instance_id: instanceId })
          .update({ due_at: new Date(0) });
        await table(engine, 'buffered_message')
          .where({ module: name })
          .update({ expires_at: new Date(Date.now() + 60_000) });
        assert.equal((await engine.post(`/sutra/signals/${name}-go`, {})).status < 300, true);
        await restart();
        const [{ expires_at: expiresAt }] = await table(engine, 'buffered_message').where({ module: name });
        assert.ok(new Date(expiresAt).getTime() > Date.now() + 300_000);
        const answers = [
          await engine.complete(task, {}),
          await engine.post(`/default/${name}/paid`, { order: 'o-1' }),
          await engine.post(`/default/${name}/paid`, { order: 'unknown' }),
          await engine.post(`/sutra/instances/${instanceId}/cancel`, {}),
        ];
        for (const answer of answers)
          assert.deepEqual(outcome(answer), [503, code], JSON.stringify(answer.body));
        assert.deepEqual(await engine.fetchTasks(`${name}-pack`, { asyncResponseTimeout: 'PT0S' }), []);
        assert.deepEqual(await rowOf(), row);
        assert.deepEqual(await incidentsOf(engine, instanceId), [incident]);
        assert.deepEqual(await table(engine, 'dead_letter'), []);
        for (const path of [
          `instances/${instanceId}`,
          `instances/${instanceId}/history`,
          `instances?stuck=true`,
          `external-tasks/${task.id}`,
        ]) {
          const { status, body } = await engine.get(`/sutra/${path}`);
          assert.deepEqual([status, JSON.stringify(body).includes(SECRET)], [200, false], path);
        }

        const { files } = (await engine.get(`/admin/deployments/${id}/files`)).body;
        const { base64 } = files.find(({ path }) => path === `flows/${name}.yaml`);
        assert.equal(Buffer.from(base64, 'base64').toString(), text.replaceAll('NAME', name));
        const unedited = (await engine.post(`/admin/deployments/${id}/repair`, { files })).body;
        assert.equal(unedited.heldCount ?? unedited.code, code === MISFIT ? 2 : 'SUTRA.DEPLOYMENT.INVALID');
        assert.equal((await repair(engine, id, shop(name))).body.heldCount, 0);

        assert.deepEqual(await incidentsOf(engine, instanceId), []);
        assert.equal((await engine.complete(task, {})).status, 200);
        assert.equal((await engine.post(`/default/${name}/paid`, { order: 'o-1' })).status, 202);
        assert.equal((await engine.fetchTask(`${name}-pack`)).instanceId, waitingId);
        await engine.complete(await engine.fetchTask(`${name}-ship`), {});
        const ended = await engine.ended(instanceId);
        assert.deepEqual([ended.status, ended.deploymentId], ['completed', id]);
        assert.equal((await engine.post(`/sutra/instances/${waitingId}/cancel`, {})).status, 200);
      });

    test('a draining version that does not compile stays, and the active one goes on', async () => {
      const id = await engine.deploy(shop('two'));
      const oldId = await begin(engine, 'two', 'old');
      const idleId = await engine.deploy(shop('two', { version: '2' }));
      await engine.deploy(shop('two', { version: '3' }));
      for (const each of [id, idleId]) await damage(engine, each, 'two', BROKEN);
      await restart();
      await held(engine, oldId);
      await begin(engine, 'two', 'new');
      const pay = async (order) => outcome(await engine.post('/default/two/paid', { order }));
      assert.deepEqual(
        [await pay('new'), await pay('old')],
        [
          [202, undefined],
          [503, UNREADABLE],
        ],
      );
      assert.equal((await engine.post('/engine-rest/message', { messageName: 'paid' })).status, 503);
      assert.equal((await engine.post('/v2/messages/publication', { name: 'paid' })).status, 503);
      await becomes(() => statesByVersion(engine, 'two'), { 1: 'draining', 2: 'retired', 3: 'active' });

      assert.equal((await repair(engine, id, shop('two'))).body.heldCount, 0);
      await restart();
      assert.deepEqual([await pay('old'), await incidentsOf(engine, oldId)], [[202, undefined], []]);
      assert.equal((await repair(engine, idleId, shop('two', { version: '2' }))).status, 200);
      assert.equal((await engine.get(`/sutra/deployments/${idleId}`)).body.processes.length, 1);
    });

    test('the caller of a flow that does not compile is held too, and a failed instance stays failed', async () => {
      const id = await engine.deploy(shop('inner', { flow: 'steps: [{ call: NAME-pack, input: none }]' }));
      const flow = `steps: [{ parallel: { all: [[{ flow: inner }], [{ call: NAME-pack, input: none }, { fail: NO }]] } }]`;
      await engine.deploy(shop('outer', { flow }));
      const failedId = await begin(engine, 'outer');
      await engine.complete(await engine.fetchTask('outer-pack'), {});
      const runningId = await begin(engine, 'outer');
      const task = await engine.fetchTask('outer-pack');
      await damage(engine, id, 'inner', 'steps: 1');
      await restart();
      assert.equal((await held(engine, runningId)).code, UNREADABLE);
      assert.deepEqual(outcome(await engine.complete(task, {})), [503, UNREADABLE]);
      assert.deepEqual(outcome(await engine.post('/sutra/processes/inner/start', {})), [503, UNREADABLE]);
      const job = { channel: 'inner-ship', input: 1 };
      assert.deepEqual(outcome(await engine.post('/sutra/jobs', job)), [503, UNREADABLE]);
      assert.equal((await engine.post('/sutra/jobs', { ...job, tenant: 'other' })).status, 201);

      await repair(engine, id, shop('inner', { flow: 'steps: [{ call: NAME-pack, input: none }]' }));
      assert.equal((await incidentsOf(engine, failedId)).length, 1);
      const tasks = await engine.fetchTasks('inner-pack', { maxTasks: 5 });
      assert.deepEqual(
        tasks.map(({ instanceId }) => instanceId),
        [runningId],
      );
    });

    test('a run of a wide loop that does not fit holds its instance', async () => {
      const loop = (step) => ({
        flow: `steps: [{ for-each: n, in: '=for i in 1..120 return i', id: each, steps: [{ call: NAME-pack, id: ${step}, input: none }] }]`,
      });
      const id = await engine.deploy(shop('wide', loop('pack')));
      const instanceId = await begin(engine, 'wide');
      assert.notDeepEqual(await table(engine, 'instance_part').where({ instance_id: instanceId }), []);
      assert.equal((await repair(engine, id, shop('wide', loop('wrap')))).body.heldCount, 1);
      assert.equal((await repair(engine, id, shop('wide', loop('pack')))).body.heldCount, 0);
    });

    test('a request over HTTP is not sent while its instance could not take the answer', async (t) => {
      const keys = [];
      let status = 503;
      const bank = createServer((request, response) => {
        keys.push(request.headers['idempotency-key']);
        request.resume();
        response.writeHead(status, { 'content-type': 'application/json' }).end('{}');
      });
      await once(bank.listen(0, '127.0.0.1'), 'listening');
      t.after(() => bank.close().closeAllConnections());
      const channels = `  - { name: bank, transport: http, direction: outbound, bind: 'http://127.0.0.1:${bank.address().port}/' }`;
      const files = (step) =>
        shop('pay', { channels, flow: `steps: [{ call: bank, id: ${step}, input: none }]` });
      const id = await engine.deploy(files('charge'));
      const instanceId = await begin(engine, 'pay');
      const rowOf = () => table(engine, 'outbox').where({ instance_id: instanceId }).first();
      await eventually(async () => (await rowOf()).last_error);
      await repair(engine, id, files('debit'));
      assert.ok(new Date((await rowOf()).visible_at).getFullYear() > 3000);
      status = 200;
      await repair(engine, id, files('charge'));
      assert.equal((await engine.ended(instanceId)).status, 'completed');
      assert.equal(new Set(keys).size, 1);
    });

    test('a repair corrects a flow that compiles, and its incident is then retried', async () => {
      const files = (value) =>
        shop('absent', { flow: `steps: [{ call: NAME-pack, id: pack, input: { note: '${value}' } }]` });
      const id = await engine.deploy(files('=1 / absent.count'));
      const instanceId = await begin(engine, 'absent');
      assert.equal((await engine.instance(instanceId)).status, 'failed');
      assert.equal((await repair(engine, id, files('=order'))).body.revision, 1);
      assert.equal((await engine.post(`/admin/instances/${instanceId}/retry`, {})).status, 200);
      assert.deepEqual((await engine.fetchTask('absent-pack')).body, { note: 'o-1' });
    });

    test('a repair is refused for other labels, a shown secret, a new start or index, and what a deployment may not do', async () => {
      const id = await engine.deploy(shop('strict'));
      const open = shop('strict', { flow: FLOW.replace('sensitive: true', 'sensitive: false') });
      const refuses = async (files, code, words) => {
        const { body } = await repair(engine, id, files);
        assert.equal(body.code, `SUTRA.DEPLOYMENT.${code}`, JSON.stringify(body));
        assert.match(body.detail, words);
      };
      await refuses(shop('strict', { version: '2' }), 'REPAIR_REFUSED', /labels are default\/strict\/1/);
      await refuses(open, 'REPAIR_REFUSED', /would show pin/);
      await refuses(
        shop('strict', { flow: FLOW.replace('steps:', 'steps:\n  - start: { timer: 0 9 * * MON }') }),
        'REPAIR_REFUSED',
        /starts instances/,
      );
      const searchable = `${shop('strict')['package.yaml']}searchable: [order]`;
      await refuses(
        { ...shop('strict'), 'package.yaml': searchable },
        'REPAIR_REFUSED',
        /not indexed by order/,
      );
      await refuses(shop('strict', { flow: FLOW.replace('NAME-ship', 'nowhere') }), 'INVALID', /nowhere/);
      const channels = `  - { name: out, transport: http, direction: outbound, bind: 'https://bank.example/', auth: { kind: bearer, reference: 'env:PAYLOAD_KEYS' } }`;
      await refuses(shop('strict', { channels }), 'SECRET_FORBIDDEN', /Channel out/);
      await damage(engine, id, 'strict', '[');
      await restart();
      await refuses(open, 'REPAIR_REFUSED', /would show pin/);
      assert.deepEqual(await table(engine, 'runnable_file').where({ deployment_id: id }), []);
      assert.deepEqual(outcome(await repair(engine, `dep-${'0'.repeat(24)}`, open)), [
        404,
        'SUTRA.DEPLOYMENT.NOT_FOUND',
      ]);
    });
  });

for (const target of postgresqlOnly())
  test(`two replicas hold a tenant's instance once, and a worker's result counts once after the repair, on ${target.name}`, async (t) => {
    const stored = await target.create();
    const start = async () => startSecured({ database: await stored.open(), env: fastPolling });
    const [first, second] = [await start(), await start()];
    const files = (step, tenant = 'acme') =>
      shop('shop', {
        tenant,
        flow: `variables: { pin: { sensitive: true } }\nsteps: [{ call: NAME-pack, id: ${step}, input: none }]`,
      });
    const id = await first.deploy(files('pack'));
    await first.deploy(files('pack', 'other'));
    const own = await principalWith(first, [{ role: 'admin', tenant: 'acme' }]);
    const foreign = await principalWith(first, [{ role: 'admin', tenant: 'other' }]);
    const reader = await principalWith(first, [{ role: 'operator', tenant: 'acme' }]);
    const instanceId = await begin(own, 'shop');

    let runCount = 0;
    const pack = async () => {
      runCount += 1;
      await repair(own, id, files('wrap'));
      // The other replica has loaded the files once it shows their element.
      await eventually(async () =>
        JSON.stringify((await second.get(`/sutra/deployments/${id}/processes/shop/diagram`)).body).includes(
          'wrap',
        ),
      );
      return {};
    };
    const statuses = [];
    const worker = new Worker({
      baseUrl: second.url,
      auth: own.key,
      transport: 'poll',
      channels: { 'shop-pack': pack },
      log: () => {},
      fetch: async (...request) => {
        const response = await fetch(...request);
        if (/complete/.test(request[0])) statuses.push(response.status);
        return response;
      },
    });
    t.after(async () => {
      await worker.stop();
      await Promise.all([first.stop(), second.stop()]);
      await stored.drop();
    });
    await worker.start();
    await eventually(() => statuses.length > 1);
    assert.deepEqual(
      (await incidentsOf(own, instanceId)).map(({ code }) => code),
      [MISFIT],
    );

    assert.deepEqual((await foreign.get('/sutra/incidents')).body.incidents, []);
    await begin(foreign, 'shop');
    for (const [caller, status] of [
      [foreign, 404],
      [reader, 403],
    ]) {
      assert.equal((await caller.get(`/admin/deployments/${id}/files`)).status, status);
      assert.equal((await repair(caller, id, files('pack'))).status, status);
    }
    assert.equal((await repair(own, id, files('pack'))).status, 200);
    assert.equal((await first.ended(instanceId)).status, 'completed');
    assert.equal(runCount, 1);
    assert.deepEqual((await table(first, 'incident').whereNotNull('resolved_at')).length, 1);
    assert.deepEqual(await incidentsOf(own, instanceId), []);
    const { entries } = (await first.get(`/admin/audit?target=${id}&actor=${own.name}`)).body;
    assert.equal(
      entries.filter(({ action }) => action.endsWith('/repair')).length,
      2,
      JSON.stringify(entries),
    );
  });
