/** Callers with random grants see and take exactly what their grants cover, through every API. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, describe, test } from 'node:test';
import fc from 'fast-check';
import { keyOf } from '../../../../server/api/camunda/v8/keys.ts';
import { longKeysOf } from '../../../../server/api/camunda/v8/short-keys.ts';
import { routeTable } from '../../../../server/api/route-table.ts';
import { guardScope } from '../../../../server/api/scope-guard.ts';
import { testDatabases } from '../../../support/database.ts';
import { principalWith } from '../../../support/principals.ts';
import { testDeps, testSettings } from '../../fixture.ts';
import { everyRole, MODULES, order, pathOf, PLACES, startTenants, TASKS, TENANTS } from './two-tenants.ts';

const routes = routeTable(
  testDeps({ settings: { ...testSettings, compat: { camunda7: true, camunda8: true } } }),
);

const anyScope = fc.array(
  fc.oneof(
    fc.record({ tenant: fc.constantFrom(...TENANTS) }),
    fc.record(
      {
        tenant: fc.constantFrom(...TENANTS),
        module: fc.constantFrom(...MODULES),
        channels: fc.subarray(['work', 'mail', 'orders'], { minLength: 1 }),
      },
      { requiredKeys: ['tenant'] },
    ),
  ),
  { minLength: 1, maxLength: 2 },
);

const isCovered = (scope, thing) =>
  scope.some(
    ({ tenant, module = thing.module, channels }) =>
      tenant === thing.tenant && module === thing.module && (channels?.includes(thing.channel) ?? true),
  );
const idsOf = (things) => things.map(({ id }) => id).sort();

/** The path of a list, the field of its answer, and the same list in Camunda 7's API. */
const LISTS = {
  instances: ['/sutra/instances', 'instances', '/engine-rest/process-instance'],
  tasks: [TASKS, 'tasks', '/engine-rest/external-task'],
  deployments: ['/sutra/deployments', 'deployments', '/engine-rest/deployment'],
  deliveries: ['/sutra/deliveries', 'deliveries'],
  incidents: ['/sutra/incidents', 'incidents'],
  letters: ['/admin/dead-letters', 'deadLetters'],
  messages: ['/admin/buffered-messages', 'messages'],
};

/** Which list has the ids that a path names. */
const KINDS = [
  [/\/(instances|process-instances?|execution|events)\/\{/, 'instances'],
  [/\/(external-tasks?|jobs)\/\{/, 'tasks'],
  [/\/deployments?\/\{/, 'deployments'],
  [/\/deliveries\/\{/, 'deliveries'],
  [/\/incidents?\/\{/, 'incidents'],
  [/\/dead-letters\/\{/, 'letters'],
  [/\/buffered-messages\/\{/, 'messages'],
];

const workerId = 'shared-name';

/** A valid body for each route that needs one, by the end of its path. */
const BODIES = [
  [/^\/v2.*\/error$/, { errorCode: 'E' }],
  [/^\/v2.*\{jobKey\}$/, { changeset: { retries: 9 } }],
  [/^\/v2.*\/migration$/, { targetProcessDefinitionKey: '1' }],
  [/^\/v2/, {}],
  [/tasks?\/\{id\}\/complete$/, { workerId }],
  [/tasks\/\{id\}\/unlock$/, { workerId }],
  [/\/failure$/, { workerId, errorMessage: 'no' }],
  [/\/bpmn-?error$/i, { workerId, errorCode: 'E' }],
  [/\/extend-lock$/, { workerId, lockDuration: 'PT1S' }],
  [/\/extendLock$/, { workerId, newDuration: 1000 }],
  [/\/lock$/, { workerId, lockDuration: 1000 }],
  [/\/credentials$/, { workerId, lockToken: 'token', slot: 'api' }],
  [/\/progress$/, { workerId, progress: 1 }],
  [/\/publish$/, { workerId, values: [1] }],
  [/\/retries$/, { retries: 9 }],
  [/interrupted-calls/, { action: 'let-go' }],
  [/\/resolve$/, { result: {} }],
  [/\/(block|reveal)$/, { reason: 'leak' }],
  [/\/timers\/.*\/set$/, { at: '2099-01-01T00:00:00Z' }],
  [/\/priority$/, { priority: 9 }],
  [/^\/sutra.*\/variables$/, { variables: { a: 1 } }],
  [/\/move$/, { moves: [{ from: 'work-it', to: 'mail-it' }] }],
  [/\/migrate$/, { deploymentId: `dep-${'0'.repeat(24)}` }],
  [/\/repair$/, { files: [{ path: 'package.yaml', text: '' }] }],
  [/\/data$/, '--b\r\ncontent-disposition: form-data; name="data"\r\n\r\nx\r\n--b--\r\n'],
  [/./, {}],
];

for (const target of testDatabases()) {
  describe(`two tenants on ${target.name}`, { timeout: 180_000 }, () => {
    let database, admin;
    const all = {};

    before(async () => {
      database = await target.open();
      admin = await startTenants(database);
      for (const place of PLACES) {
        await order(admin, place);
        await order(admin, place);
        assert.ok((await admin.post(pathOf(place), '{')).body.attributes.deadLetterId);
        const message = { name: 'early', timeToLive: 600_000, tenantId: place.tenant };
        assert.equal((await admin.post('/v2/messages/publication', message)).status, 200);
      }
      const columns = `deployment_id, tenant, module, version, channel, process_id, instance_id, element_id,
        idempotency_key, headers, content_type, body, expects_answer, retries, priority, policy`;
      await database.knex.raw(`INSERT INTO outbox (id, transport, state, ${columns})
        SELECT gen_random_uuid(), 'http', 'poisoned', ${columns} FROM external_task`);
      // One task of each module turns terminal, and zeta's worker holds another one.
      for (const { tenant, module } of PLACES) {
        const worker = await principalWith(admin, [{ role: 'worker', tenant, module }]);
        const { id } = await worker.fetchTask('mail');
        await worker.post(`${TASKS}/${id}/failure`, { workerId: 'worker-1', errorMessage: 'no', retries: 0 });
        if (tenant === 'zeta') await worker.fetchTask('mail', { workerId, lockDuration: 'PT10M' });
      }
      for (const [kind, [path, field]] of Object.entries(LISTS)) {
        all[kind] = (await admin.get(path)).body[field];
        assert.deepEqual(new Set(all[kind].map(({ tenant }) => tenant)), new Set(TENANTS), kind);
      }
    });
    after(async () => {
      await admin.stop();
      await database.close();
    });

    async function checkLists(caller, scope) {
      for (const [kind, [path, field, camunda]] of Object.entries(LISTS)) {
        const expected = idsOf(all[kind].filter((thing) => isCovered(scope, thing)));
        assert.deepEqual(idsOf((await caller.get(path)).body[field]), expected, path);
        if (kind === 'incidents')
          assert.equal((await caller.get(`${path}/summary`)).body.incidentCount, expected.length);
        if (camunda === undefined) continue;
        assert.deepEqual(idsOf((await caller.get(camunda)).body), expected, camunda);
        assert.equal((await caller.get(`${camunda}/count`)).body.count, expected.length, camunda);
        for (const thing of all[kind].filter((_, index) => index % 3 === 0)) {
          const { status } = await caller.get(`${path}/${thing.id}`);
          assert.equal(status, isCovered(scope, thing) ? 200 : 404, `${path}/${thing.id}`);
        }
      }
      await checkQueries(caller, scope);
      const definitions = (await caller.get('/engine-rest/process-definition?key=order')).body;
      assert.equal(definitions.length, PLACES.filter((place) => isCovered(scope, place)).length);
    }

    async function checkQueries(caller, scope) {
      const own = idsOf(all.instances.filter((thing) => isCovered(scope, thing)));
      const stuck = all.incidents.filter((thing) => thing.instanceId !== null && isCovered(scope, thing));
      for (const [path, expected] of [
        ...['process', 'activity', 'variable'].map((kind) => [`history/${kind}-instance`, own]),
        ['variable-instance', own],
        ['execution', own],
        ['incident', stuck.map(({ instanceId }) => instanceId).sort()],
      ]) {
        const { body } = await caller.get(`/engine-rest/${path}`);
        assert.deepEqual(
          [...new Set(body.map((row) => row.processInstanceId ?? row.id))].sort(),
          expected,
          path,
        );
      }
      for (const path of ['process-instances', 'variables']) {
        const { items } = (await caller.post(`/v2/${path}/search`, {})).body;
        const keys = await longKeysOf(
          database,
          items.map((row) => row.processInstanceKey),
        );
        assert.deepEqual(new Set(keys), new Set(own.map(keyOf)), path);
      }
      assert.equal((await caller.post('/v2/incidents/search', {})).body.page.totalItems, stuck.length);
    }

    async function checkTopics(caller, scope) {
      const own = all.tasks.filter((task) => isCovered(scope, task));
      const names = [...new Set(own.map(({ channel }) => channel))].sort();
      assert.deepEqual((await caller.get('/engine-rest/external-task/topic-names')).body, names);
      const { topics } = (await caller.get(`${TASKS}/topics`)).body;
      assert.deepEqual(
        topics.map(({ channel, open, locked, terminal }) => [channel, open + locked + terminal]),
        names.map((name) => [name, own.filter(({ channel }) => channel === name).length]),
      );
    }

    /** Each locks all that it can of the channel `work`, and answers the ids or the status of the refusal. */
    const FETCHES = {
      native: async (caller) => {
        const request = { workerId, channels: ['work'], asyncResponseTimeout: 'PT0S' };
        const { status, body } = await caller.post(`${TASKS}/fetch-and-lock`, request);
        return status === 200 ? idsOf(body.tasks) : status;
      },
      camunda7: async (caller) => {
        const request = { workerId, maxTasks: 99, topics: [{ topicName: 'work', lockDuration: 60_000 }] };
        const { status, body } = await caller.post('/engine-rest/external-task/fetchAndLock', request);
        return status === 200 ? idsOf(body) : status;
      },
      camunda8: async (caller) => {
        const request = {
          type: 'work',
          worker: workerId,
          timeout: 60_000,
          maxJobsToActivate: 99,
          requestTimeout: -1,
        };
        const { status, body } = await caller.post('/v2/jobs/activation', request);
        if (status !== 200) return status;
        const keys = await longKeysOf(
          database,
          body.jobs.map(({ jobKey }) => jobKey),
        );
        return idsOf(all.tasks.filter(({ id }) => keys.includes(keyOf(id))));
      },
    };

    test('lists, counts, ids and fetches give a random caller exactly what its grants cover', async () => {
      const property = fc.asyncProperty(
        anyScope,
        fc.constantFrom(...Object.keys(FETCHES)),
        async (scope, api) => {
          const caller = await principalWith(admin, scope.flatMap(everyRole));
          await checkLists(caller, scope);
          await checkTopics(caller, scope);
          const expected = all.tasks.filter((task) => task.channel === 'work' && isCovered(scope, task));
          const fetched = await FETCHES[api](caller);
          assert.deepEqual(fetched, expected.length === 0 ? 403 : idsOf(expected));
          for (const { id } of expected)
            assert.equal((await caller.post(`${TASKS}/${id}/unlock`, { workerId })).status, 200);
        },
      );
      await fc.assert(property, { numRuns: target.name === 'postgresql' ? 30 : 6 });
    });

    test("every route answers another tenant's id as it answers an unknown id, and changes nothing", async () => {
      const caller = await principalWith(admin, everyRole({ tenant: 'acme' }));
      const state = () =>
        Promise.all(Object.values(LISTS).map(async ([path]) => (await admin.get(path)).body));
      const earlier = await state();
      let count = 0;
      for (const { method, path, body: reader, grant } of routes) {
        const kind = KINDS.find(([pattern]) => pattern.test(path))?.[1];
        if (kind === undefined || grant === 'admin') continue;
        const body = reader === null ? undefined : BODIES.find(([pattern]) => pattern.test(path))[1];
        const headers = typeof body === 'string' ? { 'content-type': 'multipart/form-data; boundary=b' } : {};
        const answerTo = async (id) => {
          const given = path.startsWith('/v2') ? keyOf(id) : id;
          const url = path.replace(/\{\w+\}/, given).replaceAll(/\{\w+\}/g, '1');
          const answer = await caller.call(method, url, body, headers);
          assert.equal(answer.status, 404, `${method} ${path}: ${JSON.stringify(answer.body)}`);
          return JSON.stringify(answer.body).replaceAll(given, 'ID').replaceAll(id, 'ID');
        };
        const foreign = all[kind].find(({ tenant, lockOwner }) => tenant === 'zeta' && lockOwner !== null);
        const unknown = kind === 'deployments' ? `dep-${'1'.repeat(24)}` : randomUUID();
        assert.equal(await answerTo(foreign.id), await answerTo(unknown), `${method} ${path}`);
        count += 1;
      }
      assert.ok(count > 60, `${count} routes`);
      assert.deepEqual(await state(), earlier);
    });
  });
}

test('every route with a parameter in its path is guarded, or says that it checks the scope itself', () => {
  const unchecked = routes
    .filter(({ path, grant }) => path.includes('{') && grant !== 'public' && grant !== 'admin')
    .filter((route) => route.checksScope !== true && guardScope(route, null) === route);
  assert.deepEqual(
    unchecked.map(({ method, path }) => `${method} ${path}`),
    [],
  );
});
