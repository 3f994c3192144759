/** `sensitive` and `shows` change no request of a flow, wherever their name is written or read. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SENSITIVE, Shop } from './shop.ts';

const shop = new Shop();

const FOR_READERS = [undefined, SENSITIVE, { sensitive: false }, { shows: ['id'] }];
const STAFF = ['ann', 'bob'];
const each = (steps: object[], more = {}) => ({ 'for-each': 'who', in: '=staff', steps, ...more });
const ask = (call: string, id: string, input: object, more = {}) => ({ call, id, input, ...more });

let count = 0;

/** Runs the flow with this declaration of `name`. Each round answers so many tasks, once all of them are there. */
async function requestsOf({ name, flowsOf, rounds, given = { staff: STAFF } }, declaration?: object) {
  const module = `declared-${(count += 1)}`;
  const variables = declaration && { [name]: declaration };
  await shop.deploy(module, flowsOf(module, variables));
  const id = await shop.start(module, given);
  const requests = [];
  for (const size of rounds) {
    const tasks = [];
    while (tasks.length < size) tasks.push(await shop.admin.fetchTask(module));
    tasks.sort((one, other) => String(one.body.who).localeCompare(other.body.who));
    requests.push(...tasks.map(({ body }) => body));
    for (const task of tasks) {
      const result = task.elementId === 'look' ? { iban: `IBAN-${task.body.who}` } : {};
      await shop.report(task, 'complete', { result });
    }
  }
  assert.equal((await shop.viewer.ended(id)).status, 'completed');
  return requests;
}

const main =
  (stepsOf: (call: string) => object[], more = {}) =>
  (call: string, variables: object) => ({
    [call]: { ...more, variables, steps: stepsOf(call) },
  });
const WITH_INPUTS = { inputs: { staff: 'list<string>' } };
const WHO = { who: '=who' };
const PAID_EACH = STAFF.map((who) => ({ who, to: `IBAN-${who}` }));

const CASES = {
  'a result that is merged in parallel iterations': {
    name: 'iban',
    flowsOf: main(
      (call) => [
        each([
          ask(call, 'look', WHO, { merge: true }),
          ask(call, 'check', WHO),
          ask(call, 'pay', { ...WHO, to: '=iban' }),
        ]),
      ],
      WITH_INPUTS,
    ),
    rounds: [2, 2, 2],
    last: PAID_EACH,
    isPerRun: true,
  },
  'an output of parallel iterations': {
    name: 'account',
    flowsOf: main(
      (call) => [
        each([
          ask(call, 'look', WHO, { output: 'account' }),
          ask(call, 'check', WHO),
          ask(call, 'pay', { ...WHO, to: '=account.iban' }),
        ]),
      ],
      WITH_INPUTS,
    ),
    rounds: [2, 2, 2],
    last: PAID_EACH,
    isPerRun: true,
  },
  'a variable that an iteration reads before it writes it': {
    name: 'bonus',
    flowsOf: main((call) => [
      each(
        [
          { set: { bonus: '=(if bonus = null then 0 else bonus) + 100' } },
          ask(call, 'pay', { amount: '=bonus' }),
        ],
        { 'one-by-one': true },
      ),
    ]),
    rounds: [1, 1],
    last: [{ amount: 100 }, { amount: 100 }],
    isPerRun: true,
  },
  'a variable that is set after the step whose undo steps read it': {
    name: 'payment',
    flowsOf: main(
      (call) => [
        ask(
          call,
          'reserve',
          { n: 1 },
          { compensate: [ask(call, 'release', { isPaid: '=payment != null' })] },
        ),
        ask(call, 'charge', { n: 2 }, { output: 'payment' }),
        { compensate: 'all' },
      ],
      WITH_INPUTS,
    ),
    rounds: [1, 1, 1],
    last: [{ isPaid: true }],
  },
  'a variable of the iterations of a called flow, whose result is merged': {
    name: 'card',
    flowsOf: (call: string, variables: object) => ({
      [call]: {
        steps: [
          { flow: `${call}-sub`, input: { staff: '=staff' }, merge: true },
          ask(call, 'pay', { card: '=card' }),
        ],
      },
      [`${call}-sub`]: { variables, steps: [each([ask(call, 'look', WHO, { output: 'card' })])] },
    }),
    given: { staff: STAFF, card: 'MAIN' },
    rounds: [2, 1],
    last: [{ card: 'MAIN' }],
  },
  'the name payload, by which an expression reads a result': {
    name: 'payload',
    flowsOf: main((call) => [
      {
        try: [
          ask(call, 'look', { who: '="ann"' }, { throws: [{ code: 'NO', when: '=payload.iban != ""' }] }),
        ],
        'on-error': { code: 'NO', steps: [ask(call, 'tell', { isCaught: true })] },
      },
    ]),
    rounds: [1, 1],
    last: [{ isCaught: true }],
  },
  'an optional input': {
    name: 'iban',
    flowsOf: main((call) => [{ call }], { inputs: { iban: { type: 'string', optional: true } } }),
    given: {},
    rounds: [1],
    last: [{ iban: null }],
  },
};

for (const [title, { last, isPerRun = false, ...flow }] of Object.entries(CASES))
  test(`a declaration for readers changes nothing for ${title}`, async () => {
    for (const declaration of [...FOR_READERS, ...(isPerRun ? [{ 'per-run': true }] : [])]) {
      const requests = await requestsOf(flow, declaration);
      assert.deepEqual(requests.slice(-last.length), last, JSON.stringify(declaration));
    }
  });

test('with shared too, the iterations share a sensitive variable', async () => {
  const flow = CASES['a variable that an iteration reads before it writes it'];
  const requests = await requestsOf(flow, { ...SENSITIVE, shared: true });
  assert.deepEqual(requests, [{ amount: 100 }, { amount: 200 }]);
});
