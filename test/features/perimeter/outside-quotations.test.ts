/** No view shows a result, a message or a typed text that quotes a tiny secret. Other data is shown. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import fc from 'fast-check';
import { rules } from '../../server/api/decisions/loans.ts';
import { OPEN_FORM } from '../../support/packages.ts';
import { Readers } from './readers.ts';

const card = { number: '4111111111111111', month: 6, country: 'IT' };

describe('a value from outside, beside a tiny secret', () => {
  const readers = new Readers();
  let count = 0;

  async function begin(stepsOf, given, { declared = {}, files = {} } = {}) {
    const name = `case-${String.fromCodePoint(97 + (count % 26), 97 + Math.floor(count / 26))}`;
    count += 1;
    const variables = { age: { sensitive: true }, card: { sensitive: true }, ...declared };
    const steps = [...stepsOf(name), { 'user-task': 'Look' }];
    await readers.deploy(name, { [name]: { variables, steps } }, 1, { files });
    return { name, id: await readers.start(name, given) };
  }

  const variablesOf = async (id) => (await readers.get(`/sutra/instances/${id}`)).variables;
  const asking = (input) => (call) => [{ call, input, output: 'answer' }];

  async function answered(stepsOf, given, result, options?) {
    const { name, id } = await begin(stepsOf, given, options);
    await readers.answer(name, result);
    return id;
  }

  async function typed(given, variables) {
    const { id } = await begin(() => [{ 'user-task': 'Decide', form: 'open' }], given, { files: OPEN_FORM });
    const { userTasks } = await readers.get(`/sutra/user-tasks?instanceId=${id}`);
    await readers.post(`/sutra/user-tasks/${userTasks[0].id}/complete`, { variables });
    return id;
  }

  for (const [given, text] of [
    [{ age: 17 }, 'refused at 17 already'],
    [{ age: 17 }, 'refused at 17yo already'],
    [{ age: 17 }, 'refused a 17-year-old'],
    [{ age: true }, 'refused as True already'],
    [{ age: 'B-' }, 'refused with b- already'],
    [{ age: 'A1' }, 'refused with A1 already'],
    [{ age: '+' }, 'refused with Rh+ already'],
    [{ age: '李明' }, 'refused 客户李明不存在'],
    [{ card }, 'refused since 06 already'],
    [{ card }, 'refused from IT already'],
  ] as const) {
    test(`is withheld from a worker: ${text}`, async () => {
      const id = await answered(asking(undefined), given, { why: text, state: 'declined' });
      assert.doesNotMatch(await readers.read(id), /refused /);
      assert.equal((await variablesOf(id)).answer.state, 'declined');
    });

    test(`is withheld from a person: ${text}`, async () => {
      const id = await typed(given, { why: text, approved: true, parts: 17, other: 'pay it in 2 parts' });
      assert.doesNotMatch(await readers.read(id), /refused /);
      const { approved, parts, other } = await variablesOf(id);
      assert.deepEqual([approved, parts, other], [true, 17, 'pay it in 2 parts']);
    });

    test(`is withheld from an operator's reason: ${text}`, async () => {
      const { id } = await begin(() => [], given);
      await readers.post(`/sutra/instances/${id}/cancel`, { reason: text });
      assert.doesNotMatch(await readers.read(id), /refused /);
    });
  }

  test("is shown or withheld whatever the secret's value, if a program has written it", async () => {
    const result = { step: 'attempt 1 of 3', tries: 1, reference: 'ORD-1-3', day: '2027-01-03', amount: 120 };
    for (const age of [1, 17]) {
      const id = await answered(asking({ years: '=age' }), { age }, result);
      const [step, tries] = [{ withheld: 'age' }, { withheld: 'tries' }];
      assert.deepEqual((await variablesOf(id)).answer, { ...result, step, tries });
    }
  });

  test('looks the same for any two secrets of one shape, whatever a worker makes of them', async () => {
    const secrets = fc.constantFrom([3, 17], [true, false], ['B', 'AB'], ['+', '-']);
    const words = fc.array(fc.constantFrom('$', 'attempt', '3', 'AB', 'true', 'ORD-17', '120'), {
      minLength: 1,
      maxLength: 4,
    });
    const story = fc.tuple(
      secrets,
      fc.array(words, { minLength: 1, maxLength: 3 }),
      fc.constantFrom(' ', ', ', ': '),
    );
    for (const [pair, texts, gap] of fc.sample(story, { seed: 1, numRuns: 12 })) {
      const shown = [];
      for (const age of pair) {
        const written = texts.map((each) => each.join(gap).replaceAll('$', String(age)));
        const given = { age, known: pair };
        shown.push(await variablesOf(await answered(asking({ years: '=age' }), given, { written })));
      }
      assert.deepEqual(shown[0], shown[1], JSON.stringify([pair, texts]));
    }
  });

  for (const age of [17, false, 'B'])
    test(`is hidden if it is a copy of ${age}, with what the model makes of it`, async () => {
      const stepsOf = (name) => [
        ...asking({ years: '=age' })(name),
        { set: { again: '=answer.echo', line: '="given as " + string(answer.echo)' } },
        { 'user-task': 'Check', title: '="given as " + string(answer.echo)' },
      ];
      const id = await answered(stepsOf, { age }, { echo: age });
      assert.doesNotMatch(await readers.read(id), new RegExp(`(given as |"(echo|again)":"?)${age}`));
    });

  test("is hidden if its key names a card's field, and no other number is", async () => {
    const id = await answered(asking({ card: '=card' }), { card, quantity: 2 }, { exp_month: 6, tries: 1 });
    assert.deepEqual(await variablesOf(id), {
      quantity: 2,
      answer: { exp_month: { withheld: 'exp_month' }, tries: 1 },
    });
  });

  test('hides no equal value elsewhere, which would tell the secret', async () => {
    const given = { age: 17, seats: [16, 17, 18], isPaid: true };
    const stepsOf = (name) => [
      ...asking({ years: '=age' })(name),
      { set: { next: '=seats[1] + 1' } },
      { 'user-task': 'Check', title: '="Take seat " + string(seats[2])' },
    ];
    const id = await answered(stepsOf, given, { years: 17 });
    const { seats, isPaid } = given;
    assert.deepEqual(await variablesOf(id), {
      seats,
      isPaid,
      next: 17,
      answer: { years: { withheld: 'years' } },
    });
    assert.match(await readers.read(id), /Take seat 17/);
  });

  test('is hidden if it is a whole result, or is passed on to another worker', async () => {
    const stepsOf = (name) => [
      ...asking({ years: '=age' })(name),
      { call: name, id: 'again', input: { given: '=answer' }, headers: { 'X-Given': '=answer' } },
    ];
    const { name, id } = await begin(stepsOf, { age: 17 });
    await readers.answer(name, 17);
    await readers.complain(name, 'refused at 17');
    assert.doesNotMatch(await readers.read(id), /refused at 17|(answer|given)\\?":\\?"?17/i);
  });

  test('is hidden beside a value that is computed from a secret', async () => {
    const stepsOf = (name) => [{ set: { years: '=2027 - age' } }, ...asking({ given: '=years' })(name)];
    const id = await answered(stepsOf, { age: 1980 }, { why: 'refused at 47', echo: 47 });
    assert.doesNotMatch(await readers.read(id), /refused |echo":47/);
  });

  for (const code of ['47', 'E47', 'E-47'])
    test(`is hidden if it is the code of an error: ${code}`, async () => {
      const stepsOf = (call) => [
        {
          try: [{ call, input: { years: '=age' } }],
          'on-error': [{ 'code-variable': 'code', steps: [{ set: { seen: 120 } }] }],
        },
      ];
      const { name, id } = await begin(stepsOf, { age: 47 });
      await readers.report(await readers.engine.fetchTask(name), 'bpmn-error', { errorCode: code });
      assert.deepEqual(await variablesOf(id), { seen: 120 });
    });

  test('is withheld if it is a key, and shown if it is a time', async () => {
    const at = '2027-01-04T10:15:00+01:00';
    const id = await answered(
      asking({ years: '=age' }),
      { age: 17 },
      { notes: { 'refused at 17': 'x' }, at },
    );
    assert.deepEqual((await variablesOf(id)).answer, { notes: { withheld: 'age' }, at });
  });

  test('is hidden where the model joins a copy to a word, or flattens its result', async () => {
    const joined = '="Review-" + string(answer.years)';
    const stepsOf = (name) => [
      ...asking({ given: '=age' })(name),
      { set: { label: joined, flat: '=string(answer) + string(answer.amount)' } },
      { 'user-task': 'Check', title: joined },
      { call: name, id: 'again', input: { text: joined } },
    ];
    const id = await answered(stepsOf, { age: 47 }, { years: 47, amount: 120 });
    assert.doesNotMatch(await readers.read(id), /Review-47|years\\*"?: ?47/);
    const { userTasks } = await readers.get(`/sutra/user-tasks?instanceId=${id}`);
    await readers.post(`/sutra/user-tasks/${userTasks[0].id}/complete`, {});
    assert.doesNotMatch(await readers.read(id), /Review-47/);
  });

  test('is hidden in whatever the model calculates from a copy', async () => {
    const stepsOf = (name) => [
      ...asking({ given: '=age' })(name),
      { set: { months: '=answer.years * 12', twice: '=answer.amount * 2' } },
      { 'user-task': 'Check', title: '="Months: " + string(answer.years * 12)' },
    ];
    const id = await answered(stepsOf, { age: 47 }, { years: 47, amount: 120 });
    assert.doesNotMatch(await readers.read(id), /months\\*"?: ?564/i);
    assert.equal((await variablesOf(id)).twice, 240);
  });

  test('is hidden if it is a field of three letters, or a key, also in the history', async () => {
    const stepsOf = (call) => [{ call, output: 'answer', audit: true }];
    const result = { who: 'Bob', notes: { 'refused at 47': 'x' }, counts: { 47: 'kept' } };
    const id = await answered(stepsOf, { age: 47, card: { holder: 'Bob' } }, result);
    assert.doesNotMatch(await readers.read(id), /Bob|refused |"47"/);
  });

  test("is shown if it is an amount beside a card's month", async () => {
    const stepsOf = (name) => [...asking({ card: '=card' })(name), { set: { due: '=answer.amount' } }];
    const amounts = { amount: 25, paid: 20, text: '25.00' };
    const id = await answered(stepsOf, { card: { month: 7, id: 3 } }, { expMonth: 7, ...amounts });
    assert.deepEqual(await variablesOf(id), {
      due: 25,
      answer: { expMonth: { withheld: 'expMonth' }, ...amounts },
    });
  });

  test("leaves the numbers of a decision's matched rules", async () => {
    const stepsOf = (name) => [...asking({ given: '=age' })(name), { decide: 'risk', output: 'risk' }];
    const files = { 'rules/loans.dmn': rules() };
    const id = await answered(stepsOf, { age: 47, score: 700 }, { years: 47 }, { files });
    const { decisions } = await readers.get(`/sutra/instances/${id}/decisions`);
    assert.deepEqual(decisions[0].steps[0].matches, [{ rule: 2, value: 'sound' }]);
  });

  test('is shown if it is a very long word after a hyphen', async () => {
    const note = `123-${'a'.repeat(500_000)}1`;
    const { id } = await begin(() => [], { age: 47, note });
    assert.deepEqual(await variablesOf(id), { note });
  });

  test('is withheld if the same turn cuts it', async () => {
    const stepsOf = (name) => [
      ...asking({ years: '=age' })(name),
      { set: { cut: '=substring(answer.why, 1, 14)' } },
    ];
    const id = await answered(stepsOf, { age: 17 }, { why: 'refused at 17 already' });
    assert.doesNotMatch(await readers.read(id), /refused /);
  });

  test('is withheld if the secret goes before the answer comes, or after it', async () => {
    const early = await begin(asking({ years: '=age' }), { age: true });
    await readers.post(`/sutra/instances/${early.id}/variables`, { variables: { age: null } });
    await readers.answer(early.name, { why: 'refused as true' });
    const stepsOf = (name) => [...asking({ years: '=age' })(name), { set: { age: '=null' } }];
    const late = await answered(stepsOf, { age: 17 }, { why: 'refused at 17' });
    await readers.post(`/sutra/instances/${late}/variables`, { variables: { more: 'work' } });
    for (const id of [early.id, late]) assert.doesNotMatch(await readers.read(id), /refused /);
  });

  test('is withheld beside a transient secret, which is not stored for that', async () => {
    const declared = { age: { sensitive: true, transient: true } };
    const { name, id } = await begin(asking({ years: '=age' }), { age: 'Qz' }, { declared });
    const rows = await readers.engine.engine.database.knex('instance').where({ id });
    assert.match(JSON.stringify(rows), /FORMER/);
    assert.doesNotMatch(JSON.stringify(rows), /qz/i);
    await readers.answer(name, { why: 'refused with Qz' });
    assert.doesNotMatch(await readers.read(id), /refused /);
  });

  test('is withheld from the reason for which an operator removes the secret', async () => {
    const { id } = await begin(() => [], { age: true });
    await readers.post(`/sutra/instances/${id}/variables`, {
      variables: { age: null },
      reason: 'refused as true',
    });
    assert.doesNotMatch(await readers.read(id), /refused /);
  });

  test('is withheld from the input that brings the secret, unless that is a field', async () => {
    const { id } = await begin(() => [], { age: 17, note: 'only 17 so far', quantity: 17 });
    assert.deepEqual(await variablesOf(id), { quantity: 17 });
    const street = '6 Main Street';
    const ordered = await answered(asking(undefined), { card, street }, { street });
    assert.deepEqual(await variablesOf(ordered), { street, answer: { street } });
  });

  const result = { why: 'refused at 17 already', tries: 17 };
  for (const [when, input, options] of [
    ['the request has lacked the secret', { id: '=orderId' }, {}],
    ['its variable is declared open', { years: '=age' }, { declared: { answer: { sensitive: false } } }],
  ] as const)
    test(`is shown if ${when}`, async () => {
      const id = await answered(asking(input), { age: 17, orderId: 'ORD-1' }, result, options);
      assert.deepEqual((await variablesOf(id)).answer, result);
    });
});
