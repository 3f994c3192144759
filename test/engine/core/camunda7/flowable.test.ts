/** Flowable and Activiti have Camunda 7's order of work, without that engine's other rules. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { file, UNBOUND } from '../../../definitions/vendors/camunda7-file.ts';
import { chain, compileVendor, element, instanceOf, node } from '../../../definitions/vendors/vendor-file.ts';

const code = (id, attributes = '', inside = '', extensions = '') =>
  element('serviceTask', id, `camunda:class="${id}" ${attributes}`, extensions, inside);
const fork = (...ids) => node('parallelGateway', '') + ids.map((id) => chain('n', id)).join('');
const LOOP =
  '<bpmn:multiInstanceLoopCharacteristics camunda:collection="prices" camunda:elementVariable="price"/>';
const PRICES = { variables: { prices: [10, 20, 30], total: 0 } };

for (const namespace of ['http://flowable.org/bpmn', 'http://activiti.org/bpmn']) {
  const text = (inside, roots) =>
    file(inside, roots)
      .replace('http://camunda.org/schema/1.0/bpmn', namespace)
      .replace(/\bcamunda(?=[:=])/g, 'fork');
  const instance = (inside, roots) => instanceOf(text(inside, roots), UNBOUND);
  const warnings = (inside) =>
    compileVendor(text(inside), UNBOUND)
      .findings.filter((finding) => finding.code.endsWith('DIFFERS'))
      .map(({ message }) => message);

  test(`parallel code of ${namespace} adds 10, 20 and 30 up to 60`, () => {
    const adding = instance(code('n', '', LOOP)).start(PRICES);
    while (adding.status === 'running') {
      const { total, price } = adding.sends.at(-1).body;
      adding.answer('n', { total: total + price });
    }
    assert.equal(adding.variables.total, 60);
    assert.deepEqual(warnings(code('n', '', LOOP)), []);
  });

  test(`asynchronous code of ${namespace} is handed out together, with a warning`, () => {
    const model = fork('x', 'y') + code('x', 'camunda:async="true"') + code('y', 'camunda:async="true"');
    assert.deepEqual(instance(model).start().waits, ['call:x', 'call:y']);
    assert.match(warnings(model).join(), /^"n" hands out asynchronous code together.*Flowable/);
  });

  test(`a result that waits behind code of ${namespace} is kept when an error interrupts its scope`, () => {
    const inside =
      element('startEvent', 'in') +
      element('parallelGateway', 'and') +
      element('userTask', 'u') +
      code('c') +
      chain('in', 'and', 'u') +
      chain('and', 'c');
    const caught =
      element('boundaryEvent', 'b', 'attachedToRef="n"', '', '<bpmn:errorEventDefinition/>') +
      element('userTask', 'z') +
      chain('b', 'z');
    const stopped = instance(node('subProcess', '', '', inside) + caught)
      .start()
      .complete('u', { x: 1 })
      .fail('c', 'BAD');
    assert.deepEqual([stopped.active, stopped.variables.x], [['z'], 1]);
  });

  test(`the listeners of a loop of ${namespace} run around each iteration, one at a time`, () => {
    const listeners = ['start', 'end'].map(
      (event) => `<camunda:executionListener event="${event}" class="${event}"/>`,
    );
    const running = instance(code('n', '', LOOP, listeners.join(''))).start({
      variables: { prices: [1, 2] },
    });
    while (running.status === 'running') {
      assert.equal(running.waits.length, 1);
      running.answer(running.active[0]);
    }
    assert.equal(running.status, 'completed');
    assert.equal(running.sends.filter(({ elementId }) => elementId === 'n').length, 2);
  });

  test(`a compensation event of ${namespace} gets a warning, and waits for its handler`, () => {
    const COMPENSATE = '<bpmn:compensateEventDefinition/>';
    const model =
      code('n') +
      element('boundaryEvent', 'b', 'attachedToRef="n"', '', COMPENSATE) +
      element('userTask', 'undo', 'isForCompensation="true"') +
      '<bpmn:association id="a" sourceRef="b" targetRef="undo"/>' +
      element('intermediateThrowEvent', 't', '', '', COMPENSATE) +
      chain('n', 't');
    assert.match(warnings(model).join(), /^"t" runs the compensation handlers one after another/);
    assert.equal(instance(model).start().answer('n').complete('undo').status, 'completed');
  });
}
