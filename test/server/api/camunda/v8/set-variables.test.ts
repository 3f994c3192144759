/** Variables that a client of Camunda 8 sets on an instance or an element, or sends with a failure. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { anyDatabase } from '../../../../support/database.ts';
import { chain, eight, element, job } from '../small-models.ts';
import { startCamunda8 } from './fixture.ts';
import { each, mappedJob, requestsTo, userTask } from './requests.ts';

const MAPPINGS = '<zeebe:input source="=a" target="own"/><zeebe:output source="=note" target="kept"/>';

for (const target of anyDatabase()) {
  describe(`setting variables on ${target.name}`, () => {
    let engine, api;
    before(async () => {
      engine = await startCamunda8(await target.open());
      api = requestsTo(engine);
    });
    after(() => engine.stop());

    const begin = async (id, first, inside, variables = { a: 1 }) => {
      await api.upload({ [`${id}.bpmn`]: eight(id, first, inside) });
      return api.start(id, variables);
    };
    const put = (key, variables, local) =>
      api.ok('PUT', `element-instances/${key}/variables`, { variables, local });
    const fail = ({ jobKey }, variables, retries = 2) =>
      api.send('POST', `jobs/${jobKey}/failure`, { retries, variables });

    test('writes to an instance, and to a called one without touching its caller', async () => {
      await api.upload({ 'callee.bpmn': eight('callee', 'inside', job('inside')) });
      const root = await begin(
        'caller',
        'n',
        element('callActivity', 'n', '', '<zeebe:calledElement processId="callee"/>'),
      );
      const [{ processInstanceKey: called }] = await api.jobs('inside');
      await put(root, { a: 2, b: [1] });
      await put(called, { c: 3 }, true);
      assert.deepEqual((await api.variablesOf(root)).process, { a: 2, b: [1] });
      assert.deepEqual((await api.variablesOf(called)).process, { a: 1, c: 3 });
    });

    test('writes where a task sees a name, or else to the process, unless the write is local', async () => {
      const key = await begin(
        'mapped',
        'map',
        mappedJob('map', MAPPINGS) + chain('map', 'U') + userTask('U'),
      );
      const [mapped] = await api.jobs('map');
      await put(mapped.elementInstanceKey, { own: 5, fresh: true });
      await put(mapped.elementInstanceKey, { a: 7, note: 'local' }, true);
      assert.deepEqual(await api.variablesOf(key), {
        process: { a: 1, fresh: true },
        inner: { own: 5, a: 7, note: 'local' },
      });
      await api.complete(mapped);
      assert.deepEqual(await api.variablesOf(key), {
        process: { a: 1, fresh: true, kept: 'local' },
        inner: {},
      });
      const gone = await api.send('PUT', `element-instances/${mapped.elementInstanceKey}/variables`, {
        variables: { a: 1 },
      });
      assert.equal(gone.status, 404);
    });

    test('keeps the local variables of a user task until it ends', async () => {
      const key = await begin('human', 'U', userTask('U') + chain('U', 'later') + job('later'));
      const [{ userTaskKey, elementInstanceKey }] = await api.search('user-tasks', {
        processInstanceKey: key,
      });
      await put(elementInstanceKey, { draft: 1 }, true);
      await put(elementInstanceKey, { draft: 2 });
      const seen = await api.search(`user-tasks/${userTaskKey}/variables`);
      assert.deepEqual(seen.map(({ name, value }) => `${name}=${value}`).sort(), ['a=1', 'draft=2']);
      const local = await api.search('variables', { scopeKey: elementInstanceKey });
      assert.deepEqual(
        local,
        seen.filter(({ scopeKey }) => scopeKey === elementInstanceKey),
      );
      assert.deepEqual(
        local.map(({ name }) => name),
        ['draft'],
      );
      await api.ok('POST', `user-tasks/${userTaskKey}/completion`, { variables: { draft: 3, b: 2 } });
      assert.deepEqual(await api.variablesOf(key), { process: { a: 1, b: 2 }, inner: {} });
    });

    test('writes to one iteration of a loop, by its job or by the key of its scope', async () => {
      const looped = element('serviceTask', 'run', '', '<zeebe:taskDefinition type="run"/>', each('list'));
      const processInstanceKey = await begin('looped', 'run', looped, { list: [1, 2, 3] });
      const second = (await api.jobs('run')).find(({ variables }) => variables.item === 2);
      await put(second.elementInstanceKey, { item: 20 });
      const [{ scopeKey }] = await api.search('variables', { processInstanceKey, name: 'item', value: '3' });
      await put(scopeKey, { item: 30 }, true);
      const items = await api.search('variables', { processInstanceKey, name: 'item' });
      assert.deepEqual(items.map(({ value }) => value).sort(), ['1', '20', '30']);
    });

    test('makes the variables of a failure local to the task', async () => {
      const key = await begin('plain', 'work', job('work') + chain('work', 'U') + userTask('U'));
      assert.equal((await fail((await api.jobs('work'))[0], { error: { code: 7 }, a: 2 })).status, 204);
      assert.deepEqual(await api.variablesOf(key), {
        process: { a: 1 },
        inner: { error: { code: 7 }, a: 2 },
      });
      const [again] = await api.jobs('work');
      assert.deepEqual([again.retries, again.variables], [2, { error: { code: 7 }, a: 2 }]);
      await api.complete(again, { done: true });
      assert.deepEqual(await api.variablesOf(key), { process: { a: 1, done: true }, inner: {} });
    });

    test('sets them together with the incident of the last failure, and not at all for a refused one', async () => {
      const key = await begin('last', 'try', mappedJob('try', MAPPINGS));
      const [held] = await api.jobs('try');
      assert.equal((await fail(held, { note: 'first' }, 0)).status, 204);
      assert.equal((await fail(held, { note: 'second' })).status, 409);
      assert.equal((await api.search('incidents', { processInstanceKey: key })).length, 1);
      assert.deepEqual((await api.variablesOf(key)).inner, { own: 1, note: 'first' });
    });

    test('sets them when the failure suspends the instance, and hides those that are sensitive', async () => {
      const sensitive =
        '<bpmn:extensionElements><q:variables xmlns:q="urn:sutra:q:1.0"><q:variable name="pin" sensitive="true"/></q:variables></bpmn:extensionElements>';
      await engine.deploy({
        'package.yaml': "labels: { tenant: default, module: strict, version: '1' }\ndialect: camunda8\n",
        'channels.yaml': 'channels:\n  - { name: pay, transport: pull, task: { on-terminal: suspend } }\n',
        'bpmn/strict.bpmn': eight('strict', 'pay', job('pay')).replace(
          '<bpmn:startEvent',
          `${sensitive}<bpmn:startEvent`,
        ),
      });
      const key = await api.start('strict');
      assert.equal(
        (await fail((await api.jobs('pay'))[0], { why: 'declined', pin: '90210417' }, 0)).status,
        204,
      );
      assert.deepEqual((await api.variablesOf(key)).inner, { why: 'declined' });
      assert.equal(
        (await engine.get('/sutra/instances?processId=strict')).body.instances[0].status,
        'failed',
      );
    });
  });
}
