/** History, incidents, jobs, variables and updates of tasks in both Camunda APIs, with encryption on. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { createCamundaClient } from '@camunda8/orchestration-cluster-api';
import { keyOf } from '../../../../server/api/camunda/v8/keys.ts';
import { testDatabases } from '../../../support/database.ts';
import { keysEnv } from '../../../support/encryption.ts';
import {
  chain,
  clientOf,
  deployModels,
  eight,
  element,
  external,
  job,
  seven,
  typed,
} from './small-models.ts';
import { clientFor, refusalOf, startCamunda8 } from './v8/fixture.ts';

const EACH =
  '<bpmn:multiInstanceLoopCharacteristics camunda:collection="items" camunda:elementVariable="item"/>';
const flow = (from, to, condition) =>
  `<bpmn:sequenceFlow id="${from}-${to}" sourceRef="${from}" targetRef="${to}"><bpmn:conditionExpression>${condition}</bpmn:conditionExpression></bpmn:sequenceFlow>`;
const DAY =
  '<bpmn:timerEventDefinition><bpmn:timeDuration>P1D</bpmn:timeDuration></bpmn:timerEventDefinition>';

const sevens = [
  seven('short', 'e', element('endEvent', 'e')),
  seven('abrupt', 'e', element('endEvent', 'e', '', '', '<bpmn:terminateEventDefinition/>')),
  seven(
    'ask',
    'u',
    element(
      'userTask',
      'u',
      'name="Sign" camunda:candidateGroups="clerks" camunda:dueDate="2030-01-01T00:00:00Z"',
    ),
  ),
  seven(
    'trip',
    'fork',
    element('parallelGateway', 'fork') +
      element(
        'subProcess',
        'sub',
        'name="Book"',
        '',
        element('startEvent', 's2') + element('userTask', 'pick', '', '', EACH) + chain('s2', 'pick'),
      ) +
      element('boundaryEvent', 'late', 'attachedToRef="sub"', '', DAY) +
      element(
        'callActivity',
        'c',
        'calledElement="check"',
        '<camunda:in businessKey="${item}"/><camunda:in variables="all"/>',
      ) +
      chain('fork', 'sub') +
      chain('fork', 'c'),
  ),
  seven(
    'check',
    'score',
    external('score') +
      element('exclusiveGateway', 'g') +
      element('endEvent', 'yes') +
      element('endEvent', 'no') +
      chain('score', 'g') +
      flow('g', 'yes', '${points > 1}') +
      flow('g', 'no', '${points == 1}'),
  ),
  seven(
    'secret',
    'c',
    element('callActivity', 'c', 'calledElement="vault"', '<camunda:in variables="all"/>'),
  ),
  seven('vault', 'score', external('score'))
    .replace(
      '<bpmn:startEvent id="s"/>',
      '<bpmn:extensionElements><q:variables><q:variable name="card" sensitive="true"/></q:variables></bpmn:extensionElements><bpmn:startEvent id="s"/>',
    )
    .replace('targetNamespace', 'xmlns:q="urn:sutra:q:1.0" q:dialect="camunda7" targetNamespace'),
];
const eights = [
  eight('order', 'c', element('callActivity', 'c', '', '<zeebe:calledElement processId="ship"/>')),
  eight(
    'ship',
    'pack',
    job('pack') +
      element('exclusiveGateway', 'g') +
      element('endEvent', 'a') +
      element('endEvent', 'b') +
      chain('pack', 'g') +
      flow('g', 'a', '=size = 1') +
      flow('g', 'b', '=size = 2'),
  ),
  eight(
    'review',
    'u',
    element(
      'userTask',
      'u',
      '',
      '<zeebe:userTask/><zeebe:taskListeners><zeebe:taskListener eventType="updating" type="audit"/></zeebe:taskListeners>',
    ),
  ),
];

/** It checks each answer against Camunda's schema. Our keys are longer than that allows, so they are shortened first. */
function strictClient(url) {
  const shortened = (name, value) => (name.endsWith('Key') ? value.slice(0, 18) : value);
  return createCamundaClient({
    env: {},
    config: {
      CAMUNDA_REST_ADDRESS: url,
      CAMUNDA_SDK_LOG_LEVEL: 'silent',
      CAMUNDA_SDK_VALIDATION: 'res:strict',
    },
    fetch: async (...request) => Response.json(JSON.parse(await (await fetch(...request)).text(), shortened)),
  });
}

for (const target of testDatabases()) {
  describe(`the queries of Camunda's APIs on ${target.name}`, () => {
    let engine, api, client;
    const now = { consistency: { waitUpToMs: 0 } };
    before(async () => {
      engine = await startCamunda8(await target.open(), { SUTRA_COMPAT_CAMUNDA7: 'true', ...keysEnv('a') });
      [api, client] = [clientOf(engine), clientFor(engine.url)];
      await deployModels(engine, 'seven', sevens.slice(0, -1));
      await deployModels(engine, 'secret', sevens.slice(-1));
      await deployModels(engine, 'eight', eights);
    });
    after(() => engine.stop());

    const get = (path) => api.rest('GET', path);
    const pluck = async (path, ...names) =>
      (await get(path)).map((row) => names.map((name) => row[name]).join(' '));
    const trip = (businessKey, items = ['a', 'b']) =>
      api.start(
        'trip',
        {},
        {
          businessKey,
          variables: {
            ...typed({ item: `${businessKey}-check` }),
            items: { type: 'Json', value: JSON.stringify(items) },
          },
        },
      );
    const calledBy = async (id) =>
      (await api.ids(`history/process-instance?superProcessInstanceId=${id}`))[0];
    async function scoreTask(instanceId) {
      const [id] = await api.ids(`external-task?processInstanceId=${instanceId}`);
      await api.rest('POST', `external-task/${id}/lock`, { workerId: 'w', lockDuration: 60_000 });
      return (action, body) =>
        api.rest('POST', `external-task/${id}/${action}`, { workerId: 'w', ...body }).then(() => id);
    }
    async function refused(method, path, body, pattern) {
      const answer = await api.send(method, path, body);
      assert.equal(answer.status, 400, path);
      assert.match(answer.body.message ?? answer.body.detail, pattern);
    }

    test('historic instances say how each ended, and are filtered, sorted and paged', async () => {
      const [short, abrupt] = [
        await api.start('short', {}, { businessKey: 'h-1' }),
        await api.start('abrupt'),
      ];
      const [cancelled, running] = [await trip('h-2'), await trip('h-3')];
      await api.rest('DELETE', `process-instance/${cancelled}`);
      const [gone, called] = [await calledBy(cancelled), await calledBy(running)];
      const all = [short, abrupt, cancelled, running, gone, called];
      const among = (query) => api.ids(`history/process-instance?processInstanceIds=${all}&${query}`);
      const shown = await Promise.all(all.map((id) => get(`history/process-instance/${id}`)));
      assert.deepEqual(
        shown.map(({ state }) => state),
        ['COMPLETED', 'COMPLETED', 'EXTERNALLY_TERMINATED', 'ACTIVE', 'EXTERNALLY_TERMINATED', 'ACTIVE'],
      );
      const { rootProcessInstanceId, businessKey, processDefinitionKey, endTime } = shown[5];
      assert.deepEqual(
        [rootProcessInstanceId, businessKey, processDefinitionKey, endTime],
        [running, 'h-3-check', 'check', null],
      );
      assert.equal(shown[2].durationInMillis, Date.parse(shown[2].endTime) - Date.parse(shown[2].startTime));
      const at = encodeURIComponent(shown[0].startTime);
      for (const [query, expected] of [
        ['completed=true&finished=true&unfinished=false', [short, abrupt]],
        ['externallyTerminated=true&rootProcessInstances=true', [cancelled]],
        ['processInstanceBusinessKey=h-1', [short]],
        [
          `startedBefore=${at}&startedAfter=${at}&processDefinitionId=${shown[0].processDefinitionId}`,
          [short],
        ],
        [`subProcessInstanceId=${gone}`, [cancelled]],
        ['activeActivityIdIn=score', [called]],
        ['variables=item_eq_h-2-check', [cancelled]],
        ['processDefinitionKeyNotIn=trip,check&sortBy=startTime&sortOrder=desc', [abrupt, short]],
        ['sortBy=definitionKey&sortOrder=asc&firstResult=3&maxResults=2', [short, cancelled]],
        ['tenantIdIn=other', []],
        ['processInstanceId=none', []],
      ])
        assert.deepEqual(await among(query), expected, query);
      assert.deepEqual(
        await api.rest('POST', 'history/process-instance/count', {
          processInstanceIds: all,
          unfinished: true,
          orQueries: [],
        }),
        { count: 2 },
      );
      assert.equal(
        (await client.getProcessInstance({ processInstanceKey: keyOf(abrupt) }, now)).state,
        'COMPLETED',
      );
    });

    test('the activity tree, the historic activities and the variables show each instance by itself', async () => {
      const root = await trip('t-1');
      const called = await calledBy(root);
      const outline = ({ activityId, childActivityInstances: inside }) => [
        activityId,
        ...inside.map(outline),
      ];
      const tree = await get(`process-instance/${root}/activity-instances`);
      assert.deepEqual(tree.childActivityInstances.map(outline), [
        ['c'],
        ['sub', ['pick#multiInstanceBody', ['pick'], ['pick']]],
      ]);
      assert.deepEqual(outline(await get(`process-instance/${called}/activity-instances`)).slice(1), [
        ['score'],
      ]);
      const run = tree.childActivityInstances[1].childActivityInstances[0].childActivityInstances[1];
      const locals = await pluck(
        `variable-instance?activityInstanceIdIn=${run.id}&variableNameLike=%25e%25&sortBy=variableName&sortOrder=asc`,
        'name',
        'value',
      );
      assert.deepEqual(
        locals.filter((text) => !text.startsWith('nrOf')),
        ['item b', 'loopCounter 1'],
      );
      assert.deepEqual(await pluck(`job?processInstanceId=${root}&timers=true`, 'retries'), ['1']);

      const [first] = await api.ids(`task?processInstanceId=${root}`);
      await api.rest('POST', `task/${first}/complete`, { variables: { big: { type: 'Long', value: 5 } } });
      await (
        await scoreTask(called)
      )('complete', { variables: typed({ points: 2 }) });
      await api.rest('DELETE', `process-instance/${root}`);
      const history = (id) => `history/activity-instance?processInstanceId=${id}`;
      assert.deepEqual(await pluck(history(called), 'activityId', 'activityType'), [
        's startEvent',
        'score serviceTask',
        'g exclusiveGateway',
        'yes noneEndEvent',
      ]);
      assert.deepEqual(
        await pluck(`${history(root)}&sortBy=activityId&sortOrder=asc`, 'activityId', 'canceled'),
        [
          ...[
            'c false',
            'fork false',
            'pick false',
            'pick true',
            'pick#multiInstanceBody true',
            's false',
            's2 false',
            'sub true',
          ],
        ],
      );
      const [[call], [body], [sub]] = await Promise.all(
        ['activityId=c', 'activityType=multiInstanceBody', 'activityName=Book'].map((query) =>
          get(`${history(root)}&${query}`),
        ),
      );
      assert.deepEqual(
        [call.calledProcessInstanceId, body.parentActivityInstanceId, sub.parentActivityInstanceId],
        [called, sub.id, root],
      );
      assert.deepEqual(await get(`history/activity-instance/${body.id}`), body);

      assert.deepEqual(await get(`variable-instance?processInstanceIdIn=${root}`), []);
      const [big] = await get(`history/variable-instance?processInstanceId=${root}&variableName=big`);
      assert.deepEqual([big.type, big.value, big.activityInstanceId], ['Long', 5, root]);
      assert.deepEqual(await get(`history/variable-instance/${big.id}`), big);
      assert.deepEqual(
        await pluck('history/variable-instance?variableValue=t-1', 'name', 'processInstanceId'),
        [`businessKey ${root}`],
      );
    });

    test('an incident is in its called instance, and retries repair a task and a failed step', async () => {
      const root = await trip('i-1');
      const called = await calledBy(root);
      const taskId = await (await scoreTask(called))('failure', { errorMessage: 'down', retries: 0 });
      const incidents = `incident?processInstanceId=${root}`;
      assert.deepEqual(
        await pluck(incidents, 'incidentType', 'processInstanceId', 'configuration', 'incidentMessage'),
        [`failedExternalTask ${called} ${taskId} down`],
      );
      const [{ incidentIds }] = (await get(`process-instance/${called}/activity-instances`))
        .childActivityInstances;
      assert.deepEqual(incidentIds, await api.ids(`incident?configuration=${taskId}`));
      await api.rest('PUT', `external-task/${taskId}/retries`, { retries: 1 });
      await (
        await scoreTask(called)
      )('complete', {});

      const [incident, ...others] = await get(incidents);
      assert.deepEqual(
        [incident.incidentType, incident.activityId, incident.processInstanceId, others],
        ['failedJob', 'g', called, []],
      );
      assert.deepEqual(await get(`incident/${incident.id}`), incident);
      assert.deepEqual(await pluck('job?withException=true', 'id', 'retries', 'exceptionMessage'), [
        `${incident.configuration} 0 ${incident.incidentMessage}`,
      ]);
      await api.rest('PUT', `process-instance/${called}/variables/points`, { value: 1 });
      await api.rest('PUT', `job/${incident.configuration}/retries`, { retries: 1 });
      assert.deepEqual(await get(`incident/count?processInstanceId=${root}`), { count: 0 });
      assert.equal((await get(`history/process-instance/${called}`)).state, 'COMPLETED');
      assert.equal(
        (await api.send('PUT', `/engine-rest/job/${incident.configuration}/retries`, { retries: 1 })).status,
        404,
      );
    });

    test('a sensitive value of a called instance is in no answer about it', async () => {
      const called = await calledBy(await api.start('secret', { card: 'card-4111', plain: 'shown' }));
      await (
        await scoreTask(called)
      )('failure', { errorMessage: 'card-4111 was declined', retries: 0 });
      for (const path of [
        'incident?processInstanceId',
        'external-task?processInstanceId',
        'variable-instance?processInstanceIdIn',
      ]) {
        const text = JSON.stringify(await get(`${path}=${called}`));
        assert.match(text, path.startsWith('variable') ? /shown/ : /withheld.*the sensitive card/);
        assert.doesNotMatch(text, /4111/, path);
      }
    });

    test('a modification cancels and starts activities at any depth, all or none', async () => {
      const root = await trip('m-1');
      const called = await calledBy(root);
      const path = (id) => `/engine-rest/process-instance/${id}/modification`;
      const modify = (id, ...instructions) => api.ok('POST', path(id), { instructions });
      const leaves = (node) =>
        node.childActivityInstances.length === 0 ? [node] : node.childActivityInstances.flatMap(leaves);
      const active = async (id) => leaves(await get(`process-instance/${id}/activity-instances`));
      const picks = async () => (await active(root)).filter(({ activityId }) => activityId === 'pick');
      const where = async (id) => (await active(id)).map(({ activityId }) => activityId).sort();
      const [cancel, start] = ['cancel', 'startBeforeActivity'].map((type) => (activityId) => ({
        type,
        activityId,
      }));
      const timers = () => api.ids(`job?processInstanceId=${root}`);

      await modify(root, { type: 'cancel', activityInstanceId: (await picks())[1].id });
      assert.deepEqual(
        await pluck(`history/activity-instance?processInstanceId=${root}&canceled=true`, 'activityId'),
        ['pick'],
      );
      await refused('POST', path(root), { instructions: [cancel('c'), start('none')] }, /no element "none"/);
      await refused(
        'POST',
        path(root),
        { instructions: [{ type: 'cancel', activityInstanceId: 'c:1' }] },
        /activityInstanceId/,
      );
      assert.deepEqual(await where(root), ['c', 'pick']);
      // Started first, the sub-process stays open with its timer. Cancelled first, it is entered anew.
      const armed = await timers();
      await modify(root, start('pick'), { type: 'cancel', activityInstanceId: (await picks())[0].id });
      assert.deepEqual([await where(root), await timers()], [['c', 'pick', 'pick'], armed]);
      await modify(root, cancel('pick#multiInstanceBody'), start('pick'));
      assert.deepEqual(await where(root), ['c', 'pick', 'pick']);
      assert.notDeepEqual(await timers(), armed);
      assert.deepEqual(await get(`task/count?processInstanceId=${root}`), { count: 2 });

      // It repairs a failure in the called instance, and writes that instance's variables.
      await (
        await scoreTask(called)
      )('complete', {});
      await modify(called, cancel('g'), { ...start('score'), variables: typed({ points: 1 }) });
      assert.deepEqual(
        [await where(called), await get(`incident?processInstanceId=${root}`)],
        [['score'], []],
      );
      assert.deepEqual(
        await pluck(
          `variable-instance?processInstanceIdIn=${[root, called]}&variableName=points`,
          'processInstanceId',
        ),
        [called],
      );
      await modify(called, cancel('score'));
      assert.deepEqual(await where(root), ['pick', 'pick']);
      await modify(root, cancel('sub'));
      assert.equal((await get(`history/process-instance/${root}`)).state, 'EXTERNALLY_TERMINATED');
    });

    test('a task that was read can be sent back with changes, and gets candidates and variables', async () => {
      const [id] = await api.ids(`task?processInstanceId=${await api.start('ask')}`);
      const changes = {
        name: 'Sign now',
        priority: 80,
        assignee: 'ann',
        due: null,
        followUp: '2031-01-01T00:00:00.000+0000',
        description: 'Today',
      };
      const task = await get(`task/${id}`);
      await api.rest('PUT', `task/${id}`, { ...task, ...changes });
      assert.deepEqual(await get(`task/${id}`), { ...task, ...changes });
      await Promise.all(
        ['a', 'b', 'c'].map((userId) =>
          api.rest('POST', `task/${id}/identity-links`, { type: 'candidate', userId }),
        ),
      );
      await api.rest('POST', `task/${id}/identity-links/delete`, { type: 'candidate', groupId: 'clerks' });
      assert.deepEqual((await pluck(`task/${id}/identity-links`, 'userId', 'type')).sort(), [
        'a candidate',
        'ann assignee',
        'b candidate',
        'c candidate',
      ]);
      await api.rest('PUT', `task/${id}/variables/note`, { value: 'hi' });
      assert.equal((await get(`task/${id}/variables`)).note.value, 'hi');
      await refused('PUT', `/engine-rest/task/${id}`, { owner: 'bob' }, /owner/);
      await refused('PUT', `/engine-rest/task/${id}`, { priority: 'high' }, /priority must be/);
    });

    test('an update of a task runs its listener, which can deny it', async () => {
      const { processInstanceKey } = await client.createProcessInstance({ processDefinitionId: 'review' });
      const [{ userTaskKey }] = (await client.searchUserTasks({ filter: { processInstanceKey } }, now)).items;
      for (const [denied, expected] of [
        [true, 50],
        [false, 9],
      ]) {
        await client.updateUserTask({ userTaskKey, changeset: { priority: 9 } });
        const [{ jobKey, listenerEventType, userTask }] = await api.jobs('audit');
        assert.deepEqual([listenerEventType, userTask.changedAttributes], ['UPDATING', ['priority']]);
        await client.completeJob({ jobKey, result: { type: 'userTask', denied } });
        assert.equal((await client.getUserTask({ userTaskKey }, now)).priority, expected);
      }
    });

    test("Camunda 8's client finds instances, variables and incidents, and resolves these", async () => {
      const { processInstanceKey: root, processDefinitionKey } = await client.createProcessInstance({
        processDefinitionId: 'order',
        variables: { order_id: 'o-1', size: 3 },
      });
      const instances = async (filter) => (await client.searchProcessInstances({ filter }, now)).items;
      const [{ processInstanceKey }] = await instances({
        parentProcessInstanceKey: root,
        state: { $in: ['ACTIVE'] },
      });
      const byValue = await instances({
        processDefinitionKey,
        variables: [{ name: 'order_id', value: '"o-1"' }],
        endDate: { $exists: false },
      });
      assert.deepEqual(byValue, [await client.getProcessInstance({ processInstanceKey: root }, now)]);
      const found = await client.searchVariables(
        { filter: { processInstanceKey, scopeKey: processInstanceKey, name: { $like: 'order_*' } } },
        now,
      );
      const [{ isTruncated, ...variable }] = found.items;
      assert.deepEqual([variable.value, isTruncated, found.page.totalItems], ['"o-1"', false, 1]);
      assert.deepEqual(await client.getVariable({ variableKey: variable.variableKey }, now), variable);

      const [{ jobKey }] = await api.jobs('pack');
      await client.failJob({ jobKey, retries: 0, errorMessage: 'no box' });
      const incidents = async (filter) =>
        (await client.searchIncidents({ filter: { processInstanceKey, ...filter } }, now)).items;
      const [ofJob] = await incidents({ errorType: 'JOB_NO_RETRIES', jobKey });
      assert.deepEqual(
        [ofJob.errorMessage, ofJob.state, ofJob.processDefinitionId],
        ['no box', 'ACTIVE', 'ship'],
      );
      assert.deepEqual(
        (await client.searchProcessInstanceIncidents({ processInstanceKey: root }, now)).items,
        [ofJob],
      );
      assert.equal((await refusalOf(client.resolveIncident({ incidentKey: ofJob.incidentKey }))).status, 409);
      await client.updateJob({ jobKey, changeset: { retries: 1 } });
      await client.resolveIncident({ incidentKey: ofJob.incidentKey });
      await client.completeJob({ jobKey: (await api.jobs('pack'))[0].jobKey });
      const [{ incidentKey, errorType }] = await incidents({ state: 'ACTIVE' });
      assert.equal(errorType, 'CONDITION_ERROR');
      await api.ok('PUT', `/v2/element-instances/${processInstanceKey}/variables`, {
        variables: { size: 2 },
      });
      await client.resolveIncident({ incidentKey });
      assert.equal((await client.getIncident({ incidentKey }, now)).state, 'RESOLVED');
      assert.equal(
        (await instances({ processInstanceKey: { $in: [root, processInstanceKey] }, state: 'COMPLETED' }))
          .length,
        2,
      );
    });

    test("the answers of searches fit Camunda 8's schemas", async () => {
      for (const method of ['searchProcessInstances', 'searchIncidents', 'searchVariables'])
        assert.ok((await strictClient(engine.url)[method]({}, now)).items.length > 1);
    });

    test('cursors give each row once, in every order', async () => {
      for (const [path, fields] of [
        ['process-instances', ['endDate', 'startDate', 'processDefinitionId']],
        ['variables', ['name']],
        ['incidents', ['creationTime']],
      ]) {
        for (const sort of [
          [],
          ...fields.flatMap((field) => [[{ field }], [{ field, order: 'DESC' }, { field: 'tenantId' }]]),
        ]) {
          const ask = (page) => api.ok('POST', `/v2/${path}/search`, { sort, page });
          const paged = [];
          for (
            let answer = await ask({ limit: 3 });
            answer.items.length > 0;
            answer = await ask({ limit: 3, after: answer.page.endCursor })
          )
            paged.push(...answer.items);
          assert.ok(paged.length > 3);
          assert.deepEqual(paged, (await ask({ limit: 1000 })).items, `${path} ${JSON.stringify(sort)}`);
        }
      }
    });

    test('what is not served is refused by its name', async () => {
      await refused('GET', '/engine-rest/history/process-instance?startedBy=ann', undefined, /startedBy/);
      await refused('GET', '/engine-rest/incident?incidentMessageLike=x', undefined, /incidentMessageLike/);
      await refused(
        'GET',
        '/engine-rest/job?sortBy=jobPriority&sortOrder=asc',
        undefined,
        /sortBy must be one of/,
      );
      await refused(
        'GET',
        '/engine-rest/history/activity-instance?startedAfter=today',
        undefined,
        /startedAfter/,
      );
      await refused(
        'POST',
        '/v2/process-instances/search',
        { filter: { $or: [{ state: 'ACTIVE' }] } },
        /\$or/,
      );
      await refused(
        'POST',
        '/v2/process-instances/search',
        { filter: { tenantId: { $like: 'a*' } } },
        /\$like/,
      );
      await refused('POST', '/v2/incidents/search', { filter: { elementId: 'a\0' } }, /elementId|NUL/);
      await refused('POST', '/v2/variables/search', { page: { after: 'x' } }, /cursor/);
    });

    test('a wide loop is shown whole, and a search that would read too many instances is refused', async () => {
      const root = await trip('w-1', Array.from({ length: 130 }, String));
      assert.deepEqual(
        await get(`variable-instance/count?processInstanceIdIn=${root}&variableName=loopCounter`),
        { count: 130 },
      );
      for (let batch = 0; batch < 5; batch += 1)
        await Promise.all(Array.from({ length: 100 }, () => api.start('short', { n: 1 })));
      await refused(
        'GET',
        '/engine-rest/history/variable-instance?variableName=none',
        undefined,
        /more than 500 process instances/,
      );
      assert.equal((await get('history/variable-instance?variableName=n&maxResults=3')).length, 3);
      const { items, page } = await client.searchVariables(
        { filter: { name: 'n' }, page: { limit: 2 } },
        now,
      );
      assert.deepEqual([items.length, page.hasMoreTotalItems], [2, true]);
    });
  });
}
