/** Rule 3: if a request held a secret, all that comes back is hidden whole. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { startService } from '../../channels/http/service.ts';
import { eventually } from '../../support/eventually.ts';
import { CARD, charge, QUOTE, REST, SENSITIVE, Shop, SPELLINGS, TOLD } from './shop.ts';

const service = await startService();
const shop = new Shop(() => ({ SUTRA_OUTBOUND_ALLOW: service.url }));
after(() => service.server.close().closeAllConnections());

const ship = (call: string) => ({ call, id: 'ship', input: { order: '=order' }, output: 'shipment' });

test('a result is hidden in any spelling, with all that is computed from it, and the next result is shown', async () => {
  const { name, id } = await shop.begin((call) => [
    charge(call, { output: 'payment' }),
    { set: { cost: '=payment.fee + 1000' } },
    ship(call),
  ]);
  await shop.answer(name, { ...SPELLINGS, fee: 7 });
  await shop.answer(name, { parcel: 'P-1' });
  const { variables, hiddenBy } = await shop.viewer.instance(id);
  assert.deepEqual(variables, { order: { id: 'A-1', amount: 50 }, shipment: { parcel: 'P-1' } });
  assert.deepEqual(hiddenBy, { card: 'card', payment: 'card', cost: 'card' });
  await shop.assertUntold(id);
});

for (const [how, more] of Object.entries({
  'as an input': {},
  'in a computed input': { input: { last: '=substring(card.number, 13)' } },
  'in a header': { input: { id: '=order.id' }, headers: { 'x-card': '=card.number' } },
  'among all variables': { input: undefined },
}))
  test(`the errors, notes and published values of a worker are hidden if it got a secret ${how}`, async () => {
    const { name } = await shop.begin((call) => [charge(call, more)]);
    const { task, shown } = await shop.complain(name, QUOTE);
    assert.doesNotMatch(shown + shop.admin.log.lines.join(''), TOLD);
    assert.match((await shop.get(`/sutra/external-tasks/${task.id}`)).lastError, /^\[withheld\].* card\b/);
  });

test('the errors, notes and published values of a worker that got no secret are shown', async () => {
  const { name } = await shop.begin((call) => [charge(call), ship(call)]);
  await shop.answer(name);
  const { shown } = await shop.complain(name, 'no such street');
  for (const kind of ['note', 'value', 'error', 'details'])
    assert.match(shown, new RegExp(`${kind} no such street`));
});

test("a send's errors stay hidden after its instance has ended", async () => {
  const { name, id } = await shop.begin((send) => [{ send, body: '={who: card.holder}' }]);
  assert.equal((await shop.viewer.instance(id)).status, 'completed');
  assert.doesNotMatch((await shop.complain(name, QUOTE)).shown, TOLD);
});

test('a merged result hides its variables, and lists only the names that the model has', async () => {
  const { name, id } = await shop.begin((call) => [
    charge(call, { merge: true }),
    { set: { copy: '=receipt' } },
    { call, id: 'all' },
  ]);
  await shop.answer(name, { receipt: QUOTE, [CARD.holder]: true });
  const { hiddenBy, unlistedBy } = await shop.viewer.instance(id);
  assert.deepEqual([hiddenBy, unlistedBy], [{ card: 'card', receipt: 'card', copy: 'card' }, 'card']);
  await shop.assertUntold(id);
  assert.equal((await shop.admin.fetchTask(name)).body[CARD.holder], true);
});

test('a completion without a result hides no variable that was shown', async () => {
  const { name, id } = await shop.begin((call) => [{ call, merge: true }, REST]);
  await shop.report(await shop.admin.fetchTask(name), 'complete', {});
  assert.deepEqual(await shop.variablesOf(id), { order: { id: 'A-1', amount: 50 } });
});

for (const [errorCode, isShown] of [
  ['DECLINED', true],
  ['NO_ERIKA', false],
] as const)
  for (const isCaught of [true, false])
    test(`a BPMN error is hidden, but for a code that the model names: ${errorCode}, caught: ${isCaught}`, async () => {
      const handler = { 'message-variable': 'why', steps: [REST] };
      const { name, id } = await shop.begin((call) => [
        isCaught ? { try: [charge(call)], id: 'paying', 'on-error': handler } : charge(call),
        { try: [{ call, id: 'later', input: 'none' }], 'on-error': { code: 'DECLINED', steps: [] } },
      ]);
      const error = { errorCode, errorMessage: QUOTE, variables: { [CARD.holder]: QUOTE } };
      await shop.report(await shop.admin.fetchTask(name), 'bpmn-error', error);
      assert.equal((await shop.read(id)).includes(errorCode), isShown);
      await shop.assertUntold(id);
    });

test('an error stays hidden if a later turn throws it again', async () => {
  const { name, id } = await shop.begin((call) => [
    { try: [charge(call)], 'on-error': { steps: [{ call, id: 'tidy', input: 'none' }, { rethrow: true }] } },
  ]);
  await shop.report(await shop.admin.fetchTask(name), 'bpmn-error', { errorCode: 'X', errorMessage: QUOTE });
  await shop.answer(name);
  assert.equal((await shop.viewer.instance(id)).status, 'failed');
  await shop.assertUntold(id);
});

test('a result that comes after an interruption reaches its undo step, and no reader', async () => {
  const { name, id } = await shop.begin((call) => {
    const undo = { call, id: 'refund', input: { of: '=payment.name' } };
    const any = [[charge(call, { output: 'payment', compensate: [undo] })], [{ wait: { signal: call } }]];
    return [{ parallel: { any } }, REST];
  });
  const task = await shop.admin.fetchTask(name);
  await shop.post(`/sutra/signals/${name}?tenant=main`, {});
  await shop.report(task, 'complete', { result: SPELLINGS });
  assert.deepEqual((await shop.admin.fetchTask(name)).body, { of: SPELLINGS.name });
  await shop.assertUntold(id);
});

test('a result that a failed instance keeps is hidden before and after the repair', async () => {
  const throws = [{ code: 'RISKY', when: '=payment.fee > limit' }];
  const { name, id } = await shop.begin((call) => [charge(call, { output: 'payment', throws }), REST]);
  await shop.answer(name, { ...SPELLINGS, fee: 7 });
  assert.equal((await shop.viewer.instance(id)).status, 'failed');
  await shop.assertUntold(id);
  await shop.post(`/sutra/instances/${id}/variables`, { variables: { limit: 10 } });
  await shop.post(`/admin/instances/${id}/retry`, {});
  assert.equal((await shop.viewer.instance(id)).status, 'running');
  await shop.assertUntold(id);
});

for (const [kind, connector] of Object.entries({
  plain: {},
  connector: { request: { method: 'GET', path: '/cards/{number}' }, response: { result: '=body' } },
}))
  test(`an HTTP service's answer and error are hidden if it got a secret, and shown if not: ${kind}`, async () => {
    const channel = { transport: 'http', bind: service.url, ...connector };
    const play = async (number: string, answer: [number, string]) => {
      service.script = [answer];
      const { id } = await shop.begin((call) => [{ call, input: { number }, output: 'payment' }], {
        channel,
      });
      await eventually(
        async () =>
          (await shop.viewer.instance(id)).status !== 'running' ||
          (await shop.get(`/sutra/incidents?instanceId=${id}`)).incidents.length > 0,
      );
      return id;
    };
    for (const status of [200, 400]) {
      await shop.assertUntold(await play('=card.number', [status, JSON.stringify({ message: QUOTE })]));
      assert.match(
        await shop.read(await play('=order.id', [status, '{"message":"no such order"}'])),
        /no such order/,
      );
    }
  });

test('a signal from outside is hidden only once the instance has given a secret away', async () => {
  const { name, id } = await shop.begin((call) => [
    { wait: { signal: call }, id: 'first', variable: 'early' },
    charge(call),
    { wait: { signal: call }, id: 'second', variable: 'late' },
  ]);
  await shop.post(`/sutra/signals/${name}?tenant=main`, { town: 'Lisbon' });
  await shop.answer(name);
  await shop.post(`/sutra/signals/${name}?tenant=main`, SPELLINGS);
  const { variables, hiddenBy } = await shop.viewer.ended(id);
  assert.deepEqual([variables.early, hiddenBy.late], [{ town: 'Lisbon' }, 'card']);
  await shop.assertUntold(id);
});

for (const [receiver, stepOf] of Object.entries({
  'a reply': (value) => ({ reply: `={token: ${value}}` }),
  'a user task': (value) => ({ 'user-task': 'Look', title: `=${value}` }),
  'the form of an open task': () => ({ 'user-task': 'Look', form: 'look', output: 'seen' }),
  'a variable that a form shows later': (value) => ({
    id: 'both',
    parallel: [[{ 'user-task': 'Look', form: 'later', output: 'seen' }], [{ set: { later: `=${value}` } }]],
  }),
}))
  test(`a later message is hidden if ${receiver} has held a secret, and otherwise shown`, async () => {
    for (const [value, expected] of [
      ['order.card.number', [undefined, 'card']],
      ['order.id', [{ id: 'A-1', note: 'n' }, undefined]],
    ] as const) {
      const module = `${receiver} ${value}`.replaceAll(/\W/g, '-');
      const alias = { order: '=payload.id' };
      const steps = [
        { start: 'in', variable: 'order', alias },
        { parallel: [[stepOf(value)], [{ wait: 'back', variable: 'back', alias }, REST]] },
      ];
      const channels = ['in', 'back'].map((name) => ({
        name,
        transport: 'http',
        bind: `POST /${module}/${name}`,
        'ack-mode': 'on-persist',
      }));
      const files = {
        'forms/later.form': JSON.stringify({ components: [{ type: 'text', text: '{{later}}' }] }),
        'forms/look.form': JSON.stringify({ components: [{ type: 'text', text: `{{${value}}}` }] }),
      };
      await shop.deploy(module, { [module]: { variables: { card: SENSITIVE }, steps } }, { channels, files });
      const { instanceId } = await shop.post(`/${module}/in`, { id: 'A-1', card: CARD });
      await shop.post(`/${module}/back`, { id: 'A-1', note: 'n' });
      const { variables, hiddenBy } = await shop.viewer.instance(instanceId);
      assert.deepEqual([variables.back, hiddenBy.back], expected);
    }
  });
