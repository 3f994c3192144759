/**
 * While `hasFewerRuns` holds, a fast-check property tries only its first few random inputs, and each tenth of the rest.
 * These inputs are a subset of those of a full run, so a printed seed and path reproduce the failure in either.
 */
import fc from 'fast-check';
import { hasFewerRuns } from './enough-runs.ts';

const STEP = 10;
const FIRST_COUNT = 5;

fc.installGlobalPlugin((): fc.PluginInstance<unknown> => {
  // Explicit examples and the steps of shrinking are not generated, so they always run.
  let isSkipped = false;
  let last: fc.Value<unknown> | undefined;
  return {
    decorateGenerate: (generate) => (random, runId) => {
      isSkipped = hasFewerRuns && runId >= FIRST_COUNT && runId % STEP !== 0 && last !== undefined;
      if (last === undefined || !isSkipped) last = generate(random, runId);
      return last;
    },
    decorateRun: (run) => (input) => (isSkipped ? null : run(input)),
  };
});
