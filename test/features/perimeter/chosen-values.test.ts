/** A flow chooses a value by a secret. Two instances that differ only in that secret must look the same to a reader. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { describe, test } from 'node:test';
import { decisionModel, inputData, literal } from '../../support/decisions.ts';
import { eventually } from '../../support/eventually.ts';
import { listen } from '../../support/lines.ts';
import { cardFlows } from './card-flows.ts';

const CARDS = [
  { number: '4929718355260418', limit: 84_317, kind: 'upper', at: 2, note: 'flagged' },
  { number: '4929718355260418', limit: 12_093, kind: 'lower', at: 1, note: null },
];
const GIVEN = {
  plans: ['basic', 'premium'],
  byKind: { lower: 'basic', upper: 'premium' },
  bands: [
    { min: 50_000, name: 'premium' },
    { min: 0, name: 'basic' },
  ],
};
const ORDINARY = { ref: 'ORD-2027-0042', state: 'went through' };
const WITHHELD = { withheld: 'card' };
const BIG = 'card.limit > 50000';
const PLANS = ['premium', 'basic'];
const IF = `if ${BIG} then "premium" else "basic"`;

/** Pairs each expression with what it gives for the two cards. */
const CHOICES = [
  [IF, PLANS],
  [`if ${BIG} then "H" else "L"`, ['H', 'L']],
  [`if ${BIG} then 4950 else 9900`, [4950, 9900]],
  [`if ${BIG} then plans[2] else plans[1]`, PLANS],
  ['if card.note != null then "premium" else "basic"', PLANS],
  ['bands[min <= card.limit][1].name', PLANS],
  ['sort(bands, function(a, b) a.min > b.min)[min <= card.limit][1].name', PLANS],
  ['plans[card.at]', PLANS],
  ['get value(byKind, card.kind)', PLANS],
  ['get value(key: card.kind, m: {upper: "premium", lower: "basic"})', PLANS],
  [`{big: ${BIG}, plan: if big then "premium" else "basic"}.plan`, PLANS],
  ['(for each in [card] return bands[min <= each.limit][1].name)[1]', PLANS],
  [`(if ${BIG} then {pan: card.number, plan: "premium"} else {pan: card.number, plan: "basic"}).plan`, PLANS],
  [`if ${BIG} then "card" else "cash"`, ['card', 'cash']],
  [`if ${BIG} then 4950 else 0`, [4950, 0]],
  [`if ${BIG} then ">" else "<"`, ['>', '<']],
  [`{p: "premium", b: "basic", r: if ${BIG} then p else b}.r`, PLANS],
  [`(function(a, b) if ${BIG} then a else b)("premium", "basic")`, PLANS],
] as const;

describe('a value that a secret has chosen', () => {
  const { readers, begin, variablesOf, stored } = cardFlows();
  const KEPT = { card: { sensitive: true } };
  const pay = (call, v) => ({ call, input: { v: `=${v}` }, output: 'paid' });
  const idle = (call) => ({ call, id: 'idle', input: 'none' });
  const paidOf = (id) => eventually(async () => (await variablesOf(id)).paid);
  const start = (stepsOf, options = {}) =>
    begin(stepsOf, { card: CARDS[0], declared: KEPT, given: GIVEN, ...options });

  /** Answers the last call of an instance for each card, and returns the variables, which must look the same. */
  async function seenWithBoth(stepsOf, answerOf, options = {}) {
    const views = [];
    for (const [index, card] of CARDS.entries()) {
      const { name, id } = await start(stepsOf, { ...options, card });
      if (stepsOf(name).some((step) => step.id === 'idle')) await readers.answer(name, {});
      await readers.answer(name, { ...answerOf(index), ...ORDINARY });
      await paidOf(id);
      const { variables, hiddenVariables } = await readers.get(`/sutra/instances/${id}`);
      views.push({ variables, hiddenVariables });
    }
    assert.deepEqual(views[0], views[1]);
    return views[0].variables;
  }

  async function assertHidden(stepsOf, taken, options = {}) {
    const { paid } = await seenWithBoth(stepsOf, (index) => ({ echo: taken[index] }), options);
    assert.deepEqual({ ...paid, echo: Object.keys(paid.echo) }, { ...ORDINARY, echo: ['withheld'] });
    // An answer may have one of the values whatever the choice was.
    const fixed = { usual: taken[0], hint: `try ${taken[1]} next time` };
    assert.equal((await seenWithBoth(stepsOf, () => fixed, options)).paid.ref, ORDINARY.ref);
  }

  const files = { 'templates/v.txt.hbs': 'field={{v}};' };
  const PLACES = {
    'an input': (call, v) => [pay(call, v)],
    'a text in an input': (call, v) => [pay(call, `{all: ["tier=" + string(${v})]}`)],
    'a header': (call, v) => [{ call, input: 'none', headers: { 'x-v': `=${v}` }, output: 'paid' }],
    'a stored text': (call, v) => [{ set: { doc: `="tier=" + string(${v})` } }, idle(call), pay(call, 'doc')],
    'the input of a template': (call, v) => [
      { render: 'v.txt.hbs', input: { v: `=${v}` }, output: 'doc' },
      idle(call),
      pay(call, 'doc'),
    ],
  };
  for (const [at, [place, stepsOf]] of Object.entries(PLACES).entries())
    for (const [index, [v, taken]] of CHOICES.entries()) {
      // Each choice is tried in an input and in one other place. Numbers, which are hidden in two ways, are tried in all.
      if (at > 0 && index % 4 !== at - 1 && typeof taken[0] !== 'number') continue;
      const transient = (at + index) % 2 === 0;
      test(`is withheld if ${place} has ${v}, with transient: ${transient}`, async () => {
        const declared = { card: { sensitive: true, transient } };
        await assertHidden((call) => stepsOf(call, v), taken, {
          declared,
          files,
          isHeld: place.includes('template'),
        });
      });
    }

  for (const [template, taken = PLANS] of [
    ['{{#if (gt card.limit 50000)}}premium{{else}}basic{{/if}}'],
    ['tier={{#if big}}H{{else}}L{{/if}};', ['H', 'L']],
    ['{ {{#unless big}}"tier": "basic"{{else}}"tier": "premium"{{/unless}} }'],
    ['{{#if big}}<a tier="premium"/>{{else}}<tier>basic</tier>{{/if}}'],
    ['{{#if big}}Your plan: premium service.{{else}}Your plan: basic service.{{/if}}'],
    ['{{#with card}}{{#if note}}{{../byKind.upper}}{{else}}{{../byKind.lower}}{{/if}}{{/with}}'],
    ['{{#let (gt card.limit 50000) as |rich|}}{{#if rich}}premium{{else}}basic{{/if}}{{/let}}'],
    ['{{#each bands}}{{#if (lte min ../card.limit)}}{{name}};{{/if}}{{/each}}'],
    ['{{#if big}}premium:{{else}}basic:{{/if}}{{order.id}}'],
    ['tier={{lookup byKind card.kind}}'],
  ] as const)
    test(`is withheld if a template is ${template}`, async () => {
      const render = { render: 'v.txt.hbs', input: { big: `=${BIG}` }, output: 'doc' };
      await assertHidden((call) => [render, idle(call), pay(call, 'doc')], taken, {
        files: { 'templates/v.txt.hbs': `plan=${template}` },
      });
    });

  const TABLE = `<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" name="plans" namespace="x">
    <inputData id="limit" name="limit"><variable name="limit"/></inputData>
    <decision id="pick" name="pick"><informationRequirement><requiredInput href="#limit"/></informationRequirement>
      <decisionTable hitPolicy="FIRST"><input><inputExpression><text>limit</text></inputExpression></input><output/>
        <rule><inputEntry><text>&gt; 50000</text></inputEntry><outputEntry><text>"premium"</text></outputEntry></rule>
        <rule><inputEntry><text>-</text></inputEntry><outputEntry><text>"basic"</text></outputEntry></rule>
      </decisionTable></decision></definitions>`;
  for (const [what, step, options = {}] of [
    ...CHOICES.flatMap(([v, taken]) => (taken === PLANS ? [[v, { set: { plan: `=${v}` } }]] : [])),
    ['a value or null', { set: { plan: `=if ${BIG} then "premium" else "no"` } }],
    [
      'a value that an open variable has by chance',
      { set: { plan: `=${IF}` } },
      { declared: { ...KEPT, usual: { sensitive: false } }, given: { ...GIVEN, usual: 'basic' } },
    ],
    [
      'the output of a decision',
      { decide: 'pick', input: { limit: '=card.limit' }, output: 'plan' },
      { files: { 'rules/plans.dmn': TABLE } },
    ],
    [
      "the result of a decision's expression",
      { decide: 'pick', output: 'plan' },
      {
        files: {
          'rules/plans.dmn': decisionModel(
            inputData('card') + literal('pick', IF, { inputs: ['card'] }),
            'pick',
          ),
        },
      },
    ],
  ])
    test(`is hidden with the other options wherever they stand, if a variable holds ${what as string}`, async () => {
      for (const last of [[], [{ set: { plan: null } }]]) {
        const seen = await seenWithBoth(
          (call) => [step, pay(call, 'plan'), ...last],
          () => ({}),
          options,
        );
        assert.doesNotMatch(JSON.stringify(seen), /premium/);
        assert.deepEqual(seen.paid, ORDINARY);
      }
    });

  for (const place of ['an input', 'a stored text'])
    test(`is shown in other data until an answer repeats it, if ${place} has it`, async () => {
      const stepsOf = (call) => PLACES[place](call, IF);
      assert.deepEqual((await seenWithBoth(stepsOf, () => ({}))).plans, GIVEN.plans);
      const { plans } = await seenWithBoth(stepsOf, (index) => ({ echo: PLANS[index] }));
      assert.deepEqual(plans, [WITHHELD, WITHHELD]);
    });

  for (const [first, v] of [
    [{ echo: 'premium' }, 'first'],
    [{ note: 'it is premium' }, 'first.note'],
  ] as const)
    test(`stays hidden if the answer ${JSON.stringify(first)} is passed on`, async () => {
      const { name, id } = await start(
        (call) => [
          { ...pay(call, IF), id: 'one', output: 'first' },
          pay(call, v),
          { 'user-task': 'Check', title: '="Got " + string(first)' },
        ],
        { given: {} },
      );
      await readers.answer(name, first);
      await readers.answer(name, { again: 'premium', note: 'premium again' });
      await paidOf(id);
      assert.doesNotMatch(await readers.read(id), /premium/);
    });

  for (const [v, answers] of [
    [`if ${BIG} then order.amount * 0.9 else order.amount`, [{ echo: 225 }, { echo: 250 }]],
    ['min(card.limit, 20000)', [{ echo: 20_000 }, { echo: 12_093 }]],
    [IF, [{ echo: { premium: 3 } }, { echo: { basic: 3 } }]],
    [`if ${BIG} then "★★★★" else "★★★★★"`, [{ echo: '★★★★' }, { echo: '★★★★★' }]],
    [IF, [{ echo: 'E_PREMIUM_ONLY' }, { echo: 'E_BASIC_ONLY' }]],
  ] as const)
    test(`is withheld in ${JSON.stringify(answers)} if the input is ${v}`, async () => {
      for (const [index, card] of CARDS.entries()) {
        const { name, id } = await start((call) => [pay(call, v)], { card });
        await readers.answer(name, answers[index]);
        assert.deepEqual(Object.keys((await paidOf(id)).echo), ['withheld']);
      }
    });

  for (const place of ['an input', 'a stored text'])
    test(`is hidden in errors, with the values that were not taken, if ${place} has it`, async () => {
      const { name, id } = await start((call) => PLACES[place](call, IF), { given: {} });
      if (place !== 'an input') await readers.answer(name, {});
      await readers.complain(name, 'premium is refused, use basic');
      const views = await readers.read(id);
      assert.doesNotMatch(views, /premium|basic/);
      assert.match(views, /\[withheld\] is refused, use \[withheld\]/);
    });

  for (const error of [
    { errorCode: 'NO', errorMessage: 'premium' },
    { errorCode: 'NO', errorMessage: 'no premium today' },
    { errorCode: 'premium' },
  ])
    test(`is withheld where a handler stores the error ${JSON.stringify(error)}`, async () => {
      const steps = [{ set: { caught: true } }, { 'user-task': 'Check', title: '="Refused " + code' }];
      const handler = { 'code-variable': 'code', 'message-variable': 'why', steps };
      const { name, id } = await start((call) => [{ try: [pay(call, IF)], 'on-error': handler }], {
        given: {},
      });
      await readers.report(await readers.engine.fetchTask(name), 'bpmn-error', error);
      await eventually(async () => (await variablesOf(id)).caught);
      assert.doesNotMatch(await readers.read(id), /premium/);
    });

  for (const request of [
    { body: '={tier: if limit > 50000 then "premium" else "basic"}' },
    { query: { tier: '=if payload.limit > 50000 then "premium" else "basic"' } },
  ])
    for (const status of [200, 400])
      test(`is hidden in a status ${status} if the channel's request is ${JSON.stringify(request)}`, async (t) => {
        const body = JSON.stringify({ echo: 'premium', note: 'it was premium today' });
        const server = createServer((_, response) =>
          response.writeHead(status, { 'content-type': 'application/json' }).end(body),
        );
        const bind = `http://127.0.0.1:${await listen(t, server)}/`;
        const { id } = await start(
          () => [{ call: 'peer', input: { limit: '=card.limit' }, output: 'paid' }],
          {
            given: {},
            channels: [{ name: 'peer', transport: 'http', bind, request }],
          },
        );
        if (status === 200) await paidOf(id);
        else
          await eventually(async () => (await readers.get(`/sutra/incidents?instanceId=${id}`)).incidents[0]);
        assert.doesNotMatch(await readers.read(id), /premium/);
      });

  for (const [v, echo] of [
    ["tier=${card.limit > 50000 ? 'H' : 'L'}", 'H'],
    ["tier=${card.limit > 50000 ? 'premium' : 'basic'}", 'premium'],
    ['${plans[card.at - 1]}', 'premium'],
    ['${byKind.get(card.kind)}', 'premium'],
    ['${card.limit > 50000 ? byKind.upper : byKind.lower}', 'premium'],
  ])
    test(`is withheld if JUEL has chosen it in ${v}`, async () => {
      const name = `juel${Buffer.from(v).toString('hex').slice(-24)}`;
      await readers.engine.deploy({
        'package.yaml': `dialect: camunda7\nlabels: { tenant: main, module: ${name}, version: '1' }`,
        'bpmn/m.bpmn': `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:camunda="http://camunda.org/schema/1.0/bpmn" xmlns:q="urn:sutra:q:1.0" targetNamespace="x">
          <process id="${name}" isExecutable="true">
            <extensionElements><q:variables><q:variable name="card" sensitive="true"/></q:variables></extensionElements>
            <startEvent id="s"/><sequenceFlow id="a" sourceRef="s" targetRef="t"/>
            <serviceTask id="t" camunda:type="external" camunda:topic="${name}"><extensionElements><camunda:inputOutput>
              <camunda:inputParameter name="v">${v}</camunda:inputParameter>
            </camunda:inputOutput></extensionElements></serviceTask>
            <sequenceFlow id="b" sourceRef="t" targetRef="u"/><userTask id="u"/>
          </process></definitions>`,
      });
      const id = await readers.start(name, { card: CARDS[0], ...GIVEN });
      await readers.answer(name, { echo, ...ORDINARY });
      const seen = await variablesOf(id);
      assert.deepEqual([seen.echo, seen.ref], [undefined, ORDINARY.ref]);
    });

  test('is withheld if it is selected from a large table, whose other values are shown', async () => {
    const rows = Array.from({ length: 3_000 }, (_, n) => ({ key: n, name: `name-${n}-x` }));
    const { name, id } = await start((call) => [pay(call, 'rows[key = card.at][1].name')], {
      given: { rows },
    });
    await readers.answer(name, { echo: 'name-2-x', other: 'name-7-x' });
    assert.deepEqual(await paidOf(id), { echo: WITHHELD, other: 'name-7-x' });
    assert.deepEqual((await variablesOf(id)).rows.slice(3), rows.slice(3));
  });

  for (const [what, given, declared] of [
    ['too many', Array.from({ length: 400 }, (_, n) => `tok-${n}`), {}],
    ['transient', ['tok-1', 'tok-2'], { all: { transient: true } }],
  ] as const)
    test(`withholds each value of an answer if the options are ${what}`, async () => {
      const { name, id } = await start((call) => [pay(call, `if ${BIG} then all else null`)], {
        given: { all: given },
        declared: { ...KEPT, ...declared },
      });
      assert.doesNotMatch(await stored(id), /OPTION[^,]*tok/);
      await readers.answer(name, { echo: 'tok-2', note: 'got tok-2 today' });
      assert.doesNotMatch(JSON.stringify(await paidOf(id)), /tok-/);
      assert.equal((await variablesOf(id)).order.id, ORDINARY.ref);
      assert.ok(
        readers.engine.log.lines.some(
          (line) => line.includes('secret.options-unlisted') && line.includes(id),
        ),
      );
    });

  test('is withheld if the expression reads the secret by a text', async () => {
    const v = '"t=" + (if get value(box, ["card", "limit"]) > 50000 then "H" else "L")';
    const { name, id } = await start((call) => [pay(call, v)], {
      card: null,
      given: { box: { card: CARDS[0] } },
    });
    await readers.answer(name, { echo: 'H' });
    assert.deepEqual(Object.keys((await paidOf(id)).echo), ['withheld']);
  });

  test('gives a sentence the same name whether a tiny or a longer option was chosen', async () => {
    const taken = ['review', 'ok'];
    const { paid } = await seenWithBoth(
      (call) => [pay(call, `if ${BIG} then "review" else "ok"`)],
      (index) => ({ echo: taken[index], note: `is ${taken[index]} now` }),
    );
    assert.deepEqual(paid.note, WITHHELD);
  });

  test("hides a decision's tiny output whether or not it was taken", async () => {
    const { paid } = await seenWithBoth(
      (call) => [{ decide: 'pick', input: { limit: '=card.limit' }, output: 'plan' }, pay(call, 'plan')],
      () => ({ one: 'premium', other: 'no' }),
      { files: { 'rules/plans.dmn': TABLE.replace('"basic"', '"no"') } },
    );
    assert.doesNotMatch(JSON.stringify(paid), /premium|"no"/);
  });

  test('is hidden in the history if it is a key of an audited answer', async () => {
    const { name, id } = await start((call) => [{ ...pay(call, IF), audit: true }], { given: {} });
    await readers.answer(name, { prices: { premium: 300 } });
    await paidOf(id);
    assert.doesNotMatch(await readers.read(id), /premium/);
  });

  for (const [v, echo] of [
    [`if ${BIG} then street else "none"`, 'Mill Lane 7'],
    [`if ${BIG} then order.amount * 17 else 9900`, 4250],
  ] as const)
    test(`is withheld in a signal after a send of ${v}`, async () => {
      const stepsOf = (send) => [
        { send, body: `={v: ${v}}` },
        { set: { street: null } },
        { wait: { signal: send }, variable: 'paid' },
      ];
      const { name, id } = await start(stepsOf, { given: { street: 'Mill Lane 7' } });
      await readers.post(`/sutra/signals/${name}`, { echo });
      assert.deepEqual(await paidOf(id), { echo: WITHHELD });
    });

  const NAMED = `if ${BIG} then a else b`;
  const given = { a: 'premium', b: 'basic' };
  for (const [what, stepsOf, answerOf, options] of [
    [
      'the answer and one option are cleared',
      (call) => [{ ...pay(call, NAMED), output: 'first' }, { set: { a: null, first: null, paid: '={}' } }],
      (index) => ({ echo: PLANS[index] }),
      { given },
    ],
    [
      'each option is a variable',
      (call) => [{ set: { plan: `=${NAMED}` } }, pay(call, 'plan')],
      () => ({}),
      { given },
    ],
    [
      "other data has an option under the result's name",
      (call) => [{ set: { plan: `=${NAMED}` } }, pay(call, 'plan')],
      () => ({}),
      { given: { ...given, wish: { plan: 'basic' } }, declared: { ...KEPT, wish: { transient: true } } },
    ],
    [
      'a transient variable has one option too',
      (call) => [pay(call, NAMED)],
      (index) => ({ echo: PLANS[index] }),
      { given: { ...given, wish: 'basic' }, declared: { ...KEPT, wish: { transient: true } } },
    ],
    [
      'an answer always has the result of one calculation',
      (call) => [pay(call, `if ${BIG} then order.amount * 17 else order.amount * 31`)],
      () => ({ usual: 4250 }),
      { given: {} },
    ],
  ] as const)
    test(`cannot be told from a view if ${what}`, async () => {
      assert.doesNotMatch(
        JSON.stringify(await seenWithBoth(stepsOf, answerOf, options)),
        /premium|basic|4250/,
      );
    });

  test('lets a flow run whose other branch fails or is costly', async () => {
    for (const other of ['1 / 0', 'count(for i in 1..1000000000 return i)', 'upper case(nothing.here)']) {
      const { name, id } = await start((call) => [pay(call, `if ${BIG} then "premium" else ${other}`)]);
      await readers.answer(name, ORDINARY);
      assert.deepEqual(await paidOf(id), ORDINARY);
    }
  });

  test('hides only a calculated option beside a transient secret', async () => {
    const v = `if ${BIG} then order.amount * 2 else order.amount * 3`;
    const declared = { card: { sensitive: true, transient: true } };
    const { name, id } = await start((call) => [pay(call, v)], { declared });
    await readers.answer(name, { echo: 500, ...ORDINARY });
    assert.deepEqual(await paidOf(id), { echo: WITHHELD, ...ORDINARY });
  });

  const each = (list, v) => ({ 'for-each': 'x', in: `=${list}`, steps: [{ set: { y: `=${v}` } }] });
  const bins = Array.from({ length: 200 }, (_, n) => String(49_297_100 + n));
  for (const [what, steps, body = '=payload'] of [
    ['the items of a loop', [each('[token]', `if ${BIG} then x else "none"`)]],
    ['a stored copy', [{ set: { y: `=if ${BIG} then token else "none"` } }]],
    ['a calculation', [{ set: { y: `=if ${BIG} then otp * 1 else 4000` } }]],
    [
      'a variable that the turn clears',
      [{ set: { y: `=if ${BIG} then otp * 1 else 4000` } }, { set: { otp: null, y: null } }],
    ],
    ['a changed quotation', [each('[note]', `if ${BIG} then replace(x, " ", "") else "none"`)]],
    ['a row that matches it', [{ set: { y: '=bins[item = substring(card.number, 1, 8)][1]' } }]],
    ['all variables in a channel', [{ call: 'peer' }], `=if ${BIG} then payload else {}`],
    [
      'an input in a channel',
      [{ call: 'peer', input: { pan: '=substring(card.number, 2)', limit: '=card.limit' } }],
      '=if limit > 50000 then context put(payload, "review", "manual") else payload',
    ],
  ] as const)
    test(`keeps no transient value as an option from ${what}`, async (t) => {
      const server = createServer(() => undefined);
      const bind = `http://127.0.0.1:${await listen(t, server)}/`;
      const transient = { transient: true };
      const { id } = await start(() => [...steps], {
        given: { token: 'tok-sesame-77', otp: 583_920, note: `for ${CARDS[0].number}`, bins },
        declared: {
          card: { sensitive: true, ...transient },
          token: transient,
          otp: transient,
          note: transient,
        },
        channels: [{ name: 'peer', transport: 'http', bind, request: { body } }],
      });
      assert.doesNotMatch(await stored(id), /OPTION[^,]*(?:sesame|583920|9297183)/);
      t.after(() => server.closeAllConnections());
    });

  const ECHO = { echo: 'premium', note: 'basic is cheaper' };
  for (const [what, stepsOf, options = {}] of [
    [
      'a choice by ordinary data',
      (call) => [pay(call, `{pan: card.number, plan: plans[order.amount / 125]}`)],
    ],
    ['a test whether there is a secret', (call) => [pay(call, 'if card = null then "basic" else "premium"')]],
    [
      'a text with the name of a secret',
      (call) => [pay(call, 'if order.id = "card" then "basic" else "premium"')],
    ],
    [
      'what both branches have',
      (call) => [
        pay(call, `if ${BIG} then {plan: byKind.upper, to: "one"} else {plan: byKind.upper, to: "other"}`),
      ],
    ],
    [
      'the words of a sentence',
      (call) => [pay(call, `"Dear " + (if ${BIG} then "you are our premium customer" else "")`)],
    ],
    ['a choice that is only tested', (call) => [pay(call, `(${IF}) = "basic"`)]],
    ['a choice that is only counted', (call) => [pay(call, 'count(bands[min <= card.limit])')]],
    ['a request without a secret', (call) => [{ set: { doc: `="tier=" + (${IF})` } }, pay(call, 'order.id')]],
    [
      'a choice that is declared open',
      (call) => [{ set: { plan: `=${IF}` } }, pay(call, '[plan, card.number]')],
      { declared: { ...KEPT, plan: { sensitive: false } } },
    ],
    ['an open result', (call) => [pay(call, IF)], { declared: { ...KEPT, paid: { sensitive: false } } }],
    [
      'a block that writes the field which it tests',
      (call) => [{ render: 'v.txt.hbs', output: 'doc' }, pay(call, 'doc')],
      { files: { 'templates/v.txt.hbs': '{{#if card.note}}premium {{card.note}}{{/if}}' } },
    ],
  ] as const)
    test(`does not hide the answer to ${what}`, async () => {
      const { name, id } = await start(stepsOf, options);
      await readers.answer(name, ECHO);
      assert.deepEqual(await paidOf(id), ECHO);
    });
});
