/** A service quotes a transient secret that a channel or a template has put into its request. Each case has a package of its own. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { describe, test } from 'node:test';
import { eventually } from '../../support/eventually.ts';
import { listen } from '../../support/lines.ts';
import { cardFlows, charge } from './card-flows.ts';

const SPACED = '4929 7183 5526 0417';
const JOINED = SPACED.replaceAll(' ', '');
const PASSWORD = 'PÄ55 <w@rd>/+\'&"71]]>83%\\';
const FORM = 'application/x-www-form-urlencoded';

describe('a service that quotes a transient secret', () => {
  const { readers, begin, variablesOf, stored } = cardFlows();

  async function peerOf(t, request, status, answer) {
    const server = createServer((_, response) =>
      response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(answer)),
    );
    return [
      { name: 'peer', transport: 'http', bind: `http://127.0.0.1:${await listen(t, server)}/`, request },
    ];
  }

  async function readFailed(id) {
    await eventually(async () => (await readers.get(`/sutra/incidents?instanceId=${id}`)).incidents[0]);
    return readers.read(id);
  }

  const placesOf = (value) => ({
    'a header': { headers: { 'X-Card': `=${value}` }, body: '={a: 1}' },
    'a header of a GET': { method: 'GET', headers: { 'X-Card': `=${value}` } },
    'a query': { query: { card: `=${value}` }, body: '={a: 1}' },
    'a body': { body: `={pan: ${value}}` },
    'a form': { 'content-type': FORM, body: `={pan: ${value}}` },
  });
  for (const input of ['card', 'pan'])
    for (const source of ['card', 'answer.echo'])
      for (const [value, quoted] of [
        [input, SPACED],
        [`replace(${input}, " ", "")`, JOINED],
      ])
        for (const [place, request] of Object.entries(placesOf(value)))
          test(`has it hidden in an error, if ${place} has ${value} from ${source}`, async (t) => {
            const channels = await peerOf(t, request, 400, { error: `bad card ${quoted} today` });
            const pay = { call: 'peer', input: { [input]: `=${source}` }, output: 'paid' };
            const isDirect = source === 'card';
            const { name, id } = await begin((call) => (isDirect ? [pay] : [charge(call), pay]), {
              card: SPACED,
              channels,
            });
            if (!isDirect) await readers.answer(name, { echo: SPACED });
            const read = await readFailed(id);
            assert.doesNotMatch(read, /4929 ?7183|5526 ?0417/);
            assert.match(read, / \[withheld\] today/);
          });

  for (const card of [SPACED, '492 971 835 526'])
    for (const input of ['pan', 'payload.pan'])
      for (const [place, request] of Object.entries(placesOf(`"Card" + replace(${input}, " ", "")`)))
        for (const status of [200, 400])
          test(`has ${card} hidden in a ${status}, if ${place} has a text with digits from ${input}`, async (t) => {
            const echo = card.replaceAll(' ', '');
            const channels = await peerOf(t, request, status, { echo, state: 'fine' });
            const pay = { call: 'peer', input: { pan: '=card' }, output: 'paid' };
            const { id } = await begin(() => [pay], { card, channels });
            if (status === 200) await eventually(async () => (await variablesOf(id)).paid);
            const read = await (status === 200 ? readers.read(id) : readFailed(id));
            assert.doesNotMatch(read, /49297183/);
            assert.match(read, /fine/);
          });

  test('has it withheld from an answer, if a body computes from its input beside one with a sensitive name', async (t) => {
    const request = { body: '={pin: pin, pan: "Card" + replace(pan, " ", ""), ref: replace(ref, "-", "/")}' };
    const channels = await peerOf(t, request, 200, { echo: JOINED, ref: 'ORD/2027/0042' });
    const pay = { call: 'peer', input: { pin: '=pin', pan: '=card', ref: '=order.id' }, output: 'paid' };
    const options = { card: SPACED, declared: { pin: { sensitive: true } }, given: { pin: 'opal-77' } };
    const { id } = await begin(() => [pay], { ...options, channels });
    const paid = await eventually(async () => (await variablesOf(id)).paid);
    assert.deepEqual(paid, { echo: { withheld: 'card' }, ref: 'ORD/2027/0042' });
  });

  test('has a short one hidden in an error, if a header has it', async (t) => {
    const channels = await peerOf(t, placesOf('code')['a header'], 400, { error: 'bad code 739 today' });
    const { id } = await begin(() => [{ call: 'peer', input: { code: '=card' }, output: 'paid' }], {
      card: '739',
      channels,
    });
    assert.match(await readFailed(id), /bad code \[withheld\] today/);
  });

  test('has an error shown whole that quotes only an ordinary header', async (t) => {
    const request = { headers: { 'X-Order': '=ref', 'X-Kind': 'purchase' }, body: '={pan: pan}' };
    const error = 'no purchase for BASKET-20270042';
    const channels = await peerOf(t, request, 400, { error });
    const pay = { call: 'peer', input: { pan: '=card', ref: '=basket' }, output: 'paid' };
    const { id } = await begin(() => [pay], { card: SPACED, given: { basket: 'BASKET-20270042' }, channels });
    assert.match(await readFailed(id), new RegExp(error));
  });

  /** Renders the templates in turn, each into `doc` and its number, and returns what a view shows of the answer to the last. */
  async function answerAfter(t, templates, answer, { isWorker = false, ...options }) {
    const channels = await peerOf(t, { 'content-type': 'text/plain', body: '=doc' }, 200, answer);
    const steps = (call) => [
      ...templates.map(([format], index) => ({ render: `r${index}.${format}`, output: `doc${index}` })),
      { call: isWorker ? call : 'peer', input: { doc: `=doc${templates.length - 1}` }, output: 'paid' },
    ];
    const files = Object.fromEntries(
      templates.map(([format, text], index) => [`templates/r${index}.${format}`, text]),
    );
    const { name, id } = await begin(steps, { channels, files, ...options });
    if (isWorker) await readers.answer(name, answer);
    return eventually(async () => (await variablesOf(id)).paid);
  }

  const XML = ['xml.hbs', '<pay><pw>{{card}}</pw></pay>'];
  for (const [way, templates] of Object.entries({
    XML: [XML],
    CDATA: [['xml.hbs', '<pw><![CDATA[{{card}}]]></pw>']],
    CSV: [['csv.hbs', 'pw\n{{card}}\n']],
    'a URL': [['txt.hbs', 'pw={{escapeUrl card}}']],
    JSON: [['txt.hbs', 'pw: "{{escapeJson card}}"']],
    'a URL of XML': [['txt.hbs', 'pw={{escapeUrl (escapeXml card)}}']],
    'XML in XML': [XML, ['xml.hbs', '<outer>{{doc0}}</outer>']],
    'XML in JSON in a URL': [XML, ['txt.hbs', '"{{escapeJson doc0}}"'], ['txt.hbs', 'q={{escapeUrl doc1}}']],
  }))
    for (const isWorker of [false, true])
      test(`has it withheld from an answer, if it was escaped as ${way} for ${isWorker ? 'a worker' : 'HTTP'}`, async (t) => {
        const answer = { echo: PASSWORD, state: 'fine' };
        const paid = await answerAfter(t, templates, answer, { card: PASSWORD, isWorker });
        assert.deepEqual(paid, { echo: { withheld: 'card' }, state: 'fine' });
      });

  for (const [template, echo] of [
    ['{{replace card " " ""}}', JOINED],
    ['{{substring card 5 14}}', '7183 5526'],
    ['{{substring (replace card " " "") 4 16}}', JOINED.slice(4)],
    ['{{#with card}}{{replace this " " ""}}{{/with}}', JOINED],
    ['{{#let (coalesce card "") as |pan|}}{{replace pan " " ""}}{{/let}}', JOINED],
    ['{{replace (lookup vars "card") " " ""}}', JOINED],
  ])
    for (const transient of [true, false])
      test(`has the result of ${template} withheld from an answer, and no other helper's (transient: ${transient})`, async (t) => {
        const text = `<pay><pan>${template}</pan><ref>{{replace order.id "-" "/"}}</ref></pay>`;
        const options = { card: SPACED, declared: { card: { sensitive: true, transient } } };
        const paid = await answerAfter(t, [['xml.hbs', text]], { echo, ref: 'ORD/2027/0042' }, options);
        assert.deepEqual([Object.keys(paid.echo), paid.ref], [['withheld'], 'ORD/2027/0042']);
      });

  for (const [card, template] of [
    ['ΚΩΔΙΚΟΣx71', ['txt.hbs', '{{escapeUrl card}}']],
    ['pw&amp;71]]>x', ['xml.hbs', '<pw><![CDATA[{{card}}]]></pw>']],
  ])
    test(`has ${card} withheld from an answer to ${template[1]}`, async (t) => {
      assert.deepEqual(await answerAfter(t, [template], { echo: card }, { card }), {
        echo: { withheld: 'card' },
      });
    });

  test('has it withheld from an answer, if a helper has changed a longer text with it', async (t) => {
    const templates = [
      ['txt.hbs', 'p={{card}};ref={{order.id}}'],
      ['txt.hbs', '{{replace doc0 " " ""}}'],
    ];
    const paid = await answerAfter(t, templates, { echo: JOINED, ref: 'ORD-2027-0042' }, { card: SPACED });
    assert.deepEqual([Object.keys(paid.echo), paid.ref], [['withheld'], 'ORD-2027-0042']);
  });

  for (const transient of [true, false]) {
    const declared = { card: { sensitive: true, transient } };

    test(`has it withheld from an answer, if a channel cuts a computed input (transient: ${transient})`, async (t) => {
      const request = { body: '={bin: substring(pan, 1, 12)}' };
      const channels = await peerOf(t, request, 200, { echo: JOINED.slice(0, 12), state: 'fine' });
      const pay = { call: 'peer', input: { pan: '=replace(card, " ", "")' }, output: 'paid' };
      const { id } = await begin(() => [pay], { card: SPACED, declared, channels });
      const paid = await eventually(async () => (await variablesOf(id)).paid);
      assert.deepEqual(paid, { echo: { withheld: 'card' }, state: 'fine' });
    });

    for (const input of ['pay', 'payload.pay'])
      test(`has a number withheld that a channel calculates from ${input} (transient: ${transient})`, async (t) => {
        const request = { body: `={cents: ${input} * 100, fee: fee * 2}` };
        const channels = await peerOf(t, request, 200, { echo: 8_431_700, fee: 500 });
        const pay = { call: 'peer', input: { pay: '=card', fee: '=order.amount' }, output: 'paid' };
        const { id } = await begin(() => [pay], { card: 84_317, declared, channels });
        await eventually(async () => (await variablesOf(id)).paid);
        assert.doesNotMatch(await readers.read(id), /84317/);
        assert.equal((await variablesOf(id)).paid.fee, 500);
      });

    for (const [card, template, echo] of [
      [SPACED, '{{card}}', SPACED],
      [PASSWORD, '{{card}}', PASSWORD],
      [SPACED, '{{replace card " " ""}}', JOINED],
    ])
      test(`has ${echo} withheld, if ${template} is sent two turns later (transient: ${transient})`, async () => {
        const steps = (call) => [
          { render: 'r.xml.hbs', output: 'doc' },
          ...['one', 'two'].map((id) => ({ id, call, input: { a: 1 } })),
          { call, input: { doc: '=doc' }, output: 'paid' },
        ];
        const files = { 'templates/r.xml.hbs': `<pay><pan>${template}</pan><id>{{order.id}}</id></pay>` };
        const { name, id } = await begin(steps, { card, declared, files });
        for (const answer of [{}, {}, { echo, ref: 'ORD-2027-0042' }]) await readers.answer(name, answer);
        const paid = await eventually(async () => (await variablesOf(id)).paid);
        assert.deepEqual(paid, { echo: { withheld: 'card' }, ref: 'ORD-2027-0042' });
      });
  }

  for (const step of [
    { render: 'r.txt.hbs', output: 'doc' },
    { set: { doc: '=replace(string(basket), "-", "/")' } },
    { set: { doc: '=replace(string(basket), " ", "")' } },
  ])
    test(`does not have it stored after ${JSON.stringify(step)}, whose result is transient and not sent`, async () => {
      const transient = { transient: true };
      const { id } = await begin((call) => [step, { call, input: { a: 1 } }], {
        declared: { basket: transient, doc: transient, responseBody: transient },
        given: { basket: { card: SPACED, id: 'B-1' } },
        files: { 'templates/r.txt.hbs': '{{json basket}} {{replace order.id "-" "/"}}' },
      });
      assert.doesNotMatch(await stored(id), /4929 ?7183/);
    });

  test('has a rendered text shown whose own words are a part of it by chance', async () => {
    const files = {
      'templates/r.txt.hbs': '{{#if answer.echo}}paid on 0417{{/if}} {{replace order.id "-" "/"}}',
    };
    const steps = (call) => [charge(call), { render: 'r.txt.hbs', output: 'doc' }];
    const { name, id } = await begin(steps, { card: SPACED, files });
    await readers.answer(name, { echo: SPACED });
    assert.equal(await eventually(async () => (await variablesOf(id)).doc), 'paid on 0417 ORD/2027/0042');
  });

  for (const [set, doc] of [
    [[{ tmp: '=substring(string(basket), 1, 22)' }, { doc: '=pin + ";" + tmp' }], '=doc'],
    [[{ held: '={pin: "k;" + substring(string(basket), 1, 22)}' }], '=held.pin'],
  ])
    test(`has a cut withheld that ${JSON.stringify(doc)} has kept for a later call`, async () => {
      const steps = (call) => [
        ...set.map((each) => ({ set: each })),
        { id: 'one', call, input: { a: 1 } },
        { call, input: { doc }, output: 'paid' },
      ];
      const { name, id } = await begin(steps, {
        declared: { pin: { sensitive: true }, tmp: { transient: true } },
        given: { basket: { card: SPACED }, pin: 'opal-77' },
      });
      for (const answer of [{}, { echo: '{card: "4929 7183 5526' }]) await readers.answer(name, answer);
      await eventually(async () => (await variablesOf(id)).paid);
      assert.doesNotMatch(await readers.read(id), /4929 7183/);
    });

  test("has a helper's result withheld that a loop's run renders and sends later", async () => {
    const run = (call) => [
      { render: 'r.txt.hbs', output: 'doc' },
      { id: 'one', call, input: { a: 1 } },
      { call, input: { doc: '=doc' }, output: 'paid' },
    ];
    const { name, id } = await begin(
      (call) => [{ 'for-each': 'x', in: '=[1]', collect: { all: 'paid' }, steps: run(call) }],
      {
        card: SPACED,
        declared: { card: { sensitive: true } },
        files: { 'templates/r.txt.hbs': 'p={{replace card " " ""}};' },
      },
    );
    for (const answer of [{}, { echo: JOINED, state: 'fine' }]) await readers.answer(name, answer);
    const all = await eventually(async () => (await variablesOf(id)).all);
    assert.deepEqual(all, [{ echo: { withheld: 'card' }, state: 'fine' }]);
  });

  test('has ordinary data shown while a sensitive text grows', async () => {
    const append = { set: { notes: `=notes + "${'.'.repeat(64)}" + string(i)`, i: '=i + 1' } };
    const { id } = await begin(() => [
      { set: { notes: '="card " + card', i: 0 } },
      { repeat: { until: '=i >= 200', 'at-most': 400 }, steps: [append] },
    ]);
    const variables = await eventually(async () => (await variablesOf(id)).i === 200 && variablesOf(id));
    assert.equal(variables.order.id, 'ORD-2027-0042');
  });

  test('has a result shown that is computed from an open variable', async () => {
    const steps = (call) => [
      { set: { age: '=card - 80000' } },
      { set: { next: '=age + 1' } },
      { call, input: { next: '=next' }, output: 'paid' },
    ];
    const { name, id } = await begin(steps, { card: 84_317, declared: { age: { sensitive: false } } });
    await readers.answer(name, { echo: 4318 });
    assert.deepEqual(await eventually(async () => (await variablesOf(id)).paid), { echo: 4318 });
  });

  test('has ordinary words shown that a helper has joined beside it', async (t) => {
    const templates = [
      ['txt.hbs', 'p={{card}};n={{name}}'],
      ['txt.hbs', '{{replace doc0 " " ""}}'],
    ];
    const answer = { name: 'AcmeTrading', state: 'Transferred' };
    const options = { card: SPACED, given: { name: 'Acme Trading' } };
    assert.deepEqual(await answerAfter(t, templates, answer, options), answer);
  });

  for (const value of ['answer.echo', 'substring answer.echo 0 14', 'escapeUrl cut'])
    test(`has a text withheld in which {{${value}}} has escaped it`, async () => {
      const card = 'Pa55&word<71>83&xyz';
      const files = {
        'templates/r.xml.hbs': `<a>{{${value}}}</a>`,
        'templates/plain.xml.hbs': '<a>{{name}}</a>',
      };
      const steps = (call) => [
        charge(call),
        ...(value.endsWith('cut') ? [{ set: { cut: '=substring(answer.echo, 1, 14)' } }] : []),
        { render: 'r.xml.hbs', output: 'doc' },
        { render: 'plain.xml.hbs', output: 'plain' },
      ];
      const { name, id } = await begin(steps, { card, files, given: { name: 'A & B' } });
      await readers.answer(name, { echo: card });
      assert.equal(await eventually(async () => (await variablesOf(id)).plain), '<a>A &amp; B</a>');
      assert.doesNotMatch(await readers.read(id), /Pa55/);
    });

  test('has no part of it shown that a template cuts from an answer', async () => {
    const files = {
      'templates/cut.txt.hbs': 'from {{substring answer.echo 0 14}}',
      'templates/plain.txt.hbs': 'from {{substring order.id 0 3}}',
    };
    const renders = ['cut', 'plain'].map((output) => ({ render: `${output}.txt.hbs`, output }));
    const { name, id } = await begin((call) => [charge(call), ...renders], { card: SPACED, files });
    await readers.answer(name, { echo: SPACED });
    assert.equal(await eventually(async () => (await variablesOf(id)).plain), 'from ORD');
    assert.doesNotMatch(await readers.read(id), /4929 7183/);
  });
});
