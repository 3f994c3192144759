/** Rules that hold for every row of every API, so that a new route cannot be left out. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { needsAdminKey } from '../../../server/api/http/grants.ts';
import { answerSchemas } from '../../../server/api/rest/schemas/operator.ts';
import { routeTable } from '../../../server/api/route-table.ts';
import { startTestServer, testDeps, testSettings, type TestServer } from '../fixture.ts';

const settings = { ...testSettings, compat: { camunda7: true, camunda8: true } };
const routes = routeTable(testDeps({ settings }));
const nameOf = ({ method, path }: { method: string; path: string }): string => `${method} ${path}`;

describe('the route table', () => {
  it('has each method and path once, the Camunda APIs included', () => {
    const names = routes.map(nameOf);
    assert.equal(new Set(names).size, names.length);
    assert.ok(
      names.includes('POST /engine-rest/external-task/fetchAndLock') &&
        names.includes('PATCH /v2/jobs/{jobKey}'),
    );
  });

  it('makes only the health probes, the way to log in and the files of the console public', () => {
    assert.deepEqual(routes.filter(({ grant }) => grant === 'public').map(nameOf), [
      'GET /sutra/login',
      'GET /sutra/health/live',
      'GET /sutra/health/ready',
      ...['/assets/{file}', '', '/', '/{view}', '/{view}/{id}', '/{view}/{id}/{part}'].map(
        (path) => `GET /console${path}`,
      ),
    ]);
  });

  it('asks for the admin key below /admin, and for deployments, repairs and reveals', () => {
    const others = routes.filter(({ grant, path }) => needsAdminKey(grant) !== path.startsWith('/admin/'));
    assert.deepEqual(others.map(nameOf), [
      'POST /sutra/instances/{id}/reveal',
      'POST /engine-rest/deployment/create',
      'PUT /engine-rest/process-instance/{id}/suspended',
      'PUT /engine-rest/process-instance/suspended',
      'POST /engine-rest/process-instance/{id}/modification',
      'PUT /engine-rest/job/{id}/retries',
      'POST /v2/process-instances/{processInstanceKey}/modification',
      'POST /v2/process-instances/{processInstanceKey}/migration',
      'POST /v2/incidents/{incidentKey}/resolution',
      'POST /v2/deployments',
      'POST /v2/resources/{resourceKey}/deletion',
    ]);
  });

  it('lets a caller who may only read change nothing', () => {
    const posted = routes
      .filter(({ grant, method }) => grant.endsWith('read') && method !== 'GET')
      .map(nameOf);
    // A worker's query takes its input as a body, and the Camunda APIs take their filters so.
    assert.deepEqual(posted, [
      'POST /sutra/instances/{id}/queries/{name}',
      ...[
        'external-task',
        'process-instance',
        'task',
        'history/process-instance',
        'history/activity-instance',
        'job',
        'variable-instance',
        'history/variable-instance',
        'history/task',
        'execution',
      ].flatMap((path) => [`POST /engine-rest/${path}`, `POST /engine-rest/${path}/count`]),
      ...[
        'process-instances',
        'element-instances',
        'incidents',
        'process-instances/{processInstanceKey}/incidents',
        'variables',
        'user-tasks',
      ].map((path) => `POST /v2/${path}/search`),
      'POST /v2/user-tasks/{userTaskKey}/variables/search',
      'POST /v2/process-definitions/search',
    ]);
  });

  it("serves all of a worker's calls about tasks in front of Express", () => {
    assert.deepEqual(
      routes.filter(({ grant, isHot }) => grant === 'tasks:work' && isHot !== true).map(nameOf),
      ['GET /sutra/streams', 'POST /sutra/workers', 'DELETE /sutra/workers/{id}'],
    );
  });
});

describe("the concerns of a route's row", () => {
  const TEXT =
    /\.(message|errorMessage|lastError|lastErrorDetails|reason|progress|businessKey|aliases\.value)$/;

  /** The request itself has computed these, so no earlier release has stored them. */
  const COMPUTED = /^answer\.(preview\.notes|notes|effects|warnings|check|reason$)/;

  function pathsOf(schema, path) {
    if (schema.$ref) return pathsOf(answerSchemas[schema.$ref.split('/').at(-1)], path);
    return [
      path,
      ...[schema.items ?? [], schema.anyOf ?? []].flat().flatMap((inner) => pathsOf(inner, path)),
      ...Object.entries(schema.properties ?? {}).flatMap(([name, inner]) =>
        pathsOf(inner, `${path}.${name}`),
      ),
    ];
  }

  it('name each field of an answer to operators that looks like free text of an instance', () => {
    const checked = [];
    for (const route of routes.filter(({ grant }) =>
      ['read', 'instances:write', 'operate'].includes(grant),
    )) {
      // Its instance is new.
      if (route.operationId === 'startProcessAt') continue;
      // An operation itself belongs to no instance. Only the answer of its dry run names some.
      const ofOperation =
        route.operationId === 'startOperation' ? pathsOf(route.answers[202].schema, 'answer') : [];
      const paths = Object.values(route.answers ?? {})
        .flatMap(({ schema }) => pathsOf(schema, 'answer'))
        .filter((path) => !ofOperation.includes(path));
      if (!paths.some((path) => /\.(instanceId|businessKey)$/.test(path))) continue;
      const { rows = [], fields = [] } = route.concerns.freeText ?? {};
      const declared = rows.flatMap((row) => fields.map((field) => `${row}.${field.path ?? field}`));
      for (const path of paths.filter((each) => TEXT.test(each) && !COMPUTED.test(each))) {
        assert.ok(declared.includes(path), `${nameOf(route)} does not declare ${path}`);
        checked.push(path);
      }
    }
    assert.ok(checked.includes('answer.waits.aliases.value'));
  });

  it('say where the owner is named, if the route changes something', () => {
    const silent = routes.filter(
      ({ method, concerns: { ids, places, tenants } }) => method !== 'GET' && !ids && !places && !tenants,
    );
    // Each job of a batch passes through the route of a single job, which names its owner.
    assert.deepEqual(silent.map(nameOf), ['POST /sutra/jobs/batch']);
  });
});

describe('a request', () => {
  let server: TestServer;
  const labels: string[] = [];
  before(async () => {
    const { metrics } = testDeps();
    const add = (name: string, _amount: number, given?: Readonly<Record<string, string>>): void => {
      if (name === 'sutra_http_requests_total') labels.push(given?.['route'] ?? '');
    };
    const meter = { add, record: () => {}, gauge: () => {} };
    server = await startTestServer({ settings, metrics: { ...metrics, meter } });
  });
  after(() => server.stop());

  async function send(
    method: string,
    path: string,
  ): Promise<readonly [status: number, route: string | undefined, allow: string | null]> {
    const answer = await fetch(`${server.url}${path}`, { method });
    await answer.arrayBuffer();
    await server.server.drained();
    return [answer.status, labels.at(-1), answer.headers.get('allow')];
  }

  it('reaches every row, and is refused without the key exactly where the grant needs it', async () => {
    for (const route of routes) {
      const [status, label] = await send(route.method, route.path.replaceAll(/\{\w+\}/g, 'x'));
      assert.deepEqual([label, status === 401], [route.path, needsAdminKey(route.grant)], nameOf(route));
    }
  });

  const TASKS = '/sutra/external-tasks';
  for (const [method, path, ...expected] of [
    ['POST', `${TASKS}/a%2Db/complete`, 400, `${TASKS}/{id}/complete`, null],
    ['POST', `${TASKS}/complete/complete`, 400, `${TASKS}/{id}/complete`, null],
    ['GET', `${TASKS}/a-b/complete`, 405, 'unknown', 'POST'],
    ['GET', `${TASKS}/complete`, 405, 'unknown', 'POST'],
    ['POST', `${TASKS}//complete`, 404, 'unknown', null],
    ['POST', `${TASKS}/a/b/complete`, 404, 'unknown', null],
    ['POST', `${TASKS}/a/complete/`, 404, 'unknown', null],
    ['POST', `${TASKS}/complete/`, 404, 'unknown', null],
    ['POST', '/sutra/instances', 405, 'unknown', 'GET'],
    ['OPTIONS', '/sutra/instances', 405, 'unknown', 'GET'],
    ['PUT', '/engine-rest/version', 405, '/engine-rest/version', null],
    ['GET', '/engine-rest/nothing', 404, '/engine-rest/*', null],
    ['GET', '/engine-rest', 404, '/engine-rest/*', null],
    ['GET', '/engine-restless', 404, 'unknown', null],
    ['PUT', '/v2/topology', 405, '/v2/unknown', 'GET'],
    ['GET', '/v2/nothing', 404, '/v2/unknown', null],
  ] as const) {
    it(`${method} ${path} is ${expected[0]}, counted as ${expected[1]}`, async () => {
      assert.deepEqual(await send(method, path), expected);
    });
  }
});
