/** A value that was sensitive stays hidden after a migration to a version that has renamed or dropped its variable. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { eventually } from '../../support/eventually.ts';
import { Readers } from './readers.ts';

/** The code is too short to be recognised by its value. */
const given = { card: '4111111111111111', cvv: 'Q#X', order: 'ORD-1' };
const SECRETS = /11111111111|Q#X/;
const sensitive = (...names) => Object.fromEntries(names.map((name) => [name, { sensitive: true }]));
const pack = { 'user-task': 'Pack' };

describe('a secret of an earlier version', () => {
  const readers = new Readers({ SUTRA_DEPLOYMENTS_POLL_INTERVAL: 'PT0.2S' });
  const migrate = (id, deploymentId) =>
    readers.post(`/admin/instances/${id}/migrate`, { deploymentId, reason: `for ${given.card}` });
  const assertHidden = async (id) =>
    assert.equal((await readers.read(id)).match(`.{0,80}(?:${SECRETS.source})`)?.[0], undefined);
  const variablesOf = async (id) => (await readers.engine.instance(id)).variables;
  const retired = (id) =>
    eventually(
      () => readers.engine.log.lines.some((line) => line.includes('deployment-retired') && line.includes(id)),
      () => `${id} has not retired`,
      60_000,
    );

  // This test comes first, because any live package with sensitive variables makes the views look at every instance.
  test('is hidden when no live version declares any, in open and later calls, and after the end', async () => {
    const later = { call: 'dropped', id: 'later', input: { check: '=cvv', copy: '=card', order: '=order' } };
    const steps = (input) => [{ call: 'dropped', id: 'charge', input, output: 'receipt' }, later];
    const first = await readers.deploy('dropped', {
      dropped: {
        variables: sensitive('card', 'cvv'),
        steps: steps({ tail: '=substring(card, 3)', digits: '=cvv' }),
      },
    });
    const id = await readers.start('dropped', { ...given, businessKey: `key ${given.card}` });
    const second = await readers.deploy('dropped', { dropped: { steps: steps('none') } }, 2);
    await migrate(id, second);
    await assertHidden(id);
    await retired(first);
    await readers.deploy('unrelated', { unrelated: { steps: [pack] } });

    const task = await readers.complain('dropped', `ORD-1: not ${given.card} or ${given.card.slice(2)}`);
    assert.equal(task.body.digits, given.cvv);
    await assertHidden(id);
    await readers.retry(task);
    await readers.answer('dropped', { text: `paid ${given.card}` });
    await assertHidden(id);
    await readers.answer('dropped');
    await readers.deploy('dropped', { dropped: { steps: [pack] } }, 3);
    await retired(second);
    await readers.deploy('unrelated', { unrelated: { steps: [pack] } }, 2);
    await assertHidden(id);
    assert.match(await readers.read(id), /ORD-1: not \[withheld\] or \[withheld\]/);
    assert.equal(await readers.finds(id, `variable=card&value=${given.card}`), false);
    assert.equal(await readers.finds(id, 'variable=order&value=ORD-1'), true);
  });

  test('is hidden through several migrations, until a version opens it or it is replaced', async () => {
    const deploy = (version, variables) =>
      readers.deploy('renamed', { renamed: { variables, steps: [pack] } }, version);
    await deploy(1, sensitive('card', 'cvv', 'unset'));
    const id = await readers.start('renamed', { ...given, note: `use ${given.card}` });
    for (const [index, variables] of [
      sensitive('number', 'code'),
      sensitive('cvv'),
      { card: {} },
    ].entries()) {
      await migrate(id, await deploy(index + 2, variables));
      await assertHidden(id);
    }
    assert.deepEqual(await variablesOf(await readers.start('renamed', { card: 'gift' })), { card: 'gift' });

    await readers.post(`/sutra/instances/${id}/variables`, {
      variables: { card: 'birthday', unset: 'plain' },
    });
    await assertHidden(id);
    assert.deepEqual(await variablesOf(id), { card: 'birthday', unset: 'plain', order: 'ORD-1' });
    await migrate(id, await deploy(5, { cvv: { sensitive: false } }));
    assert.equal((await variablesOf(id)).cvv, given.cvv);
  });

  for (const [name, answeredCount] of Object.entries({ running: 1, ended: 2 })) {
    test(`is hidden in a called flow and in its undo step, but not under that name in the caller: ${name}`, async () => {
      const call = (id, more?) => ({ call: name, id, input: 'none', ...more });
      const refund = call('refund', { input: { to: '=card.number', check: '=card.cvv' } });
      const flows = (variables?) => ({
        [name]: { steps: [{ flow: `${name}-pay` }, call('ship'), { compensate: 'all' }] },
        [`${name}-pay`]: {
          inputs: {},
          variables,
          steps: [call('look-up', { output: 'card' }), call('charge', { compensate: [refund] })],
        },
      });
      await readers.deploy(name, flows(sensitive('card')));
      const id = await readers.start(name, { card: 'birthday' });
      for (const [index, result] of [{ number: given.card, cvv: given.cvv }, {}, {}].entries()) {
        if (index === answeredCount) await migrate(id, await readers.deploy(name, flows(), 2));
        await assertHidden(id);
        await readers.answer(name, result);
      }
      const task = await readers.complain(name, `not ${given.card}`);
      assert.deepEqual(task.body, { to: given.card, check: given.cvv });
      await assertHidden(id);
      assert.equal((await variablesOf(id)).card, 'birthday');
    });
  }

  test('is hidden in the runs of a loop, including those that begin later', async () => {
    const steps = [
      {
        'for-each': 'code',
        in: '=codes',
        'one-by-one': true,
        steps: [{ call: 'runs', input: { check: '=code' } }],
      },
    ];
    await readers.deploy('runs', { runs: { variables: sensitive('codes'), steps } });
    const id = await readers.start('runs', { codes: [given.card, given.cvv] });
    await migrate(id, await readers.deploy('runs', { runs: { steps } }, 2));
    await assertHidden(id);
    await readers.answer('runs');
    await assertHidden(id);
  });
});
