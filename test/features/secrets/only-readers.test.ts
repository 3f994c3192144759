/** Rule 5: marks affect only readers. Flows, workers, replies and keys get the real values. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CARD, charge, QUOTE, REST, Shop, SPELLINGS } from './shop.ts';

const shop = new Shop();
const TERMINAL = 'SUTRA.EXTERNAL_TASK.TERMINAL';

for (const [request, input] of Object.entries({ with: '=card', without: '=order.amount' }))
  test(`a handler takes the same path whatever the secret is, after a request ${request} it`, async () => {
    for (const cvc of ['737', '503']) {
      const choose = [{ when: '=contains(why, "503")', steps: [{ end: 'try tomorrow' }] }];
      const handler = { code: TERMINAL, 'message-variable': 'why', steps: [{ choose }, { end: 'refused' }] };
      const { name, id } = await shop.begin(
        (call) => [{ try: [{ call, input: { input }, retry: { attempts: 1 } }], 'on-error': handler }],
        {
          given: { card: { cvc } },
          channel: { task: { effect: 'harmless' } },
        },
      );
      const failure = { errorMessage: 'the bank answered 503', retryable: false, outcome: 'failed' };
      await shop.report(await shop.admin.fetchTask(name), 'failure', failure);
      const { ends, variables } = await shop.viewer.ended(id);
      assert.deepEqual([ends, 'why' in variables], [['end-try-tomorrow'], request === 'without']);
    }
  });

test('a handler passes on the code, the message and the variables of an error as they were reported', async () => {
  const { name, id } = await shop.begin((call) => {
    const tell = { call, id: 'tell', input: { code: '=code', why: '=why', extra: '=extra' } };
    return [
      {
        try: [charge(call)],
        'on-error': { 'code-variable': 'code', 'message-variable': 'why', steps: [tell] },
      },
    ];
  });
  const error = { errorCode: 'NO_ERIKA', errorMessage: QUOTE, variables: { extra: SPELLINGS.name } };
  await shop.report(await shop.admin.fetchTask(name), 'bpmn-error', error);
  assert.deepEqual((await shop.admin.fetchTask(name)).body, {
    code: 'NO_ERIKA',
    why: QUOTE,
    extra: SPELLINGS.name,
  });
  await shop.assertUntold(id);
});

test("a Camunda 7 worker gets its task's last error back whole", async () => {
  const { name, id } = await shop.begin((call) => [charge(call)]);
  const failure = { errorMessage: QUOTE, errorDetails: QUOTE, retries: 1, retryTimeout: 'PT0S' };
  await shop.report(await shop.admin.fetchTask(name), 'failure', failure);
  await shop.assertUntold(id);
  const fetching = {
    workerId: 'w',
    maxTasks: 1,
    asyncResponseTimeout: 10_000,
    topics: [{ topicName: name, lockDuration: 60_000 }],
  };
  const [task] = await shop.post('/engine-rest/external-task/fetchAndLock', fetching);
  assert.deepEqual([task.errorMessage, task.errorDetails], [QUOTE, QUOTE]);
});

test('a message finds its instance by a hidden key and gets a real reply, and a reader finds nothing by it', async () => {
  const channels = [{ name: 'back', transport: 'http', bind: 'POST /back', 'ack-mode': 'on-complete' }];
  const alias = {
    start: { expression: '=substring(card.number, 1, 8)', message: '=payload.card' },
    id: { expression: '=order.id', message: '=payload.id' },
  };
  const { id } = await shop.begin(
    () => [{ wait: 'back', alias }, { reply: { body: '={who: card.holder}' } }, REST],
    { channels },
  );
  assert.deepEqual([await shop.finds(id, 'key=40000566'), await shop.finds(id, 'key=A-1')], [false, true]);
  await shop.assertUntold(id);
  assert.deepEqual(await shop.post('/back', { card: '40000566' }), { who: CARD.holder });
  await shop.assertUntold(id);
});
