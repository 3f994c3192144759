/** Sizes and costs that follow from one measurement are those of a plain walk, whichever parts were measured or appended. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { Decimal } from 'decimal.js';
import fc from 'fast-check';
import { asJsonValue, isKnownPlain, jsonLength } from '../../../../definitions/data/values/as-json.ts';
import { defaultJsonLimits, parseExactJsonText } from '../../../../definitions/data/values/exact-json.ts';
import {
  appended,
  holdsTemporal,
  knownMemorySize,
  memorySize,
} from '../../../../definitions/data/values/memory-size.ts';
import { MAX_JSON_DEPTH, toPlainJson } from '../../../../definitions/data/values/plain-json.ts';
import { encodeValue, parseWithValues } from '../../../../definitions/data/values/value-codec.ts';
import { MAX_VALUE_DEPTH, Temporal } from '../../../../definitions/data/values/value.ts';
import { compileExpression, defaultCostLimits, TurnBudget } from '../../../../definitions/feel.ts';
import { isTooLarge, sizeOf } from '../../../../engine/core/data/value-size.ts';
import { anyValue } from '../../../support/any-value.ts';
import { assertEnoughRuns } from '../../../support/enough-runs.ts';

const IMMUTABLE = { ...defaultJsonLimits, isImmutable: true };
const copyOf = (value) => parseWithValues(encodeValue(value));
const sum = (numbers) => numbers.reduce((total, each) => total + each, 0);
const isLeaf = (node) =>
  typeof node !== 'object' || node === null || node instanceof Decimal || node instanceof Temporal;
const nodesOf = (node) => (isLeaf(node) ? [node] : [node, ...Object.values(node).flatMap(nodesOf)]);
const keysOf = (node) => (isLeaf(node) || Array.isArray(node) ? [] : Object.keys(node));
const nested = (value, levels) =>
  Array.from({ length: levels }).reduce((inner, _, level) => (level % 2 === 0 ? [inner] : { inner }), value);

function ownMemory(node) {
  if (typeof node === 'string') {
    const isWide = node.length >= 24 && Buffer.from(node, 'latin1').toString('latin1') !== node;
    return 24 + node.length * (isWide ? 2 : 1);
  }
  if (isLeaf(node)) return node instanceof Object ? 128 : 8;
  const keys = keysOf(node);
  return 64 + (/^\d/.test(keys[0] ?? '') ? 256 : 0) + sum(keys.map((key) => 32 + key.length));
}

function ownSize(node) {
  if (typeof node === 'string') return 3 + node.length;
  if (node instanceof Decimal) return 3 + node.toExponential().replace(/e.*|\D/g, '').length;
  return 3 + sum(keysOf(node).map((key) => Math.floor(key.length / 64)));
}

const ownUnits = (node) => 8 + (typeof node === 'string' ? Math.ceil(node.length / 8) : 0);

function outcomeOf(expression, variables, limits = {}) {
  const turn = new TurnBudget(0, { ...defaultCostLimits, ...limits });
  try {
    const value = expression.evaluate((name) => variables[name], turn);
    return { value, units: defaultCostLimits.turnUnits - turn.unitsLeft };
  } catch (error) {
    return { message: error.message, units: defaultCostLimits.turnUnits - turn.unitsLeft };
  }
}

const identity = compileExpression('value');
const BASE_UNITS = outcomeOf(identity, { value: null }).units - 8;

function assertExact(value) {
  const nodes = nodesOf(value);
  // The first pass may find facts about some parts, and the second finds those about the whole.
  for (let pass = 0; pass < 2; pass += 1) {
    assert.equal(outcomeOf(identity, { value }).units, BASE_UNITS + sum(nodes.map(ownUnits)));
    assert.equal(sizeOf(value), sum(nodes.map(ownSize)));
    if (!isLeaf(value) && isKnownPlain(value))
      assert.ok(!nodes.some((node) => node instanceof Decimal || node instanceof Temporal));
    assert.ok([0, sum(nodes.map(ownMemory))].includes(knownMemorySize(value)));
    assert.equal(memorySize(value), sum(nodes.map(ownMemory)));
    assert.equal(
      holdsTemporal(value),
      nodes.some((node) => node instanceof Temporal),
    );
    assert.equal(jsonLength(value), toPlainJson(value).replaceAll(/\\u.{4}|\\./g, '_').length);
  }
}

const filler = fc.constantFrom('x', 'ü', '\u{1f600}', '\ud800').map((text) => text.repeat(8_200));
const leaf = fc.oneof(anyValue, filler, fc.constant({ ['k'.repeat(130)]: 1 }));

/** Each step builds a value from earlier ones, so that parts are shared, and some are measured before others. */
const steps = fc.array(
  fc.record({
    kind: fc.constantFrom('list', 'context', 'append', 'append', 'nest'),
    picks: fc.array(fc.nat(), { minLength: 1, maxLength: 2 }),
    leaves: fc.array(leaf, { maxLength: 2 }),
    isMeasured: fc.boolean(),
  }),
  { minLength: 1, maxLength: 6 },
);

function valuesOf(given) {
  const values: unknown[] = [['x'.repeat(8_200)]];
  for (const { kind, picks, leaves, isMeasured } of given) {
    const items = [...picks.map((pick) => values[pick % values.length]), ...leaves];
    const build = {
      list: () => items,
      context: () =>
        Object.fromEntries(items.map((item, index) => [['7', '__proto__', 'a', 'b'][index], item])),
      append: () => appended(values.findLast(Array.isArray), items.slice(1)),
      nest: () => nested(items, 35),
    };
    values.push(build[kind]());
    if (isMeasured) memorySize(values.at(-1));
  }
  return values;
}

test('memory, size, budget units and JSON length are those of a plain walk', () => {
  fc.assert(
    fc.property(steps, (given) => valuesOf(given).toReversed().forEach(assertExact)),
    { numRuns: 200 },
  );
});

test('a limit stops an expression at the same unit, whether or not its parts were measured', () => {
  const expressions = [
    'value',
    'append(value, value)',
    'append(append(value, [[1]]), function() 1)',
    '[append(value, [1..2])]',
  ];
  const limits = fc.record({
    depth: fc.integer({ min: 1, max: 45 }),
    evaluationUnits: fc.integer({ min: 900, max: 9_000 }),
  });
  const messages = new Set();
  fc.assert(
    fc.property(
      steps,
      fc.constantFrom(...expressions.map((text) => compileExpression(text))),
      limits,
      (given, expression, own) => {
        const value = valuesOf(given).findLast(Array.isArray);
        const outcome = outcomeOf(expression, { value }, own);
        assert.deepEqual(outcome, outcomeOf(expression, { value: copyOf(value) }, own));
        messages.add(outcome.message?.replace(/\d+/, ''));
      },
    ),
    { numRuns: 500 },
  );
  assertEnoughRuns(
    messages.size === 5,
    'a result, a function, a range, the depth and the budget must each occur',
  );
});

test('a body is measured by its parse, which still finds a repeated key', () => {
  fc.assert(
    fc.property(anyValue, (value) => {
      const text = toPlainJson({ value, note: 'x'.repeat(8_200) });
      const parsed = parseExactJsonText(text, IMMUTABLE);
      assert.deepEqual(parsed, parseExactJsonText(text));
      if (parsed.ok) assertExact(parsed.value);
      assert.equal(parseExactJsonText(`[${text},{"a":1,"a":1}]`, IMMUTABLE).ok, false);
    }),
  );
  const text = JSON.stringify(['x'.repeat(8_200)]);
  assert.ok(knownMemorySize(parseExactJsonText(text, IMMUTABLE).value) > 0);
  assert.equal(knownMemorySize(parseExactJsonText(text).value), 0);
});

test('the deepest value and the deepest response are measured', () => {
  const deepest = nested(new Temporal('date', '2031-05-01'), MAX_VALUE_DEPTH);
  assert.equal(sizeOf(deepest), 3 * (MAX_VALUE_DEPTH + 1));
  assert.equal(holdsTemporal(deepest), true);
  assert.equal(sizeOf(deepest), 3 * (MAX_VALUE_DEPTH + 1));
  assert.equal(JSON.stringify(asJsonValue(deepest)), JSON.stringify(deepest));
  assert.equal(jsonLength(deepest), JSON.stringify(deepest).length);
  assert.equal(
    memorySize(nested(1, MAX_JSON_DEPTH)),
    8 + MAX_JSON_DEPTH * 64 + (MAX_JSON_DEPTH / 2) * (32 + 'inner'.length),
  );
});

test('a list that grows is not read again, and keeps no earlier list alive', async () => {
  let readCount = 0;
  const counted = Object.defineProperty({}, 'n', { enumerable: true, get: () => (readCount += 1) });
  const append = compileExpression('append(list, item)');
  const lists = [[counted, 'x'.repeat(8_200)]];
  const earlier = new WeakRef(lists[0]);
  assert.equal(isTooLarge(lists[0]), false);
  readCount = 0;
  for (let item = 0; item < 10; item += 1) {
    lists[0] = outcomeOf(append, { list: lists[0], item }).value;
    assert.equal(isTooLarge(lists[0]), false);
    assert.ok(knownMemorySize(lists[0]) > 0);
  }
  assert.equal(readCount, 0);
  await setImmediate();
  setFlagsFromString('--expose-gc');
  runInNewContext('gc')();
  assert.equal(earlier.deref(), undefined);
  assert.equal(lists[0].length, 12);
});
