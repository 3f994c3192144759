import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ActivityData } from '../../../../definitions/model/model.ts';
import {
  MAX_SHARED_CHARACTERS,
  sharedExpression,
  withSharedParts,
} from '../../../../definitions/notations/bpmn/shared-parts.ts';
import { nodeIn } from './model-of.ts';

const task = (channel: string) =>
  nodeIn(
    'serviceTask',
    `<serviceTask id="n" implementation="channel:${channel}">
      <extensionElements><q:param name="total" expression="order.total" /></extensionElements>
    </serviceTask>`,
  );

test('the tasks of two files have one expression, one empty list and one absence of data', () => {
  const [one, other] = [task('score'), task('bill')];
  assert.equal(one.params[0]?.expression.text, 'order.total');
  assert.equal(one.params[0]?.expression, other.params[0]?.expression);
  assert.equal(one.headers, other.aliases);
  assert.equal(one.data, other.data);
});

test('P1: a node with shared parts equals the node', () => {
  const node = task('score');
  const from = { kind: 'expression', expression: sharedExpression('1') } as const;
  const mapping = { from, to: { kind: 'variable', path: ['a'] }, place: node.place } as const;
  const differences: readonly Partial<ActivityData>[] = [
    {},
    { isClosed: true },
    { locals: ['a'] },
    { inputs: [mapping] },
    { outputs: [mapping] },
  ];
  for (const difference of differences) {
    const given = { ...node, data: { ...node.data, ...difference } };
    assert.deepEqual(withSharedParts(given), given);
  }
});

test('P2: an expression is shared also when it is long, but not kept for ever', () => {
  const long = `"${'a'.repeat(200)}"`;
  assert.equal(sharedExpression(long), sharedExpression(long));
  const first = sharedExpression('first');
  for (let index = 0; index < MAX_SHARED_CHARACTERS / 900; index += 1)
    sharedExpression(`"${'a'.repeat(1_000)}${index}"`);
  assert.notEqual(sharedExpression('first'), first);
});
