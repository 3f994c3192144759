/** How an author says what is shown: on a variable, on a channel, and in the schema of a channel's results. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MAX_SHOWN_FIELDS } from '../../../../definitions/package/secrets/shown-fields.ts';
import { bpmn, channels, deploy, errorsOf, flow, modelOf, PAY, resultSchema } from './secret-package.ts';

const SHOWN = { 'x-sensitive': false };

test('a flow and BPMN list the fields that a variable shows', () => {
  for (const texts of [
    flow(PAY, 'paid: { shows: [id, charge.3d-status] }'),
    bpmn('<task id="a"/>', '<q:variable name="paid" shows=" id  charge.3d-status"/>'),
  ]) {
    const visibility = modelOf(texts).processes.get('p')?.visibility;
    assert.deepEqual(visibility?.get('paid')?.shows, ['id', 'charge.3d-status']);
    assert.equal(visibility.get('card')?.shows, undefined);
  }
});

for (const [settings, expected] of [
  ['shows: [id], sensitive: false', /^SUTRA\.\w+\.VALUE_INVALID .*remove either sensitive or shows/],
  ['shows: []', /^SUTRA\.FLOWS\.EMPTY/],
  ['shows: id', /^SUTRA\.FLOWS\.VALUE_INVALID .*must be a list/],
  ...['"*"', 'a..b', 'a b', '"items[1]"'].map(
    (field) => [`shows: [${field}]`, /VALUE_INVALID .*a dotted path/] as const,
  ),
] as const) {
  test(`a variable cannot have ${settings}`, () => {
    assert.match(errorsOf(deploy(flow(PAY, `paid: { ${settings} }`))).join('\n'), expected);
  });
}

test('BPMN refuses a list of fields that is empty, has commas, or stands beside sensitive="false"', () => {
  for (const attributes of ['shows=""', 'shows="id, status"', 'shows="id" sensitive="false"']) {
    const texts = bpmn('<task id="a"/>', `<q:variable name="paid" ${attributes}/>`);
    assert.match(errorsOf(deploy(texts)).join('\n'), /^SUTRA\.Q\.VALUE_INVALID/);
  }
});

test('a channel that sends is opened by sensitive: false, and by nothing else', () => {
  assert.equal(modelOf(flow(PAY), channels('sensitive: false')).channels.get('pay')?.isOpen, true);
  assert.equal(modelOf(flow(PAY)).channels.get('pay')?.isOpen, undefined);
  assert.match(
    errorsOf(deploy(flow(PAY), channels('sensitive: true'))).join(),
    /VALUE_INVALID .*can only be false/,
  );
  const inbound = { 'channels.yaml': 'channels: [{ name: in, transport: http, sensitive: false }]' };
  assert.match(errorsOf(deploy(flow('end'), inbound)).join(), /NOT_APPLICABLE .*is for channels that send;/);
});

const shownBy = (schema: object): readonly string[] | undefined =>
  modelOf(flow(PAY), resultSchema(schema)).channels.get('pay')?.shows;

test("a result's schema shows fields through references, lists and alternatives", () => {
  const schema = {
    $defs: { line: { properties: { sku: SHOWN, note: {}, next: { $ref: '#/$defs/line' } } } },
    properties: { id: SHOWN, echo: {}, 'a.b': SHOWN, lines: { items: { $ref: '#/$defs/line' } } },
    oneOf: [{ properties: { status: SHOWN } }],
  };
  assert.deepEqual(shownBy(schema), ['status', 'id', 'lines.sku']);
  assert.equal(shownBy({ properties: { id: { 'x-sensitive': 'false' } } }), undefined);
});

test('a schema whose references multiply its paths shows a limited number of fields', () => {
  const levels = Array.from({ length: 10 }, (_, level) => {
    const next = level === 9 ? SHOWN : { $ref: `#/$defs/l${level + 1}` };
    return [`l${level}`, { properties: { a: next, b: next } }] as const;
  });
  assert.equal(shownBy({ $defs: Object.fromEntries(levels), $ref: '#/$defs/l0' })?.length, MAX_SHOWN_FIELDS);
});

test('a new package is refused for an x-sensitive that does nothing, unless its field is declared sensitive', () => {
  const errorsWith = (schema: object): string => errorsOf(deploy(flow(PAY), resultSchema(schema))).join('\n');
  for (const schema of [SHOWN, { properties: { id: { 'x-sensitive': 'false' } } }])
    assert.match(errorsWith(schema), /^SUTRA\.PACKAGE\.SCHEMA_INVALID/);
  assert.match(errorsWith({ properties: { pin: { 'x-sensitive': true } } }), /declare "pin" sensitive/);
  assert.equal(errorsWith({ properties: { card: { 'x-sensitive': true }, id: SHOWN } }), '');
});
