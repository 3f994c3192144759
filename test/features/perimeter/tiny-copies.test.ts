/** A key under which a worker may have returned a tiny secret is hidden like a declared one, and other data is shown. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { MAX_COPY_NAMES } from '../../../engine/core/size-limit.ts';
import { decisionModel, inputData, literal } from '../../support/decisions.ts';
import { Readers } from './readers.ts';

const card = { number: '4111111111111111', month: 6 };
const QUOTE = { years: 47, reference: 'Q-1001' };
const OLD = 'if answer.years > 40 then "senior" else "junior"';
const FIRST = 'sum(get entries(answer).value[item instance of number]) * 12';
const bpmn = (id, step) =>
  `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:camunda="http://camunda.org/schema/1.0/bpmn" id="all" targetNamespace="urn:test">
    <process id="${id}" isExecutable="true"><startEvent id="start"/>${step}<sequenceFlow id="on" sourceRef="start" targetRef="step"/></process>
  </definitions>`;
const files = {
  'rules/cut.dmn': decisionModel(
    inputData('answer') + literal('cut', 'substring(answer.text, 1, 2)', { inputs: ['answer'] }),
    'cut',
  ),
  'rules/band.dmn': decisionModel(inputData('answer') + literal('band', OLD, { inputs: ['answer'] }), 'band'),
  'rules/first.dmn': decisionModel(
    inputData('answer') + literal('first', FIRST, { inputs: ['answer'] }),
    'first',
  ),
};
/** Finds the age, and the age in months, outside ids and times. */
const SECRET = /(?<![\w.-]|\d:)(?:47|564)(?![\w:-])|Review-47|senior/;

describe('a copy of a tiny secret', () => {
  const readers = new Readers();
  let count = 0;

  /** The flow asks a worker about the age, and then runs the steps. */
  async function begin(stepsOf, { given = {}, ask = {}, declared = {}, flows = {}, models = {} } = {}) {
    const name = `copy-${String.fromCodePoint(97 + (count % 26), 97 + Math.floor(count / 26))}`;
    count += 1;
    const variables = { age: { sensitive: true }, card: { sensitive: true }, ...declared };
    const asking = { call: name, id: 'ask', input: { given: '=age' }, output: 'answer', ...ask };
    const steps = [asking, ...stepsOf(name), { 'user-task': 'Look' }];
    const deploy = (version) =>
      readers.deploy(name, { [name]: { audit: true, variables, steps }, ...flows }, version, {
        files: { ...files, ...models },
      });
    await deploy(1);
    const id = await readers.start(name, { age: 47, ...given });
    const shown = async () => (await readers.get(`/sutra/instances/${id}`)).variables;
    const all = async () =>
      (await readers.read(id)) + JSON.stringify(await readers.get(`/sutra/instances/${id}/decisions`));
    return { name, id, deploy, shown, all, answer: (result) => readers.answer(name, result) };
  }

  const months = { set: { months: '=answer.years * 12' } };
  const values = 'string join(for each in get entries(answer) return string(each.value), " ")';
  for (const [place, stepsOf, flows] of [
    [
      'a decision',
      () => [
        { decide: 'band', output: 'band' },
        { 'user-task': 'Check', title: '=band' },
      ],
    ],
    ['a key', (call) => [{ call, id: 'again', alias: { key: '="Review-" + string(answer.years)' } }]],
    ['the values of its object', () => [{ set: { line: `=answer.reference + " " + ${values}` } }]],
    ['a calculation with those values', () => [{ set: { all: `=${FIRST}` } }]],
    ['a decision that calculates with them', () => [{ decide: 'first', output: 'all' }]],
    [
      'a function under another name',
      () => [{ set: { all: `={f: get entries, r: ${FIRST.replace('get entries', 'f')}}.r` } }],
    ],
    [
      'a failure that quotes a destination',
      () => [{ send: { destination: '="desk " + string(answer.years * 12)' } }],
    ],
    [
      'a failure that quotes an unpacked destination',
      () => [{ send: { destination: `="desk " + string(${FIRST})` } }],
    ],
    ['a failure that quotes a called flow', () => [{ flow: '="desk " + string(answer.years * 12)' }]],
    ['a computed field name', () => [{ set: { all: '=get value(answer, "ye" + "ars") * 12' } }]],
    ...[true, false].map(
      (sensitive) =>
        [
          `a flow that it enters, and that declares the same name with sensitive: ${sensitive}`,
          () => [months, { flow: 'own' }],
          { own: { variables: { answer: { sensitive } }, inputs: {}, steps: [{ 'user-task': 'Wait' }] } },
        ] as const,
    ),
    [
      'a called flow',
      () => [{ flow: 'inner', input: { given: '=answer.years' }, output: 'got' }],
      {
        inner: {
          inputs: { given: 'number' },
          steps: [{ set: { all: '=given * 12' } }],
          result: { sum: '=all' },
        },
      },
    ],
  ] as const)
    test(`does not show through ${place}`, async () => {
      const { answer, all, shown } = await begin(stepsOf, { flows });
      await answer(QUOTE);
      assert.doesNotMatch(await all(), SECRET);
      assert.equal((await shown()).answer.reference, 'Q-1001');
    });

  test('does not show in a flattened result if it is a boolean', async () => {
    const { answer, all } = await begin(() => [{ set: { flat: '=string(answer)' } }], {
      given: { age: true },
    });
    await answer({ smokes: true });
    assert.doesNotMatch(await all(), /smokes\\*"?: ?true/);
  });

  for (const [age, expression, text] of [
    [47, '=answer.years * 12', 'bad 564'],
    [47, '=answer.years', 'bad 47'],
    [true, '=answer.years', 'bad true'],
  ] as const)
    test(`does not show in the error of the next worker: ${text}`, async () => {
      const stepsOf = (call) => [{ call, id: 'again', input: { sent: expression } }];
      const { name, answer, all } = await begin(stepsOf, { given: { age } });
      await answer({ years: age });
      await readers.complain(name, text);
      assert.ok(!(await all()).includes(text));
    });

  test("is found also beside a card's month", async () => {
    const { answer, all } = await begin(() => [], { given: { card } });
    await answer({ amount: '47.00', tag: 'age47', row: 'Erin,47,500' });
    assert.doesNotMatch(await all(), /47\.00|age47|,47,/);
  });

  test("hides a card's month under any spelling of its key, and no later amount", async () => {
    const ask = { input: { card: '=card' } };
    const stepsOf = (call) => [{ call, id: 'again', input: { all: '=answer' }, output: 'paid' }];
    const { answer, shown } = await begin(stepsOf, { ask, given: { age: null, card } });
    await answer({ expmonth: 6, 'exp.month': 6, month: 6, amount: 25 });
    await answer({ amount: 25 });
    const { answer: first, paid } = await shown();
    assert.deepEqual([Object.values(first).filter(Number.isInteger), paid], [[25], { amount: 25 }]);
  });

  test('hides nothing in the result of a request that has lacked it', async () => {
    const stepsOf = (call) => [{ call, id: 'again', input: { due: '=answer.premium' }, output: 'paid' }];
    const { answer, shown } = await begin(stepsOf);
    const paid = { amount: 25, text: 'sent 2 parcels' };
    await answer({ premium: 120, tries: 1 });
    await answer(paid);
    assert.deepEqual(await shown(), { answer: { premium: 120, tries: { withheld: 'tries' } }, paid });
  });

  test('hides its whole result if other data has its key, and leaves that data', async () => {
    const given = { order: { id: 'ORD-1000' }, teams: ['senior desk', 'junior desk'] };
    const title = '=if answer.id > 40 then "senior" else "junior"';
    const stepsOf = () => [{ set: { reference: '=order.id' } }, { 'user-task': 'Check', title }];
    const { id, answer, shown } = await begin(stepsOf, { given });
    await answer({ id: 47 });
    assert.deepEqual(await shown(), { ...given, reference: 'ORD-1000' });
    assert.doesNotMatch((await readers.read(id)).replaceAll('senior desk', ''), SECRET);
  });

  test('is judged by the declaration of the called flow that receives it', async () => {
    const inner = {
      variables: { got: { sensitive: false } },
      inputs: { given: 'number' },
      steps: [{ call: 'inside', input: { given: '=given' }, output: 'got' }, { 'user-task': 'Check' }],
    };
    const outer = {
      variables: { age: { sensitive: true } },
      steps: [{ flow: 'inner', input: { given: '=age' } }],
    };
    await readers.deploy('inside', { inside: outer, inner });
    const id = await readers.start('inside', { age: 47 });
    await readers.answer('inside', { tries: 1 });
    assert.match(await readers.read(id), /"got":\{"tries":1\}/);
  });

  test('is not unpacked from the input of the start, and other objects are', async () => {
    const set = { first: '=get entries(person)[1].value' };
    const flow = { variables: { smokes: { sensitive: true } }, steps: [{ set }, { 'user-task': 'Check' }] };
    await readers.deploy('unpacked', { unpacked: flow });
    const firstOf = async (person) =>
      (await readers.get(`/sutra/instances/${await readers.start('unpacked', { person })}`)).variables.first;
    assert.deepEqual([await firstOf({ smokes: true }), await firstOf({ swims: true })], [undefined, true]);
  });

  for (const [way, result, keys] of [
    ['key', { qty: 2, reference: 'ORD-1000', ticket: 'T-5000' }, { reference: 'ORD-1000', ticket: 'T-5000' }],
    ['whole result', { id: 3, reference: 'ORD-1000' }, { reference: 'ORD-1000' }],
  ] as const)
    test(`changes no path and no correlation if its ${way} is hidden`, async () => {
      const name = `paths-${way.at(0)}`;
      const steps = [
        { call: name, id: 'ask', input: { given: '=age' }, output: 'answer' },
        { set: { ticket: '=answer.ticket', again: '=answer.reference' } },
        {
          try: [{ call: name, id: 'ship', input: { id: '=order.id' }, retry: { attempts: 1 } }],
          'on-error': {
            code: 'SUTRA.EXTERNAL_TASK.TERMINAL',
            'message-variable': 'why',
            steps: [{ call: name, id: 'tell', input: { why: '=why' } }],
          },
        },
        { wait: `${name}-paid` },
      ];
      await readers.deploy(name, { [name]: { variables: { age: { sensitive: true } }, steps } }, 1, {
        channels: [{ name: `${name}-paid`, transport: 'http' }],
      });
      const given = { reference: 'ORD-1000', order: { id: 'ORD-1000', qty: 2 } };
      const id = await readers.start(name, { age: 47, ...given });
      await readers.answer(name, result);
      await readers.complain(name, 'order ORD-1000 is unknown');
      const task = await readers.engine.fetchTask(name);
      assert.deepEqual(task.body, { why: 'order ORD-1000 is unknown' });
      await readers.report(task, 'complete', { result: {} });
      const { variables } = await readers.get(`/sutra/instances/${id}`);
      assert.deepEqual([variables.reference, variables.order.id], ['ORD-1000', 'ORD-1000']);
      const correlationKeys = Object.fromEntries(
        Object.entries(keys).map(([key, value]) => [key, { value }]),
      );
      await readers.post('/engine-rest/message', { messageName: `${name}-paid`, correlationKeys });
      assert.equal((await readers.get(`/sutra/instances/${id}`)).status, 'completed');
    });

  test('becomes no business key of a called instance, and the log says so', async () => {
    const given = '<extensionElements><camunda:in businessKey="${answer.years}"/></extensionElements>';
    const models = {
      'bpmn/outer.bpmn': bpmn(
        'outer',
        `<callActivity id="step" calledElement="keyed">${given}</callActivity>`,
      ),
      'bpmn/keyed.bpmn': bpmn('keyed', '<userTask id="step" camunda:assignee="ann"/>'),
    };
    const stepsOf = () => [{ flow: 'outer', input: { answer: '=answer' } }];
    const isWarned = () => readers.engine.log.lines.some((line) => line.includes('call.business-key-hidden'));
    const countOf = async (key) =>
      (await readers.get(`/engine-rest/process-instance/count?businessKey=${key}`)).count;
    await (await begin(stepsOf, { models })).answer({ years: 1000 });
    assert.deepEqual([await countOf(1000), isWarned()], [1, false]);
    await (await begin(stepsOf, { models })).answer(QUOTE);
    assert.deepEqual([await countOf(47), isWarned()], [0, true]);
  });

  for (const [way, steps] of [
    ['an expression', [{ set: { text: '=answer.text' } }, { set: { years: '=substring(text, 1, 2)' } }]],
    ['a decision', [{ decide: 'cut', output: 'years' }]],
    [
      'a later turn, after the secret has gone',
      [
        { set: { age: '=null' } },
        { 'user-task': 'Check' },
        { set: { years: '=substring(answer.text, 1, 2)' } },
      ],
    ],
    ['a called flow', [{ flow: 'cutter', input: { given: '=answer.text' } }]],
  ] as const)
    test(`is not cut from a text by ${way}`, async () => {
      const set = { years: '=substring(given, 1, 2)' };
      const flows = { cutter: { inputs: { given: 'string' }, steps: [{ set }, { 'user-task': 'Pack' }] } };
      const { id, answer, all } = await begin(() => steps, { flows });
      await answer({ text: '47 years' });
      assert.doesNotMatch(await all(), SECRET);
      const { userTasks } = await readers.get(`/sutra/user-tasks?instanceId=${id}`);
      await readers.post(`/sutra/user-tasks/${userTasks[0].id}/complete`, {});
      assert.doesNotMatch(await all(), SECRET);
    });

  test('leaves what is cut from an ordinary text', async () => {
    const { answer, shown } = await begin(() => [{ set: { kind: '=substring(answer.text, 1, 5)' } }]);
    await answer({ text: 'large parcel', note: '47 years' });
    assert.equal((await shown()).kind, 'large');
  });

  test('is not told by a sum that a failure quotes', async () => {
    const loop =
      '<multiInstanceLoopCharacteristics><loopCardinality>=answer.years + 900000</loopCardinality></multiInstanceLoopCharacteristics>';
    const models = {
      'bpmn/outer.bpmn': bpmn('outer', `<userTask id="step" camunda:assignee="ann">${loop}</userTask>`),
    };
    const { answer, all } = await begin(() => [{ flow: 'outer', input: { answer: '=answer' } }], { models });
    await answer(QUOTE);
    assert.match(await all(), /its cardinality is \[withheld\]/);
  });

  test('is not told by a gap in the text of a failed expression', async () => {
    const stepsOf = (call) => [
      { call, id: 'again', input: { given: '=age', due: '=answer.reference * 47' } },
    ];
    const { answer, all } = await begin(stepsOf);
    await answer({ reference: 'Q-1001' });
    assert.match(await all(), /answer\.reference \* 47 cannot/);
  });

  test('leaves a failure whole that quotes an ordinary value', async () => {
    const { answer, all } = await begin(() => [months, { send: { destination: '=answer.reference' } }]);
    await answer(QUOTE);
    assert.match(await all(), /is Q-1001, and/);
  });

  test('leaves an input that a called flow gets under the same name', async () => {
    const order = { id: 'ORD-1000' };
    const flows = { same: { inputs: { order: 'Any' }, steps: [{ 'user-task': 'Pack' }] } };
    const { answer, shown } = await begin(() => [{ flow: 'same', input: { order: '=order' } }], {
      given: { order },
      flows,
    });
    await answer({ id: 3 });
    assert.deepEqual(await shown(), { order });
  });

  test('leaves the ordinary fields of an input that is unpacked', async () => {
    const given = { reference: 'ORD-1000', order: { id: 'ORD-1000', card } };
    const { answer, shown, all } = await begin(() => [{ set: { all: '=get entries(order).value' } }], {
      given,
    });
    await answer({});
    assert.equal((await shown()).reference, 'ORD-1000');
    assert.ok(!(await all()).includes(card.number));
  });

  for (const [way, age, first] of [
    ['an unpacked secret', 'get value(person, field)', {}],
    ['a copy, beside an unpacked input', 'answer.years', QUOTE],
    ['a copy whose result repeats it', 'answer.id', { id: 47, plans: ['PLAN-OLD'] }],
  ] as const)
    test(`does not show an input that the flow has chosen by ${way}`, async () => {
      const given = { field: 'age', person: { id: 'P-1000', age: 47, plans: ['PLAN-OLD', 'PLAN-YOUNG'] } };
      const stepsOf = (call) => [
        { set: { size: '=count(get entries(person))' } },
        { set: { chosen: `={name: if ${age} > 40 then person.plans[1] else person.plans[2]}` } },
        { call, id: 'book', input: { sent: '=chosen' }, output: 'booked' },
      ];
      const { answer, shown } = await begin(stepsOf, { given });
      await answer(first);
      await answer({ plan: 'PLAN-OLD' });
      const { booked, person } = await shown();
      assert.deepEqual([Object.keys(booked.plan), person.id], [['withheld'], 'P-1000']);
    });

  test('leaves a declared secret hidden that the input and the result both repeat', async () => {
    const given = { card, note: card.number, order: { id: 'ORD-1000' } };
    const { answer, all } = await begin(() => [], { given });
    await answer({ id: 47, paidBy: card.number });
    assert.ok(!(await all()).includes(card.number));
  });

  test('leaves a value hidden that is computed from it and comes back in a merged result', async () => {
    const stepsOf = (call) => [
      { set: { band: `=${OLD}` } },
      { call, id: 'again', input: { sent: '=band' }, merge: true },
      { set: { isKnown: '=group != null' } },
    ];
    const { answer, shown } = await begin(stepsOf);
    await answer(QUOTE);
    await answer({ group: 'senior' });
    assert.equal((await shown()).group, undefined);
  });

  test('is shown where the model computes an open variable from it', async () => {
    const { answer, shown } = await begin(() => [months], { declared: { months: { sensitive: false } } });
    await answer(QUOTE);
    assert.equal((await shown()).months, 564);
  });

  for (const [way, ask] of [
    ['kept', {}],
    ['merged', { output: undefined, merge: true }],
    ['discarded', { output: undefined }],
  ] as const)
    test(`is hidden under a thousand keys that are ${way}, and other data is shown`, async () => {
      const { answer, shown, all } = await begin(() => [], { ask, given: { who: 'Erin Smith' } });
      await answer(
        Object.fromEntries(Array.from({ length: 1000 }, (_, index) => [`sku${1000 + index}`, 47])),
      );
      assert.deepEqual(await shown(), { who: 'Erin Smith' });
      assert.doesNotMatch(await all(), /sku\d+\\*":47/);
    });

  for (const [way, keeping, status] of [
    ['merges them', { merge: true }, 'failed'],
    ['keeps them in one variable', { output: 'stock' }, 'running'],
  ] as const)
    test(`is hidden under ever new keys, and a loop that ${way} is ${status}`, async () => {
      const stepsOf = (call) => [
        {
          'for-each': 'item',
          in: '=[1, 2, 3]',
          steps: [{ call, id: 'count', input: { given: '=age' }, ...keeping }],
        },
      ];
      const { id, answer, all } = await begin(stepsOf);
      const instance = () => readers.get(`/sutra/instances/${id}`);
      const stockFrom = (first) =>
        Object.fromEntries(Array.from({ length: MAX_COPY_NAMES }, (_, index) => [`sku${first + index}`, 47]));
      await answer({});
      await answer(stockFrom(10_000));
      assert.equal((await instance()).status, 'running');
      await answer(stockFrom(20_000));
      assert.equal((await instance()).status, status);
      assert.doesNotMatch(await all(), /sku\d+\\*":47/);
      if (status === 'failed') {
        assert.match((await instance()).failure.message, /hides 4000 names/);
        await readers.post(`/admin/instances/${id}/retry`, {});
      }
      // These keys are hidden already.
      await answer(stockFrom(10_000));
      assert.deepEqual((await instance()).elementIds, ['look']);
    });

  test('stays hidden if the next result has another value, and after the secret has gone', async () => {
    const stepsOf = (call) => [
      { set: { age: '=null' } },
      { call, id: 'again', input: { given: '=answer' }, output: 'answer' },
    ];
    const { answer, shown } = await begin(stepsOf);
    await answer(47);
    await answer(48);
    assert.deepEqual(await shown(), {});
  });

  for (const [way, keeping, read] of [
    ['a variable', { output: 'late' }, '=late.years * 12'],
    ['a merge', { merge: true }, '=years * 12'],
    ['its history', {}, '=1000'],
  ] as const)
    test(`is hidden if a failed instance keeps it for ${way}`, async () => {
      const stepsOf = (call) => [
        {
          parallel: [
            [{ call, id: 'late', input: { given: '=age' }, ...keeping }, { set: { months: read } }],
            [{ 'user-task': 'Fail' }, { 'for-each': 'item', in: '=items', steps: [{ 'user-task': 'Pack' }] }],
          ],
        },
      ];
      const { name, id, answer, all } = await begin(stepsOf);
      await answer({});
      const task = await readers.engine.fetchTask(name);
      const { userTasks } = await readers.get(`/sutra/user-tasks?instanceId=${id}`);
      await readers.post(`/sutra/user-tasks/${userTasks[0].id}/complete`, {});
      assert.equal((await readers.get(`/sutra/instances/${id}`)).status, 'failed');
      await readers.report(task, 'complete', { result: QUOTE });
      await readers.post(`/sutra/instances/${id}/variables`, { variables: { items: [] } });
      await readers.post(`/admin/instances/${id}/retry`, {});
      assert.match(await all(), /Q-1001/);
      assert.doesNotMatch(await all(), SECRET);
    });

  test('makes a Camunda 7 message for all fail, which would otherwise skip its instance', async () => {
    const steps = [{ call: 'seats', input: { given: '=age' }, merge: true }, { wait: 'moved' }];
    const channels = [{ name: 'moved', transport: 'http' }];
    await readers.deploy('seats', { seats: { variables: { age: { sensitive: true } }, steps } }, 1, {
      channels,
    });
    const book = async (age, hall = 'east') => {
      await readers.start('seats', { age, hall });
      await readers.answer('seats', { row: 12 });
    };
    const message = {
      messageName: 'moved',
      correlationKeys: { hall: { value: 'east' }, row: { value: 12 } },
      all: true,
    };
    await book(100);
    await book(47, 'west');
    await readers.post('/engine-rest/message', message);
    for (const age of [100, 47]) await book(age);
    assert.match(
      (await readers.engine.post('/engine-rest/message', message)).body.message,
      /holds a sensitive value/,
    );
  });

  test('is not unpacked by a called flow that a migration enters', async () => {
    const variables = { age: { sensitive: true } };
    const inner = {
      inputs: { answer: 'Any' },
      steps: [{ decide: 'first', output: 'all' }, { 'user-task': 'Pack' }],
    };
    const deploy = (version, until) => {
      const steps = [
        { wait: { condition: until }, id: 'hold' },
        { flow: 'inner', input: { answer: '=person' } },
      ];
      return readers.deploy('entered', { entered: { variables, steps }, inner }, version, {
        files,
      });
    };
    await deploy(1, '=person = null');
    const id = await readers.start('entered', { person: { age: 47 } });
    await readers.post(`/admin/instances/${id}/migrate`, {
      deploymentId: await deploy(2, '=person != null'),
    });
    assert.match(await readers.read(id), /Pack/);
    assert.doesNotMatch(await readers.read(id), SECRET);
  });

  test('stays hidden after a migration, and in a rerun', async () => {
    const { id, deploy, answer, all } = await begin(() => [{ 'user-task': 'Check' }, months]);
    await answer(QUOTE);
    await readers.post(`/admin/instances/${id}/migrate`, { deploymentId: await deploy(2) });
    for (const _ of ['Check', 'Look']) {
      const { userTasks } = await readers.get(`/sutra/user-tasks?instanceId=${id}`);
      await readers.post(`/sutra/user-tasks/${userTasks[0].id}/complete`, {});
    }
    assert.doesNotMatch(await all(), SECRET);
    const { rerunAs } = await readers.post(`/admin/instances/${id}/rerun`, { from: 'check' });
    assert.match(await readers.read(rerunAs), /Q-1001/);
    assert.doesNotMatch(await readers.read(rerunAs), SECRET);
  });
});
