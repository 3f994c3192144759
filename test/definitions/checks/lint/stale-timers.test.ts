import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lintProcess } from '../../../../definitions/checks/lint/index.ts';
import { modelOf } from '../../../engine/core/package-migration.ts';

function messagesOf(steps: string): readonly string[] {
  const { processes } = modelOf({
    'package.yaml': 'labels: { tenant: acme, module: hire, version: "1" }',
    'channels.yaml':
      'channels: [{ name: work, transport: pull }, { name: more, transport: http, bind: POST /more }]',
    'flows/order.yaml': `variables: { grace: { shared: true } }\nsteps: [{ id: first, set: { grace: ="P1D" } }, ${steps}]`,
  });
  const findings = [...processes.values()].flatMap(lintProcess);
  return findings
    .filter(({ code }) => code === 'SUTRA.LINT.TIMER_IGNORES_CHANGE')
    .map(({ message }) => message);
}

const WRITE = '{ id: extend, set: { grace: ="P2D" } }';
const WAIT = '{ id: pause, wait: { timer: { after: =grace } } }';
const limited = (time: string, steps = '[]'): string =>
  `try: [{ call: work }], on-timeout: { id: late, ${time}, steps: ${steps} }`;
const handler = (steps: string): string =>
  `on-message: [{ channel: more, alias: { id: =payload.id }, continue: true, steps: [${steps}] }]`;

const STALE = {
  'a parallel branch': `{ parallel: [[{ call: work }, ${WRITE}], [${WAIT}]] }`,
  'a branch beside a deadline': `{ parallel: [[${WRITE}], [{ ${limited('after: =grace')} }]] }`,
  'the handler of the cycle itself': `{ ${limited('every: =grace, continue: true', `[${WRITE}]`)} }`,
  'a handler beside the deadline of its block': `{ ${limited('after: =grace')}, ${handler(WRITE)} }`,
  'a handler beside the cycle of its block': `{ ${limited('every: =grace, continue: true')}, ${handler(WRITE)} }`,
  'a handler beside a step of its block': `{ try: [${WAIT}], ${handler(WRITE)} }`,
};

for (const [name, steps] of Object.entries(STALE))
  test(`a timer would miss the write of ${name}`, () => {
    const [message = '', ...others] = messagesOf(steps);
    assert.match(
      message,
      /^step "extend" can change "grace" while .* (?:after|every) is computed only once; use at,/,
    );
    assert.deepEqual(others, []);
  });

const SOUND = {
  'a date': `{ ${limited('at: =grace')}, ${handler(WRITE)} }`,
  'a backoff that grows in each round': `{ repeat: { at-most: 3 }, steps: [${WAIT}, ${WRITE}] }`,
  'a write in another case': `{ choose: [{ when: =a, steps: [${WAIT}] }, { else: [${WRITE}] }] }`,
  'a write after the branches': `{ parallel: [[${WAIT}], [{ call: work }]] }, ${WRITE}`,
  'a write by the steps that the timer limits': `{ try: [{ call: work }, ${WRITE}], on-timeout: { after: =grace, steps: [] } }`,
  'a write by the handler that interrupts': `{ ${limited('after: =grace', `[${WRITE}]`)} }`,
  'another variable': `{ parallel: [[{ id: other, set: { other: 1 } }], [${WAIT}]] }`,
};

for (const [name, steps] of Object.entries(SOUND))
  test(`${name} has no finding`, () => assert.deepEqual(messagesOf(steps), []));
