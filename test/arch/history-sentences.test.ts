import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readSources } from './source-files.ts';

test('the command and the console have one table of sentences for the history', () => {
  const tables = [...readSources()].filter(
    ([path, text]) => /^(?:base|cli|console|history)\//.test(path) && /\bescalationThrown:/.test(text),
  );
  assert.deepEqual(
    tables.map(([path]) => path),
    ['history/history-sentences.ts'],
  );
});
