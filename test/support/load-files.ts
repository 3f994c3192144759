/**
 * Loads the test files that are its arguments, one after the other. Before the tests of each stands one that bears
 * its name, by which the runner knows whose they are.
 */
import { resolve } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import fc from 'fast-check';
import { chooseRuns } from './enough-runs.ts';
import './fewer-property-runs.ts';
import { readList } from './file-lists.ts';
import { FILE_MARK, reportFile } from './line-reporter.ts';
import { moduleOf } from './program.ts';

// The same inputs on every run, so that a failure is caused by a change and not by chance.
fc.configureGlobal({ seed: Number(process.env['SUTRA_TEST_SEED'] ?? 1) });
const withAllInputs = readList('all-inputs');

let allLoaded = (): void => {};
/** No test begins before: to load a file holds the thread, on a busy machine for longer than a test's timers wait. */
const loaded = new Promise<void>((resolve) => (allLoaded = resolve));

for (const file of process.argv.slice(2)) {
  void test(`${FILE_MARK}${file}`, async () => {
    await loaded;
    chooseRuns(withAllInputs.has(file));
    reportFile(file);
  });
  chooseRuns(withAllInputs.has(file));
  await import(moduleOf(pathToFileURL(resolve(file))).href).catch((error: unknown) => {
    void test('loads', () => {
      throw error;
    });
  });
}
allLoaded();
