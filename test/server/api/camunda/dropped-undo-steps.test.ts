/** A client of Camunda cancels a part of an instance and gets no body back, so the history and the log name the undo steps that it leaves. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { accept } from '../../../support/accept.ts';
import { testDatabases } from '../../../support/database.ts';
import { TestEngine } from '../../../support/engine.ts';
import { chain, clientOf, element, external, seven } from './small-models.ts';

const ENV = { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true' };
const runs = (count) =>
  `<bpmn:multiInstanceLoopCharacteristics><bpmn:loopCardinality>${count}</bpmn:loopCardinality></bpmn:multiInstanceLoopCharacteristics>`;

const undoneBy = (id, undoId) =>
  `<bpmn:boundaryEvent id="${id}-undo" attachedToRef="${id}"><bpmn:compensateEventDefinition/></bpmn:boundaryEvent>` +
  element(
    'serviceTask',
    undoId,
    `isForCompensation="true" camunda:type="external" camunda:topic="${undoId}"`,
  );
const association = (id, undoId) =>
  `<bpmn:association id="to-${undoId}" sourceRef="${id}-undo" targetRef="${undoId}"/>`;
const undoable = (id, undoId) => undoneBy(id, undoId) + association(id, undoId);
const calls = (id, processId, loop = '') =>
  element('callActivity', id, `calledElement="${processId}"`, '', loop);
const thenBook = (id, node) => node + external('book') + chain(id, 'book');

const CHARGE = external('charge') + undoable('charge', 'refund');
const PAY = seven('pay', 'charge', thenBook('charge', CHARGE));
const VIA_BANK = [
  seven('pay', 'via', thenBook('via', calls('via', 'bank'))),
  seven('bank', 'charge', CHARGE),
];
const BARE = seven('pay', 'charge', thenBook('charge', external('charge')));
const SUB = `<bpmn:subProcess id="part"><bpmn:startEvent id="in"/>${chain('in', 'charge')}${thenBook('charge', CHARGE)}</bpmn:subProcess>`;

/** The element `part` runs beside `ship`, which keeps the root going. */
const order = (part) =>
  seven(
    'order',
    'fork',
    `<bpmn:parallelGateway id="fork"/>${part}${external('ship')}${chain('fork', 'part')}${chain('fork', 'ship')}`,
  );

for (const target of testDatabases()) {
  describe(`the cancellation of a part of an instance on ${target.name}`, () => {
    let api, stored, client, id, tenant;
    let count = 0;
    before(async () => {
      stored = await target.createInProcess();
      api = await TestEngine.start({ database: await stored.open(), env: ENV });
      client = clientOf(api);
    });
    after(async () => {
      await api.stop();
      await stored.drop();
    });

    const deploy = (models, flows = {}, version = 1) =>
      api.deploy({
        'package.yaml': `labels: { tenant: ${tenant}, module: shop, version: '${version}' }`,
        ...Object.fromEntries(models.map((text, index) => [`bpmn/model-${index}.bpmn`, text])),
        ...flows,
      });

    async function begin(models, flows = {}) {
      // The tasks of the last instance must not be fetched.
      await api.post(`/sutra/instances/${id}/cancel`, {});
      tenant = `tenant-${++count}`;
      await deploy(models, flows);
      id = (await client.rest('POST', `process-definition/key/order/tenant-id/${tenant}/start`, {})).id;
    }

    const finish = async (topic) => client.complete((await client.take(topic))[0]);
    const calledIds = () => client.ids(`process-instance?superProcessInstance=${id}`);
    const remove = (calledId) => client.rest('DELETE', `process-instance/${calledId}`);
    const cancelIn = (instanceId, ...ids) =>
      client.rest('POST', `process-instance/${instanceId}/modification`, {
        instructions: ids.map((activityId) => ({ type: 'cancel', activityId })),
      });

    /** Returns the steps that each entry of the history names as left and as doubtful, once the log is seen to agree. */
    async function named() {
      const { entries } = (await api.get(`/sutra/instances/${id}/history`)).body;
      const pairs = entries
        .map(({ detail }) => [detail.undoStepsLeft, detail.undoStepsInDoubt])
        .filter((pair) => pair.some(Boolean));
      const lines = api.log.lines.filter((line) => line.includes('undo-steps-left') && line.includes(id));
      assert.equal(lines.length, pairs.flat().filter(Boolean).length);
      return pairs;
    }

    const LEFT = [['refund', undefined]];
    const WAYS = {
      'its deletion': async () => remove((await calledIds())[0]),
      'a modification of its caller': () => cancelIn(id, 'part'),
      'a modification that empties it': async () => cancelIn((await calledIds())[0], 'book'),
      'a modification that empties its caller': () => cancelIn(id, 'part', 'ship'),
      'a modification by a client of Camunda 8': async () => {
        const filter = { tenantId: tenant, elementId: 'part' };
        const [found] = (await client.ok('POST', '/v2/element-instances/search', { filter })).items;
        await client.ok('POST', `/v2/process-instances/${found.processInstanceKey}/modification`, {
          terminateInstructions: [{ elementInstanceKey: found.elementInstanceKey }],
        });
      },
    };

    for (const [name, cancel] of Object.entries(WAYS))
      it(`names the undo step of a called instance once, after ${name}`, async () => {
        await begin([order(calls('part', 'pay')), PAY]);
        await finish('charge');
        await cancel();
        assert.deepEqual(await named(), LEFT);
      });

    for (const [name, [models, expected]] of Object.entries({
      'a sub-process': [[order(SUB)], LEFT],
      'a process that has returned to it': [[order(calls('part', 'pay')), ...VIA_BANK], LEFT],
      'its unfinished call activity': [
        [order(calls('part', 'pay') + undoable('part', 'refund')), BARE],
        LEFT,
      ],
      'a model without undo steps': [[order(calls('part', 'pay')), BARE], []],
    }))
      it(`judges ${name}, and names nothing before the first effect`, async () => {
        await begin(models);
        await cancelIn(id, 'part');
        assert.deepEqual(await named(), []);
        await begin(models);
        await finish('charge');
        await cancelIn(id, 'part');
        assert.deepEqual(await named(), expected);
      });

    it('names the undo steps of an activity that a move ends, in the answer and the dry run too', async () => {
      const move = async (more) =>
        (await api.post(`/admin/instances/${id}/move`, { moves: [{ from: 'part', to: 'ship' }], ...more }))
          .body;
      for (const models of [[order(SUB)], [order(calls('part', 'pay')), PAY]]) {
        await begin(models);
        assert.doesNotMatch(JSON.stringify(await move({ dryRun: true })), /undo steps/);
        await finish('charge');
        for (const dryRun of [true, false])
          assert.match(
            JSON.stringify(await move({ dryRun })),
            /leaves these undo steps, which will not run: refund"/,
          );
        assert.deepEqual(await named(), LEFT);
      }
    });

    describe('after a migration that took the undo step away', () => {
      const ORDER = order(calls('part', 'pay'));
      const WITHOUT_UNDO = [VIA_BANK[0], seven('bank', 'charge', external('charge'))];
      const move = async (dryRun) =>
        (await api.post(`/admin/instances/${id}/move`, { moves: [{ from: 'part', to: 'ship' }], dryRun }))
          .body;

      async function migrate(models, more = {}, version = 2) {
        const deploymentId = await deploy(models, {}, version);
        const { status, body } = await api.post(`/admin/instances/${id}/migrate`, {
          deploymentId,
          accept,
          ...more,
        });
        assert.equal(status, 200, JSON.stringify(body));
      }

      async function charge(models = [ORDER, ...VIA_BANK]) {
        await begin(models);
        await finish('charge');
      }

      for (const [name, cancel] of Object.entries(WAYS))
        it(`names it after ${name}`, async () => {
          await charge();
          await migrate([ORDER, ...WITHOUT_UNDO]);
          await cancel();
          assert.deepEqual(await named(), LEFT);
        });

      it('names it in the answer and the dry run of a move', async () => {
        await charge();
        await migrate([ORDER, ...WITHOUT_UNDO]);
        for (const dryRun of [true, false])
          assert.match(JSON.stringify(await move(dryRun)), /will not run: refund"/);
      });

      it('does not name it again in the next run of the activity', async () => {
        await charge();
        await migrate([ORDER, ...WITHOUT_UNDO]);
        await client.rest('POST', `process-instance/${id}/modification`, {
          instructions: ['cancel', 'startBeforeActivity'].map((type) => ({ type, activityId: 'part' })),
        });
        await cancelIn(id, 'part');
        assert.deepEqual(await named(), LEFT);
      });

      it('names that of the unfinished activity itself', async () => {
        await charge([order(calls('part', 'pay') + undoable('part', 'refund')), BARE]);
        await migrate([ORDER, BARE]);
        await cancelIn(id, 'part');
        assert.deepEqual(await named(), LEFT);
      });

      it('names it if the call has gone too, and the activity was renamed twice', async () => {
        await charge();
        const models = (name) => [
          ORDER.replaceAll('"part"', `"${name}"`),
          seven('pay', 'book', external('book')),
        ];
        await migrate(models('piece'), { elements: { part: 'piece' } });
        await migrate(models('share'), { elements: { piece: 'share' } }, 3);
        await cancelIn(id, 'share');
        assert.deepEqual(await named(), LEFT);
      });

      it('names it if only a later activity still calls its process', async () => {
        await charge();
        const later = order(calls('part', 'pay') + calls('later', 'bank') + chain('part', 'later'));
        await migrate([later, seven('pay', 'book', external('book')), VIA_BANK[1]]);
        await cancelIn(id, 'part');
        assert.deepEqual(await named(), LEFT);
      });

      it('names nothing if the work was beside the activity, or came after the migration', async () => {
        const withMail = order(calls('part', 'pay') + calls('mail', 'post') + chain('fork', 'mail'));
        const post = seven('post', 'write', external('write'));
        await charge([withMail, post, ...VIA_BANK]);
        await migrate([withMail, post, ...WITHOUT_UNDO]);
        await cancelIn(id, 'mail');
        assert.deepEqual(await named(), []);
        await begin([ORDER, ...VIA_BANK]);
        await migrate([ORDER, ...WITHOUT_UNDO]);
        await finish('charge');
        await cancelIn(id, 'part');
        assert.deepEqual(await named(), []);
      });
    });

    it('names nothing after a move if a saga keeps the undo steps', async () => {
      const paid = { call: 'charge', compensate: [{ call: 'work', id: 'refund' }] };
      await begin([order(calls('part', 'pay'))], {
        'channels.yaml': 'channels: [{ name: work, transport: pull }, { name: charge, transport: pull }]',
        'flows/pay.yaml': JSON.stringify({ inputs: {}, steps: [paid, { call: 'work' }] }),
      });
      await api.complete(await api.fetchTask('charge'), {});
      const { status } = await api.post(`/admin/instances/${id}/move`, {
        moves: [{ from: 'part', to: 'ship' }],
      });
      assert.deepEqual([status, await named()], [200, []]);
    });

    it('names nothing of the work beside it', async () => {
      await begin([order(calls('part', 'pay')), ...VIA_BANK]);
      await finish('charge');
      await cancelIn(id, 'ship');
      assert.deepEqual(await named(), []);
    });

    for (const [name, [models, hasReturned]] of Object.entries({
      'is still running': [[PAY], false],
      'has returned': [[PAY], true],
      'has charged in a further process': [VIA_BANK, false],
    }))
      it(`tells one run from another that ${name}`, async () => {
        await begin([order(calls('part', 'pay', runs(3))), ...models]);
        const [done, busy] = await client.take('charge');
        await client.complete(done);
        if (hasReturned) await finish('book');
        await remove(busy.processInstanceId);
        // The removed run has finished nothing, but a worker holds its charge.
        assert.deepEqual(await named(), [[undefined, 'refund']]);
      });

    it('names the undo step of the one run that it ends', async () => {
      await begin([order(calls('part', 'pay', runs(2))), PAY]);
      const tasks = await client.take('charge');
      for (const task of tasks) await client.complete(task);
      await remove(tasks[0].processInstanceId);
      assert.deepEqual(await named(), LEFT);
    });

    it('doubts the undo step that a flow with inputs leaves to its caller', async () => {
      const steps = [{ call: 'charge', compensate: [{ call: 'work', id: 'refund' }] }, { call: 'work' }];
      await begin([order(calls('part', 'pay'))], {
        'channels.yaml': 'channels: [{ name: work, transport: pull }, { name: charge, transport: pull }]',
        'flows/pay.yaml': JSON.stringify({ inputs: {}, steps }),
      });
      await api.complete(await api.fetchTask('charge'), {});
      await remove((await calledIds())[0]);
      assert.deepEqual(await named(), [[undefined, 'refund']]);
    });
  });
}
