/** Old versions stay live for as long as their instances wait. They must neither fill the heap nor get each other's meaning. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { heapLimits } from '../../../base/heap-limits.ts';
import { runInSlices } from '../../../base/steps.ts';
import { LazyDecisions } from '../../../definitions/dmn/lazy-decisions.ts';
import { PackageParts, VERSION_BYTES } from '../../../definitions/package/package-parts.ts';
import { compilePackage, packageSteps } from '../../../definitions/package/package.ts';
import { measureLiveVersions } from '../../../engine/deployments/version-heap.ts';
import { camundaModel, inARow } from '../../server/api/camunda/v7/engine-rest.ts';
import { anyDatabase } from '../../support/database.ts';
import { decisionModel, inputData, table } from '../../support/decisions.ts';
import { EngineProcess, freePort } from '../../support/engine-process.ts';
import { TestEngine } from '../../support/engine.ts';

const LONG = { lockDuration: 'PT30M' };

/** Each zone costs `price`. */
const prices = (price, ruleCount = 1) =>
  decisionModel(
    inputData('zone') +
      table(
        'tariff',
        Array.from({ length: ruleCount }, (_, n) => `[${n}..${n + 1}) -> ${price}`),
        { inputs: ['zone'], hitPolicy: 'FIRST' },
      ),
  );

const shipping = (version, { module = 'shipping', ...files } = {}) => ({
  'package.yaml': JSON.stringify({ labels: { tenant: 'default', module, version: `v${version}` } }),
  'channels.yaml': `channels:
  - { name: weigh, transport: pull, codec: 'urn:parcel' }
  - { name: bill, transport: pull }`,
  [`flows/${module}.yaml`]: JSON.stringify({
    steps: [
      { call: 'weigh', output: 'parcel' },
      { decide: 'tariff', input: { zone: '=parcel.zone' }, output: 'price' },
      { render: 'label.txt.hbs', output: 'label' },
      { call: 'bill', input: { price: '=price', label: '=label' } },
    ],
  }),
  'rules/prices.dmn': prices(1),
  'schemas/parcel/default.json': '{ "properties": { "vat": { "enum": [0.07] } } }',
  'templates/label.txt.hbs': 'parcel',
  ...files,
});

it('a stored package is loaded without compiling its decisions', () => {
  const task =
    '<bpmn:businessRuleTask id="rate" camunda:decisionRef="tariff" camunda:resultVariable="price"/>';
  const ofCamunda = { 'bpmn/rate.bpmn': camundaModel({ rating: inARow({ rate: task }) }) };
  const files = Object.entries(shipping(1, ofCamunda)).map(([path, text]) => ({
    path,
    content: Buffer.from(text),
  }));
  const parts = new PackageParts(new Map(), true);
  const { model, findings } = compilePackage(files, { parts });
  assert.deepEqual(
    findings.filter(({ severity }) => severity === 'error'),
    [],
  );
  const { value: decisions } = parts.used.find(({ value }) => value instanceof LazyDecisions);
  assert.deepEqual([model.decisions.called('tariff').name, decisions.isLoaded], ['tariff', false]);
  assert.deepEqual([model.decisions.called('tariff').inputs.length, decisions.isLoaded], [1, true]);
});

it('versions share their XSD files, whatever JSON Schema has changed', async () => {
  const known = new Map();
  const codecOf = async (version, element, schema) => {
    const texts = shipping(version, {
      'schemas/parcel/default.json': schema,
      'schemas/invoice/invoice.xsd': `<schema xmlns="http://www.w3.org/2001/XMLSchema"><element name="${element}"/></schema>`,
    });
    texts['channels.yaml'] += `\n  - { name: invoices, transport: http, codec: 'urn:invoice' }`;
    const files = Object.entries(texts).map(([path, text]) => ({ path, content: Buffer.from(text) }));
    const parts = new PackageParts(known, true);
    const { model } = await runInSlices(packageSteps(files, { parts }));
    for (const part of parts.used) known.set(part.key, part);
    return model.channels.get('invoices').folder.xsd;
  };
  const first = await codecOf(1, 'Invoice', '{}');
  assert.equal(await codecOf(2, 'Invoice', '{ "type": "object" }'), first);
  assert.deepEqual(
    [first.typeNames, (await codecOf(3, 'Credit', '{}')).typeNames],
    [['Invoice'], ['Credit']],
  );
});

for (const target of anyDatabase()) {
  describe(`many live versions on ${target.name}`, () => {
    let stored, engine;
    const restart = async () => {
      await engine?.stop();
      engine = await TestEngine.start({ database: await stored.open() });
    };
    const heapBytes = async () => {
      const text = await (await fetch(`${engine.url}/metrics`)).text();
      return Number(/^sutra_deployments_heap_bytes (\d+)/m.exec(text)[1]);
    };
    const begin = async (files) => {
      await engine.deploy(files);
      assert.equal((await engine.post('/sutra/processes/shipping/start', {})).status, 201);
      return engine.fetchTask('weigh', LONG);
    };
    before(async () => {
      stored = await target.createInProcess();
      await restart();
    });
    after(async () => {
      await engine.stop();
      await stored.drop();
    });

    it('holds equal files once, also after a restart, and sutra db status knows how much that is', async () => {
      await begin(shipping(1));
      const ofOne = await heapBytes();
      await begin(shipping(2));
      await begin(shipping(3));
      assert.equal(await heapBytes(), ofOne + 2 * VERSION_BYTES);
      await restart();
      assert.equal(await heapBytes(), ofOne + 2 * VERSION_BYTES);
      assert.deepEqual(await measureLiveVersions(engine.engine.database), {
        activeCount: 1,
        drainingCount: 2,
        heapBytes: await heapBytes(),
      });
    });

    it('warns once when they take most of their limit', async (t) => {
      const { deploymentBytes } = heapLimits;
      t.after(() => Object.assign(heapLimits, { deploymentBytes }));
      const warningCount = () =>
        engine.log.lines.filter((line) => line.includes('deployments-heap-high')).length;
      assert.equal(warningCount(), 0);
      Object.assign(heapLimits, { deploymentBytes: (await heapBytes()) / 0.9 });
      await restart();
      assert.equal(warningCount(), 1);
      const [{ id }] = await engine.engine.database.knex('deployment').where({ state: 'active' });
      assert.ok((await engine.call('DELETE', `/admin/deployments/${id}`)).status < 300);
      assert.equal(warningCount(), 1);
    });

    for (const isRestarted of [false, true])
      it(`runs each instance by its own version's table, template and schema${isRestarted ? ' after a restart' : ''}`, async () => {
        const versions = [
          [{}, { price: 1, label: 'parcel' }],
          [{ 'rules/prices.dmn': prices(2) }, { price: 2, label: 'parcel' }],
          [{ 'templates/label.txt.hbs': 'box' }, { price: 1, label: 'box' }],
          [{ 'schemas/parcel/default.json': '{}' }, { price: 1, label: 'parcel' }, true],
          [{}, { price: 1, label: 'parcel' }],
        ];
        const tasks = [];
        for (const [index, [changes]] of versions.entries())
          tasks.push(await begin(shipping(`${isRestarted}${index}`, changes)));
        if (isRestarted) await restart();
        for (const [index, [, billed, takesLongNumber = false]] of versions.entries()) {
          const result = `{ "workerId": "worker-1", "result": { "zone": 0, "vat": 0.070000000000000007 } }`;
          const { status } = await engine.post(`/sutra/external-tasks/${tasks[index].id}/complete`, result);
          if (status !== 200) await engine.complete(tasks[index], { zone: 0 });
          assert.deepEqual(
            [status === 200, (await engine.fetchTask('bill', LONG)).body],
            [takesLongNumber, billed],
          );
        }
      });
  });

  describe(`versions with large tables in a heap of 128 MB on ${target.name}`, () => {
    const VERSION_COUNT = 10;
    /** The table takes about 10 MB when it is compiled. */
    const large = (version, module) =>
      shipping(version, { module, 'rules/prices.dmn': prices(version, 2_000) });
    let store, replica, client;
    const start = async () => {
      replica = new EngineProcess(await freePort(), {
        ...store.env,
        NODE_OPTIONS: '--max-old-space-size=128',
      });
      await replica.start();
      client = new TestEngine(replica, null);
    };
    before(async () => {
      store = await target.create();
      await start();
    });
    after(async () => {
      await replica.kill();
      await store.drop();
    });

    it('takes a table in each version, refuses what does not fit, and starts again on what it took', async () => {
      const tasks = [];
      for (let version = 0; version < VERSION_COUNT; version += 1) {
        await client.deploy(large(version));
        await client.post('/sutra/processes/shipping/start', {});
        tasks.push(await client.fetchTask('weigh', LONG));
      }
      let answer;
      for (let n = 100; n < 115 && answer?.body.code === undefined; n += 1) {
        const files = Object.entries(large(n, `other${n}`)).map(([path, text]) => ({ path, text }));
        answer = await client.post('/admin/deployments', { files });
      }
      assert.deepEqual([answer.status, answer.body.code], [409, 'SUTRA.DEPLOYMENT.HEAP_FULL']);

      await replica.kill('SIGTERM');
      await start();
      for (const [version, task] of tasks.entries()) {
        assert.equal((await client.complete(task, { zone: 7 })).status, 200);
        assert.equal((await client.fetchTask('bill', LONG)).body.price, version);
      }
    });
  });
}
