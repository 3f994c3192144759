/** The law of migrations, on random changes to random flows. `oracle/run.ts migrations` tries many more. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertEnoughRuns, hasFewerRuns } from '../../../support/enough-runs.ts';
import { campaign, checks } from './oracle/judge.ts';

const seed = Number(process.env['SUTRA_TEST_SEED'] ?? 1);

test('a migration without a warning harms no instance, and a safe change has no warning', () => {
  const { counts, reports } = campaign(checks.migrations, { seed, count: hasFewerRuns ? 2 : 16 });
  assert.deepEqual(reports, []);
  // Each harmful run is one that an engine without these warnings would fail.
  assertEnoughRuns(
    counts['silent and harmless'] > 2 && counts['reported and harmful'] > 0,
    JSON.stringify(counts),
  );
});
