/** A flow of another package does not know which of its inputs its caller has declared sensitive. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { decisionModel, inputData, literal } from '../../support/decisions.ts';
import { Readers } from './readers.ts';

/** Finds the age in years, months and quarters, outside ids and times. */
const AGE = /(?<![\w.-]|\d:)(?:47|564|188)(?![\w:-])/;
const files = {
  'rules/months.dmn': decisionModel(
    inputData('given') + literal('months', 'given.age * 12', { inputs: ['given'] }),
    'months',
  ),
};

describe('what a flow of another package computes from a secret', () => {
  const readers = new Readers();

  for (const [name, given, step] of [
    ['variable', '=person.age', { set: { months: '=given * 12' } }],
    ['field', '=person', { set: { months: '=given.age * 12' } }],
    ['entry', '=person', { set: { months: '=get entries(given)[1].value * 12' } }],
    ['parameter', '=person.age', { flow: 'deeper', input: { years: '=given' }, output: 'back' }],
    ['decision', '=person', { decide: 'months', output: 'months' }],
  ] as const)
    for (const way of ['start', 'migration'])
      test(`is hidden if the flow reads it as a ${name} in the turn of a ${way}`, async () => {
        const [own, far] = [`own-${name}-${way}`, `far-${name}-${way}`];
        const taken = name === 'parameter' ? [{ set: { months: '=back.same * 12' } }] : [];
        const deeper = {
          inputs: { years: 'number' },
          steps: [{ set: { kept: '=years' } }],
          result: { same: '=kept' },
        };
        const steps = [step, ...taken, { set: { total: '=seats * 1000' } }, { 'user-task': 'Pack' }];
        const inner = {
          audit: true,
          inputs: { given: 'Any', seats: 'number' },
          steps,
          result: { all: '=months' },
        };
        await readers.deploy(far, { [far]: inner, deeper }, 1, { files });
        const call = { flow: far, input: { given, seats: '=3' }, output: 'got' };
        const deploy = (version, condition) => {
          const outer = [
            { wait: { condition }, id: 'hold' },
            call,
            { set: { quarters: '=got.all / 3' } },
            { 'user-task': 'Look' },
          ];
          const flow = { audit: true, variables: { age: { sensitive: true } }, steps: outer };
          return readers.deploy(own, { [own]: flow }, version);
        };
        await deploy(1, way === 'start' ? '=person != null' : '=person = null');
        const id = await readers.start(own, { person: { age: 47 } });
        if (way === 'migration')
          await readers.post(`/admin/instances/${id}/migrate`, {
            deploymentId: await deploy(2, '=person != null'),
          });
        assert.match(await readers.read(id), /"total":3000/);
        assert.doesNotMatch(await readers.read(id), AGE);
        const { userTasks } = await readers.get(`/sutra/user-tasks?instanceId=${id}`);
        await readers.post(`/sutra/user-tasks/${userTasks[0].id}/complete`, {});
        assert.doesNotMatch(await readers.read(id), AGE);
      });

  for (const [name, result, taking] of [
    ['result', { months: '=age * 12', id: '=reference' }, { output: 'got' }],
    ['merge', { years: '=age', id: '=reference' }, { merge: true }],
    ['mapping', undefined, { output: { months: '=age * 12', id: '=reference' } }],
  ] as const)
    test(`is hidden in the caller if the secret is the flow's own, and comes back by a ${name}`, async () => {
      const [own, far] = [`own-${name}`, `far-${name}`];
      const steps = [
        { call: far, input: 'none', output: 'age' },
        { set: { reference: '="P-1000"', seats: '=age / 4' } },
      ];
      const inner = { variables: { age: { sensitive: true } }, inputs: {}, steps, result };
      await readers.deploy(far, { [far]: inner });
      const outer = { audit: true, steps: [{ flow: far, ...taking }, { 'user-task': 'Look' }] };
      await readers.deploy(own, { [own]: outer });
      const id = await readers.start(own, { seats: 3000 });
      await readers.answer(far, 47);
      assert.doesNotMatch(await readers.read(id), AGE);
      // The flow hides its own `seats` too, but does not return them.
      const shown = JSON.stringify((await readers.get(`/sutra/instances/${id}`)).variables);
      assert.match(shown, /"seats":3000.*P-1000/);
    });

  const months = { months: '=given.age * 12', seats: '=3000' };
  for (const [name, stepsOf] of Object.entries({
    call: (call) => [{ call, input: months }],
    header: (call) => [{ call, input: { seats: '=3000' }, headers: { months: '=string(given.age * 12)' } }],
    undo: (call) => [{ call, input: 'none', compensate: [{ call, id: 'undo', input: months }] }],
    // The flow has ended by the time that a worker takes this message.
    message: (send) => [{ send, body: '={months: given.age * 12, seats: 3000}' }],
  }))
    test(`is hidden in the flow's ${name}, and in what a worker says about it`, async () => {
      const [own, far] = [`own-${name}`, `far-${name}`];
      const inner = { audit: true, inputs: { given: 'Any' }, steps: stepsOf(far) };
      await readers.deploy(far, { [far]: inner });
      const call = { flow: far, input: { given: '=person' } };
      const steps = [call, ...(name === 'undo' ? [{ compensate: 'all' }] : []), { 'user-task': 'Look' }];
      const outer = { variables: { age: { sensitive: true } }, steps };
      await readers.deploy(own, { [own]: outer });
      const id = await readers.start(own, { person: { age: 47 } });
      if (name === 'undo') await readers.answer(far);
      // A message's body is withheld whole.
      if (name !== 'message') assert.match(await readers.read(id), /"seats":3000/);
      assert.doesNotMatch(await readers.read(id), AGE);
      await readers.complain(far, 'cannot take 564 months');
      assert.doesNotMatch(await readers.read(id), AGE);
    });

  test("is not kept with a request if the flow copies one of the form's fields into a secret", async () => {
    const keeping = (input) => ({
      variables: { card: { sensitive: true } },
      inputs: { given: 'string', label: 'string' },
      steps: [{ set: { card: `=${input}` } }],
    });
    await readers.deploy('keep', { keep: keeping('given') });
    await readers.engine.deploy({
      'package.yaml': "labels: { tenant: stranger, module: keep, version: '1' }",
      'flows/keep.yaml': JSON.stringify(keeping('label')),
    });
    const call = { flow: 'keep', input: { given: '=code', label: '=town' } };
    const steps = [{ start: { form: 'ask', 'started-by': 'who' } }, call, { set: { code: '=null' } }];
    const form = JSON.stringify({ properties: { code: { type: 'string' }, town: { type: 'string' } } });
    await readers.deploy('ask', { ask: { steps } }, 1, { files: { 'forms/ask.json': form } });
    const variables = { code: '48291047', town: 'Lisbon' };
    const { instanceId } = await readers.post('/sutra/requests', {
      processId: 'ask',
      user: 'ann',
      variables,
    });
    const { entered } = await readers.get(`/sutra/requests/${instanceId}?user=ann`);
    assert.deepEqual(entered, { code: { withheld: 'code' }, town: 'Lisbon' });
  });
});
