import assert from 'node:assert/strict';
import { test } from 'node:test';
import { summarise } from '../../bench/harness/report.ts';
import { readSources, type Sources } from './source-files.ts';

/** For each file of the harness, the signs of code that does its job. */
const JOBS = {
  'arguments.ts': /\bparseArgs\b|\bargv\b|'commander'/,
  'statistics.ts': /\.(?:sort|toSorted)\(|(?:function|const) (?:median|mean|quantile|percentile)/,
  'engine-process.ts': /bin\/sutra|'serve'|ready at/,
  'database.ts': /CREATE DATABASE|SUTRA_TEST_DATABASE_URL/,
  'cleanup.ts': /SIGINT|\bmkdtemp/,
  'report.ts': /'bench\/results|stdout\.write|console\.table|toLocaleString/,
};

const sources = readSources();

function secondWays(all: Sources): string[] {
  return [...all]
    .filter(([path]) => path.startsWith('bench/'))
    .flatMap(([path, text]) =>
      Object.entries(JOBS)
        .filter(([owner, sign]) => path !== `bench/harness/${owner}` && sign.test(text))
        .map(([owner]) => `${path} does the job of bench/harness/${owner}`),
    );
}

test('no benchmark does a job of the harness itself', () => {
  assert.deepEqual(secondWays(sources), []);
});

test('canary: a copy of any file of the harness is found', () => {
  for (const owner of Object.keys(JOBS)) {
    const copy = new Map([['bench/copy.ts', sources.get(`bench/harness/${owner}`) ?? '']]);
    assert.deepEqual(secondWays(copy), [`bench/copy.ts does the job of bench/harness/${owner}`]);
  }
});

test('a figure is the median with its range, and is marked if it has fewer than three rounds', () => {
  assert.equal(summarise([2403, 980, 10_000]), '2,400 (980–10,000)');
  assert.equal(summarise([2, 1]), '1.5 (1–2), too few rounds to publish');
});
