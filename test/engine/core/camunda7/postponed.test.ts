/** Inputs that the engine has accepted while a worker runs Camunda 7 code, and whose elements are then interrupted. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { encodeSnapshot } from '../../../../engine/core/state/snapshot-codec.ts';
import { external, file, input, io, output, UNBOUND } from '../../../definitions/vendors/camunda7-file.ts';
import { chain, compileVendor, element, instanceOf, node } from '../../../definitions/vendors/vendor-file.ts';
import { packageFiles } from '../../../support/packages.ts';
import { Instance } from '../instance.ts';

const ROOTS = `<bpmn:error id="bad" errorCode="BAD"/><bpmn:signal id="g" name="go"/><bpmn:message id="m" name="news"/>`;
const SIGNAL = '<bpmn:signalEventDefinition signalRef="g"/>';
const TIMER =
  '<bpmn:timerEventDefinition><bpmn:timeDuration>PT1H</bpmn:timeDuration></bpmn:timerEventDefinition>';
const CODE = element('serviceTask', 'code', 'camunda:class="Seat"');
const UNDO = `${element('boundaryEvent', 'done', 'attachedToRef="x"', '', '<bpmn:compensateEventDefinition/>')}
  ${element('serviceTask', 'refund', 'isForCompensation="true" camunda:type="external" camunda:topic="refund"')}
  <bpmn:association id="undoes" sourceRef="done" targetRef="refund"/>`;
const ON_ERROR = element(
  'subProcess',
  'handler',
  'triggeredByEvent="true"',
  '',
  element('startEvent', 'caught', '', '', '<bpmn:errorEventDefinition errorRef="bad"/>') +
    element('intermediateThrowEvent', 'undo', '', '', '<bpmn:compensateEventDefinition/>') +
    chain('caught', 'undo'),
);

/** The element `x` waits beside code, in a sub-process with a deadline. The user task `after` keeps the instance alive. */
function besideCode(waiting: string, afterCode = ''): Instance {
  const branches = element('parallelGateway', 'fork') + chain('in', 'fork', 'x') + chain('fork', 'code');
  const inside = element('startEvent', 'in') + waiting + CODE + branches + afterCode + ON_ERROR;
  const deadline = element('boundaryEvent', 'late', 'attachedToRef="n"', '', TIMER);
  const after = element('userTask', 'after') + chain('n', 'after') + chain('late', 'after');
  return instanceOf(file(node('subProcess', '', '', inside) + deadline + after, ROOTS), UNBOUND).start({
    variables: { businessKey: 'B', total: 0 },
  });
}

const catching = (definition: string) => element('intermediateCatchEvent', 'x', '', '', definition);
const PAID = { paymentId: 'P-1' };
const INPUTS = {
  result: [external('x'), (instance) => instance.answer('x', PAID)],
  'user task': [element('userTask', 'x'), (instance) => instance.complete('x', PAID)],
  message: [
    catching('<bpmn:messageEventDefinition messageRef="m"/>'),
    (instance) => instance.deliver('x', PAID),
  ],
  signal: [catching(SIGNAL), (instance) => instance.signal('go', PAID)],
};
const TERMINATE =
  element('endEvent', 'stop', '', '', '<bpmn:terminateEventDefinition/>') + chain('code', 'stop');
const MOVE = { kind: 'move', moves: [{ from: 'n', to: 'after', tokenId: null }], variables: {} };
const INTERRUPTIONS = {
  'an error': (instance) => instance.fail('code', 'BAD'),
  'a timer': (instance) => instance.fire('late'),
  'a terminate event': (instance) => instance.answer('code'),
  'a move': (instance) => instance.mustAdvance(MOVE),
  'a cancellation': (instance) => instance.cancel(),
};

describe('the variables of an input that waits behind code', () => {
  for (const [kind, [waiting, give]] of Object.entries(INPUTS)) {
    test(`are written when its element is interrupted, for a ${kind}`, () => {
      for (const [cause, interrupt] of Object.entries(INTERRUPTIONS)) {
        const instance = give(besideCode(waiting, TERMINATE));
        assert.equal(instance.variables.paymentId, undefined, 'the input waits');
        assert.equal(interrupt(instance).variables.paymentId, 'P-1', cause);
      }
    });
  }
});

describe('a task that was completed behind code', () => {
  const mappings = io(input('amount', '5') + output('total', '${total + amount}'));
  const listener = '<camunda:executionListener event="end" expression="${1}"/>';

  test('is compensated once, also with mappings and listeners', () => {
    for (const extensions of ['', mappings, mappings + listener]) {
      const instance = besideCode(external('x', extensions) + UNDO)
        .answer('x', PAID)
        .fail('code', 'BAD');
      assert.equal(instance.sends.at(-1).body.paymentId, 'P-1');
      assert.deepEqual(instance.answer('refund').waits, ['user-task:after']);
      assert.equal(Number(instance.variables.total), extensions === '' ? 0 : 5);
    }
  });

  test('is compensated in a loop, if no other run is open', () => {
    const refundsAfter = (attributes: string, extensions: string, resultCount: number): number => {
      const loop = `<bpmn:multiInstanceLoopCharacteristics ${attributes}><bpmn:loopCardinality>2</bpmn:loopCardinality></bpmn:multiInstanceLoopCharacteristics>`;
      const task = element('serviceTask', 'x', 'camunda:type="external" camunda:topic="x"', extensions, loop);
      const instance = besideCode(task + UNDO);
      for (let count = 0; count < resultCount; count += 1) instance.answer('x', PAID);
      instance.fail('code', 'BAD');
      while (instance.waits.includes('call:refund')) instance.answer('refund');
      assert.deepEqual(instance.waits, ['user-task:after']);
      return instance.history('completed').filter((id) => id === 'refund').length;
    };
    for (const extensions of ['', mappings, mappings + listener]) {
      assert.equal(refundsAfter('', extensions, 2), 2);
      // Camunda 7 compensates no run of a loop that is interrupted before its end.
      assert.equal(refundsAfter('', extensions, 1), 0);
      assert.equal(refundsAfter('isSequential="true"', extensions, 1), 0);
    }
  });

  test('leaves its undo step at a cancellation, unless its result is an error, and in doubt if that cannot be judged', () => {
    const check = (test) =>
      `<camunda:errorEventDefinition id="check" errorRef="bad" expression="\${${test}}"/>`;
    const details = ['', check('paymentId != null'), check('missing.field')].map((extensions) => {
      const instance = besideCode(external('x', extensions) + UNDO)
        .answer('x', PAID)
        .cancel();
      return instance.ofKind('history').find(({ event }) => event === 'cancelled').detail;
    });
    assert.deepEqual(details, [
      { reason: 'test', undoStepsLeft: 'refund' },
      { reason: 'test' },
      { reason: 'test', undoStepsInDoubt: 'refund' },
    ]);
  });

  test('is not overtaken by its own timer', () => {
    const timer = element('boundaryEvent', 'own', 'attachedToRef="x"', '', TIMER);
    const instance = besideCode(external('x', mappings) + timer).answer('x', PAID);
    assert.deepEqual(instance.waits, ['call:code', 'timer:late']);
  });
});

test('the history names a signal that waited behind code and then found its wait gone', () => {
  const instance = besideCode(catching(SIGNAL)).signal('go').signal('go').answer('code');
  assert.deepEqual([instance.history('signalReceived'), instance.history('signalDropped')], [['x'], ['x']]);
});

test('a signal for a transient variable of a called process is not stored while the caller runs code', () => {
  const { 'bpmn/card.bpmn': card } = packageFiles({
    channels: '',
    definitions: '<signal id="g" name="go"/>',
    processes: {
      card: `<extensionElements><q:variables><q:variable name="pin" transient="true"/></q:variables></extensionElements>
        <intermediateCatchEvent id="told"><signalEventDefinition signalRef="g"/></intermediateCatchEvent>
        <userTask id="check"/><sequenceFlow id="f" sourceRef="told" targetRef="check"/>`,
    },
  });
  const branches = node('parallelGateway', '') + chain('n', 'x') + chain('n', 'code');
  const { process } = instanceOf(
    file(element('callActivity', 'x', 'calledElement="card"') + CODE + branches),
    UNBOUND,
  );
  const instance = new Instance(process, { callable: compileVendor(card).processes }).start();
  instance.signal('go', { pin: 'secret-4711' });
  assert.deepEqual(instance.waits, ['call:code', 'user-task:check']);
  assert.doesNotMatch(encodeSnapshot(instance.snapshot), /secret-4711/);
});
