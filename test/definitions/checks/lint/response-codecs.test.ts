/** A channel over HTTP needs a codec if the fields of its responses are read. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compilePackage } from '../../../../definitions/package/package.ts';
import { filesOf } from '../../notations/flows/flow-package.ts';

const use = (value) => `{ call: use, input: { v: '=${value}' } }`;
const GET = '{ call: api, input: none, output: r }';
const mapped = (result) => `response: { result: '=${result}' }`;

const rows = [
  [`${GET}, ${use('r.id')}`, '', true],
  [`${GET}, ${use('r[1].id')}`, '', true],
  [`${GET}, ${use('r.id')}`, mapped('body'), true],
  [GET, mapped('body.id'), true],
  [`{ call: api, input: none, merge: true }, ${use('total')}`, '', true],
  [`${GET}, ${use('r')}`, '', false],
  [`${GET}, ${use('r.id')}`, 'codec: json', false],
  [`${GET}, ${use('r.text')}`, mapped('{text: body}'), false],
  [`${GET}, { call: other, input: none, output: s }, ${use('s.id')}`, '', false],
  ['{ call: api, input: { v: =total } }', '', false],
];

for (const [steps, keys, isAdvised] of rows) {
  test(`a codec is ${isAdvised ? '' : 'not '}advised for ${steps} ${keys}`, () => {
    const channels = [`{ name: api, transport: http, bind: 'https://api.invalid', ${keys} }`];
    const { model, findings } = compilePackage(filesOf({ channels, 'flows/p.yaml': `steps: [${steps}]` }));
    assert.ok(model);
    const advice = findings.filter(({ code }) => code === 'SUTRA.CHANNELS.CODEC_MISSING');
    assert.equal(advice.length, isAdvised ? 1 : 0);
  });
}
