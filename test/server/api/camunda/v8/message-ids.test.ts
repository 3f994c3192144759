/** Ids and names of messages count as in Camunda 8. Source: its MessagePublishProcessor. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { anyDatabase } from '../../../../support/database.ts';
import { eventually } from '../../../../support/eventually.ts';
import { chain, eight, job } from '../small-models.ts';
import { startCamunda8 } from './fixture.ts';
import { mappedJob, requestsTo } from './requests.ts';

const definition = '<bpmn:messageEventDefinition messageRef="m"/>';
const message = (name) =>
  `<bpmn:message id="m" name="${name}"><bpmn:extensionElements><zeebe:subscription correlationKey="=key"/></bpmn:extensionElements></bpmn:message>`;
const startedBy = (id, name) =>
  eight(
    id,
    `${id}Job`,
    job(`${id}Job`) + `<bpmn:startEvent id="on">${definition}</bpmn:startEvent>` + chain('on', `${id}Job`),
    message(name),
  );
const waitingFor = (id, name) =>
  eight(
    id,
    'W',
    `<bpmn:intermediateCatchEvent id="W">${definition}</bpmn:intermediateCatchEvent>` +
      chain('W', `${id}Job`) +
      job(`${id}Job`),
    message(name),
  );

for (const target of anyDatabase()) {
  describe(`the ids of messages on ${target.name}`, () => {
    let engine, api;
    before(async () => {
      engine = await startCamunda8(await target.open());
      api = requestsTo(engine);
    });
    after(() => engine.stop());

    const publish = async (name, correlationKey, messageId, timeToLive, variables) =>
      (
        await api.send('POST', 'messages/publication', {
          name,
          correlationKey,
          messageId,
          timeToLive,
          variables,
        })
      ).status;

    test('an id is taken only for its correlation key, and only while the message lives', async () => {
      const { warnings } = await api.upload({ 'a.bpmn': startedBy('a', 'opened') });
      assert.equal(warnings, undefined);
      const statuses = [];
      for (const [key, id, ttl] of [
        ['', 'gone', 0],
        ['', 'gone', 0],
        ['k1', 'kept', 60_000],
        ['k1', 'kept', 60_000],
        ['k1', 'kept', 0],
        ['k2', 'kept', 60_000],
        ['', 'alone', 60_000],
        ['', 'alone', 60_000],
      ])
        statuses.push(await publish('opened', key, id, ttl));
      assert.deepEqual(statuses, [200, 200, 200, 409, 409, 200, 200, 409]);
      // Camunda compares no content, so other variables are no mistake of their own.
      assert.equal(await publish('opened', 'k1', 'kept', 60_000, { other: 1 }), 409);
      assert.equal((await api.jobs('aJob')).length, 5);
      assert.equal(await publish('opened', '', 'brief', 200), 200);
      await eventually(async () => (await publish('opened', '', 'brief', 200, { other: 1 })) === 200);
      assert.equal((await api.jobs('aJob')).length, 2);
    });

    test('a name with a dash is not the one with a space, and does not hold it up', async () => {
      await api.upload({ 'b.bpmn': waitingFor('b', 'order paid') });
      assert.equal(await publish('order-paid', 'k', undefined, 60_000, { by: 'dash' }), 200);
      await api.start('b', { key: 'k' });
      assert.equal(await publish('order-paid', 'k', undefined, 0, { by: 'dash' }), 200);
      assert.equal(await publish('order paid', 'k', undefined, 60_000, { by: 'space' }), 200);
      assert.deepEqual(
        (await api.jobs('bJob')).map(({ variables }) => variables.by),
        ['space'],
      );
    });

    test('a message that waits gets past an older one with the other spelling', async () => {
      await api.upload({ 'c.bpmn': waitingFor('c', 'order sent') });
      await publish('order-sent', 'k', undefined, 60_000, { by: 'dash' });
      await publish('order sent', 'k', undefined, 60_000, { by: 'space' });
      await api.start('c', { key: 'k' });
      const { variables } = await eventually(async () => (await api.jobs('cJob'))[0]);
      assert.equal(variables.by, 'space');
    });

    test('a wait whose name is computed takes a message of that name', async () => {
      await api.upload({ 'computed.bpmn': waitingFor('computed', '=kind') });
      const processInstanceKey = await api.start('computed', { key: 'k', kind: 'paid-card' });
      assert.equal(await publish('paid-card', 'k', undefined, 0, { by: 'card' }), 200);
      const found = await api.search('variables', { processInstanceKey, name: 'by' });
      assert.equal(found.length, 1);
    });

    test('a failed mapping has its own type of incident', async () => {
      await api.upload({
        'd.bpmn': eight(
          'd',
          'map',
          mappedJob('map', '<zeebe:input source="=assert(x, x != null)" target="y"/>'),
        ),
      });
      const processInstanceKey = await api.start('d');
      const found = await api.search('incidents', { processInstanceKey, errorType: 'IO_MAPPING_ERROR' });
      assert.deepEqual(
        found.map(({ errorType }) => errorType),
        ['IO_MAPPING_ERROR'],
      );
    });
  });
}
