import assert from 'node:assert/strict';
import { test } from 'node:test';
import { anyDatabase } from '../../../support/database.ts';
import { collectingLog } from '../../../support/engine.ts';
import { isFullRun } from '../../../support/full-run.ts';
import { startSecured } from '../../../support/principals.ts';
import { Random } from '../random.ts';
import { ENGINE_ENV, enginePlayer, startApi } from './engine-play.ts';
import { breachesOf, breachText } from './laws.ts';
import { randomPlan } from './steps.ts';

const PLAN_COUNT = isFullRun ? 80 : 8;

test('random flows keep the four laws of secrets on an engine', async (t) => {
  const [api, log] = [await startApi(), collectingLog()];
  const env = { ...ENGINE_ENV, SUTRA_OUTBOUND_ALLOW: api.url };
  const admin = await startSecured({ database: await anyDatabase()[0].open(), env, log });
  t.after(() => admin.stop().finally(api.stop));
  const play = enginePlayer(admin, api, log.lines);
  for (let index = 0; index < PLAN_COUNT; index += 1) {
    const plan = randomPlan(new Random('secrets on an engine', index));
    const breaches = await breachesOf(plan, play);
    assert.ok(breaches.length === 0, breachText(plan, index, breaches));
  }
});
