import assert from 'node:assert/strict';
import { isFullRun } from './full-run.ts';

/** Whether the properties of the present test file try only a tenth of their inputs. The loader of test files sets it. */
export let hasFewerRuns = false;

export function chooseRuns(needsAllInputs: boolean): void {
  hasFewerRuns = !isFullRun && !needsAllInputs;
}

/** Asserts that a property met enough interesting inputs to mean something. Such a count only holds for all of its inputs. */
export function assertEnoughRuns(isEnough: boolean, message: string): void {
  if (!hasFewerRuns) assert.ok(isEnough, message);
}
