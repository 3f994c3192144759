import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compileBpmn } from '../../../definitions/package/compile/compile-bpmn.ts';

const MARKS = {
  camunda7: 'xmlns:camunda="http://camunda.org/schema/1.0/bpmn"',
  flowable: 'xmlns:flowable="http://flowable.org/bpmn"',
  camunda8: 'xmlns:zeebe="http://camunda.org/schema/zeebe/1.0"',
  jbpm: 'xmlns:drools="http://www.jboss.org/drools"',
};

/** One rule of each group that engines turn on together. */
const SAMPLE = [
  'joinsCountTokens',
  'hasExecutionNames',
  'mapsAllOrNothing',
  'hasStrictConditions',
  'stopsAtNullConditions',
];

function rulesOfFile(marks) {
  const text = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" targetNamespace="t" ${marks.map((name) => MARKS[name]).join(' ')}>
    <process id="p" isExecutable="true"><startEvent id="s"/></process></definitions>`;
  return compileBpmn({ path: 'bpmn/p.bpmn', content: Buffer.from(text) }).processes[0].rules;
}

for (const [marks, expected] of [
  [[], ['stopsAtNullConditions']],
  [['jbpm'], []],
  [['camunda7'], ['joinsCountTokens', 'hasExecutionNames', 'hasStrictConditions']],
  [
    ['camunda7', 'jbpm'],
    ['hasExecutionNames', 'hasStrictConditions'],
  ],
  [['flowable'], ['hasExecutionNames', 'hasStrictConditions']],
  [['camunda8'], ['mapsAllOrNothing', 'hasStrictConditions']],
])
  test(`a file with the marks of ${marks.join(' and ') || 'no engine'} has its rules`, () => {
    const rules = rulesOfFile(marks);
    assert.deepEqual(
      SAMPLE.filter((name) => rules[name]),
      expected,
    );
  });

test('processes of one dialect share their record', () => {
  assert.equal(rulesOfFile(['camunda7']), rulesOfFile(['camunda7']));
});
