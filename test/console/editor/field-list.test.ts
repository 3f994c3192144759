import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import addFormats from 'ajv-formats';
import Ajv from 'ajv/dist/2020.js';
import fc from 'fast-check';
import {
  addField,
  removeField,
  renameField,
  setRequired,
} from '../../../console/editor/schema/field-list.ts';
import { setSetting } from '../../../console/editor/schema/field-settings.ts';
import { FIELD_TYPES, fieldTypeOf, setFieldType } from '../../../console/editor/schema/field-types.ts';
import { addSampleFields } from '../../../console/editor/schema/from-sample.ts';
import { entriesOf, moveMember, nodeAt } from '../../../console/editor/schema/json-text.ts';

const EMPTY = '{\n  "type": "object",\n  "properties": {}\n}\n';
const ajv = addFormats(new Ajv({ strict: false, validateSchema: false }));
const validatorOf = (text) => ajv.compile(JSON.parse(text));
const namesIn = (text, group = []) => entriesOf(nodeAt(text, [...group, 'properties'])).map(([name]) => name);

/** Each edit with its reverse must give the same bytes. Returns the number of fields. */
function assertReversible(text, group = []) {
  const names = namesIn(text, group);
  let count = names.length;
  for (const [index, name] of names.entries()) {
    const path = [...group, 'properties', name];
    const renamed = renameField(text, group, name, 'a/b "c"');
    assert.deepEqual(namesIn(renamed, group), names.with(index, 'a/b "c"'));
    assert.equal(renameField(renamed, group, 'a/b "c"', name), text);
    if (index > 0) {
      const moved = moveMember(text, path, -1);
      assert.equal(namesIn(moved, group)[index - 1], name);
      assert.equal(moveMember(moved, path, 1), text);
    }
    count += assertReversible(text, path) + assertReversible(text, [...path, 'items']);
  }
  if (count > 0)
    assert.equal(
      removeField(setRequired(addField(text, group, 'added'), group, 'added', true), group, 'added'),
      text,
    );
  return count;
}

describe('the list of fields', () => {
  const written = String.raw`{
	"x-owner" : "caf\u00e9", "required": ["total","10"],
	"properties": {
		"total": {"type": "number", "maximum": 12345678901234567890.10, "multipleOf": 1E-2},
		"10": {"$ref": "#/properties/total"},
		"2": {"description": "total", "properties": {"total": true}, "required": ["total"]},
		"__proto__": {"$ref": "#/$defs/money", "properties": {"cents": {}}}
	},
	"allOf": [{"if": {"properties": {"total": {"minimum": 5}}}, "then": {"required": ["2"]}}],
	"examples": [{"total": 1.0}],
	"$defs": {"money": {"required": ["total", "cents"]}}
}`;

  it('renames a field wherever the schema means it, and changes nothing else', () => {
    const expected = [
      '["total","10"]',
      '"total": {"type"',
      '/total"',
      '"total": {"minimum"',
      '"total": 1.0',
    ].reduce((text, part) => text.replace(part, part.replace('total', 'sum')), written);
    assert.equal(renameField(written, [], 'total', 'sum'), expected);
    assert.deepEqual(namesIn(expected), ['sum', '10', '2', '__proto__']);
  });

  it('refuses an edit that would leave a rule behind, and names the rule', () => {
    assert.throws(() => removeField(written, [], '2'), /"2" at \/allOf\/0\/then\/required\/0/);
    assert.throws(
      () => removeField('{"properties": {"a": {}, "b": {"$ref": "#/properties/a"}}}', [], 'a'),
      /at \/properties\/b\/\$ref/,
    );
    assert.throws(
      () => renameField(written, ['properties', '__proto__'], 'cents', 'pence'),
      /at \/\$defs\/money\/required\/1/,
    );
    assert.throws(() => renameField(written, [], '2', '10'), /There is a field "10" already/);
    assert.deepEqual(JSON.parse(removeField(written, [], '10')).required, ['total']);
  });

  it('follows an anchor or an id as the validator does', () => {
    const text = JSON.stringify({
      $id: 'https://example.com/order',
      properties: {
        a: { $anchor: 'first' },
        b: { $ref: '#first' },
        c: { $ref: 'order#/properties/a' },
        d: { $id: 'inner', properties: { a: {}, b: { $ref: '#/properties/a' } } },
        e: { $ref: '#money', properties: { cents: {} } },
      },
      $defs: { money: { $anchor: 'money', required: ['cents'] } },
    });
    const renamed = text.replace('"a":{"$', '"z":{"$').replace('order#/properties/a', 'order#/properties/z');
    assert.equal(renameField(text, [], 'a', 'z'), renamed);
    assert.equal(
      renameField(text, ['properties', 'd'], 'a', 'z'),
      text.replace('"a":{}', '"z":{}').replace('"#/properties/a', '"#/properties/z'),
    );
    assert.throws(() => removeField(text, [], 'a'), /at \/properties\/b\/\$ref/);
    assert.doesNotMatch(removeField(text, [], 'd'), /inner/);
    assert.throws(() => renameField(text, ['properties', 'e'], 'cents', 'p'), /at \/\$defs\/money/);
  });

  it('writes a limit with all its digits, and refuses one with separators', () => {
    const limit = (typed) => setSetting(written, ['properties', 'total'], 'maximum', typed);
    assert.equal(
      limit(' 9007199254740993.50'),
      written.replace('12345678901234567890.10', '9007199254740993.50'),
    );
    for (const typed of ['1,500', '1 500', '007', '1, "type": "string"'])
      assert.throws(() => limit(typed), /Write a number/);
  });

  it('changes any type to any other, and keeps null and unknown keywords', () => {
    const path = ['properties', 'a'];
    const start = addField(EMPTY, [], 'a', '{ "type": ["string", "null"], "x-id": 1.50 }');
    for (const first of Object.keys(FIELD_TYPES).filter((type) => type !== 'any'))
      for (const second of Object.keys(FIELD_TYPES)) {
        const text = setFieldType(setFieldType(start, path, first), path, second);
        assert.equal(fieldTypeOf(nodeAt(text, path)), second);
        assert.deepEqual(JSON.parse(text), JSON.parse(setFieldType(start, path, second)));
        assert.ok(text.includes('"x-id": 1.50') && validatorOf(text)({ a: null }), text);
      }
  });

  it("keeps every byte of the project's own schemas", () => {
    const files = ['examples', 'cli/templates', 'docs']
      .flatMap((folder) => readdirSync(folder, { recursive: true }).map((path) => join(folder, path)))
      .filter(
        (path) => /(?:(?:schemas|forms)[\\/].*|\.schema)\.json$/.test(path) && !path.includes('node_modules'),
      );
    const counts = files.map((path) => assertReversible(readFileSync(path, 'utf8')));
    assert.ok(counts.filter((count) => count > 0).length > 20);
  });

  it('accepts the same messages after a rename, in generated schemas', () => {
    const name = fc.constantFrom('a', 'b', '7');
    const names = fc.uniqueArray(name, { minLength: 1, maxLength: 2 });
    const leaf = fc.constantFrom({ type: 'number' }, { const: 'a' }, true, {
      $ref: '#/properties/inner/properties/a',
    });
    const rule = fc.memo((depth) =>
      fc.oneof(
        fc.record({ required: names }),
        fc.record({ properties: fc.dictionary(name, leaf) }),
        fc.record({ dependentRequired: fc.dictionary(name, names) }),
        ...(depth <= 1
          ? []
          : [
              fc.dictionary(fc.constantFrom('allOf', 'anyOf', 'oneOf'), fc.tuple(rule(), rule()), {
                maxKeys: 1,
              }),
              fc.dictionary(fc.constantFrom('if', 'then', 'else', 'not'), rule()),
              fc.record({ dependentSchemas: fc.dictionary(name, rule()) }),
            ]),
      ),
    );
    const values = [undefined, 1, 'a'];
    const objects = values.flatMap((a) => values.flatMap((b) => values.map((last) => ({ a, b, 7: last }))));
    fc.assert(
      fc.property(rule(3), rule(2), fc.constantFrom('', '\t', '    '), (own, outer, indent) => {
        const inner = { ...own, properties: { a: { type: 'number' }, b: {}, 7: {} } };
        const schema = {
          required: ['a'],
          properties: { a: {}, inner },
          allOf: [{ properties: { inner: outer } }],
        };
        const text = JSON.stringify(schema, null, indent);
        const [before, after] = [text, renameField(text, ['properties', 'inner'], 'a', 'x/y z')].map(
          validatorOf,
        );
        for (const { a, ...rest } of objects)
          assert.equal(
            after({ a: 1, inner: { 'x/y z': a, ...rest } }),
            before({ a: 1, inner: { a, ...rest } }),
          );
        assertReversible(text);
      }),
    );
  });
});

describe('the fields of a sample', () => {
  it('get their types, and leave the existing fields alone', () => {
    const sample =
      '{"id": 7, "due": "2030-01-31", "code": "2030-02-31", "note": null, "lines": [{"price": 2, "tag": "a"}, {"price": 2.5, "tag": null}]}';
    assert.equal(
      addSampleFields(addField(EMPTY, [], 'id'), sample),
      `{
  "type": "object",
  "properties": {
    "id": { "type": "string" },
    "due": { "type": "string", "format": "date" },
    "code": { "type": "string" },
    "note": {},
    "lines": {
      "type": "array",
      "items": {
        "type": "object",
        "properties": {
          "price": { "type": "number" },
          "tag": { "type": ["string", "null"] }
        },
        "required": ["price"]
      }
    }
  },
  "required": ["due", "code", "lines"]
}
`,
    );
  });

  it('give a schema that accepts any generated sample', () => {
    fc.assert(
      fc.property(fc.jsonValue({ maxDepth: 3 }), (value) => {
        const sample = JSON.stringify({ value });
        const schema = JSON.parse(addSampleFields(EMPTY, sample));
        assert.ok(ajv.validateSchema(schema) && ajv.validate(schema, JSON.parse(sample)));
      }),
    );
  });

  it('are refused with the cause', () => {
    const many = JSON.stringify(Object.fromEntries(Array.from({ length: 301 }, (_, index) => [index, null])));
    for (const [sample, cause] of [
      ['{\n  amount: 1}', /Line 2 is not valid JSON at amount/],
      ['{"a": 1,\n"a": 2}', /Line 2 repeats the key "a"/],
      ['{"a": 1,\n}', /Line 1 has a comma after the last item/],
      ['[{"a": 1}]', /must be an object/],
      ['{"a":'.repeat(50_000), /more than 100 levels/],
      [many, /more than 300 new fields/],
    ])
      assert.throws(() => addSampleFields(EMPTY, sample), cause);
  });
});
