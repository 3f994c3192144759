/** A package has strict conditions, stable keys and contracts without naming them, and each key overrides its default. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';

const STABLE = /:[cs][0-9a-z]{16}$/;
const CHOICE = { choose: [{ when: '=order.amount > 10', steps: [{ set: { isLarge: true } }] }] };

for (const target of testDatabases())
  describe(`the defaults of a package on ${target.name}`, () => {
    let engine;
    let count = 0;
    before(async () => {
      engine = await TestEngine.start({ database: await target.open() });
    });
    after(() => engine.stop());

    /** The module, its flow and its pull channel have one name, which `stepsOf` gets. */
    const deploy = async (keys, stepsOf) => {
      const name = `m${(count += 1)}`;
      await engine.deploy({
        'package.yaml': JSON.stringify({
          ...keys,
          labels: { tenant: 'default', module: name, version: '1' },
        }),
        'channels.yaml': JSON.stringify({ channels: [{ name, transport: 'pull' }] }),
        [`flows/${name}.yaml`]: JSON.stringify({ steps: stepsOf(name) }),
      });
      return name;
    };
    const start = async (id, variables = {}) =>
      (await engine.post(`/sutra/processes/${id}/start`, { variables })).body.instanceId;

    for (const [keys, status, isStable] of [
      [{}, 'failed', true],
      [{ 'strict-conditions': true, 'stable-keys': true }, 'failed', true],
      [{ 'strict-conditions': false }, 'completed', true],
      [{ 'stable-keys': false }, 'failed', false],
    ] as const)
      test(`with ${JSON.stringify(keys)}, a null condition leaves its instance ${status}`, async () => {
        const name = await deploy(keys, (channel) => [{ call: channel, output: 'order' }, CHOICE]);
        const id = await start(name);
        const task = await engine.fetchTask(name);
        assert.equal(STABLE.test(task.idempotencyKey), isStable);
        await engine.complete(task, {});
        assert.equal((await engine.ended(id)).status, status);
      });

    test('a plain pull channel has a contract, so its version freezes its schema', async () => {
      const send = (type) => {
        const files = {
          'package.yaml': { labels: { tenant: 'default', module: 'frozen', version: type } },
          'channels.yaml': { channels: [{ name: 'book@1', transport: 'pull', codec: 'urn:answer' }] },
          'flows/frozen.yaml': { steps: [{ call: 'book@1', id: 'book' }] },
          'schemas/answer/default.json': { type },
        };
        return engine.post('/admin/deployments', {
          files: Object.entries(files).map(([path, data]) => ({ path, text: JSON.stringify(data) })),
        });
      };
      await send('object');
      const { contracts } = (await engine.get('/sutra/contracts?module=frozen')).body;
      assert.deepEqual(
        contracts.map(({ channel }) => channel),
        ['book@1'],
      );
      assert.equal((await send('string')).status, 409);
    });
  });
