/**
 * A flow means what it looks like: random flows do what a small interpreter of their rules does (`oracle/program.ts`).
 * A failure shows the smallest flow that has the fault. `oracle/run.ts` tries many more.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertEnoughRuns, hasFewerRuns } from '../../support/enough-runs.ts';
import { campaign, checks } from './oracle/judge.ts';

const seed = Number(process.env['SUTRA_TEST_SEED'] ?? 1);

function assertNoFault(check, count) {
  const { counts, reports } = campaign(check, { seed, count: hasFewerRuns ? count / 10 : count });
  assert.equal(reports.length, 0, `${JSON.stringify(counts)}\n${reports.join('\n')}`);
  return counts;
}

test('a flow makes the calls of the program, and ends as it does', () => {
  const counts = assertNoFault(checks.meaning, 100);
  assertEnoughRuns(counts['same'] > 90, JSON.stringify(counts));
});

test('so do the BPMN that convert writes, and the flow that it reads back', () => {
  const counts = assertNoFault(checks.convert, 20);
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

test('edition 4 differs from the program for many flows, and lint advises each of them', () => {
  const counts = assertNoFault(checks.advice, 30);
  assertEnoughRuns(
    counts['advised and different'] > 3 && counts['silent and right'] > 3,
    JSON.stringify(counts),
  );
});
