/** A task's input is checked without being written as JSON. The oracle writes it, reads it again, and checks that. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { runAtOnce } from '../../../base/steps.ts';
import { asJsonValue, jsonLength } from '../../../definitions/data/values/as-json.ts';
import { parseExactJsonText } from '../../../definitions/data/values/exact-json.ts';
import { memorySize } from '../../../definitions/data/values/memory-size.ts';
import { toPlainJson } from '../../../definitions/data/values/plain-json.ts';
import { Temporal } from '../../../definitions/data/values/value.ts';
import { readSchemas } from '../../../definitions/package/schemas.ts';
import { schemaViolation } from '../../../engine/codec/contract-checks.ts';
import { issuesOf } from '../../../engine/codec/validate.ts';
import { feelNumbers } from '../../definitions/feel/number-oracle.ts';
import { anyDate, anyTemporal } from '../../definitions/feel/temporal-values.ts';
import { assertEnoughRuns } from '../../support/enough-runs.ts';

const read = (json) => parseExactJsonText(json).value;

function modelOf(schema) {
  const file = { path: 'a.json', content: Buffer.from(schema) };
  const { schemas, findings } = runAtOnce(readSchemas([{ folder: 's', name: 'default', file }]));
  assert.deepEqual(findings, []);
  return { schemas };
}

const RULES = [
  '{"type": "string"}',
  '{"type": "object"}',
  '{"type": "integer"}',
  '{"format": "date"}',
  '{"pattern": "^P"}',
  '{"maxLength": 10}',
  '{"maximum": 9007199254740992}',
  '{"multipleOf": 0.01}',
  '{"enum": ["2031-05-01", 9007199254740993, null]}',
  '{"not": {"exclusiveMinimum": 9007199254740992}}',
  '{"uniqueItems": true}',
  '{"required": ["constructor"]}',
  '{"items": {"type": ["string", "integer"]}}',
  '{"additionalProperties": {"type": "string"}}',
];

const LONG = read('9007199254740993');
const DATE = new Temporal('date', '2031-05-01');
const { value: values } = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 2 },
    fc.constantFrom(
      null,
      true,
      'é',
      DATE,
      DATE.text,
      [DATE, DATE.text],
      LONG,
      read('1.00000000000000000001'),
    ),
    fc.oneof(feelNumbers, anyDate, anyTemporal),
    fc.array(tie('value'), { maxLength: 3 }),
    fc
      .array(fc.tuple(fc.constantFrom('a', '7', '__proto__', 'constructor', 'toJSON'), tie('value')), {
        maxLength: 3,
      })
      .map(Object.fromEntries),
  ),
}));

test('a value gets the result that its JSON gets, whether it is small or large, and however often it is checked', () => {
  const models = RULES.map((rule) =>
    modelOf(`{"properties": {"order": {"properties": {"field": ${rule}}}}}`),
  );
  const outcomes = new Set();
  fc.assert(
    fc.property(values, fc.constantFrom('', 'x'.repeat(9_000)), (field, padding) => {
      const order = { field, padding };
      const json = toPlainJson({ order });
      assert.deepEqual(asJsonValue({ order }), read(json));
      assert.equal(jsonLength({ order }), json.length);
      for (const [index, model] of models.entries()) {
        const channel = { name: 's', codec: null, schemaName: 's' };
        const [issue] = issuesOf(model, channel, { payload: read(json), messageType: null }, json.length);
        const expected = issue ? `does not satisfy urn:s at ${issue.path}: ${issue.message}` : null;
        assert.equal(schemaViolation(model, 's', { order }), expected);
        outcomes.add(`${index} ${expected === null}`);
      }
    }),
    { numRuns: 500 },
  );
  assertEnoughRuns(outcomes.size === 2 * models.length, 'each schema must accept and refuse some values');
});

for (const [kind, price] of Object.entries({ 'plain values': 1.5, dates: DATE, 'long numbers': LONG })) {
  test(`further calls do not read the lines of an order with ${kind} that the schema does not look at`, () => {
    const model = modelOf('{"required": ["id"], "properties": {"id": {"pattern": "^R"}}}', 5);
    let readCount = 0;
    const counted = Object.defineProperty({}, 'sku', {
      enumerable: true,
      get: () => `S-${(readCount += 1)}`,
    });
    const order = { lines: [counted, ...Array.from({ length: 800 }, () => ({ sku: 'S', price }))] };
    assert.equal(schemaViolation(model, 's', { id: 'R1', order }), null);
    assert.ok(readCount > 0);
    readCount = 0;
    assert.equal(schemaViolation(model, 's', { id: 'R2', order }), null);
    assert.match(schemaViolation(model, 's', { id: '3', order }), /must match pattern/);
    assert.equal(readCount, 0);
  });
}

test('the first check does not read the lines of a measured, plain order, if the schema does not look at them', () => {
  let readCount = 0;
  const counted = Object.defineProperty({}, 'n', { enumerable: true, get: () => (readCount += 1) });
  const order = { lines: [counted, ...Array.from({ length: 800 }, () => ({ n: 1 }))] };
  // The engine measures every variable, whether or not it is checked.
  memorySize(order);
  readCount = 0;
  assert.equal(
    schemaViolation(modelOf('{"required": ["due"]}', 5), 's', { due: DATE, id: LONG, order }),
    null,
  );
  assert.equal(readCount, 0);
});
