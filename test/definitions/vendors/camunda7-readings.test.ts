import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import {
  choice,
  escaped,
  external,
  file,
  input,
  io,
  output,
  scriptTask,
  started,
  UNBOUND,
} from './camunda7-file.ts';
import { chain, compileVendor, element, instanceOf, node } from './vendor-file.ts';

const expression = (text, more = '') => node('serviceTask', `camunda:expression="${escaped(text)}" ${more}`);

describe('as in Camunda 7', () => {
  test('a script without a language is JUEL', () => {
    const resultOf = (text) =>
      started(scriptTask(null, text, 'camunda:resultVariable="r"'), { a: 4 }).variables.r;
    assert.deepEqual([resultOf('${a + 1}'), resultOf('a'), resultOf('=a')], [5, 'a', 4]);
  });

  test('a value without a result variable is not kept', () => {
    assert.deepEqual(started(expression('${order}'), { order: { id: 1 } }).variables, { order: { id: 1 } });
  });

  test('a blank attribute says nothing', () => {
    const task = node(
      'serviceTask',
      'camunda:type="" camunda:expression="" camunda:class="" camunda:delegateExpression="${pay}"',
    );
    assert.equal(started(task, {}, UNBOUND).sends[0].channel, 'pay');
  });

  test('the last of repeated mappings counts, and a name may have dots', () => {
    const mappings = `<camunda:in source="a" target="x"/><camunda:in source="b.c" target="x"/>
      <camunda:out sourceExpression="\${1}" target="y.z"/><camunda:out source="x" target="y.z"/>`;
    const called =
      '<bpmn:process id="called" isExecutable="true"><bpmn:startEvent id="c"/></bpmn:process></bpmn:definitions>';
    const text = file(node('callActivity', 'calledElement="called"', mappings)).replace(
      '</bpmn:definitions>',
      called,
    );
    assert.equal(instanceOf(text).start({ variables: { a: 1, 'b.c': 2 } }).variables['y.z'], 2);
  });

  test('an activity with a bare loop marker runs once', () => {
    assert.equal(
      started(node('userTask', '', '', '<bpmn:standardLoopCharacteristics/>')).complete('n').status,
      'completed',
    );
  });

  test('an input is local whatever its name', () => {
    const task = external('n', io(input('request-id', '7')));
    assert.deepEqual(started(task).answer('n').variables, {});
  });

  const handler = (id, inside = '') =>
    element(
      'subProcess',
      id,
      'triggeredByEvent="true"',
      '',
      `<bpmn:startEvent id="${id}-start"><bpmn:errorEventDefinition/></bpmn:startEvent>${chain(`${id}-start`, `${id}-task`)}${external(`${id}-task`)}`,
    ) + inside;

  test('the first of two handlers of every error takes it', () => {
    const model = external('n') + handler('one') + handler('two');
    assert.equal(started(model).fail('n', 'X').sends.at(-1).channel, 'one-task');
  });

  test('boundary events of an event sub-process wait while it runs', () => {
    const boundary = (id, definition) =>
      element('boundaryEvent', id, 'attachedToRef="one"', '', definition) +
      chain(id, `${id}-task`) +
      external(`${id}-task`);
    const timer =
      '<bpmn:timerEventDefinition><bpmn:timeDuration>${wait}</bpmn:timeDuration></bpmn:timerEventDefinition>';
    const model =
      external('n') +
      handler('one', boundary('failed', '<bpmn:errorEventDefinition/>') + boundary('late', timer));
    const handling = () => started(model, { wait: 'PT1H' }).fail('n', 'X');
    assert.deepEqual(handling().fail('one-task', 'Y').active, ['failed-task']);
    assert.deepEqual(handling().fire('late').active, ['late-task']);
    assert.equal(handling().answer('one-task').status, 'completed');
    const repaired = started(model).fail('n', 'X').set({ wait: 'PT1H' }).retry();
    assert.equal(repaired.fire('late').answer('late-task').status, 'completed');
  });

  test('the name of a variable may be computed', () => {
    const gateway = choice(
      "${execution.hasVariable(prefix.concat('Ok')) && execution.getVariable(prefix.concat('Ok'))}",
    );
    assert.deepEqual(started(gateway, { prefix: 'a', aOk: true }).active, ['yes']);
    assert.deepEqual(started(gateway, { prefix: 'b', aOk: true }).active, ['no']);
    assert.equal(started(expression('${execution.setVariable(name, 1)}'), { name: 'x' }).variables.x, 1);
  });

  test('an expression may be long', () => {
    const text = `${'Dear customer. '.repeat(4_000)}\${name}`;
    const task = external('n', io(input('letter', text)));
    assert.equal(started(task, { name: 'Ann' }).sends[0].body.letter, text.replace('${name}', 'Ann'));
    const problemWith = (feel) => compileVendor(file(scriptTask('feel', feel))).findings[0]?.message ?? '';
    const many = (item) => Array.from({ length: 2_000 }, () => item).join();
    assert.equal(problemWith(`[${many('a')}]`), '');
    assert.match(problemWith(`{${many('a: 1')}}`), /more than 1000 entries/);
    assert.match(problemWith(`{"a-b": [${many('a')}]}`), /more than 3000 words/);
  });
});

describe('in a translated expression, a name means its variable', () => {
  for (const name of ['count', 'date', 'string', 'context', 'payload', 'header', 'event']) {
    test(`also ${name}, when it is not set`, () => {
      const task = external(
        'n',
        io(
          output('value', `\${execution.getVariable('${name}')}`) +
            output('has', `\${execution.hasVariable('${name}')}`),
        ),
      );
      assert.deepEqual(started(task).answer('n', { a: 1 }).variables, { a: 1, value: null, has: false });
      assert.equal(started(task, { [name]: 3 }).answer('n').variables.value, 3);
    });
  }

  test('also beside the counts of a loop', () => {
    const loop = `<bpmn:multiInstanceLoopCharacteristics><bpmn:loopCardinality>3</bpmn:loopCardinality>
      <bpmn:completionCondition>\${nrOfCompletedInstances == numberOfInstances}</bpmn:completionCondition></bpmn:multiInstanceLoopCharacteristics>`;
    const task = node(
      'serviceTask',
      'camunda:type="external" camunda:topic="t"',
      io(input('all', '${nrOfInstances}')),
      loop,
    );
    const instance = started(task, { numberOfInstances: 1 });
    assert.equal(instance.sends[0].body.all, 3);
    assert.equal(instance.answer('n').status, 'completed');
  });

  test('also after an entry of a map with that key, and in `date && time`', () => {
    const entries = [
      ['a', 'first'],
      ['b', '${a}'],
      ['a', 'last'],
    ].map(([key, value]) => `<camunda:entry key="${key}">${value}</camunda:entry>`);
    const task = external('n', io(input('map', `<camunda:map>${entries.join('')}</camunda:map>`)));
    assert.deepEqual(started(task, { a: 1 }).sends[0].body.map, { a: 'last', b: 1 });
    assert.deepEqual(started(choice('${null != date && time != null}'), { date: 1, time: 2 }).active, [
      'yes',
    ]);
  });
});
