/** Camunda 7's execution listeners, which run as tasks, and its task listeners. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { escaped, external, file, input, io, output, script, started, UNBOUND } from './camunda7-file.ts';
import { assertRefused, chain, compileVendor, element, instanceOf, node, vendorFile } from './vendor-file.ts';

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
    const local = '<camunda:in variables="all" local="true"/>' + io(input('a', '${seen}'));
    assertRefused(
      file(node('callActivity', 'calledElement="q"', local + noting('start'))),
      '<camunda:executionListener',
      /mappings/,
    );
    const choosing =
      '<bpmn:sequenceFlow id="g" sourceRef="n" targetRef="e"><bpmn:conditionExpression>${a}</bpmn:conditionExpression></bpmn:sequenceFlow>';
    assertRefused(
      file(node('inclusiveGateway', '', noting('end')) + choosing + element('endEvent', 'e')),
      '<camunda:executionListener',
      /after the element/,
    );
  });
});

const CODE = { ...UNBOUND, codeChannel: 'code' };
const workOf = (instance) => JSON.parse(instance.sends.at(-1).headers['sutra-work']);
const messagesOf = (inside, options) =>
  compileVendor(file(inside), options)
    .findings.map(({ message }) => message)
    .join('\n');

describe('the order of execution listeners', () => {
  const log = (event, value) =>
    listener(event, `expression="${escaped(`\${execution.setVariable('log', log.concat(${value}))}`)}"`);
  const logOf = (inside, variables = {}) => started(inside, { log: '', ...variables }).variables.log;
  const flow = (id, ends, extension, condition = '') => {
    const [source, target] = ends.split(' ');
    const inside = condition && `<bpmn:conditionExpression>${condition}</bpmn:conditionExpression>`;
    return element('sequenceFlow', id, `sourceRef="${source}" targetRef="${target}"`, extension, inside);
  };

  test('is inputs, start, end, outputs, and the element keeps its id', () => {
    const parameters = io(
      input('a', 'in${log}') + input('id', '${execution.currentActivityId}') + output('a', '${log}${id}'),
    );
    const task = node('userTask', '', log('end', 'answer') + log('start', 'a') + parameters);
    const instance = started(task + chain('n', 'u') + element('userTask', 'u'), { log: '-' });
    assert.deepEqual(instance.complete('n', { answer: '!' }).variables, {
      log: '-in-!',
      answer: '!',
      a: '-in-!n',
    });
  });

  test('is the same for each instance of a loop, which a boundary event interrupts', () => {
    const loop =
      '<bpmn:multiInstanceLoopCharacteristics isSequential="true" camunda:collection="${xs}" camunda:elementVariable="x"/>';
    const task = node(
      'userTask',
      '',
      log('start', 'x') + log('end', 'execution.getCurrentActivityId()'),
      loop,
    );
    const timer =
      '<bpmn:timerEventDefinition><bpmn:timeDuration>PT1H</bpmn:timeDuration></bpmn:timerEventDefinition>';
    const instance = started(task + element('boundaryEvent', 'b', 'attachedToRef="n"', '', timer), {
      log: '',
      xs: ['a', 'b', 'c'],
    });
    assert.equal(instance.complete('n').variables.log, 'anb');
    assert.equal(instance.fire('b').status, 'completed');
  });

  test('has the end listener of a worker’s task before its outputs', () => {
    const task = external('n', log('end', 'got') + io(input('a', 'x') + output('b', '${a}${log}')));
    assert.equal(started(task, { log: '' }).answer('n', { got: 'y' }).variables.b, 'xy');
    assert.equal(messagesOf(task), '');
  });

  test('has those of a call around its mappings', () => {
    const mappings =
      '<camunda:in variables="all"/><camunda:in source="log" target="b"/><camunda:out source="b" target="c"/>';
    const called =
      '<bpmn:process id="q" isExecutable="true"><bpmn:startEvent id="qs"/></bpmn:process></bpmn:definitions>';
    const call = node('callActivity', 'calledElement="q"', mappings + log('start', "'s'") + log('end', 'c'));
    const instance = instanceOf(file(call).replace('</bpmn:definitions>', called)).start({
      variables: { log: '' },
    });
    assert.equal(instance.variables.log, 'ss');
  });

  test('is choice, end of the gateway, flow, start of the target, wherever they are in the file', () => {
    const model =
      node('exclusiveGateway', 'default="no"', log('end', "'g'")) +
      element('task', 'a', '', log('start', "'a'")) +
      flow('yes', 'n a', log('take', "'y'"), "${log == ''}") +
      flow('no', 'n b', '') +
      element('task', 'b', '', log('start', "'b'"));
    assert.deepEqual([logOf(model), logOf(model, { log: '-' })], ['gya', '-gb']);
  });

  test('runs on a flow whose target comes first in the file and has a start listener', () => {
    const model =
      node('task', '') +
      element('task', 'a', '', noting('start')) +
      flowTo('a', listener('take', 'class="a.B"'));
    assert.deepEqual(started(model, {}, UNBOUND).active, ['g.take.1']);
  });

  test('has a join start for each token and end once', () => {
    const join = element('parallelGateway', 'j', '', log('start', "'s'") + log('end', "'e'"));
    const tasks = element('task', 'a') + element('task', 'b') + element('task', 'c') + element('task', 'd');
    assert.equal(
      logOf(
        node('parallelGateway', '') + tasks + join + chain('n', 'a', 'j', 'c') + chain('n', 'b', 'j', 'd'),
      ),
      'sse',
    );
  });

  test('has an end listener before a default flow, and one before a termination', () => {
    const end = element(
      'endEvent',
      'e',
      '',
      log('end', "'t'") + log('start', "'s'"),
      '<bpmn:terminateEventDefinition/>',
    );
    const model =
      node('task', 'default="else"', log('end', "'n'")) +
      flow('else', 'n e', '') +
      flow('if', 'n u', '', '${false}');
    assert.equal(logOf(model + end + element('userTask', 'u')), 'nst');
  });

  test('has those of an event after an event-based gateway, and of an event sub-process, when they occur', () => {
    const timer =
      '<bpmn:timerEventDefinition><bpmn:timeDuration>PT1H</bpmn:timeDuration></bpmn:timerEventDefinition>';
    const waits = ['a', 'b'].map((id) =>
      element('intermediateCatchEvent', id, '', log('end', "'e'") + log('start', `'${id}'`), timer),
    );
    const handler = element(
      'subProcess',
      'h',
      'triggeredByEvent="true"',
      log('start', 'execution.currentActivityId'),
      element('startEvent', 'hs', '', '', timer),
    );
    const model =
      node('eventBasedGateway', '') + waits.join('') + handler + chain('n', 'a') + chain('n', 'b');
    assert.deepEqual(
      ['b', 'hs'].map((id) => started(model, { log: '' }).fire(id).variables.log),
      ['be', 'h'],
    );
  });
});

describe('a task listener of Camunda 7', () => {
  const on = (event, code = `class="a.${event}"`, inside = '') =>
    `<camunda:taskListener event="${event}" ${code}>${inside}</camunda:taskListener>`;
  const command = (instance, kind, more) => ({
    kind,
    tokenId: instance.wait('user-task', 'n').tokenId,
    ...more,
  });
  const taskOf = (instance) => instance.wait('user-task', 'n').task;

  test('is work that says what to call and for which task, and sets variables and settings', () => {
    const listeners =
      on('assignment', '', script('javascript', 'task.setVariable("a", 1)')) +
      on('create', 'expression="${desk.route(task, task.id, amount, execution.tenantId)}"');
    const instance = started(
      node('userTask', 'camunda:assignee="ada"', listeners),
      { amount: 5, task: { id: 1 } },
      CODE,
    );
    const { bean, method, event, element: id, arguments: given, task } = workOf(instance);
    assert.deepEqual([bean, method, event, id, task.assignee], ['desk', 'route', 'create', 'n', 'ada']);
    assert.deepEqual(
      given.map((each) => ('value' in each ? each.value : 'error')),
      ['error', 'error', 5, 'error'],
    );
    instance.answer('n', { routed: true, '@result': { corrections: { assignee: 'bob' } } });
    const second = workOf(instance);
    assert.deepEqual(
      [second.listener, second.language, second.task.assignee],
      ['n.assignment.1', 'javascript', 'bob'],
    );
    assert.equal(taskOf(instance.answer('n')).assignee, 'bob');
    assert.deepEqual(instance.variables, { amount: 5, task: { id: 1 }, routed: true });
  });

  test('runs for an update and then for the assignment, if the assignee changes', () => {
    const instance = started(node('userTask', '', on('assignment') + on('update')), {}, CODE);
    const eventsOf = (kind, more) => {
      const events = [];
      instance.mustAdvance(command(instance, kind, more));
      for (; instance.wait('user-task', 'n').change !== undefined; instance.answer('n'))
        events.push(workOf(instance).event);
      return events;
    };
    assert.deepEqual(instance.sends, []);
    assert.deepEqual(eventsOf('assignUserTask', { assignee: 'ada' }), ['update', 'assignment']);
    assert.deepEqual(eventsOf('updateUserTask', { settings: { priority: 7 } }), ['update']);
    assert.deepEqual(eventsOf('updateUserTask', { settings: { assignee: 'bob' } }), ['update', 'assignment']);
  });

  test('sees the variables of a completion, overrides them before the outputs, and may deny it or throw', () => {
    const task = node(
      'userTask',
      '',
      on('complete', 'expression="${check.of(ok)}"') + io(output('out', '${ok}')),
    );
    const model =
      task +
      element('boundaryEvent', 'b', 'attachedToRef="n"', '', '<bpmn:errorEventDefinition/>') +
      element('userTask', 'u') +
      chain('b', 'u');
    const completed = () => started(model, {}, CODE).complete('n', { ok: 'asked' });
    assert.equal(workOf(completed()).arguments[0].value, 'asked');
    assert.deepEqual(completed().answer('n', { ok: 'checked' }).variables, { ok: 'checked', out: 'checked' });
    assert.deepEqual(
      completed()
        .answer('n', { '@result': { denied: true } })
        .complete('n')
        .answer('n').status,
      'completed',
    );
    assert.deepEqual(completed().fail('n', 'any').active, ['u']);
  });

  test('fails the instance with a result that is not understood, and runs again after a retry', () => {
    const instance = started(node('userTask', '', on('create')), {}, CODE);
    assert.equal(instance.answer('n', { '@result': { corrections: { name: 'x' } } }).status, 'failed');
    assert.equal(instance.retry().answer('n').complete('n').status, 'completed');
  });

  test('for a deletion is sent when the instance is cancelled', () => {
    const task = node('userTask', '', on('delete', 'expression="${desk.drop(order, order + 1)}"'));
    const { event, arguments: given } = workOf(started(task, { order: 7 }, CODE).cancel());
    assert.deepEqual([event, given[0].value, typeof given[1].error], ['delete', 7, 'string']);
  });

  test('is left out if the package allows that, and has no channel for code', () => {
    const task = node('userTask', '', on('create'));
    for (const options of [
      { ...CODE, listeners: 'ignore' },
      { ...UNBOUND, listeners: 'ignore-unsupported' },
    ])
      assert.deepEqual(started(task, {}, options).sends, []);
    assert.equal(started(task, {}, UNBOUND).sends[0].channel, 'a.create');
  });

  test('is refused for a timeout, or if it names nothing', () => {
    assert.match(messagesOf(node('userTask', '', on('timeout')), CODE), /its event is "timeout"/);
    assert.match(messagesOf(node('userTask', '', on('create', 'class=""')), CODE), /names no class/);
  });
});

describe('a worker computes', () => {
  test('an assignee from a function, for each instance of a loop', () => {
    const loop =
      '<bpmn:multiInstanceLoopCharacteristics camunda:collection="${xs}" camunda:elementVariable="x"/>';
    const instance = started(
      node('userTask', 'camunda:assignee="${owner(x).name}"', '', loop),
      { xs: [1] },
      CODE,
    );
    assert.equal(instance.sends[0].body.x, 1);
    instance.answer('n.before.value.1', { value1_n: 'ada' });
    assert.equal(instance.wait('user-task', 'n').task.assignee, 'ada');
  });

  test('an output from the inputs', () => {
    const instance = started(
      external('n', io(input('a', 'x') + output('b', '${text.of(a)}'))),
      {},
      CODE,
    ).answer('n');
    assert.equal(workOf(instance).arguments[0].value, 'x');
    assert.deepEqual(instance.answer('n.after.value.1', { b: 'X' }).variables, { b: 'X' });
  });
});
