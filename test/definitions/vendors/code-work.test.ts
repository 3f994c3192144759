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
  script,
  scriptTask,
  started,
  UNBOUND,
} from './camunda7-file.ts';
import { chain, compileVendor, element, node } from './vendor-file.ts';

const workOf = (instance, nth = 0) => JSON.parse(instance.sends.at(nth).headers['sutra-work']);
const bean = (text, more = '') => node('serviceTask', `camunda:expression="${escaped(text)}" ${more}`);
const codes = (inside, options) =>
  compileVendor(file(inside), options).findings.map(({ code }) => code.split('.').at(-1));

describe('the task for code tells its worker', () => {
  test('the bean, the method and its evaluated arguments', () => {
    const task = bean(
      "${stock.has(item, order.lines[0], 'a,)', execution, audit)}",
      'camunda:resultVariable="ok"',
    );
    const work = workOf(started(task, { item: 'größe', order: { lines: [3] } }, UNBOUND));
    assert.deepEqual(
      [work.kind, work.bean, work.method, work.resultVariable],
      ['expression', 'stock', 'has', 'ok'],
    );
    assert.deepEqual(work.arguments.slice(0, 3), [
      { text: 'item', variable: 'item', value: 'größe' },
      { text: 'order.lines[0]', value: 3 },
      { text: "'a,)'", value: 'a,)' },
    ]);
    assert.deepEqual(
      work.arguments.slice(3).map(({ text, error }) => [text, typeof error]),
      [
        ['execution', 'string'],
        ['audit', 'string'],
      ],
    );
  });

  test('the class and its fields, of which plain ones are headers too', () => {
    const fields = `<camunda:field name="to" stringValue="x"/><camunda:field name="to" expression="\${mail}"/>
      <camunda:field name="text"><camunda:string>a\nb</camunda:string></camunda:field><camunda:field name="large" expression="\${large}"/>`;
    const instance = started(
      node('serviceTask', 'camunda:class="com.acme.Mail"', fields),
      { mail: 'a@b', large: ['x'.repeat(40_000)] },
      UNBOUND,
    );
    assert.deepEqual(Object.keys(instance.sends[0].headers), ['to', 'sutra-work']);
    assert.deepEqual(workOf(instance), {
      kind: 'class',
      class: 'com.acme.Mail',
      fields: {
        to: { text: '${mail}', variable: 'mail', value: 'a@b' },
        text: { text: 'a\nb', value: 'a\nb' },
        large: { text: '${large}', variable: 'large', error: 'the value is too large' },
      },
    });
  });

  test('the script, and the class and method if it only calls one, all on one channel', () => {
    const text = 'import com.acme.Pay\ndef pay = new Pay()\npay.charge(execution, n + 1)';
    const instance = started(scriptTask('Groovy', text), { n: 1 }, { ...UNBOUND, codeChannel: 'java' });
    const { arguments: args, ...work } = workOf(instance);
    assert.equal(instance.sends[0].channel, 'java');
    assert.deepEqual(work, {
      kind: 'script',
      language: 'groovy',
      script: text,
      class: 'com.acme.Pay',
      method: 'charge',
    });
    assert.deepEqual(args[1], { text: 'n + 1', value: 2 });
  });
});

test('the result variable is what the worker names so, or else its whole answer', () => {
  const after = (answer) =>
    started(bean('${stock.has()}', 'camunda:resultVariable="ok"'), {}, UNBOUND).answer('n', answer).variables;
  assert.deepEqual(after({ ok: true, more: 1 }), { ok: true, more: 1 });
  assert.deepEqual(after(false), { ok: false });
  assert.deepEqual(after({ id: 1 }), { ok: { id: 1 } });
});

describe('a value that only code can compute', () => {
  test('comes from a task before its gateway', () => {
    for (const gateway of [choice('${stock.has(item)}'), choice('Stock.has(item)', 'groovy')]) {
      assert.match(codes(gateway).join(), /EXPRESSION_REFUSED|CODE_NOT_EXECUTED/);
      for (const [value, branch] of [
        [true, 'yes'],
        [false, 'no'],
      ]) {
        const instance = started(gateway, { item: 1 }, UNBOUND);
        assert.deepEqual(
          instance.answer('n.before.value.1', { [workOf(instance).resultVariable]: value }).active,
          [branch],
        );
      }
    }
  });

  test('comes from a task before an input or a timer, and after an output', () => {
    const timer =
      '<bpmn:timerEventDefinition><bpmn:timeDuration>${times.wait()}</bpmn:timeDuration></bpmn:timerEventDefinition>';
    const task = external(
      'n',
      io(input('url', '${urls.of("a")}') + output('sum', script('groovy', 'Sums.of(a)'))),
    );
    const instance = started(
      task + element('boundaryEvent', 'late', 'attachedToRef="n"', '', timer),
      {},
      UNBOUND,
    );
    instance.answer('n.before.value.1', 'http://a').answer('n.before.value.2', 'PT1H');
    assert.equal(instance.sends.at(-1).body.url, 'http://a');
    assert.equal(instance.allWaits.filter(({ kind }) => kind === 'timer').length, 1);
    assert.equal(instance.answer('n', { a: 1 }).answer('n.after.value.1', 3).variables.sum, 3);
    assert.equal(instance.status, 'completed');
  });

  test('is kept apart for each run of a sub-process', () => {
    const inside = `<bpmn:multiInstanceLoopCharacteristics><bpmn:loopCardinality>2</bpmn:loopCardinality></bpmn:multiInstanceLoopCharacteristics>
      <bpmn:startEvent id="in"/>${chain('in', 't')}${external('t', io(input('a', '${x.a()}') + input('b', '${x.b()}')))}`;
    const instance = started(node('subProcess', '', '', inside), {}, UNBOUND);
    instance
      .answer('t.before.value.1', 1)
      .answer('t.before.value.2', 0)
      .answer('t.before.value.1', 2)
      .answer('t.before.value.2', 0);
    assert.deepEqual(
      instance.variablesIn('t').map(({ a }) => a),
      [1, 2],
    );
  });

  test('is refused where the task would not see what the code reads', () => {
    assert.ok(
      codes(external('n', io(input('a', '1') + output('a', '${x.of(a)}'))), UNBOUND).includes(
        'EXPRESSION_REFUSED',
      ),
    );
  });
});

describe('an option drops only the listeners that cannot run', () => {
  const task = node(
    'userTask',
    '',
    `<camunda:executionListener event="start" expression="\${execution.setVariable('stage', 1)}"/>
     <camunda:executionListener event="start" class="com.acme.Log"/><camunda:taskListener event="create" class="com.acme.Notify"/>`,
  );
  const dropped = (options) => codes(task, options).filter((code) => code === 'LISTENER_IGNORED').length;

  test('and keeps those that the engine evaluates', () => {
    for (const options of [{ listeners: 'ignore', ...UNBOUND }, { listeners: 'ignore-unsupported' }]) {
      const instance = started(task, {}, options);
      assert.deepEqual([instance.variables, instance.active, dropped(options)], [{ stage: 1 }, ['n'], 2]);
    }
  });

  test('and with ignore-unsupported those that a worker runs', () => {
    const options = { listeners: 'ignore-unsupported', ...UNBOUND };
    assert.deepEqual(workOf(started(task, {}, options)), {
      kind: 'class',
      class: 'com.acme.Log',
      event: 'start',
      element: 'n',
    });
    assert.equal(dropped(options), 1);
  });
});
