/** Camunda 7's execution listeners, which run as tasks. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { assertRefused, element, instanceOf, node, vendorFile } from './vendor-file.ts';

const listener = (event, code) => `<camunda:executionListener event="${event}" ${code}/>`;
const noting = (event) =>
  listener(
    event,
    `expression="\${execution.setVariable('seen', ${event === 'start' ? 1 : 'seen * 10 + 2'})}"`,
  );
const flowTo = (target, extension) =>
  element('sequenceFlow', 'g', `sourceRef="n" targetRef="${target}"`, extension);

describe('an execution listener of Camunda 7', () => {
  test('sets a variable before and after its element, and on a flow', () => {
    const file = vendorFile(
      node('userTask', '', noting('start') + noting('end')) +
        flowTo('u', noting('take')) +
        element('userTask', 'u'),
    );
    const instance = instanceOf(file).start();
    assert.equal(instance.variables.seen, 1);
    assert.equal(instance.complete('n').variables.seen, 122);
    assert.deepEqual(instance.active, ['u']);
  });

  test('is a task for the workers of its class, with its fields, if the package allows that', () => {
    const code =
      '<camunda:executionListener event="end" class="org.example.Log"><camunda:field name="level" stringValue="info"/></camunda:executionListener>';
    const instance = instanceOf(vendorFile(node('task', '', code)), {
      unboundTasks: 'external-task',
    }).start();
    assert.deepEqual(
      instance.sends.map(({ elementId, channel, headers }) => [elementId, channel, headers.level]),
      [['n.after.1', 'org.example.Log', 'info']],
    );
    assert.equal(instance.answer('n.after.1').status, 'completed');
  });

  test('runs beside mappings that have none of its variables, and on a boundary event', () => {
    const input =
      '<camunda:inputOutput><camunda:inputParameter name="a">1</camunda:inputParameter></camunda:inputOutput>';
    const boundary = element(
      'boundaryEvent',
      'b',
      'attachedToRef="n"',
      noting('end'),
      '<bpmn:errorEventDefinition/>',
    );
    const task = node('serviceTask', 'camunda:type="external" camunda:topic="t"', input + noting('start'));
    const instance = instanceOf(vendorFile(task + boundary)).start();
    assert.deepEqual(instance.sends[0].body, { seen: 1, a: '1' });
    assert.deepEqual(instance.fail('n', 'any').variables, { seen: 12 });
  });

  test('is refused where no task can stand for it', () => {
    const input =
      '<camunda:inputOutput><camunda:inputParameter name="a">${seen}</camunda:inputParameter></camunda:inputOutput>';
    assertRefused(
      vendorFile(node('task', '', input + noting('start'))),
      '<camunda:executionListener',
      /mappings/,
    );
    assertRefused(
      vendorFile(node('exclusiveGateway', '', noting('end')) + flowTo('e', '') + element('endEvent', 'e')),
      '<camunda:executionListener',
      /after the element/,
    );
  });
});
