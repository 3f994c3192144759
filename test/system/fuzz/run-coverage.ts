/**
 * Lists the branches of the engine that the oracles never reach: `npx tsx test/system/fuzz/run-coverage.ts`. It runs their tests with
 * Node's own coverage. Given a folder, it reads what an earlier run with `NODE_V8_COVERAGE` has written there instead.
 */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { SourceMap } from 'node:module';
import { join, resolve } from 'node:path';
import { getOrAdd } from '../../../base/get-or-add.ts';

const ORACLES = ['test/system/fuzz/simulation/', 'test/definitions/notations/flows/program'];
const MEASURED = /\/((engine\/(?:core|commit|tasks))\/.*)\.js$/;

function runOracles(): string {
  if (!process.env['SUTRA_TEST_DATABASE_URL']) throw new Error('The replicas need SUTRA_TEST_DATABASE_URL.');
  const folder = resolve('.cache/coverage');
  rmSync(folder, { recursive: true, force: true });
  execFileSync('npm', ['test', '--', ...ORACLES, '--embedded', 'none', '--full'], {
    env: { ...process.env, NODE_V8_COVERAGE: folder },
    stdio: ['ignore', process.stderr, process.stderr],
  });
  return folder;
}

/** Maps the URL of each measured file to one list of ranges for each process that has loaded it. */
function readRuns(folder: string) {
  const runs = new Map();
  for (const name of readdirSync(folder))
    for (const { url, functions } of JSON.parse(readFileSync(join(folder, name), 'utf8')).result)
      if (MEASURED.test(url)) getOrAdd(runs, url, () => []).push(functions.flatMap(({ ranges }) => ranges));
  return runs;
}

/** Lists the pieces of code that no process has run. */
function gapsIn(text: string, runs) {
  const sizeOf = ({ startOffset, endOffset }) => endOffset - startOffset;
  const marks = runs.map((ranges) => {
    const reached = new Uint8Array(text.length);
    // The innermost range has the count that holds.
    for (const range of ranges.toSorted((one, other) => sizeOf(other) - sizeOf(one)))
      reached.fill(Math.sign(range.count), range.startOffset, range.endOffset);
    return reached;
  });
  const union = marks[0].map((_, at) => Number(marks.some((reached) => reached[at] === 1)));
  return [...union.join('').matchAll(/0+/g)]
    .map((gap) => ({ offset: gap.index, code: text.slice(gap.index, gap.index + gap[0].length) }))
    .filter(({ code }) => /\w/.test(code));
}

const tokenCountOf = (code: string): number =>
  code.replace(/\/\*[^]*?\*\/|\/\/ .*/g, '').match(/\w+/g)?.length ?? 0;

const totals = new Map();
const runsByUrl = readRuns(process.argv[2] ?? runOracles());
for (const url of [...runsByUrl.keys()].sort((one, other) => one.localeCompare(other))) {
  const [, path, folder] = MEASURED.exec(url);
  const text = readFileSync(new URL(url), 'utf8');
  const map = new SourceMap(JSON.parse(readFileSync(new URL(`${url}.map`), 'utf8')));
  const total = getOrAdd(totals, folder, () => ({ tokenCount: 0, missedCount: 0, gapCount: 0 }));
  total.tokenCount += tokenCountOf(text);
  for (const { offset, code } of gapsIn(text, runsByUrl.get(url))) {
    const lines = text.slice(0, offset + code.search(/\S/)).split('\n');
    const { originalLine } = map.findEntry(lines.length - 1, lines.at(-1).length);
    console.log(`${path}.ts:${originalLine + 1} ${code.trim().replace(/\s+/g, ' ').slice(0, 80)}`);
    total.missedCount += tokenCountOf(code);
    total.gapCount += 1;
  }
}
for (const [folder, { tokenCount, missedCount, gapCount }] of totals) {
  const percent = (100 - (100 * missedCount) / tokenCount).toFixed(1);
  console.log(`${folder}: ${percent}% of the code ran, and ${gapCount} branches or functions did not`);
}
