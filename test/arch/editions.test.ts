/** Code asks `definitions/edition.ts` for a behaviour by name, so that one table says all that editions differ in. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import ts from '@typescript/typescript6';
import { behaviours } from '../../definitions/edition.ts';
import { readSources, visitNodes } from './source-files.ts';

const CHECKED = /^(?:base|config|definitions|engine|channels|server|cli)\//;
const TABLE = 'definitions/edition.ts';
const RELEASED_ROWS = 'definitions/released-behaviours.ts';
const COMPARISON = /^(?:[!=]==?|[<>]=?)$/;
const EDITION = /^[\w.?#]*edition$/i;

function operandsOf(node: ts.Node): readonly ts.Node[] {
  if (ts.isSwitchStatement(node)) return [node.expression];
  if (!ts.isBinaryExpression(node) || !COMPARISON.test(node.operatorToken.getText())) return [];
  return /^(?:null|undefined)$/.test(node.right.getText()) ? [] : [node.left, node.right];
}

function findComparisons(sources: ReadonlyMap<string, string>): string[] {
  const found: string[] = [];
  for (const [path, text] of sources) {
    if (!CHECKED.test(path) || path === TABLE || !/edition/i.test(text)) continue;
    visitNodes(path, text, (node, line) => {
      if (operandsOf(node).some((operand) => EDITION.test(operand.getText()))) found.push(`${path}:${line}`);
    });
  }
  return found;
}

const sources = readSources();

test('no code outside the table compares editions; it asks hasBehaviour', () => {
  assert.ok(sources.has(TABLE));
  assert.deepEqual(findComparisons(sources), []);
});

test('every behaviour of the table is asked for', () => {
  const texts = [...sources].flatMap(([path, text]) =>
    CHECKED.test(path) && path !== TABLE && path !== RELEASED_ROWS ? [text] : [],
  );
  const isAsked = (name: string) => texts.some((text) => text.includes(`'${name}'`));
  assert.deepEqual(
    Object.keys(behaviours).filter((name) => !isAsked(name)),
    [],
  );
});

test('canary: each way to compare an edition is reported', () => {
  const text = `if (context.edition === 1) a();
    if (2 <= edition) a();
    switch (model?.edition) { case 1: a(); }
    if (stored !== CURRENT_EDITION) a();
    if (options.edition === undefined || formatOf(edition) > 1) a();`;
  const found = findComparisons(new Map([['engine/a.ts', text]]));
  assert.deepEqual(found, ['engine/a.ts:1', 'engine/a.ts:2', 'engine/a.ts:3', 'engine/a.ts:4']);
});
