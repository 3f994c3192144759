/** Extensions of Camunda 7, its forks and jBPM that change behaviour: each is executed, or refused at its place. */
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

const external = 'camunda:type="external" camunda:topic="work"';
const extended = (kind: string, attributes: string, extensions: string): string =>
  `<bpmn:${kind} ${attributes}><bpmn:extensionElements>${extensions}</bpmn:extensionElements></bpmn:${kind}>`;
const withChild = (file: string, inside: string): string =>
  file.replace('</bpmn:definitions>', `<bpmn:process id="child">${inside}</bpmn:process></bpmn:definitions>`);
const codesOf = (file: string): readonly string[] => compileVendor(file).findings.map(({ code }) => code);

describe('a signal', () => {
  const definition = '<bpmn:signalEventDefinition signalRef="g"/>';

  test('with the scope processInstance reaches only the process that throws it', () => {
    const inside =
      node('parallelGateway', '') +
      element('intermediateCatchEvent', 'hear', '', '', definition) +
      element('callActivity', 'call', 'calledElement="child"') +
      element('userTask', 'ask') +
      element('endEvent', 'tell', '', '', definition) +
      chain('n', 'hear') +
      chain('n', 'call') +
      chain('n', 'ask', 'tell');
    const file = withChild(
      vendorFile(inside, '<bpmn:signal id="g" name="stop" flowable:scope="processInstance"/>'),
      element('intermediateCatchEvent', 'inner', '', '', definition),
    );
    const instance = instanceOf(file).start().complete('ask');
    assert.deepEqual(instance.history('signalReceived'), ['hear']);
    assert.deepEqual(instance.ofKind('signalThrown'), []);
  });

  const throwing = (mappings: string): string =>
    vendorFile(
      node('endEvent', '', '', extended('signalEventDefinition', 'signalRef="g"', mappings)),
      '<bpmn:signal id="g" name="rate"/>',
    );
  const payloadOf = (mappings: string): unknown =>
    instanceOf(throwing(mappings))
      .start({ variables: { a: 1, key: 2, businessKey: 'k' } })
      .ofKind('signalThrown')[0]?.payload;

  test('has the payload of its camunda:in elements', () => {
    const swapped =
      '<camunda:in source="key" target="a"/><camunda:in sourceExpression="${a}" target="key"/><camunda:in sourceExpression="text" target="t"/><camunda:in source="none" target="u"/>';
    assert.deepEqual(payloadOf(swapped), { a: 2, key: 1, t: 'text', u: null });
    assert.deepEqual(payloadOf('<camunda:in variables="all"/><camunda:in source="a" target="b"/>'), {
      a: 1,
      key: 2,
      b: 1,
    });
    assertRefused(throwing('<camunda:in businessKey="${a}"/>'), 'businessKey=', /camunda:in/);
  });

  test('keeps the Java class of an Object in its payload', () => {
    const order = {
      '@camundaType': 'Object',
      value: '{"id":1}',
      valueInfo: { objectTypeName: 'shop.Order', serializationDataFormat: 'application/json' },
    };
    const mappings = '<camunda:in source="order" target="copy"/><camunda:in source="n" target="n"/>';
    const instance = instanceOf(throwing(mappings)).start({ variables: { order, n: 1 } });
    assert.deepEqual(instance.ofKind('signalThrown')[0]?.payload, { copy: order, n: 1 });
  });
});

describe('a call activity', () => {
  const calling = (attributes: string, extensions = '') =>
    instanceOf(
      withChild(
        vendorFile(node('callActivity', `calledElement="child" ${attributes}`, extensions)),
        element('serviceTask', 'inner', external),
      ),
    ).start({ variables: { a: 1, businessKey: 'k' } });
  const parameters =
    '<camunda:inputOutput><camunda:inputParameter name="own">x</camunda:inputParameter><camunda:outputParameter name="out">${r}</camunda:outputParameter></camunda:inputOutput>';
  const rows = [
    ['flowable:inheritVariables="true"', '', { a: 1, businessKey: 'k' }],
    ['flowable:inheritVariables="false" flowable:inheritBusinessKey="true"', '', { businessKey: 'k' }],
    ['flowable:businessKey="order-${a}"', '', { businessKey: 'order-1' }],
    [
      '',
      '<camunda:in businessKey="fixed"/><camunda:in sourceExpression="a" target="b"/>',
      { businessKey: 'fixed', b: 'a' },
    ],
    ['', `${parameters}<camunda:in variables="all" local="true"/>`, { own: 'x' }],
  ] as const;
  for (const [attributes, extensions, body] of rows) {
    test(`passes ${JSON.stringify(body)} with ${attributes || extensions.slice(-50)}`, () => {
      assert.deepEqual(calling(attributes, extensions).sends[0]?.body, body);
    });
  }

  test('keeps local results for its output parameters', () => {
    const instance = calling('', `${parameters}<camunda:out variables="all" local="true"/>`);
    assert.deepEqual(instance.answer('inner', { r: 5, a: 9 }).variables, { a: 1, businessKey: 'k', out: 5 });
  });
});

describe('other extensions that are executed', () => {
  const dataObject = (name: string, type: string, value: string): string =>
    extended(
      'dataObject',
      `id="d-${name}" name="${name}" itemSubjectRef="xsd:${type}"`,
      `<flowable:value>${value}</flowable:value>`,
    );

  test('initial values of data objects', () => {
    const sub = node(
      'subProcess',
      '',
      '',
      dataObject('rush', 'boolean', 'true') + element('serviceTask', 'inner', external),
    );
    const instance = instanceOf(
      vendorFile(dataObject('limit', 'int', '50') + dataObject('mode', 'string', 'a') + sub),
    ).start({ variables: { mode: 'given' } });
    assert.deepEqual(instance.sends[0]?.body, { mode: 'given', limit: 50, rush: true });
    assert.deepEqual(instance.answer('inner').variables, { mode: 'given', limit: 50 });
    assertRefused(
      vendorFile(dataObject('at', 'datetime', '2020-01-01T00:00:00') + node('task', '')),
      '<flowable:value',
      /datetime/,
    );
  });

  test('the index variable of a loop', () => {
    const loop =
      '<bpmn:multiInstanceLoopCharacteristics flowable:collection="l" flowable:elementIndexVariable="i"/>';
    const { sends } = instanceOf(vendorFile(node('serviceTask', external, '', loop))).start({
      variables: { l: ['a', 'b'] },
    });
    assert.deepEqual(
      sends.map(({ body }) => /"i":(\d+)/.exec(JSON.stringify(body))?.[1]),
      ['0', '1'],
    );
  });

  test('terminateAll', () => {
    const end = element(
      'endEvent',
      'e',
      '',
      '',
      '<bpmn:terminateEventDefinition flowable:terminateAll="true"/>',
    );
    const instance = instanceOf(
      vendorFile(node('subProcess', '', '', end) + element('userTask', 'next') + chain('n', 'next')),
    ).start();
    assert.equal(instance.status, 'terminated');
  });

  test('the message of an error, and a computed topic', () => {
    const end =
      element('serviceTask', 't', 'camunda:type="external" camunda:topic="check-${who}"') +
      element('endEvent', 'e', '', '', '<bpmn:errorEventDefinition errorRef="x"/>') +
      chain('t', 'e');
    const boundary = element(
      'boundaryEvent',
      'b',
      'attachedToRef="n"',
      '',
      '<bpmn:errorEventDefinition camunda:errorCodeVariable="" camunda:errorMessageVariable="why"/>',
    );
    const instance = instanceOf(
      vendorFile(
        node('subProcess', '', '', end) + boundary,
        '<bpmn:error id="x" errorCode="X" camunda:errorMessage="no ${who}"/>',
      ),
    );
    instance.start({ variables: { who: 'bank' } }).answer('t');
    assert.deepEqual([instance.sends[0]?.channel, instance.variables['why']], ['check-bank', 'no bank']);
  });
});

describe('an extension that is not executed', () => {
  const conditional = (attributes: string): string =>
    node(
      'intermediateCatchEvent',
      '',
      '',
      `<bpmn:conditionalEventDefinition ${attributes}><bpmn:condition>\${a == b}</bpmn:condition></bpmn:conditionalEventDefinition>`,
    );
  const rows = [
    [
      'flowable:useLocalScopeForResultVariable',
      (a: string) => node('serviceTask', `${external} ${a}`),
      'true',
      'false',
    ],
    ['flowable:triggerable', (a: string) => node('serviceTask', `${external} ${a}`), 'true', 'false'],
    ['flowable:skipExpression', (a: string) => node('userTask', a), '${skip}', ''],
    ['flowable:idVariableName', (a: string) => node('callActivity', `calledElement="p" ${a}`), 'id', ''],
    ['camunda:variableEvents', conditional, 'delete', 'create, update'],
    [
      'drools:waitForCompletion',
      (a: string) =>
        node('callActivity', `xmlns:drools="http://www.jboss.org/drools" calledElement="p" ${a}`),
      'false',
      'true',
    ],
  ] as const;
  for (const [name, inside, value, harmless] of rows) {
    test(`${name} is refused, unless it is "${harmless}"`, () => {
      const file = vendorFile(inside(`${name}="${value}"`));
      assertRefused(file, name, new RegExp(name.replace(/.*:/, '')));
      assert.deepEqual(codesOf(vendorFile(inside(`${name}="${harmless}"`))), []);
    });
  }

  test("of jBPM's scripts and work items is code", () => {
    const drools = 'xmlns:drools="http://www.jboss.org/drools"';
    assertRefused(
      vendorFile(node('userTask', drools, '<drools:onEntry-script/>')),
      '<drools:onEntry',
      /listeners: ignore/,
    );
    assertRefused(
      vendorFile(node('task', `${drools} drools:taskName="Email"`)),
      'drools:taskName',
      /work item/,
    );
  });

  test('and not known is never called harmless', () => {
    const [finding] = compileVendor(vendorFile(node('userTask', 'flowable:futureThing="1"'))).findings;
    assert.match(
      finding?.message ?? '',
      /not executed; if the engine .* acts on it, the process runs differently/,
    );
  });
});

describe('sequence flows', () => {
  const flow = (id: string, condition = ''): string =>
    `<bpmn:sequenceFlow id="to-${id}" sourceRef="n" targetRef="${id}">${condition === '' ? '' : `<bpmn:conditionExpression>${condition}</bpmn:conditionExpression>`}</bpmn:sequenceFlow>${element('userTask', id)}`;
  const waysOf = (file: string) =>
    [30, 2].map((weight) => instanceOf(file).start({ variables: { weight } }).active.join());

  test('the one without a condition is taken in the order of the file in Camunda 7, with a warning that says when its order matters', () => {
    const [small, large] = [flow('small'), flow('large', '${weight > 20}')];
    for (const [flows, isFirst] of [
      [small + large, true],
      [large + small, false],
    ] as const) {
      const file = vendorFile(node('exclusiveGateway', '') + flows);
      assert.deepEqual(waysOf(file), [isFirst ? 'small' : 'large', 'small']);
      assert.deepEqual(codesOf(file), ['SUTRA.DIALECT.DEFAULT_FLOW_ASSUMED']);
      assert.equal(compileVendor(file).findings[0]?.message.includes('follow it in the file'), isFirst);
    }
    assert.ok(
      codesOf(vendorFile(node('exclusiveGateway', '') + small + flow('other'))).includes(
        'SUTRA.BPMN.CONDITION_MISSING',
      ),
    );
  });

  for (const kind of ['exclusiveGateway', 'inclusiveGateway']) {
    test(`the condition of the default flow of a ${kind} is ignored`, () => {
      const file = zeebeFile(
        node(kind, 'default="to-small"') + flow('small', '${bean.call()}') + flow('large', '=weight > 20'),
      );
      assert.deepEqual(waysOf(file), ['large', 'small']);
      assert.deepEqual(codesOf(file), [
        'SUTRA.BPMN.DEFAULT_FLOW_CONDITION',
        // One for each user task that is a job in Camunda 8, and one for parallel work.
        ...Array(kind === 'inclusiveGateway' ? 3 : 2).fill('SUTRA.DIALECT.BEHAVIOUR_DIFFERS'),
      ]);
    });
  }

  test('a task of Camunda 8 takes all its flows, whatever their conditions and its default', () => {
    const file = zeebeFile(
      node('task', 'default="to-small"') + flow('small', '${bean.call()}') + flow('large', '=weight > 20'),
    );
    assert.deepEqual(waysOf(file), ['large,small', 'large,small']);
  });

  test('Camunda 7 always takes one without a condition out of an inclusive gateway, and all out of a parallel one', () => {
    const flows = flow('large', '${weight > 20}') + flow('small');
    assert.deepEqual(waysOf(vendorFile(node('inclusiveGateway', '') + flows)), ['large,small', 'small']);
    assert.deepEqual(waysOf(vendorFile(node('parallelGateway', '') + flows)), ['large,small', 'large,small']);
  });
});

describe('the engine that a file was made for', () => {
  test("is Camunda 7 by that engine's target namespace", () => {
    const file = vendorFile(node('receiveTask', ''))
      .replace(/\s*xmlns:(?!bpmn)\w+="[^"]*"/g, '')
      .replace('urn:test', 'http://camunda.org/schema/1.0/bpmn');
    assert.deepEqual(instanceOf(file).start().active, ['n']);
  });

  test("is Camunda 8 by its platform, although the Web Modeler declares Camunda 7's namespace", () => {
    const platform =
      'xmlns:m="http://camunda.org/schema/modeler/1.0" m:executionPlatform="Camunda Cloud" targetNamespace';
    assert.deepEqual(codesOf(vendorFile(node('receiveTask', '')).replace('targetNamespace', platform)), [
      'SUTRA.BPMN.SOURCE_MISSING',
    ]);
  });

  test('has its long class names whole in the warning that names the channel', () => {
    const name = 'com.example.logistics.warehouse.outbound.delegates.PrintShippingLabelDelegate';
    const { findings } = compileVendor(vendorFile(node('serviceTask', `camunda:class="${name}"`)), {
      unboundTasks: 'external-task',
    });
    assert.ok(findings[0]?.message.includes(`channel "${name}"`));
  });
});
