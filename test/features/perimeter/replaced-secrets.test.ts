/** A secret that comes and goes within one turn is in no snapshot, but its quotations are. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { OPEN_FORM } from '../../support/packages.ts';
import { Readers } from './readers.ts';

const PIN = '98765432';
const given = { pin: PIN, note: `pin is ${PIN}`, city: 'Lisbon' };
const clear = { set: { pin: '=null' } };
const look = { 'user-task': 'Look' };

describe('a secret that comes and goes within one turn', () => {
  const readers = new Readers();
  let count = 0;

  async function deployed(steps, flags = {}) {
    const module = `passing-${(count += 1)}`;
    const variables = { pin: { sensitive: true, shared: true, ...flags } };
    const flow = { audit: true, variables, steps: [...steps(module), look] };
    const channels = [
      { name: `${module}-in`, transport: 'http', bind: `POST /${module}`, 'ack-mode': 'on-persist' },
    ];
    await readers.deploy(module, { [module]: flow }, 1, { channels, files: OPEN_FORM });
    return module;
  }

  async function completed(steps, entered) {
    const module = await deployed((name) => [{ 'user-task': 'Enter', form: 'open' }, ...steps(name)]);
    const id = await readers.start(module, {});
    await complete(id, entered);
    return { id, module };
  }

  async function complete(id, variables) {
    const { userTasks } = await readers.get(`/sutra/user-tasks?instanceId=${id}`);
    await readers.post(`/sutra/user-tasks/${userTasks[0].id}/complete`, { variables });
  }

  async function assertHidden(id, secret = /98765/) {
    const shown = await readers.read(id);
    assert.match(shown, /Lisbon/);
    assert.doesNotMatch(shown, secret);
  }

  test('stays hidden in what a person has entered with it', async () => {
    await assertHidden((await completed(() => [clear], given)).id);
  });

  test('stays hidden if it was a field', async () => {
    const entered = { ...given, pin: null, cards: [{ pin: PIN }] };
    await assertHidden((await completed(() => [{ set: { cards: '=[]' } }], entered)).id);
  });

  test('stays hidden in its source', async () => {
    const steps = [{ 'for-each': 'code', in: '=codes', steps: [{ set: { pin: '=code' } }] }, clear];
    const entered = { pin: null, codes: ['98765-1', '98765-2'], city: 'Lisbon' };
    await assertHidden((await completed(() => steps, entered)).id);
  });

  test("stays hidden in a start's input", async () => {
    await assertHidden(await readers.start(await deployed(() => [clear]), given));
  });

  test('stays hidden in the message that starts the instance', async () => {
    const steps = (name) => [
      { start: `${name}-in`, variable: 'order' },
      { set: { note: '=order.note', city: '=order.city' } },
      { set: { order: '=null' } },
    ];
    const module = await deployed(steps);
    await assertHidden((await readers.post(`/${module}`, given)).instanceId);
  });

  test('stays hidden in a result', async () => {
    const module = await deployed((call) => [{ call, input: 'none', merge: true }, clear]);
    const id = await readers.start(module, {});
    await readers.answer(module, given);
    await assertHidden(id);
  });

  test('stays hidden in the result of a request that has held it', async () => {
    const steps = (call) => [
      {
        parallel: [[{ call, input: { code: '=pin' }, output: 'receipt' }], [{ set: { one: '=1' } }, clear]],
      },
    ];
    const { id, module } = await completed(steps, { pin: PIN, city: 'Lisbon' });
    await readers.answer(module, `took ${PIN}`);
    await assertHidden(id);
  });

  test('is not stored for a request if it is transient', async () => {
    const steps = (call) => [{ call, input: { code: '=pin' } }];
    const id = await readers.start(await deployed(steps, { transient: true }), { pin: PIN });
    const rows = await readers.engine.engine.database.knex('instance').where({ id });
    assert.doesNotMatch(JSON.stringify(rows), /98765432/);
  });

  test('is not kept if nothing quotes it', async () => {
    const { id } = await completed(() => [clear], { pin: PIN });
    await readers.post(`/sutra/instances/${id}/variables`, { variables: { order: PIN } });
    assert.match(await readers.read(id), /98765432/);
  });

  test('stays hidden in what the turn cuts from its quotation', async () => {
    const steps = () => [clear, { set: { short: '=substring(note, 1, 13)' } }];
    await assertHidden((await completed(steps, given)).id);
  });

  for (const [when, pause] of [
    ['in that turn', []],
    ['later', [{ 'user-task': 'Pause' }]],
  ] as const)
    test(`stays hidden in what a caller without secrets cuts from its quotation ${when}`, async () => {
      const call = `passing-${(count += 1)}`;
      const inner = {
        variables: { pin: { sensitive: true } },
        inputs: {},
        steps: [{ call, input: 'none', merge: true }],
        result: { note: '=note', city: '=city' },
      };
      const cut = { set: { short: '=substring(got.note, 1, 13)', part: '=substring(got.city, 1, 4)' } };
      const titled = { ...look, title: '=replace(got.note, "4", "-")' };
      const outer = { steps: [{ flow: 'inner', output: 'got' }, ...pause, cut, titled] };
      await readers.deploy(call, { inner, [call]: outer });
      const id = await readers.start(call, {});
      await readers.answer(call, given);
      if (pause.length > 0) await complete(id, {});
      await assertHidden(id);
      assert.match(await readers.read(id), /"part":"Lisb"/);
    });

  test('stays hidden in what is cut from its quotation after the run of a loop', async () => {
    const steps = (call) => [
      {
        'for-each': 'item',
        in: '=[1]',
        steps: [{ call, input: 'none', output: 'got' }, { set: { note: '=got.note' } }],
        collect: { notes: 'note' },
      },
      { set: { short: '=substring(notes[1], 1, 13)' } },
    ];
    const module = await deployed(steps);
    const id = await readers.start(module, { city: 'Lisbon' });
    await readers.answer(module, given);
    await assertHidden(id);
  });

  test('stays hidden if it is tiny', async () => {
    const entered = { ...given, pin: 47, note: 'pin is 47' };
    await assertHidden((await completed(() => [clear], entered)).id, /is 47/);
  });
});
