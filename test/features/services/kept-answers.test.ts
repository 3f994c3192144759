/** A call over HTTP ends while another branch of its instance has failed. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { http, status, useBank } from './bank.ts';

const RETRY = 'retry: { attempts: 2, delay: PT10S }';
/** The other branch fails at once, for lack of `risk`. The call's first attempt gets 503, so its second one meets the failure. */
const beside = (step) => `steps:
  - parallel:
      - [${step}]
      - [{ choose: [{ when: =risk > 80, steps: [{ set: { isRisky: true } }] }] }]`;
const caught = (call, code, steps = "{ set: { caught: '=[code, why]' } }") =>
  beside(
    `{ try: [${call}], on-error: [{ code: ${code}, code-variable: code, message-variable: why, steps: [${steps}] }] }`,
  );
const TERMINAL = 'SUTRA.EXTERNAL_TASK.TERMINAL';

const FILES = {
  'package.yaml': `labels: { tenant: acme, module: pay, version: '1' }`,
  'channels.yaml': JSON.stringify({
    channels: [
      http('pay'),
      http('refund'),
      http('typed', { schema: 'payment' }),
      http('card', { response: { statuses: { 402: { error: 'DECLINED' } } } }),
    ],
  }),
  'schemas/payment/payment.json': '{ "type": "object", "required": ["id"] }',
  'flows/paid.yaml': beside(`{ call: pay, output: payment, ${RETRY} }`),
  'flows/typed.yaml': beside(`{ call: typed, output: payment, ${RETRY} }`),
  'flows/declined.yaml': caught(`{ call: card, ${RETRY} }`, 'DECLINED'),
  'flows/terminal.yaml': caught(`{ call: pay, ${RETRY} }`, TERMINAL),
  'flows/refused.yaml': caught(`{ call: pay, ${RETRY} }`, 'SUTRA.OUTBOX.REFUSED'),
  'flows/secret.yaml': `variables: { iban: { sensitive: true } }
${caught(`{ call: pay, ${RETRY} }`, 'SUTRA.OUTBOX.REFUSED')}`,
  'flows/echo.yaml': `variables: { iban: { sensitive: true } }\n${beside(`{ call: pay, output: payment, ${RETRY} }`)}`,
  'flows/whole.yaml': beside('{ call: pay, retry: { max-attempts: 2 } }'),
  'flows/last.yaml': caught(
    '{ call: pay, retry: { max-attempts: 2, non-retryable-codes: [SUTRA.OUTBOX.REFUSED] } }',
    'SUTRA.OUTBOX.REFUSED',
  ),
  'flows/saga.yaml': caught(
    `{ call: pay, ${RETRY}, compensate: [{ send: refund }] }`,
    TERMINAL,
    '{ compensate: all }',
  ),
};

describe('a call over HTTP beside a failed branch', () => {
  const bank = useBank([FILES]);

  async function failed(flow, second) {
    bank.requests = [];
    bank.answer = () => (bank.requests.length === 1 ? status(503) : second());
    const id = await bank.run(flow, 'PT1H');
    assert.equal((await bank.read(id)).status, 'failed');
    return id;
  }

  async function repair(id) {
    await bank.engine.request('POST', `/sutra/instances/${id}/variables`, { variables: { risk: 1 } });
    await bank.engine.request('POST', `/admin/instances/${id}/retry`);
    await bank.engine.advance('PT1H');
    return bank.read(id);
  }

  it('an answer is kept until the repair, and is not asked for again', async () => {
    const id = await failed('paid', () => status(200, { id: 'P-1' }));
    assert.deepEqual([(await bank.incidents(id)).length, await bank.deliveries(id)], [1, []]);
    const { status: state, variables } = await repair(id);
    assert.deepEqual([state, variables.payment, bank.requests.length], ['completed', { id: 'P-1' }, 2]);
  });

  it('an invalid answer is not kept, and raises its own incident', async () => {
    const id = await failed('typed', () => status(200));
    assert.equal((await repair(id)).status, 'running');
    assert.deepEqual(await bank.incidents(id), ['SUTRA.INBOUND.VALIDATION_FAILED']);
  });

  it('a mapped status and a last failure reach their handlers after the repair, without an incident', async () => {
    const cases = [
      ['declined', 402, 'DECLINED'],
      ['terminal', 503, 'SUTRA.OUTBOX.ATTEMPTS_EXHAUSTED'],
      ['refused', 422, 'SUTRA.OUTBOX.REFUSED'],
      ['last', 422, 'SUTRA.OUTBOX.REFUSED'],
    ];
    for (const [flow, code, expected] of cases) {
      const id = await failed(flow, () => status(code));
      assert.deepEqual(
        [(await bank.incidents(id)).length, (await bank.read(id)).variables.caught],
        [1, undefined],
      );
      const { status: state, variables } = await repair(id);
      assert.deepEqual([state, variables.caught[0], bank.requests.length], ['completed', expected, 2]);
      assert.match(variables.caught[1], new RegExp(`answered ${code}`));
    }
  });

  it('a kept failure does not quote a sensitive value that the repair replaces', async () => {
    const iban = 'DE02120300000000202051';
    bank.answer = () => (bank.requests.length === 1 ? status(503) : status(422, { unknown: iban }));
    const id = await bank.run('secret', 'PT1H', { iban });
    await bank.engine.request('POST', `/sutra/instances/${id}/variables`, {
      variables: { iban: 'corrected' },
    });
    const instance = await repair(id);
    assert.equal(instance.hiddenBy.caught, 'iban');
    assert.doesNotMatch(JSON.stringify([instance, await bank.history(id)]), new RegExp(iban));
  });

  it('an answer that quotes a replaced sensitive value is hidden, whether it was kept or came later', async () => {
    const iban = 'DE02120300000000202051';
    for (const [duration, risk] of [
      ['PT1H', null],
      ['PT1S', 1],
    ]) {
      bank.requests = [];
      bank.answer = () => (bank.requests.length === 1 ? status(503) : status(200, { to: iban, id: 'P-1' }));
      const id = await bank.run('echo', duration, { iban, risk });
      await bank.engine.request('POST', `/sutra/instances/${id}/variables`, {
        variables: { iban: 'corrected' },
      });
      await (risk === null ? repair(id) : bank.engine.advance('PT1H'));
      const instance = await bank.read(id);
      assert.equal(instance.hiddenBy.payment, 'iban');
      assert.doesNotMatch(JSON.stringify([instance, await bank.history(id)]), new RegExp(iban));
    }
  });

  it('a last failure that no handler names stays an incident', async () => {
    const id = await failed('refused', () => status(503));
    await repair(id);
    assert.deepEqual(await bank.incidents(id), ['SUTRA.OUTBOX.ATTEMPTS_EXHAUSTED']);
  });

  it('the next attempt under max-attempts waits for the repair', async () => {
    const id = await failed('whole', () => status(bank.requests.length === 2 ? 422 : 200));
    assert.equal(bank.requests.length, 2);
    assert.deepEqual([(await repair(id)).status, bank.requests.length], ['completed', 3]);
  });

  it('a saga still knows after the repair whether the failed call may have had its effect', async () => {
    assert.equal((await repair(await failed('saga', () => status(503)))).status, 'completed');
    const id = await failed('saga', () => Promise.reject(new Error('no answer')));
    await repair(id);
    assert.deepEqual(await bank.incidents(id), ['SUTRA.CORE.OUTCOME_UNKNOWN']);
  });

  it('a blocked instance does not have its request sent again and again', async () => {
    bank.answer = () => status(bank.requests.length === 1 ? 503 : 200);
    const id = await bank.run('whole', 'PT0S');
    await bank.engine.request('POST', `/admin/instances/${id}/block`, { reason: 'a leak' });
    await bank.engine.advance('PT1H');
    assert.deepEqual([bank.requests.length, (await bank.deliveries(id))[0].state], [2, 'poisoned']);
    const { incidents } = await bank.engine.request('GET', `/sutra/incidents?instanceId=${id}`);
    assert.match(JSON.stringify(incidents), /the service answered 200, but instance \S+ is blocked/);
  });
});
