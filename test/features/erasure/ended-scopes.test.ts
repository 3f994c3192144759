/** A subject key finds its instance although no stored snapshot has ever had its value. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { anyDatabase } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { TestEngine } from '../../support/engine.ts';
import { ok, start } from './people.ts';

const SUBJECT = 'variables: { customerId: { subject-key: true } }';
const manifest = (module) => `labels: { tenant: acme, module: ${module}, version: '1' }`;

for (const target of anyDatabase()) {
  describe(`the subject key of a scope that ends, on ${target.name}`, () => {
    let engine;
    before(async () => {
      const env = keysEnv('k1');
      engine = await TestEngine.start({ database: await target.open(), env });
      await engine.deploy({
        'package.yaml': manifest('people'),
        'channels.yaml': 'channels: [{ name: look-up, transport: pull }]',
        'flows/find.yaml': `${SUBJECT}\nsteps: [{ call: look-up, output: found }, { set: { customerId: =found.id } }]`,
        'flows/note.yaml': `${SUBJECT}\nsteps: [{ set: { customerId: =who } }]`,
        'flows/order.yaml': 'steps: [{ flow: find }]',
      });
      await engine.deploy({
        'package.yaml': manifest('shop'),
        'flows/list.yaml':
          'steps: [{ for-each: who, in: =all, steps: [{ flow: note, input: { who: =who } }] }]',
      });
    });
    after(() => engine.stop());

    const erase = async (value, more = {}) =>
      (
        await ok(engine, 'POST', '/admin/subjects/erase', {
          keyId: 'acme',
          subjectName: 'customerId',
          value,
          ...more,
        })
      ).erasedCount;

    it('is indexed if a called flow sets it in its last turn', async () => {
      await start(engine, 'order', {});
      await engine.complete(await engine.fetchTask('look-up'), { id: 'c-1', other: 'c-2' });
      assert.deepEqual([await erase('c-2'), await erase('c-1')], [0, 1]);
    });

    it('is indexed if a flow of another package begins and ends in one turn, in a loop', async () => {
      await start(engine, 'list', { all: ['c-3', 'c-4'] });
      assert.deepEqual([await erase('c-3'), await erase('c-3', { includeShared: true })], [0, 1]);
    });
  });
}
