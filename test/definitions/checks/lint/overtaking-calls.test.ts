/** Lint advises `stable-keys` where calls can overtake each other, and nowhere else. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lint, PACKAGE } from '../../notations/flows/flow-package.ts';

const call = (name, more = '') => `{ call: ${name}, input: {}, output: ${name}${more} }`;
const [A, B, C] = ['a', 'b', 'c'].map((name) => call(name));
const loop = (steps, more = '') => `{ for-each: n, in: '=[1, 2, 3]', steps: [${steps}]${more} }`;

function adviceFor(steps, keys = '') {
  const findings = lint({
    'package.yaml': PACKAGE + keys,
    'flows/p.yaml': `steps: [${steps}]`,
    'flows/two.yaml': `inputs: {}\nsteps: [${A}, ${B}]`,
  });
  assert.deepEqual(
    findings.filter(({ severity }) => severity === 'error'),
    [],
  );
  return findings.filter(({ code }) => code === 'SUTRA.LINT.KEYS_NOT_STABLE').map(({ isAdvice }) => isAdvice);
}

for (const [what, steps] of Object.entries({
  'a branch with a second call': `{ parallel: [[${A}, ${B}], [${C}]] }`,
  'a parallel loop with two calls': loop(`${A}, ${B}`),
  'a loop whose iterations wait for room': loop(A, ', at-once: 2'),
  'a parallel loop that calls a flow with two calls': loop('{ flow: two }'),
  'a parallel loop with an undo step': `${loop(call('a', `, compensate: [${B}]`))}, { compensate: all }`,
  'a handler beside its steps': `{ try: [${A}, ${B}], on-timeout: { after: PT1H, continue: true, steps: [${C}] } }`,
}))
  test(`${what} gets advice, unless the package names stable-keys`, () => {
    assert.deepEqual(adviceFor(steps), [true]);
    for (const value of [true, false]) assert.deepEqual(adviceFor(steps, `stable-keys: ${value}`), []);
  });

for (const [what, steps] of Object.entries({
  'a sequence': `${A}, ${B}`,
  'a call after parallel calls': `{ parallel: [[${A}], [${B}]] }, ${C}`,
  'a parallel loop with one call': loop(A),
  'a sequential loop': loop(`${A}, ${B}`, ', one-by-one: true'),
  'an interrupting handler': `{ try: [${A}, ${B}], on-timeout: { after: PT1H, steps: [${C}] } }`,
}))
  test(`${what} gets no advice`, () => assert.deepEqual(adviceFor(steps), []));
