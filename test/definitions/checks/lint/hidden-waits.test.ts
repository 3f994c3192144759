/** Waits whose messages a start takes. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { lint } from '../../notations/flows/flow-package.ts';

const channels = ['{ name: in, transport: http }', '{ name: later, transport: http }'];
const KEY = 'alias: { id: payload.id }';
const UNIQUE = 'alias: { id: { expression: payload.id, unique: true } }';
const CORRELATING = UNIQUE.replace('true', 'true, on-conflict: correlate');

const CASES = [
  ['a plain start', `in, ${KEY}`, `in, ${KEY}`, /starts another instance of "p".*on-conflict: correlate/],
  ['a unique start', `in, ${UNIQUE}`, `in, ${KEY}`, /refuses it.*on-conflict: correlate/],
  ['a start for all types', `in, ${KEY}`, `in, type: paid, ${KEY}`, /starts another/],
  ['a start for its type', `in, type: a, ${KEY}`, `in, type: a, ${KEY}`, /starts another/],
  ['a start that correlates', `in, ${CORRELATING}`, `in, ${KEY}`, null],
  ['a start that lends its alias', `in, ${CORRELATING}`, 'in', null],
  ['a start for another type', `in, type: a, ${KEY}`, `in, type: b, ${KEY}`, null],
  ['a start for one of its types', `in, type: a, ${KEY}`, `in, ${KEY}`, null],
  ['a start on another channel', `in, ${KEY}`, `later, ${KEY}`, null],
];

function errorsOf(files) {
  return lint({ channels, ...files }).filter(({ severity }) => severity === 'error');
}

for (const [name, start, wait, expected] of CASES) {
  it(`a wait after ${name} is ${expected ? 'refused' : 'accepted'}`, () => {
    const found = errorsOf({ 'flows/p.yaml': `steps: [{ start: ${start} }, { wait: ${wait} }]` });
    assert.deepEqual(
      found.map(({ code }) => code),
      expected ? ['SUTRA.LINT.WAIT_HIDDEN_BY_START'] : [],
    );
    if (expected) assert.match(found[0].message, expected);
  });
}

it('the start of another process hides a wait too', () => {
  const [{ message }] = errorsOf({
    'flows/p.yaml': `steps: [{ start: in, ${KEY} }, { wait: later, ${KEY} }]`,
    'flows/q.yaml': 'steps: [{ start: later }, { call: a }]',
  });
  assert.match(message, /starts another instance of "q"; give the wait another channel/);
});
