/** Schemas of every supported draft, and checks that a payload cannot make slow. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runAtOnce } from '../../../base/steps.ts';
import { parseExactJsonText } from '../../../definitions/data/values/exact-json.ts';
import { toPlainJson } from '../../../definitions/data/values/plain-json.ts';
import { readSchemas } from '../../../definitions/package/schemas.ts';
import { validatePayload } from '../../../engine/codec/validate.ts';

const read = (schema) =>
  runAtOnce(
    readSchemas([
      {
        folder: 's',
        name: 'default',
        file: { path: 'a.json', content: Buffer.from(toPlainJson(schema)) },
      },
    ]),
  );

/** The message of the refusal, or null. */
function refusal(schema, payload): string | null {
  const { schemas, findings } = read(schema);
  assert.deepEqual(findings, []);
  try {
    const channel = { name: 'c', codec: null, schemaName: 's' };
    validatePayload({ schemas }, channel, { payload, messageType: null }, JSON.stringify(payload).length);
    return null;
  } catch (error) {
    assert.equal(error.code, 'SUTRA.INBOUND.VALIDATION_FAILED');
    return error.message;
  }
}

for (const address of [
  'http://json-schema.org/draft-07/schema#',
  'https://json-schema.org/draft-07/schema',
  'http://json-schema.org/draft-06/schema#',
  'https://json-schema.org/draft/2019-09/schema',
]) {
  test(`a schema of ${address} has its own meaning of items`, () => {
    const schema = {
      $schema: address,
      definitions: { n: { type: 'number' } },
      items: [{ $ref: '#/definitions/n' }],
      additionalItems: false,
    };
    assert.equal(refusal(schema, [1]), null);
    assert.match(refusal(schema, ['1']), /must be number/);
    assert.match(refusal(schema, [1, 2]), /more than 1 items/);
  });
}

test('draft-04 is refused with the drafts that are supported', () => {
  const [finding] = read({ $schema: 'http://json-schema.org/draft-04/schema#' }).findings;
  assert.match(
    finding.message,
    /names draft-04; the supported drafts are 2020-12, 2019-09, draft-07 and draft-06/,
  );
});

test('uniqueItems takes 30,000 objects, and finds a duplicate whatever the order of its keys', () => {
  const items = Array.from({ length: 30_000 }, (_, id) => ({ id, sku: 'a' }));
  assert.equal(refusal({ uniqueItems: true }, items), null);
  assert.match(
    refusal({ uniqueItems: true }, [...items, { sku: 'a', id: 7 }]),
    /items ## 7 and 30000 are identical/,
  );
});

for (const [schema, valid, invalid, reason] of [
  ['{"multipleOf": 0.01}', '19.99', '19.99000000000000000001', /multiple of 0.01/],
  [
    '{"maximum": 9223372036854775807}',
    '9223372036854775807',
    '9223372036854775808',
    /<= 9223372036854775807/,
  ],
  ['{"exclusiveMinimum": 500}', '500.00000000000000000001', '500', /> 500/],
  ['{"type": "integer"}', '12345678901234567890', '12345678901234567890.5', /must be integer/],
  ['{"enum": [9007199254740993, "a"]}', '9007199254740993', '9007199254740992', /allowed values/],
  ['{"const": {"a": 1, "b": 2}}', '{"b": 2, "a": 1}', '{"a": 1.00000000000000000001, "b": 2}', /constant/],
  ['{"uniqueItems": true}', '[9007199254740993, 9007199254740992]', '[1e400, 10e399]', /duplicate/],
])
  test(`${schema} sees every digit, at the root and behind a reference`, () => {
    const exact = (text) => parseExactJsonText(text).value;
    const list = exact(`{"$defs": {"n": ${schema}}, "items": {"$ref": "#/$defs/n"}}`);
    const root = { $schema: 'http://json-schema.org/draft-07/schema#', ...exact(schema) };
    assert.deepEqual([refusal(root, exact(valid)), refusal(list, [exact(valid)])], [null, null]);
    assert.match(refusal(root, exact(invalid)), reason);
    assert.match(refusal(list, [exact(invalid)]), reason);
  });

test('a schema is refused for a number of more than 34 digits', () => {
  const isRefused = (maximum) => {
    const file = { path: 'a.json', content: Buffer.from(`{"maximum": ${maximum}}`) };
    return runAtOnce(readSchemas([{ folder: 's', name: 'a', file }])).findings.length > 0;
  };
  assert.equal(isRefused('9007199254740993'), false);
  assert.equal(isRefused('12345678901234567890123456789012345'), true);
});

const nested = (depth: number) => (depth === 0 ? 'leaf' : [nested(depth - 1)]);
const branch = { type: 'array', items: { $ref: '#' } };

for (const [what, schema, payload] of [
  ['a pattern that backtracks', { pattern: '^([a-z]+ ?)*$' }, `${'a'.repeat(60)}!`],
  [
    'a pattern over a key',
    { patternProperties: { '^(a+)+$': {} }, additionalProperties: false },
    { [`${'a'.repeat(60)}!`]: 1 },
  ],
  ['a quadratic pattern', { pattern: '\\d+x' }, '1'.repeat(300_000)],
  ['a reference to itself', { allOf: [{ $ref: '#' }] }, 1],
  ['a recursive oneOf', { oneOf: [branch, branch] }, nested(60)],
]) {
  test(`a check that would not end is refused: ${what}`, () => {
    assert.match(refusal(schema, payload), /cannot be checked against schemas\/s within/);
  });
}

test('a check that takes long, but ends, is not refused', () => {
  assert.match(refusal({ pattern: '\\d+x' }, '1'.repeat(22_000)), /must match pattern/);
});

test('such a pattern still accepts and refuses ordinary strings', () => {
  const schema = { pattern: '^([a-z]+ ?)*$' };
  assert.equal(refusal(schema, 'a few words '.repeat(1_000)), null);
  assert.match(refusal(schema, '!'.repeat(100)), /must match pattern/);
});

const tagged = (kind, properties) => ({
  properties: { kind: { const: kind }, ...properties },
  required: ['kind', ...Object.keys(properties)],
  additionalProperties: false,
});
const PAYMENT = {
  $defs: { card: tagged('card', { number: { type: 'string' } }) },
  oneOf: [
    { $ref: '#/$defs/card' },
    tagged('cheque', { number: { type: 'integer' } }),
    tagged('transfer', { iban: { anyOf: [{ type: 'null' }, { type: 'string', minLength: 15 }] } }),
  ],
};
const UNTAGGED = {
  anyOf: [
    { required: ['phone'], properties: { phone: {} } },
    { required: ['street', 'city'], properties: { street: {}, city: {} } },
  ],
};

for (const [schema, payload, reason] of [
  [PAYMENT, { kind: 'cheque', number: 1.5 }, '/number: must be integer'],
  [PAYMENT, { kind: 'transfer', number: '1' }, "the root: must have required property 'iban'"],
  [PAYMENT, { kind: 'cheque', number: 1, bank: 1 }, 'the root: must NOT have additional properties: "bank"'],
  [PAYMENT, { kind: 'cash' }, '/kind: must be equal to one of the allowed values'],
  [PAYMENT, { kind: 'transfer', iban: 'DE' }, '/iban: must NOT have fewer than 15 characters'],
  [PAYMENT, { kind: 'transfer', iban: 5 }, '/iban: must be null or string'],
  [{ items: UNTAGGED }, [{ phone: 1 }, { street: 1 }], "/1: must have required property 'city'"],
  [UNTAGGED, {}, "the root: must have required property 'phone'"],
  [
    { oneOf: [false, {}, { minimum: 0 }] },
    1,
    'the root: must match exactly one schema in oneOf, but matches several',
  ],
  [{ unevaluatedProperties: false }, { a: 1 }, 'the root: must NOT have unevaluated properties: "a"'],
  [
    { propertyNames: { maxLength: 1 } },
    { ab: 1 },
    'the root: the name "ab" must NOT have more than 1 characters',
  ],
  [{ properties: { constructor: { type: 'string' }, a: false } }, { a: 1 }, '/a: is not allowed'],
] as const)
  test(`the refusal of ${JSON.stringify(payload)} names ${reason}`, () => {
    assert.equal(
      refusal(schema, payload),
      `The payload on channel c does not satisfy its schema at ${reason}.`,
    );
  });

test('a property named __proto__ is checked like any other, and only if the payload has it', () => {
  const properties = { ['__proto__']: { type: 'number', maximum: 5 }, constructor: { type: 'number' } };
  for (const schema of [{ properties }, { anyOf: [{ properties }] }]) {
    assert.match(refusal(schema, { ['__proto__']: 'text' }), /\/__proto__: must be number/);
    assert.match(refusal(schema, { ['__proto__']: 6 }), /\/__proto__: must be <= 5/);
    assert.match(refusal(schema, { ['__proto__']: 5, constructor: 'text' }), /\/constructor: must be number/);
    for (const payload of [{}, [], { ['__proto__']: 5 }]) assert.equal(refusal(schema, payload), null);
  }
});
