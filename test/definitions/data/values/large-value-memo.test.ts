/** What is remembered about a large value changes no result: a copy that was never measured gives the same. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { knownMemorySize, memorySize } from '../../../../definitions/data/values/memory-size.ts';
import { toPlainJson, toPlainJsonBytes } from '../../../../definitions/data/values/plain-json.ts';
import { encodeValue, parseWithValues } from '../../../../definitions/data/values/value-codec.ts';
import { compileExpression, defaultCostLimits, TurnBudget } from '../../../../definitions/feel.ts';
import { isTooLarge, sizeOf } from '../../../../engine/core/data/value-size.ts';
import { anyValue } from '../../../support/any-value.ts';

const copyOf = (value) => parseWithValues(encodeValue(value));

const large = anyValue.map((value) => {
  const order = { lines: Array.from({ length: 150 }, (_, index) => ({ index })), inner: [[value]] };
  memorySize(order);
  assert.ok(knownMemorySize(order) > 0);
  return order;
});

test('a message with large entries has the same bytes and size each time', () => {
  const keys = fc.constantFrom('__proto__', 'toJSON', '1', 'a"b', 'ü', 'order');
  const entries = fc.array(fc.tuple(keys, fc.oneof(large, anyValue)), { maxLength: 4 });
  fc.assert(
    fc.property(entries.map(Object.fromEntries), (body) => {
      const copy = copyOf(body);
      for (let time = 0; time < 2; time += 1) {
        assert.equal(toPlainJsonBytes(body).toString(), toPlainJson(copy));
        assert.equal(sizeOf(body), sizeOf(copy));
      }
    }),
  );
});

test('a large value counts each time that it occurs', () => {
  const megabyte = ['x'.repeat(1024 * 1024)];
  memorySize(megabyte);
  assert.equal(isTooLarge(Array(9).fill(megabyte)), false);
  assert.equal(isTooLarge(Array(10).fill(megabyte)), true);
});

test('an expression that gives a large value costs and fails the same each time', () => {
  const texts = ['order', '[order, order.lines]', '[[[order]]]', 'for i in 1..5 return order'];
  const limits = fc.record({
    depth: fc.integer({ min: 1, max: 9 }),
    evaluationUnits: fc.integer({ min: 1_000, max: 16_000 }),
  });
  const outcomeOf = (expression, order, own) => {
    const turn = new TurnBudget(0, { ...defaultCostLimits, ...own });
    try {
      expression.evaluate(() => order, turn);
      return [turn.unitsLeft];
    } catch (error) {
      return [turn.unitsLeft, error.message];
    }
  };
  fc.assert(
    fc.property(
      large,
      fc.constantFrom(...texts.map((text) => compileExpression(text))),
      limits,
      (order, expression, own) => {
        assert.equal(outcomeOf(expression, order, {}).length, 1);
        assert.deepEqual(outcomeOf(expression, order, own), outcomeOf(expression, copyOf(order), own));
      },
    ),
  );
});
