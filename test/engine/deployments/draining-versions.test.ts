/** A replica starts without compiling its draining versions, and loads each one when something needs it. */
import assert from 'node:assert/strict';
import { after, before, beforeEach, describe, it } from 'node:test';
import { heapLimits } from '../../../base/heap-limits.ts';
import { measureLiveVersions } from '../../../engine/deployments/version-heap.ts';
import { camundaModel, catchMessage, inARow } from '../../server/api/camunda/v7/engine-rest.ts';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

/** Only these versions have their own correlation key, a channel with an XSD, and a Camunda 7 model. */
const [OWN_KEY, INVOICED, OF_CAMUNDA] = [2, 1, 4];

const labels = (module, version) => JSON.stringify({ labels: { tenant: 'default', module, version } });
const INVOICES = `
  - { name: invoices, transport: http, bind: POST /invoices, ack-mode: on-persist, codec: 'urn:invoice' }`;

/** Each version has its own flow, schema and sensitive variable. */
const parcels = (n) => ({
  'package.yaml': labels('parcels', `v${n}`),
  'channels.yaml': `channels:
  - { name: paid, transport: http, bind: POST /paid, ack-mode: on-persist }
  - { name: weigh, transport: pull, codec: 'urn:weight' }${n === INVOICED ? INVOICES : ''}`,
  'flows/parcel.yaml': JSON.stringify({
    variables: { [`pin${n}`]: { sensitive: true }, [`customer${n}`]: { 'subject-key': true } },
    steps: [
      {
        wait: [
          {
            channel: 'paid',
            alias: {
              order: { expression: 'order', message: n === OWN_KEY ? 'payload.old' : 'payload.order' },
            },
          },
          { signal: `go${n}` },
          { timer: { after: 'P1D' } },
          ...(n === INVOICED
            ? [{ channel: 'invoices', alias: { invoice: { expression: 'order', message: 'payload.Order' } } }]
            : []),
        ],
      },
      { call: 'weigh', input: { version: n }, output: 'weight' },
    ],
  }),
  'schemas/weight/default.json': JSON.stringify({ required: [`grams${n}`] }),
  ...(n === INVOICED && {
    'schemas/invoice/invoice.xsd': `<schema xmlns="http://www.w3.org/2001/XMLSchema"><element name="Invoice">
      <complexType><sequence><element name="Order" type="string"/></sequence></complexType></element></schema>`,
  }),
  ...(n === OF_CAMUNDA && {
    'bpmn/refund.bpmn': camundaModel(
      { refund: inARow({ approved: catchMessage('approved', 'approval') }) },
      '<bpmn:message id="approval" name="approval"/>',
    ),
  }),
});

for (const target of anyDatabase()) {
  describe(`draining versions on ${target.name}`, () => {
    let stored, engine, refundId;
    const versions = [];
    const restart = async () => {
      await engine?.stop();
      engine = await TestEngine.start({
        database: await stored.open(),
        env: { SUTRA_COMPAT_CAMUNDA7: 'true' },
      });
    };
    const table = (name) => engine.engine.database.knex(name);
    const logged = (event) =>
      engine.log.lines
        .filter((line) => line.split(' ')[1] === event)
        .map((line) => JSON.parse(line.slice(line.indexOf('{'))));
    const start = () => logged('deployments-live')[0];
    const loaded = () =>
      logged('deployment-loaded').map((line) => versions.findIndex(({ id }) => id === line.deploymentId));
    const begin = async (processId, variables = {}) => {
      const { status, body } = await engine.post(`/sutra/processes/${processId}/start`, { variables });
      assert.equal(status, 201, JSON.stringify(body));
      return body.instanceId;
    };
    const deployUpTo = async (last) => {
      for (let n = versions.length; n <= last; n += 1) {
        const id = await engine.deploy(parcels(n));
        const variables = { order: `order-${n}`, [`pin${n}`]: 'secret-4711', [`customer${n}`]: 'jane' };
        versions.push({ id, instanceId: await begin('parcel', variables) });
        if (n === OF_CAMUNDA) refundId = await begin('refund');
      }
    };
    const weighed = () => engine.fetchTask('weigh', { lockDuration: 'PT30M' });
    before(async () => {
      stored = await target.createInProcess();
    });
    beforeEach(restart);
    after(async () => {
      await engine.stop();
      await stored.drop();
    });

    it('compiles as many files at the start for 30 of them as for 3, and counts the heap of all', async () => {
      await deployUpTo(3);
      await restart();
      // The active version has a flow and a schema.
      assert.deepEqual(start(), { active: 1, draining: 3, compiledFiles: 2 });
      await deployUpTo(30);
      await restart();
      assert.deepEqual([start(), loaded()], [{ active: 1, draining: 30, compiledFiles: 2 }, []]);
      const metrics = await (await fetch(`${engine.url}/metrics`)).text();
      const { heapBytes } = await measureLiveVersions(engine.engine.database);
      assert.match(metrics, new RegExp(`^sutra_deployments_heap_bytes ${heapBytes}$`, 'm'));
    });

    it('compiles a version once if another release has summarised it, or none has', async () => {
      await table('deployment')
        .where({ id: versions[0].id })
        .update({ summary: null, summary_release: null });
      await table('deployment')
        .where({ id: versions[3].id })
        .update({ summary: '[]', summary_release: '9.0.0' });
      await restart();
      assert.equal(start().compiledFiles, 6);
      await restart();
      assert.equal(start().compiledFiles, 2);
    });

    it('routes a message by the key that only one of them reads', async () => {
      assert.equal((await engine.post('/paid', { old: 'order-2' })).status, 202);
      assert.deepEqual([(await weighed()).body, loaded()], [{ version: OWN_KEY }, [OWN_KEY]]);
    });

    it('validates a message on the channel that only one of them has', async () => {
      const send = (body) => engine.post('/invoices', body, { 'content-type': 'application/xml' });
      assert.equal((await send('<Invoice><Other/></Invoice>')).body.code, 'SUTRA.INBOUND.VALIDATION_FAILED');
      assert.equal((await send('<Invoice><Order>order-1</Order></Invoice>')).status, 202);
      assert.deepEqual([(await weighed()).body, loaded()], [{ version: INVOICED }, [INVOICED]]);
    });

    it("correlates Camunda 7's message on a channel that a model has added", async () => {
      assert.equal((await engine.post('/engine-rest/message', { messageName: 'approval' })).status, 204);
      assert.deepEqual([(await engine.ended(refundId)).status, loaded()], ['completed', [OF_CAMUNDA]]);
    });

    it('delivers a signal, and after another start checks a result by the right schema', async () => {
      await engine.post('/sutra/signals/go5', {});
      const task = await weighed();
      assert.deepEqual([task.body, loaded()], [{ version: 5 }, [5]]);
      await restart();
      assert.equal(
        (await engine.complete(task, { grams30: 1 })).body.code,
        'SUTRA.EXTERNAL_TASK.COMPLETION_REJECTED',
      );
      assert.deepEqual([(await engine.complete(task, { grams5: 1 })).status, loaded()], [200, [5]]);
    });

    it('fires a timer, and after another start hands out its task', async () => {
      await table('timer')
        .where({ instance_id: versions[6].instanceId })
        .update({ due_at: new Date(0) });
      await restart();
      await eventually(() => table('external_task').where({ instance_id: versions[6].instanceId }).first());
      await restart();
      assert.deepEqual([(await weighed()).body, loaded()], [{ version: 6 }, [6]]);
    });

    it('hides their sensitive values from a search and from a reader', async () => {
      const { body } = await engine.get('/sutra/instances?variable=pin7&value=secret-4711');
      assert.deepEqual(body.instances, []);
      await restart();
      const shown = JSON.stringify(await engine.instance(versions[7].instanceId));
      assert.deepEqual(
        [shown.includes('order-7'), shown.includes('secret-4711'), loaded()],
        [true, false, [7]],
      );
    });

    it('erases an instance', async () => {
      const { instanceId } = versions[8];
      await engine.post(`/sutra/instances/${instanceId}/cancel`, {});
      await restart();
      assert.equal((await engine.post(`/admin/instances/${instanceId}/erase`, {})).status, 200);
      assert.equal((await engine.get(`/sutra/instances/${instanceId}`)).status, 404);
    });

    it('runs the one that a call is bound to', async () => {
      const call = `<bpmn:callActivity id="call" calledElement="parcel" camunda:calledElementBinding="versionTag" camunda:calledElementVersionTag="v9">
        <bpmn:extensionElements><camunda:in variables="all"/></bpmn:extensionElements></bpmn:callActivity>`;
      await engine.deploy({
        'package.yaml': labels('shop', 'v1'),
        'bpmn/shop.bpmn': camundaModel({ shop: inARow({ call }) }),
      });
      await restart();
      await begin('shop', { order: 'called' });
      assert.deepEqual(loaded(), [9]);
      assert.equal((await engine.post('/paid', { order: 'called' })).status, 202);
      assert.deepEqual((await weighed()).body, { version: 9 });
    });

    it('measures the heap with all of them before it refuses a deployment', async (t) => {
      const { deploymentBytes } = heapLimits;
      t.after(() => Object.assign(heapLimits, { deploymentBytes }));
      Object.assign(heapLimits, { deploymentBytes: 1 });
      const files = Object.entries(parcels(31)).map(([path, text]) => ({ path, text }));
      const { body } = await engine.post('/admin/deployments', { files });
      assert.deepEqual([body.code, loaded().includes(29)], ['SUTRA.DEPLOYMENT.HEAP_FULL', true]);
    });

    it('makes one active again', async () => {
      await engine.deploy(parcels(10));
      const { deploymentId } = await engine.instance(await begin('parcel', { order: 'again' }));
      assert.equal(deploymentId, versions[10].id);
    });

    it('stops serving one that no longer compiles, and goes on with the others', async () => {
      await table('deployment_file')
        .whereIn('deployment_id', [versions[OWN_KEY].id, versions[11].id])
        .where({ path: 'flows/parcel.yaml' })
        .update({ content: Buffer.from('steps: 1') });
      await restart();
      assert.equal((await engine.post('/paid', { order: 'order-12' })).status, 202);
      assert.deepEqual((await weighed()).body, { version: 12 });
      assert.equal(
        (await engine.post('/paid', { order: 'order-11' })).body.code,
        'SUTRA.DEPLOYMENT.UNREADABLE',
      );
      const text = JSON.stringify((await engine.get(`/sutra/instances/${versions[11].instanceId}`)).body);
      assert.deepEqual([text.includes('secret-4711'), logged('deployment-unreadable').length], [false, 2]);
    });
  });
}
