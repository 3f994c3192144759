import assert from 'node:assert/strict';
import { after, describe, it } from 'node:test';
import { PAYOUTS } from './payouts.ts';
import { assertPassed, closeDatabase, runAll } from './run.ts';

const send = { channel: 'payouts', body: { sellers: ['a', 'b'] } };
const answer = (keys) => ({ answer: { channel: 'transfer', ...keys } });
const paid = (id) => answer({ result: { id } });
const declined = { 'bpmn-error': { code: 'DECLINED' } };
const reversed = (...bodies) => ({
  status: 'completed',
  sent: bodies.map((body) => ({ channel: 'reverse', body })),
});
const NOTHING_REVERSED = { status: 'completed', 'not-sent': ['reverse'] };

async function run(scenario) {
  const text = JSON.stringify({ name: 'it', workers: { reverse: { result: {} } }, ...scenario });
  return (await runAll(PAYOUTS, { it: text }, {}, { isNamed: true })).get('it');
}

describe('a scenario that orders its answers', () => {
  after(closeDatabase);

  for (const [name, scenario] of Object.entries({
    'undoes a result that comes after an error': {
      send,
      later: [answer({ when: 'body.seller = "b"', ...declined }), paid('A')],
      expect: reversed({ id: 'A' }),
    },
    'undoes results that come after the timeout of their call': {
      send,
      later: [{ after: 'PT2H' }, paid('A'), paid('B')],
      expect: reversed({ id: 'B' }, { id: 'A' }),
    },
    'undoes each attempt that has succeeded': {
      start: { process: 'repeated' },
      later: [{ after: 'PT90M' }, paid('first'), paid('second')],
      expect: reversed({ id: 'first' }, { id: 'second' }),
    },
    'waits for an operator after a lost lock': {
      send,
      later: [answer(declined), answer({ 'lost-lock': true })],
      expect: { ...NOTHING_REVERSED, status: 'running' },
    },
    'does not wait for a task that is merely left open': {
      send,
      workers: { transfer: { 'left-open': true } },
      later: [{ after: 'PT1H' }],
      expect: NOTHING_REVERSED,
    },
    'keeps the rule of the standard in BPMN': {
      start: { process: 'standard' },
      later: [answer(declined), paid('B'), paid('C')],
      expect: NOTHING_REVERSED,
    },
    'undoes late results in BPMN with q:compensate': {
      start: { process: 'extended' },
      later: [answer(declined), paid('B'), paid('C')],
      expect: reversed({ id: 'C', loopCounter: 3 }, { id: 'B', loopCounter: 2 }),
    },
  })) {
    it(name, async () => assertPassed(await run(scenario)));
  }

  it('fails at a step that finds no task', async () => {
    const { mismatches } = await run({
      send,
      later: [answer({ when: 'false', result: {} })],
      expect: NOTHING_REVERSED,
    });
    assert.deepEqual(
      mismatches.map(({ code }) => code),
      ['SUTRA.SCENARIO.NOT_WAITING'],
    );
  });
});
