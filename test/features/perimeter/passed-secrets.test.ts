/** A transient secret stays hidden if a request encodes it, or passes on an answer that quotes it. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { describe, test } from 'node:test';
import { eventually } from '../../support/eventually.ts';
import { listen } from '../../support/lines.ts';
import { cardFlows, charge, NUMBER, QUOTE, SECRET } from './card-flows.ts';

describe('an answer that may quote a transient secret', () => {
  const { readers, begin, variablesOf, stored } = cardFlows();

  const tell = (call, text = '=answer.note') => ({ call, id: 'tell', input: { text }, output: 'told' });
  const TOKEN = `qz41111111${'a1'.repeat(20)}41111111`;
  for (const [how, stepsOf, options = {}] of [
    ['at once', (call) => [charge(call), tell(call)]],
    ['later', (call) => [charge(call), { call, id: 'pause', input: 'none' }, tell(call)]],
    ['in a cut', (call) => [charge(call), tell(call, '=substring(answer.note, 3)')]],
    ['in a loop', (call) => [charge(call), { 'for-each': 'n', in: '=[1]', steps: [tell(call)] }]],
    ['and dropped', (call) => [charge(call), tell(call)], { declared: { answer: { transient: true } } }],
    ...['answer', 'note'].flatMap((name) => {
      const options = { declared: { [name]: { sensitive: true } } };
      return [
        [`under the sensitive name ${name}`, (call) => [charge(call), tell(call)], options],
        [
          `later, as ${name}`,
          (call) => [charge(call), { call, id: 'pause', input: 'none' }, tell(call)],
          options,
        ],
        [
          `in a cut from ${name}`,
          (call) => [charge(call), tell(call, '=substring(answer.note, 3)')],
          options,
        ],
      ] as const;
    }),
    ['with a long secret', (call) => [charge(call), tell(call)], { card: TOKEN }],
  ] as const)
    test(`is withheld from a call that takes the secret out of it, if it is passed on ${how}`, async () => {
      const { card = NUMBER } = options;
      const { name, id } = await begin(stepsOf, options);
      await readers.answer(name, { note: `charged 00${card}00 today` });
      if (how.startsWith('later')) await readers.answer(name);
      const task = await readers.complain(name, `cannot read ${card} now`);
      assert.match(await readers.read(id), /cannot read \[withheld\] now/);
      await readers.retry(task);
      await readers.answer(name, { pan: card, other: '1234567890123456' });
      assert.doesNotMatch(await readers.read(id), SECRET);
      if (how !== 'in a loop') assert.equal((await variablesOf(id)).told.other, '1234567890123456');
    });

  const pause = (call) => ({ call, id: 'pause', input: 'none' });
  const TAKEN = { pan: NUMBER, other: '1234567890123456' };
  const TAKEN_SHOWN = { ...TAKEN, pan: { withheld: 'card' } };

  for (const transient of [false, true])
    test(`hides a secret that a later call takes out of a stored cut of a sensitive answer (transient: ${transient})`, async () => {
      const set = { cut: '=substring(answer.note, 3)' };
      const { name, id } = await begin((call) => [charge(call), { set }, pause(call), tell(call, '=cut')], {
        declared: { answer: { sensitive: true, transient } },
      });
      for (const result of [{ note: QUOTE }, {}, TAKEN]) await readers.answer(name, result);
      assert.deepEqual((await variablesOf(id)).told, TAKEN_SHOWN);
    });

  for (const sensitive of [undefined, true])
    test(`hides a secret that a later call takes out of the end of a text that does not fit the list (sensitive: ${sensitive})`, async () => {
      const { name, id } = await begin((call) => [charge(call), pause(call), tell(call)], {
        declared: { answer: { sensitive } },
      });
      for (const result of [{ note: 'word '.repeat(56_000) + QUOTE }, {}, TAKEN])
        await readers.answer(name, result);
      assert.deepEqual((await variablesOf(id)).told, TAKEN_SHOWN);
    });

  for (const [where, request] of [
    ['a path', { method: 'GET', path: '/texts/{text}' }],
    ['a form', { 'content-type': 'application/x-www-form-urlencoded', body: '={t: text}' }],
    ['XML', { 'content-type': 'application/xml', body: '={t: text}' }],
    ['CSV', { 'content-type': 'text/csv', body: '=[{t: text}]' }],
    ['a URL', { method: 'GET', url: '="texts?q=" + text' }],
    ['multipart', { 'content-type': 'multipart/form-data', body: '={t: text}' }],
    ['JSON', { 'content-type': 'application/vnd.api+json', body: '={t: text}' }],
    ['a query', { method: 'GET', query: { q: '=text' } }],
  ] as const)
    for (const [what, card, stepsOf] of [
      ['a text that quotes it', NUMBER, (call) => [charge(call), tell('peer')]],
      ['it', "pä55 <w@rd>/+'&100%", () => [tell('peer', '=card')]],
    ] as const)
      test(`hides a secret if ${where} has encoded ${what}`, async (t) => {
        const server = createServer((_, response) =>
          response
            .writeHead(200, { 'content-type': 'application/json' })
            .end(JSON.stringify({ pan: card, state: 'fine' })),
        );
        const bind = `http://127.0.0.1:${await listen(t, server)}/`;
        const { name, id } = await begin(stepsOf, {
          card,
          channels: [{ name: 'peer', transport: 'http', bind, request }],
        });
        if (card === NUMBER) await readers.answer(name, { note: `<a> & "${QUOTE}"` });
        const told = await eventually(async () => (await variablesOf(id)).told);
        assert.deepEqual(told, { pan: { withheld: 'card' }, state: 'fine' });
      });

  test('shows the answer to a request that leaves out the input with the secret', async (t) => {
    const answer = { id: '1234567890123456' };
    const server = createServer((_, response) =>
      response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(answer)),
    );
    const bind = `http://127.0.0.1:${await listen(t, server)}/`;
    const request = { method: 'GET', query: { q: '=order.id' } };
    const { id } = await begin(
      () => [{ call: 'peer', input: { card: '=card', order: '=order' }, output: 'told' }],
      {
        channels: [{ name: 'peer', transport: 'http', bind, request }],
      },
    );
    assert.deepEqual(await eventually(async () => (await variablesOf(id)).told), answer);
  });

  test('keeps no new transient secret that a later call gets in a computed input', async () => {
    const steps = (call) => [
      charge(call),
      { set: { card: '=answer.next' } },
      tell(call, '=replace(card, " ", "")'),
    ];
    const { name, id } = await begin(steps, { declared: { answer: { transient: true } } });
    await readers.answer(name, { next: '5555 4444 3333 2222' });
    assert.doesNotMatch(await stored(id), /5555 ?4444/);
  });

  test('hides a short secret that a later call takes out of a word', async () => {
    const { name, id } = await begin((call) => [charge(call), tell(call)], { card: '7391' });
    await readers.answer(name, { note: 'PIN7391x' });
    await readers.answer(name, { pin: '7391', ref: 'A73910' });
    assert.deepEqual((await variablesOf(id)).told, { pin: { withheld: 'card' }, ref: 'A73910' });
  });

  test('hides no word of a text that is not passed on, and none that other data already shows', async () => {
    const options = { card: 'qzsecret', given: { buyer: { customer: 'Ann' } } };
    for (const [text, notified] of [
      ['=order.id', 'notified'],
      ['=answer.note', { withheld: 'card' }],
    ]) {
      const { name, id } = await begin((call) => [charge(call), tell(call, text)], options);
      await readers.answer(name, { note: 'customer notified' });
      await readers.answer(name, { a: 'notified' });
      const { buyer, told } = await variablesOf(id);
      assert.deepEqual([buyer, told], [{ customer: 'Ann' }, { a: notified }]);
    }
  });

  test('withholds all data if a text that is passed on has too many parts with the pattern', async () => {
    const { name, id } = await begin((call) => [charge(call), tell(call)]);
    const digits = Array.from({ length: 20_000 }, (_, index) => index).join('');
    await readers.answer(name, { note: `${digits}${NUMBER}7` });
    await readers.answer(name, { pan: NUMBER });
    assert.doesNotMatch(await readers.read(id), SECRET);
    assert.deepEqual((await variablesOf(id)).order, { withheld: 'card' });
  });

  test('shows other data if a text that is passed on only repeats a part', async () => {
    const { name, id } = await begin((call) => [charge(call), tell(call)]);
    await readers.answer(name, { note: `${'7'.repeat(100_000)}${NUMBER}7` });
    await readers.answer(name, { pan: NUMBER, state: 'fine' });
    assert.deepEqual((await variablesOf(id)).told, { pan: { withheld: 'card' }, state: 'fine' });
  });

  test('hides a secret that a later call takes out of a JSON text, where it is escaped', async () => {
    const card = 'hu"nter\\42x';
    const { name, id } = await begin((call) => [charge(call), tell(call)], { card });
    await readers.answer(name, { note: JSON.stringify({ password: card }) });
    await readers.answer(name, { password: card });
    assert.deepEqual((await variablesOf(id)).told, { password: { withheld: 'card' } });
  });
});
