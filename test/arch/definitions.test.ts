/** Each of these jobs of `definitions` has one home. A file that does the job a second time is named here. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readSources } from './source-files.ts';

const sources = [...readSources()].filter(([path]) => !/^(?:test|bench|tools)\//.test(path));
const filesWith = (pattern: RegExp, within = /./) =>
  sources.flatMap(([path, text]) => (within.test(path) && pattern.test(text) ? [path] : []));

test('only readsAndWrites works out which variables a node sets', () => {
  // The compilers fill these fields in, so only the code that reads a finished model is looked at.
  const users = /^(?:cli|definitions\/(?:checks|package(?!\/compile\/)|model\/variables))\//;
  assert.deepEqual(filesWith(/\b(?:outputVariable|outputCollection|codeVariable)\b/, users), [
    'definitions/model/variables/variable-writes.ts',
  ]);
  assert.deepEqual(filesWith(/\/variable-(?:reads|writes)\.ts'/, /^(?:cli|definitions)\//), [
    'definitions/model/variables/reads-and-writes.ts',
  ]);
});

test("the flags of a flow's variable are spelled out in one table", () => {
  assert.deepEqual(filesWith(/subject-?key|isSensitive/i, /^definitions\/notations\/flows\//), [
    'definitions/notations/flows/variable-flags.ts',
  ]);
});

test('one file parses YAML, and one words the refusal of an unknown key', () => {
  assert.deepEqual(filesWith(/import \{[^}]*\b(?:Composer|parse|parseDocument)\b[^}]*\} from 'yaml'/), [
    'base/parse-yaml.ts',
    // The upgrade edits stored files, and must write each scalar back as it stood.
    'engine/store/upgrades/stored-package.ts',
  ]);
  assert.deepEqual(filesWith(/\} is not a key of /, /^definitions\//), [
    'definitions/notations/yaml/key-places.ts',
  ]);
});
