/** Whatever reads a JSON Schema follows its references as the validator does. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Ajv } from 'ajv';
import { Ajv2020 } from 'ajv/dist/2020.js';
import fc from 'fast-check';
import { referredBy } from '../../../base/schema-references.ts';
import { packageTypes } from '../../../cli/dev/package-types.ts';
import { sampleOf } from '../../../definitions/package/editing/sample-message.ts';
import { compilePackage } from '../../../definitions/package/package.ts';
import { changeFindings } from '../../../definitions/package/report/changes.ts';
import { lintFiles } from '../../../definitions/package/report/lint.ts';
import { checkedMessage } from '../../../engine/codec/checked-message.ts';
import { channelData, channelOf } from '../../../engine/codec/thread/protocol.ts';
import { flowPackage } from '../../features/perimeter/packages.ts';
import { assertEnoughRuns } from '../../support/enough-runs.ts';
import { isFullRun } from '../../support/full-run.ts';

const DRAFT_07 = 'http://json-schema.org/draft-07/schema#';
const object = (properties, more = {}) => ({ type: 'object', properties, ...more });
const NUMBER = { type: 'number' };

function filesOf(schema, { codec = 'xml', start = '', steps = '', others = {} } = {}) {
  const files = flowPackage(
    [
      `name: in, transport: http, bind: POST /in, codec: ${codec}, schema: order`,
      ...(steps.includes('work') ? ['name: work, transport: pull, schema: order'] : []),
    ],
    {
      flow: `steps: [{ start: in, variable: order, ${start} }, ${steps}]`,
    },
  );
  for (const [name, each] of Object.entries({ 'order/default': schema, ...others }))
    files[`schemas/${name}.json`] = JSON.stringify(each);
  return Object.entries(files).map(([path, text]) => ({ path, content: Buffer.from(text) }));
}

function modelOf(schema, options) {
  const { model, findings } = compilePackage(filesOf(schema, options));
  assert.ok(model, JSON.stringify(findings));
  return model;
}

const delivery = (text) => ({ headers: {}, contentType: null, body: Buffer.from(text) });
const read = (model, text) => checkedMessage(model, model.channels.get('in'), delivery(text)).payload;

/** Each function puts the schema `target` behind a reference in the schema that `around` builds. */
const SPELLINGS = {
  escaped: (around, target) => ({ ...around({ $ref: '#/$defs/L%3CE%3E' }), $defs: { 'L<E>': target } }),
  anchor: (around, target) => ({ ...around({ $ref: '#l' }), $defs: { L: { $anchor: 'l', ...target } } }),
  'anchor of draft-07': (around, target) => ({
    $schema: DRAFT_07,
    ...around({ $ref: '#l' }),
    definitions: { L: { $id: '#l', ...target } },
  }),
  'own id': (around, target) => ({
    $id: 'https://example.com/order',
    ...around({ $ref: 'https://example.com/order#/$defs/L' }),
    $defs: { L: target },
  }),
  'nested id': (around, target) => ({
    ...around({ $ref: 'urn:shop:line' }),
    $defs: {
      L: false,
      Line: { $id: 'urn:shop:line', allOf: [{ $ref: '#/$defs/L' }], $defs: { L: target } },
    },
  }),
};

test('every reference that ajv follows leads to the schema that ajv applies', () => {
  const NAMES = ['a', 'b c', 'd/e', 'f~g', 'h%20', 'ü<', 'type', '0'];
  const IDS = ['x.json', 'sub/y.json', '../z', 'https://example.com/a/b', 'HTTP://Example.com/c', 'urn:p:q'];
  const pointerTo = (name) =>
    `/$defs/${encodeURIComponent(name.replaceAll('~', '~0').replaceAll('/', '~1'))}`;
  const fragment = fc.constantFrom(
    ...NAMES.map(pointerTo),
    ...NAMES.map((name) => `/$defs/${name}`),
    '/%24defs/a',
    '/$defs/r0/$defs/a',
    '/$defs/r1/$defs/site',
    '/$defs/list/anyOf/0',
    'one',
    '%6Fne',
    'two',
  );
  const reference = fc
    .tuple(fc.oneof(fc.constant(''), fc.constantFrom(...IDS, 'y.json', './x.json', '/a/b')), fragment)
    .map((parts) => parts.join('#'));
  const documents = fc.record({
    isOld: fc.boolean(),
    hasId: fc.boolean(),
    ids: fc.uniqueArray(fc.constantFrom(...IDS), { minLength: 3, maxLength: 3 }),
    references: fc.array(reference, { minLength: 3, maxLength: 3 }),
    from: fc.integer({ min: 0, max: 2 }),
  });
  let followedCount = 0;
  const agrees = ({ isOld, hasId, ids, references, from }) => {
    const leaves = [];
    const leaf = (more = {}) => leaves[leaves.push({ const: leaves.length, ...more }) - 1];
    const anchor = (name) => (isOld ? { $id: `#${name}` } : { $anchor: name });
    const [root, ...nested] = ids.map(($id, index) => ({
      ...((index > 0 || hasId) && { $id }),
      $defs: {
        ...Object.fromEntries(NAMES.map((name) => [name, leaf()])),
        list: { anyOf: [leaf(anchor('one'))] },
        dynamic: leaf(isOld ? anchor('two') : { $dynamicAnchor: 'two' }),
        site: { $ref: references[index] },
      },
    }));
    Object.assign(root.$defs, { r0: nested[0], r1: nested[1] });
    root.allOf = [{ $ref: `#${from === 0 ? '' : `/$defs/r${from - 1}`}/$defs/site` }];
    let validate;
    try {
      validate = new (isOld ? Ajv : Ajv2020)({ strict: false, meta: false, validateSchema: false }).compile(
        root,
      );
    } catch {
      // A package with this schema is refused.
      return;
    }
    let [found] = root.allOf;
    while (found?.$ref !== undefined) found = referredBy(root, found);
    assert.deepEqual(
      [found],
      leaves.filter((each) => validate(each.const)),
    );
    followedCount += 1;
  };
  const numRuns = isFullRun ? 10_000 : 600;
  fc.assert(fc.property(documents, agrees), { numRuns });
  assertEnoughRuns(followedCount > numRuns / 5, String(followedCount));
});

test('XML, CSV, forms and samples get their types through every kind of reference', () => {
  const line = object({ amount: NUMBER, paid: { type: 'boolean' } }, { required: ['amount'] });
  const value = { amount: 21, paid: true };
  const formats = [
    ['xml', (to) => object({ line: to }), '<line><amount>21</amount><paid>1</paid></line>', { line: value }],
    ['csv', (to) => ({ type: 'array', items: to }), 'amount,paid\n21,yes\n', [value]],
    ['form', (to) => ({ allOf: [to] }), 'amount=21&paid=on', value],
  ];
  for (const [name, spell] of Object.entries(SPELLINGS))
    for (const [codec, around, text, expected] of formats) {
      const model = modelOf(spell(around, line), { codec });
      assert.deepEqual(read(model, text), expected, JSON.stringify([name, codec]));
      assert.match(sampleOf(model.schemas.get('order')), /"amount": 1,/);
    }
});

test('XML gets its types from another file, and in a schema that contains itself', () => {
  const others = { 'shared/money': { $defs: { 'a b': { $anchor: 'sum', ...NUMBER } } } };
  for (const $ref of ['../shared/money.json#sum', '../shared/money.json#/$defs/a%20b'])
    assert.deepEqual(read(modelOf(object({ sum: { $ref } }), { others }), '<sum>2</sum>'), { sum: 2 });
  const node = (to) => object({ size: NUMBER, node: to });
  for (const schema of [
    SPELLINGS.anchor((to) => object({ node: to }), node({ $ref: '#l' })),
    { $dynamicAnchor: 'top', ...node({ $dynamicRef: '#top' }) },
  ])
    assert.deepEqual(read(modelOf(schema), '<node><node><size>2</size></node></node>'), {
      node: { node: { size: 2 } },
    });
});

test('a value that would also be valid as text gets the types behind its reference, in the thread too', async () => {
  const around = (to) => object({ v: to });
  for (const [codec, target, text, v] of [
    ['xml', { anyOf: [NUMBER, { pattern: '^0' }] }, '<v>007</v>', 7],
    ['xml', { type: ['string', 'number'] }, '<v>007</v>', '007'],
    ['xml', { anyOf: [NUMBER, { const: 'n/a' }] }, '<v>n/a</v>', 'n/a'],
    ['xml', { type: ['string', 'null'] }, '<v/>', null],
    ['form', { type: ['string', 'array'] }, 'v=a', ['a']],
  ]) {
    const model = modelOf(SPELLINGS.escaped(around, target), { codec });
    assert.deepEqual(read(model, text), { v });
    const inThread = await channelOf(structuredClone(channelData(model.channels.get('in'))));
    assert.deepEqual(checkedMessage(undefined, inThread, delivery(text)).payload, { v });
  }
  const rows = SPELLINGS.escaped((to) => ({ items: to }), object({ note: { type: ['string', 'null'] } }));
  assert.deepEqual(read(modelOf(rows, { codec: 'csv' }), 'Note,more\na,\n'), [{ note: 'a' }]);
  assert.deepEqual(read(modelOf(SPELLINGS.anchor(around, {})), '<v>a</v>'), { v: 'a' });
});

test('a reference counts also in a part that only a pointer reaches', () => {
  const schema = (v) => ({
    ...object({ v: { $ref: `#/components/${v}` } }),
    components: { type: { $ref: '#/$defs/a%20b' }, list: [{ allOf: [{ $ref: '#/$defs/a%20b' }] }] },
    $defs: { 'a b': { anyOf: [NUMBER, { pattern: '^0' }] } },
  });
  for (const place of ['type', 'list/0'])
    assert.deepEqual(read(modelOf(schema(place)), '<v>007</v>'), { v: 7 }, place);
});

test('a wrong message is refused for its own mistake, and keeps its types where the process takes it', () => {
  const line = object({ amount: NUMBER, count: { type: 'integer', minimum: 1 } });
  const schema = SPELLINGS.escaped((to) => object({ line: to }), line);
  const text = '<line><amount>21</amount><count>0</count></line>';
  assert.throws(() => read(modelOf(schema), text), /at \/line\/count: must be >= 1/);
  const routing = modelOf(schema, { start: 'on-validation: route' });
  assert.deepEqual(read(routing, text), { line: { amount: 21, count: 0 } });
  assert.deepEqual(read(routing, text.replace('0', '2')), { line: { amount: 21, count: 2 } });
});

const codes = (findings) => findings.map(({ code }) => code);

test('lint sees behind every reference', () => {
  const line = object({ amount: NUMBER }, { additionalProperties: false });
  const around = (to) => object({ line: to });
  const lint = (schema, field) =>
    lintFiles(filesOf(schema, { codec: 'json', steps: `{ reply: =order.line.${field} }` }));
  const expected = codes(lint(around(line), 'total'));
  assert.equal(expected.length, 1);
  for (const [name, spell] of Object.entries(SPELLINGS)) {
    const schema = spell(around, line);
    assert.deepEqual(codes(lint(schema, 'total')), expected, name);
    assert.deepEqual(codes(lint(schema, 'amount')), [], name);
  }
});

test('versions are compared behind every reference', () => {
  const steps =
    "{ wait: in, variable: more, alias: { id: { expression: '=1', message: '=1' } } }, { reply: =more.line.amount }";
  const compare = (before, after) =>
    changeFindings(modelOf(before, { codec: 'json', steps }), modelOf(after, { codec: 'json', steps }));
  const [CONTRACT, SENDER] = ['SUTRA.CHANGE.CONTRACT_BROKEN', 'SUTRA.CHANGE.SENDER_BROKEN'];
  const around = (to) => object({ line: to });
  const [line, changed] = [NUMBER, { type: 'string' }].map((amount) => object({ amount }));
  for (const [name, spell] of Object.entries(SPELLINGS)) {
    const before = spell(around, line);
    assert.deepEqual(compare(before, spell(around, { ...line, title: 'Line' })), [], name);
    assert.deepEqual(codes(compare(before, spell(around, changed))), [CONTRACT, SENDER, SENDER], name);
  }
  // The answer of a worker had any fields before, and has them behind an anchor.
  const withWorker = (schema) => modelOf(schema, { codec: 'json', steps: '{ call: work, output: got }' });
  const before = withWorker(around({ properties: { amount: NUMBER } }));
  const found = changeFindings(before, withWorker(SPELLINGS.anchor(around, changed)));
  // The start message has the same schema.
  assert.deepEqual(codes(found), [CONTRACT, SENDER]);
});

test('generated types follow every kind of reference', () => {
  for (const [name, spell] of Object.entries(SPELLINGS)) {
    const schema = spell((to) => object({ line: to }), object({ amount: NUMBER }));
    assert.match(packageTypes(modelOf(schema)), /amount\?: number/, name);
  }
});

test('lint names a reference that gives no types', () => {
  const $ref = `${DRAFT_07}/definitions/nonNegativeInteger`;
  const lint = (schema, options) =>
    lintFiles(filesOf(schema, options)).filter(({ message }) => message.includes('$ref'));
  const outside = { $schema: DRAFT_07, ...object({ count: { $ref } }) };
  assert.deepEqual(codes(lint(outside)), ['SUTRA.LINT.REFERENCE_NOT_FOLLOWED']);
  assert.deepEqual(lint(outside, { codec: 'json' }), []);
  const anchored = SPELLINGS.anchor((to) => object({ count: to }), NUMBER);
  assert.deepEqual(lint(anchored), []);
});

test('generated types follow an anchor of draft-07, and keep a constant that looks like one', () => {
  const around = (to) => object({ line: to, const: { const: { $id: '#x' } } });
  const schema = SPELLINGS['anchor of draft-07'](around, object({ amount: NUMBER }));
  const types = packageTypes(modelOf(schema, { codec: 'json' }));
  assert.match(types, /amount\?: number/);
  assert.match(types, /const\?: \{ \$id: "#x" \}/);
});
