/** Handlers for codes that nothing throws, errors beside a handler for a similar code, and undo steps of calls that time out. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lintFiles } from '../../../../definitions/package/report/lint.ts';

function lint(steps, { errors = '[DECLINED]', called = '[{ fail: SOLD_OUT }]' } = {}) {
  const texts = {
    'package.yaml': 'labels: { tenant: a, module: b, version: c }',
    'channels.yaml': `channels: [{ name: charge, transport: pull, task: { errors: ${errors} } }, { name: any, transport: pull },
      { name: keyed, transport: pull, task: { effect: idempotent, errors: [] } },
      { name: api, transport: http, bind: 'https://bank.invalid/', service: bank }]`,
    'flows/p.yaml': `steps: [${steps}]`,
    'flows/stock.yaml': `steps: ${called}`,
  };
  const files = Object.entries(texts).map(([path, text]) => ({
    path,
    content: new TextEncoder().encode(text),
  }));
  return lintFiles(files).filter(({ code }) => code !== 'SUTRA.LINT.CHANNEL_UNUSED');
}

const tried = (steps, code) =>
  `{ id: ${code ?? 'all'}, try: [${steps}], on-error: { ${code ? `code: ${code}` : ''} } }`;
const TIMEOUT = 'SUTRA.CALL.TIMEOUT';
const EXHAUSTED = 'SUTRA.OUTBOX.ATTEMPTS_EXHAUSTED';
const UNKNOWN = 'SUTRA.CALL.OUTCOME_UNKNOWN';
const undoable = (more) => `{ call: charge, ${more} compensate: [{ call: any }] }`;
const undone = (step, code = '') => `{ try: [${step}], on-error: { ${code} steps: [{ compensate: all }] } }`;

const isUncaughtAdvice = ({ code, isAdvice }) => code === 'SUTRA.LINT.ERROR_NOT_CAUGHT' && isAdvice === true;

for (const [name, steps, expected] of [
  ['a declared code', tried('{ call: charge }', 'DECLINED'), []],
  ['a code that the channel does not declare', tried('{ call: charge }', 'EXPIRED'), ['ERROR_NEVER_THROWN']],
  ['any code of a channel that declares none', tried('{ call: charge }, { call: any }', 'EXPIRED'), []],
  ['a misspelt handler', tried('{ call: charge }', 'DECLIND'), ['ERROR_NOT_CAUGHT', 'ERROR_NEVER_THROWN']],
  ['a code of throws', tried('{ call: charge, throws: [{ code: LOW, when: =x }] }', 'LOW'), []],
  ['a timeout', tried('{ call: charge, timeout: P1D }', TIMEOUT), []],
  [
    'a misspelt timeout',
    tried('{ call: any, timeout: P1D }', 'SUTRA.CALL.TIMOUT'),
    ['ERROR_NEVER_THROWN', 'ERROR_NOT_CAUGHT'],
  ],
  ['an unknown outcome of a request', tried('{ call: api, timeout: P1D }', UNKNOWN), []],
  ['an unknown outcome of a task', tried('{ call: keyed, timeout: P1D }', UNKNOWN), []],
  [
    'an unknown outcome past a handler for all errors',
    tried(tried('{ call: keyed, retry: 2 }'), UNKNOWN),
    [],
  ],
  [
    'an unknown outcome without an effect',
    tried('{ call: any, timeout: P1D }', UNKNOWN),
    ['ERROR_NEVER_THROWN'],
  ],
  [
    'an unknown outcome of a call with undo steps',
    undone('{ call: api, timeout: P1D, compensate: [{ call: any }] }', `code: ${UNKNOWN},`),
    ['ERROR_NEVER_THROWN'],
  ],
  [
    'a misspelt unknown outcome',
    tried('{ call: keyed }', 'SUTRA.CALL.OUTCOME_UNKOWN'),
    ['ERROR_NEVER_THROWN', 'ERROR_NOT_CAUGHT'],
  ],
  ['a timeout that is not set', tried('{ call: charge }', TIMEOUT), ['ERROR_NEVER_THROWN']],
  ['a task that is out of attempts', tried('{ call: charge, retry: 2 }', 'SUTRA.EXTERNAL_TASK.TERMINAL'), []],
  ['a code that an inner try takes', tried(tried('{ call: charge }'), 'DECLINED'), ['ERROR_NEVER_THROWN']],
  [
    'a misspelt fail after any worker',
    tried('{ call: any }, { fail: REJECTD }', 'REJECTED'),
    ['ERROR_NOT_CAUGHT'],
  ],
  ['a fail that is meant to fail the instance', tried('{ call: any }, { fail: FRAUD }', 'REJECTED'), []],
  ['a fail that an outer try takes', tried(tried('{ call: any }, { fail: E2 }', 'E1'), 'E2'), []],
  [
    'a repeat that reaches its limit',
    tried('{ repeat: { until: =x, at-most: 2 }, steps: [{ set: { x: =y } }] }', 'SUTRA.REPEAT.AT_MOST'),
    [],
  ],
  ['the fail of a called flow', tried('{ flow: stock }', 'SOLD_OUT'), []],
  [
    'a near miss in a called flow',
    tried('{ flow: stock }', 'SOLDOUT'),
    ['ERROR_NEVER_THROWN', 'ERROR_NOT_CAUGHT'],
  ],
  ['the error of an undo step', `${undoable('')}, ${tried('{ compensate: call-charge }', 'REFUSED')}`, []],
  ['compensate after a timeout', undone(undoable('timeout: P1D,')), []],
  [
    'compensate after a task is out of attempts',
    undone(undoable('retry: 2,'), 'code: SUTRA.EXTERNAL_TASK.TERMINAL,'),
    [],
  ],
  ...[EXHAUSTED, 'SUTRA.OUTBOX.REFUSED'].flatMap((code) => [
    [`${code} without a retry`, tried('{ call: api }', code), ['ERROR_NEVER_THROWN']],
    [`${code} with attempts`, tried('{ call: api, retry: 2 }', code), []],
    [`${code} with max-attempts`, tried('{ call: api, retry: { max-attempts: 2 } }', code), []],
    [
      `compensate after ${code}`,
      undone('{ call: api, retry: 2, compensate: [{ call: any }] }', `code: ${code},`),
      [],
    ],
  ]),
  ['compensate after the error of the only call', undone(undoable('')), ['COMPENSATION_EMPTY']],
]) {
  test(`lint says ${expected.join(' and ') || 'nothing'} of ${name}`, () => {
    assert.deepEqual(
      lint(steps)
        .filter((finding) => !isUncaughtAdvice(finding))
        .map(({ code }) => code.replace('SUTRA.LINT.', ''))
        .sort(),
      expected.toSorted(),
    );
  });
}

test('a finding about an error code names the near miss, and is no mere advice', () => {
  const steps = tried('{ call: charge }', 'DECLIND');
  const findings = lint(steps);
  assert.match(findings.map(({ message }) => message).join(), /throws "DECLIND"; the nearest is "DECLINED"/);
  assert.deepEqual(
    findings.map(({ isAdvice }) => isAdvice === true),
    [false, false],
  );
});

for (const [name, steps, options, expected] of [
  ['a call without a handler', '{ call: charge }', {}, ['DECLINED']],
  [
    'a call that is repeated as a whole',
    '{ call: charge, timeout: P1D, retry: { max-attempts: 2 } }',
    {},
    ['DECLINED'],
  ],
  [
    'a handler for only one code',
    tried('{ call: charge }', 'DECLINED'),
    { errors: '[DECLINED, FRAUD]' },
    ['FRAUD'],
  ],
  ['a called flow', '{ flow: stock }', { called: '[{ call: charge }]' }, ['DECLINED']],
  [
    'a called flow whose caller catches it',
    tried('{ flow: stock }', 'DECLINED'),
    { called: '[{ call: charge }]' },
    [],
  ],
  ['a handler for the code', tried('{ call: charge }', 'DECLINED'), {}, []],
  ['a handler for any code', tried('{ call: charge }'), {}, []],
  ['a channel that declares none', '{ call: any }, { call: keyed }', {}, []],
] as const) {
  test(`lint names ${expected.join() || 'nothing'} as declared and uncaught for ${name}`, () => {
    const codes = lint(steps, options)
      .filter(isUncaughtAdvice)
      .map(({ message }) => /the error "(\w+)" of step .*, which its channel declares/.exec(message)?.[1]);
    assert.deepEqual(codes, expected);
  });
}

test('errors of a channel must be a list of codes', () => {
  for (const errors of ['DECLINED', '[404]', '[""]', '{ a: b }'])
    assert.match(lint('{ call: charge }', { errors })[0].message, /errors of task must be a list of codes/);
});
