/**
 * The laws of a pause, on the pure core. The instance is paused around the reports of workers, and while time passes.
 *
 * 1. Nothing begins while it is paused, whatever is tried.
 * 2. All other rules of the simulation still hold, so nothing is lost.
 * 3. If no time passes in its pauses, the story goes as it would have without them.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertEnoughRuns, hasFewerRuns } from '../../../support/enough-runs.ts';
import { demand } from '../fuzz-failure.ts';
import { Random } from '../random.ts';
import { coreStage, fallbackStage } from './core-world.ts';
import { Simulation, storyText, type Stage } from './simulate.ts';
import { Story } from './story.ts';
import type { View, World } from './world.ts';

const SEED = Number(process.env['SUTRA_TEST_SEED'] ?? 1);
const PLAN_COUNT = hasFewerRuns ? 6 : 30;
const STORY_COUNT = 4;

const BEGINNINGS = new Set(['entered', 'completed', 'sent', 'timerFired', 'attemptStarted', 'ended']);

const counts = { pauses: 0, keptOutcomes: 0 };

function beginningsIn({ history }: View): number {
  return history.filter(({ event }) => BEGINNINGS.has(event)).length;
}

/** Tries all that could move the instance. */
async function tempt(world: World, { waits, tasks }: View): Promise<void> {
  const keys = new Set(waits.map(({ idempotencyKey }) => idempotencyKey));
  const attempts = [];
  for (const { kind, id, tokenId, elementId } of waits) {
    if (kind === 'timer') attempts.push(await world.fireTimer(id));
    if (kind === 'user-task') attempts.push(await world.completeUserTask(tokenId, {}));
    if (kind === 'signal') attempts.push(await world.signal(elementId, {}));
  }
  for (const { channel, idempotencyKey } of tasks)
    if (keys.has(idempotencyKey)) attempts.push((await world.fetch(channel, 1_000, 'intruder')) !== null);
  demand(!attempts.includes(true), 'pause 1: taken', 'a paused instance has let something in');
}

async function whilePaused<Result>(world: World, act: () => Promise<Result>): Promise<Result> {
  if (!(await world.pause())) return act();
  const before = await world.view();
  const [beginningCount, entryCount] = [beginningsIn(before), before.history.length];
  const result = await act();
  await tempt(world, await world.view());
  const after = await world.view();
  demand(beginningsIn(after) === beginningCount, 'pause 1: begun', 'a paused instance has gone on');
  counts.pauses += 1;
  counts.keptOutcomes += after.history
    .slice(entryCount)
    .filter(({ event }) => event === 'outcomeKept').length;
  demand(await world.resume(), 'pause 2: resume', 'the resume was refused');
  return result;
}

/** Pauses the instance around every call of these methods. Calls that are made together get one pause each. */
function pausing(world: World, methods: readonly string[]): World {
  let last: Promise<unknown> = Promise.resolve();
  for (const name of methods) {
    const plain = world[name].bind(world);
    world[name] = (...given: unknown[]) =>
      (last = last.then(() => whilePaused(world, () => plain(...given))));
  }
  return world;
}

function stageOf(stage: Stage, wrap: (makeWorld: () => World) => World): Stage {
  return {
    ...stage,
    worldsFor: async (plan) => {
      const makeWorld = await stage.worldsFor(plan);
      return makeWorld && (() => wrap(makeWorld));
    },
  };
}

async function simulate(stage: Stage): Promise<void> {
  const simulation = new Simulation(stage);
  for (let index = 0; index < PLAN_COUNT; index += 1) {
    const finding = await simulation.run(SEED, index);
    if (finding !== null) assert.fail(storyText(await simulation.shrink(finding)));
  }
}

for (const [name, stage] of Object.entries({ 'random processes': coreStage, fallbacks: fallbackStage })) {
  test(`nothing begins in a pause, and nothing is lost, in ${name}`, { timeout: 600_000 }, async () => {
    let count = 0;
    // A timeout that stands still in every pause would never pass.
    const methods = (): string[] =>
      count++ % 2 === 0 ? ['report', 'respond', 'pass'] : ['report', 'respond'];
    await simulate(stageOf(stage, (makeWorld) => pausing(makeWorld(), methods())));
    assertEnoughRuns(counts.pauses > 1_000 && counts.keptOutcomes > 300, JSON.stringify(counts));
  });

  test(`a story of ${name} ends as it would have without its pauses`, { timeout: 600_000 }, async () => {
    const withTwin = (makeWorld: () => World): World =>
      Object.assign(makeWorld(), { makeTwin: () => pausing(makeWorld(), ['report', 'respond']) });
    const simulation = new Simulation(stageOf(stage, withTwin));
    for (let index = 0; index < PLAN_COUNT; index += 1) {
      // These plans have stable keys. A kept result takes a number, so numbered keys would differ.
      const plan = stage.planOf(new Random(SEED, index, 'plan'), index);
      const makeWorld = await stage.worldsFor(plan);
      for (let number = 0; makeWorld !== null && number < STORY_COUNT; number += 1) {
        // Both worlds play the script, because it lacks the events that were tried in vain while it was made up.
        const story = new Story(plan, makeWorld());
        await story.play(new Random(SEED, index, number));
        const finding = await simulation.replay({ plan, events: story.events });
        if (finding !== null) assert.fail(storyText(await simulation.shrink(finding)));
      }
    }
  });
}
