import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hasFewerRuns } from '../../../support/enough-runs.ts';
import { Random } from '../random.ts';
import { sagaPlan, tidyStory } from './cancelled-sagas.ts';
import { coreStage } from './core-world.ts';
import { withChoices } from './random-plans.ts';
import { Simulation, storyText } from './simulate.ts';

const SEED = Number(process.env['SUTRA_TEST_SEED'] ?? 1);
const PLAN_COUNT = hasFewerRuns ? 24 : 200;

test(
  'a cancellation or a migration names all that it leaves to undo, and nothing else',
  { timeout: 600_000 },
  async () => {
    const simulation = new Simulation(coreStage);
    for (let index = 0; index < PLAN_COUNT; index += 1) {
      const random = new Random(SEED, index, 'saga');
      const plan = { ...withChoices(sagaPlan(random), random), isTidy: true };
      const stories = Array.from({ length: 10 }, () => tidyStory(plan, random));
      const finding = await simulation.replayAll(plan, stories);
      if (finding !== null) assert.fail(storyText(await simulation.shrink(finding)));
    }
  },
);

test('that holds among failures and repairs too', { timeout: 600_000 }, async () => {
  const simulation = new Simulation({ ...coreStage, planOf: sagaPlan, storiesPerPlan: 6 });
  for (let index = 0; index < PLAN_COUNT / 4; index += 1) {
    const finding = await simulation.run(SEED, index);
    if (finding !== null) assert.fail(storyText(await simulation.shrink(finding)));
  }
  assert.equal(simulation.counts.refusedPlans, 0);
});
