import assert from 'node:assert/strict';
import { dirname } from 'node:path';
import { test } from 'node:test';
import { readSources } from './source-files.ts';

const MAX_LOOSE_FILES = 30;
const sources = readSources();

/** Migrations are one numbered series, and tests are not source. */
function crowdedFolders(paths: Iterable<string>): string[] {
  const counts = new Map<string, number>();
  for (const path of paths) counts.set(dirname(path), (counts.get(dirname(path)) ?? 0) + 1);
  return [...counts]
    .filter(([folder, count]) => count > MAX_LOOSE_FILES && !/^test\b|\/migrations$/.test(folder))
    .map(([folder, count]) => `${folder} has ${count} files`);
}

test('no source folder has more than 30 loose files', () => {
  assert.deepEqual(crowdedFolders(sources.keys()), []);
});

test('canary: a folder with one file too many is found, and its sub-folders do not count', () => {
  const files = (folder, length) => Array.from({ length }, (_, index) => `${folder}/${index}.ts`);
  const paths = [...files('cli', 31), ...files('base', 30), ...files('base/http', 30)];
  assert.deepEqual(crowdedFolders(paths), ['cli has 31 files']);
});
