/**
 * A flow means what it looks like: random flows do what a small interpreter of their rules does (`oracle/program.ts`).
 * A failure shows the smallest flow that has the fault. `oracle/run.ts` tries many more.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertEnoughRuns, hasFewerRuns } from '../../../support/enough-runs.ts';
import { campaign, checks } from './oracle/judge.ts';

const seed = Number(process.env['SUTRA_TEST_SEED'] ?? 1);

function assertNoFault(check, count) {
  const { counts, reports } = campaign(check, { seed, count: hasFewerRuns ? count / 10 : count });
  assert.equal(reports.length, 0, `${JSON.stringify(counts)}\n${reports.join('\n')}`);
  return counts;
}

test('a long loop keeps its outputs and its undo steps, also through a migration', () => {
  assertNoFault(checks['meaning-of-long-loops'], 6);
  const counts = assertNoFault(checks['repairs-of-long-loops'], 6);
  assertEnoughRuns(counts['migrated'] > 0 && counts['migration refused'] > 0, JSON.stringify(counts));
});

test('a flow makes the calls of the program, and ends as it does', () => {
  const counts = assertNoFault(checks.meaning, 100);
  assertEnoughRuns(counts['same'] > 90, JSON.stringify(counts));
});

test('so do the BPMN that convert writes, and the flow that it reads back', () => {
  const counts = assertNoFault(checks.convert, 20);
  assertEnoughRuns(counts['same'] > 15, JSON.stringify(counts));
});

test('a migration and the retry of an undo step change no call', () => {
  const counts = assertNoFault(checks.repairs, 40);
  assertEnoughRuns(counts['migrated'] > 10, JSON.stringify(counts));
});

test('a called flow with undo steps of its own waits for the late report of a call that only an end follows', () => {
  const { counts } = campaign(checks['meaning-of-functions'], { seed: 1, from: 66, count: 1, maxShrunk: 0 });
  assert.deepEqual(counts, { same: 1 });
});

test('flows with inputs make the calls of the program, also after convert or a migration, and lint calls none of their work idle', () => {
  const counts = assertNoFault(checks['meaning-of-functions'], 40);
  assertEnoughRuns(counts['same'] > 35, JSON.stringify(counts));
  assertNoFault(checks['convert-of-functions'], 10);
  assertNoFault(checks['repairs-of-functions'], 10);
  assertNoFault(checks['lint-of-functions'], 10);
});

test('moving blocks into flows with inputs changes no call', () => {
  const counts = assertNoFault(checks.law, 30);
  assertEnoughRuns(counts['same'] > 15, JSON.stringify(counts));
});

test('a flow that is accepted has no race', () => {
  const counts = assertNoFault(checks.races, 40);
  assertEnoughRuns(
    counts['same'] > 5 && counts['refused with SUTRA.FLOWS.VARIABLE_RACE'] > 0,
    JSON.stringify(counts),
  );
});

test('a step that lint calls idle or unreachable never has an effect', () => {
  const counts = assertNoFault(checks.lint, 40);
  assertEnoughRuns(counts['idle indeed'] > 3, JSON.stringify(counts));
});
