/** Each warning of a quirk of Camunda 7 is given for a model that differs there, and not for a similar one that runs alike. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { file, input, io, UNBOUND } from '../../../definitions/vendors/camunda7-file.ts';
import { chain, compileVendor, element, node } from '../../../definitions/vendors/vendor-file.ts';

const SIGNAL = '<bpmn:signalEventDefinition signalRef="g"/>';
const CONDITION =
  '<bpmn:conditionalEventDefinition><bpmn:condition>${late}</bpmn:condition></bpmn:conditionalEventDefinition>';
const LISTENER = '<camunda:executionListener event="end" class="log"/>';

const code = (id, attributes = '') => element('serviceTask', id, `camunda:class="${id}" ${attributes}`);
const user = (id) => element('userTask', id);
const catcher = (id, next) =>
  element('intermediateCatchEvent', id, '', '', SIGNAL) + next(`${id}2`) + chain(id, `${id}2`);
function handler(definition, attributes = '') {
  const inside = element('startEvent', 'event', attributes, '', definition) + user('h') + chain('event', 'h');
  return element('subProcess', 'on', 'triggeredByEvent="true"', '', inside);
}
const sideHandler = handler(SIGNAL, 'isInterrupting="false"');
const forked = node('parallelGateway', '') + chain('n', 'x') + chain('n', 'y') + catcher('x', code);
const ending = user('n') + element('endEvent', 'e', '', LISTENER) + chain('n', 'e');
const scope = (inside) =>
  node('subProcess', '', LISTENER, element('startEvent', 'in') + user('u') + chain('in', 'u') + inside);
const localCall = (source) =>
  node(
    'callActivity',
    'calledElement="q"',
    `${io(input('own', 'x'))}<camunda:in ${source} target="t" local="true"/>`,
  );
const warningsOf = (inside) =>
  compileVendor(file(inside, '<bpmn:signal id="g" name="stop"/>'), UNBOUND)
    .findings.filter((finding) => !finding.code.endsWith('TASK_UNBOUND'))
    .map(({ message }) => message);

for (const [warning, differing, alike] of [
  [
    /"n" and "event" wait for the same signal/,
    catcher('n', (id) => element('endEvent', id)) + sideHandler,
    catcher('n', user) + sideHandler,
  ],
  [
    /"n" has parallel paths that get the same signal/,
    forked + catcher('y', code),
    forked + catcher('y', user),
  ],
  [/"e" has end listeners; if "event" interrupts/, ending + handler(CONDITION), ending + handler(SIGNAL)],
  [/"n", whose end listeners run once/, scope(handler(CONDITION)), scope(handler(SIGNAL))],
  [/"n" reads "total", which is none/, localCall('source="total"'), localCall('source="own"')],
  [
    /"n" reads "tries", which is none/,
    localCall('sourceExpression="${tries + 1}"'),
    localCall('sourceExpression="${own}"'),
  ],
  [
    /jobPriority of serviceTask "n"/,
    code('n', 'camunda:jobPriority="${rank}"'),
    code('n', 'camunda:jobPriority="5"'),
  ],
]) {
  test(`a warning says ${warning.source} only where Camunda 7 differs`, () => {
    assert.match(warningsOf(differing).join(), warning);
    assert.deepEqual(warningsOf(alike), []);
  });
}
