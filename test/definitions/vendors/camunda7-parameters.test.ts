import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { DecisionDirectory } from '../../../definitions/dmn/decision-directory.ts';
import { compileDecisions } from '../../../definitions/dmn/decisions.ts';
import { Instance } from '../../engine/core/instance.ts';
import { decisionModel, inputData } from '../../support/decisions.ts';
import {
  choice,
  escaped,
  external,
  file,
  input,
  io,
  output,
  script,
  started,
  UNBOUND,
} from './camunda7-file.ts';
import { chain, compileVendor, element, instanceOf, node } from './vendor-file.ts';

const GENERIC = { ...UNBOUND, codeChannel: 'code' };
const workOf = (instance) => JSON.parse(instance.sends.at(-1).headers['sutra-work']);
const errors = (inside, options = {}) =>
  compileVendor(file(inside), options)
    .findings.filter(({ severity }) => severity === 'error')
    .map(({ message }) => message)
    .join('\n');

describe('decisionResult', () => {
  const rule = (when, ...outputs) =>
    `<rule><inputEntry><text>${when}</text></inputEntry>${outputs.map((text) => `<outputEntry><text>${text}</text></outputEntry>`).join('')}</rule>`;
  const table = (id, outputs, rules) => `<decision id="${id}" name="${id}"><variable name="${id}"/>
    <informationRequirement><requiredInput href="#count"/></informationRequirement><decisionTable hitPolicy="COLLECT">
    <input><inputExpression><text>count</text></inputExpression></input>${outputs.map((name) => `<output name="${name}"/>`).join('')}${rules}</decisionTable></decision>`;
  const text = decisionModel(
    inputData('count: number') +
      table('one', ['fee'], rule('> 0', 5) + rule('> 1', 7)) +
      table('two', ['fee', 'key'], rule('> 0', 5, '"a"') + rule('> 1', 7, '"b"')),
  );
  const { models, findings } = compileDecisions([{ path: 'rules/a.dmn', content: Buffer.from(text) }]);
  assert.deepEqual(findings, []);
  const decisions = new DecisionDirectory(models, true);
  const task = (id, value, more = '') =>
    node(
      'businessRuleTask',
      `camunda:decisionRef="${id}" camunda:decisionRefBinding="deployment" ${more}`,
      io(output('out', value)),
    );
  const decided = (count, inside) => {
    const { processes, findings: found } = compileVendor(file(inside), { decisions });
    assert.deepEqual(found, []);
    return new Instance(processes[0], { decisions }).start({ variables: { count } });
  };

  for (const [id, count, accessor, expected] of [
    ['one', 1, 'getSingleEntry()', 5],
    ['one', 0, 'getSingleEntry()', null],
    ['one', 1, 'singleEntry', 5],
    ['one', 1, 'getSingleResult().getSingleEntry()', 5],
    ['one', 0, 'getSingleResult()', null],
    ['two', 1, 'getSingleResult().key', 'a'],
    ['two', 1, "getSingleResult().get('fee')", 5],
    ['two', 2, "get(1).getEntry('key')", 'b'],
    ['two', 2, 'getFirstResult().getFirstEntry()', 5],
    ['two', 2, 'getFirstResult().getEntryMap()', { fee: 5, key: 'a' }],
    ['two', 2, "collectEntries('key')", ['a', 'b']],
    ['two', 0, "collectEntries('key')", []],
    ['one', 2, 'getResultList()', [{ fee: 5 }, { fee: 7 }]],
    ['one', 2, 'size()', 2],
  ] as const) {
    test(`${accessor} of ${count} rows`, () => {
      assert.deepEqual(decided(count, task(id, `\${decisionResult.${accessor}}`)).variables, {
        count,
        out: expected,
      });
    });
  }

  test('fails where more than one row or output is found', () => {
    assert.notEqual(decided(2, task('one', '${decisionResult.getSingleResult()}')).failureCode, null);
    assert.notEqual(decided(1, task('two', '${decisionResult.getSingleEntry()}')).failureCode, null);
  });

  test('is read by a script', () => {
    const value = script('groovy', 'decisionResult.getSingleResult().fee');
    assert.equal(decided(1, task('two', value)).variables.out, 5);
  });

  test('leaves the result variable its form', () => {
    for (const [form, result] of [
      ['singleEntry', 5],
      ['singleResult', { fee: 5 }],
      ['collectEntries', [5]],
      ['resultList', [{ fee: 5 }]],
    ] as const) {
      const more = `camunda:resultVariable="result" camunda:mapDecisionResult="${form}"`;
      assert.deepEqual(decided(1, task('one', '${decisionResult.size()}', more)).variables, {
        count: 1,
        result,
        out: 1,
      });
    }
  });

  test('is refused with a typed accessor', () => {
    assert.match(errors(task('one', '${decisionResult.getSingleEntryTyped()}'), { decisions }), /Typed/);
  });
});

describe('input parameters of an event', () => {
  const timer = (text) =>
    `<bpmn:timerEventDefinition><bpmn:timeDuration>${text}</bpmn:timeDuration></bpmn:timerEventDefinition>`;
  const waiting = (parameters, text) => node('intermediateCatchEvent', '', io(parameters), timer(text));

  test('are local variables for its timer and its outputs', () => {
    const instance = started(waiting(input('wait', 'PT${hours}H') + output('waited', '${wait}'), '${wait}'), {
      hours: 2,
    });
    assert.deepEqual(instance.fire('n').variables, { hours: 2, waited: 'PT2H' });
    assert.equal(instance.status, 'completed');
  });

  test('go to the worker that computes its timer', () => {
    const instance = started(waiting(input('kind', 'long'), '${waits.of(kind)}'), {}, UNBOUND);
    assert.equal(workOf(instance).arguments[0].value, 'long');
    assert.equal(instance.answer('n.before.value.1', 'PT1H').fire('n').status, 'completed');
  });

  test('do not keep the variables of a message in', () => {
    const event = node(
      'intermediateCatchEvent',
      '',
      io(input('step', 'one') + output('last', '${step}')),
      '<bpmn:messageEventDefinition messageRef="m"/>',
    );
    const instance = instanceOf(file(event, '<bpmn:message id="m" name="paid"/>')).start({
      variables: { businessKey: 'k' },
    });
    assert.deepEqual(instance.deliver('n', { sum: 3 }).variables, { businessKey: 'k', sum: 3, last: 'one' });
  });

  test('are left out if nothing reads them', () => {
    const event = waiting(input('note', 'x'), 'PT1H');
    assert.match(compileVendor(file(event)).findings[0].message, /not set/);
    assert.deepEqual(started(event).fire('n').variables, {});
  });

  test('are refused where a sub-process would change the event', () => {
    assert.match(errors(waiting(input('a', 'PT1H') + output('a', '${a}'), 'PT1H')), /input mappings/);
    const raced = element('intermediateCatchEvent', 'a', '', io(input('wait', 'PT1H')), timer('${wait}'));
    const other = element('intermediateCatchEvent', 'b', '', '', timer('PT2H'));
    assert.match(
      errors(node('eventBasedGateway', '') + raced + other + chain('n', 'a') + chain('n', 'b')),
      /input mappings/,
    );
  });
});

describe('a worker computes', () => {
  test('a script in a file, with the inputs before it', () => {
    const template = '<camunda:script scriptFormat="freemarker" resource="mail.ftl"/>';
    const task = external(
      'n',
      io(input('to', '${users.find(id)}') + input('subject', 'Order ${id}') + input('text', template)),
    );
    const instance = started(task, { id: 'A' }, UNBOUND).answer('n.before.value.1', 'sales');
    assert.deepEqual([workOf(instance).language, workOf(instance).resource], ['freemarker', 'mail.ftl']);
    assert.deepEqual(
      [instance.sends.at(-1).body.to, instance.sends.at(-1).body.subject],
      ['sales', 'Order A'],
    );
    assert.equal(instance.answer('n.before.value.2', 'Hello').sends.at(-1).body.text, 'Hello');
    assert.equal(instance.variables.subject, undefined);
  });

  test('the assignee of a user task, if it serves all code', () => {
    const task = node('userTask', 'camunda:assignee="${users.managerOf(id)}"');
    const instance = started(task, { id: 'A' }, GENERIC);
    assert.equal(workOf(instance).method, 'managerOf');
    assert.match(
      JSON.stringify(instance.answer('n.before.value.1', 'manager-7').wait('user-task', 'n')),
      /manager-7/,
    );
    assert.deepEqual(started(task, {}, UNBOUND).active, ['n']);
  });

  test('a topic, a priority, a decision and a version', () => {
    const work =
      'camunda:type="external" camunda:topic="${routes.of(id)}" camunda:taskPriority="${ranks.of(id)}"';
    const instance = started(node('serviceTask', work), { id: 'A' }, UNBOUND);
    const sent = instance.answer('n.before.value.1', 'fast').answer('n.before.value.2', 7).sends.at(-1);
    assert.match(JSON.stringify(sent), /"fast"/);
    assert.equal(String(sent.headers.priority), '7');
    const rule =
      'camunda:decisionRef="${rules.of(id)}" camunda:decisionRefBinding="versionTag" camunda:decisionRefVersionTag="${tags.of(id)}"';
    const decision = started(node('businessRuleTask', rule), { id: 'A' }, UNBOUND);
    assert.equal(workOf(decision).bean, 'rules');
    assert.equal(workOf(decision.answer('n.before.value.1', 'Risk')).bean, 'tags');
  });

  test('a timer before its event-based gateway', () => {
    const timer = (id, text) =>
      element(
        'intermediateCatchEvent',
        id,
        '',
        '',
        `<bpmn:timerEventDefinition><bpmn:timeDuration>${text}</bpmn:timeDuration></bpmn:timerEventDefinition>`,
      ) + chain('n', id);
    const instance = started(
      node('eventBasedGateway', '') + timer('a', '${waits.of(1)}') + timer('b', 'PT2H'),
      {},
      UNBOUND,
    );
    assert.equal(
      instance.answer('n.before.value.1', 'PT1H').allWaits.filter(({ kind }) => kind === 'timer').length,
      2,
    );
  });

  test('an input for each item of a parallel loop, beside the collection and a condition after it', () => {
    const loop =
      '<bpmn:multiInstanceLoopCharacteristics camunda:collection="${orders.open()}" camunda:elementVariable="item"/>';
    const task = node(
      'serviceTask',
      'camunda:type="external" camunda:topic="n"',
      io(input('price', '${prices.of(item)}')),
      loop,
    );
    const after = `${external('yes')}<bpmn:sequenceFlow id="if" sourceRef="n" targetRef="yes"><bpmn:conditionExpression>\${stock.has(1)}</bpmn:conditionExpression></bpmn:sequenceFlow>`;
    const instance = started(task + after, {}, UNBOUND);
    const [collection] = instance.active;
    assert.equal(workOf(instance).method, 'open');
    const [forItem] = instance.answer(collection, ['a', 'b']).active.filter((id) => id.includes('.value.'));
    assert.equal(workOf(instance).arguments[0].value, 'a');
    assert.equal(instance.answer(forItem, 'cheap').sends.at(-2).body.price, 'cheap');
    assert.equal(workOf(instance).arguments[0].value, 'b');
    assert.equal(instance.answer(forItem, 'dear').sends.at(-1).body.price, 'dear');
    assert.equal(workOf(instance.answer('n').answer('n')).method, 'has');
    assert.deepEqual(instance.answer('n.after.value.1', true).active, ['yes']);
    assert.deepEqual(
      Object.values(instance.variables).filter((value) => value === 'dear' || value === 'cheap'),
      [],
    );
  });

  test('a condition after a task that has a default flow', () => {
    const inside = choice('${stock.has(1)}').replace('<bpmn:exclusiveGateway', '<bpmn:task');
    for (const [has, next] of [
      [true, 'yes'],
      [false, 'no'],
    ])
      assert.deepEqual(started(inside, {}, UNBOUND).answer('n.after.value.1', has).active, [next]);
  });

  test('a getter of what the file shows to be a bean', () => {
    const delegate =
      element('serviceTask', 'later', 'camunda:delegateExpression="${stock}"') + chain('yes', 'later');
    for (const inside of [choice('${stock.isOpen()}') + delegate, choice('${!stockService.isEmpty()}')])
      assert.deepEqual(started(inside, {}, GENERIC).answer('n.before.value.1', true).active, ['yes']);
  });

  test('no getter of a variable', () => {
    const variables = { order: { open: true }, chosenService: { open: true } };
    const setter =
      external('later', io(output('chosenService', escaped('${order}')))) + chain('yes', 'later');
    assert.deepEqual(started(choice('${order.isOpen()}'), variables, GENERIC).active, ['yes']);
    assert.deepEqual(started(choice('${chosenService.isOpen()}') + setter, variables, GENERIC).active, [
      'yes',
    ]);
    assert.deepEqual(started(choice('${chosenService.isOpen()}'), variables, UNBOUND).active, ['yes']);
  });
});

test('a call may name its own tenant, and no other', () => {
  const call = (tenant) =>
    node('callActivity', `calledElement="p" camunda:calledElementTenantId="${tenant}"`);
  assert.equal(errors(call('${execution.tenantId}')), '');
  assert.match(errors(call('other')), /tenant/);
});

describe('events as Camunda 7 reads them', () => {
  const timer = (kind, text) =>
    `<bpmn:timerEventDefinition><bpmn:${kind}>${text}</bpmn:${kind}></bpmn:timerEventDefinition>`;

  test('a duration that is written as a cycle is its period', () => {
    const waitOf = (text) =>
      started(node('intermediateCatchEvent', '', '', timer('timeDuration', text))).wait('timer', 'n');
    assert.deepEqual(waitOf('R3/PT5M'), waitOf('PT5M'));
  });

  test('a compensation boundary event needs no handler', () => {
    const event = element(
      'boundaryEvent',
      'undo',
      'attachedToRef="n"',
      '',
      '<bpmn:compensateEventDefinition/>',
    );
    assert.deepEqual(started(external('n') + event).active, ['n']);
  });

  test('one keeps a handler that its association names with a prefix', () => {
    const inside =
      external('n') +
      element('boundaryEvent', 'undo', 'attachedToRef="n"', '', '<bpmn:compensateEventDefinition/>') +
      element(
        'serviceTask',
        'refund',
        'isForCompensation="true" camunda:type="external" camunda:topic="refund"',
      ) +
      element('intermediateThrowEvent', 'back', '', '', '<bpmn:compensateEventDefinition/>') +
      chain('n', 'back') +
      '<bpmn:association id="a" xmlns:tns="urn:shop" sourceRef="tns:undo" targetRef="tns:refund"/>';
    assert.ok(started(inside).answer('n').active.includes('refund'));
  });

  test('a timer that starts instances is refused if it reads a bean, which its deployment could not do', () => {
    const start = (kind, text) =>
      external('n') + element('startEvent', 'nightly', '', '', timer(kind, text)) + chain('nightly', 'n');
    assert.match(errors(start('timeCycle', '${settings.cron}')), /reads "settings"/);
    assert.equal(errors(start('timeDate', '${dateTime().plusDays(1).toDate()}')), '');
    assert.equal(errors(start('timeCycle', '0 0 2 * * ?')), '');
  });
});
