/**
 * `npm run bench:test-engine -- [checkout]` measures the CPU time of test engines, with all their threads. The checkout must
 * be built, and is this one by default. See bench/README.md.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { resolve } from 'node:path';
import { median, spreadOf } from './support/report.ts';

const ROUNDS = 3;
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

const cwd = resolve(process.argv[2] ?? '.');
const rounds = Array.from({ length: ROUNDS }, () => {
  const lines = execFileSync(process.execPath, ['--eval', PROGRAM], { cwd, encoding: 'utf8' })
    .trim()
    .split('\n');
  assert.equal(lines.length, ENGINES);
  return lines.map(Number);
});
const figures = {
  'the first of a process, with the import': rounds.flatMap((times) => times.slice(0, 1)),
  'each further one': rounds.flatMap((times) => times.slice(1)),
};
for (const [name, times] of Object.entries(figures))
  console.log(`${name}: ${median(times).toFixed(0)} ms of CPU time (${spreadOf(times, 0)})`);
