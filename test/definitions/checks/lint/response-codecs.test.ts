/** A channel over HTTP needs a codec if the fields of its responses are read. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compilePackage } from '../../../../definitions/package/package.ts';
import { filesOf, PACKAGE } from '../../notations/flows/flow-package.ts';

const use = (value) => `{ call: use, input: { v: '=${value}' } }`;
const GET = '{ call: api, input: none, output: r }';
const mapped = (result) => `response: { result: '=${result}' }`;

// Up to edition 4, a flow merges a response that has no output.
const EDITION_4 = { 'package.yaml': PACKAGE.replace('5', '4') };

const rows = [
  [`${GET}, ${use('r.id')}`, '', true],
  [`${GET}, ${use('r[1].id')}`, '', true],
  [`${GET}, ${use('r.id')}`, mapped('body'), true],
  [GET, mapped('body.id'), true],
  [`{ call: api, input: none }, ${use('total')}`, '', true],
  [`${GET}, ${use('r')}`, '', false],
  [`${GET}, ${use('r.id')}`, 'codec: json', false],
  [`${GET}, ${use('r.text')}`, mapped('{text: body}'), false],
  [`${GET}, { call: other, input: none, output: s }, ${use('s.id')}`, '', false],
  ['{ call: api, input: { v: =total } }', '', false],
];

for (const [steps, keys, isAdvised] of rows) {
  test(`a codec is ${isAdvised ? '' : 'not '}advised for ${steps} ${keys}`, () => {
    const channels = [`{ name: api, transport: http, bind: 'https://api.invalid', ${keys} }`];
    const { model, findings } = compilePackage(
      filesOf({ ...EDITION_4, channels, 'flows/p.yaml': `steps: [${steps}]` }),
    );
    assert.ok(model);
    const advice = findings.filter(({ code }) => code === 'SUTRA.CHANNELS.CODEC_MISSING');
    assert.equal(advice.length, isAdvised ? 1 : 0);
  });
}
