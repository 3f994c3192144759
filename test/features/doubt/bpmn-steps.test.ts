/** What a Camunda 7 process may still send after one of its requests has ended in doubt. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { chain, clientOf, element, external, seven } from '../../server/api/camunda/small-models.ts';
import { eventually } from '../../support/eventually.ts';
import { startShop } from './bank.ts';

const SCRIPT = encodeURIComponent('["hold",200]');
const input = (name, text) => `<camunda:inputParameter name="${name}">${text}</camunda:inputParameter>`;
const PAID = '<camunda:outputParameter name="paid">${statusCode == 200}</camunda:outputParameter>';
const connector = (id, query = '', output = '') =>
  element(
    'serviceTask',
    id,
    '',
    `<camunda:connector><camunda:inputOutput>${input('url', `BANK/?script=${SCRIPT}${query}`)}${input('method', 'POST')}${input('payload', id)}${output}</camunda:inputOutput><camunda:connectorId>http-connector</camunda:connectorId></camunda:connector>`,
  );
const TIMER =
  '<bpmn:timerEventDefinition><bpmn:timeDuration>P1D</bpmn:timeDuration></bpmn:timerEventDefinition>';
const boundary = (id, hostId, event) => element('boundaryEvent', id, `attachedToRef="${hostId}"`, '', event);
const end = (id, event = '') => element('endEvent', id, '', '', event);
const flowIf = (from, to, condition) =>
  `<bpmn:sequenceFlow id="${from}-${to}" sourceRef="${from}" targetRef="${to}"><bpmn:conditionExpression>\${${condition}}</bpmn:conditionExpression></bpmn:sequenceFlow>`;
const part = (inside) => element('subProcess', 'n', '', '', inside) + end('done') + chain('n', 'done');

const twoTasks = (query) =>
  connector('n') +
  boundary('late', 'n', TIMER) +
  connector('again', query) +
  end('done') +
  chain('late', 'again', 'done');

/** Pays with each card, unless `condition` skips it. A payment leads to `next`. */
const cards = (condition, output, next = end('next')) =>
  part(
    '<bpmn:multiInstanceLoopCharacteristics isSequential="true" camunda:collection="${cards}" camunda:elementVariable="card"/>' +
      '<bpmn:startEvent id="in"/><bpmn:exclusiveGateway id="skip" default="skip-pay"/>' +
      connector('pay', '&amp;card=${card}', output) +
      boundary('late', 'pay', TIMER) +
      end('skipped') +
      next +
      chain('in', 'skip', 'pay', 'next') +
      chain('late', 'skipped') +
      flowIf('skip', 'skipped', condition),
  );
const leftBy = (event) => boundary('left', 'n', event) + chain('left', 'done');
const ERROR = '<bpmn:errorEventDefinition errorRef="was-paid"/>';
const SIGNAL = '<bpmn:signalEventDefinition signalRef="is-paid"/>';
const WHEN_PAID =
  '<bpmn:conditionalEventDefinition><bpmn:condition>${paid}</bpmn:condition></bpmn:conditionalEventDefinition>';

const models = {
  same: twoTasks(''),
  other: twoTasks('&amp;status'),
  filters: cards('card == 0', PAID),
  skips: cards('paid', PAID),
  worker: cards('paid', '', external('next')),
  error: cards('card == 0', '', end('next', ERROR)) + leftBy(ERROR),
  signal: cards('card == 0', '', end('next', SIGNAL)) + leftBy(SIGNAL),
  condition: cards('card == 0', PAID) + leftBy(WHEN_PAID),
  deleted:
    '<bpmn:parallelGateway id="n"/>' +
    element('intermediateCatchEvent', 'late', '', '', TIMER) +
    element('callActivity', 'pay', 'calledElement="charge"') +
    element('callActivity', 'again', 'calledElement="charge"') +
    end('done') +
    chain('n', 'late', 'again', 'done') +
    chain('n', 'pay'),
  gateway:
    element(
      'subProcess',
      'n',
      '',
      '',
      '<bpmn:startEvent id="in"/><bpmn:parallelGateway id="fork"/><bpmn:eventBasedGateway id="first"/>' +
        // Without asyncBefore, the message would wait for the connector's response.
        connector('pay').replace('id="pay"', 'id="pay" camunda:asyncBefore="true"') +
        element('intermediateCatchEvent', 'late', '', '', TIMER) +
        element(
          'intermediateCatchEvent',
          'told',
          '',
          '',
          '<bpmn:messageEventDefinition messageRef="message"/>',
        ) +
        end('stop', '<bpmn:terminateEventDefinition/>') +
        chain('in', 'fork', 'first', 'late', 'stop') +
        chain('fork', 'pay', 'stop') +
        chain('first', 'told', 'stop'),
    ) +
    connector('again') +
    end('done') +
    chain('n', 'again', 'done'),
};
const ROOTS =
  '<bpmn:error id="was-paid" errorCode="PAID"/><bpmn:signal id="is-paid" name="paid"/><bpmn:message id="message" name="told"/>';

let shop;
before(async () => {
  shop = await startShop({ SUTRA_COMPAT_CAMUNDA7: 'true' });
  const files = Object.entries(models).map(([id, text]) => [
    `bpmn/${id}.bpmn`,
    seven(id, 'n', text.replaceAll('BANK', shop.url), ROOTS),
  ]);
  await shop.engine.deploy({
    'package.yaml': "labels: { tenant: default, module: shop, version: '1' }\nconnectors: translate",
    'channels.yaml': `channels: [{ name: bank, transport: http, bind: '${shop.url}' }]`,
    'flows/charge.yaml': `steps: [{ call: bank, timeout: P9D, input: { script: '=[202, 200]' } }]`,
    ...Object.fromEntries(files),
  });
});
after(() => shop.stop());

/** Starts the process, and ends its first request with `interrupt` while the bank holds it. */
async function outcomeOf(name, interrupt) {
  const variables = { cards: [1, 2], paid: false };
  const { instanceId: id } = (await shop.engine.post(`/sutra/processes/${name}/start`, { variables })).body;
  await eventually(() => shop.keysOf(id)[0]);
  await interrupt(id);
  const { state, sent } = await shop.settled(id);
  return `${state} ${sent}`;
}

async function fireTimer(id) {
  const { waits } = await shop.engine.instance(id);
  const timer = waits.find(({ kind }) => kind === 'timer');
  await shop.engine.post(`/sutra/instances/${id}/timers/${timer.id}/fire`, {});
}

for (const [title, name, expected] of [
  ['a second connector task to the same URL sends nothing', 'same', 'OUTCOME_UNKNOWN 1'],
  ['a connector task to another URL goes', 'other', 'done 2'],
  ['the next item is held if a gateway only filters the items', 'filters', 'OUTCOME_UNKNOWN 1'],
  ['the next item is held if a gateway reads what a task has written', 'skips', 'OUTCOME_UNKNOWN 1'],
  ['the next item is held if a gateway reads what a worker may write', 'worker', 'OUTCOME_UNKNOWN 1'],
  ['the next item is held if an error event can end the loop', 'error', 'OUTCOME_UNKNOWN 1'],
  ['the next item is held if a signal can end the loop', 'signal', 'OUTCOME_UNKNOWN 1'],
  ['the next item is held if a condition can end the loop', 'condition', 'OUTCOME_UNKNOWN 1'],
  ['the timer of an event gateway leaves a request in flight in doubt', 'gateway', 'OUTCOME_UNKNOWN 1'],
])
  test(title, async () => assert.equal(await outcomeOf(name, fireTimer), expected));

test('the message of an event gateway outruns a request in flight, and leaves no doubt', async () => {
  const tell = (processInstanceId) =>
    clientOf(shop.engine).rest('POST', 'message', { messageName: 'told', processInstanceId });
  assert.equal(await outcomeOf('gateway', tell), 'done 2');
});

test('the deletion of a called instance leaves its accepted request in doubt', async () => {
  const client = clientOf(shop.engine);
  const remove = async (id) => {
    await shop.settled(id);
    const [calledId] = await client.ids(`process-instance?superProcessInstance=${id}`);
    await client.rest('DELETE', `process-instance/${calledId}`);
    await fireTimer(id);
  };
  assert.equal(await outcomeOf('deleted', remove), 'OUTCOME_UNKNOWN 1');
});
