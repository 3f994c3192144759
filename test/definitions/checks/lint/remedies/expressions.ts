/** Applies the remedies for FEEL, its types and its nulls. */
import { calls, flow, receive, remedy, sends, start } from './remedy.ts';

const SCHEMA = `{ "type": "object", "required": ["id", "fees"], "properties": {
  "id": { "type": "string" }, "paid": { "type": "number" }, "fees": { "type": "array", "items": { "type": "number" } } } }`;
const typed = (steps, ...channels) =>
  flow(`{ start: in, variable: c }, ${steps}`, {
    channels: ['{ name: in, transport: http, schema: claim }', ...channels],
    'schemas/claim/default.json': SCHEMA,
  });
const claim = (more) => (p) => receive(p, { id: '7', fees: [1], ...more });
const choosing = (condition) =>
  typed(`{ choose: [{ when: '=${condition}', steps: [{ call: yes }] }] }, { call: next }`);

for (const [advice, condition, edit, payload, expected] of [
  ['test it with `!= null` first', 'c.paid < 5', ['c.paid', 'c.paid != null and c.paid'], {}, 'next'],
  ['with `required`', 'c.paid < 5', ['"id", ', '"id", "paid", '], { paid: 1 }, 'yes'],
  ['or `minItems`', 'max(c.fees) < 5', ['"array"', '"array", "minItems": 1'], {}, 'yes'],
  ['write `sum(append(c.fees, 0))`', 'sum(c.fees) < 5', ['c.fees', 'append(c.fees, 0)'], { fees: [] }, 'yes'],
  ['Compare with a variable', '"id" = "7"', ['="id"', '=c.id'], {}, 'yes'],
  ['write true or false', '1 = 1', ['1 = 1', 'true'], {}, 'yes'],
]) {
  remedy(advice, choosing(condition), edit, calls(claim(payload), expected));
}

const using = (feel) => typed(`{ set: { copy: =c } }, { call: use, input: { x: '=${feel}', id: =copy.id } }`);
for (const [advice, feel, edit, x] of [
  ['Correct the name', 'cpy.id', ['cpy', 'copy'], '7'],
  ['make the variable before it is used', 'limit', ['set: {', 'set: { limit: 5,'], 5],
  ['Correct the property', 'c.fess', ['fess', 'fees'], [1]],
  ['declare it in the schema', 'c.fess', ['"paid"', '"fess": {}, "paid"'], 2],
  ['parse a string with number()', 'copy.id * 2', ['copy.id', 'number(copy.id, null, null)'], 14],
  ['write a value with string()', '"n" + copy.fees[1]', ['copy.fees[1]', 'string($&)'], 'n1'],
  ['they are counted from 1', 'c.fees[0]', ['[0]', '[1]'], 1],
  ['write ="01234"', '01234', ['01234', '"01234"'], '01234'],
  ['for a date =date(', '2030-01-08', ['2030-01-08', 'date("$&").day'], 8],
]) {
  remedy(advice, using(feel), edit, sends(claim({ fess: 2 }), { x, id: '7' }));
}

const mismatched = {
  ...typed('{ call: use, input: { n: =c.id } }', '{ name: use, transport: pull, task: { input: urn:use } }'),
  'schemas/use/default.json': '{ "type": "object", "properties": { "n": { "type": "integer" } } }',
};
remedy('Correct the input', mismatched, ['c.id', 'count(c.fees)'], sends(claim(), { n: 1 }));
remedy('Correct the input, or the schema', mismatched, ['integer', 'string'], sends(claim(), { n: '7' }));

const chain = (from, length) =>
  `{ set: { ${Array.from({ length }, (_, index) => `v${from + index + 1}: =v${from + index}`)
    .reverse()
    .join(', ')} } }`;
const repeated = (step) => `{ repeat: { at-most: 2 }, steps: [${step}] }`;
const declared = (from, length) => Array.from({ length }, (_, index) => `v${from + index}: {}`).join(', ');
const PARTS = Array.from({ length: 10 }, (_, index) => index);
remedy(
  'Split the largest process',
  flow(`{ set: { v0: 1 } }, ${repeated(chain(0, 1500))}, { call: use }`),
  {
    ...flow(`{ set: { v0: 1 } }, ${PARTS.map((part) => `{ flow: q${part} }`).join(', ')}, { call: use }`),
    ...Object.fromEntries(
      PARTS.map((part) => [
        `flows/q${part}.yaml`,
        `variables: { ${declared(part * 150, 150)} }\nsteps: [${repeated(chain(part * 150, 150))}]`,
      ]),
    ),
  },
  calls(start, 'use'),
);
