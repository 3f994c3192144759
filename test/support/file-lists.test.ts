import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { listNames, parseList, readList } from './file-lists.ts';
import { groupsOf } from './groups.ts';

const files = ['a/one', 'a/two', 'b/one', 'b/two', 'system/fault/kill', 'system/soak/long'].map(
  (path) => `test/${path}`,
);

test('a list names files and folders, and takes some out again', () => {
  const listed = parseList('# Why\r\na/\r\n!a/two\r\n\r\nb/two \r\n', files);
  assert.deepEqual([...listed], ['test/a/one', 'test/b/two']);
});

test('a line that matches no file is refused, and the lists have none', () => {
  assert.throws(() => parseList('a/\n!a/three', files), /"!a\/three" .* matches no file/);
  for (const name of listNames) assert.ok(readList(name).size > 0);
});

test('no essential test needs the earlier releases, which .ci/run builds while those tests run', () => {
  const read = (file) => readFileSync(new URL(`../../${file}`, import.meta.url), 'utf8');
  const needy = [...readList('essential')].filter((file) => read(file).includes('hasRelease'));
  assert.deepEqual(needy, []);
});

test('each file is in exactly one group, and the demanding and the slow groups begin first', () => {
  const tierOf = (file) => (file.includes('soak') ? 'slow' : 'db');
  const groups = groupsOf(files, tierOf, () => true, 2);
  assert.deepEqual(
    groups.map((group) => group.files),
    [['test/system/fault/kill'], ['test/system/soak/long'], files.slice(0, 2), files.slice(2, 4)],
  );
});
