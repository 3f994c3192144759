/** The engine's validator judges the comparison, on generated schemas, changes and values. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runAtOnce } from '../../../../base/steps.ts';
import { isAccepted, SchemaComparison } from '../../../../definitions/checks/changes/compare-schemas.ts';
import { documentOf } from '../../../../definitions/checks/changes/schema-shapes.ts';
import { compileValidator } from '../../../../engine/codec/validate.ts';
import { Random } from '../../../system/fuzz/random.ts';
import { change, DRAFTS, schemaOf, valueOf } from './generated-schemas.ts';
import { number, object, string } from './versions.ts';

const COUNT = Number(process.env['SUTRA_TEST_SCHEMAS'] ?? 120);

function* generated() {
  for (let index = 0; index < COUNT; index += 1) {
    const random = new Random(process.env['SUTRA_TEST_SEED'] ?? 1, index);
    const [isList, places] = [random.chance(0.2), []];
    const root = Object.assign(schemaOf(random, isList, places), { $defs: { leaf: number } });
    if (random.chance(0.3)) root.$schema = random.pick(DRAFTS);
    yield { random, isList, places, root };
  }
}

function refusals(before, after) {
  return new SchemaComparison()
    .compare([documentOf(before)], documentOf(after))
    .filter((each) => !isAccepted(each));
}

function versionOf(root, values) {
  const schema = structuredClone(root);
  let accepted;
  const validateAll = () => {
    const validate = runAtOnce(compileValidator(schema, {}));
    return new Set(values.filter((value) => validate(value, 0) === null));
  };
  return { schema, accepted: () => (accepted ??= validateAll()) };
}

/** Lists the fields that a value has or a schema names. A keyword that the draft lacks names none. */
function namesIn(data) {
  const isIgnored = (key) => data?.$schema === DRAFTS[2] && key.startsWith('dependent');
  return JSON.stringify(data, (key, value) => (isIgnored(key) ? undefined : value)).match(/[abc]\d/g) ?? [];
}

test('S1: if a changed schema fits, the validator refuses no value that it accepted before', () => {
  const faults = [];
  let fitCount = 0;
  for (const { random, isList, places, root } of generated()) {
    const listed = places.flatMap(({ schema }) => schema.enum ?? []);
    const values = [...listed, ...Array.from({ length: 60 }, () => valueOf(random, isList))];
    const versions = Array.from({ length: 5 }, () => {
      change(random, root, places);
      return versionOf(root, values);
    });
    for (const before of versions)
      for (const after of versions) {
        if (
          JSON.stringify(before) === JSON.stringify(after) ||
          refusals(before.schema, after.schema).length > 0
        )
          continue;
        fitCount += 1;
        const newNames = namesIn(after.schema).filter((name) => !namesIn(before.schema).includes(name));
        const value = [...before.accepted()].find(
          (each) => !after.accepted().has(each) && !namesIn(each).some((name) => newNames.includes(name)),
        );
        if (value !== undefined) faults.push(JSON.stringify([before.schema, after.schema, value]));
      }
  }
  const shortest = faults.toSorted((one, other) => one.length - other.length).slice(0, 6);
  assert.ok(faults.length === 0, `${faults.length} of ${fitCount} do not fit:\n${shortest.join('\n')}`);
  assert.ok(fitCount > COUNT * 3, String(fitCount));
});

test('any schema fits itself, also with other annotations, fewer limits, or a new optional field beside it', () => {
  for (const { places, root } of generated()) {
    const before = structuredClone(root);
    const assertFits = (one, other) =>
      assert.deepEqual(refusals(one, structuredClone(other)), [], JSON.stringify([one, other]));
    assertFits(before, root);
    for (const { schema } of places)
      Object.assign(schema, { description: 'new', $comment: 'new', examples: [1], 'x-owner': 'new' });
    assertFits(before, root);
    const around = ({ $schema, $defs, ...inner }, fields) => object({ inner, ...fields }, { $schema, $defs });
    assertFits(
      around(before, { n: { type: 'integer', minimum: 1 } }),
      around(root, { 'n?': number, 'note?': string }),
    );
  }
});

test('the validator records the field of a pattern after an alternative that has failed', () => {
  const schema = {
    anyOf: [object({ a: number }), { required: ['b'] }],
    patternProperties: { '^b': number },
    unevaluatedProperties: false,
  };
  assert.deepEqual([...versionOf(schema, [{ b: 1 }, { b: 1, c: 1 }]).accepted()], [{ b: 1 }]);
});
