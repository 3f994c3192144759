import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isFullRun } from '../../../support/full-run.ts';
import { Random } from '../random.ts';
import { corePlayer } from './core-play.ts';
import { breachesOf, breachText } from './laws.ts';
import { randomPlan, STEP_KINDS } from './steps.ts';

const PLAN_COUNT = isFullRun ? 3_000 : 150;

test('random flows keep the four laws of secrets on the pure core', async () => {
  const kinds = new Set<string>();
  for (let index = 0; index < PLAN_COUNT; index += 1) {
    const plan = randomPlan(new Random('secrets on the core', index));
    const breaches = await breachesOf(plan, corePlayer(plan));
    assert.ok(breaches.length === 0, breachText(plan, index, breaches));
    for (const kind of plan.kinds) kinds.add(kind);
  }
  assert.deepEqual(
    STEP_KINDS.filter((kind) => !kinds.has(kind)),
    [],
  );
});

test('the laws notice an engine that ignores the declarations', async () => {
  const plan = randomPlan(new Random('secrets on the core', 0));
  const play = corePlayer(plan);
  const breaches = await breachesOf(plan, (run) => play(Object.assign(run, { isDeclared: false })));
  assert.deepEqual(
    breaches.map(({ law }) => law),
    ['secrecy'],
  );
});
