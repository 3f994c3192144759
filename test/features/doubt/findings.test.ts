import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lintFiles } from '../../../definitions/package/report/lint.ts';
import { filesOf } from '../../definitions/package/scenarios/scenario-package.ts';
import { flowPackage } from '../perimeter/packages.ts';

const call = (more = '') => `steps: [{ call: pay, input: none, ${more} }]`;

function findingsOf(keys, order, channel = `transport: http, bind: 'https://bank.invalid'`) {
  const files = flowPackage([`name: pay, ${channel}, ${keys}`], { order });
  const findings = lintFiles(filesOf(files));
  return findings
    .filter(({ message }) => !/later response/.test(message))
    .map(({ message }) => message)
    .join('\n');
}

test('effect: once is refused where it cannot hold', () => {
  assert.match(findingsOf('effect: once, key-lifetime: P1D', call()), /effect: once forbids/);
  assert.match(findingsOf('effect: once', call('retry: { max-attempts: 2 }')), /new idempotency key/);
  assert.match(findingsOf('effect: once', call('timeout: PT1M')), /withdraws its request/);
  assert.match(findingsOf('effect: once', call(), 'transport: pull'), /write it under task/);
  assert.match(findingsOf('key-lifetime: PT0S', call()), /longer than PT0S/);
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
    assert.match(findingsOf(keys, `steps: [${step}]`), isNamed ? /goes on without a person/ : /^$/, step);
});

test('a reminder beside a call does not make the calls that follow the steps around it', () => {
  const reminded = (steps) =>
    `{ try: [${PAY}], on-timeout: { after: PT1M, continue: true, steps: ${steps} } }`;
  const inLoop = (steps) => `steps: [{ repeat: { at-most: 3 }, steps: [${reminded(steps)}] }]`;
  assert.equal(findingsOf('', inLoop('[{ set: { isLate: true } }]')), '');
  assert.match(findingsOf('', inLoop(AGAIN)), /while the call still waits/);
});

test('lint names a timer that calls again beside a call that still waits', () => {
  const beside = (steps, more = 'continue: true,') =>
    `steps: [{ try: [${PAY}], on-timeout: { after: PT1M, ${more} steps: ${steps} } }]`;
  for (const keys of ['', 'effect: once'])
    assert.match(findingsOf(keys, beside(AGAIN)), /while the call still waits/);
  assert.equal(findingsOf('', beside(AGAIN, '')), '');
  assert.equal(findingsOf('', beside('[{ set: { isLate: true } }]')), '');
});
