/** No view shows an answer that quotes a transient secret, and the instance does not keep that secret. Other data is shown. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { describe, test } from 'node:test';
import fc from 'fast-check';
import { SensitiveValues } from '../../../engine/core/hiding/sensitive-values.ts';
import { eventually } from '../../support/eventually.ts';
import { listen } from '../../support/lines.ts';
import { cardFlows, charge, NUMBER, QUOTE, SECRET } from './card-flows.ts';

describe('the answer to a call that has got a transient secret', () => {
  const { readers, begin, variablesOf, stored } = cardFlows();

  async function answered(result, stepsOf = (name) => [charge(name)], options?) {
    const { name, id } = await begin(stepsOf, options);
    await readers.answer(name, result);
    return id;
  }

  test('is withheld where it quotes the secret, and shown elsewhere', async () => {
    const id = await answered({ note: QUOTE, state: 'succeeded', id: 'ch_3Mml', last4: '1111' });
    assert.doesNotMatch(await readers.read(id), SECRET);
    const shown = { note: { withheld: 'card' }, state: 'succeeded', id: 'ch_3Mml', last4: '1111' };
    assert.deepEqual((await variablesOf(id)).answer, shown);
  });

  for (const [how, result, stepsOf] of [
    ['is merged', { note: QUOTE }, (name) => [charge(name, { merge: true })]],
    ['is a number', { echo: Number(NUMBER) }, undefined],
    ['has the secret as a key', { [NUMBER]: 'ok' }, undefined],
    [
      'is cut at once',
      { note: QUOTE },
      (name) => [charge(name), { set: { cut: '=substring(answer.note, 10, 9)' } }],
    ],
    [
      'is cut by a pattern at once',
      { note: NUMBER },
      (name) => [charge(name), { set: { coded: '=replace(answer.note, "^(.{9}).*", "$1")' } }],
    ],
    [
      'is passed on',
      { note: QUOTE },
      (name) => [charge(name), { call: name, id: 'tell', input: { text: '=answer.note' } }],
    ],
  ] as const)
    test(`is withheld if it ${how}`, async () => {
      const text = await readers.read(await answered(result, stepsOf));
      assert.match(text, /completed/);
      assert.doesNotMatch(text, SECRET);
    });

  for (const oneByOne of [false, true])
    test(`is withheld if a loop collects it, and the loop does not store the secret (one by one: ${oneByOne})`, async () => {
      const loop = { 'for-each': 'n', in: '=[1]', 'one-by-one': oneByOne, collect: { all: 'answer' } };
      const { name, id } = await begin((call) => [{ ...loop, steps: [charge(call)] }]);
      assert.doesNotMatch(await stored(id), SECRET);
      await readers.answer(name, { note: QUOTE, state: 'ok' });
      assert.deepEqual((await variablesOf(id)).all, [{ note: { withheld: 'card' }, state: 'ok' }]);
      assert.doesNotMatch(await readers.read(id), SECRET);
    });

  test('is withheld from the next call and its errors if only that request holds it', async () => {
    const { name, id } = await begin(
      (call) => [charge(call), { call, id: 'tell', input: { text: '=answer.note' } }],
      { declared: { answer: { transient: true } } },
    );
    await readers.answer(name, { note: QUOTE });
    assert.doesNotMatch(await readers.read(id), SECRET);
    const task = await readers.complain(name, `cannot tell ${QUOTE}`);
    assert.deepEqual(task.body, { text: QUOTE });
    assert.doesNotMatch(await readers.read(id), SECRET);
    await readers.retry(task);
    await readers.answer(name);
    assert.doesNotMatch(await stored(id), SECRET);
  });

  for (const isLoop of [false, true])
    test(`is withheld, like the request and its errors, if an ordinary text has brought the secret (loop: ${isLoop})`, async () => {
      const { name, id } = await begin(
        (call) => {
          const steps = [{ call, input: { text: '=note' } }];
          return isLoop ? [{ 'for-each': 'n', in: '=[1]', steps }] : steps;
        },
        { declared: { note: { transient: true } }, given: { note: QUOTE } },
      );
      const task = await readers.complain(name, `cannot tell ${QUOTE}`);
      assert.deepEqual(task.body, { text: QUOTE });
      assert.doesNotMatch(await readers.read(id), SECRET);
      await readers.retry(task);
      await readers.answer(name);
      assert.doesNotMatch(await stored(id), SECRET);
    });

  test('has a request and errors that are withheld if a flow in another package calls', async () => {
    const steps = [{ call: 'far', input: { number: '=pan' } }];
    await readers.deploy('far', {
      far: { inputs: { pan: 'Any' }, variables: { pan: { transient: true } }, steps },
    });
    const { id } = await begin(() => [{ flow: 'far', input: { pan: '=card' } }]);
    await readers.complain('far', QUOTE);
    assert.doesNotMatch(await readers.read(id), SECRET);
  });

  test('has a request whose other inputs are shown, and whose secret is not stored if names hide it', async () => {
    const input = { pan: '=card', line: '="pay " + card', order: '=order.id' };
    const options = { declared: { note: { transient: true } }, given: { note: QUOTE } };
    const { id } = await begin((call) => [{ call, input }], options);
    assert.doesNotMatch(await stored(id), SECRET);
    assert.match(await readers.read(id), /"body":\{"pan":\{"withheld".*"order":"ORD-2027-0042"/);
  });

  test('is withheld whatever the secret looks like, and the secret is not stored before', async () => {
    const { name } = await begin((call) => [charge(call)]);
    await readers.answer(name);
    const unit = fc.constantFrom('a', 'Z', '9', 'é', '0', ' ', '-', '"', '\\', '\n', '@', 'ж', '😀');
    for (const middle of fc.sample(fc.string({ unit, maxLength: 50 }), { seed: 1, numRuns: 25 })) {
      const card = `qz${middle}xq`;
      const id = await readers.start(name, { card });
      assert.doesNotMatch(await stored(id), /qz/i);
      await readers.answer(name, { a: `got ${card}.`, b: JSON.stringify({ card }), c: 'ok' });
      assert.doesNotMatch(await readers.read(id), /qz/i, card);
      assert.equal((await variablesOf(id)).answer.c, 'ok');
    }
  });

  test('hides a short field only as a word of its own, and not a repeated input', async () => {
    const card = { number: NUMBER, code: '737', year: 2031 };
    const result = {
      why: 'code 737 is wrong',
      until: 2031,
      order: 'ORD-2027-0042',
      day: '2027-01-03',
      amount: 250,
    };
    const id = await answered(result, undefined, { card });
    const withheld = { withheld: 'card' };
    assert.deepEqual((await variablesOf(id)).answer, { ...result, why: withheld, until: withheld });
  });

  test('is withheld if it comes by HTTP', async (t) => {
    const server = createServer((_, response) =>
      response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify({ note: QUOTE })),
    );
    const bind = `http://127.0.0.1:${await listen(t, server)}/`;
    const request = { method: 'GET', path: '/cards/{card}' };
    const { id } = await begin(() => [charge('peer')], {
      channels: [{ name: 'peer', transport: 'http', bind, request }],
    });
    await eventually(async () => (await variablesOf(id)).answer);
    assert.doesNotMatch(await readers.read(id), SECRET);
  });

  for (const [message, shown] of [
    [QUOTE, undefined],
    ['no funds for 1234567890123456', 'no funds for 1234567890123456'],
  ] as const)
    test(`is withheld in a handler only if the error quotes the secret: ${message}`, async () => {
      const handler = { 'message-variable': 'why', steps: [{ 'user-task': 'Check' }] };
      const { name, id } = await begin((call) => [{ try: [charge(call)], 'on-error': [handler] }]);
      const task = await readers.engine.fetchTask(name);
      await readers.report(task, 'bpmn-error', { errorCode: 'DECLINED', errorMessage: message });
      assert.deepEqual((await variablesOf(id)).why, shown);
      assert.doesNotMatch(await readers.read(id), SECRET);
    });

  test('is withheld if a failed instance keeps it until its repair', async () => {
    const failing = [{ call: 'gate', input: 'none' }, { set: { sum: '=order.amount / parts' } }];
    const { name, id } = await begin((call) => [{ parallel: [[charge(call)], failing] }], {
      channels: [{ name: 'gate', transport: 'pull' }],
    });
    const task = await readers.engine.fetchTask(name);
    await readers.answer('gate');
    await eventually(async () => (await readers.get(`/sutra/instances/${id}`)).status === 'failed');
    await readers.report(task, 'complete', { result: { note: QUOTE } });
    await readers.post(`/sutra/instances/${id}/variables`, { variables: { parts: 2 } });
    await readers.post(`/admin/instances/${id}/retry`, {});
    assert.deepEqual((await variablesOf(id)).answer, { note: { withheld: 'card' } });
    assert.doesNotMatch(await readers.read(id), SECRET);
  });

  test('is withheld from the undo step if it comes after an interruption', async () => {
    const { name, id } = await begin((call) => [
      { ...charge(call), compensate: [{ call, id: 'refund', input: { text: '=answer.note' } }] },
    ]);
    const task = await readers.engine.fetchTask(name);
    await readers.post(`/sutra/instances/${id}/cancel`, { compensate: true });
    await readers.report(task, 'complete', { result: { note: QUOTE } });
    assert.deepEqual((await readers.engine.fetchTask(name)).body, { text: QUOTE });
    assert.doesNotMatch(await readers.read(id), SECRET);
  });

  test('is not stored if the flow does not keep it, although another call waits', async () => {
    const { name, id } = await begin(
      (call) => [{ parallel: [[charge(call)], [{ call: 'other', input: 'none' }]] }],
      { declared: { answer: { transient: true } }, channels: [{ name: 'other', transport: 'pull' }] },
    );
    await readers.answer(name, { note: QUOTE });
    assert.doesNotMatch(await stored(id), SECRET);
  });

  const KEPT = { card: { sensitive: true } };
  const SPACED = '4111 1111 1111 1111';
  const cleaned = (call, more = {}) => ({
    call,
    input: { t: '=replace(card, " ", "")', ...more },
    output: 'answer',
  });
  for (const [how, declared, stepsOf] of [
    ['transient', {}, (call) => [cleaned(call)]],
    ['kept', KEPT, (call) => [cleaned(call)]],
    [
      'between constants',
      KEPT,
      (call) => [cleaned(call, { t: '=order.id + "&pan=" + replace(card, " ", "") + ";"' })],
    ],
    ['after a constant', {}, (call) => [cleaned(call, { t: '="pan" + replace(card, " ", "")' })]],
    ['in a context', KEPT, (call) => [cleaned(call, { t: '={a: card, b: replace(a, " ", "")}' })]],
    [
      'in a loop',
      KEPT,
      (call) => [{ 'for-each': 'n', in: '=[1]', steps: [cleaned(call)], collect: { all: 'answer' } }],
    ],
  ] as const)
    test(`is withheld if it quotes an input that is computed from the secret: ${how}`, async () => {
      const { name, id } = await begin(stepsOf, { card: SPACED, declared });
      if (how === 'transient') assert.doesNotMatch(await stored(id), SECRET);
      await readers.answer(name, { note: QUOTE, state: 'succeeded' });
      assert.match(await readers.read(id), /succeeded/);
      assert.doesNotMatch(await readers.read(id), SECRET);
    });

  test('is withheld if the call before has got the same computed input', async () => {
    const steps = (call) => [
      { ...cleaned(call), id: 'first' },
      cleaned(call),
      { call, id: 'last', input: 'none' },
    ];
    for (const [note, shown] of [
      [QUOTE, { withheld: 'card' }],
      ['fine', 'fine'],
    ]) {
      const { name, id } = await begin(steps, { card: SPACED, declared: KEPT });
      for (const result of [{}, { note }, {}]) await readers.answer(name, result);
      assert.deepEqual((await variablesOf(id)).answer, { note: shown });
      if (note === 'fine') assert.doesNotMatch(await stored(id), SECRET);
    }
  });

  test('shows the echoes of constants, of open variables and of what is computed beside a secret', async () => {
    const input = {
      all: '={t: substring(card, 2), kind: if card = null then "none" else "Plastic", sum: order.amount * 41}',
      end: '=end',
    };
    const result = { kind: 'Plastic', sum: 10_250, end: '1111' };
    const id = await answered(
      result,
      (call) => [{ set: { end: '=substring(card, 13)' } }, { call, input, output: 'answer' }],
      {
        declared: { ...KEPT, end: { sensitive: false } },
      },
    );
    assert.deepEqual((await variablesOf(id)).answer, result);
  });

  for (const [how, card, echo, declared] of [
    ['transient', '7391', '7391', {}],
    ['a code', '739', '739', KEPT],
    ['a field', { pin: '7391' }, '7391', KEPT],
  ] as const)
    test(`is withheld if the flow joins a short secret to other characters: ${how}`, async () => {
      const set = {
        ref: '="PIN" + answer.echo + "x"',
        box: '={a: "N" + answer.echo}',
        label: '="For " + order.id',
      };
      const id = await answered({ echo }, (call) => [charge(call), { set }], { card, declared });
      assert.doesNotMatch(await readers.read(id), /N739/i);
      assert.equal((await variablesOf(id)).label, 'For ORD-2027-0042');
    });

  for (const t of [
    '=context put(order, "pan", card)',
    '=[{pan: card, sum: order.amount * 41}]',
    '=string(order.amount * 41) + lower case(order.id) + replace(card, "4", "")',
    '=if card = null then null else {pan: card, sum: order.amount * 41}',
    '=for n in [41] return {pan: card, sum: order.amount * n}',
  ])
    test(`shows the data that stands beside the secret in ${t}`, async () => {
      const result = { id: 'ORD-2027-0042', sum: 10_250 };
      const id = await answered(result, (call) => [cleaned(call, { t })], { declared: KEPT });
      assert.deepEqual(await variablesOf(id), { order: { id: result.id, amount: 250 }, answer: result });
    });

  for (const t of [
    '=[1, {pan: replace(card, " ", "")}]',
    '=if card = null then {} else {pan: replace(card, " ", "")}',
    '=for each in [card] return {pan: replace(each, " ", "")}',
    '=for each in [card] return "pan=" + replace(each, " ", "")',
    '=order.id + "-" + replace(card, " ", "")',
    '=order.id + replace(card, " ", "") + "1"',
    '=string join(["pan", replace(card, " ", "")], "=")',
    '={a: "pan=" + replace(card, " ", "")}.a',
    '="pan=" + split(replace(card, " ", "") + "/12", "/")[1]',
    '=context put(order, "pan", "pan=" + replace(card, " ", ""))',
  ])
    test(`is withheld if it quotes what is computed in ${t}`, async () => {
      const options = { card: SPACED, declared: KEPT };
      const id = await answered({ note: QUOTE }, (call) => [cleaned(call, { t })], options);
      assert.doesNotMatch(await readers.read(id), SECRET);
    });

  test('is withheld if the flow joins a short secret and cuts the text at once', async () => {
    const steps = [
      { set: { ref: '="PIN" + answer.echo + "xy"' } },
      { set: { cut: '=substring(ref, 3, 5)' } },
    ];
    const options = { card: '739', declared: KEPT };
    const id = await answered({ echo: '739' }, (call) => [charge(call), ...steps], options);
    assert.doesNotMatch(await readers.read(id), /N739/i);
  });

  test('keeps no joined secret that only a transient variable has held', async () => {
    const declared = { note: { transient: true }, ref: { transient: true } };
    const stepsOf = (call) => [{ set: { ref: '="N" + note' } }, { call, input: 'none' }];
    const { id } = await begin(stepsOf, { card: '739', declared, given: { note: '739' } });
    assert.doesNotMatch(await stored(id), /N739/i);
  });

  test('shows no joined secret that only a request holds', async () => {
    const options = { card: '739', declared: { note: { transient: true } }, given: { note: '739' } };
    const { name, id } = await begin((call) => [cleaned(call, { t: '="N" + note' })], options);
    assert.doesNotMatch(await readers.read(id), /N739/i);
    await readers.answer(name, { echo: 'N739' });
    assert.doesNotMatch(await readers.read(id), /N739/i);
  });

  test('does not search a list again in each run of a loop that joins its texts', async (context) => {
    const items = Array.from({ length: 100 }, (_, index) => ({ name: `item ${index}` }));
    const steps = [{ set: { label: '=items[n].name + "x"' } }];
    const search = context.mock.method(SensitiveValues.prototype, 'quotedIn');
    const loop = { 'for-each': 'n', in: '=for n in 1..100 return n', steps };
    await begin(() => [loop], { card: '739', declared: KEPT, given: { items } });
    const { length } = search.mock.calls.filter(({ arguments: [text] }) => text.includes('item 0\0item 1'));
    assert.ok(length > 0 && length < 20, `${length} searches`);
  });

  test('is withheld if a secret of letters is one of its keys', async () => {
    const options = { card: 'qzcorrecthorse' };
    assert.doesNotMatch(
      await readers.read(await answered({ qzcorrecthorse: 1 }, undefined, options)),
      /qzcorrect/,
    );
    const other = { aKeyThatIsLongerThanTheSecret: 1 };
    assert.deepEqual((await variablesOf(await answered(other, undefined, options))).answer, other);
  });

  const lookalike = { reference: '1234567890123456' };
  for (const [when, stepsOf, options] of [
    [
      'the request has lacked the secret',
      (call) => [{ call, input: { id: '=order.id' }, output: 'answer' }],
      {},
    ],
    ['its variable is declared open', undefined, { declared: { answer: { sensitive: false } } }],
    ['the secret is kept', undefined, { declared: { card: { sensitive: true } } }],
  ] as const)
    test(`shows a text that only looks like the secret if ${when}`, async () => {
      assert.deepEqual((await variablesOf(await answered(lookalike, stepsOf, options))).answer, lookalike);
    });

  test('shows such a text in the answer to a later call', async () => {
    const { name, id } = await begin((call) => [
      charge(call),
      { call, id: 'ship', input: 'none', output: 'later' },
    ]);
    await readers.answer(name);
    assert.doesNotMatch(await stored(id), /PATTERN/);
    await readers.answer(name, lookalike);
    assert.deepEqual((await variablesOf(id)).later, lookalike);
  });
});
