/** ajv is the oracle: if the comparison finds nothing, no value satisfies the first schema and fails the second. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { isAccepted, SchemaComparison } from '../../../../definitions/checks/changes/compare-schemas.ts';
import { documentOf } from '../../../../definitions/checks/changes/schema-shapes.ts';
import { Random } from '../../../system/fuzz/random.ts';
import { number, object, string } from './versions.ts';

function compare(given, wanted) {
  const found = new SchemaComparison().compare([documentOf(given)], documentOf(wanted));
  return found
    .filter((each) => !isAccepted(each))
    .map(({ kind, path, text }) => `${kind} ${path.join('.')} ${text}`);
}

const SCALARS = [null, true, false, -1, 0, 0.5, 1, 1.5, 2, 3, 4, '', 'a', 'ab', 'bcd'];
const around = (values) => [{}, [], ...values.flatMap((a) => [a, { a }, { a, z: 1 }, [a], [a, a], [1, a]])];
const VALUES = around(around(SCALARS));

/** Every schema allows objects only if it names the field `a`, because of the comparison's assumption S1. */
function schemaOf(random, depth) {
  const inner = () => schemaOf(random, depth - 1);
  const limit = (...keywords) => ({ [random.pick(keywords)]: random.between(1, 2) });
  const leaves = [
    () => ({ type: random.pick(['number', 'string', 'boolean', ['integer', 'null']]) }),
    () => ({
      type: random.pick(['number', 'integer']),
      ...limit('minimum', 'maximum', 'exclusiveMinimum', 'exclusiveMaximum', 'multipleOf'),
    }),
    () => ({ ...string, ...limit('minLength', 'maxLength'), ...(random.chance(0.2) && { pattern: 'a' }) }),
    () => ({ enum: [...new Set([random.pick(SCALARS), random.pick(SCALARS)])] }),
  ];
  const others = [
    () =>
      object(
        { [random.pick(['a', 'a?'])]: inner() },
        {
          [random.pick(['additionalProperties', 'unevaluatedProperties'])]: random.pick([
            true,
            false,
            string,
          ]),
        },
      ),
    () => ({
      type: 'array',
      items: inner(),
      ...random.pick([{}, limit('minItems', 'maxItems'), { uniqueItems: true }, { prefixItems: [number] }]),
    }),
    () => ({ [random.pick(['anyOf', 'oneOf', 'allOf'])]: [inner(), inner()] }),
    () => ({ ...inner(), not: inner() }),
  ];
  return random.pick(depth > 0 && random.chance(0.75) ? others : leaves)();
}

test('S1: no value tells two random schemas apart that the comparison accepts', () => {
  const random = new Random(process.env['SUTRA_TEST_SEED'] ?? 1);
  const ajv = new Ajv2020({ strict: false, validateSchema: false });
  const schemas = Array.from({ length: 120 }, () => schemaOf(random, random.between(1, 2)));
  const valid = new Map(
    schemas.map((schema) => [schema, VALUES.filter((value) => ajv.validate(schema, value))]),
  );
  let fitCount = 0;
  for (const given of schemas.filter((schema) => valid.get(schema).length > 0))
    for (const wanted of schemas) {
      if (given === wanted || compare(given, wanted).length > 0) continue;
      fitCount += 1;
      const refused = valid.get(given).filter((value) => !ajv.validate(wanted, value));
      assert.deepEqual(refused, [], JSON.stringify({ given, wanted }));
    }
  assert.ok(fitCount > 100, String(fitCount));
});

test('a change behind a reference is found, also in a schema that contains itself', () => {
  const tree = (leaf) => ({
    ...object({ leaf: { $ref: '#/$defs/leaf' }, 'next?': { $ref: '#' } }),
    $defs: { leaf },
  });
  assert.deepEqual(compare(tree({ type: 'integer' }), tree(number)), []);
  assert.equal(compare(tree(number), tree(string))[0], 'invalid leaf is a number, and must be a string');
});

test('a new branch of a oneOf is safe if a field tells the branches apart', () => {
  const of = (...kinds) => ({ oneOf: kinds.map((kind) => object({ kind: { const: kind } })) });
  assert.deepEqual(compare(of('a', 'b'), of('a', 'b', 'c')), []);
  assert.deepEqual(compare(of('a', 'b', 'c'), of('a', 'b')), [
    'invalid kind may be "c", which is not allowed',
  ]);
});

test('S2: a keyword that is not understood matters only if it has changed', () => {
  const rule = { dependentRequired: { a: ['b'] } };
  assert.deepEqual(compare(object({}, rule), object({ 'c?': number }, rule)), []);
  assert.deepEqual(compare(object({}), object({}, rule)), [
    'unknown  differs in the keyword "dependentRequired"',
  ]);
});

test('S3: a schema with a billion alternatives, or one that is only a circle, cannot be compared', () => {
  const many = { allOf: Array.from({ length: 30 }, () => ({ anyOf: [number, string] })) };
  for (const schema of [many, { $ref: '#' }])
    assert.match(compare(schema, number).join(), /^unknown .*too large/);
});
