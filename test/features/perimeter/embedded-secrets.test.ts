/** A flow writes a secret into a longer text, and a worker that gets this text quotes the secret alone. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { describe, test } from 'node:test';
import { eventually } from '../../support/eventually.ts';
import { cardFlows } from './card-flows.ts';

const NUMBER = '4929718355260418';
const CARD = { number: NUMBER, cvv: '739', month: 11, holder: 'Okafor' };
const PASSWORD = 'PÄ55 <w@rd>/+\'&"71]]>83%\\';
const ORDINARY = { ref: 'ORD-2027-0042', state: 'accepted-today' };
const IDLE = ['one', 'two'];

describe('a secret inside a longer text', () => {
  const { readers, begin, variablesOf, stored } = cardFlows();

  const idleCalls = (call, ids = IDLE) => ids.map((id) => ({ id, call, input: { a: 1 } }));
  const sendDoc = (call) => ({ call, input: { doc: '=doc' }, output: 'paid' });
  const render = { render: 'r.txt.hbs', output: 'doc' };

  /** Answers the idle calls with nothing and the last one with the answer, and returns what a view shows of that. */
  async function shownAnswer(stepsOf, idleCount, answer, options) {
    const { name, id } = await begin(stepsOf, options);
    for (const each of [...Array(idleCount).fill({}), answer]) await readers.answer(name, each);
    const paid = await eventually(async () => {
      const { paid: one, all } = await variablesOf(id);
      return one ?? all?.[0] ?? all;
    });
    return { id, paid };
  }

  test('is withheld if it was a key, which a later turn has joined to other characters', async () => {
    const stepsOf = (call) => [
      { set: { note: '=context put({}, card, "some text")' } },
      ...idleCalls(call, ['zero']),
      render,
      { set: { note: null } },
      ...idleCalls(call),
      sendDoc(call),
    ];
    const files = { 'templates/r.txt.hbs': '{{#each note}}K{{@key}}00{{/each}}' };
    const { paid } = await shownAnswer(stepsOf, 3, { echo: '4711' }, { card: '4711', files });
    assert.deepEqual(Object.keys(paid.echo), ['withheld']);
  });

  for (const transient of [true, false])
    for (const key of [NUMBER, 'ada@example.org', 'josé@übung.example'])
      test(`is withheld if it came as the key ${key} of a sensitive object, with transient: ${transient}`, async () => {
        const options = {
          card: { [key]: 5, addressLine1: 'Hauptstrasse' },
          declared: { card: { sensitive: true, transient } },
        };
        const stepsOf = (call) => [{ call, input: { all: '=card' }, output: 'paid' }];
        const { name, id } = await begin(stepsOf, options);
        if (transient) assert.ok(!(await stored(id)).includes(key));
        const task = await readers.complain(name, `no account ${key} here`);
        assert.match(await readers.read(id), /no account \[withheld\] here/);
        assert.ok(!(await readers.read(id)).includes(key));
        await readers.retry(task);
        await readers.answer(name, { echo: `blocked ${key}`, field: 'addressLine1' });
        assert.deepEqual((await variablesOf(id)).paid, { echo: { withheld: 'card' }, field: 'addressLine1' });
      });

  const WAYS = {
    'at once': [0, true, (call) => [render, sendDoc(call)]],
    'two turns later': [2, true, (call) => [render, ...idleCalls(call), sendDoc(call)]],
    'after the secret was cleared': [
      2,
      false,
      (call) => [
        render,
        ...idleCalls(call, ['one']),
        { set: { card: null } },
        ...idleCalls(call, ['two']),
        sendDoc(call),
      ],
    ],
    'as a part of another text': [
      2,
      true,
      (call) => [render, { set: { doc: '="v1;" + doc' } }, ...idleCalls(call), sendDoc(call)],
    ],
    'by a compensation step': [
      3,
      true,
      (call) => [
        render,
        { id: 'book', call, input: { a: 1 }, compensate: [sendDoc(call)] },
        { set: { doc: null, responseBody: null } },
        ...idleCalls(call),
        { compensate: 'all' },
      ],
    ],
    "later in a loop's run": [
      2,
      true,
      (call) => [
        {
          'for-each': 'x',
          in: '=[1]',
          collect: { all: 'paid' },
          steps: [render, ...idleCalls(call), sendDoc(call)],
        },
      ],
    ],
  };
  for (const [way, [idleCount, transient, stepsOf]] of Object.entries(WAYS))
    for (const [card, template, echo] of [
      ['4711', 'pin={{card}};', '4711'],
      ['4711', 'PIN{{card}}X', '4711'],
      ['739', 'code={{card}};', 'code 739 is wrong'],
      ['739', 'q={{escapeUrl (escapeUrl (json card))}}', '739'],
      [CARD, '{{card.number}};{{card.cvv}}', '739'],
      [CARD, '{{card.number}}{{card.cvv}}', '739'],
      [CARD, '{{json card}}', 'Okafor'],
      [CARD, 'month={{card.month}};', 'month 11 is over'],
      [NUMBER, 'bin={{substring card 0 6}};', '492971'],
      [NUMBER, 'B{{substring card 0 6}}00', '492971'],
      [NUMBER, 'end={{substring card 14 16}};', 'ends 18'],
      ['ΚΩΔΙΚΟΣΜΟΥΣ', '{{card}}X', 'ΚΩΔΙΚΟΣΜΟΥΣ'],
      ['17', 'age={{card}};', '17 years'],
      ['7', 'L={{card}}', 'level 7'],
      [true, 'ill={{card}};', 'it is true'],
    ] as const)
      test(`is withheld as ${echo}, if ${template} is sent ${way}`, async () => {
        const { paid } = await shownAnswer(
          stepsOf,
          idleCount,
          { echo, state: ORDINARY.state },
          {
            card,
            declared: { card: { sensitive: true, transient } },
            files: { 'templates/r.txt.hbs': template },
          },
        );
        assert.deepEqual([Object.keys(paid.echo), paid.state], [['withheld'], ORDINARY.state]);
      });

  for (const [card, template, echo] of [
    [NUMBER, 'card={{card}};', NUMBER],
    [CARD, '{{json card}}', '739'],
    [CARD, '{{card.number}}{{card.cvv}}', '739'],
    ['17', 'age{{card}}', '17 years'],
  ] as const)
    test(`is withheld as ${echo}, if a loop has collected ${template} for a later call`, async () => {
      const steps = (call) => [
        {
          'for-each': 'x',
          in: '=[1]',
          collect: { docs: 'doc' },
          steps: [render, ...idleCalls(call, ['one'])],
        },
        ...idleCalls(call, ['two']),
        { call, input: { docs: '=docs' }, output: 'paid' },
      ];
      const files = { 'templates/r.txt.hbs': template };
      const { name, id } = await begin(steps, { card, files });
      for (const answer of [{}, {}, { echo, ...ORDINARY }]) await readers.answer(name, answer);
      const paid = await eventually(async () => (await variablesOf(id)).paid);
      assert.deepEqual(paid, { echo: { withheld: 'card' }, ...ORDINARY });
    });

  for (const [card, echo] of [
    [CARD, '739'],
    ['17', '17 years'],
  ] as const)
    test(`is withheld as ${echo}, if the turn that sends its text also clears that`, async () => {
      const clear = { set: { doc: null, responseBody: null } };
      const steps = (call) => [
        render,
        ...idleCalls(call),
        { set: { sent: '=doc' } },
        clear,
        { call, input: { doc: '=sent' }, output: 'paid' },
      ];
      const files = { 'templates/r.txt.hbs': card === CARD ? '{{card.number}}{{card.cvv}}' : 'age{{card}}' };
      const { paid } = await shownAnswer(
        steps,
        2,
        { echo },
        { card, files, declared: { sent: { transient: true } } },
      );
      assert.deepEqual(paid, { echo: { withheld: 'card' } });
    });

  test("is withheld, if a loop's run has got it from a worker and has cleared it since", async () => {
    const steps = (call) => [
      { id: 'get', call, input: { a: 1 }, output: 'pin' },
      { set: { doc: '="pin=" + pin.value' } },
      ...idleCalls(call, ['one']),
      { set: { pin: null } },
      ...idleCalls(call, ['two']),
      sendDoc(call),
    ];
    const { name, id } = await begin(
      (call) => [{ 'for-each': 'x', in: '=[1]', collect: { all: 'paid' }, steps: steps(call) }],
      { declared: { pin: { sensitive: true, 'per-run': true } } },
    );
    for (const answer of [{ value: 'opal-7788' }, {}, {}, { echo: 'opal-7788' }])
      await readers.answer(name, answer);
    await eventually(async () => (await variablesOf(id)).all);
    assert.doesNotMatch(await readers.read(id), /opal/);
  });

  for (const [card, template, echo] of [
    [CARD, '{{v.number}}{{v.cvv}}', '739'],
    [NUMBER, 'B{{substring v 0 6}}00', '492971'],
    ['17', 'age={{v}};', '17 years'],
  ] as const)
    test(`is withheld as ${echo}, if ${template} reads it as an input`, async () => {
      const steps = (call) => [{ ...render, input: { v: '=card' } }, ...idleCalls(call), sendDoc(call)];
      const { paid } = await shownAnswer(
        steps,
        2,
        { echo },
        { card, files: { 'templates/r.txt.hbs': template } },
      );
      assert.deepEqual(Object.keys(paid.echo), ['withheld']);
    });

  for (const idleCount of [0, 2])
    test(`is hidden in an error after ${idleCount} turns, if a record has joined it to other digits`, async () => {
      const steps = (call) => [render, ...idleCalls(call, IDLE.slice(0, idleCount)), sendDoc(call)];
      const files = { 'templates/r.txt.hbs': '{{card.number}}{{card.cvv}}' };
      const { name, id } = await begin(steps, { card: CARD, files });
      for (let count = 0; count < idleCount; count += 1) await readers.answer(name);
      await readers.complain(name, 'bad 739 today');
      const read = await readers.read(id);
      assert.doesNotMatch(read, /bad 739/);
      assert.match(read, /bad \[withheld\] today/);
    });

  for (const [template, echo] of [
    ['{{got.number}}{{got.cvv}}', '739'],
    ['month={{got.month}};', 'month 11 is over'],
  ])
    test(`is withheld as ${echo}, if a run has got it, and has ended after it has rendered ${template}`, async () => {
      const run = (call) => [
        { id: 'get', call, input: { a: 1 }, output: 'got' },
        render,
        ...idleCalls(call, ['one']),
      ];
      const steps = (call) => [
        { 'for-each': 'x', in: '=[1]', collect: { docs: 'doc' }, steps: run(call) },
        ...idleCalls(call, ['two']),
        { call, input: { docs: '=docs' }, output: 'paid' },
      ];
      const { name, id } = await begin(steps, {
        declared: { got: { sensitive: true, 'per-run': true } },
        files: { 'templates/r.txt.hbs': template },
      });
      for (const answer of [CARD, {}, {}, { echo }]) await readers.answer(name, answer);
      assert.deepEqual(Object.keys((await eventually(async () => (await variablesOf(id)).paid)).echo), [
        'withheld',
      ]);
    });

  test('is withheld by its pattern, if a loop has collected texts with more secrets than are kept', async () => {
    const steps = (call) => [
      {
        'for-each': 'x',
        in: '=card',
        collect: { docs: 'doc' },
        steps: [
          render,
          { choose: [{ when: '=x = card[1]', steps: idleCalls(call, ['run']) }, { else: [] }] },
        ],
      },
      ...idleCalls(call),
      { call, input: { docs: '=docs' }, output: 'paid' },
    ];
    const card = Array.from({ length: 1_100 }, (_, index) => `DE ${89_370_400 + index}`);
    const files = { 'templates/r.txt.hbs': 'iban={{escapeUrl x}};' };
    const { id, paid } = await shownAnswer(steps, 3, { echo: card[1_050], ...ORDINARY }, { card, files });
    assert.deepEqual([Object.keys(paid.echo), paid.ref], [['withheld'], ORDINARY.ref]);
    assert.doesNotMatch(await stored(id), /de 8937/);
  });

  test('leaves ordinary data shown after a loop that has sent it and has collected other sensitive texts', async () => {
    const run = (call) => [{ call, input: { card: '=card' }, output: 'token' }];
    const steps = (call) => [
      { 'for-each': 'x', in: '=[1]', collect: { tokens: 'token' }, steps: run(call) },
      ...idleCalls(call),
      { id: 'last', call, input: { a: 1 }, output: 'paid' },
    ];
    const { name, id } = await begin(steps, {
      card: CARD,
      declared: { token: { sensitive: true, 'per-run': true } },
    });
    for (const answer of [{ text: 'tok_9f8e; amount 250 booked' }, {}, {}, { amount: 250 }])
      await readers.answer(name, answer);
    assert.deepEqual(await eventually(async () => (await variablesOf(id)).paid), { amount: 250 });
  });

  for (const [template, unwritten] of [
    ['u={{card.user}};q={{escapeUrl (escapeUrl (escapeUrl (escapeUrl link)))}}', /#!\$|summer#/],
    ['pan={{card.number}}{{#if card.cvv}};checked{{/if}}', /"971\\?"/],
  ] as const)
    test(`is not stored, if ${template} does not write it`, async () => {
      const card = { number: NUMBER, cvv: '971', user: 'alexander', pw: '#!$*?^@~+', old: 'Summer#2027!' };
      const files = { 'templates/r.txt.hbs': template };
      const { id } = await begin((call) => [render, ...idleCalls(call)], {
        card,
        files,
        given: { link: 'summer sale 2027' },
      });
      assert.doesNotMatch(await stored(id), unwritten);
    });

  const book = (call) => ({
    id: 'book',
    call,
    input: { a: 1 },
    compensate: [{ id: 'undo', call, input: { card: '=card' } }],
  });
  for (const [card, template] of [
    [NUMBER, 'p={{card}};'],
    [PASSWORD, 'p={{escapeUrl card}};'],
    ['4711', 'X{{card}}00'],
  ])
    test(`is withheld from an answer to ${template}, if a compensation step has it alone too`, async () => {
      const steps = (call) => [
        render,
        book(call),
        { set: { card: null } },
        ...idleCalls(call),
        sendDoc(call),
      ];
      const options = {
        card,
        declared: { card: { sensitive: true } },
        files: { 'templates/r.txt.hbs': template },
      };
      assert.deepEqual((await shownAnswer(steps, 3, { echo: card }, options)).paid, {
        echo: { withheld: 'card' },
      });
    });

  test('is withheld, if the loop that writes it into a text keeps it as an item', async () => {
    const card = [NUMBER, '5105105105105100'];
    const steps = (call) => [
      { set: { doc: '=string join(card, ";")' } },
      { 'for-each': 'x', in: '=card', 'one-by-one': true, steps: idleCalls(call, ['one']) },
      ...idleCalls(call, ['two']),
      sendDoc(call),
    ];
    const { paid } = await shownAnswer(steps, 3, { echoes: card }, { card });
    assert.deepEqual(paid.echoes.flatMap(Object.keys), ['withheld', 'withheld']);
  });

  for (const [way, first, second] of [
    ['the same turn', { doc: '="PIN" + card + "X"' }, { other: 1 }],
    ['a later turn', { other: 1 }, { doc: '=note + "00"' }],
  ] as const)
    test(`is withheld, if ${way} has joined it and the text that has it as a word has gone`, async () => {
      const steps = (call) => [
        { set: { note: '="pin=" + card', ...first } },
        ...idleCalls(call, ['a']),
        { set: second },
        ...idleCalls(call, ['b']),
        { set: { note: null } },
        ...idleCalls(call),
        sendDoc(call),
      ];
      assert.deepEqual((await shownAnswer(steps, 4, { echo: '4711' }, { card: '4711' })).paid, {
        echo: { withheld: 'card' },
      });
    });

  for (const doc of ['={q: "p" + card}', '=context put({}, "k" + card, 1)'])
    test(`is withheld, if the turn that sends ${doc} also clears that`, async () => {
      const steps = (call) => [
        { set: { doc } },
        ...idleCalls(call),
        { set: { sent: '=doc' } },
        { set: { doc: null } },
        { call, input: { doc: '=sent' }, output: 'paid' },
      ];
      const options = { card: '4711', declared: { sent: { transient: true } } };
      assert.deepEqual((await shownAnswer(steps, 2, { echo: '4711' }, options)).paid, {
        echo: { withheld: 'card' },
      });
    });

  test("leaves ordinary words shown, if a stored name has the card's holder", async () => {
    const answer = { state: 'booked', note: 'thanks a lot' };
    const options = {
      card: CARD,
      declared: { billing: { sensitive: true } },
      given: { billing: { name: 'Ada Okafor' } },
    };
    const steps = (call) => [{ call, input: { a: 1 }, output: 'paid' }];
    assert.deepEqual((await shownAnswer(steps, 0, answer, options)).paid, answer);
  });

  for (const [card, key, echo, withheld = 'card'] of [
    [NUMBER, 'card', NUMBER, 'doc'],
    [NUMBER, 'substring(card, 1, 6)', '492971', 'doc'],
    [NUMBER, '"b" + substring(card, 1, 6)', '492971'],
    ['4711', '"k" + card', '4711'],
  ])
    test(`is withheld, if it is in the key ${key} of a hidden object`, async () => {
      const steps = (call) => [
        { set: { doc: `=context put({}, ${key}, null)` } },
        ...idleCalls(call),
        sendDoc(call),
      ];
      assert.deepEqual((await shownAnswer(steps, 2, { echo }, { card })).paid, {
        echo: { withheld },
      });
    });

  test('goes with its text, although a stored token has its digits and the same turn makes a call', async () => {
    const steps = (call) => [
      render,
      { call, input: { a: 1 }, output: 'token' },
      { set: { doc: null, responseBody: null } },
      ...idleCalls(call),
    ];
    const options = {
      card: CARD,
      declared: { token: { sensitive: true } },
      files: { 'templates/r.txt.hbs': '{{json card}}' },
    };
    const { name, id } = await begin(steps, options);
    await readers.answer(name, { id: 'tok_9f8e17391c' });
    await readers.engine.fetchTask(name);
    assert.doesNotMatch(await stored(id), /"739\\?"|4929718|okafor/);
  });

  test('is not stored, if an unrelated sensitive text has it as a word', async () => {
    const options = {
      card: CARD,
      declared: { address: { sensitive: true } },
      given: { address: '739 Main Street' },
    };
    const { id } = await begin((call) => idleCalls(call), options);
    assert.doesNotMatch(await stored(id), /"739\\?"/);
  });

  test('leaves ordinary data shown, if a loop keeps more long secrets for compensation than the list can take', async () => {
    const run = (call) => [
      { id: 'login', call, input: { a: 1 }, output: 'login' },
      { set: { auth: '="Bearer " + login.token' } },
      { id: 'book', call, input: { a: 1 }, compensate: [{ id: 'undo', call, input: { auth: '=auth' } }] },
    ];
    const tokenOf = (index) =>
      createHash('shake256', { outputLength: 6_000 }).update(`${index}`).digest('base64url');
    const runs = Array.from({ length: 40 }, (_, index) => index);
    const { name, id } = await begin(
      (call) => [{ 'for-each': 'x', in: '=runs', 'one-by-one': true, steps: run(call) }],
      {
        declared: { login: { sensitive: true, 'per-run': true }, auth: { 'per-run': true } },
        given: { runs },
      },
    );
    for (const index of runs)
      for (const answer of [{ token: tokenOf(index) }, {}]) await readers.answer(name, answer);
    assert.equal((await variablesOf(id)).order.id, ORDINARY.ref);
  });

  test('is neither stored nor hidden, if a stored text has its digits by chance', async () => {
    const steps = (call) => [
      { set: { sent: '=card.number + card.cvv', doc: '="pan " + card.number' } },
      ...idleCalls(call),
      sendDoc(call),
    ];
    const answer = { count: 971, note: '2 items' };
    const options = { card: { ...CARD, cvv: '971' }, declared: { sent: { transient: true } } };
    const { name, id } = await begin(steps, options);
    await readers.answer(name);
    assert.doesNotMatch(await stored(id), /"971\\?"/);
    for (const each of [{}, answer]) await readers.answer(name, each);
    assert.deepEqual(await eventually(async () => (await variablesOf(id)).paid), answer);
  });

  test('is forgotten with the text that has held it', async () => {
    const steps = (call) => [
      render,
      ...idleCalls(call, ['one']),
      { set: { doc: null, responseBody: null } },
      ...idleCalls(call, ['two']),
      { call, input: { a: 1 }, output: 'paid' },
    ];
    const answer = { count: 739, note: '2 items' };
    const files = { 'templates/r.txt.hbs': '{{json card}}' };
    const { id, paid } = await shownAnswer(steps, 2, answer, { card: CARD, files });
    assert.deepEqual(paid, answer);
    assert.doesNotMatch(await stored(id), /okafor/i);
  });

  test('is withheld, if an ordinary object had it and was read before it became a secret', async () => {
    const steps = (call) => [
      { set: { isLarge: '=basket.pay * 2 > 9' } },
      { set: { pin: '=given' } },
      { call, input: { yearly: '=basket.pay * 12' }, output: 'paid' },
    ];
    const options = {
      declared: { pin: { sensitive: true } },
      given: { basket: { pay: 84_317 }, given: 84_317 },
    };
    const { name, id } = await begin(steps, options);
    await readers.answer(name, { echo: 1_011_804 });
    assert.deepEqual(await eventually(async () => (await variablesOf(id)).paid), {
      echo: { withheld: 'pin' },
    });
  });

  const escaped = (value, helpers) => helpers.reduce((inner, helper) => `(${helper} ${inner})`, value);
  const MIXED = ['escapeXml', 'escapeJson', 'escapeUrl', 'escapeXml', 'escapeUrl', 'escapeJson'];
  for (const helpers of [MIXED, ...['escapeXml', 'escapeUrl'].map((helper) => Array(12).fill(helper))]) {
    const templateOf = (value) => `x={{${escaped(value, helpers).slice(1, -1)}}};`;

    for (const [way, [idleCount, transient, stepsOf]] of Object.entries(WAYS).slice(0, 3))
      for (const [card, value, echo] of [
        [PASSWORD, 'card', PASSWORD],
        ['ΚΩΔΙΚΟΣ ΜΟΥ', 'card', 'ΚΩΔΙΚΟΣ ΜΟΥ'],
        [PASSWORD, '(substring card 2 14)', PASSWORD.slice(2, 14)],
        ['739', '(json card)', '739'],
      ])
        test(`is withheld as ${echo}, if it is sent ${way} after ${helpers.join(' ')}`, async () => {
          const { paid } = await shownAnswer(
            stepsOf,
            idleCount,
            { echo, ...ORDINARY },
            {
              card,
              declared: { card: { sensitive: true, transient } },
              files: { 'templates/r.txt.hbs': templateOf(value) },
            },
          );
          assert.deepEqual(paid, { echo: { withheld: 'card' }, ...ORDINARY });
        });

    test(`withholds a text in which ${helpers.join(' ')} has escaped its quotation, and no other`, async () => {
      const steps = (call) => [
        { call, input: { card: '=card' }, output: 'answer' },
        render,
        { render: 'plain.txt.hbs', output: 'plain' },
      ];
      const files = {
        'templates/r.txt.hbs': templateOf('answer.echo'),
        'templates/plain.txt.hbs': templateOf('name'),
      };
      const { name, id } = await begin(steps, { card: PASSWORD, files, given: { name: 'A & B' } });
      await readers.answer(name, { echo: PASSWORD });
      const plain = await eventually(async () => (await variablesOf(id)).plain);
      assert.doesNotMatch(await readers.read(id), /x=P/);
      assert.match(plain, /^x=A.*B;$/);
    });

    test(`is not looked for in the answer to an ordinary text after ${helpers.join(' ')}`, async () => {
      const answer = { echo: 'AB12 <x@yz>' };
      const { paid } = await shownAnswer(WAYS['at once'][2], 0, answer, {
        card: 'PÄ55 <w@rd>',
        given: { name: 'A & B' },
        files: { 'templates/r.txt.hbs': templateOf('name') },
      });
      assert.deepEqual(paid, answer);
    });
  }

  for (const [what, more] of Object.entries({
    'escaped it again and again': [1, 2, 3, 4, 5].map((n) => ({
      id: `again${n}`,
      render: 'again.xml.hbs',
      output: 'doc',
    })),
    'cut its escaped form': [{ set: { doc: '=substring(doc, 1, 16)' } }],
  }))
    test(`withholds a text, if one turn has ${what}`, async () => {
      const steps = (call) => [
        { call, input: { card: '=card' }, output: 'answer' },
        { render: 'r.xml.hbs', output: 'doc' },
        ...more,
      ];
      const files = {
        'templates/r.xml.hbs': '<a>{{answer.echo}}</a>',
        ...(more.length > 1 && { 'templates/again.xml.hbs': '<a>{{doc}}</a>' }),
      };
      const card = 'Pa55&word<71>83&xyz';
      const { name, id } = await begin(steps, { card, files });
      await readers.answer(name, { echo: card });
      await eventually(async () => (await readers.get(`/sutra/user-tasks?instanceId=${id}`)).userTasks[0]);
      assert.doesNotMatch(await readers.read(id), /Pa55/);
    });
});
