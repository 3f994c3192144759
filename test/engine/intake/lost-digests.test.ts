/** No digest outlives a secret that it covers, and a repeat for which there is no digest is refused. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { deleteInstances } from '../../../engine/store/instances/instances.ts';
import { purgeInstances } from '../../../engine/store/maintenance/purge.ts';
import { postgresqlOnly, testDatabases } from '../../support/database.ts';
import { keysEnv, rekey } from '../../support/encryption.ts';
import { TestEngine } from '../../support/engine.ts';

const NOT_COMPARED = 'SUTRA.INBOUND.CONTENT_NOT_COMPARED';
const KEY = randomUUID();
const SENT = { order: { pin: 737, amount: 10 } };

const filesOf = (tenant) => ({
  'package.yaml': `labels: { tenant: ${tenant}, module: shop, version: '1' }`,
  'channels.yaml': `channels:
  - { name: pay, transport: http, bind: POST /${tenant}/pay, ack-mode: on-persist }
  - { name: whole, transport: http, bind: POST /${tenant}/whole, ack-mode: on-persist }
  - { name: copy, transport: http, bind: POST /${tenant}/copy, ack-mode: on-persist }
  - { name: ${tenant}-work, transport: pull }`,
  'flows/pay.yaml': `variables: { pin: { sensitive: true }, otp: { sensitive: true } }
steps: [{ start: pay, merge: true }, { call: ${tenant}-work, merge: true }, { user-task: Look }]`,
  'flows/copy.yaml': `variables: { card: { sensitive: true } }
steps: [{ start: copy, variable: sent }, { set: { card: =sent.number } }, { user-task: Look }]`,
  'flows/whole.yaml': `variables: { got: { sensitive: true }, otp: { sensitive: true } }
steps: [{ start: whole, variable: got }, { user-task: Look }]`,
});

for (const target of testDatabases())
  describe(`a digest on ${target.name}`, () => {
    let engine, database;
    before(async () => {
      database = await target.open();
      engine = await TestEngine.start({ database });
    });
    after(() => engine.stop());

    async function begin(tenant, { channel = 'pay', sent = SENT, headers = {} } = {}) {
      await engine.deploy(filesOf(tenant));
      const send = async (more = {}) => {
        const { status, body } = await engine.post(`/${tenant}/${channel}`, sent, {
          'idempotency-key': KEY,
          ...more,
        });
        return { ...body, outcome: [status, body.code].join(' ').trim() };
      };
      const { instanceId: id } = await send(headers);
      const set = async (variables) =>
        assert.equal((await engine.post(`/sutra/instances/${id}/variables`, { variables })).status, 200);
      const isKept = async () =>
        (await database.knex('inbox').where({ tenant, dedup_key: KEY }).first()).content_digest !== null;
      return { id, send, set, isKept };
    }

    for (const [tenant, options, variables] of [
      ['field', {}, { order: { amount: 10 } }],
      ['changed', {}, { order: { pin: 123, amount: 10 } }],
      ['whole', { channel: 'whole' }, { got: null }],
      ['copied', { channel: 'copy', sent: { number: '471108' } }, { sent: null, card: null }],
    ] as const)
      it(`goes when an operator overwrites its secret: ${tenant}`, async () => {
        const { send, set, isKept } = await begin(tenant, options);
        await set({ otp: 'unrelated' });
        await set({ otp: null });
        assert.equal((await send()).outcome, '202');
        await set(variables);
        assert.equal(await isKept(), false);
        assert.equal((await send()).outcome, `422 ${NOT_COMPARED}`);
        assert.equal((await send({ 'sutra-submission-id': KEY })).outcome, '202');
      });

    it("still knows its own submission's retry when it has gone", async () => {
      const headers = { 'sutra-submission-id': randomUUID() };
      const { send, set } = await begin('retried', { headers });
      await set({ order: null });
      assert.equal((await send(headers)).outcome, '202');
      assert.equal((await send({ 'sutra-submission-id': randomUUID() })).outcome, `422 ${NOT_COMPARED}`);
    });

    it("goes when a worker's result overwrites its secret", async () => {
      const { isKept } = await begin('merged');
      await engine.complete(await engine.fetchTask('merged-work'), { order: null });
      assert.equal(await isKept(), false);
    });

    it('stays if its secret is written again, or if another secret goes', async () => {
      const { send, set } = await begin('echoed');
      await engine.complete(await engine.fetchTask('echoed-work'), {
        order: { pin: 737, amount: 9 },
        otp: 1,
      });
      await set({ otp: null });
      assert.equal((await send()).outcome, '202');
    });

    for (const [tenant, remove] of [
      ['purged', () => database.transaction((transaction) => purgeInstances(transaction, 0, 100))],
      ['deleted', (ids) => deleteInstances(database, ids, false)],
    ] as const)
      it(`goes with its instance, unless it covers no secret: ${tenant}`, async () => {
        const both = [await begin(tenant), await begin(`${tenant}-plain`, { sent: { amount: 10 } })];
        for (const { id } of both) await engine.post(`/sutra/instances/${id}/cancel`, {});
        await remove(both.map(({ id }) => id));
        assert.deepEqual(await Promise.all(both.map(({ isKept }) => isKept())), [false, true]);
      });

    /** The package has no secret, and passes `code` to a flow of another one, which makes a secret of it. */
    async function passOn(tenant, last, { keepersTenant = tenant, flow = 'keep' } = {}) {
      const keeper = (owner, isSensitive) => ({
        'package.yaml': `labels: { tenant: ${owner}, module: vault, version: '1' }`,
        'flows/keep.yaml': `variables: { card: { sensitive: ${isSensitive} } }
inputs: { given: string }
steps: [{ set: { card: =given } }]`,
      });
      await engine.deploy(keeper(keepersTenant, true));
      if (keepersTenant !== tenant) await engine.deploy(keeper(tenant, false));
      await engine.deploy({
        'package.yaml': `labels: { tenant: ${tenant}, module: shop, version: '1' }`,
        'channels.yaml': `channels: [{ name: pay, transport: http, bind: POST /${tenant}/pay, ack-mode: on-persist }]`,
        'flows/pay.yaml': `steps: [{ start: pay, merge: true }, { flow: '${flow}', input: { given: =code } }, ${last}]`,
      });
      const send = async (code) =>
        (await engine.post(`/${tenant}/pay`, { code }, { 'idempotency-key': KEY })).body;
      const { instanceId: id } = await send('4711');
      return { id, codesOfRepeats: async () => [(await send('4711')).code, (await send('4712')).code] };
    }

    it('leaves out the overwritten source of a secret of a called package', async () => {
      const { codesOfRepeats } = await passOn('passed', '{ set: { code: null } }');
      assert.deepEqual(await codesOfRepeats(), [NOT_COMPARED, NOT_COMPARED]);
    });

    it('covers such a source only as long as its instance is kept', async () => {
      const { id, codesOfRepeats } = await passOn('held', '{ set: { done: true } }');
      assert.deepEqual(await codesOfRepeats(), [undefined, 'SUTRA.INBOUND.KEY_REUSED']);
      await deleteInstances(database, [id], false);
      assert.deepEqual(await codesOfRepeats(), [NOT_COMPARED, NOT_COMPARED]);
    });

    it('heeds a flow whose id is computed', async () => {
      const { codesOfRepeats } = await passOn('computed', '{ set: { code: null } }', {
        flow: '="ke" + "ep"',
      });
      assert.deepEqual(await codesOfRepeats(), [NOT_COMPARED, NOT_COMPARED]);
    });

    it('goes when an operator overwrites such a source, and stays if other data changes', async () => {
      const { id, codesOfRepeats } = await passOn('operated', '{ user-task: Look }');
      await engine.post(`/sutra/instances/${id}/variables`, { variables: { other: 1 } });
      await engine.post(`/sutra/instances/${id}/variables`, { variables: { other: null } });
      assert.deepEqual(await codesOfRepeats(), [undefined, 'SUTRA.INBOUND.KEY_REUSED']);
      await engine.post(`/sutra/instances/${id}/variables`, { variables: { code: null } });
      assert.deepEqual(await codesOfRepeats(), [NOT_COMPARED, NOT_COMPARED]);
    });

    const packageOf = (tenant, module, version, files) => ({
      'package.yaml': `labels: { tenant: ${tenant}, module: ${module}, version: '${version}' }`,
      ...files,
    });
    const asking = (tenant, version, flow) =>
      packageOf(tenant, 'desk', version, {
        'channels.yaml': `channels: [{ name: told, transport: http, bind: POST /${tenant}/told, ack-mode: on-persist }]`,
        'flows/ask.yaml': flow,
      });
    const RECEIVE = `{ wait: told, variable: told, alias: { ref: '="r"' }, intended: ALIAS_CONSTANT }`;

    /** Sends a code to a waiting instance, and returns the codes of a true and a false repeat. */
    async function tell(tenant) {
      const send = async (code) =>
        (await engine.post(`/${tenant}/told`, { code }, { 'idempotency-key': KEY })).body.code;
      assert.equal(await send('4711'), undefined);
      return [await send('4711'), await send('4712')];
    }
    const start = async (tenant, processId) =>
      assert.ok(
        (await engine.post(`/sutra/processes/${processId}/start?tenant=${tenant}`, {})).body.instanceId,
      );

    for (const [tenant, source, codes] of [
      ['caller', 'code', [NOT_COMPARED, NOT_COMPARED]],
      ['bystander', 'other', [undefined, 'SUTRA.INBOUND.KEY_REUSED']],
    ] as const)
      it(`leaves out a field only if a caller in another package makes a secret of it: ${tenant}`, async () => {
        await engine.deploy(
          asking(tenant, 1, `inputs: {}\nsteps: [${RECEIVE}]\nresult: { code: =told.code, other: 1 }`),
        );
        const flow = `variables: { pin: { sensitive: true } }
steps: [{ flow: ask, output: got }, { set: { pin: =got.${source} } }]`;
        await engine.deploy(packageOf(tenant, 'vault', 1, { 'flows/outer.yaml': flow }));
        await start(tenant, 'outer');
        assert.deepEqual(await tell(tenant), codes);
      });

    it("heeds a draining version's call", async () => {
      const keep = `variables: { card: { sensitive: true } }\ninputs: { given: string }\nsteps: [{ set: { card: =given } }]`;
      await engine.deploy(packageOf('drained', 'vault', 1, { 'flows/keep.yaml': keep }));
      await engine.deploy(
        asking(
          'drained',
          1,
          `steps: [${RECEIVE}, { flow: keep, input: { given: =told.code } }, { user-task: Look }]`,
        ),
      );
      await start('drained', 'ask');
      await engine.deploy(asking('drained', 2, `steps: [${RECEIVE}]`));
      assert.deepEqual(await tell('drained'), [NOT_COMPARED, NOT_COMPARED]);
    });

    it('leaves out a secret that the turn of its message may overwrite under no written name', async () => {
      const files = filesOf('blind');
      files['flows/pay.yaml'] = `variables: { pin: { sensitive: true }, otp: { sensitive: true } }
steps: [{ start: pay, merge: true }, { flow: wipe, merge: true }, { call: blind-work }]`;
      files['flows/wipe.yaml'] = 'steps: [{ set: { order: null } }]';
      await engine.deploy(files);
      const send = async () => (await engine.post('/blind/pay', SENT, { 'idempotency-key': KEY })).body.code;
      assert.deepEqual([await send(), await send()], [undefined, NOT_COMPARED]);
    });

    const SECRET = 'variables: { pin: { sensitive: true } }';
    const OWN_SIGNAL = `{ parallel: [[{ wait: { signal: wipe } }], [{ signal: wipe, body: '={ order: null }' }]] }`;
    const shopOf = (tenant: string, version: number, steps: string, files: Record<string, string> = {}) =>
      packageOf(tenant, 'shop', version, {
        'channels.yaml': `channels: [{ name: pay, transport: http, bind: POST /${tenant}/pay, ack-mode: on-persist }]`,
        'flows/pay.yaml': `${SECRET}\nsteps: [${steps}, { user-task: Look }]`,
        ...files,
      });
    const pay = async (tenant: string, sent: unknown = SENT) =>
      (await engine.post(`/${tenant}/pay`, sent, { 'idempotency-key': KEY })).body;

    it("goes when a start's first turn merges its own signal over a secret", async () => {
      await engine.deploy(shopOf('signalled', 1, `{ start: pay, merge: true }, ${OWN_SIGNAL}`));
      await pay('signalled');
      assert.equal((await pay('signalled')).code, NOT_COMPARED);
    });

    it("leaves out a secret over which a wait's turn may merge its own signal", async () => {
      const wait = `{ wait: pay, merge: true, alias: { ref: '="r"' }, intended: ALIAS_CONSTANT }`;
      const channels = ['open', 'pay'].map(
        (name) => `{ name: ${name}, transport: http, bind: POST /waited/${name}, ack-mode: on-persist }`,
      );
      const files = { 'channels.yaml': `channels: [${channels.join(', ')}]` };
      await engine.deploy(shopOf('waited', 1, `{ start: open }, ${wait}, ${OWN_SIGNAL}`, files));
      await engine.post('/waited/open', {});
      assert.equal((await pay('waited')).code, undefined);
      assert.equal((await pay('waited')).code, NOT_COMPARED);
    });

    it("stays if a start's first turn merges other variables", async () => {
      const steps = '{ start: pay, merge: true }, { flow: rate, input: {}, merge: true }';
      const rate = 'inputs: {}\nsteps: [{ set: { rate: 1 } }]\nresult: { rate: =rate }';
      await engine.deploy(shopOf('rated', 1, steps, { 'flows/rate.yaml': rate }));
      const { instanceId } = await pay('rated');
      const repeat = await pay('rated');
      assert.deepEqual([repeat.code, repeat.instanceId], [undefined, instanceId]);
    });

    it('stays when a copy of other data goes', async () => {
      const steps = '{ start: pay, merge: true }, { set: { issued: =12345 } }, { set: { otp: =issued } }';
      const flow = `variables: { pin: { sensitive: true }, otp: { sensitive: true } }\nsteps: [${steps}, { user-task: Look }]`;
      await engine.deploy(shopOf('renewed', 1, steps, { 'flows/pay.yaml': flow }));
      const { instanceId } = await pay('renewed');
      await engine.post(`/sutra/instances/${instanceId}/variables`, { variables: { otp: null } });
      assert.equal((await pay('renewed')).code, undefined);
    });

    it('goes with the copy of a field that no live version copies any more', async () => {
      const [begins, sent] = ['{ start: pay, variable: sent }', { number: '47110815' }];
      const id = await engine.deploy(shopOf('moved', 1, `${begins}, { set: { pin: =sent.number } }`));
      const { instanceId } = await pay('moved', sent);
      const deploymentId = await engine.deploy(shopOf('moved', 2, begins));
      assert.equal(
        (await engine.post(`/admin/instances/${instanceId}/migrate`, { deploymentId })).status,
        200,
      );
      await database.knex('deployment').where({ id }).update({ state: 'retired' });
      // A deployment makes the replica read the live versions again.
      await engine.deploy(shopOf('moved', 3, begins));
      assert.equal((await pay('moved', sent)).code, undefined);
      await engine.post(`/sutra/instances/${instanceId}/variables`, { variables: { sent: null, pin: null } });
      assert.equal((await pay('moved', sent)).code, NOT_COMPARED);
    });

    it('leaves out a field of a result that a caller takes whole as a secret', async () => {
      await engine.deploy(
        asking('taken', 1, `inputs: {}\nsteps: [${RECEIVE}]\nresult: { given: =told.code }`),
      );
      const flow = `${SECRET}\nsteps: [{ flow: ask, output: pin }, { set: { pin: null } }]`;
      await engine.deploy(packageOf('taken', 'vault', 1, { 'flows/outer.yaml': flow }));
      await start('taken', 'outer');
      assert.deepEqual(await tell('taken'), [NOT_COMPARED, NOT_COMPARED]);
    });

    for (const [tenant, steps, code] of [
      ['sibling', '{ set: { done: true } }', undefined],
      ['nested', '{ flow: keep }', NOT_COMPARED],
    ] as const)
      it(`heeds another flow of a called package only if a call leads to it: ${tenant}`, async () => {
        await engine.deploy(
          packageOf(tenant, 'library', 1, {
            'flows/format.yaml': `steps: [${steps}]`,
            'flows/keep.yaml': `${SECRET}\nsteps: [{ set: { pin: =amount } }]`,
          }),
        );
        const flow = 'steps: [{ start: pay, merge: true }, { flow: format }, { set: { amount: 0 } }]';
        await engine.deploy(shopOf(tenant, 1, '', { 'flows/pay.yaml': flow }));
        await pay(tenant, { amount: 10 });
        assert.equal((await pay(tenant, { amount: 10 })).code, code);
      });

    for (const [tenant, copy, code] of [
      ['wrapped', '{ pin: "={n: code}" }', NOT_COMPARED],
      ['chosen', '{ pin: "=if code = null then 0 else code" }', NOT_COMPARED],
      ['entry', '{ box: "={pin: code}" }', NOT_COMPARED],
      ['beside', '{ pin: "={a: otp, b: code}" }', undefined],
    ] as const)
      it(`takes a field for a secret if it stands unchanged in one: ${tenant}`, async () => {
        const files = filesOf(tenant);
        files['flows/pay.yaml'] = `variables: { pin: { sensitive: true }, otp: { sensitive: true } }
steps: [{ start: pay, merge: true }, { set: ${copy} }, { set: { code: null } }, { call: ${tenant}-work }]`;
        await engine.deploy(files);
        const send = async () =>
          (await engine.post(`/${tenant}/pay`, { code: '4711' }, { 'idempotency-key': KEY })).body.code;
        assert.deepEqual([await send(), await send()], [undefined, code]);
      });

    for (const [tenant, name, code] of [
      ['ordinary', 'note', undefined],
      ['holding', 'order', NOT_COMPARED],
    ] as const)
      it(`leaves out a secret only if a step overwrites the field that holds it: ${tenant}`, async () => {
        const files = filesOf(tenant);
        files['flows/pay.yaml'] = `variables: { pin: { sensitive: true }, otp: { sensitive: true } }
steps: [{ start: pay, merge: true }, { call: ${tenant}-work }, { set: { ${name}: null } }]`;
        await engine.deploy(files);
        const send = async () =>
          (await engine.post(`/${tenant}/pay`, { ...SENT, note: 'x' }, { 'idempotency-key': KEY })).body.code;
        assert.deepEqual([await send(), await send()], [undefined, code]);
      });

    it('leaves out the message of a process whose caller takes all its variables for a secret', async () => {
      await engine.deploy(asking('all', 1, `steps: [${RECEIVE}]`));
      const bpmn = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:q="urn:sutra:q:1.0" targetNamespace="urn:t">
  <process id="outer" isExecutable="true">
    <extensionElements><q:variables><q:variable name="pin" sensitive="true" /></q:variables></extensionElements>
    <startEvent id="start" /><sequenceFlow id="f1" sourceRef="start" targetRef="call" />
    <callActivity id="call" calledElement="ask"><extensionElements><q:output variable="pin" /></extensionElements></callActivity>
    <sequenceFlow id="f2" sourceRef="call" targetRef="end" /><endEvent id="end" />
  </process>
</definitions>`;
      await engine.deploy(packageOf('all', 'vault', 1, { 'bpmn/outer.bpmn': bpmn }));
      await start('all', 'outer');
      assert.deepEqual(await tell('all'), [NOT_COMPARED, NOT_COMPARED]);
    });

    it('goes with such a source although the version that has made the secret has retired', async () => {
      const { id, codesOfRepeats } = await passOn('retired', '{ user-task: Look }');
      const plain = { 'flows/keep.yaml': 'inputs: { given: string }\nsteps: [{ set: { done: true } }]' };
      await engine.deploy(packageOf('retired', 'vault', 2, plain));
      await database
        .knex('deployment')
        .where({ tenant: 'retired', state: 'draining' })
        .update({ state: 'retired' });
      // A deployment makes the replica read the live versions again.
      await engine.deploy(packageOf('retired', 'vault', 3, plain));
      await engine.post(`/sutra/instances/${id}/variables`, { variables: { code: null } });
      assert.deepEqual(await codesOfRepeats(), [NOT_COMPARED, NOT_COMPARED]);
    });

    it("does not heed another tenant's flow", async () => {
      const { codesOfRepeats } = await passOn('apart', '{ set: { code: null } }', {
        keepersTenant: 'stranger',
      });
      assert.deepEqual(await codesOfRepeats(), [undefined, 'SUTRA.INBOUND.KEY_REUSED']);
    });

    it('is missed after an erasure, so that a repeat is refused', async () => {
      const { id, send } = await begin('erased', { sent: { amount: 10 } });
      await engine.post(`/sutra/instances/${id}/cancel`, {});
      assert.ok((await engine.post(`/admin/instances/${id}/erase`, {})).status < 300);
      assert.equal((await send()).outcome, `422 ${NOT_COMPARED}`);
    });
  });

for (const target of postgresqlOnly())
  it(`clears a digest instead of decrypting it, unless it covers no secret, on ${target.name}`, async (t) => {
    const store = await target.create();
    let engine = await TestEngine.start({ database: await store.open(), env: keysEnv('k1') });
    t.after(async () => {
      await engine.stop();
      await store.drop();
    });
    await engine.deploy(filesOf('sealed'));
    const outcomes = () =>
      Promise.all(
        [SENT, { amount: 10 }].map(async (sent, index) => {
          const { status, body } = await engine.post('/sealed/pay', sent, { 'idempotency-key': `k${index}` });
          return body.code ?? status;
        }),
      );
    await outcomes();
    assert.deepEqual(await outcomes(), [202, 202]);
    await engine.engine.database.knex('inbox').update({ may_be_unhashed: true });
    await engine.stop();
    await rekey(store.env, 'none', 'k1');
    engine = await TestEngine.start({ database: await store.open() });
    assert.deepEqual(await outcomes(), [NOT_COMPARED, 202]);
  });
