/** A fact about tables stands in the catalogue, so that a new table cannot be missing from one of several lists. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ALL_TABLES } from '../../engine/store/catalogue/selections.ts';
import { readSources } from './source-files.ts';

const NAME = `'(?:${ALL_TABLES.map(({ name }) => name).join('|')})'`;
const LIST = new RegExp(String.raw`(?:${NAME},\s*){3}${NAME}`);

test('no source file has a list of tables of its own', () => {
  assert.match("['instance', 'outbox',\n 'timer', 'history']", LIST);
  const sources = [...readSources()].filter(([path]) => /^(?:engine|channels|server)\//.test(path));
  assert.deepEqual(
    sources.filter(([, text]) => LIST.test(text)).map(([path]) => path),
    [],
  );
});
