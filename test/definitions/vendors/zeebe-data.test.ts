/** Variables in files of Camunda 8, run through the core. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { inbound } from '../../engine/core/instance.ts';
import { chain, element, instanceOf, node, zeebeFile } from './vendor-file.ts';

const job = '<zeebe:taskDefinition type="work"/>';
const io = (...mappings: readonly string[]): string =>
  `<zeebe:ioMapping>${mappings.join('')}</zeebe:ioMapping>`;
const input = (source: string, target: string): string =>
  `<zeebe:input source="${source}" target="${target}"/>`;
const output = (source: string, target: string): string =>
  `<zeebe:output source="${source}" target="${target}"/>`;
const loop = (attributes: string): string =>
  `<bpmn:multiInstanceLoopCharacteristics><bpmn:extensionElements><zeebe:loopCharacteristics inputCollection="=lines" inputElement="line" ${attributes}/></bpmn:extensionElements></bpmn:multiInstanceLoopCharacteristics>`;
const ROOTS = `<bpmn:message id="m" name="reply"><bpmn:extensionElements><zeebe:subscription correlationKey="=ref"/></bpmn:extensionElements></bpmn:message>
<bpmn:signal id="g" name="news"/><bpmn:error id="x" errorCode="DECLINED"/>`;
const MESSAGE = '<bpmn:messageEventDefinition messageRef="m"/>';
const SIGNAL = '<bpmn:signalEventDefinition signalRef="g"/>';
const ERROR = '<bpmn:errorEventDefinition errorRef="x"/>';

describe('input mappings of Camunda 8', () => {
  const sent = (mappings: string, variables: Record<string, never> | object): unknown =>
    instanceOf(zeebeFile(node('serviceTask', '', job + mappings))).start({ variables: { ...variables } })
      .sends[0]?.body;

  test('with nested targets read the hidden variable, and pass on only the mapped properties', () => {
    const mappings = io(
      input('=address.city', 'address.city'),
      input('=address.zip', 'address.zip'),
      input('=address.city + address.street', 'line'),
    );
    assert.deepEqual(sent(mappings, { address: { city: 'N', zip: '1', street: 'S' } }), {
      address: { city: 'N', zip: '1' },
      line: 'NS',
    });
  });

  test('see a null that an earlier one has set', () => {
    assert.deepEqual(sent(io(input('=null', 'a'), input('=a', 'b')), { a: 1 }), { a: null, b: null });
  });

  for (const source of ['', 'source=""']) {
    test(`declare a local null with <input ${source}>`, () => {
      const file = zeebeFile(node('serviceTask', '', job + io(`<zeebe:input ${source} target="note"/>`)));
      const instance = instanceOf(file).start({ variables: { note: 'outer' } });
      assert.deepEqual(instance.sends[0]?.body, { note: null });
      assert.deepEqual(instance.answer('n', { note: 'inner' }).variables, { note: 'outer' });
    });
  }

  test("can read the loop's item under the name that they set", () => {
    const file = zeebeFile(node('serviceTask', '', job + io(input('=line * 2', 'line')), loop('')));
    assert.deepEqual(instanceOf(file).start({ variables: { lines: [4] } }).sends[0]?.body, {
      lines: [4],
      loopCounter: 1,
      line: 8,
    });
  });

  test('are evaluated once for a called process that gets nothing else', () => {
    const call = '<zeebe:calledElement processId="child" propagateAllParentVariables="false"/>';
    const child = `<bpmn:process id="child">${element('serviceTask', 'inner', '', job)}</bpmn:process></bpmn:definitions>`;
    const file = zeebeFile(node('callActivity', '', call + io(input('=x + 1', 'x'), input('=x', 'a.b'))));
    const instance = instanceOf(file.replace('</bpmn:definitions>', child)).start({
      variables: { x: 1, y: 2 },
    });
    assert.deepEqual(instance.sends[0]?.body, { x: 2, a: { b: 2 } });
  });

  const eventSubProcess = (mappings: string): string =>
    zeebeFile(
      node('userTask', '') +
        element(
          'subProcess',
          'sub',
          'triggeredByEvent="true"',
          mappings,
          element('startEvent', 'on', '', '', SIGNAL) +
            element('serviceTask', 'inner', '', job) +
            chain('on', 'inner'),
        ),
      ROOTS,
    );

  test('of an event sub-process are its local variables', () => {
    const instance = instanceOf(eventSubProcess(io(input('=x + 1', 'x'))))
      .start({ variables: { x: 1 } })
      .signal('news');
    assert.deepEqual(instance.sends[0]?.body, { x: 2 });
    assert.deepEqual(instance.answer('inner', { x: 9 }).variables, { x: 1 });
    const mapped = instanceOf(eventSubProcess(io(input('=1', 'x'), output('=x', 'y'))));
    assert.deepEqual(mapped.start().signal('news').answer('inner').variables, { y: 1 });
  });

  test('of an event that throws a signal are its payload', () => {
    const mappings = io(input('=x // the value', 'a.b'), input('two', 'a.c'), input('=a.b', 'd'));
    const instance = instanceOf(zeebeFile(node('endEvent', '', mappings, SIGNAL), ROOTS)).start({
      variables: { x: 1 },
    });
    assert.deepEqual(instance.ofKind('signalThrown')[0]?.payload, { a: { b: 1, c: 'two' }, d: 1 });
  });
});

describe('output mappings of Camunda 8', () => {
  const mapped = io(output('=status', 'answer'));
  const variables = { ref: 'r', status: 'open' };
  const payload = { status: 'declined', trace: 1 };
  const expected = { ...variables, answer: 'declined' };
  const handlers: Readonly<Record<string, (definition: string) => string>> = {
    'an intermediate event': (definition) => element('intermediateCatchEvent', 'n', '', mapped, definition),
    'a boundary event': (definition) =>
      node('serviceTask', '', job + io(output('=1', 'done'))) +
      element('boundaryEvent', 'b', 'attachedToRef="n"', mapped, definition),
    'an event sub-process': (definition) =>
      node('serviceTask', '', job) +
      element(
        'subProcess',
        'sub',
        'triggeredByEvent="true"',
        '',
        element('startEvent', 'b', '', mapped, definition),
      ),
  };
  for (const [where, inside] of Object.entries(handlers)) {
    const started = (definition: string) =>
      instanceOf(zeebeFile(inside(definition), ROOTS)).start({ variables });
    const isIntermediate = where === 'an intermediate event';
    test(`are all that leaves ${where}`, () => {
      assert.deepEqual(started(MESSAGE).deliver(isIntermediate ? 'n' : 'b', payload).variables, expected);
      assert.deepEqual(started(SIGNAL).signal('news', payload).variables, expected);
      if (!isIntermediate)
        assert.deepEqual(started(ERROR).fail('n', 'DECLINED', payload).variables, expected);
    });
  }

  test('are all that leaves the start event of a process', () => {
    const startedBy = (definition: string) =>
      instanceOf(
        zeebeFile(node('task', ''), ROOTS).replace(
          '<bpmn:startEvent id="s"/>',
          element('startEvent', 's', '', mapped, definition),
        ),
      );
    assert.deepEqual(startedBy(MESSAGE).start({ message: inbound(payload) }).variables, {
      answer: 'declined',
    });
    assert.deepEqual(startedBy(SIGNAL).start({ signal: payload }).variables, { answer: 'declined' });
  });

  test("get none of an error's variables, which stay in a boundary event that has no mappings", () => {
    const inside =
      node('serviceTask', '', job + mapped) + element('boundaryEvent', 'b', 'attachedToRef="n"', '', ERROR);
    assert.deepEqual(
      instanceOf(zeebeFile(inside, ROOTS)).start().fail('n', 'DECLINED', payload).variables,
      {},
    );
  });

  test('that fail write nothing, and have the payload again when they are retried', () => {
    const failing = io(
      output('=status', 'answer'),
      output('=if big then count(for i in 1..1000000000 return i) else 0', 'n'),
    );
    const instance = instanceOf(zeebeFile(node('intermediateCatchEvent', '', failing, SIGNAL), ROOTS));
    instance.start({ variables: { ...variables, big: true } }).signal('news', payload);
    assert.equal(instance.status, 'failed');
    assert.deepEqual([instance.variables['status'], instance.variables['answer']], ['open', undefined]);
    assert.deepEqual(instance.set({ big: false }).retry().variables, { ...expected, big: false, n: 0 });
  });

  test('see earlier results, merge nested targets, and read variables named event and header', () => {
    const mappings = io(
      output('=event.id', 'status'),
      output('=status', 'order.state'),
      output('=header', 'h'),
    );
    const instance = instanceOf(zeebeFile(node('serviceTask', '', job + mappings))).start({
      variables: { order: { id: 1 } },
    });
    assert.deepEqual(instance.answer('n', { status: 'x', event: { id: 7 }, header: 'H' }).variables, {
      order: { id: 1, state: 7 },
      status: 7,
      h: 'H',
    });
  });

  test('run on an event that throws', () => {
    const file = zeebeFile(node('intermediateThrowEvent', '', io(output('=1', 'a')), SIGNAL), ROOTS);
    assert.deepEqual(instanceOf(file).start().variables, { a: 1 });
  });
});

describe('the output element of a loop of Camunda 8', () => {
  const rows = [
    ['=quote', [{ total: 10 }, { total: 20 }], false],
    ['= quote.total', [10, 20], false],
    ['=line', [1, 2], true],
    ['=loopCounter', [1, 2], true],
    ['={line: line}', [{ line: 1 }, { line: 2 }], true],
  ] as const;
  for (const [expression, totals, leaks] of rows) {
    test(`${expression} is collected for each instance`, () => {
      const inside =
        element('serviceTask', 'price', '', job) + element('userTask', 'book') + chain('price', 'book');
      const file = zeebeFile(
        node('subProcess', '', '', loop(`outputCollection="totals" outputElement="${expression}"`) + inside),
      );
      const instance = instanceOf(file).start({ variables: { lines: [1, 2] } });
      assert.ok(!JSON.stringify(instance.sends[0]?.body).includes('outputElement'));
      instance.answer('price', { quote: { total: 10 } }).answer('price', { quote: { total: 20 } });
      instance.complete('book').complete('book');
      assert.deepEqual(instance.variables['totals'], totals);
      assert.equal('quote' in instance.variables, leaks);
    });
  }

  test("sees a task's output mappings, which stay in the instance", () => {
    const file = zeebeFile(
      node(
        'serviceTask',
        '',
        job + io(output('=raw', 'quote.total')),
        loop('outputCollection="totals" outputElement="=quote.total"'),
      ),
    );
    assert.deepEqual(
      instanceOf(file)
        .start({ variables: { lines: [1] } })
        .answer('n', { raw: 5 }).variables,
      { lines: [1], totals: [5] },
    );
  });
});
