/** No fixture has the stories of the coming release yet, so today's build tells both halves, with a restart between them. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { isPaged } from '../../engine/core/state/snapshot-pages.ts';
import { snapshotDictionary } from '../../engine/store/instances/packed-text.ts';
import { postgresqlOnly } from '../support/database.ts';
import { TestEngine } from '../support/engine.ts';
import { eventually } from '../support/eventually.ts';
import { sql } from '../support/own-servers.ts';
import { releases } from './release-build.ts';
import { stories } from './stories.ts';
import { CENTURY, Client, packageOf } from './story.ts';

const env = { SUTRA_EXTERNAL_TASK_MAX_LOCK_DURATION: CENTURY, SUTRA_COMPAT_CAMUNDA8: 'true' };
const lastFormat = Math.max(...releases.map(({ format }) => format));

for (const target of postgresqlOnly()) {
  for (const story of stories.filter(({ format = 1 }) => format > lastFormat)) {
    it(`${story.name}: runs to its end after a restart`, async (t) => {
      const database = await target.create();
      let engine;
      t.after(async () => {
        await engine?.stop();
        await database.drop();
      });
      const restart = async (more = {}) => {
        await engine?.stop();
        engine = await TestEngine.start({ database: await database.open(), env: { ...env, ...more } });
        return new Client(engine.url, story.name, null);
      };
      const first = await restart({ SUTRA_INSTANCE_PACKED: String(story.name === 'packed') });
      await first.deploy(packageOf(story));
      const kept = await story.begin(first);
      const [{ snapshot }] = await sql(database.url, 'SELECT snapshot FROM instance');
      assert.equal(isPaged(snapshot), story.name === 'paged');
      assert.equal(snapshot.startsWith(snapshotDictionary.mark), story.name === 'packed');

      const client = await restart();
      await story.finish(client, kept);
      await eventually(async () => (await client.instance(kept.id)).status !== 'running');
      const { status, variables } = await client.instance(kept.id);
      assert.deepEqual([status, variables], ['completed', { ...variables, ...story.variables }]);
    });
  }
}
