/** Rule 1: a declared name is sensitive, as a variable and as a property at any depth. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { principalWith } from '../../support/principals.ts';
import { CARD, REST, SENSITIVE, Shop, TOLD } from './shop.ts';

const shop = new Shop();

test('a declared name is hidden as a variable and at any depth, and the data around it is shown', async () => {
  const given = { order: { id: 'A-1', payers: [{ town: 'Lisbon', card: CARD }] } };
  const { id } = await shop.begin(() => [REST], { given });
  const { variables, hiddenVariables, hiddenBy } = await shop.viewer.instance(id);
  assert.deepEqual(variables, {
    order: { id: 'A-1', payers: [{ town: 'Lisbon', card: { withheld: 'card' } }] },
  });
  assert.deepEqual([hiddenVariables, hiddenBy], [['card'], { card: 'card' }]);
  assert.equal((await shop.viewer.get(`/engine-rest/process-instance/${id}/variables/card`)).status, 404);
  await shop.assertUntold(id);
});

test('a declared name is hidden in the result of a request that held no secret', async () => {
  const { name, id } = await shop.begin((call) => [{ call, input: { id: '=order.id' }, output: 'customer' }]);
  await shop.answer(name, { town: 'Lisbon', card: CARD });
  assert.deepEqual((await shop.variablesOf(id)).customer, { town: 'Lisbon', card: { withheld: 'card' } });
  await shop.assertUntold(id);
});

test('a name that one flow declares is sensitive in its whole package, and in no other', async () => {
  await shop.deploy('vault', {
    vault: { variables: { card: SENSITIVE }, steps: [REST] },
    beside: { steps: [REST] },
  });
  await shop.deploy('stranger', { stranger: { steps: [REST] } });
  await shop.assertUntold(await shop.start('beside', { card: CARD }));
  const plain = await shop.viewer.instance(await shop.start('stranger', { card: CARD }));
  assert.deepEqual([plain.variables, plain.hiddenVariables, plain.hiddenBy], [{ card: CARD }, [], undefined]);
});

test('data that only resembles a secret is shown, so no gap tells the secret', async () => {
  const given = { card: { cvc: '503', colour: 'plum' }, order: { id: 'A-503', colour: 'plum', cvc: '503' } };
  const { id } = await shop.begin(() => [{ set: { label: '="for " + order.id' } }], { given });
  assert.deepEqual(await shop.variablesOf(id), { order: given.order, label: 'for A-503' });
});

test('a secret that an operator sets is hidden, also in the history', async () => {
  const { id } = await shop.begin(() => [REST], { given: { card: null } });
  await shop.post(`/sutra/instances/${id}/variables`, {
    variables: { card: CARD, payer: { card: CARD }, town: 'Lisbon' },
  });
  assert.equal((await shop.variablesOf(id)).town, 'Lisbon');
  await shop.assertUntold(id);
});

test('dead letters and records show what may be sensitive only to an administrator', async () => {
  const channels = [{ name: 'in', transport: 'http', bind: 'POST /in', 'dead-letters': true }];
  await shop.begin(() => [{ wait: 'in', alias: { id: '=order.id' }, variable: 'order' }], { channels });
  const { deadLetterId } = (await shop.admin.post('/in', { id: 'B-2', number: CARD.number })).body.attributes;
  const record = '/admin/data-stores/cards/records/a?tenant=main';
  assert.ok((await shop.admin.call('PUT', record, { value: { card: CARD } })).status < 300);
  const operator = await principalWith(shop.admin, [{ role: 'operator', tenant: 'main' }]);
  for (const path of [`/admin/dead-letters/${deadLetterId}`, record]) {
    assert.match(JSON.stringify((await shop.admin.get(path)).body), TOLD);
    const { status, body } = await operator.get(path);
    assert.equal(status, 200);
    assert.doesNotMatch(JSON.stringify(body), TOLD);
  }
});

test("a dead letter's reason names no key inside a secret, but any other wrong place", async () => {
  const numbers = { additionalProperties: { type: 'number' } };
  const files = {
    'schemas/limits/default.json': JSON.stringify({ properties: { card: numbers, stock: numbers } }),
  };
  const channel = { transport: 'http', bind: 'POST /limits', codec: 'urn:limits', 'dead-letters': true };
  const flow = { variables: { card: { sensitive: true } }, steps: [{ start: 'limits', variable: 'limits' }] };
  await shop.deploy('limits', { limits: flow }, { channel, files });
  for (const body of [{ card: { [CARD.number]: 'x' } }, { stock: { teapot: 'x' } }])
    assert.match(JSON.stringify((await shop.admin.post('/limits', body)).body), /must be number/);
  const incidents = JSON.stringify(await shop.get('/sutra/incidents?module=limits'));
  assert.match(incidents, /stock\/teapot/);
  assert.match(incidents, /it may tell the sensitive card/);
  assert.doesNotMatch(incidents, /40000566/);
});

const KEYED = `{"${CARD.number}": "x"}`;
const NUMBERS = { additionalProperties: { type: 'number' } };

for (const [name, schema, body, start = {}] of [
  [
    'a key that is not allowed',
    { properties: { card: { additionalProperties: false } } },
    `{"card": ${KEYED}}`,
  ],
  ['a repeated key', {}, `{"card": {"${CARD.number}": 1, "${CARD.number}": 2}}`],
  ['a body that is the secret', NUMBERS, KEYED, { variable: 'card' }],
  [
    'a place that a redactor names',
    { properties: { pan: NUMBERS } },
    `{"pan": ${KEYED}}`,
    { redactors: ['pan'] },
  ],
] as const)
  test(`a dead letter's reason tells nothing of ${name}`, async () => {
    const module = name.replaceAll(' ', '-');
    const files = { 'schemas/body/default.json': JSON.stringify(schema), 'redactors/pan.hbs': '/pan' };
    const channel = { transport: 'http', bind: `POST /${module}`, codec: 'urn:body', 'dead-letters': true };
    const flow = { variables: { card: { sensitive: true } }, steps: [{ start: module, ...start }] };
    await shop.deploy(module, { [module]: flow }, { channel, files });
    assert.match(JSON.stringify((await shop.admin.post(`/${module}`, body)).body), TOLD);
    const { incidents } = await shop.get(`/sutra/incidents?module=${module}`);
    assert.match(incidents[0].message, /^\[withheld\]/);
  });
