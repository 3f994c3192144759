/** The core asks `definitions/model/rules.ts` for a rule by name, so that one table says which engine has it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rulesOf } from '../../definitions/model/rules.ts';
import { readSources, type Sources } from './source-files.ts';

const sources = readSources();
const PRODUCT = /camunda|zeebe|operaton|flowable|activiti(?!es)|jbpm/i;
const DIALECT_TEST = /\bisCamunda7\b|dialect [!=]== '/;

function filesWith(all: Sources, folder: string, pattern: RegExp): string[] {
  return [...all].flatMap(([path, text]) =>
    path.startsWith(folder) && pattern.test(path + text) ? [path] : [],
  );
}

test('the core names no product, in its paths, code or comments', () => {
  assert.deepEqual(filesWith(sources, 'engine/core/', PRODUCT), []);
});

test("the rest of the engine does not test a process's dialect", () => {
  assert.deepEqual(filesWith(sources, 'engine/', DIALECT_TEST), []);
});

test('every rule of the table is asked for', () => {
  const isAsked = (name: string) =>
    ['engine/', 'server/', 'channels/', 'definitions/'].some(
      (folder) => filesWith(sources, folder, new RegExp(`rules\\??\\.${name}\\b`)).length > 0,
    );
  assert.deepEqual(
    Object.keys(rulesOf()).filter((name) => !isAsked(name)),
    [],
  );
});

test('canary: a product in a path or a comment is found', () => {
  const all = new Map([
    ['engine/core/zeebe.ts', ''],
    ['engine/core/a.ts', '// As Activiti does.'],
    ['engine/core/b.ts', '// Both activities ask rules.runsDepthFirst.'],
  ]);
  assert.deepEqual(filesWith(all, 'engine/core/', PRODUCT), [...all.keys()].slice(0, 2));
});
