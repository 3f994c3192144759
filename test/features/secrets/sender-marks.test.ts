/** The engine's own messages and signals have the marks of their sender, wherever they wait. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MARKS_HEADER } from '../../../engine/codec/sender-marks.ts';
import { eventually } from '../../support/eventually.ts';
import { CARD, HIDDEN_REASON, look, Payments, QUOTE, variables } from './payments.ts';

const BODY = '={number: card, item: item}';
const SHOWN = { number: { withheld: 'card' }, item: 'teapot' };

describe("the marks of the engine's own message", () => {
  const payments = new Payments();
  const got = async (processId) => {
    const instance = await payments.instanceWith(processId, 'got');
    return instance.variables.got ?? { withheld: instance.hiddenBy.got };
  };
  const letterOf = (module) =>
    eventually(async () => (await payments.get(`/admin/dead-letters?module=${module}`)).deadLetters[0]);

  it('reach the instance that a local channel starts, whose worker gets the real value', async () => {
    const flows = {
      sender: { variables, steps: [{ send: 'paid', body: BODY }] },
      taker: {
        steps: [
          { start: 'paid', variable: 'got' },
          { call: 'local', input: { got: '=got' } },
        ],
      },
    };
    await payments.deploy('local', flows, [{ name: 'paid', transport: 'local' }]);
    await payments.start('sender');
    assert.deepEqual(await got('taker'), SHOWN);
    const task = JSON.stringify(await payments.engine.fetchTask('local'));
    assert.ok(task.includes(CARD) && !task.includes(MARKS_HEADER));
  });

  const waiting = (channel) => ({
    steps: [
      {
        wait: channel,
        alias: { item: { expression: '=item', message: '=payload.item' } },
        variable: 'got',
      },
      look,
    ],
  });

  it('stay with a message in the buffer', async () => {
    const flows = { early: { variables, steps: [{ send: 'kept', body: BODY }] }, late: waiting('kept') };
    await payments.deploy('kept-in', flows, [{ name: 'kept', transport: 'local', buffer: 'PT1H' }]);
    await payments.start('early');
    await eventually(async () => (await payments.get('/admin/buffered-messages')).messages.length > 0);
    await payments.start('late', { item: 'teapot' });
    assert.deepEqual(await got('late'), SHOWN);
  });

  it('reach the instances of another package that a signal wakes or starts', async () => {
    await payments.deploy('hearing', {
      woken: { steps: [{ wait: { signal: 'news' }, variable: 'got' }, look] },
      begun: { steps: [{ start: { signal: 'news' }, variable: 'got' }, look] },
    });
    await payments.deploy('telling', { teller: { variables, steps: [{ signal: 'news', body: BODY }] } });
    await payments.start('woken', {});
    await payments.start('teller');
    assert.deepEqual([await got('woken'), await got('begun')], [SHOWN, SHOWN]);
  });

  it('stay with the dead letter of a signal, and with its replay', async () => {
    const start = { start: { signal: 'refused' }, variable: 'got' };
    const only = { wait: 'never', alias: { item: { expression: '=got.item', unique: true } } };
    await payments.deploy('refusing', { refuser: { steps: [start, only] } }, [
      { name: 'never', transport: 'local' },
    ]);
    await payments.deploy('asking', { asker: { variables, steps: [{ signal: 'refused', body: BODY }] } });
    await payments.start('asker');
    const first = await payments.instanceWith('refuser', 'got');
    await payments.start('asker');
    const { id, message } = await letterOf('refusing');
    assert.equal(message, HIDDEN_REASON);
    assert.doesNotMatch(JSON.stringify(await payments.get(`/admin/dead-letters/${id}`)), /sutra-park/);
    await payments.post(`/sutra/instances/${first.id}/cancel`, {});
    const { instanceId } = await payments.post(`/admin/dead-letters/${id}/replay`, {});
    assert.deepEqual((await payments.engine.instance(instanceId)).variables.got, SHOWN);
  });

  for (const [name, body, result, expected] of [
    ['job-held', BODY, { note: QUOTE }, { withheld: 'card' }],
    ['job-clean', '={item: item}', { note: QUOTE }, { note: QUOTE }],
    ['job-echo', BODY, undefined, SHOWN],
  ] as const)
    it(`follow the request in the result of a send's task: ${name}`, async () => {
      await payments.deploy(name, {
        [name]: { variables, steps: [{ send: name, body }] },
        [`${name}-done`]: { steps: [{ start: name, variable: 'got' }, look] },
      });
      await payments.start(name);
      await payments.report(await payments.engine.fetchTask(name), 'complete', { result });
      assert.deepEqual(await got(`${name}-done`), expected);
    });

  it('cannot be set by an outside sender', async () => {
    const steps = [
      { call: 'outside', input: { number: '=card' }, output: 'answer' },
      ...waiting('back').steps,
    ];
    await payments.deploy('outside', { outside: { variables, steps } }, [
      { name: 'back', transport: 'local' },
    ]);
    await payments.start('outside');
    await payments.engine.complete(await payments.engine.fetchTask('outside'), {});
    // HTTP and the brokers drop all reserved headers, but an application writes its own into the send queue.
    await payments.database.knex('send_queue').insert({
      kind: 'message',
      tenant: 'main',
      module: 'outside',
      channel: 'back',
      headers: JSON.stringify({ [MARKS_HEADER]: '{"names":[]}' }),
      body: Buffer.from(JSON.stringify({ item: 'teapot', note: QUOTE })),
    });
    await payments.database.knex.raw("SELECT pg_notify('sutra_sent', '')");
    assert.deepEqual(await got('outside'), { withheld: 'card' });
  });
});
