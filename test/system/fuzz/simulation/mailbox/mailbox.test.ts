/** Seeded stories of messages, timers, handlers and pauses. `story.ts` has the laws. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { postgresqlOnly } from '../../../../support/database.ts';
import { Random } from '../../random.ts';
import { packageOf, randomPlan } from './plan.ts';
import { deploy, Story } from './story.ts';
import { replicaWorld, testEngineWorld, type World } from './worlds.ts';

const SEED = Number(process.env['SUTRA_TEST_SEED'] ?? 1);
const PLAN_COUNT = Number(process.env['SUTRA_TEST_PLANS'] ?? 12);
const STORIES_PER_PLAN = 3;
const SIGHTS = [
  'adopted',
  'dead letter',
  'late for a round',
  'message first',
  'timer first',
  'paused',
  'queued while calling',
  'queued while handling',
];

async function playAll(world: World): Promise<Set<string>> {
  const sights = new Set<string>();
  for (let index = 0; index < PLAN_COUNT; index += 1) {
    const plan = randomPlan(new Random(SEED, index, 'plan'));
    const module = `plan${index}`;
    await deploy(world, plan, module);
    for (let number = 0; number < STORIES_PER_PLAN; number += 1) {
      const story = new Story(world, plan, module, `r${index}x${number}`, new Random(SEED, index, number));
      try {
        await story.play();
      } catch (error) {
        const flow = JSON.stringify(JSON.parse(packageOf(plan, module)['flows/story.yaml']));
        assert.fail(`seed ${SEED}, ${module}: ${flow}\n${story.lines.join('\n')}\n${error.stack}`);
      }
      for (const sight of story.oracle.sights) sights.add(sight);
    }
  }
  return sights;
}

test('the laws of the mailbox hold on the test engine', { timeout: 900_000 }, async (t) => {
  const world = await testEngineWorld();
  t.after(() => world.stop());
  const sights = await playAll(world);
  assert.deepEqual(
    SIGHTS.filter((sight) => !sights.has(sight)),
    [],
  );
});

for (const target of postgresqlOnly()) {
  test(
    `the laws of the mailbox hold through two replicas on ${target.name}`,
    { timeout: 900_000 },
    async (t) => {
      const world = await replicaWorld(target, new Random(SEED, 'replicas'));
      t.after(() => world.stop());
      const sights = await playAll(world);
      assert.deepEqual(
        [...SIGHTS, 'behind'].filter((sight) => !sights.has(sight)),
        [],
      );
    },
  );
}
