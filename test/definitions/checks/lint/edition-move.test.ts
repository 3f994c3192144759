/** `sutra lint --to-edition`. `flows/program.test.ts` checks on generated flows that its findings are complete. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lintFiles } from '../../../../definitions/package/report/lint.ts';
import { camundaDmn, labelled } from '../../../support/camunda-decisions.ts';
import { decisionModel } from '../../../support/decisions.ts';
import { packageOf } from '../../../system/fuzz/simulation/write-package.ts';

const call = (id, given = '=1', more = {}) => ({ call: 'work', id, input: { given }, output: id, ...more });
const each = (...steps) => ({ 'for-each': 'item', in: '=order.items', id: 'each', steps });
const when = (...steps) => ({ choose: [{ when: '=item > 1', steps }] });
const UNDONE = call('pay', '=1', { compensate: [call('refund', '=total')] });
const REPEAT = { repeat: { until: '=poll.ok', 'at-most': 3 }, id: 'again', steps: [call('poll')] };

function changesIn(files, options = { toEdition: 5 }) {
  const given = Object.entries(files).map(([path, text]) => ({ path, content: Buffer.from(text) }));
  const findings = lintFiles(given, options);
  assert.deepEqual(
    findings.filter(({ severity }) => severity === 'error'),
    [],
  );
  const changes = findings.filter(({ code }) => code === 'SUTRA.DIALECT.EDITION_CHANGE');
  assert.ok(changes.every(({ isAdvice }) => isAdvice));
  return changes.map(({ place, message }) => `${place.elementId ?? place.file}: ${message}`).join('\n');
}

function filesOf(steps, { edition = 4, channels = [], files = {} } = {}) {
  return {
    'package.yaml': JSON.stringify({ labels: { tenant: 't', module: 'm', version: '1' }, edition }),
    'channels.yaml': JSON.stringify({
      channels: [{ name: 'orders', transport: 'http' }, { name: 'work', transport: 'pull' }, ...channels],
    }),
    'flows/main.yaml': JSON.stringify({ steps: [{ start: 'orders', variable: 'order' }, ...steps] }),
    ...files,
  };
}

const OLD_SCHEMA = JSON.stringify({
  $schema: 'http://json-schema.org/draft-07/schema#',
  definitions: { amount: { type: 'number' } },
  properties: { total: { $ref: '#/definitions/amount', minimum: 0 } },
});

for (const [name, steps, expected, options] of [
  ['a step without output', [{ call: 'work', id: 'discount' }], /^discount: .*add merge: true$/],
  [
    'the end of each branch',
    [
      {
        parallel: [
          [call('a'), { end: 'mailed' }],
          [call('b'), { end: 'charged' }],
        ],
      },
    ],
    /^end-mailed: .*whole flow.*remove it\nend-charged: /,
  ],
  ['an end in a loop', [each(when({ end: 'skip' }), call('a'))], /^end-skip: .*write next instead$/],
  ['a repeat that may give up', [REPEAT], /^again: .*SUTRA\.REPEAT\.AT_MOST/],
  [
    'a value of an earlier run',
    [{ ...each(when(call('a')), call('b', '=a')), 'one-by-one': true }],
    /^each: .*declare a: \{ shared: true \}/,
  ],
  [
    'a value that a repeat may not write',
    [
      {
        ...each({ repeat: { while: '=item > 1' }, steps: [call('a')] }, call('b', '=a')),
        'one-by-one': true,
      },
    ],
    /^each: .*declare a:/,
  ],
  [
    'a variable of a loop that a later call is sent',
    [each(call('a')), { call: 'work', output: 'b' }],
    /^each: .*declare a:/,
  ],
  [
    'a read that edition 5 refuses',
    [each(call('a')), call('b', '=a')],
    /^b: edition 5 refuses this with SUTRA\.FLOWS\.VARIABLE_OUT_OF_SCOPE/m,
  ],
  [
    'a branch that always fails',
    [{ parallel: [[call('a'), { fail: 'NO' }], [call('b')]] }, call('c')],
    /^parallel: .*always fails/,
  ],
  [
    'an undo step that reads a later value',
    [{ set: { total: 1 } }, UNDONE, call('total'), { compensate: 'all' }],
    /^refund: .*set: \{ total: =total \}$/,
  ],
  [
    'a call with undo steps that may lose a race',
    [call('total'), { parallel: { any: [[UNDONE], [call('b')]] } }],
    /^pay: .*undoes those that have succeeded.*No edit/,
  ],
  [
    'a deadline',
    [{ try: [call('a')], 'on-timeout': { after: 'PT1M', id: 'late', steps: [] } }],
    /^late: .*around a failed step/,
  ],
  [
    'the code of a task that is out of attempts',
    [
      {
        try: [call('a')],
        'on-error': { code: 'SUTRA.EXTERNAL_TASK.TERMINAL', 'code-variable': 'why', id: 'out', steps: [] },
      },
    ],
    /^out: .*last failure/,
  ],
  [
    'the reply of a timer, but not that of a sender',
    [
      {
        parallel: {
          any: [
            [{ wait: 'pay' }, { reply: '=1', id: 'paid' }],
            [{ wait: { timer: 'PT1M' } }, { reply: '=2', id: 'late' }],
          ],
        },
      },
    ],
    /^late: .*reply after the branches have met$/,
    { channels: [{ name: 'pay', transport: 'http' }] },
  ],
  [
    'the defaults of jobs',
    [call('a')],
    /^channels\.yaml: .*lost-lock: free/,
    { channels: [{ name: 'job', transport: 'pull', task: { retry: { attempts: 2 } } }] },
  ],
  [
    'a keyword beside $ref',
    [call('a')],
    /^channels\.yaml: .*allOf/,
    {
      channels: [{ name: 'bill', transport: 'http', codec: 'urn:bill' }],
      files: { 'schemas/bill/default.json': OLD_SCHEMA },
    },
  ],
  [
    'the changes of the oldest editions, without their places',
    [call('a')],
    /^package\.yaml: .*from edition 3 to 3\.5.*template-places/,
    { edition: 3 },
  ],
] as const) {
  test(`the move to edition 5 names ${name}`, () => {
    assert.match(changesIn(filesOf(steps, options)), expected);
  });
}

for (const [notation, expected] of [
  ['camunda7', /^main: .*moment at which it is fetched[^\n]*$/],
  ['camunda8', /^main: .*runs by that engine’s rules/m],
] as const) {
  test(`the move to edition 5 names a process of ${notation}`, () => {
    const plan = { notation, edition: 4, steps: [{ id: 'call1', kind: 'call', blocks: [] }], jobs: [] };
    assert.match(changesIn(packageOf(plan, 'm', '1')), expected);
  });
}

for (const [name, steps, options] of [
  [
    'steps with an output or merge, and a last end',
    [call('a'), { call: 'work', merge: true }, { end: 'done' }],
  ],
  ['runs that read only their own values', [each(call('a'), call('b', '=a'))]],
  [
    'a saga whose values do not change',
    [call('total'), { try: [UNDONE, call('b')], 'on-error': { steps: [{ compensate: 'all' }] } }],
  ],
  [
    'a repeat whose limit is caught',
    [{ try: [REPEAT], 'on-error': { code: 'SUTRA.REPEAT.AT_MOST', steps: [] } }],
  ],
  ['a package of edition 5', [{ call: 'work' }, REPEAT], { edition: 5 }],
] as const) {
  test(`the move to edition 5 is silent about ${name}`, () => {
    assert.equal(changesIn(filesOf(steps, options)), '');
  });
}

test('lint names no change of edition unless it is asked', () => {
  assert.equal(changesIn(filesOf([{ call: 'work' }]), {}), '');
});

const SET = { set: { isLarge: true } };
const CHOICE = { choose: [{ when: '=order.total > 1', steps: [SET] }], id: 'size' };
const FAILURES = /^.*A value that cannot be computed.*\n?/gm;
const REUSED_KEYS = /^.*refused with 422 if its sender.*\n?/gm;
const changesTo6 = (files) =>
  changesIn(files, { toEdition: 6 }).replace(FAILURES, '').replace(REUSED_KEYS, '').trim();
const withKeys = (files, keys) => ({
  ...files,
  'package.yaml': JSON.stringify({ ...JSON.parse(files['package.yaml']), ...keys }),
});

test('the move to edition 6 names each condition, process and channel that gets another default', () => {
  const lines = changesTo6(filesOf([CHOICE, REPEAT], { edition: 5 })).split('\n');
  assert.deepEqual(
    lines.map((line) =>
      /^(\S+): edition 6 .*To keep the meaning, write (\S+ \w+)/.exec(line).slice(1).join(' '),
    ),
    [
      'channels.yaml lost-lock: free',
      'main stable-keys: false',
      'size-to-set-islarge strict-conditions: false',
      'again strict-conditions: false',
    ],
  );
});

test('the move to edition 6 is silent about the keys that a package states, with either value', () => {
  for (const [value, task] of [
    [true, { 'lost-lock': 'spends' }],
    [false, { 'lost-lock': 'free' }],
    [true, { effect: 'once' }],
  ]) {
    const channels = [
      { name: 'pay', transport: 'pull', task },
      { name: 'only-jobs', transport: 'pull', task: {} },
    ];
    const files = filesOf([CHOICE, { call: 'pay' }], { edition: 5, channels });
    assert.equal(changesTo6(withKeys(files, { 'strict-conditions': value, 'stable-keys': value })), '');
  }
});

test('the move to edition 6 names a process that computes values, and no other', () => {
  const failuresIn = (steps) => changesIn(filesOf(steps, { edition: 5 }), { toEdition: 6 }).match(FAILURES);
  assert.match(failuresIn([CHOICE]).join(), /^main: .* guard each value that may be missing/);
  assert.match(failuresIn([{ set: { age: '=now() - @"2020-01-01T00:00:00"' } }]).join(), /^main: /);
  assert.equal(failuresIn([SET, { set: { more: { lines: [{ count: -1 }] } } }]), null);
});

test('the move to edition 6 names a reply after which another is left over', () => {
  const asked = (id) => [
    { wait: 'pay', id: `wait-${id}` },
    { reply: '=1', id },
  ];
  const placesWith = (...last) =>
    changesTo6(
      filesOf([...asked('one'), ...asked('two'), ...last], {
        edition: 5,
        channels: [{ name: 'pay', transport: 'http' }],
      }),
    ).match(/^\w+(?=: .* is left over)/gm);
  assert.deepEqual(placesWith({ reply: '=2', id: 'last' }), ['one', 'two']);
  assert.equal(placesWith(), null);
});

const ZONES = /^.*in a named zone leaves.*\n?/gm;
const IN_BERLIN = 'date and time(now(), "Europe/Berlin")';
const placesIn = (files) => {
  const changes = changesIn(files, { toEdition: 6 });
  return [FAILURES, ZONES].map((pattern) => (changes.match(pattern) ?? []).map((line) => line.split(':')[0]));
};

test('the move to edition 6 names a channel that computes a part of what a step sends', () => {
  const placesWith = (keys) =>
    placesIn(filesOf([{ send: 'out' }], { edition: 5, channels: [{ name: 'out', ...keys }] }));
  const remote = (request) => ({ transport: 'http', direction: 'outbound', bind: 'https://a.test', request });
  const AT = ['channels.yaml'];
  assert.deepEqual(placesWith(remote({ body: '=order.total * 2' })), [AT, []]);
  assert.deepEqual(placesWith(remote({ body: `={ at: ${IN_BERLIN} }` })), [AT, AT]);
  assert.deepEqual(placesWith(remote({ body: '=order' })), [[], []]);
  const pull = (priority) => ({ transport: 'pull', task: { priority } });
  assert.deepEqual(placesWith(pull('=if payload.order.isUrgent then 9 else 1')), [AT, []]);
  assert.deepEqual(placesWith(pull(9)), [[], []]);
});

test('the move to edition 6 names a decision that only a route evaluates', () => {
  const literal = (text) => `<literalExpression><text>${text}</text></literalExpression>`;
  const own = (text) => decisionModel(`<decision id="due" name="due">${literal(text)}</decision>`);
  const placesWith = (dmn) => placesIn(filesOf([SET], { edition: 5, files: { 'rules/due.dmn': dmn } }));
  assert.deepEqual(placesWith(own('today()')), [['due'], []]);
  assert.deepEqual(placesWith(own(IN_BERLIN)), [['due'], ['due']]);
  const ofCamunda = (version) => camundaDmn(version, labelled('due', literal(IN_BERLIN)));
  assert.deepEqual(placesWith(ofCamunda(7)), [[], []]);
  // The route begins to check the types of its results.
  assert.deepEqual(placesWith(ofCamunda(8)), [['due'], []]);
});

test('the move to edition 6 names the channels on which a sender chooses the key', () => {
  const countWith = (...channels) =>
    changesIn(filesOf([{ call: 'work' }], { edition: 5, channels }), { toEdition: 6 }).match(REUSED_KEYS)
      .length;
  assert.equal(countWith({ name: 'keyed', transport: 'http', 'dedup-key': '=payload.id' }), 1);
  assert.equal(countWith({ name: 'only-jobs', transport: 'pull', task: {} }), 2);
});

test('the move from edition 4 to 6 has the changes of both editions, and the move to 5 only its own', () => {
  const files = filesOf([{ call: 'work', id: 'discount' }]);
  assert.match(changesTo6(files), /lost-lock: free.*discount: under edition 6, .*add merge: true/s);
  assert.doesNotMatch(changesIn(files), /edition 6|lost-lock|stable-keys/);
});

test('a package of edition 6 has no move to make', () => {
  const files = filesOf([CHOICE, REPEAT], { edition: 6 });
  assert.deepEqual([changesIn(files), changesTo6(files)], ['', '']);
});

test('the move to edition 6 names the undeclared topics of another engine, but not its strict conditions', () => {
  const plan = {
    notation: 'camunda7',
    edition: 5,
    steps: [{ id: 'call1', kind: 'call', blocks: [] }],
    jobs: [],
  };
  const changes = changesTo6(packageOf(plan, 'm', '1'));
  assert.match(changes, /lost-lock: free/);
  assert.doesNotMatch(changes, /strict-conditions/);
});

test("the move to edition 6 names a channel whose key becomes GitHub's signature", () => {
  const auth = { kind: 'github', reference: 'env:A' };
  const changesOf = (keys) => {
    const channel = {
      name: 'hook',
      transport: 'http',
      auth,
      'idempotency-key-header': 'X-Hub-Signature-256',
      ...keys,
    };
    const files = { 'flows/hook.yaml': 'steps: [{ start: hook }]' };
    return changesIn(filesOf([call('a')], { edition: 5, channels: [channel], files }), { toEdition: 6 });
  };
  assert.match(changesOf({}), /channels.yaml: .*write dedup-key: =get value/);
  assert.doesNotMatch(changesOf({ 'dedup-key': '=payload.id' }), /write dedup-key/);
});
