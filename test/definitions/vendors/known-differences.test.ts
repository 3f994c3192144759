/** What Camunda does with a condition that it cannot decide, and the warnings about what runs differently here. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { compilePackage } from '../../../definitions/package/package.ts';
import { chain, compileVendor, element, instanceOf, node, vendorFile, zeebeFile } from './vendor-file.ts';

const choice = (condition: string): string =>
  node('exclusiveGateway', 'default="n-no"') +
  element('userTask', 'no') +
  element('endEvent', 'yes') +
  chain('n', 'no') +
  `<bpmn:sequenceFlow id="c" sourceRef="n" targetRef="yes"><bpmn:conditionExpression>${condition}</bpmn:conditionExpression></bpmn:sequenceFlow>`;

function outcome(file: string, variables = {}, options = {}): string {
  const instance = instanceOf(file, options).start({ variables });
  return instance.failureCode ?? (instance.status === 'completed' ? 'yes' : 'no');
}

const loop = (condition: string): string =>
  `<bpmn:multiInstanceLoopCharacteristics isSequential="true"><bpmn:extensionElements>
    <zeebe:loopCharacteristics inputCollection="=[1, 2]" outputCollection="votes" outputElement="=vote"/>
  </bpmn:extensionElements><bpmn:completionCondition>${condition}</bpmn:completionCondition></bpmn:multiInstanceLoopCharacteristics>`;

describe('a condition that cannot be decided', () => {
  test('is an incident in Camunda 8', () => {
    const file = zeebeFile(choice('=amount > 100'));
    assert.deepEqual(
      [{ amount: 101 }, { amount: 1 }, { amount: '101' }, {}].map((variables) => outcome(file, variables)),
      ['yes', 'no', 'SUTRA.CORE.CONDITION_NOT_BOOLEAN', 'SUTRA.CORE.CONDITION_NOT_BOOLEAN'],
    );
    assert.equal(outcome(zeebeFile(choice('=approved = true'))), 'no');
  });

  test('is an incident as the completion condition of a loop', () => {
    const instance = instanceOf(zeebeFile(node('userTask', '', '', loop('=enough')))).start();
    assert.equal(instance.complete('n').failureCode, 'SUTRA.CORE.CONDITION_NOT_BOOLEAN');
  });

  test('is an incident in Camunda 7, as is a variable that does not exist', () => {
    const of = (juel: string, variables = {}): string => outcome(vendorFile(choice(juel)), variables);
    assert.equal(of('${approved}', { approved: null }), 'SUTRA.CORE.CONDITION_NOT_BOOLEAN');
    assert.equal(of('${amount > 100}'), 'SUTRA.CORE.EXPRESSION_FAILED');
    assert.equal(of('${amount > 100}', { amount: null }), 'no');
    assert.equal(of('${a or b}', { a: false }), 'SUTRA.CORE.EXPRESSION_FAILED');
    assert.equal(of('${a or b}', { a: true }), 'yes');
    assert.equal(of("${execution.getVariable('a') != null and a > 1}"), 'no');
  });

  test('is false in a file of jBPM, unless its package is strict, and fails in a file of no vendor', () => {
    const marked = (mark) => zeebeFile(choice('amount > 100')).replace(/xmlns:zeebe="[^"]*"/, mark);
    const jbpm = marked('xmlns:drools="http://www.jboss.org/drools"');
    assert.equal(outcome(jbpm), 'no');
    assert.equal(outcome(jbpm, {}, { stopsAtNullConditions: true }), 'SUTRA.CORE.CONDITION_NOT_BOOLEAN');
    assert.equal(outcome(marked('')), 'SUTRA.CORE.CONDITION_NOT_BOOLEAN');
  });
});

describe('a known difference', () => {
  const field = '<camunda:formData><camunda:formField id="a" defaultValue="1"/></camunda:formData>';
  const dotted =
    '<camunda:inputOutput><camunda:inputParameter name="a.b">1</camunda:inputParameter></camunda:inputOutput>';
  const conditional =
    '<bpmn:conditionalEventDefinition><bpmn:condition>${a}</bpmn:condition></bpmn:conditionalEventDefinition>';
  const call = (key: string): string =>
    vendorFile(
      node(
        'callActivity',
        'calledElement="p"',
        `<camunda:in businessKey="${key}"/><camunda:out variables="all"/>`,
      ),
    );
  const inbound = '<zeebe:properties><zeebe:property name="inbound.type" value="hook"/></zeebe:properties>';
  const cases = {
    'defaultValue=': vendorFile(node('userTask', '', field)),
    'camunda:initiator=': vendorFile(node('userTask', '')).replace(
      'id="s"',
      'id="s" camunda:initiator="who"',
    ),
    'name="a.b"': vendorFile(node('userTask', '', dotted)),
    '<bpmn:conditionalEventDefinition': vendorFile(
      node('userTask', '') +
        element('boundaryEvent', 'b', 'attachedToRef="n" cancelActivity="false"', '', conditional),
    ).replace(/xmlns:(?:camunda|zeebe)="[^"]*"/g, ''),
    '<bpmn:messageEventDefinition': vendorFile(
      node('endEvent', '', '', '<bpmn:messageEventDefinition messageRef="m"/>'),
      '<bpmn:message id="m" name="done"/>',
    ),
    'retries=': zeebeFile(node('serviceTask', '', '<zeebe:taskDefinition type="a" retries="0"/>')),
    '<zeebe:property ': zeebeFile(node('task', '', inbound)),
    '<bpmn:userTask': zeebeFile(node('userTask', '')),
    'tenantId}': vendorFile(node('serviceTask', 'camunda:expression="${execution.tenantId}"')),
    authenticatedUserId: vendorFile(node('serviceTask', 'camunda:expression="${authenticatedUserId}"')),
  };
  const warnedAt = (file: string): readonly string[] =>
    compileVendor(file)
      .findings.filter(({ code }) => code === 'SUTRA.DIALECT.BEHAVIOUR_DIFFERS')
      .map(({ place }) => file.split('\n')[(place.line ?? 0) - 1]?.slice((place.column ?? 0) - 1) ?? '');

  for (const [at, file] of Object.entries(cases)) {
    test(`is reported at ${at}`, () => {
      assert.deepEqual(
        warnedAt(file).map((text) => text.slice(0, at.length)),
        [at],
      );
    });
  }

  test('is reported at an ad hoc sub-process, for its variables and for its parallel work', () => {
    const places = warnedAt(zeebeFile(node('adHocSubProcess', '', '', element('task', 'a'))));
    assert.deepEqual(
      places.map((text) => text.split(' ')[0]),
      ['<bpmn:adHocSubProcess', '<bpmn:adHocSubProcess'],
    );
  });

  test('is not reported for the business key of a call, which stays in the called instance', () => {
    assert.deepEqual(warnedAt(call('${orderId}')), []);
  });

  test('is reported for two messages that share a channel', () => {
    const codesWith = (name) => {
      const file = vendorFile(
        node('receiveTask', 'messageRef="m"') +
          element('receiveTask', 'o', 'messageRef="k"') +
          chain('n', 'o'),
        `<bpmn:message id="m" name="order paid"/><bpmn:message id="k" name="${name}"/>`,
      );
      const files = [{ path: 'bpmn/a.bpmn', content: Buffer.from(file) }];
      return compilePackage(files, { folderName: 't--m--v' }).findings.map(({ code }) => code);
    };
    assert.ok(codesWith('order-paid').includes('SUTRA.DIALECT.BEHAVIOUR_DIFFERS'));
    assert.ok(!codesWith('order paid').includes('SUTRA.DIALECT.BEHAVIOUR_DIFFERS'));
  });

  test('is not reported where it cannot show', () => {
    assert.deepEqual(warnedAt(call('#{execution.processBusinessKey}')), []);
    assert.deepEqual(
      warnedAt(zeebeFile(node('userTask', '', '<zeebe:userTask/>', loop('=vote.votes = 1')))),
      [],
    );
  });
});

describe('JUEL outside of conditions', () => {
  const FAILED = 'SUTRA.CORE.EXPRESSION_FAILED';
  const valueOf = (parameter, variables = {}, options = {}) => {
    const output = `<camunda:inputOutput><camunda:outputParameter name="got">${parameter}</camunda:outputParameter></camunda:inputOutput>`;
    const file = vendorFile(node('task', '', output) + element('userTask', 'u') + chain('n', 'u'));
    const instance = instanceOf(file, options).start({ variables });
    return instance.failureCode ?? instance.variables.got;
  };

  test('fails for a variable that does not exist, however the text is put together', () => {
    const list =
      '<camunda:list><camunda:value>${a}</camunda:value><camunda:value>${b}</camunda:value></camunda:list>';
    for (const parameter of ['${b}', '<![CDATA[ ${a && b.c} ]]>', '${a} &amp; ${b}', list, '${count}']) {
      assert.equal(valueOf(parameter, { a: true }), FAILED, parameter);
    }
    assert.deepEqual(valueOf(list, { a: true, b: null }), [true, null]);
    assert.equal(valueOf("${execution.getVariable('b')}"), null);
  });

  test('leaves a conditional event waiting until its variables exist', () => {
    const condition =
      '<bpmn:conditionalEventDefinition><bpmn:condition>${a != 1}</bpmn:condition></bpmn:conditionalEventDefinition>';
    const instance = instanceOf(vendorFile(node('intermediateCatchEvent', '', '', condition))).start();
    assert.equal(instance.status, 'running');
    assert.equal(instance.set({ a: 2 }).status, 'completed');
  });

  test('fails for a list index that is a string but no whole number', () => {
    const variables = { list: [7, 8], map: { '0.5': 1 }, key: '0.5' };
    assert.deepEqual(
      ["${list['0.5']}", '${list[key]}', "${list['1']}", "${map['0.5']}"].map((juel) =>
        valueOf(juel, variables),
      ),
      [FAILED, FAILED, 8, 1],
    );
  });

  test('reads the ids of the execution', () => {
    assert.equal(valueOf('${execution.currentActivityId}'), 'n');
    assert.equal(
      valueOf('${execution.getProcessInstanceId()}'),
      instanceOf(vendorFile(node('task', ''))).start().snapshot.instanceId,
    );
  });
});

test('a correlation key without = is a variable, as in the early versions of Zeebe', () => {
  const message =
    '<bpmn:message id="m" name="paid"><bpmn:extensionElements><zeebe:subscription correlationKey="orderId"/></bpmn:extensionElements></bpmn:message>';
  const waiting = instanceOf(zeebeFile(node('receiveTask', 'messageRef="m"'), message));
  assert.equal(waiting.start({ variables: { orderId: 'o-1' } }).snapshot.aliases[0].value, 'o-1');
});
