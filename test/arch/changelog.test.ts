import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ROOT_DIR } from './source-files.ts';

const read = (path) => readFileSync(join(ROOT_DIR, path), 'utf8');

test('the changelog has each release, and calls a version unreleased only until its snapshots are written', () => {
  const { version } = JSON.parse(read('package.json'));
  const released = JSON.parse(read('releases.json')).map((release) => release.version);
  const [first, ...earlier] = [...read('CHANGELOG.md').matchAll(/^## (.*)$/gm)].map((match) => match[1]);
  assert.deepEqual(earlier, released.toReversed());
  const isWritten = readdirSync(join(ROOT_DIR, 'test/system/golden')).some((name) =>
    name.startsWith(`${version}-`),
  );
  assert.equal(isWritten ? first : first.replace(' (unreleased)', ''), version);
});
