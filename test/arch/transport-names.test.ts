/** Outside `channels/`, code asks the table of transport kinds what a transport can do, so that a new transport is one row. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import ts from '@typescript/typescript6';
import { transportKinds } from '../../definitions/notations/channels/transports.ts';
import { readSources, visitNodes } from './source-files.ts';

const CHECKED = /^(?:base|config|definitions|engine|server|cli)\//;
const names = new Set(transportKinds.map(({ name }) => name));
const EQUALITY = /^[!=]==?$/;

/** The expression that a literal is compared with: by an operator, a `case`, or `includes` on a list of literals. */
function comparedWith(literal: ts.Node): ts.Node | undefined {
  const { parent } = literal;
  if (ts.isBinaryExpression(parent) && EQUALITY.test(parent.operatorToken.getText())) return parent;
  if (ts.isCaseClause(parent)) return parent.parent.parent.expression;
  if (ts.isArrayLiteralExpression(parent) && ts.isPropertyAccessExpression(parent.parent)) {
    return parent.parent.parent;
  }
  return undefined;
}

function findComparisons(sources: ReadonlyMap<string, string>): string[] {
  const found: string[] = [];
  for (const [path, text] of sources) {
    if (!CHECKED.test(path) || !/transport/i.test(text)) continue;
    visitNodes(path, text, (node, line) => {
      if (!ts.isStringLiteralLike(node) || !names.has(node.text)) return;
      // The same words name other things too, such as a variable's scope.
      if (/transport|\bname\b/i.test(comparedWith(node)?.getText() ?? '')) {
        found.push(`${path}:${line} compares with '${node.text}'`);
      }
    });
  }
  return found;
}

test('no code outside channels/ compares the name of a transport; it asks transportKindOf', () => {
  const sources = readSources();
  assert.ok(sources.has('definitions/notations/channels/transports.ts'));
  assert.deepEqual(findComparisons(sources), []);
});

test('canary: each way to compare the name of a transport is reported', () => {
  const text = `if (channel.transport === 'pull') a();
    if ('http' !== transportKindOf(channel).name) a();
    switch (transport) { case 'local': a(); }
    if (['pull'].includes(row.transport)) a();
    if (scope === 'local') a({ transport: 'pull' });`;
  const sources = new Map([
    ['engine/a.ts', text],
    ['channels/pull/a.ts', text],
  ]);
  assert.deepEqual(findComparisons(sources), [
    "engine/a.ts:1 compares with 'pull'",
    "engine/a.ts:2 compares with 'http'",
    "engine/a.ts:3 compares with 'local'",
    "engine/a.ts:4 compares with 'pull'",
  ]);
});
