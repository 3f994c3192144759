/** A handler puts an error's code or message into a variable, whose name does not tell what the text was computed from. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { Readers } from './readers.ts';

const throwing = (id, attributes) => ({
  [`bpmn/${id}.bpmn`]:
    `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:camunda="http://camunda.org/schema/1.0/bpmn" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" targetNamespace="x">
  <error id="x" ${attributes}/>
  <process id="${id}" isExecutable="true">
    <startEvent id="start"/><sequenceFlow id="on" sourceRef="start" targetRef="end"/>
    <endEvent id="end"><errorEventDefinition errorRef="x"/></endEvent>
  </process>
</definitions>`.replace(attributes.includes('camunda:') ? / xmlns:zeebe="\S+"/ : / xmlns:camunda="\S+"/, ''),
});
const message = (text) => `errorCode="X" camunda:errorMessage="${text}"`;

describe('a text that an end event computes for its error', () => {
  const readers = new Readers();
  let count = 0;

  async function shownAfter(attributes, isForeign) {
    count += 1;
    const [own, far] = [`own-${count}`, `far-${count}`];
    const files = throwing(far, attributes);
    if (isForeign) await readers.deploy(far, {}, 1, { files });
    const handler = {
      'code-variable': 'what',
      'message-variable': 'why',
      steps: [{ set: { short: '=substring(string(why), 3)' } }, { 'user-task': 'Look' }],
    };
    const steps = [{ try: [{ flow: far, input: { given: '=person' } }], 'on-error': [handler] }];
    const flow = { audit: true, variables: { age: { sensitive: true }, pin: { sensitive: true } }, steps };
    await readers.deploy(own, { [own]: flow }, 1, { files: isForeign ? {} : files });
    return readers.read(await readers.start(own, { person: { age: 47, pin: '98765432', town: 'Lisbon' } }));
  }

  for (const isForeign of [false, true]) {
    const where = isForeign ? 'another package' : 'the same package';

    for (const [name, attributes] of Object.entries({
      'a calculated message': message('no ${given.age * 12} months'),
      'a message with a cut': message('no ${given.pin.substring(0, 6)} here'),
      'a message with a very short secret': message('no ${given.age} months'),
      'a code': 'errorCode="=string(given.age * 12) + &quot; months&quot;"',
    }))
      test(`is hidden in the handler's variable: ${name} from ${where}`, async () => {
        const shown = await shownAfter(attributes, isForeign);
        assert.match(shown, /Lisbon/);
        assert.doesNotMatch(shown, /\d months|987654/);
      });

    test(`is shown if it is made from ordinary data in ${where}`, async () => {
      assert.match(await shownAfter(message('not in ${given.town}'), isForeign), /"why":"not in Lisbon"/);
    });
  }

  async function started(attributes, stepsAround, flags = {}) {
    const [own, far] = [`own-${(count += 1)}`, `far-${count}`];
    const steps = stepsAround([{ flow: far, input: { given: '=pin' } }], own);
    const flow = { variables: { pin: { sensitive: true, ...flags } }, steps };
    await readers.deploy(own, { [own]: flow }, 1, { files: throwing(far, attributes) });
    return { own, id: await readers.start(own, { pin: '98765432' }) };
  }
  const CUT = message('no ${given.substring(0, 6)} here');

  for (const [kind, attributes] of [
    ['message', CUT],
    ['code', 'errorCode="=substring(given, 1, 6)"'],
  ])
    test(`is hidden if a later turn throws it again: ${kind}`, async () => {
      const { own, id } = await started(attributes, (thrower, call) => [
        {
          try: [
            {
              id: 'inner',
              try: thrower,
              'on-error': [{ steps: [{ call, input: 'none' }, { 'user-task': 'Check' }, 'rethrow'] }],
            },
          ],
          'on-error': [{ [`${kind}-variable`]: 'why', steps: [{ 'user-task': 'Look' }] }],
        },
      ]);
      await readers.answer(own);
      const { userTasks } = await readers.get(`/sutra/user-tasks?instanceId=${id}`);
      await readers.post(`/sutra/user-tasks/${userTasks[0].id}/complete`, {});
      assert.match(await readers.read(id), /"why"/);
      assert.doesNotMatch(await readers.read(id), /987654/);
    });

  test('is not stored if its secret is transient and no handler keeps it', async () => {
    const stepsAround = (thrower, call) => [
      { try: thrower, 'on-error': [{ steps: [{ call, input: 'none' }] }] },
    ];
    const { own, id } = await started(CUT, stepsAround, { transient: true });
    await readers.engine.fetchTask(own);
    const rows = await readers.engine.engine.database.knex('instance').where({ id });
    assert.doesNotMatch(JSON.stringify(rows), /987654/);
  });
});
