/** Element instances, modification, migration, definitions, their deletion and ended user tasks in the Camunda 8 API. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { purgeEndedUserTasks } from '../../../../../engine/store/maintenance/purge.ts';
import { anyDatabase } from '../../../../support/database.ts';
import { chain, eight, element, job } from '../small-models.ts';
import { startCamunda8 } from './fixture.ts';
import { each, requestsTo, userTask } from './requests.ts';

const subProcess = (id, inside, first, more = '') =>
  element(
    'subProcess',
    id,
    '',
    '',
    `${more}<bpmn:startEvent id="${id}-start"/>${chain(`${id}-start`, first)}${inside}`,
  );
const refusal = ({ status, body }) => `${status} ${body?.detail}`;

for (const target of anyDatabase()) {
  describe(`operations of Camunda 8 on ${target.name}`, () => {
    let database, engine, api;
    before(async () => {
      database = await target.open();
      engine = await startCamunda8(database);
      api = requestsTo(engine);
    });
    after(async () => {
      await engine.stop();
      await database.close();
    });

    const deploy = async (id, first, inside) =>
      (await api.upload({ [`${id}.bpmn`]: eight(id, first, inside) })).deployments[0].processDefinition
        .processDefinitionKey;
    const elements = (processInstanceKey, filter = {}) =>
      api.search('element-instances', { processInstanceKey, ...filter });
    const activeIn = async (key) =>
      (await elements(key, { state: 'ACTIVE' })).map(({ elementId }) => elementId).sort();
    const modify = (key, body) => api.send('POST', `process-instances/${key}/modification`, body);

    test('keeps the key of each element instance when parallel ones end out of order, also in a called process', async () => {
      await deploy(
        'rounds',
        'round',
        subProcess(
          'round',
          job('pack') +
            chain('pack', 'U') +
            userTask('U', '<zeebe:ioMapping><zeebe:input source="=item" target="own"/></zeebe:ioMapping>'),
          'pack',
          each('list'),
        ),
      );
      await deploy(
        'outer',
        'n',
        element('callActivity', 'n', '', '<zeebe:calledElement processId="rounds"/>'),
      );
      await api.start('outer', { list: [1, 2, 3] });
      const jobs = await api.jobs('pack');
      const key = jobs[0].processInstanceKey;
      const typesByKey = (found) =>
        Object.fromEntries(found.map(({ elementInstanceKey, type }) => [elementInstanceKey, type]));
      const atFirst = await elements(key, { state: 'ACTIVE' });
      assert.deepEqual(atFirst.map(({ type }) => type).sort(), [
        'MULTI_INSTANCE_BODY',
        ...Array(3).fill('SERVICE_TASK'),
        ...Array(3).fill('SUB_PROCESS'),
      ]);
      await api.complete(jobs[1]);
      const [task] = await api.search('user-tasks', { processInstanceKey: key });
      await api.ok('POST', `user-tasks/${task.userTaskKey}/completion`);
      const stateOf = async ({ elementInstanceKey }) =>
        (await api.ok('GET', `element-instances/${elementInstanceKey}`)).state;
      assert.deepEqual(await Promise.all([...jobs, task].map(stateOf)), [
        'ACTIVE',
        'COMPLETED',
        'ACTIVE',
        'COMPLETED',
      ]);
      const later = typesByKey(await elements(key));
      assert.deepEqual({ ...later, ...typesByKey(atFirst) }, later);
    });

    test('pages through the element instances of a definition', async () => {
      const processDefinitionKey = await deploy('paged', 'wait', job('wait'));
      const started = [await api.start('paged'), await api.start('paged'), await api.start('paged')];
      const seen = [];
      for (let page = { limit: 3 }; page !== null;) {
        const answer = await api.ok('POST', 'element-instances/search', {
          filter: { processDefinitionKey },
          page,
        });
        seen.push(...answer.items.map((item) => [item.processInstanceKey, item.elementId, item.state]));
        page = answer.items.length === 0 ? null : { limit: 3, after: answer.page.endCursor };
      }
      assert.deepEqual(
        seen,
        started.flatMap((key) => [
          [key, 's', 'COMPLETED'],
          [key, 'wait', 'ACTIVE'],
        ]),
      );
    });

    test('modifies inside an open sub-process, and begins a new one if that is terminated', async () => {
      await deploy(
        'nested',
        'sub',
        subProcess('sub', job('one') + chain('one', 'two') + job('two'), 'one') +
          chain('sub', 'last') +
          job('last'),
      );
      const key = await api.start('nested');
      const subKey = async () =>
        (await elements(key, { elementId: 'sub', state: 'ACTIVE' }))[0].elementInstanceKey;
      const [first, [{ elementInstanceKey }]] = [await subKey(), await api.jobs('one')];
      const activateInstructions = [
        {
          elementId: 'two',
          ancestorElementInstanceKey: '-1',
          variableInstructions: [{ variables: { a: 1 }, scopeId: '' }],
        },
      ];
      assert.equal(
        (await modify(key, { activateInstructions, terminateInstructions: [{ elementInstanceKey }] })).status,
        204,
      );
      assert.deepEqual(
        [await activeIn(key), await subKey(), (await api.jobs('two'))[0].variables],
        [['sub', 'two'], first, { a: 1 }],
      );
      await modify(key, {
        activateInstructions: [{ elementId: 'one' }],
        terminateInstructions: [{ elementInstanceKey: first }],
      });
      assert.deepEqual(await activeIn(key), ['one', 'sub']);
      assert.equal((await api.ok('GET', `element-instances/${first}`)).state, 'TERMINATED');
      await modify(key, {
        moveInstructions: [
          {
            sourceElementInstruction: { sourceType: 'byId', sourceElementId: 'one' },
            targetElementId: 'last',
          },
        ],
      });
      assert.deepEqual(await activeIn(key), ['last']);
      assert.match(
        refusal(await modify(key, { terminateInstructions: [{ elementInstanceKey }] })),
        /^400 .*names no active element/,
      );
      assert.match(
        refusal(await modify(key, { activateInstructions: [{ elementId: 'nowhere' }] })),
        /^400 .*nowhere/,
      );
      const local = [{ elementId: 'one', variableInstructions: [{ variables: { a: 2 }, scopeId: 'sub' }] }];
      assert.match(refusal(await modify(key, { activateInstructions: local })), /^400 .*scopeId/);
      assert.deepEqual(await activeIn(key), ['last']);
    });

    test('migrates with a mapping, and refuses another process', async () => {
      await deploy('moving', 'before', userTask('before'));
      const key = await api.start('moving');
      const migrate = (targetProcessDefinitionKey) =>
        api.send('POST', `process-instances/${key}/migration`, {
          targetProcessDefinitionKey,
          mappingInstructions: [{ sourceElementId: 'before', targetElementId: 'after' }],
        });
      assert.match(
        refusal(await migrate(await deploy('other', 'after', userTask('after')))),
        /^400 .*must be one of moving/,
      );
      assert.equal((await migrate(await deploy('moving', 'after', userTask('after')))).status, 204);
      assert.deepEqual(await activeIn(key), ['after']);
    });

    test('lists every version of a process, in pages', async () => {
      const keys = [await deploy('versioned', 'a', job('a')), await deploy('versioned', 'b', job('b'))];
      const request = {
        filter: { processDefinitionId: { $like: 'versi*' } },
        sort: [{ field: 'version', order: 'DESC' }],
      };
      const first = await api.ok('POST', 'process-definitions/search', { ...request, page: { limit: 1 } });
      const rest = await api.ok('POST', 'process-definitions/search', {
        ...request,
        page: { after: first.page.endCursor },
      });
      assert.deepEqual(
        [...first.items, ...rest.items].map((item) => [
          item.processDefinitionKey,
          item.version,
          item.resourceName,
        ]),
        [
          [keys[1], 2, 'versioned.bpmn'],
          [keys[0], 1, 'versioned.bpmn'],
        ],
      );
      assert.deepEqual(
        await api.search('process-definitions', {
          ...request.filter,
          isLatestVersion: true,
          state: 'ACTIVE',
        }),
        first.items,
      );
    });

    test('deletes a process once its instances have ended, and leaves the others of its upload', async () => {
      const { deployments } = await api.upload({
        'gone.bpmn': eight('gone', 'g', job('g')),
        'stays.bpmn': eight('stays', 'k', job('k')),
      });
      const [gone, stays] = deployments.map(
        ({ processDefinition }) => processDefinition.processDefinitionKey,
      );
      const remove = (key) => api.send('POST', `resources/${key}/deletion`);
      const startStatus = async (processDefinitionId) =>
        (await api.send('POST', 'process-instances', { processDefinitionId })).status;
      await api.start('gone');
      assert.match(refusal(await remove(gone)), /^409 .*running instances/);
      await api.complete((await api.jobs('g'))[0]);
      assert.deepEqual(await remove(gone), { status: 200, body: { resourceKey: gone } });
      assert.deepEqual(
        [await startStatus('gone'), await api.search('process-definitions', { processDefinitionId: 'gone' })],
        [404, []],
      );
      assert.equal(await startStatus('stays'), 200);
      await api.complete((await api.jobs('k'))[0]);
      assert.equal((await remove(stays)).status, 200);
      assert.deepEqual([await startStatus('stays'), (await remove('17')).status], [404, 404]);
    });

    test('finds completed and cancelled user tasks until their instance is purged', async () => {
      await deploy(
        'human',
        'U',
        userTask('U', '<zeebe:assignmentDefinition assignee="ann" candidateGroups="clerks"/>'),
      );
      const [, cancelled] = [await api.start('human'), await api.start('human'), await api.start('human')];
      const search = (filter, more) =>
        api.search('user-tasks', { processDefinitionId: 'human', ...filter }, more);
      const [open] = await search({});
      await api.ok('POST', `user-tasks/${open.userTaskKey}/completion`);
      await api.ok('POST', `process-instances/${cancelled}/cancellation`);
      const statesOf = async (...given) => (await search(...given)).map(({ state }) => state);
      assert.deepEqual(await statesOf({}), ['COMPLETED', 'CANCELED', 'CREATED']);
      assert.deepEqual(
        await statesOf(
          { state: { $neq: 'CREATED' } },
          { sort: [{ field: 'completionDate', order: 'DESC' }] },
        ),
        ['CANCELED', 'COMPLETED'],
      );
      const [{ completionDate, ...done }] = await search({
        state: 'COMPLETED',
        assignee: 'ann',
        candidateGroup: 'clerks',
      });
      assert.deepEqual(done, { ...open, state: 'COMPLETED' });
      assert.ok(completionDate >= open.creationDate);
      assert.equal((await api.send('POST', `user-tasks/${open.userTaskKey}/completion`)).status, 404);

      await database.knex('instance').where({ process_id: 'human', status: 'completed' }).delete();
      await purgeEndedUserTasks(database, 0, 100);
      assert.deepEqual(await statesOf({}), ['CANCELED', 'CREATED']);
    });
  });
}
