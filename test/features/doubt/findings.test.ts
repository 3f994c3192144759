import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lintFiles } from '../../../definitions/package/report/lint.ts';
import { filesOf } from '../../definitions/package/scenarios/scenario-package.ts';
import { flowPackage } from '../perimeter/packages.ts';

const SAGA = `steps:
  - try: [{ call: pay, input: none, retry: 2 }]
    on-error: { code: SUTRA.EXTERNAL_TASK.TERMINAL, steps: [{ end: unpaid }] }`;
const call = (more = '') => `steps: [{ call: pay, input: none, ${more} }]`;

function findingsOf(edition, keys, order, channel = `transport: http, bind: 'https://bank.invalid'`) {
  const files = flowPackage([`name: pay, ${channel}, ${keys}`], { order });
  const settings = `${files['package.yaml']}\nedition: ${edition}\nstrict-conditions: true\nstable-keys: true`;
  const findings = lintFiles(filesOf({ ...files, 'package.yaml': settings }));
  return findings
    .filter(({ message }) => !/later response/.test(message))
    .map(({ message }) => message)
    .join('\n');
}

test('an earlier edition is told where a 5xx counts as work not done, and each remedy ends that advice', () => {
  assert.match(findingsOf(5, '', SAGA), /5xx such as 500.*effect: once.*edition 6/);
  for (const [edition, keys] of [
    [5, 'effect: once'],
    [5, 'request: { method: GET }'],
  ])
    assert.equal(findingsOf(edition, keys, SAGA), '');
  assert.doesNotMatch(findingsOf(6, '', SAGA), /5xx such as 500/);
});

test('an earlier edition is told where a call outlives its key, and each remedy ends that advice', () => {
  for (const more of ['', 'timeout: P2D', 'retry: { attempts: 40, delay: PT1H, max-delay: PT1H }'])
    assert.match(findingsOf(5, '', call(more)), /more than a day.*key-lifetime/);
  for (const [edition, keys, more] of [
    [6, ''],
    [5, 'key-lifetime: P1D'],
    [5, 'effect: once'],
    [5, '', 'retry: 3'],
  ])
    assert.equal(findingsOf(edition, keys, call(more)), '');
});

test('effect: once is refused where it cannot hold', () => {
  assert.match(findingsOf(6, 'effect: once, key-lifetime: P1D', call()), /effect: once forbids/);
  assert.match(findingsOf(6, 'effect: once', call('retry: { max-attempts: 2 }')), /new idempotency key/);
  assert.match(findingsOf(6, 'effect: once', call('timeout: PT1M')), /withdraws its request/);
  assert.match(findingsOf(6, 'effect: once', call(), 'transport: pull'), /write it under task/);
  assert.match(findingsOf(6, 'key-lifetime: PT0S', call()), /longer than PT0S/);
});

const PAY = '{ call: pay, input: none }';
const AGAIN = '[{ call: pay, id: again, input: none }]';
const UNDO = 'compensate: [{ set: { isRefunded: true } }]';
const tried = (more, code, steps = '[{ end: unpaid }]') =>
  `{ try: [{ call: pay, input: none, ${more} }], on-error: { ${code && `code: ${code},`} steps: ${steps} } }`;
const [TERMINAL, TIMEOUT] = ['SUTRA.EXTERNAL_TASK.TERMINAL', 'SUTRA.CALL.TIMEOUT'];

test('lint names a handler that can take a request in doubt', () => {
  const waits = '[{ wait: { timer: PT1S } }]';
  const rows = [
    [tried('retry: 2', TERMINAL), '', true],
    [tried('retry: 2', 'SUTRA.OUTBOX.ATTEMPTS_EXHAUSTED'), '', true],
    [tried('timeout: PT1M', TIMEOUT), '', true],
    [tried('timeout: PT1M', ''), '', true],
    [tried('retry: 2', TERMINAL, AGAIN), '', true],
    [`{ repeat: { at-most: 3 }, steps: [${tried('timeout: PT1M', TIMEOUT, waits)}] }`, '', true],
    [`{ for-each: item, in: '=[1, 2]', steps: [${tried('retry: 2', TERMINAL, waits)}] }`, '', true],
    [`{ try: [${PAY}], on-timeout: { after: P9D, steps: [{ end: late }] } }`, '', false],
    [tried('retry: 2', 'SUTRA.OUTBOX.REFUSED'), '', false],
    [tried('retry: 2', ''), '', false],
    [tried('retry: 2', TERMINAL), 'effect: once', false],
    [tried('retry: 2', TERMINAL), 'request: { method: GET }', false],
    [tried(`retry: 2, ${UNDO}`, TERMINAL, '[{ compensate: all }]'), '', false],
  ];
  for (const [step, keys, isNamed] of rows)
    assert.match(findingsOf(6, keys, `steps: [${step}]`), isNamed ? /goes on without a person/ : /^$/, step);
});

test('an earlier edition is told where a handler can repeat a request in doubt', () => {
  const waits = '[{ wait: { timer: PT1S } }]';
  const deadline = `{ try: [${PAY}], on-timeout: { after: PT1M, steps: ${AGAIN} } }`;
  const rows = [
    [tried('retry: 2', TERMINAL, AGAIN), '', true],
    [tried(`timeout: PT1M, ${UNDO}`, TIMEOUT, AGAIN), '', true],
    [`{ repeat: { at-most: 3 }, steps: [${tried('timeout: PT1M', TIMEOUT, waits)}] }`, '', true],
    [deadline, '', true],
    [deadline, 'effect: once', false],
    [`{ repeat: { at-most: 3 }, steps: [${tried('timeout: PT1M', TIMEOUT)}] }`, '', false],
    [tried('timeout: PT1M', TIMEOUT), '', false],
    [`{ for-each: item, in: '=[1, 2]', steps: [${tried('retry: 2', TERMINAL, waits)}] }`, '', false],
  ];
  for (const [step, keys, isNamed] of rows)
    assert.equal(/can send it again.*edition 6/.test(findingsOf(5, keys, `steps: [${step}]`)), isNamed, step);
});

test('a reminder beside a call does not make the calls that follow the steps around it', () => {
  const reminded = (steps) =>
    `{ try: [${PAY}], on-timeout: { after: PT1M, continue: true, steps: ${steps} } }`;
  const inLoop = (steps) => `steps: [{ repeat: { at-most: 3 }, steps: [${reminded(steps)}] }]`;
  assert.equal(findingsOf(6, '', inLoop('[{ set: { isLate: true } }]')), '');
  assert.match(findingsOf(6, '', inLoop(AGAIN)), /while the call still waits/);
});

test('lint names a timer that calls again beside a call that still waits', () => {
  const beside = (steps, more = 'continue: true,') =>
    `steps: [{ try: [${PAY}], on-timeout: { after: PT1M, ${more} steps: ${steps} } }]`;
  for (const keys of ['', 'effect: once'])
    assert.match(findingsOf(6, keys, beside(AGAIN)), /while the call still waits/);
  assert.equal(findingsOf(6, '', beside(AGAIN, '')), '');
  assert.equal(findingsOf(6, '', beside('[{ set: { isLate: true } }]')), '');
});
