/** Jobs, listeners, ad hoc sub-processes and computed names in files of Camunda 8, run through the core. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import {
  assertRefused,
  chain,
  compileVendor,
  element,
  instanceOf,
  node,
  vendorFile,
  zeebeFile,
} from './vendor-file.ts';

const task = (attributes: string, more = ''): string =>
  zeebeFile(node('serviceTask', '', `<zeebe:taskDefinition ${attributes}/>${more}`));

describe('a job of Camunda 8', () => {
  test('makes its file one of Camunda 8, whatever is left of Camunda 7', () => {
    const loop = `<bpmn:multiInstanceLoopCharacteristics><bpmn:extensionElements>
      <zeebe:loopCharacteristics inputCollection="=[7]"/></bpmn:extensionElements></bpmn:multiInstanceLoopCharacteristics>`;
    const file = vendorFile(
      node('serviceTask', 'camunda:class="a.B"', '<zeebe:taskDefinition type="a"/>', loop),
    );
    assert.deepEqual(instanceOf(file).start().sends[0]?.body, { loopCounter: 1 });
  });

  test('has the retries of the model', () => {
    const retriesOf = (text: string) =>
      instanceOf(task(`type="a" retries="${text}"`)).start({ variables: { n: 7 } }).sends[0]?.retries;
    assert.deepEqual(['5', '=n + 1', '0', ''].map(retriesOf), [5, 8, 1, undefined]);
    assertRefused(task('type="a" retries="many"'), 'retries=', /whole number/);
    assert.equal(
      instanceOf(task('type="a" retries="=n"')).start().failureCode,
      'SUTRA.CORE.JOB_RETRIES_INVALID',
    );
  });

  test('has its headers exactly as they are written', () => {
    const written = { expression: '={\n// kept\n\ta: 1\n}', 'io.camunda:my key': 'x', Mode: 'a', mode: 'b' };
    const headers = Object.entries(written).map(
      ([key, value]) =>
        `<zeebe:header key="${key}" value="${value.replace(/[\n\t]/g, (c) => `&#${c.charCodeAt(0)};`)}"/>`,
    );
    const instance = instanceOf(
      task('type="a"', `<zeebe:taskHeaders>${headers.join('')}</zeebe:taskHeaders>`),
    ).start();
    assert.deepEqual(instance.sends[0]?.headers, written);
  });

  test('may have a type with spaces, or one that is computed from its inputs', () => {
    assert.equal(instanceOf(task('type="send mail"')).start().sends[0]?.channel, 'send mail');
    const inputs = '<zeebe:ioMapping><zeebe:input source="=country" target="c"/></zeebe:ioMapping>';
    const file = task('type="=&quot;ship-&quot; + c"', inputs);
    assert.equal(
      instanceOf(file)
        .start({ variables: { country: 'de' } })
        .answer('n').sends[0]?.channel,
      'ship-de',
    );
    assert.equal(instanceOf(file).start().failureCode, 'SUTRA.CORE.COMPUTED_NAME_INVALID');
  });

  test('cannot reach a function of the embedding program by its type', () => {
    const instance = instanceOf(task('type="=t"')).start({ variables: { t: 'registered:pay' } });
    assert.equal(instance.failureCode, 'SUTRA.CORE.COMPUTED_NAME_INVALID');
  });
});

describe('execution listeners of Camunda 8', () => {
  const listeners = (...types: readonly string[]): string =>
    `<zeebe:executionListeners>${types.map((type) => `<zeebe:executionListener eventType="${type.replace(/\d/, '')}" type="${type}"/>`).join('')}</zeebe:executionListeners>`;

  test('are jobs before and after their element, in order, each with a warning', () => {
    const file = zeebeFile(
      node(
        'serviceTask',
        '',
        `<zeebe:taskDefinition type="work"/>${listeners('end1', 'start1', 'start2')}`,
        '<bpmn:incoming>f</bpmn:incoming>',
      ) +
        element('endEvent', 'e', '', listeners('end2')) +
        chain('n', 'e'),
    ).replace(
      '<bpmn:startEvent',
      `<bpmn:extensionElements>${listeners('start0')}</bpmn:extensionElements><bpmn:startEvent`,
    );
    const instance = instanceOf(file).start();
    while (instance.status === 'running') instance.answer(instance.sends.at(-1)?.elementId ?? '');
    assert.deepEqual(
      instance.sends.map(({ channel }) => channel),
      ['start0', 'start1', 'start2', 'work', 'end1', 'end2'],
    );
    assert.deepEqual(
      compileVendor(file).findings.map(({ code }) => code),
      Array.from({ length: 5 }, () => 'SUTRA.DIALECT.BEHAVIOUR_DIFFERS'),
    );
    assert.equal(instanceOf(file, { listeners: 'ignore' }).start().answer('n').status, 'completed');
  });

  const work = `<zeebe:taskDefinition type="work"/>${listeners('start', 'end')}`;
  const mappings = (output: string): string =>
    `<zeebe:ioMapping><zeebe:input source="=item * 10" target="a"/><zeebe:output source="=a + b" target="${output}"/></zeebe:ioMapping>`;

  test('see the input mappings of their element, which stay local', () => {
    const instance = instanceOf(zeebeFile(node('serviceTask', '', work + mappings('sum'))));
    instance
      .start({ variables: { item: 1 } })
      .answer('n.before.1')
      .answer('n', { b: 2 })
      .answer('n.after.1');
    assert.deepEqual(
      instance.sends.map(({ body }) => body),
      [
        { item: 1, a: 10 },
        { item: 1, a: 10 },
        { item: 1, a: 10, sum: 12 },
      ],
    );
    assert.equal(instance.status, 'completed');
    assert.deepEqual(instance.variables, { item: 1, sum: 12 });
  });

  test('run for each instance of a loop', () => {
    const loop = `<bpmn:multiInstanceLoopCharacteristics isSequential="true"><bpmn:extensionElements>
      <zeebe:loopCharacteristics inputCollection="=[1, 2]" inputElement="item" outputCollection="sums" outputElement="=sum"/>
    </bpmn:extensionElements></bpmn:multiInstanceLoopCharacteristics>`;
    const extensions = `<zeebe:taskDefinition type="work"/>${listeners('beforeAll', 'start', 'end')}${mappings('sum')}`;
    const instance = instanceOf(zeebeFile(node('serviceTask', '', extensions, loop))).start();
    while (instance.status === 'running') {
      const id = instance.sends.at(-1)?.elementId ?? '';
      instance.answer(id, id === 'n' ? { b: 2 } : {});
    }
    assert.deepEqual(
      instance.sends.map(({ channel }) => channel),
      ['beforeAll', 'start', 'work', 'end', 'start', 'work', 'end'],
    );
    assert.deepEqual(instance.variables, { sums: [12, 22] });
  });

  test('leave the flows and boundary events of an element with mappings as they are', () => {
    const file = zeebeFile(
      node('serviceTask', '', work + mappings('sum'), '<bpmn:outgoing>n-next</bpmn:outgoing>') +
        element('boundaryEvent', 'b', 'attachedToRef="n"', '', '<bpmn:errorEventDefinition/>') +
        element('userTask', 'next') +
        element('userTask', 'repair') +
        chain('n', 'next') +
        chain('b', 'repair'),
    );
    const started = () =>
      instanceOf(file)
        .start({ variables: { item: 1 } })
        .answer('n.before.1');
    assert.equal(started().answer('n', { b: 2 }).answer('n.after.1').complete('next').status, 'completed');
    assert.equal(started().fail('n', 'NO').complete('repair').status, 'completed');
  });

  test('are refused where an output would end in an input', () => {
    assertRefused(
      zeebeFile(node('userTask', '', mappings('a') + listeners('end'))),
      '<zeebe:executionListener ',
      /same variable/,
    );
  });

  test('ask for nothing when their list is empty', () => {
    assert.deepEqual(
      compileVendor(
        zeebeFile(node('userTask', '', '<zeebe:userTask/><zeebe:executionListeners/><zeebe:taskListeners/>')),
      ).findings,
      [],
    );
  });
});

describe('an ad hoc sub-process of Camunda 8', () => {
  const adHoc = (extension: string): string =>
    zeebeFile(
      node('adHocSubProcess', '', extension, ['a', 'b', 'c'].map((id) => element('userTask', id)).join('')),
    );
  const file = adHoc('<zeebe:adHoc activeElementsCollection="=wanted"/>');

  test('launches its active elements and ends when they are done', () => {
    const instance = instanceOf(file).start({ variables: { wanted: ['a', 'c'] } });
    assert.equal(instance.complete('a').status, 'running');
    assert.equal(instance.complete('c').status, 'completed');
  });

  test('fails for an id that it does not have', () => {
    assert.equal(
      instanceOf(file).start({ variables: { wanted: ['z'] } }).failureCode,
      'SUTRA.CORE.ACTIVITY_NOT_LAUNCHABLE',
    );
  });

  test('is refused when a worker is to drive it', () => {
    assertRefused(
      adHoc('<zeebe:taskDefinition type="agent"/>'),
      '<zeebe:taskDefinition',
      /activeElementsCollection/,
    );
  });
});

describe('a name that is an expression', () => {
  const job = '<zeebe:properties/>';

  test('of a signal is evaluated where it is thrown and where it is caught', () => {
    const definition = '<bpmn:signalEventDefinition signalRef="g"/>';
    const file = zeebeFile(
      node('intermediateCatchEvent', '', job, definition) +
        element('endEvent', 'e', '', '', definition) +
        chain('n', 'e'),
      '<bpmn:signal id="g" name="=&quot;done-&quot; + id"/>',
    );
    const instance = instanceOf(file)
      .start({ variables: { id: 'a' } })
      .signal('done-a', { id: 'b' });
    assert.equal(instance.ofKind('signalThrown')[0]?.name, 'done-b');
  });

  test('of a thrown error is evaluated', () => {
    const thrower = element('endEvent', 'e', '', job, '<bpmn:errorEventDefinition errorRef="any"/>');
    const inside =
      node('subProcess', '', '', thrower) +
      element('boundaryEvent', 'b', 'attachedToRef="n"', '', '<bpmn:errorEventDefinition errorRef="late"/>');
    const file = zeebeFile(
      inside,
      '<bpmn:error id="any" errorCode="=why"/><bpmn:error id="late" errorCode="LATE"/>',
    );
    assert.equal(instanceOf(file).start({ variables: { why: 'LATE' } }).status, 'completed');
    assert.equal(
      instanceOf(file).start({ variables: { why: 'OTHER' } }).failureCode,
      'SUTRA.BPMN_ERROR.UNCAUGHT',
    );
  });

  for (const kind of ['error', 'escalation'])
    test(`of a thrown ${kind} is withheld from people only if it comes from a secret`, () => {
      const secret = `<bpmn:extensionElements><q:variables xmlns:q="urn:sutra:q:1.0">
        <q:variable name="pin" sensitive="true"/></q:variables></bpmn:extensionElements>`;
      const thrower = node('endEvent', '', job, `<bpmn:${kind}EventDefinition ${kind}Ref="any"/>`);
      const shownOf = (code) => {
        const file = zeebeFile(thrower, `<bpmn:${kind} id="any" ${kind}Code='${code}'/>`);
        const { effects, snapshot } = instanceOf(file.replace('<bpmn:startEvent', `${secret}$&`), {
          dialect: 'camunda8',
        }).start({
          variables: { pin: 'q83920', why: 'LATE', echo: 'E-q83920', status: 404, all: { pin: 'q83920' } },
        });
        const { code: shown } = effects.find(({ event }) => event === `${kind}Thrown`).detail;
        if (kind === 'error') assert.ok(snapshot.failure.message.includes(`BPMN error ${shown}`));
        return shown;
      };
      for (const code of ['="E-" + substring(pin, 2)', '=string(all)'])
        assert.equal(shownOf(code), '[withheld]', code);
      const ordinary = ['=why', '=echo', '="HTTP_" + string(status)', 'FIXED'];
      assert.deepEqual(ordinary.map(shownOf), ['LATE', 'E-q83920', 'HTTP_404', 'FIXED']);
    });

  test('of a message may be a constant, and must be one to start a process', () => {
    const waiting = (name: string): string =>
      vendorFile(node('receiveTask', 'messageRef="m"'), `<bpmn:message id="m" name="${name}"/>`);
    assert.equal(compileVendor(waiting('=&quot;paid&quot;')).channelRequests[0]?.name, 'paid');
    const start = '<bpmn:startEvent id="s"><bpmn:messageEventDefinition messageRef="m"/></bpmn:startEvent>';
    for (const name of ['=kind', 'paid-${kind}'])
      assertRefused(waiting(name).replace('<bpmn:startEvent id="s"/>', start), 'name=', /fixed name/);
  });
});
