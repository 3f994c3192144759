import assert from 'node:assert/strict';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { readSources, type Sources } from './source-files.ts';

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

const COMMENT = /^\s*(?:\/\/|\/?\*).*/gm;
const FILE_NAME = /(?<![\w*./<>{}-])(?:\.\.?\/)*\w[\w./-]*\.tsx?\b/g;

/** A comment may name a file from its own folder, or by any end of its path. Released migrations cannot be edited. */
function goneFiles(all: Sources): string[] {
  const paths = [...all.keys()].map((path) => `/${path}`);
  return [...all]
    .filter(([path]) => !path.includes('/migrations/'))
    .flatMap(([path, text]) =>
      (text.match(COMMENT)?.join('\n').match(FILE_NAME) ?? [])
        .filter(
          (name) => !all.has(join(dirname(path), name)) && !paths.some((each) => each.endsWith(`/${name}`)),
        )
        .map((name) => `${path} names ${name}`),
    );
}

test('no comment names a source file that is gone', () => {
  assert.deepEqual(goneFiles(sources), []);
});

test('canary: a comment that names a missing file is found', () => {
  const text = '/**\n * See `b.ts`, store/b.ts, ../store/b.ts and core/b.ts.\n */\n// As in gone.ts.';
  const all = new Map([
    ['engine/core/a.ts', text],
    ['engine/store/b.ts', ''],
  ]);
  assert.deepEqual(goneFiles(all), ['engine/core/a.ts names core/b.ts', 'engine/core/a.ts names gone.ts']);
});
