/** A short run of the simulation on the pure core, and every story that once broke a rule. The long run is `run-simulation.ts`. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { assertEnoughRuns, hasFewerRuns } from '../../../support/enough-runs.ts';
import { coreStage, fallbackStage } from './core-world.ts';
import { OUTCOME_SITUATIONS } from './outcomes/situations.ts';
import { NOTATIONS } from './plan.ts';
import { Simulation, storyText } from './simulate.ts';
import {
  BLOCKED_INSTANCE,
  DEADLY_TASKS,
  PASSED_SECRET,
  REMOTE_CALL,
  REPEATED_CALL,
  SHARED_INPUT,
  SITUATION_EVENTS,
  SITUATION_PLANS,
  TASK_FOR_NOBODY,
} from './situations.ts';
import { Story } from './story.ts';

const SEED = Number(process.env['SUTRA_TEST_SEED'] ?? 1);
const PLAN_COUNT = hasFewerRuns ? 30 : 110;
const FALLBACK_COUNT = hasFewerRuns ? 11 : 66;

test('the rules hold in random processes under random orders of events', { timeout: 600_000 }, async () => {
  const simulation = new Simulation(coreStage);
  for (let index = 0; index < PLAN_COUNT; index += 1) {
    const finding = await simulation.run(SEED, index);
    if (finding !== null) assert.fail(storyText(await simulation.shrink(finding)));
  }
  const { counts, sights } = simulation;
  const missed = [
    ...NOTATIONS,
    'die',
    'repeat-report',
    'migrate',
    'cancel',
    'cancel-undoing',
    'resolve',
    'renew',
    'record',
    'redo',
    'fire',
    'overtake',
    'omit',
    'garble',
    'respond',
    'block',
    'request',
  ].filter((sight) => !sights.has(sight));
  assertEnoughRuns(missed.length === 0, `no story had ${missed.join(', ')}`);
  assertEnoughRuns(
    counts.replies > 200 && counts.undos > 200 && counts.refusedPlans < 25,
    JSON.stringify(counts),
  );
});

test('the laws of an unknown outcome hold in every way of leaving a call', { timeout: 600_000 }, async () => {
  const simulation = new Simulation(fallbackStage);
  for (let index = 0; index < FALLBACK_COUNT; index += 1) {
    const finding = await simulation.run(SEED, index);
    if (finding !== null) assert.fail(storyText(await simulation.shrink(finding)));
  }
  const missed = OUTCOME_SITUATIONS.filter((situation) => !simulation.sights.has(situation));
  assertEnoughRuns(missed.length === 0, `no story had ${missed.join(', ')}`);
  assertEnoughRuns(simulation.counts.refusedPlans < 4, JSON.stringify(simulation.counts));
});

test('the rules hold however and whenever an attempt of a payment ends', { timeout: 600_000 }, async () => {
  for (const plan of SITUATION_PLANS) {
    const finding = await new Simulation(coreStage).replayAll(plan, SITUATION_EVENTS);
    assert.equal(finding && storyText(finding), null);
  }
});

for (const [name, { plan, stories }] of Object.entries({
  'however the two calls of a payment with max-attempts end': REPEATED_CALL,
  'however a call with a transient secret ends, whose answer is passed on': PASSED_SECRET,
  'however an attempt ends after a block': BLOCKED_INSTANCE,
  'whenever a call to an HTTP service is stopped': REMOTE_CALL,
  'whenever a loop that gives a large input to a flow is stopped': SHARED_INPUT,
  'however the incident of a task for nobody ends': TASK_FOR_NOBODY,
}))
  test(`the rules hold ${name}`, async () => {
    const finding = await new Simulation(coreStage).replayAll(plan, stories);
    assert.equal(finding && storyText(finding), null);
  });

for (const [name, { plan, events, workerCount }] of Object.entries(DEADLY_TASKS))
  test(`a task that kills every worker ends with a person ${name}`, async () => {
    const story = new Story(plan, coreStage.worldsFor(plan)());
    await story.play(events);
    const countOf = (verb) => story.events.filter((event) => event.startsWith(verb)).length;
    // An operator can retry only a task that is out of attempts.
    assert.deepEqual([countOf('die'), countOf('retry')], [workerCount, 1]);
  });

test('a world that forgets a result breaks rule 1, and its story shrinks to that one call', async () => {
  const worldsFor = (plan) => {
    const makeWorld = coreStage.worldsFor(plan);
    return () => {
      const world = makeWorld();
      const report = world.report.bind(world);
      return Object.assign(world, { report: (attempt, given) => report(attempt, { ...given, result: {} }) });
    };
  };
  const simulation = new Simulation({ ...coreStage, worldsFor });
  const call = (id) => ({ id, kind: 'call', blocks: [] });
  const steps = [{ id: 'parallel1', kind: 'parallel', blocks: [[call('call2')], [call('call3')]] }];
  const events = ['fetch call2', 'pass 25', 'fail call2'];
  const found = await simulation.replay({ plan: { notation: 'flow', steps, jobs: [] }, events });
  const { failure, plan, events: left } = await simulation.shrink(found);
  assert.deepEqual([failure.signature, plan.steps, left], ['rule 1: call', [call('call2')], []]);
});

describe('a story that once broke a rule', () => {
  const rows = readFileSync(new URL('regressions.tsv', import.meta.url), 'utf8')
    .trimEnd()
    .split('\n');
  for (const [name, script] of rows.map((row) => row.split('\t'))) {
    test(name, async () => {
      const finding = await new Simulation(coreStage).replay(JSON.parse(script));
      assert.equal(finding && storyText(finding), null);
    });
  }
});
