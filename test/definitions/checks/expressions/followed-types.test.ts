/** Lint follows types through a process. Each row has one `«right|wrong»`: the right text gets no finding, and the wrong one does. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { packageTypes } from '../../../../cli/dev/package-types.ts';
import { prepareXsd } from '../../../../definitions/data/xsd/libxml.ts';
import { compilePackage } from '../../../../definitions/package/package.ts';
import { lintFiles } from '../../../../definitions/package/report/lint.ts';
import { STORING, typedPackage, WITH_XSD } from './typed-flow.ts';

const when = (condition) => ({ choose: [{ when: `=${condition}`, steps: ['end'] }] });
const assess = { call: 'assess', output: 'risk' };
const check = { call: 'check', output: 'risk' };
const notify = { call: 'notify', merge: true };
const transfer = (input = {}, output = 'receipt') => ({
  call: 'transfer',
  input: { iban: '="x"', amount: '=1', ...input },
  output,
});
const sellers = (steps, more = {}) => ({ 'for-each': 'seller', in: '=payout.sellers', steps, ...more });
const approval = { 'user-task': 'Approve', form: 'approval' };
const review = { 'user-task': 'Review', form: 'review' };
const called = (...steps) => ({ 'flows/child.yaml': { steps } });
const sharing = (...steps) => ({ 'flows/child.yaml': { variables: { risk: { shared: true } }, steps } });
const suspicious = when('risk.«suspicious|suspicous»');
const meant = /no property 'suspicous'; did you mean 'suspicious'/;

const replying = (body) => [{ reply: { body, schema: 'urn:reply' } }];
const REPLY_SCHEMA = {
  'schemas/reply/default.json': {
    type: 'object',
    required: ['total'],
    properties: { total: { type: 'number' } },
  },
};

const rows = [
  ['a reply that lacks a field', replying('={«total|sum»: 1}'), /reply.*"total" is required/, REPLY_SCHEMA],
  ['a field of a reply', replying('={total: «1|true»}'), /reply.*"total" is a boolean/, REPLY_SCHEMA],
  [
    'the reply of a template',
    [
      {
        render: 'reply.hbs',
        reply: { schema: 'urn:reply', 'content-type': '«application/json|text/plain»' },
      },
    ],
    /reply.*it is a string/,
    { ...REPLY_SCHEMA, 'templates/reply.hbs': '{"total": 1}' },
  ],
  ['the result of a call', [assess, suspicious], meant],
  [
    'a result, after a step that may write anything',
    [assess, notify, { 'user-task': 'Look' }, suspicious],
    meant,
  ],
  ['a result in a flow that is started by its id', [], meant, called(assess, suspicious)],
  ['a result in an error handler', [{ try: [assess, notify], 'on-error': { steps: [suspicious] } }], meant],
  ['a result in an undo step', [{ ...assess, compensate: [suspicious] }, { compensate: 'all' }], meant],
  [
    'a result of a parallel branch',
    [],
    meant,
    sharing({ parallel: [[assess], [{ wait: { timer: 'PT1M' } }, suspicious]] }),
  ],
  [
    'a result of a handler that runs beside',
    [],
    meant,
    sharing({
      try: [transfer(), suspicious],
      'on-timeout': { after: 'PT1M', continue: true, steps: [assess] },
    }),
  ],
  [
    'a result of the previous run of a loop',
    [{ repeat: { 'at-most': 3 }, steps: [suspicious, assess] }],
    meant,
  ],
  [
    'a result in the condition of a loop',
    [{ repeat: { until: '=risk.«suspicious|suspicous»' }, steps: [assess] }],
    meant,
  ],
  [
    'a result in throws',
    [
      {
        try: [{ ...assess, throws: [{ code: 'NO', when: '=risk.«suspicious|suspicous»' }] }],
        'on-error': { steps: ['end'] },
      },
    ],
    meant,
  ],
  [
    'a merged result',
    [{ call: 'assess', merge: true }, when('«suspicious|dubious»')],
    /no variable 'dubious'/,
  ],
  [
    'a variable that is used again',
    [assess, transfer({}, 'risk'), when('risk.«reference|level» = "a"')],
    /no property 'level'/,
  ],
  ['a variable that is set later', [when('«payout|risk» = null'), assess], /'risk' is not set here/],
  [
    'the variable that a loop collects',
    [sellers([transfer()], { collect: { all: '«receipt|recipt»' } })],
    /collects 'recipt', which no step sets/,
  ],
  [
    'the payload of a signal',
    [assess, { signal: 'news', body: '=risk' }],
    meant,
    called(
      { wait: { signal: 'news', variable: 'risk' } },
      when('risk.fromElsewhere or risk.«suspicious|suspicous»'),
    ),
  ],
  ['a record of a data store', [], meant, { 'bpmn/kept.bpmn': STORING }],
  ['an element of an XSD', [check, when('risk.part[1].part[1].«suspicious|suspicous»')], meant, WITH_XSD],
  ['an enumeration of an XSD', [check, when('risk.level = "«high|hihg»"')], /"hihg" is not among/, WITH_XSD],
  [
    'an XSD with a derived type and a wildcard',
    [check, when('risk.party.vat = risk.extra.any and risk.party.age = «1|true»')],
    /a number is never equal/,
    WITH_XSD,
  ],
  ['an item', [sellers([when('seller.«share|part» > 1')])], /no property 'part'/],
  [
    'collected results',
    [sellers([transfer()], { collect: { receipts: 'receipt' } }), when('receipts[1].«reference|id» = "a"')],
    /no property 'id'/,
  ],
  [
    'a chain of assignments',
    [{ set: { all: '=payout.sellers', first: '=all[1]' } }, when('first.share = «1|true»')],
    /a number is never equal to a boolean/,
  ],
  [
    'an assigned property',
    [{ set: { 'payout.fee': '=1' } }, when('payout.fee < payout.«amount|total»')],
    /no property 'total'/,
  ],
  ['an object that may be null', [when('payout.buyer.«name|nmae» = "a"')], /no property 'nmae'/],
  [
    'an enumeration',
    [assess, when('risk.level = "«high|hihg»"')],
    /"hihg" is not among the possible values, "low", "high"/,
  ],
  ['an enumeration in a test', [assess, when('risk.level in ["low", "«high|mid»"]')], /"mid" is not among/],
  ['an enumeration of numbers', [assess, when('«-|»risk.grade = -1')], /-1 is not among/],
  ['a form from a schema', [approval, when('approved = «true|1»')], /a boolean is never equal to a number/],
  [
    "a form's field, where any variable can be there",
    [notify, approval, when('«anything|aproved»')],
    /did you mean 'approved'/,
  ],
  ["a form's options", [review, when('verdict = "«pay|paid»"')], /"paid" is not among/],
  ["a form's dotted key", [review, when('payout.«remark|comment» = "a"')], /no property 'comment'/],
  [
    'the outputs of a decision',
    [{ decide: 'terms', output: 'terms' }, notify, when('terms.«days|dais» > 1')],
    /no property 'dais'/,
  ],
  [
    'the values of a decision',
    [{ decide: 'terms', merge: true }, when('tier = "«gold|Gold»"')],
    /"Gold" is not among/,
  ],
  [
    'the input of a called flow',
    [assess, { flow: 'child', input: { risk: '=risk' } }],
    meant,
    called(suspicious),
  ],
  ['all variables of a called flow', [{ flow: 'child', merge: true }, suspicious], meant, called(assess)],
  [
    'the output of a called flow',
    [{ flow: 'child', output: { risk: '=risk' } }, suspicious],
    meant,
    called(assess),
  ],
  [
    'a name in the output of a called flow',
    [{ flow: 'child', output: { got: '=«risk|danger»' } }],
    /no variable 'danger'/,
    called(assess),
  ],
  ['a flow that calls itself', [{ flow: 'child' }], meant, called(assess, suspicious, { flow: 'child' })],
  [
    'an input of another kind',
    [transfer({ iban: '=«string(payout.amount)|payout.amount»', due: '=today()' })],
    /"iban" is a number, and must be a string/,
  ],
  ['an input that is unknown', [transfer({ '«speed|sped»': '="fast"' })], /no field "sped", but has "speed"/],
  [
    'an input that is missing',
    [{ call: 'transfer', input: { '«iban|due»': '="x"', amount: '=1' } }],
    /"iban" is required, and missing/,
  ],
  ['an input that is null', [transfer({ amount: '=«1|null»' })], /"amount" is null/],
  ['an input outside its enumeration', [transfer({ speed: '="«fast|quick»"' })], /"quick" is not among/],
  ['a nested input', [transfer({ to: '={name: «string(1)|1»}' })], /"to.name" is a number/],
  ['the body of a send', [{ send: 'transfer', body: '={iban: "x"«, amount: 1|»}' }], /"amount" is required/],
] as const;

await prepareXsd(typedPackage([], WITH_XSD));

for (const [title, steps, message, more = {}] of rows) {
  test(`lint knows the type of ${title}`, () => {
    const findingsOf = (choice) => {
      const [chosen, files] = JSON.parse(JSON.stringify([steps, more]).replace(/«(.*?)\|(.*?)»/, choice));
      return compilePackage(typedPackage(chosen, files)).findings;
    };
    assert.deepEqual(findingsOf('$1'), []);
    const found = findingsOf('$2');
    assert.deepEqual(
      found.map(({ severity, isAdvice }) => [severity, isAdvice]),
      [['warning', undefined]],
    );
    assert.match(found[0].message, message);
  });
}

test('an item is not set after its loop', () => {
  const { findings } = compilePackage(typedPackage([sellers([assess]), when('seller = null')]));
  assert.deepEqual(
    findings.map(({ severity }) => severity),
    ['error', 'warning'],
  );
  assert.match(findings[1].message, /'seller' is not set here/);
});

test('a worker without a schema may replace a first value, add a field, and set a similar name', () => {
  const steps = [
    { set: { state: '={}' } },
    notify,
    when('state.done and payout.checked and payouts = payout2'),
  ];
  assert.deepEqual(compilePackage(typedPackage(steps)).findings, []);
});

test('a chain of thousands of assignments neither overflows the stack nor runs without a bound', () => {
  const chain = Array.from({ length: 3_000 }, (_, index) => [`v${index}`, `=[v${index + 1}]`]);
  const steps = [
    { repeat: { 'at-most': 2 }, steps: [{ set: { ...Object.fromEntries(chain), v3000: '=payout' } }] },
  ];
  const { findings } = compilePackage(typedPackage(steps));
  assert.deepEqual(
    findings.map(({ code, isAdvice }) => [code, isAdvice]),
    [['SUTRA.PACKAGE.TYPES_NOT_FOLLOWED', true]],
  );
});

test('the generated types have loop items, collected results, fields of forms and outputs of decisions', () => {
  const steps = [
    sellers([transfer()], { collect: { receipts: 'receipt' } }),
    approval,
    { decide: 'terms', merge: true },
  ];
  const text = packageTypes(compilePackage(typedPackage(steps)).model);
  for (const line of [
    '"seller"?: { "iban": string; "share": number; "note"?: string | null };',
    '"receipts"?: Receipt[];',
    '"approved"?: boolean | null;',
    '"tier"?: "gold" | null;',
  ])
    assert.ok(text.includes(line), `${line} in ${text}`);
});

test('a pull channel with task options is not unused beside a process, and one without them is', () => {
  const unused = lintFiles(typedPackage([assess])).filter(({ code }) => code === 'SUTRA.LINT.CHANNEL_UNUSED');
  assert.deepEqual(
    unused.map(({ message }) => /"(\w+)"/.exec(message)[1]),
    ['notify'],
  );
});
