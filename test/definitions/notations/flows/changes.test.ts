/** The law of deployments, on random changes to random flows. `oracle/run.ts deployments` tries many more. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertEnoughRuns, hasFewerRuns } from '../../../support/enough-runs.ts';
import { judgeDeployment } from './oracle/deployments.ts';
import { campaign, checks } from './oracle/judge.ts';

const seed = Number(process.env['SUTRA_TEST_SEED'] ?? 1);

test('a change without a finding harms no old instance, and a safe change has no finding', () => {
  const { counts, reports } = campaign(checks.deployments, { seed, count: hasFewerRuns ? 2 : 20 });
  assert.deepEqual(reports, []);
  assertEnoughRuns(
    counts['silent and harmless'] > 4 && counts['reported and harmful'] > 2,
    JSON.stringify(counts),
  );
});

test('the oracle notices an engine that reports nothing', () => {
  const silent = { judge: (flow, own) => judgeDeployment(flow, own, () => []) };
  const { counts } = campaign(silent, { seed: 1, count: 5, maxShrunk: 0 });
  assert.ok(counts['harm without a finding'] > 0, JSON.stringify(counts));
});
