/** JSON Schemas as others publish them: in several files, and with keywords that their draft ignores. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { z } from 'zod';
import { compilePackage } from '../../../definitions/package/package.ts';
import { checkedMessage } from '../../../engine/codec/checked-message.ts';
import { findSecret } from '../../../engine/codec/contract-checks.ts';
import { flowPackage } from '../../features/perimeter/packages.ts';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';

const DRAFT_07 = 'http://json-schema.org/draft-07/schema#';
const CITY = { type: 'object', required: ['city'] };

function packageOf(schemas, { keys = '' } = {}) {
  const files = flowPackage(
    [
      `name: in, transport: http, bind: POST /in, ack-mode: on-persist, schema: order, ${keys}`,
      'name: work, transport: pull, schema: order',
    ],
    { flow: 'steps: [{ start: in }, { call: work, output: result }]' },
  );
  for (const [name, schema] of Object.entries(schemas))
    files[`schemas/${name}.json`] = typeof schema === 'string' ? schema : JSON.stringify(schema);
  return files;
}

function compile(schemas, options) {
  const files = Object.entries(packageOf(schemas, options));
  const { model, findings } = compilePackage(
    files.map(([path, text]) => ({ path, content: Buffer.from(text) })),
  );
  const read = (text) =>
    checkedMessage(model, model.channels.get('in'), {
      headers: {},
      contentType: null,
      body: Buffer.from(text),
    });
  const accepts = (payload) => {
    try {
      return Boolean(read(JSON.stringify(payload)));
    } catch (error) {
      assert.equal(error.code, 'SUTRA.INBOUND.VALIDATION_FAILED');
      return false;
    }
  };
  return { model, findings, read, accepts };
}

const to = (schema, more = {}) => ({ properties: { to: schema }, ...more });

for (const [what, schemas] of Object.entries({
  'a path into its folder': {
    'order/default': to({ $ref: 'common/a%20b.json' }),
    'order/common/a b': CITY,
    'order/common/unused': {},
  },
  'a path to another folder, with a pointer': {
    'order/default': to({ $ref: '../shared/types.json#/$defs/a~1b' }),
    'shared/types': { $defs: { 'a/b': { $ref: '#city' }, c: { $anchor: 'city', ...CITY } } },
  },
  'an absolute $id': {
    'order/default': to({ $ref: 'address' }, { $id: 'https://shop.example/order' }),
    'shared/a': { $id: 'https://shop.example/address', ...CITY },
  },
  "relative ids, as GitHub's schemas have them, in the nearest copy": {
    'order/default': { $ref: 'issues/opened.json' },
    'order/issues/opened': to({ $ref: 'common/issue.json' }, { $schema: DRAFT_07, $id: 'issues$opened' }),
    'order/common/issue': { $id: 'common/issue.json', allOf: [{ $ref: 'user.json' }] },
    'order/common/user': { $id: 'common/user.json', ...CITY },
    'older/issue': { $id: 'common/issue.json', not: {} },
  },
  'files that refer to each other': {
    'order/default': to({ $ref: 'a.json' }),
    'order/a': { ...CITY, properties: { next: { $ref: 'default.json' } } },
  },
  'the keyword id': { 'order/default': to({ id: 'a', ...CITY }, { $schema: DRAFT_07, id: 'b' }) },
  'nullable without a type': { 'order/default': to({ nullable: true, allOf: [CITY] }) },
  'a repeated $id in examples': {
    'order/default': to({ ...CITY, example: { $id: '1' } }, { example: { $id: '1' } }),
  },
  'a pattern with needless escapes': {
    'order/default': to({ ...CITY, propertyNames: { pattern: '^[a-z\\_]+\\:?$' } }),
  },
  'a $ref beside a nested $id': {
    'order/default': to({ $id: 'urn:shop:a', $ref: '#/$defs/a', $defs: { a: CITY } }),
  },
}))
  test(`a schema validates with ${what}`, () => {
    const { findings, accepts } = compile(schemas);
    assert.deepEqual(findings, []);
    assert.deepEqual([{ to: { city: 'Lund' } }, { to: {} }].map(accepts), [true, false]);
  });

test('a schema that an earlier release took stays as it is written', () => {
  const schema = to(
    { $ref: '#/$defs/a' },
    { $defs: { a: { ...CITY, properties: { id: {} } }, unused: { $ref: 'none.json' } } },
  );
  const { model } = compile({ 'order/default': schema });
  assert.deepEqual(model.schemas.get('order').get('default'), schema);
});

test('each file keeps the meaning of its own draft, and its digits', () => {
  const pair = `{"$schema": "${DRAFT_07}", "items": [{"maximum": 9007199254740993}], "additionalItems": false, "prefixItems": [false]}`;
  const { read } = compile({ 'order/default': { $ref: 'x/pair.json' }, 'order/x/pair': pair });
  assert.equal(read('[9007199254740993]').payload.length, 1);
  assert.throws(() => read('[9007199254740994]'), /<= 9007199254740993/);
  assert.throws(() => read('[1, 2]'), /more than 1 items/);
});

test('draft-07 ignores the keywords beside a $ref', () => {
  const schema = to({ $ref: '#/definitions/a', maxLength: 1 }, { $schema: DRAFT_07, definitions: { a: {} } });
  assert.equal(compile({ 'order/default': schema }).accepts({ to: 'long' }), true);
});

test('types of CSV and secret fields are found in other files', () => {
  const row = { properties: { n: { type: 'number' }, pin: { writeOnly: true } } };
  const schemas = { 'order/default': { items: { $ref: 'x/row.json' } }, 'order/x/row': row };
  const { model, read } = compile(schemas, { keys: 'codec: csv' });
  assert.deepEqual(read('n\n1').payload, [{ n: 1 }]);
  assert.equal(findSecret(model, 'work', { contentType: null, body: Buffer.from('[{"pin": 1}]') }), 'found');
});

for (const [others, $ref, reason] of [
  [{}, 'none.json', /"none.json" in schemas\/order\/default.json is neither the relative path nor the \$id/],
  [{ 'a/b': {} }, '../a/b.json#/none', /names nothing in schemas\/a\/b.json/],
  [{ 'a/b': { $id: 'urn:shop:a' }, 'b/b': { $id: 'urn:shop:a' } }, 'urn:shop:a', /is an \$id in both/],
  [{ 'order/x/b': '{' }, 'x/b.json', /cannot be read/],
  [{ 'order/x/b': { type: 'text' } }, 'x/b.json', /definitions\/order_x_b\/type/],
  [
    { 'order/x/b': { $schema: 'http://json-schema.org/draft-04/schema#' } },
    'x/b.json',
    /b.json, \$schema names draft-04/,
  ],
  [
    { 'order/x/b': { $dynamicRef: '#a' } },
    'x/b.json',
    /\$dynamicRef in schemas\/order\/x\/b.json works only/,
  ],
] as const)
  test(`a reference that cannot be followed is refused: ${reason.source}`, () => {
    const { model, findings } = compile({ 'order/default': { $ref }, ...others });
    assert.equal(model, null);
    assert.match(findings.map(({ message }) => message).join('\n'), reason);
  });

test("zod's schema for input accepts what zod accepts", () => {
  const order = z.object({
    mail: z.email(),
    count: z.int().default(1),
    pay: z.discriminatedUnion('kind', [
      z.object({ kind: z.literal('cash') }),
      z.strictObject({ kind: z.literal('card'), number: z.string() }),
    ]),
  });
  const { accepts } = compile({ 'order/default': z.toJSONSchema(order, { io: 'input' }) });
  const valid = { mail: 'a@shop.example', pay: { kind: 'cash' } };
  for (const change of [{}, { more: 1 }, { mail: 'a' }, { count: 1.5 }, { pay: { kind: 'card' } }])
    assert.equal(accepts({ ...valid, ...change }), order.safeParse({ ...valid, ...change }).success);
});

test('a deployment is served with its validators compiled', async (t) => {
  const engine = await TestEngine.start({ database: await anyDatabase()[0].open() });
  t.after(() => engine.stop());
  await engine.deploy(
    packageOf({ 'order/default': { oneOf: [to({ $ref: 'x/a.json' }), false] }, 'order/x/a': CITY }),
  );
  const compilations = t.mock.method(Ajv2020.prototype, 'compile').mock;
  const answers = [await engine.post('/in', { to: { city: 'Lund' } }), await engine.post('/in', { to: {} })];
  assert.deepEqual([answers.map(({ status }) => status), compilations.callCount()], [[202, 422], 0]);
});
