/** A migration names the variables that later steps read and that the instance cannot have. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compileFlow } from '../../../definitions/package/compile/compile-flow.ts';
import { between, migrated, migration, reasonsAgainst } from './migration.ts';

function flowOf(steps) {
  const content = new TextEncoder().encode(`steps: [${steps}]`);
  const { processes, findings } = compileFlow({ path: 'flows/p.yaml', content });
  assert.equal(processes.length, 1, JSON.stringify(findings));
  return processes[0];
}

const HERE = '{ call: here, input: { n: 1 }, output: answer }';
const SET = '{ set: { limit: 1000 } }';
const use = (expression) => `{ call: use, input: { x: '=${expression}' }, output: used }`;
const undoable = (id, expression) =>
  `{ call: ${id}, input: { n: 1 }, output: ${id}, compensate: [${use(expression)}] }`;
const UNDO = '{ compensate: all }';

function waiting(next, old = HERE) {
  return between(flowOf(old), flowOf(next)).start({ variables: { lines: [] } });
}

function missingIn(instance) {
  const { reasons = [] } = instance.apply(migration());
  return reasons.map(({ message }) => / reads the variable (\w+), /.exec(message)?.[1] ?? message);
}

for (const [name, next, expected, old] of [
  ['set by a step that it has passed', `${SET}, ${HERE}, ${use('limit')}`, ['limit']],
  ['set by a step that is still to come', `${HERE}, ${SET}, ${use('limit')}`, []],
  ['set only after the read', `${HERE}, ${use('limit')}, ${SET}`, ['limit']],
  [
    'set on one of two paths',
    `${HERE}, { choose: [{ when: =answer, steps: [${SET}] }] }, ${use('limit')}`,
    [],
  ],
  ['that it has, or that the waiting call writes', `${HERE}, ${use('count(lines) + answer')}`, []],
  ['read only by steps that it has passed', `${SET}, ${use('limit')}, ${HERE}`, []],
  [
    'read by a condition',
    `${SET}, ${HERE}, { choose: [{ when: =answer > limit, steps: [end] }] }`,
    ['limit'],
  ],
  ['read by a timer', `${SET}, ${HERE}, { wait: { timer: { after: =limit } } }`, ['limit']],
  ['read in a filter, unlike a property', `${SET}, ${HERE}, ${use('lines[price > limit]')}`, ['limit']],
  ['that new instances get at their start', `${HERE}, ${use('region + zone')}`, ['region', 'zone']],
  ['that a person may give', `${HERE}, { user-task: Ask }, ${use('region')}`, []],
  ['of a loop', `${HERE}, { for-each: line, in: =lines, steps: [${use('line + loopCounter')}] }`, []],
  [
    'that its present model reads without a value too',
    `${HERE}, ${use('note')}`,
    [],
    `${HERE}, ${use('note')}`,
  ],
  [
    'read by the undo steps of a later call',
    `${SET}, ${HERE}, ${undoable('book', 'book + limit')}, ${UNDO}`,
    ['limit'],
  ],
  [
    'read by the undo steps of a call that it has not made',
    `${undoable('book', 'book')}, ${HERE}, ${UNDO}`,
    [],
  ],
  [
    'read by a handler around it',
    `${SET}, { try: [${HERE}], on-timeout: { after: P1D, steps: [${use('limit')}] } }`,
    ['limit'],
    `{ try: [${HERE}], on-timeout: { after: P1D } }`,
  ],
]) {
  test(`a migration names ${expected.join(' and ') || 'nothing'} for a variable ${name}`, () => {
    assert.deepEqual(missingIn(waiting(next, old)), expected);
  });
}

test('a migration names a variable that the undo steps of a finished call now read', () => {
  const steps = (expression) => `${undoable('book', expression)}, ${HERE}, ${UNDO}`;
  const instance = waiting(`${SET}, ${steps('book + limit')}`, steps('book')).answer('call-book');
  assert.deepEqual(missingIn(instance), ['limit']);
});

test('the migration is refused until an operator has set the variable', () => {
  const instance = waiting(`${SET}, ${HERE}, ${use('limit')}`);
  const [{ message }, ...others] = reasonsAgainst(instance);
  assert.match(message, /^call-use reads the variable limit, /);
  assert.deepEqual(others, []);
  migrated(instance.set({ limit: null }));
});
