/**
 * Makes every fast-check property of this process try only each tenth of its random inputs; `npm run test:fast` loads it.
 * These inputs are a subset of those of a full run, so a printed seed and path reproduce the failure in either.
 */
import fc from 'fast-check';

const STEP = 10;

fc.installGlobalPlugin((): fc.PluginInstance<unknown> => {
  // Explicit examples and the steps of shrinking are not generated, so they always run.
  let isSkipped = false;
  let last: fc.Value<unknown> | undefined;
  return {
    decorateGenerate: (generate) => (random, runId) => {
      isSkipped = last !== undefined && (runId ?? 0) % STEP !== 0;
      if (last === undefined || !isSkipped) last = generate(random, runId);
      return last;
    },
    decorateRun: (run) => (input) => (isSkipped ? null : run(input)),
  };
});
