/** A key that came from a secret works for messages and workers. Readers do not see it, and their filters do not match it. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { accept } from '../../../support/accept.ts';
import { anyDatabase } from '../../../support/database.ts';
import { TestEngine } from '../../../support/engine.ts';
import { chain, clientOf, deployModels, element, external, seven } from '../camunda/small-models.ts';

const WITHHELD = '[withheld]';
const SENSITIVE = { sensitive: true };

for (const target of anyDatabase())
  describe(`hidden keys on ${target.name}`, () => {
    let engine, database;
    let version = 0;
    before(async () => {
      database = await target.open();
      engine = await TestEngine.start({ database, env: { SUTRA_COMPAT_CAMUNDA7: 'true' } });
    });
    after(() => engine.stop());

    function deploy(name, flow, manifest = {}) {
      const labels = { tenant: 'acme', module: name, version: String((version += 1)) };
      const inbound = {
        name: `${name}-in`,
        transport: 'http',
        bind: `POST /${name}`,
        'ack-mode': 'on-persist',
      };
      return engine.deploy({
        'package.yaml': JSON.stringify({ labels, ...manifest }),
        'channels.yaml': JSON.stringify({ channels: [inbound, { name, transport: 'pull' }] }),
        [`flows/${name}.yaml`]: JSON.stringify(flow),
      });
    }

    const waitFor = (name, expression) => ({
      id: 'paid',
      wait: { channel: `${name}-in`, alias: { ref: { expression, message: '=payload.to' } } },
    });
    const start = async (name, variables) =>
      (await engine.post(`/sutra/processes/${name}/start`, { variables })).body.instanceId;
    const finds = async (id, query) =>
      (await engine.get(`/sutra/instances?${query}`)).body.instances.some((each) => each.id === id);

    async function migrate(id, deploymentId) {
      const { status, body } = await engine.post(`/admin/instances/${id}/migrate`, { deploymentId, accept });
      assert.equal(status, 200, JSON.stringify(body));
    }

    async function assertKey(id, key, isShown) {
      const { businessKey, aliases, waits } = await engine.instance(id);
      const shown = [businessKey, ...[...aliases, ...waits[0].aliases].map(({ value }) => value)];
      assert.deepEqual(new Set(shown), new Set([isShown ? key : WITHHELD]));
      for (const query of [`key=${key}`, `aliasName=ref&aliasValue=${key}`, `value=${key}`])
        assert.equal(await finds(id, query), isShown, query);
    }

    async function assertReceives(name, id, key) {
      assert.equal((await engine.post(`/${name}`, { to: key })).body.instanceId, id);
      await engine.ended(id);
    }

    for (const [name, source, isShown] of [
      ['cut', 'card', false],
      ['plain', 'order', true],
    ] as const)
      it(`${isShown ? 'shows' : 'withholds'} the keys that are computed from the ${source}`, async () => {
        const steps = [waitFor(name, `=upper case(${source})`)];
        await deploy(name, { variables: { card: SENSITIVE }, steps });
        const id = await start(name, { card: `${name}-1`, order: `${name}-1` });
        const key = `${name.toUpperCase()}-1`;
        await assertKey(id, key, isShown);
        await assertReceives(name, id, key);
        assert.equal((await engine.instance(id)).businessKey, isShown ? key : WITHHELD);
      });

    it('withholds a key in the wait that takes it over from an earlier step', async () => {
      const first = { call: 'again', input: 'none', alias: { ref: '=upper case(card)' } };
      await deploy('again', { variables: { card: SENSITIVE }, steps: [first, waitFor('again', '=null')] });
      const id = await start('again', { card: 'again-1' });
      await engine.complete(await engine.fetchTask('again'), {});
      await assertKey(id, 'AGAIN-1', false);
      await assertReceives('again', id, 'AGAIN-1');
    });

    it('hides the stored keys once a migration declares their source, and never shows them again', async () => {
      const steps = [waitFor('late', '=upper case(card)')];
      await deploy('late', { steps });
      const id = await start('late', { card: 'late-1' });
      await migrate(id, await deploy('late', { variables: { pin: SENSITIVE }, steps }));
      await assertKey(id, 'LATE-1', true);
      await migrate(id, await deploy('late', { variables: { card: SENSITIVE }, steps }));
      await assertKey(id, 'LATE-1', false);
      await migrate(id, await deploy('late', { steps }));
      await assertKey(id, 'LATE-1', false);
      await assertReceives('late', id, 'LATE-1');
    });

    it('hides a given business key in its incident once a migration declares it', async () => {
      const steps = [{ id: 'work', call: 'given', input: 'none' }];
      await deploy('given', { steps });
      const id = await start('given', { businessKey: 'given-1' });
      const task = await engine.fetchTask('given');
      const failure = {
        workerId: 'worker-1',
        lockToken: task.lockToken,
        errorMessage: 'no',
        retryable: false,
      };
      await engine.post(`/sutra/external-tasks/${task.id}/failure`, failure);
      const seen = async () => [
        (await engine.get(`/sutra/incidents?instanceId=${id}`)).body.incidents[0].businessKey,
        await finds(id, 'key=given-1'),
      ];
      assert.deepEqual(await seen(), ['given-1', true]);
      await migrate(id, await deploy('given', { variables: { businessKey: SENSITIVE }, steps }));
      assert.deepEqual(await seen(), [WITHHELD, false]);
    });

    it('removes a name from the index when it gets a mark', async () => {
      await deploy('vault', { variables: { code: SENSITIVE }, steps: [{ set: { seen: true } }] });
      const call = (id) => ({ id, call: 'index', input: 'none' });
      const steps = [call('first'), { flow: 'vault', input: { order: '=order' } }, call('last')];
      await deploy('index', { steps }, { searchable: ['code', 'order'] });
      const id = await start('index', { code: 'C-1', order: 'O-1' });
      const seen = async () => [
        await finds(id, 'variable=code&value=C-1'),
        await finds(id, 'variable=order&value=O-1'),
        (await database.knex('instance_term').where({ instance_id: id })).length,
      ];
      assert.deepEqual(await seen(), [true, true, 2]);
      // The value stays the same, so only the mark tells the commit to write.
      await engine.complete(await engine.fetchTask('index'), {});
      assert.deepEqual(await seen(), [false, true, 1]);
    });

    for (const [source, isShown] of [
      ['card', false],
      ['order', true],
    ] as const)
      it(`gives Camunda's workers and messages a called instance's key from the ${source}`, async () => {
        const { rest, start: begin, take, complete, ids } = clientOf(engine);
        const [child, topic, key] = [`child-${source}`, `work-${source}`, `K-${source}`];
        const call = element(
          'callActivity',
          'call',
          `calledElement="${child}"`,
          `<camunda:in businessKey="\${${source}}"/>`,
        );
        const declared =
          '<bpmn:extensionElements><q:variables><q:variable name="card" sensitive="true"/></q:variables></bpmn:extensionElements>';
        const receive = element('receiveTask', 'receive', 'messageRef="m"');
        await deployModels(engine, source, [
          seven(source, 'call', call)
            .replace('<bpmn:startEvent', `${declared}$&`)
            .replace('targetNamespace', 'xmlns:q="urn:sutra:q:1.0" q:dialect="camunda7" $&'),
          seven(
            child,
            topic,
            external(topic) + receive + chain(topic, 'receive'),
            `<bpmn:message id="m" name="${source}"/>`,
          ),
        ]);
        await begin(source, { [source]: key });
        const listed = [`process-instance?processDefinitionKey=${child}`, `external-task?topicName=${topic}`];
        for (const path of [...listed, `history/${listed[0]}`])
          assert.equal((await rest('GET', path))[0].businessKey, isShown ? key : WITHHELD, path);
        for (const path of [
          'process-instance?businessKey',
          'history/process-instance?processInstanceBusinessKey',
        ])
          assert.equal((await ids(`${path}=${key}`)).length, isShown ? 1 : 0, path);

        const [task] = await take(topic);
        assert.equal(task.businessKey, key);
        await complete(task);
        await rest('POST', 'message', { messageName: source, businessKey: key });
        assert.deepEqual(await ids(listed[0]), []);
      });
  });
