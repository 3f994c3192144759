/**
 * `npm run bench:test-engine -- [checkout]` measures the CPU time of test engines, with all their threads. The checkout must
 * be built, and is this one by default. See bench/README.md.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readArguments } from './harness/arguments.ts';
import { runBenchmark } from './harness/report.ts';
import { median } from './harness/statistics.ts';

const ENGINES = 8;

/** Each round is a new process without a TypeScript loader. The job proves that the engine works, and is not counted. */
const PROGRAM = `
const usedMs = () => (process.cpuUsage().user + process.cpuUsage().system) / 1000;
async function measure() {
  for (let count = 0; count < ${ENGINES}; count += 1) {
    const before = usedMs();
    const engine = await require('./dist/bin/testing.js').createTestEngine({ handlers: { one: () => 1 } });
    console.log(usedMs() - before);
    require('node:assert').equal(await engine.client.waitForResult(await engine.client.enqueue('one', {})), 1);
    await engine.stop();
  }
}
measure();`;

const options = readArguments('npm run bench:test-engine -- [options] [checkout]', {}, 1);
await runBenchmark('test-engine', options, async (report) => {
  const [cwd = '.'] = options.operands;
  for (let round = 0; round < options.rounds; round += 1) {
    const output = execFileSync(process.execPath, ['--eval', PROGRAM], { cwd, encoding: 'utf8' });
    const [firstMs = NaN, ...furtherMs] = output.trim().split('\n').map(Number);
    assert.equal(furtherMs.length, ENGINES - 1);
    report.record('the first engine of a process, with the import: CPU, ms', firstMs);
    report.record('each further engine: CPU, ms', median(furtherMs));
  }
});
