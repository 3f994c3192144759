/** What Camunda does with a condition that it cannot decide, and the warnings about what runs differently here. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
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

  test('stays false in a package of the first edition, and in a file of no vendor', () => {
    assert.equal(outcome(zeebeFile(choice('=amount > 100')), {}, { edition: 1 }), 'no');
    assert.equal(outcome(vendorFile(choice('${amount > 100}')), {}, { edition: 1 }), 'no');
    assert.equal(outcome(zeebeFile(choice('amount > 100')).replace(/xmlns:zeebe="[^"]*"/, '')), 'no');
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
    'businessKey=': call('${orderId}'),
    '<bpmn:conditionalEventDefinition': vendorFile(
      node('userTask', '') +
        element('boundaryEvent', 'b', 'attachedToRef="n" cancelActivity="false"', '', conditional),
    ),
    '<bpmn:messageEventDefinition': vendorFile(
      node('endEvent', '', '', '<bpmn:messageEventDefinition messageRef="m"/>'),
      '<bpmn:message id="m" name="done"/>',
    ),
    'outputCollection=': zeebeFile(node('userTask', '', '', loop('=list contains(votes, false)'))),
    '<bpmn:adHocSubProcess': zeebeFile(node('adHocSubProcess', '', '', element('userTask', 'a'))),
    'retries=': zeebeFile(node('serviceTask', '', '<zeebe:taskDefinition type="a" retries="0"/>')),
    '<zeebe:property ': zeebeFile(node('userTask', '', inbound)),
  };
  const warnedAt = (file: string, options = {}): readonly string[] =>
    compileVendor(file, options)
      .findings.filter(({ code }) => code === 'SUTRA.DIALECT.BEHAVIOUR_DIFFERS')
      .map(({ place }) => file.split('\n')[(place.line ?? 0) - 1]?.slice((place.column ?? 0) - 1) ?? '');

  for (const [at, file] of Object.entries(cases)) {
    test(`is reported at ${at} in a new deployment`, () => {
      assert.deepEqual(
        warnedAt(file).map((text) => text.slice(0, at.length)),
        [at],
      );
      assert.deepEqual(warnedAt(file, { edition: 1 }), []);
    });
  }

  test('is not reported where it cannot show', () => {
    assert.deepEqual(warnedAt(call('#{execution.processBusinessKey}')), []);
    assert.deepEqual(warnedAt(zeebeFile(node('userTask', '', '', loop('=vote.votes = 1')))), []);
  });
});
