/** Applies the remedies for names that no schema describes, and for optional fields in required places. */
import assert from 'node:assert/strict';
import { TurnBudget } from '../../../../../definitions/feel.ts';
import { flow, IN, receive, remedy, sends } from './remedy.ts';

const paying = (input, more = {}) =>
  flow(`{ start: in, variable: order }, { call: pay, input: { ${input} } }`, { ...IN, ...more });

remedy(
  'give both one spelling',
  paying('odrerId: =order.id'),
  ['odrerId', 'orderId'],
  sends(receive, { orderId: 'A' }),
);

remedy(
  'compute the key from the message',
  flow('{ start: in, dedup-key: ="payload.id" }, { call: pay }', IN),
  ['"payload.id"', 'payload.id'],
  (_, { processes }) => {
    const { dedupKey } = processes.get('p').nodes.get('start').triggers[0].source;
    assert.equal(
      dedupKey.evaluate(() => ({ id: 'A' }), new TurnBudget(0)),
      'A',
    );
  },
);

const expecting = {
  'scenarios/s.yaml':
    '{ name: s, send: { channel: in, body: {} }, expect: { sent: [{ channel: pay, body: { b: 2 } }] } }',
};
remedy(
  'expects it; add it',
  paying('a: 1', expecting),
  ['a: 1', 'a: 1, b: 2'],
  sends(receive, { a: 1, b: 2 }),
);

const schema = (required) =>
  `{ "type": "object", "required": [${required}], "properties": { "id": { "type": "string" } } }`;
const optional = paying("id: '=order.id'", {
  channels: [
    '{ name: in, transport: http, schema: order }',
    "{ name: pay, transport: pull, task: { input: 'urn:pay' } }",
  ],
  'schemas/order/default.json': schema(''),
  'schemas/pay/default.json': schema('"id"'),
});
remedy('rule that out in the schema', optional, ['[]', '["id"]'], sends(receive, { id: 'A' }));
remedy(
  'write `(if order.id = null then <default> else order.id)`',
  optional,
  ['order.id', '(if order.id = null then "none" else order.id)'],
  sends((p) => receive(p, {}), { id: 'none' }),
);
