/** No fixture has the stories of the coming release yet, so today's build tells both halves, with a restart between them. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { postgresqlOnly } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { releases } from './release-build.ts';
import { stories } from './stories.ts';
import { CENTURY, Client, packageOf } from './story.ts';

const env = { SUTRA_EXTERNAL_TASK_MAX_LOCK_DURATION: CENTURY, SUTRA_COMPAT_CAMUNDA8: 'true' };
const lastFormat = Math.max(...releases.map(({ format }) => format));

it('each story has a name of its own, under which a fixture keeps its notes', () => {
  const names = stories.map(({ name }) => name);
  assert.deepEqual(names, [...new Set(names)]);
});

for (const target of postgresqlOnly()) {
  for (const story of stories.filter(({ format = 1 }) => format > lastFormat)) {
    it(`${story.name}: runs to its end after a restart`, async (t) => {
      const database = await target.create();
      let engine;
      t.after(async () => {
        await engine?.stop();
        await database.drop();
      });
      const restart = async () => {
        await engine?.stop();
        engine = await TestEngine.start({ database: await database.open(), env });
        return new Client(engine.url, story.name, null);
      };
      const first = await restart();
      await first.deploy(packageOf(story));
      const kept = await story.begin(first);

      const client = await restart();
      await story.finish(client, kept);
      await eventually(async () => (await client.instance(kept.id)).status !== 'running');
      const { status, variables } = await client.instance(kept.id);
      assert.equal(status, story.isCancelled ? 'terminated' : 'completed');
      for (const [name, value] of Object.entries(story.variables ?? {}))
        assert.deepEqual(variables[name], value, name);
    });
  }
}
