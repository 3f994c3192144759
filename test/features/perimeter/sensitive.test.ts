import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { principalWith, startSecured } from '../../support/principals.ts';
import { flowPackage } from './packages.ts';

const CARD = 'Card-4111-1111';
const pull = (...names) => names.map((name) => `name: ${name}, transport: pull`);

const pay = `variables: { card: { sensitive: true }, order: { sensitive: false } }
steps:
  - set: { copy: =card, order: '={id: "A-1", note: "for " + card, card: "123"}' }
  - { send: text, body: =upper case(card), content-type: text/plain }
  - { send: changed, body: '={last: substring(card, 6)}' }
  - { send: all }
  - call: renamed
    input: { pan: '=substring(card, 6)', orderId: =order.id }
    headers: { x-card: =card }
    alias: { byCard: =card }
    merge: true
  - { flow: inner, input: { number: =card } }`;

describe('a sensitive value', () => {
  let engine, instanceId;
  before(async () => {
    engine = await TestEngine.start({
      database: await anyDatabase()[0].open(),
      env: { SUTRA_COMPAT_CAMUNDA7: 'true' },
    });
    await engine.deploy(flowPackage(pull('called'), { inner: 'steps: [{ call: called }]' }, 'other'));
    await engine.deploy(flowPackage(pull('text', 'changed', 'all', 'renamed'), { pay }));
    ({ instanceId } = (
      await engine.post('/sutra/processes/pay/start', {
        variables: { card: CARD, businessKey: `key ${CARD}` },
      })
    ).body);
  });
  after(() => engine.stop());

  async function assertShownNowhere() {
    const ids = (await engine.get('/sutra/external-tasks')).body.tasks.map(({ id }) => id);
    const paths = [
      ...[
        'instances',
        `instances/${instanceId}`,
        `instances/${instanceId}/history`,
        'incidents',
        'external-tasks',
      ].map((path) => `/sutra/${path}`),
      ...[
        'external-task',
        'process-instance',
        `process-instance/${instanceId}`,
        `process-instance/${instanceId}/variables`,
      ].map((path) => `/engine-rest/${path}`),
      ...ids.flatMap((id) => [
        `/sutra/external-tasks/${id}`,
        `/engine-rest/external-task/${id}`,
        `/engine-rest/external-task/${id}/errorDetails`,
      ]),
    ];
    for (const path of paths) {
      const { status, body } = await engine.get(path);
      assert.ok(status < 300, path);
      assert.doesNotMatch(JSON.stringify(body), /4111-1111/, path);
    }
  }

  it('reaches the worker, but no view of a task, whatever it is called there', async () => {
    await assertShownNowhere();
    const task = await engine.fetchTask('renamed');
    assert.deepEqual([task.body.pan, task.headers['x-card']], ['4111-1111', CARD]);
    const shown = (await engine.get(`/sutra/external-tasks/${task.id}`)).body;
    assert.deepEqual(shown.body.pan, { withheld: 'pan' });
    await engine.complete(task, { echo: CARD });
  });

  it('is taken out of copies, and the rest of the variables is shown', async () => {
    const { variables, hiddenVariables } = await engine.instance(instanceId);
    assert.deepEqual(variables, {
      order: { id: 'A-1', note: { withheld: 'number' }, card: { withheld: 'card' } },
    });
    assert.deepEqual(hiddenVariables.sort(), ['businessKey', 'card', 'copy', 'echo']);
    assert.equal(
      (await engine.get(`/engine-rest/process-instance/${instanceId}/variables/copy`)).status,
      404,
    );
  });

  it('is taken out of what a worker says, also in a called package', async () => {
    const { id, lockToken, body } = await engine.fetchTask('called');
    assert.equal(body.number, CARD);
    const report = (what, more) =>
      engine.post(`/sutra/external-tasks/${id}/${what}`, { workerId: 'worker-1', lockToken, ...more });
    assert.equal((await report('progress', { progress: { at: CARD } })).status, 200);
    await assertShownNowhere();
    assert.equal(
      (
        await report('failure', {
          errorMessage: `${CARD} was declined`,
          errorDetails: CARD.toUpperCase(),
          retries: 0,
        })
      ).status,
      200,
    );
    await assertShownNowhere();
    assert.equal((await engine.get(`/sutra/external-tasks/${id}`)).body.lastError, '[withheld] was declined');
  });
});

it('dead letters and records show what may be sensitive only to an administrator', async (t) => {
  const admin = await startSecured({ database: await anyDatabase()[0].open() });
  t.after(() => admin.stop());
  const flows = {
    pay: 'variables: { card: { sensitive: true } }\nsteps: [{ wait: in, alias: { id: =payload.id } }]',
  };
  await admin.deploy(flowPackage(["name: in, transport: http, bind: 'POST /in', dead-letters: true"], flows));
  const { deadLetterId } = (await admin.post('/in', { id: 1, number: CARD })).body.attributes;
  const record = '/admin/data-stores/cards/records/a?tenant=t';
  assert.ok((await admin.call('PUT', record, { value: { card: CARD } })).status < 300);
  const operator = await principalWith(admin, [{ role: 'operator', tenant: 't' }]);
  for (const path of [`/admin/dead-letters/${deadLetterId}`, record]) {
    assert.match(JSON.stringify((await admin.get(path)).body), /4111/);
    const { status, body } = await operator.get(path);
    assert.deepEqual([status, JSON.stringify(body).includes(CARD)], [200, false]);
  }
});
