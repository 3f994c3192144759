/** The payment example as an operator sees it, and what a revealer gets beyond that. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { Client } from '../../../worker/index.ts';
import { exampleFiles, work } from '../../console/shop.ts';
import { sutra } from '../../support/command.ts';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { ADMIN_KEY, AUTH_REQUIRED, principalWith, startSecured } from '../../support/principals.ts';
import { flowPackage } from './packages.ts';

const CARD = '4242424242424242';
const DECLINED = 'card 4242 4242 was declined';
const reason = 'ticket 4711';
const SENSITIVE = 'variables: { card: { sensitive: true } }';

const reveal = (caller, id, body: object = { reason }) => caller.post(`/sutra/instances/${id}/reveal`, body);

describe('revealing an instance', () => {
  let admin, revealer, operator, declinedId;
  const order = async () =>
    (await admin.post('/channels/payments', { id: randomUUID(), amount: 50, card: CARD })).body.instanceId;
  const fail = async (channel, errorMessage) => {
    const { id, lockToken } = await admin.fetchTask(channel);
    const report = { workerId: 'worker-1', lockToken, errorMessage, errorDetails: 'at\nline 2', retries: 0 };
    const { status, body } = await admin.post(`/sutra/external-tasks/${id}/failure`, report);
    assert.equal(status, 200, JSON.stringify(body));
  };
  const started = async (processId, variables = {}) =>
    (await admin.post(`/sutra/processes/${processId}/start`, { variables: { card: CARD, ...variables } }))
      .body.instanceId;
  const entriesOf = async (query) => (await admin.get(`/admin/audit?${query}`)).body.entries;
  const command = ({ key }, ...args) => sutra([...args, '--url', admin.url], { ENGINE_API_KEY: key });

  before(async () => {
    admin = await startSecured({
      database: await anyDatabase()[0].open(),
      env: { SUTRA_COMPAT_CAMUNDA7: 'true' },
    });
    await admin.deploy(exampleFiles('payment'));
    await admin.deploy(
      flowPackage(['name: each, transport: pull', 'name: check, transport: pull'], {
        ends: `${SENSITIVE}\nsteps: [{ set: { copy: =card } }]`,
        throws: `${SENSITIVE}\nsteps: [{ call: check, input: { card: =card } }]`,
        loops: `${SENSITIVE}\nsteps: [{ for-each: n, in: =items, steps: [{ call: each, input: { n: =n } }] }]`,
      }),
    );
    revealer = await principalWith(admin, [{ role: 'revealer' }]);
    operator = await principalWith(admin, [{ role: 'operator' }]);
    declinedId = await order();
    await fail('reserve@1.0.0', 'out of stock');
    await fail('charge@1.0.0', DECLINED);
  });
  after(() => admin.stop());

  it('gives the variables and errors that an operator and an administrator are not shown', async () => {
    for (const reader of [operator, admin]) {
      const shown = JSON.stringify(await reader.instance(declinedId));
      assert.doesNotMatch(shown, /4242 ?4242/);
      assert.match(shown, /out of stock/);
    }
    for (const caller of [revealer, admin]) {
      const { status, headers, body } = await reveal(caller, declinedId);
      assert.deepEqual([status, headers.get('cache-control')], [200, 'no-store']);
      assert.equal(body.variables.order.card, CARD);
      const error = body.lastErrors.find(({ channel }) => channel === 'charge@1.0.0');
      assert.deepEqual([error.kind, error.message, error.details], ['task', DECLINED, 'at\nline 2']);
    }
  });

  it("leaves an operator the payment's id and status, and the shipper's error", async () => {
    const id = await order();
    await work(admin, 'reserve@1.0.0', { id: 'R-1' });
    await work(admin, 'charge@1.0.0', { id: 'P-1', status: 'paid', last4: '4242' });
    await fail('ship', 'no such street');
    const { variables, openTasks } = await operator.instance(id);
    assert.deepEqual(variables.payment, { id: 'P-1', status: 'paid', withheld: 'card' });
    assert.deepEqual([variables.order.amount, variables.reservation], [50, { id: 'R-1' }]);
    assert.equal(openTasks[0].lastError, 'no such street');
    const { stdout, stderr } = await command(operator, 'instance', 'show', id);
    assert.match(stdout, /part of payment: it comes from the sensitive card/);
    assert.match(stderr, new RegExp(`sutra instance reveal ${id} --reason.*\n.*sensitive: false.*shows`));
  });

  it('needs the role in the tenant and module of the instance', async () => {
    const statusWith = async (grant) =>
      (await reveal(await principalWith(admin, [grant]), declinedId)).status;
    assert.equal(await statusWith({ role: 'operator' }), 403);
    assert.equal(await statusWith({ role: 'revealer', tenant: 'acme', module: 'payment' }), 200);
    assert.equal(await statusWith({ role: 'revealer', tenant: 'acme', module: 'other' }), 404);
    assert.equal(await statusWith({ role: 'admin', tenant: 't' }), 404);
    assert.equal((await reveal(revealer, randomUUID())).body.code, 'SUTRA.INSTANCE.NOT_FOUND');
    const grants = [{ role: 'revealer', channels: ['ship'] }];
    assert.equal((await admin.post('/admin/principals', { name: 'narrow', grants })).status, 400);
  });

  it('needs a reason of at most 500 characters', async () => {
    for (const body of [{}, { reason: ' ' }, { reason: null }, { reason: 'x'.repeat(501) }])
      assert.equal((await reveal(revealer, declinedId, body)).body.code, 'SUTRA.HTTP.FIELD_INVALID');
    assert.equal((await reveal(revealer, declinedId, { reason: 'x'.repeat(500) })).status, 200);
  });

  it('R1: is recorded with its reason and no value, although reads are not', async () => {
    const person = await principalWith(admin, [{ role: 'revealer' }, { role: 'viewer' }]);
    await person.instance(declinedId);
    await reveal(person, declinedId);
    const entries = await entriesOf(`actor=${person.name}&tenant=acme`);
    assert.deepEqual(
      entries.map(({ target, status, detail }) => [target, status, detail]),
      [[`/sutra/instances/${declinedId}/reveal`, 200, { reason, instanceId: declinedId }]],
    );
  });

  it('R1: gives nothing if it cannot be recorded', async (t) => {
    const sql = (text) => admin.engine.database.run({ name: '', text }, []);
    await sql(`ALTER TABLE audit_entry ADD CONSTRAINT is_full CHECK (action NOT LIKE '%/reveal') NOT VALID`);
    t.after(() => sql('ALTER TABLE audit_entry DROP CONSTRAINT is_full'));
    const { status, body } = await reveal(revealer, declinedId);
    assert.ok(status >= 500, String(status));
    assert.equal(body.variables, undefined);
  });

  it('gives the variables of an ended instance', async () => {
    const id = await started('ends');
    assert.equal((await operator.instance(id)).status, 'completed');
    assert.deepEqual((await reveal(revealer, id)).body.variables, { card: CARD, copy: CARD });
  });

  it('gives the whole message of a failure', async () => {
    const instanceId = await started('throws');
    const { id, lockToken } = await admin.fetchTask('check');
    const error = { workerId: 'worker-1', lockToken, errorCode: 'REFUSED', errorMessage: `no card ${CARD}` };
    assert.equal((await admin.post(`/sutra/external-tasks/${id}/bpmn-error`, error)).status, 200);
    const { failure } = (await reveal(revealer, instanceId)).body;
    assert.doesNotMatch(failure.message, /4242/);
    assert.match(failure.hiddenMessage, new RegExp(`no card ${CARD}`));
  });

  it('gives the runs of a large loop page by page', async () => {
    const items = Array.from({ length: 120 }, (_, index) => index);
    const id = await started('loops', { items });
    await admin.until(id, ({ parts }) => parts.open === items.length);
    const first = (await reveal(revealer, id)).body;
    const second = (await reveal(revealer, id, { reason, partsAfter: first.parts.next })).body;
    const seen = [...first.scopes, ...second.scopes].flatMap(({ variables }) => variables.n ?? []);
    assert.deepEqual([seen, second.parts.next], [items, null]);
  });

  it('R2: takes the id of a called instance from a caller who may reveal its root', async () => {
    const bpmn = (
      id,
      inside,
    ) => `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:camunda="http://camunda.org/schema/1.0/bpmn" id="d" targetNamespace="t">
<process id="${id}" isExecutable="true"><startEvent id="s"/>${inside}<sequenceFlow id="f" sourceRef="s" targetRef="a"/></process></definitions>`;
    const deploy = (module, inside) =>
      admin.deploy({
        'package.yaml': `labels: { tenant: t, module: ${module}, version: '1' }`,
        [`bpmn/${module}.bpmn`]: bpmn(module, inside),
      });
    await deploy('inner', '<userTask id="a"/>');
    await deploy(
      'outer',
      '<callActivity id="a" calledElement="inner"><extensionElements><camunda:in source="card" target="number"/></extensionElements></callActivity>',
    );
    const rootId = await started('outer');
    const [{ id }] = (await admin.get(`/engine-rest/process-instance?superProcessInstance=${rootId}`)).body;
    const revealerOf = (module) => principalWith(admin, [{ role: 'revealer', tenant: 't', module }]);
    for (const caller of [revealer, await revealerOf('outer')]) {
      const { instanceId, scopes } = (await reveal(caller, id)).body;
      assert.deepEqual([instanceId, scopes.find(({ called }) => called).variables.number], [rootId, CARD]);
      const [entry] = await entriesOf(`actor=${caller.name}&tenant=t`);
      assert.equal(entry.detail.instanceId, rootId);
    }
    assert.equal((await reveal(await revealerOf('inner'), id)).status, 404);
  });

  it('is a command, which needs the reason and the role', async () => {
    const { code, stdout } = await command(revealer, 'instance', 'reveal', declinedId, '--reason', reason);
    assert.equal(code, 0);
    assert.match(stdout, new RegExp(`"card":"${CARD}"[^]*charge@1.0.0\n +${DECLINED}\n +at\n +line 2`));
    assert.equal((await command(revealer, 'instance', 'reveal', declinedId)).code, 2);
    const refused = await command(operator, 'instance', 'reveal', declinedId, '--reason', reason);
    assert.deepEqual([refused.code, refused.stdout], [1, '']);
    assert.match(refused.stderr, /needs the role revealer/);
  });

  it('is a method of the client', async () => {
    const client = new Client({ baseUrl: admin.url, auth: revealer.key });
    assert.equal((await client.revealInstance(declinedId, reason)).variables.order.card, CARD);
  });
});

it('needs the admin key and is recorded while authentication is off', async (t) => {
  const env = { ...AUTH_REQUIRED, SUTRA_AUTH_MODE: 'off' };
  const engine = await TestEngine.start({ database: await anyDatabase()[0].open(), env });
  t.after(() => engine.stop());
  const path = `/sutra/instances/${randomUUID()}/reveal`;
  const withKey = { authorization: `Bearer ${ADMIN_KEY}` };
  assert.equal((await engine.post(path, { reason })).body.code, 'SUTRA.ADMIN.KEY_REQUIRED');
  assert.equal((await engine.post(path, { reason }, withKey)).status, 404);
  const { entries } = (await engine.call('GET', '/admin/audit', undefined, withKey)).body;
  assert.deepEqual(entries.find(({ status }) => status === 404).detail, { reason });
});
