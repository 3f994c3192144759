/** A flow computes a boolean, a letter or a small number from a secret, and whoever gets it in a request repeats it. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { describe, test } from 'node:test';
import { eventually } from '../../support/eventually.ts';
import { listen } from '../../support/lines.ts';
import { cardFlows } from './card-flows.ts';

const CARD = { number: '4929718355260418', holder: 'Okafor', limit: 84_317, month: 11 };
const ORDINARY = { ref: 'ORD-2027-0042', state: 'accepted-today' };
const SMALL = { tries: 3, isNew: true, lane: 'B' };
const WITHHELD = { withheld: 'card' };

/** Pairs each expression with its result. */
const RESULTS = [
  ['card.limit > 50000', true],
  ['card.limit < 50000', false],
  ['starts with(card.number, "4")', true],
  ['substring(card.holder, 1, 1)', 'O'],
  ['substring(card.number, 1, 1)', '4'],
  ['substring(card.number, order.amount - 246, 1)', '9'],
  ['floor(card.limit / 10000)', 8],
  ['floor(card.limit / 1000)', 84],
  ['string(card.limit > 50000)', 'true'],
  ['if card.limit > 50000 then "H" else "L"', 'H'],
] as const;

describe('a tiny result of a secret', () => {
  const { readers, begin, variablesOf, stored } = cardFlows();

  const declaredAs = (transient) => ({ card: { sensitive: true, transient } });
  const paidOf = (id) => eventually(async () => (await variablesOf(id)).paid);
  const pay = (call, v) => ({ call, input: { v: `=${v}` }, output: 'paid' });

  /** Answers the calls in turn, and returns what a view shows of the variable `paid`. */
  async function shown(stepsOf, answers, { transient = false, ...options } = {}) {
    const { name, id } = await begin(stepsOf, { card: CARD, declared: declaredAs(transient), ...options });
    for (const answer of answers) await readers.answer(name, answer);
    return paidOf(id);
  }

  const PLACES = {
    'an input': (call, v) => pay(call, v),
    'a field of an input': (call, v) => pay(call, `{id: order.id, items: [{it: ${v}}]}`),
    'a header': (call, v) => ({ call, input: 'none', headers: { 'x-v': `=${v}` }, output: 'paid' }),
  };
  for (const [place, stepOf] of Object.entries(PLACES))
    for (const transient of [true, false])
      for (const [v, echo] of RESULTS)
        test(`is withheld in the answer if ${place} is ${v}, with transient: ${transient}`, async () => {
          const paid = await shown((call) => [stepOf(call, v)], [{ echo, ...ORDINARY }], { transient });
          assert.deepEqual(Object.keys(paid.echo), ['withheld']);
          assert.deepEqual({ ...paid, echo }, { ...ORDINARY, echo });
        });

  test('is withheld if it is the month of a sensitive date', async () => {
    const stepsOf = (call) => [{ set: { born: '=date(card)' } }, pay(call, 'born.month')];
    const paid = await shown(stepsOf, [{ echo: 5 }], { card: '1987-05-16' });
    assert.deepEqual(Object.keys(paid.echo), ['withheld']);
  });

  test('hides both booleans, so that the hidden place tells nothing', async () => {
    const paid = await shown((call) => [pay(call, 'card.limit > 50000')], [{ a: true, b: false, n: 3 }]);
    assert.deepEqual([typeof paid.a, typeof paid.b, paid.n], ['object', 'object', 3]);
  });

  const BESIDE = {
    ...PLACES,
    'a text with the secret': (call, v) => pay(call, `card.number + " " + string(${v})`),
    'an input beside the secret': (call, v) => ({ ...pay(call, v), input: { v: `=${v}`, card: '=card' } }),
  };
  for (const [place, stepOf] of Object.entries(BESIDE))
    for (const transient of [true, false])
      for (const [v, echo] of [0, 3, 6, 9].map((index) => RESULTS[index]))
        test(`is hidden in errors and sentences if ${place} has ${v}, with transient: ${transient}`, async () => {
          const [text, word] = [`that was ${echo} today`, new RegExp(`was ${echo}|"seen":"?${echo}`)];
          const options = { card: CARD, declared: declaredAs(transient) };
          const { name, id } = await begin((call) => [stepOf(call, v)], options);
          const task = await readers.engine.fetchTask(name);
          await readers.report(task, 'progress', { progress: text });
          await readers.report(task, 'publish', { values: [text, { seen: echo }] });
          await readers.report(task, 'failure', { errorMessage: text, retryable: false });
          assert.doesNotMatch(await readers.read(id), word);
          await readers.retry(task);
          await readers.answer(name, { note: text });
          assert.deepEqual(await paidOf(id), { note: WITHHELD });
          assert.doesNotMatch(await readers.read(id), word);
        });

  const idle = (call, id) => ({ call, id, input: 'none' });
  const TEXTS = {
    'an expression': (v) => [{ set: { doc: `="field=" + string(${v}) + ";"` } }],
    'the input of a template': (v) => [{ render: 'v.txt.hbs', input: { v: `=${v}` }, output: 'doc' }],
    'a text inside another': (v) => [
      { set: { part: `="field=" + string(${v})` } },
      { set: { doc: '="v1;" + part', part: null } },
    ],
  };
  const files = { 'templates/v.txt.hbs': 'field={{v}};' };
  for (const [maker, stepsOf] of Object.entries(TEXTS))
    for (const waits of [0, 2])
      for (const [v, echo] of [0, 3, 6, 9].map((index) => RESULTS[index]))
        test(`is withheld if ${maker} has ${v}, and is sent after ${waits} calls`, async () => {
          const before = ['one', 'two'].slice(0, waits);
          const paid = await shown(
            (call) => [...stepsOf(v), ...before.map((id) => idle(call, id)), pay(call, 'doc')],
            [...before.map(() => ({})), { echo, ...ORDINARY }],
            { transient: true, files },
          );
          assert.deepEqual(Object.keys(paid.echo), ['withheld']);
          assert.equal(paid.ref, ORDINARY.ref);
        });

  for (const [template, echo] of [
    ['big={{gt card.limit 50000}};', true],
    ['initial={{substring card.holder 0 1}};', 'O'],
    ['initial={{substring who 0 1}};', 'O'],
  ] as const)
    test(`is withheld if the template is ${template}`, async () => {
      const render = { render: 'v.txt.hbs', input: { who: '=card.holder' }, output: 'doc' };
      const paid = await shown((call) => [render, idle(call, 'one'), pay(call, 'doc')], [{}, { echo }], {
        transient: true,
        files: { 'templates/v.txt.hbs': template },
      });
      assert.deepEqual(Object.keys(paid.echo), ['withheld']);
    });

  for (const [request, echo] of [
    [{ body: '={big: limit > 50000}' }, true],
    [{ body: '={big: payload.limit > 50000}' }, true],
    [{ method: 'GET', query: { big: '=limit > 50000' } }, true],
    [{ headers: { 'X-Big': '=limit > 50000' } }, true],
    [{ query: { initial: '=substring(who, 1, 1)' } }, 'O'],
    [{ body: '={text: "initial=" + substring(who, 1, 1)}' }, 'O'],
    [{ headers: { 'X-Tier': '=if limit > 50000 then "H" else "L"' } }, 'H'],
  ] as const)
    for (const status of [200, 400])
      test(`is hidden in a status ${status} if the channel's request is ${JSON.stringify(request)}`, async (t) => {
        const body = JSON.stringify({ echo, note: `it was ${echo} today` });
        const server = createServer((_, response) =>
          response.writeHead(status, { 'content-type': 'application/json' }).end(body),
        );
        const bind = `http://127.0.0.1:${await listen(t, server)}/`;
        const input = { limit: '=card.limit', who: '=card.holder' };
        const { id } = await begin(() => [{ call: 'peer', input, output: 'paid' }], {
          card: CARD,
          declared: declaredAs(false),
          channels: [{ name: 'peer', transport: 'http', bind, request }],
        });
        if (status === 200) assert.deepEqual(Object.keys((await paidOf(id)).echo), ['withheld']);
        else
          await eventually(async () => (await readers.get(`/sutra/incidents?instanceId=${id}`)).incidents[0]);
        assert.doesNotMatch(await readers.read(id), new RegExp(`was ${echo}`));
      });

  test('is withheld in the answers to the runs of a loop', async () => {
    const steps = (call) => [
      {
        'for-each': 'n',
        in: '=[1000, 90000]',
        steps: [pay(call, 'card.limit > n')],
        collect: { all: 'paid' },
      },
      { set: { paid: '=all' } },
    ];
    const paid = await shown(steps, [{ echo: true }, { echo: false }]);
    assert.doesNotMatch(JSON.stringify(paid), /true|false/);
  });

  for (const [what, input] of Object.entries({
    'a copy': { v: '=card.number' },
    'a field as a text': { v: '=string(card.month)', w: '=string(card.month) + "/27"' },
    'a long result': { v: '=substring(card.number, 2)' },
    'ordinary results beside a secret': { v: '={pan: card.number, big: order.amount > 5, n: 1 + 1}' },
    'a choice by whether there is a secret': { v: '=if card = null then "N" else "B"' },
    'a choice by whether there is none': { v: '=if not(null = card) then "B" else "N"' },
    'the fields of an ordinary object': { v: '=context put(box, "pan", card.number)' },
    'a field under another key': { mm: '=card.month' },
    'a choice by an ordinary entry': {
      v: '={pan: card.number, sum: order.amount, sca: if sum > 30 then true else false}',
    },
    'a copy from a list': { v: '=context merge([box, {pan: card.number, isNew: box.isNew}])' },
    'named arguments': { v: '=context put(value: card.number, context: box, key: "pan")' },
    'a choice by ordinary data': { v: '=if order.amount > 5 then "B" else card.number' },
    'a long result of a tiny one': { v: '=if substring(card.number, 1, 1) = "4" then "visa" else "other"' },
  }))
    test(`does not hide the small values of an answer to ${what}`, async () => {
      assert.deepEqual(
        await shown((call) => [{ call, input, output: 'paid' }], [SMALL], { given: { box: SMALL } }),
        SMALL,
      );
    });

  test('does not hide the answer to a later call, and leaves no entry', async () => {
    const stepsOf = (call) => [
      { call, id: 'first', input: { v: '=card.limit > 50000', w: '=floor(card.limit / 10000)' } },
      pay(call, 'card.number'),
    ];
    const { name, id } = await begin(stepsOf, { card: CARD, declared: declaredAs(false) });
    assert.match(await stored(id), /FORMER/);
    await readers.answer(name, {});
    assert.doesNotMatch(await stored(id), /FORMER|EMBEDDED/);
    await readers.answer(name, SMALL);
    assert.deepEqual(await paidOf(id), SMALL);
  });

  test('does not hide an answer if its variable is declared open', async () => {
    const declared = { ...declaredAs(false), big: { sensitive: false } };
    const stepsOf = (call) => [{ set: { big: '=card.limit > 50000' } }, pay(call, 'big')];
    assert.deepEqual(await shown(stepsOf, [SMALL], { declared }), SMALL);
  });

  for (const [v, answer] of [
    ['context put(order, "big", card.limit > 50000)', { echo: true }],
    ['for each in [card] return {big: each.limit > 50000}', { echo: true }],
    ['if card.limit > 50000 then {lane: "H"} else {lane: "L"}', { echo: 'H' }],
    ['context put({}, substring(card.holder, 1, 1), "some text")', { echo: 'O' }],
    ['context put(box, "isNew", card.limit > 50000)', { isNew: true }],
    ['context merge([box, {isNew: card.limit > 50000}])', { isNew: true }],
    ['context put(box, "is" + "New", card.limit > 50000)', { isNew: true }],
    ['[box][tries < card.limit][1].lane', { echo: 'B' }],
    ['if [box][tries > card.limit][1] = null then "Y" else "N"', { echo: 'Y' }],
    ['"tier=" + (if card.limit > 50000 then "H" else "L")', { echo: 'H' }],
    ['if card.limit > 50000 then 495 else 0', { tries: 1 }],
    ['context merge([order, {lane: [box][tries < card.limit][1].lane}])', { echo: 'B' }],
    ['if card.limit > 50000 then {lane: box.lane} else {}', { echo: 'B' }],
    ['card.month', { v: 11 }],
    ['string(card.month)', { v: '11' }],
    ['{all: [{mm: card.month}]}', { mm: 11 }],
  ] as const)
    for (const transient of [true, false])
      test(`is withheld in ${JSON.stringify(answer)} if the input is ${v}, with transient: ${transient}`, async () => {
        const paid = await shown((call) => [pay(call, v)], [{ ...answer, ...ORDINARY }], {
          transient,
          given: { box: SMALL },
        });
        const [key] = Object.keys(answer);
        assert.deepEqual(Object.keys(paid[key]), ['withheld']);
        assert.equal(paid.ref, ORDINARY.ref);
      });

  for (const [where, stepsOf] of Object.entries({
    'an input': (call, v) => [pay(call, v)],
    'a transient variable': (call, v) => [{ set: { box: `=${v}` } }, pay(call, 'box')],
  }))
    for (const [key, secret] of [
      ['card.number', /49297183/],
      ['substring(card.number, 1, 12)', /49297183/],
      ['"k" + card.holder', /okafor/i],
      ['"k_" + substring(card.holder, 1, 2)', /k_ok/i],
      ['token', /tok-abcdefgh/],
    ] as const)
      for (const value of ['true', '"2027"', '"739"'])
        test(`stores no transient secret that is in the key ${key} of ${value} in ${where}`, async () => {
          const declared = { ...declaredAs(true), box: { transient: true }, token: { transient: true } };
          const v = `context put({pan: card.number}, ${key}, ${value})`;
          const { id } = await begin((call) => stepsOf(call, v), {
            card: CARD,
            declared,
            given: { token: 'tok-abcdefgh' },
          });
          assert.doesNotMatch(await stored(id), secret);
        });

  for (const transient of [false, true])
    test(`hides a field whose key is also a value, with transient: ${transient}`, async () => {
      const stepsOf = (call) => [pay(call, 'card'), { set: { card: null } }];
      const card = { kind: 'code', code: '4711' };
      const paid = await shown(stepsOf, [{ note: 'refused CODE_4711' }], { card, transient });
      assert.deepEqual(paid, { note: WITHHELD });
    });

  for (const v of [
    'context put(context: {}, value: "AB", key: card.holder)',
    '{f: context put, r: f({}, card.holder, true)}.r',
    'context put(card.seen, card.holder, true)',
  ])
    test(`stores no transient secret that is a key of ${v}`, async () => {
      const declared = { ...declaredAs(true), box: { transient: true } };
      const card = { ...CARD, seen: v.includes('seen') ? { Okafor: false } : {} };
      const { id } = await begin((call) => [{ set: { box: `=${v}` } }, pay(call, 'box')], { card, declared });
      assert.match(await stored(id), /FORMER/);
      assert.doesNotMatch(await stored(id), /okafor/i);
    });

  for (const transient of [true, false])
    test(`hides a field of three letters, unless the input has it too, with transient: ${transient}`, async () => {
      const stepsOf = (call) => [pay(call, '{card: card, buyer: buyer}')];
      const answer = { name: 'Bob', note: 'Bob is unknown', ref: 4711 };
      const card = { number: CARD.number, name: 'Bob' };
      const paid = await shown(stepsOf, [answer], { card, transient, given: { buyer: 'Ingrid' } });
      assert.doesNotMatch(JSON.stringify(paid), /Bob/);
      assert.equal(paid.ref, 4711);
      assert.deepEqual(await shown(stepsOf, [answer], { card, transient, given: { buyer: 'Bob' } }), answer);
    });

  test('hides a code after its key, although another variable is transient', async () => {
    const stepsOf = (call) => [pay(call, 'card'), { set: { card: null } }];
    const declared = { ...declaredAs(false), other: { transient: true } };
    const card = { number: CARD.number, verifyBy: 'cvc', cvc: 739 };
    assert.deepEqual(await shown(stepsOf, [{ note: 'CVC739' }], { card, declared }), { note: WITHHELD });
  });

  test('keeps the name of a field that has another value in it', async () => {
    const card = { type: 'card', card_year: 2027, card_month: 11 };
    const answer = { ref: 'INV-2031-0007', tries: 3 };
    assert.deepEqual(await shown((call) => [pay(call, 'card')], [answer], { card, transient: true }), answer);
  });

  test('takes an answer although a transient secret has huge keys', async () => {
    const card = { ['a'.repeat(300_000)]: 1, ['b'.repeat(300_000)]: 'gold' };
    const paid = await shown((call) => [pay(call, 'card')], [{ ref: ORDINARY.ref }], {
      card,
      transient: true,
    });
    assert.deepEqual(Object.keys(paid), ['ref']);
  });

  for (const [card, isNamed] of [
    [{ Okafor: 84_000, 'Ingrid Berg': 61_000 }, true],
    [{ number: CARD.number, owed: { okafor: { sum: 5, cur: 'EUR' } } }, true],
    [{ number: CARD.number, okafor: 84_000 }, true],
    [[{ number: CARD.number }, { okafor: 84_000 }], true],
    [{ number: CARD.number }, false],
    [[{ number: CARD.number }, { number: 'Okafor' }], false],
    [{ '2027-01-05': 84_000 }, true],
    [{ 'DE89 3704 0044 0532 0130 00': 120 }, false],
  ] as const)
    test(`${isNamed ? 'names' : 'does not name'} the variable in the log for the keys of ${JSON.stringify(card)}`, async () => {
      const { name } = await begin((call) => [pay(call, '[card, card.number]')], { card });
      const lines = readers.engine.log.lines.filter(
        (line) => line.includes('secret.keys-shown') && line.includes(`"${name}"`),
      );
      assert.equal(lines.length, Number(isNamed));
      assert.doesNotMatch(lines.join(), /okafor/i);
    });

  for (const transient of [true, false])
    for (const key of ['DE89 3704 0044 0532 0130 00', '078-05-1120', '(030) 12_34 - 56'])
      test(`hides the key ${key} in an answer, with transient: ${transient}`, async () => {
        const answer = { note: `${key} is closed`, ref: ORDINARY.ref };
        const paid = await shown((call) => [pay(call, 'card')], [answer], {
          card: { [key]: 120 },
          transient,
        });
        assert.deepEqual(paid, { ...answer, note: WITHHELD });
      });
});
