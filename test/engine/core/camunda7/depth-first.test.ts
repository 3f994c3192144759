/** Camunda 7's rules of execution, where they meet what no recorded trace has: slow workers and operators. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import {
  external,
  file,
  input,
  io,
  output,
  started,
  UNBOUND,
} from '../../../definitions/vendors/camunda7-file.ts';
import { chain, compileVendor, element, instanceOf, node } from '../../../definitions/vendors/vendor-file.ts';
import { Instance } from '../instance.ts';

const code = (id, attributes = '', inside = '') =>
  element('serviceTask', id, `camunda:class="${id}" ${attributes}`, '', inside);
const user = (id, extensions = '') => element('userTask', id, '', extensions);
const fork = (...ids) => node('parallelGateway', '') + ids.map((id) => chain('n', id)).join('');
const loop = (attributes = '') =>
  `<bpmn:multiInstanceLoopCharacteristics camunda:collection="items" camunda:elementVariable="item" ${attributes}/>`;
const atEnd = (name) => `<camunda:executionListener event="end" class="${name}"/>`;
const TIMER =
  '<bpmn:timerEventDefinition><bpmn:timeDuration>PT1H</bpmn:timeDuration></bpmn:timerEventDefinition>';
const boundary = (on, definition, attributes = '') =>
  element('boundaryEvent', 'b', `attachedToRef="${on}" ${attributes}`, '', definition) +
  user('caught') +
  chain('b', 'caught');
const run = (inside, variables = {}, options = {}) => started(inside, variables, { ...UNBOUND, ...options });

const ROOTS = '<bpmn:error id="bad" errorCode="BAD"/><bpmn:signal id="g" name="stop"/>';
const ERROR = '<bpmn:errorEventDefinition errorRef="bad" camunda:errorCodeVariable="why"/>';
const SIGNAL = '<bpmn:signalEventDefinition signalRef="g"/>';
const failure = (id, extensions = '') =>
  element('endEvent', id, '', extensions, '<bpmn:errorEventDefinition errorRef="bad"/>');
const eventSubProcess = (definition, attributes = '', step = user('handle')) =>
  element(
    'subProcess',
    'on',
    'triggeredByEvent="true"',
    '',
    element('startEvent', 'event', attributes, '', definition) + step + chain('event', 'handle'),
  );

describe('code that a worker runs', () => {
  const branches = fork('x', 'y') + code('x') + code('y');

  test('is handed out one task at a time, with the variables that the task before has set', () => {
    const instance = run(code('n', '', loop()), { items: [5000, 20, 3], total: 0 });
    while (instance.status === 'running') {
      assert.deepEqual(instance.waits, ['call:n']);
      const { total, item } = instance.sends.at(-1).body;
      instance.answer('n', { total: total + item });
    }
    assert.equal(instance.variables.total, 5023);
  });

  test('is handed out together where the model marks it asynchronous', () => {
    const mark = 'camunda:asyncBefore="true"';
    assert.deepEqual(run(fork('x', 'y') + code('x', mark) + code('y', mark)).waits, ['call:x', 'call:y']);
    assert.deepEqual(run(code('n', '', loop(mark)), { items: [1, 2] }).waits, ['call:n', 'call:n']);
    assert.deepEqual(run(fork('x', 'y') + code('x', mark) + code('y')).waits, ['call:y']);
  });

  test('makes results that arrive meanwhile wait, each with its own variables', () => {
    const inside =
      element('startEvent', 'in') + external('price') + code('add') + chain('in', 'price', 'add');
    const instance = run(node('subProcess', '', '', loop() + inside), { items: [1, 2, 3], total: 0 });
    for (const price of [100, 20, 3]) instance.answer('price', { price });
    while (instance.status === 'running') {
      const { total, price } = instance.sends.at(-1).body;
      instance.answer('add', { total: total + price });
    }
    assert.equal(instance.variables.total, 123);
  });

  test('lets the results that wait for it grow only to the size limit of the instance', () => {
    const { process, snapshot } = run(fork('e', 'x') + external('e') + code('x'));
    const instance = Instance.at(process, snapshot, { maxInstanceBytes: 100_000 });
    instance.answer('e', { scan: 'x'.repeat(200_000) });
    assert.equal(instance.failureCode, 'SUTRA.CORE.INSTANCE_TOO_LARGE');
    instance.retry().answer('x');
    assert.deepEqual([instance.status, instance.variables.scan.length], ['completed', 200_000]);
  });

  test('holds back neither a timer nor an operator', () => {
    const instance = run(fork('u', 'x', 'y') + user('u') + code('x') + code('y') + boundary('u', TIMER));
    assert.deepEqual(instance.fire('b').waits, ['call:x', 'user-task:caught']);
    instance.mustAdvance({
      kind: 'move',
      moves: [{ from: 'x', to: 'caught', tokenId: null }],
      variables: {},
    });
    assert.deepEqual(instance.waits, ['call:y', 'user-task:caught', 'user-task:caught']);
    assert.equal(instance.cancel().snapshot.agenda, undefined);
  });

  test('ends only its own path with an error that nothing catches', () => {
    assert.deepEqual(run(branches + user('after') + chain('x', 'after')).fail('x', 'ANY').active, ['y']);
  });
});

describe('an interrupted activity', () => {
  const task = user(
    'n',
    atEnd('release') + io(input('step', 'begun') + output('reached', '${step}') + output('got', '${answer}')),
  );

  test('runs its end listener and the outputs that it can give, before the event goes on', () => {
    const instance = run(task + boundary('n', TIMER)).fire('b');
    assert.deepEqual(instance.waits, ['call:n.after.1']);
    instance.answer('n.after.1', { step: 'released' });
    assert.deepEqual([instance.active, instance.variables], [['caught'], { reached: 'released' }]);
  });

  test('waits for the retry of an end listener that fails', () => {
    const instance = run(task + boundary('n', TIMER))
      .fire('b')
      .fail('n.after.1', 'ANY');
    assert.equal(instance.failureCode, 'SUTRA.BPMN_ERROR.UNCAUGHT');
    assert.deepEqual(instance.retry().answer('n.after.1').active, ['caught']);
  });

  test('hands out its end listener when the instance is cancelled, if the client wants that', () => {
    const channels = [true, false].map((listeners) =>
      run(task)
        .mustAdvance({ kind: 'cancel', reason: '', lastWork: { listeners, outputs: true } })
        .sends.map(({ channel }) => channel),
    );
    assert.deepEqual(channels, [['release'], []]);
  });
});

test('the end listeners of an event sub-process and of a process run when their last token has ended', () => {
  const handler = element(
    'subProcess',
    'late',
    'triggeredByEvent="true"',
    atEnd('inner'),
    element('startEvent', 'due', '', '', TIMER),
  );
  const model = `<bpmn:extensionElements>${atEnd('outer')}</bpmn:extensionElements>${user('n')}${handler}`;
  const instance = run(model).fire('due').answer('late.after.1').answer('p.after.1', { closed: true });
  assert.deepEqual([instance.status, instance.variables], ['completed', { closed: true }]);
  const allowing = run(model, {}, { listeners: 'ignore-unsupported', codeChannel: 'code' });
  assert.deepEqual(allowing.complete('n').waits, ['call:p.after.1']);
});

test('a compensation event finds an activity that has listeners among its mappings', () => {
  const model =
    user('n', atEnd('note') + io(input('a', '1'))) +
    code('undo', 'isForCompensation="true"') +
    element('boundaryEvent', 'b', 'attachedToRef="n"', '', '<bpmn:compensateEventDefinition/>') +
    element('endEvent', 'e', '', '', '<bpmn:compensateEventDefinition activityRef="n"/>') +
    chain('n', 'e') +
    element('association', 'to-undo', 'sourceRef="b" targetRef="undo"');
  assert.deepEqual(run(model).complete('n').answer('n.after.1').waits, ['call:undo']);
});

test('a conditional event occurs at each change that its filter lets through', () => {
  const condition =
    '<bpmn:conditionalEventDefinition camunda:variableName="level" camunda:variableEvents="update"><bpmn:condition>${level > 1}</bpmn:condition></bpmn:conditionalEventDefinition>';
  const instance = run(user('n') + boundary('n', condition, 'cancelActivity="false"'));
  assert.deepEqual(instance.set({ level: 2 }).set({ other: 1 }).active, ['n']);
  assert.deepEqual(instance.set({ level: 3 }).complete('n', { level: 4 }).active, ['caught', 'caught']);
});

test('a sequential loop reads its collection again for each run', () => {
  const instance = run(code('n', '', loop('isSequential="true"')), { items: [1, 2] });
  assert.equal(instance.answer('n', { items: [7, 8, 9] }).sends.at(-1).body.item, 8);
  assert.equal(instance.answer('n').status, 'completed');
});

test('a loop marker repeats nothing', () => {
  const task = code('n', '', '<bpmn:standardLoopCharacteristics loopMaximum="2"/>');
  assert.equal(run(task).answer('n').status, 'completed');
});

test('the uncaught error of an external task ends its path', () => {
  assert.equal(run(external('n')).fail('n', 'ANY').status, 'completed');
});

test('the signal of a boundary event sets the inputs of its activity, and other variables outside', () => {
  const model =
    user('n', io(input('state', 'inner') + output('last', '${state}'))) +
    boundary('n', '<bpmn:signalEventDefinition signalRef="g"/>');
  const instance = instanceOf(file(model, '<bpmn:signal id="g" name="stop"/>')).start();
  assert.deepEqual(instance.signal('stop', { state: 'sent', other: 1 }).variables, {
    last: 'sent',
    other: 1,
  });
});

test('nested joins in a cycle do not wait for each other, and the inner one gets a warning', () => {
  const gateways = Object.entries({
    n: 'exclusive',
    fork: 'parallel',
    choose: 'inclusive',
    inner: 'inclusive',
    outer: 'parallel',
  });
  const unused =
    '<bpmn:sequenceFlow id="never" sourceRef="choose" targetRef="inner"><bpmn:conditionExpression>${false}</bpmn:conditionExpression></bpmn:sequenceFlow>';
  const model =
    gateways.map(([id, kind]) => element(`${kind}Gateway`, id)).join('') +
    user('beside') +
    user('again') +
    unused +
    chain('n', 'fork', 'choose', 'inner', 'outer', 'again', 'n') +
    chain('fork', 'beside', 'outer');
  assert.deepEqual(run(model).complete('beside').active, ['again']);
  assert.match(
    compileVendor(file(model))
      .findings.map(({ message }) => message)
      .join(),
    /"inner" goes on when the other branches/,
  );
});

test("an older file that calls Activiti's namespace camunda has Camunda's order", () => {
  const older = file(fork('x', 'y') + code('x') + code('y')).replace(
    'http://camunda.org/schema/1.0/bpmn',
    'http://activiti.org/bpmn',
  );
  assert.deepEqual(instanceOf(older, UNBOUND).start().waits, ['call:x']);
});

test('the end listener of an error end event sees the caught error, and also runs if nothing catches it', () => {
  const [caught, uncaught] = [eventSubProcess(ERROR), ''].map((handler) =>
    instanceOf(file(failure('n', atEnd('note')) + handler, ROOTS), UNBOUND).start(),
  );
  assert.equal(caught.sends[0].body.why, 'BAD');
  assert.deepEqual(caught.answer('n.before.1').waits, ['user-task:handle']);
  assert.equal(uncaught.answer('n.before.1').status, 'completed');
});

test('the uncaught error of an execution listener ends its path', () => {
  const model = user('n', '<camunda:executionListener event="start" class="check"/>');
  assert.equal(run(model).fail('n.before.1', 'ANY').status, 'completed');
});

test('an error event sub-process catches the error of a process that it has called', () => {
  const called = `<bpmn:process id="q" isExecutable="true">${element('startEvent', 'in') + user('try') + failure('out') + chain('in', 'try', 'out')}</bpmn:process>`;
  const model =
    failure('n') + eventSubProcess(ERROR, '', element('callActivity', 'handle', 'calledElement="q"'));
  const { processes } = compileVendor(file(model, ROOTS + called));
  const instance = new Instance(
    processes.find(({ id }) => id === 'p'),
    { callable: processes },
  ).start();
  assert.deepEqual(instance.complete('try').waits, ['user-task:try']);
});

describe("the condition of a process's event sub-process", () => {
  const condition =
    '<bpmn:conditionalEventDefinition><bpmn:condition>${level > 1}</bpmn:condition></bpmn:conditionalEventDefinition>';

  test('is evaluated at the start, and again for each variable of the start', () => {
    const { waits } = run(user('n') + eventSubProcess(condition, 'isInterrupting="false"'), {
      level: 2,
      other: 1,
    });
    assert.equal(waits.filter((wait) => wait === 'user-task:handle').length, 3);
  });

  test("waits for the process's start listeners", () => {
    const listener =
      '<bpmn:extensionElements><camunda:executionListener event="start" class="open"/></bpmn:extensionElements>';
    const instance = run(listener + user('n') + eventSubProcess(condition), { level: 2 });
    assert.deepEqual(instance.answer(instance.sends[0].elementId).waits, ['user-task:handle']);
  });
});

test('a sequential loop is compensated with its last inputs, and not for a run that an uncaught error ended', () => {
  const model =
    element(
      'serviceTask',
      'n',
      'camunda:class="book"',
      io(input('seen', '${count}')),
      loop('isSequential="true"'),
    ) +
    code('undo', 'isForCompensation="true"') +
    element('boundaryEvent', 'b', 'attachedToRef="n"', '', '<bpmn:compensateEventDefinition/>') +
    element('endEvent', 'e', '', '', '<bpmn:compensateEventDefinition/>') +
    chain('n', 'e') +
    element('association', 'to-undo', 'sourceRef="b" targetRef="undo"');
  const instance = run(model, { items: [1, 2], count: 5 })
    .fail('n', 'ANY')
    .answer('n');
  assert.equal(instance.sends.at(-1).body.seen, 5);
  assert.equal(instance.answer('undo').status, 'completed');
});

describe('a warning', () => {
  const joined =
    fork('x', 'y') +
    user('x') +
    user('y') +
    element('parallelGateway', 'j') +
    chain('x', 'j') +
    chain('y', 'j');
  const looped = (kind, attributes) => node(kind, attributes, io(input('a', '${item}')), loop());
  const signalled = user('n') + boundary('n', SIGNAL);
  const thrower = node('intermediateThrowEvent', '', '', SIGNAL);
  const warningsOf = (inside) =>
    compileVendor(file(inside, ROOTS), UNBOUND)
      .findings.filter((finding) => !finding.code.endsWith('TASK_UNBOUND'))
      .map(({ message }) => message);

  for (const [warning, differing, alike] of [
    [/"j" can wait for a token/, joined + boundary('x', TIMER), joined],
    [
      /"n" gives its input parameters the "item"/,
      looped('userTask', ''),
      looped('serviceTask', 'camunda:type="external" camunda:topic="t"'),
    ],
    [/"b" and "event" wait for the same signal/, signalled + eventSubProcess(SIGNAL), signalled],
    [
      /"n" interrupts its own scope/,
      thrower + eventSubProcess(SIGNAL),
      thrower + eventSubProcess(SIGNAL, 'isInterrupting="false"'),
    ],
    [
      /"n" hands out asynchronous code together/,
      code('n', '', loop('camunda:asyncBefore="true"')),
      code('n', 'camunda:asyncBefore="true"', loop()),
    ],
    [/"n" has no message/, node('receiveTask', ''), user('n')],
  ]) {
    test(`says ${warning.source} only where Camunda 7 differs`, () => {
      assert.match(warningsOf(differing).join(), warning);
      assert.deepEqual(warningsOf(alike), []);
    });
  }
});
