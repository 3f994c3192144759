/** Erasure treats an original and its copies as one family. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { postgresqlOnly } from '../../support/database.ts';
import { keysEnv, rekey } from '../../support/encryption.ts';
import { principalWith, startSecured } from '../../support/principals.ts';
import { dump, remove, sql, untilDone } from '../tenant-removal/tenant-data.ts';
import { ask, shopOn } from './shop.ts';

const KEYS = 'customer: { subject-key: true }, email: { subject-key: true }';

for (const target of postgresqlOnly())
  describe(`erasing reruns on ${target.name}`, () => {
    let stored, engine;
    const open = async (...keys) => {
      engine = await startSecured({ database: await stored.open(), env: keysEnv(...keys) });
    };
    before(async () => {
      stored = await target.create();
      await open('one');
    });
    after(() => engine.stop().finally(() => stored.drop()));

    /** The copy is live, and its version declares no subject keys. */
    async function family(tenant, customer = 'ann') {
      const { deploy, start, rerun, list } = shopOn(engine, tenant);
      const deploymentId = await deploy(['{ set: { seen: true } }'], { variables: KEYS });
      const id = await start({ customer, email: 'ann@example.com' });
      await deploy([ask('sign')]);
      return { id, copyId: (await rerun(id)).rerunAs, deploymentId, list };
    }
    const eraseAnn = async (keyId, more = {}) =>
      (await engine.post('/admin/subjects/erase', { keyId, subjectName: 'customer', value: 'ann', ...more }))
        .body;

    it("does not take the inherited subject keys for other people's, and keeps a family that is shared", async () => {
      await family('alone');
      await family('shared', ['ann', 'bob']);
      assert.equal((await eraseAnn('alone')).erasedCount, 2);
      assert.equal((await eraseAnn('shared')).kept.length, 2);
    });

    it('judges a copy of a copy alike, also when nothing is left of the others', async () => {
      for (const [tenant, customer, count] of [
        ['twice', 'ann', 1],
        ['twice-shared', ['ann', 'bob'], 0],
      ]) {
        const { id, copyId } = await family(tenant, customer);
        const { cancel, rerun } = shopOn(engine, tenant);
        await cancel(copyId);
        await rerun(copyId, { includeCopies: true });
        await sql(engine, 'DELETE FROM instance WHERE id IN (?, ?)', [id, copyId]);
        await sql(engine, 'DELETE FROM instance_subject WHERE instance_id IN (?, ?)', [id, copyId]);
        assert.equal((await eraseAnn(tenant)).erasedCount, count);
      }
    });

    it('reaches the copy in another deployment, also among more matches than one request takes', async () => {
      const { id, deploymentId, list } = await family('many');
      await sql(
        engine,
        `INSERT INTO instance_subject (instance_id, id, tenant, deployment_id, data, gone_at)
         SELECT gen_random_uuid(), id, tenant, deployment_id, data, now()
         FROM instance_subject, generate_series(1, 1000) WHERE instance_id = ? AND process_id IS NULL`,
        [id],
      );
      for (const count of [1000, 2])
        assert.equal((await eraseAnn('many', { deploymentId })).erasedCount, count);
      assert.deepEqual(await list(), []);
    });

    it("does not search for the family's link as if it were a key", async () => {
      const { id } = await family('link');
      await engine.post('/sutra/jobs', { tenant: 'link', channel: 'notes', input: `rerun:${id}` });
      assert.deepEqual((await engine.post(`/admin/instances/${id}/erase`, {})).body.kept, []);
    });

    it('tells another tenant nothing, and leaves nothing of a removed one', async () => {
      const { id, copyId } = await family('gone');
      const stranger = await principalWith(engine, [{ role: 'admin', tenant: 'other' }]);
      const answer = async (each, verb) =>
        JSON.stringify((await stranger.post(`/admin/instances/${each}/${verb}`, {})).body).replaceAll(
          each,
          '',
        );
      for (const verb of ['erase', 'rerun'])
        for (const each of [id, copyId])
          assert.equal(await answer(each, verb), await answer(`0${'f'.repeat(7)}${id.slice(8)}`, verb));
      await untilDone(engine, (await remove(engine, 'gone')).operationId);
      for (const [table, rows] of Object.entries(await dump(engine, [])))
        if (!table.includes('audit')) assert.doesNotMatch(rows.join(), new RegExp(`${id}|${copyId}`), table);
    });

    it('finds the copy by its inherited keys after a key rotation', async () => {
      const { copyId } = await family('rotated');
      await engine.stop();
      await rekey(stored.env, 'two', 'one');
      await open('two');
      const { deploymentId } = await engine.instance(copyId);
      assert.equal((await eraseAnn('rotated', { deploymentId })).erasedCount, 2);
    });
  });
