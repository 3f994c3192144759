/** The contract of a task whose channel states none, under the default settings. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { anyDatabase } from '../../support/database.ts';
import { codeOf, stages } from './stage.ts';

const LIMIT = 20;
const TERMINAL = ['EXTERNAL_TASK.TERMINAL'];
const MANY = { attempts: LIMIT + 2, delay: 'PT0.001S', 'max-delay': 'PT0.001S' };

async function loseLocks(stage, count) {
  for (let lost = 0; lost < count; lost += 1) await stage.lose(await stage.take());
}

for (const target of anyDatabase()) {
  describe(`the default terms of a task, on ${target.name}`, { concurrency: true }, () => {
    const deploy = stages(target, { SUTRA_COMPAT_CAMUNDA7: 'true' });

    for (const [name, options, allowed] of [
      ['no options', null, LIMIT],
      ['a short retry', { retry: 2 }, LIMIT],
      ['a long retry', { retry: MANY }, LIMIT + 2],
      ['a long retry that lost locks use up', { retry: MANY, 'lost-lock': 'spends' }, LIMIT + 2],
    ] as const) {
      it(`let a task with ${name} lose ${allowed} locks in a row`, async () => {
        const stage = await deploy({ a: options });
        const id = await stage.start();
        await loseLocks(stage, allowed - 1);
        assert.deepEqual(await stage.incidents(id), []);
        await loseLocks(stage, 1);
        assert.deepEqual(await stage.incidents(id), TERMINAL);
      });
    }

    it('hold for a row that has none', async () => {
      const stage = await deploy({ a: null });
      const id = await stage.start();
      const first = await stage.take();
      const { contract } = await stage.task(first);
      const { knex } = stage.engine.engine.database;
      await knex.raw(`UPDATE external_task SET policy = policy - 'contract' WHERE id = ?`, [first.id]);
      assert.deepEqual((await stage.task(first)).contract, contract);
      await stage.lose(first);
      const second = await stage.take();
      assert.deepEqual([second.retries, second.effect], [first.retries, 'unknown']);
      assert.equal((await stage.complete(second)).body.receipt.status, 'completed');
      assert.equal(await stage.status(id), 'completed');
    });

    for (const [options, statuses] of [
      [null, [204, 204]],
      [{ 'lost-lock': 'spends' }, [204, 204]],
      [{ retry: 3 }, [400, 400]],
    ] as const) {
      it(`give ${statuses[0]} to a Camunda client that changes a waiting task with ${JSON.stringify(options)}`, async () => {
        const stage = await deploy({ a: options });
        await stage.start();
        const task = await stage.take();
        await stage.fail(task, 'failed', { retryTimeout: 'PT1H' });
        const path = `/engine-rest/external-task/${task.id}`;
        const answers = [
          await stage.engine.call('PUT', `${path}/retries`, { retries: 7 }),
          await stage.engine.post(`${path}/lock`, { workerId: 'w', lockDuration: 60_000 }),
        ];
        assert.deepEqual(
          answers.map(({ status }) => status),
          statuses,
        );
      });
    }

    it('keep a version deployable whose schema an earlier release froze in another form', async () => {
      const schema = {
        $schema: 'http://json-schema.org/draft-07/schema#',
        properties: { id: { $ref: '#/definitions/id', maxLength: 3 } },
        definitions: { id: { type: 'string' } },
      };
      const parts = [{ a: { effect: 'once' } }, [{ call: '$a', output: 'a' }], { out: schema }];
      const stage = await deploy(...parts);
      // This is the schema as it was written. Today's form lacks the keyword that its draft ignores.
      const document = JSON.stringify({ effect: 'once', input: null, output: { default: schema } });
      await stage.engine.engine.database
        .knex('contract')
        .where({ module: stage.module })
        .update({ document });
      const statuses = [
        (await stage.redeploy(...parts)).status,
        (await stage.redeploy(...parts, '2')).status,
      ];
      assert.deepEqual(statuses, [200, 201]);
      const changed = await stage.redeploy(parts[0], parts[1], { out: { ...schema, required: ['id'] } }, '3');
      assert.equal(codeOf(changed), '409 DEPLOYMENT.CONTRACT_CHANGED');
    });
  });
}
