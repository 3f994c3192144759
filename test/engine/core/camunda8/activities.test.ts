/** The values, loops and compensation of a Camunda 8 process. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { DecisionDirectory } from '../../../../definitions/dmn/decision-directory.ts';
import { compileDecisions } from '../../../../definitions/dmn/decisions.ts';
import { chain, compileVendor, element, instanceOf } from '../../../definitions/vendors/vendor-file.ts';
import { between, migrated, textsAgainst } from '../migration.ts';
import {
  boundary,
  COMPENSATE,
  ERROR,
  eventSubProcess,
  file,
  FOR_COMPENSATION,
  fork,
  io,
  job,
  loop,
  MESSAGE,
  run,
  script,
  seenBy,
  subProcess,
  timer,
  undo,
} from './models.ts';

describe('a value that leaves an expression', () => {
  for (const [expression, expected] of [
    ['{due: [date("2031-03-01") + duration("P14D")]}', { due: ['2031-03-15'] }],
    ['date and time("2031-07-01T10:00:00@Europe/Berlin")', '2031-07-01T10:00:00+02:00'],
    ['[time("04:20:00"), time("04:20:00@Europe/Berlin")]', ['04:20', '04:20:00@Europe/Berlin']],
    ['[duration("PT26H"), duration("P14M")]', ['P1DT2H', 'P1Y2M']],
  ])
    test(`is JSON: ${JSON.stringify(expected)}`, () => {
      assert.deepEqual(run(script('n', expression, 'r')).variables.r, expected);
      assert.deepEqual(seenBy(run(job('n', io({ r: expression }))), 'n').r, expected);
    });

  test('has the digits of a double, unless it is whole', () => {
    const digits = (expression) =>
      run(script('n', expression, 'x') + script('o', 'string(x)', 'r') + chain('n', 'o')).variables.r;
    assert.equal(digits('1 / 3'), '0.3333333333333333');
    assert.equal(digits('9007199254740993'), '9007199254740993');
  });

  test('keeps its type for the next mapping of the element', () => {
    const mappings = io({ day: 'date("2031-03-01")', year: 'day.year' });
    assert.equal(seenBy(run(job('n', mappings)), 'n').year, 2031);
  });

  test('is still a time for a timer, also if it has passed', () => {
    const waiting = element('intermediateCatchEvent', 'w', '', '', timer('left'));
    const instance = run(script('n', '-duration("PT1M")', 'left') + waiting + chain('n', 'w'));
    assert.equal(instance.wait('timer', 'w').dueAtMs, instance.nowMs - 60_000);
  });

  test('loses the zeros of its scale in a string, with a warning', () => {
    const warnings = (expression) =>
      compileVendor(file(script('n', expression, 'r'))).findings.map(({ message }) => message);
    assert.match(
      warnings('"EUR " + string(decimal(x, 2))').join(),
      /^"n" turns a rounded number into a string/,
    );
    assert.deepEqual(warnings('string(floor(x)) + string(x)'), []);
  });

  test('is text as the item of a loop', () => {
    const dates = loop().replace('=items', '=[date(2031, 3, 1)]');
    assert.equal(seenBy(run(job('n', io({ r: '"on " + item' }), dates)), 'n').r, 'on 2031-03-01');
  });

  test('never comes from an implicit payload, header or event', () => {
    const { variables } = run(job('n', io({}, { r: '[payload, header, event]' }))).answer('n', { x: 1 });
    assert.deepEqual(variables.r, [null, null, null]);
  });
});

describe('a value of the wrong type fails', () => {
  const assigned = (setting, variables) =>
    run(
      element('userTask', 'n', '', `<zeebe:userTask/><zeebe:assignmentDefinition ${setting}="=x"/>`),
      variables,
    ).status;

  test('a user task', () => {
    assert.deepEqual(
      [{}, { x: 1 }, { x: 'ada' }].map((each) => assigned('assignee', each)),
      ['failed', 'failed', 'running'],
    );
    assert.deepEqual(
      [{}, { x: 'a' }, { x: [1] }, { x: [] }].map((each) => assigned('candidateGroups', each)),
      ['failed', 'failed', 'failed', 'running'],
    );
  });

  test("a user task's priority and dates", () => {
    const status = (setting, x) =>
      run(element('userTask', 'n', '', `<zeebe:userTask/><zeebe:${setting}="=x"/>`), { x }).status;
    assert.deepEqual(
      [100, 101, null].map((x) => status('priorityDefinition priority', x)),
      ['running', 'failed', 'failed'],
    );
    assert.deepEqual(
      ['2031-03-01T10:00:00Z', null, '', 'P1D'].map((x) => status('taskSchedule dueDate', x)),
      ['running', 'running', 'running', 'failed'],
    );
  });

  test('a decision that adds its outputs up', () => {
    const dmn = `<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" xmlns:modeler="http://camunda.org/schema/modeler/1.0"
      id="m" name="m" namespace="http://camunda.org/schema/1.0/dmn" modeler:executionPlatform="Camunda Cloud">
      <decision id="fees" name="fees"><decisionTable hitPolicy="COLLECT" aggregation="SUM">
        <input><inputExpression><text>1</text></inputExpression></input><output name="fee"/>
        <rule><inputEntry><text>-</text></inputEntry><outputEntry><text>fee</text></outputEntry></rule>
      </decisionTable></decision></definitions>`;
    const task = element(
      'businessRuleTask',
      'n',
      '',
      '<zeebe:calledDecision decisionId="fees" resultVariable="r"/>',
    );
    const { models } = compileDecisions([{ path: 'rules/fees.dmn', content: Buffer.from(dmn) }]);
    const decisions = new DecisionDirectory(models, true);
    const decided = (variables) => instanceOf(file(task), { decisions }).start({ variables });
    assert.equal(decided({ fee: 5 }).variables.r, 5);
    assert.equal(decided({}).failureCode, 'SUTRA.CORE.DECISION_FAILED');
  });

  test('a wait for a message', () => {
    assert.equal(
      run(job('n') + boundary('n', MESSAGE), { key: true }).failureCode,
      'SUTRA.CORE.ALIAS_VALUE_INVALID',
    );
  });
});

describe('a loop', () => {
  const given = { items: [1, 2, 3], results: 'old' };

  test('shows its outputs to its completion condition, with those of the run that ends', () => {
    const instance = run(job('n', '', loop({ until: 'count(results[item = "yes"]) = 2' })), given);
    instance.answer('n', { r: 'yes' }, 2).answer('n', { r: 'yes' });
    assert.deepEqual([instance.status, instance.variables.results], ['completed', ['yes', null, 'yes']]);
  });

  test('shows them to the jobs of later runs, and leaves the outer variable alone if it is interrupted', () => {
    const instance = run(job('n', '', loop({ isSequential: true })) + boundary('n', ERROR), given).answer(
      'n',
      { r: 'a' },
    );
    assert.deepEqual(seenBy(instance, 'n').results, ['a', null, null]);
    assert.equal(instance.fail('n', 'BAD').variables.results, 'old');
  });

  test('ignores a copy of its outputs that a worker returns', () => {
    const until = 'results[2] = "b"';
    const instance = run(job('n', '', loop({ isSequential: true, until })), given);
    instance.answer('n', { ...seenBy(instance, 'n'), r: 'a' });
    assert.equal(instance.variables.results, 'old');
    instance.answer('n', { ...seenBy(instance, 'n'), r: 'b' });
    assert.deepEqual([instance.status, instance.variables.results], ['completed', ['a', 'b', null]]);
  });

  test('keeps its runs apart in storage unless it reads its outputs', () => {
    assert.equal(run(job('n', '', loop()), given).snapshot.parts.length, 3);
    const reading = run(job('n', io({}, { r: 'count(results[item != null])' }), loop()), given);
    assert.deepEqual(reading.answer('n').answer('n').answer('n').variables.results, [0, 1, 2]);
  });

  test('that is sequential counts the runs that have begun', () => {
    const instance = run(job('n', '', loop({ isSequential: true, until: 'numberOfInstances = 2' })), given);
    assert.equal(instance.answer('n').answer('n').status, 'completed');
  });

  test('fails on an invalid completion condition after its last run', () => {
    const instance = run(job('n', '', loop({ until: 'done' })), { items: [1] }).answer('n', { r: 'a' });
    assert.equal(instance.failureCode, 'SUTRA.CORE.CONDITION_NOT_BOOLEAN');
    assert.deepEqual(instance.set({ done: false }).retry().variables.results, ['a']);
  });

  test('marker repeats nothing, and a task takes all its flows', () => {
    const marker = '<bpmn:standardLoopCharacteristics loopMaximum="3"/>';
    const never =
      '<bpmn:sequenceFlow id="no" sourceRef="n" targetRef="a"><bpmn:conditionExpression>=false</bpmn:conditionExpression></bpmn:sequenceFlow>';
    const model = job('n', '', marker, 'default="n-c"') + job('a') + job('c') + never + chain('n', 'c');
    assert.deepEqual(run(model).answer('n').active, ['a', 'c']);
  });
});

describe('compensation', () => {
  const thrown = (...ids) =>
    element('intermediateThrowEvent', 't', '', '', COMPENSATE) + job('z') + chain(...ids, 't', 'z');

  test('starts all handlers together, and waits for the last', () => {
    const instance = run(job('n') + job('a') + undo('n') + undo('a') + thrown('n', 'a'))
      .answer('n')
      .answer('a');
    assert.deepEqual(instance.active, ['aUndo', 'nUndo']);
    assert.deepEqual(instance.answer('nUndo').active, ['aUndo']);
    assert.deepEqual(instance.answer('aUndo').active, ['z']);
  });

  test('calls the handler of a loop once, also for no items', () => {
    const handlers = (items) => {
      const instance = run(job('n', '', loop()) + undo('n') + thrown('n'), { items });
      for (const _ of items) instance.answer('n');
      return instance.active;
    };
    assert.deepEqual([handlers([1, 2]), handlers([])], [['nUndo'], ['nUndo']]);
  });

  test('runs the handlers inside each run of a sub-process, beside its own', () => {
    const own = subProcess('nUndo', 'h', job('h')).replace('id="nUndo"', `id="nUndo" ${FOR_COMPENSATION}`);
    const instance = run(subProcess('n', 'a', loop() + job('a') + undo('a')) + undo('n', own) + thrown('n'), {
      items: [1, 2],
    });
    assert.deepEqual(instance.answer('a').answer('a').active, ['aUndo', 'aUndo', 'h']);
  });

  test('shows a handler the variables of the throw event, and none of its activity', () => {
    const inside = job('a', io({ own: '1' })) + undo('a');
    const more = element('endEvent', 't', '', '', COMPENSATE) + chain('eJob', 't');
    const handler = eventSubProcess('e', ERROR, { extensions: io({ why: '"late"' }), more });
    const instance = run(
      subProcess('n', 'a', inside, io({ x: '"inner"' })) + job('c') + chain('n', 'c') + handler,
      { x: 'outer' },
    );
    instance.answer('a').fail('c', 'BAD').answer('eJob');
    assert.deepEqual(seenBy(instance, 'aUndo'), { key: 'k', x: 'outer', why: 'late' });
    assert.equal(instance.answer('aUndo').status, 'completed');
  });

  test('continues after a migration between the runs of a loop', () => {
    const model = file(subProcess('n', 'a', loop() + job('a') + undo('a')) + undo('n') + thrown('n'));
    const halfway = between(instanceOf(model).process, instanceOf(model).process)
      .start({ variables: { items: [1, 2] } })
      .answer('a');
    const instance = migrated(halfway.answer('a'));
    assert.deepEqual(instance.answer('aUndo').answer('aUndo').answer('nUndo').active, ['z']);
  });

  test('reaches into a terminated sub-process, but not into an event sub-process that has ended', () => {
    const stop = element('endEvent', 'stop', '', '', '<bpmn:terminateEventDefinition/>') + chain('a', 'stop');
    const handler = eventSubProcess('e', MESSAGE, { isInterrupting: false, more: undo('eJob') });
    const instance = run(subProcess('n', 'a', job('a') + undo('a') + stop) + handler + thrown('n'));
    assert.deepEqual(instance.deliver('es').answer('eJob').answer('a').active, ['aUndo']);
  });
});

test('an ad hoc sub-process tests its completion condition when a path ends', () => {
  const inside =
    job('a') +
    job('c') +
    job('d') +
    chain('a', 'c') +
    '<bpmn:completionCondition>=true</bpmn:completionCondition>';
  const instance = run(
    element('adHocSubProcess', 'n', '', '<zeebe:adHoc activeElementsCollection="=ids"/>', inside),
    { ids: ['a', 'd'] },
  );
  assert.deepEqual(instance.answer('a').active, ['c', 'd']);
  assert.equal(instance.answer('c').status, 'completed');
});

test('a process completes after its end listener, which may be retried, and a second one is refused', () => {
  const listened = (...types) => {
    const listeners = types
      .map((type) => `<zeebe:executionListener eventType="end" type="${type}"/>`)
      .join('');
    const extensions = `<bpmn:extensionElements><zeebe:executionListeners>${listeners}</zeebe:executionListeners></bpmn:extensionElements>`;
    return file(job('n')).replace('<bpmn:startEvent', `${extensions}$&`);
  };
  const instance = instanceOf(listened('audit')).start().answer('n');
  assert.deepEqual(instance.waits, ['call:p.after.1']);
  assert.equal(instance.fail('p.after.1', 'BAD').retry().answer('p.after.1').status, 'completed');
  assert.match(
    compileVendor(listened('audit', 'notify'))
      .findings.map(({ message }) => message)
      .join(),
    /only one end listener/,
  );
});

test('a model with parallel work gets one warning that a failure stops all of it', () => {
  const warned = (inside) =>
    compileVendor(file(inside)).findings.flatMap(({ message, place }) =>
      message.includes('stand still') ? place.elementId : [],
    );
  assert.deepEqual(warned(fork('a', 'c') + job('a', '', loop()) + job('c')), ['n']);
  assert.deepEqual(warned(job('n') + boundary('n', MESSAGE, { isInterrupting: false })), ['b']);
  assert.deepEqual(warned(job('n', '', loop({ isSequential: true })) + boundary('n', MESSAGE)), []);
});
