/** What the manual says of all routes, tried on each row of the route table. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { fieldsOf } from '../../../server/api/camunda/shared/camunda-route.ts';
import { keyOf } from '../../../server/api/camunda/v8/keys.ts';
import { jsonSchemaOf } from '../../../server/api/rest/openapi.ts';
import { routeTable } from '../../../server/api/route-table.ts';
import { anyDatabase } from '../../support/database.ts';
import { principalWith } from '../../support/principals.ts';
import { testDeps, testSettings } from '../fixture.ts';
import { order, PLACES, startTenants } from './tenants/two-tenants.ts';

/** The engine is set to the lowest cap that any route has of its own. */
const MAX_BYTES = 256 * 1024;
const ORIGIN = 'https://page.example.com';

const compat = { ...testSettings.compat, camunda7: true, camunda8: true, weave: true };
const routes = routeTable(testDeps({ settings: { ...testSettings, compat } }));
const native = routes.filter(({ operationId }) => operationId !== undefined);
const nameOf = ({ method, path }) => `${method} ${path}`;

function namesIn(schema) {
  const described = jsonSchemaOf(schema);
  const forms = described.oneOf ?? described.anyOf ?? [described];
  return [...new Set(forms.flatMap((form) => Object.keys(form.properties ?? {})))];
}

const taking = (parameter) => native.filter(({ query }) => namesIn(query).includes(parameter));

/** A JSON object of nearly the largest size, whose fields share the room. */
function filled(names, valueOf) {
  const value = valueOf(Math.floor((MAX_BYTES - 4_000) / names.length));
  return `{${names.map((name) => `"${name}":${value}`).join(',')}}`;
}

const longList = (bytes) => `[${'{"id":"a"},'.repeat(bytes / 11 - 1)}0]`;
const wideObject = (bytes) =>
  `{${Array.from({ length: bytes / 14 - 1 }, (_, index) => `"k${index}":{}`).join(',')}}`;

/** Each body with its content type, and the milliseconds of CPU that it may cost: about ten times what reading it takes. */
function largestBodies(route) {
  const names = route.operationId ? namesIn(route.body.schema) : fieldsOf({ body: route.body });
  const fields = names.length === 0 ? ['variables'] : [...new Set(names.map((name) => name.split('.')[0]))];
  const part = '--b\r\ncontent-disposition: form-data; name="data"; filename="a.bpmn"\r\n\r\n';
  return [
    ['application/zip', 'z'.repeat(MAX_BYTES), 150],
    ['multipart/form-data; boundary=b', `${part}${'z'.repeat(MAX_BYTES - 200)}\r\n--b--\r\n`, 1_000],
    ['application/json', filled(fields, longList), 1_000],
    ['application/json', filled(fields, wideObject), 1_000],
  ];
}

for (const target of anyDatabase()) {
  describe(`every route, on ${target.name}`, { timeout: 600_000 }, () => {
    let database, admin, instanceId;
    before(async () => {
      database = await target.open({ poolMax: 2 });
      admin = await startTenants(database, {
        SUTRA_COMPAT_WEAVE: 'true',
        SUTRA_CODEC_MAX_PAYLOAD_BYTES: String(MAX_BYTES),
        SUTRA_AUDIT_READS: 'true',
        SUTRA_HTTP_CORS_ORIGINS: ORIGIN,
      });
      instanceId = await order(admin, PLACES[0]);
    });
    after(async () => {
      await admin.stop();
      await database.close();
    });

    const unknownId = randomUUID();

    function pathOf({ path, concerns }) {
      const ids = { instance: instanceId, camunda7Instance: instanceId, deployment: `dep-${'0'.repeat(24)}` };
      // A query of a known instance would wait for a worker.
      if (path.includes('/queries/')) ids.instance = unknownId;
      const given = {
        id: ids[concerns.guarded?.id] ?? unknownId,
        tokenId: 1,
        waitId: 1,
        number: 1,
        processId: 'plain',
        name: 'work',
      };
      return path.replaceAll(/\{(\w+)\}/g, (_, name) => {
        if (name.endsWith('Key')) return keyOf(unknownId);
        return given[name] ?? (name.endsWith('Id') ? unknownId : 'default');
      });
    }

    async function send(route, { query = '', body, headers = admin.headers, method = route.method } = {}) {
      const init = {
        method,
        body,
        headers: { ...(body && { 'content-type': 'application/json' }), ...headers },
      };
      const response = await fetch(`${admin.url}${pathOf(route)}${query && '?'}${query}`, init);
      return { status: response.status, headers: response.headers, text: await response.text() };
    }

    async function assertProblem(route, request, status, code) {
      const answer = await send(route, request);
      const what = `${nameOf(route)} ${request.query ?? ''}: ${answer.text.slice(0, 300)}`;
      assert.equal(answer.status, status, what);
      assert.equal(answer.headers.get('content-type'), 'application/problem+json', what);
      assert.match(JSON.parse(answer.text).code, code, what);
    }

    it('refuses a request without a credential, unless it is public', async () => {
      for (const route of routes.filter(({ grant }) => grant !== 'public'))
        assert.equal((await send(route, { headers: {} })).status, 401, nameOf(route));
    });

    it('lets a page of an allowed origin call it', async () => {
      for (const route of routes) {
        const headers = { origin: ORIGIN, 'access-control-request-method': route.method };
        const answer = await send(route, { method: 'OPTIONS', headers });
        assert.equal(answer.headers.get('access-control-allow-origin'), ORIGIN, nameOf(route));
        assert.match(
          answer.headers.get('access-control-allow-methods'),
          new RegExp(route.method),
          nameOf(route),
        );
      }
    });

    it('refuses an unknown, repeated or empty query parameter', async () => {
      for (const route of native) {
        const wrong = namesIn(route.query).flatMap((name) => [`${name}=`, `${name}=1&${name}=1`]);
        for (const query of ['colour=red', ...wrong])
          await assertProblem(route, { query }, 400, /QUERY_INVALID$/);
      }
    });

    it('refuses a page of no rows or of more than 200, and a cursor that it has not given out', async () => {
      for (const route of taking('limit'))
        for (const query of ['limit=0', 'limit=201'])
          await assertProblem(route, { query }, 400, /QUERY_INVALID$/);
      for (const route of taking('cursor').filter(({ path }) => !path.includes('{')))
        await assertProblem(route, { query: 'cursor=abc' }, 400, /CURSOR_INVALID$/);
    });

    it('takes all filters of its list together', async () => {
      const samples = { uuid: unknownId, 'date-time': '2026-03-01T10:00:00Z', boolean: 'true', integer: '1' };
      for (const route of taking('limit').filter(({ path }) => !path.includes('{'))) {
        // A cursor and an end must exist, and only a portal may name a user, so no sample fits them.
        const filters = Object.entries(jsonSchemaOf(route.query).properties).filter(
          ([name]) => !['cursor', 'ends', 'user'].includes(name),
        );
        // A search has either a value or a range.
        const range = ['valueFrom', 'valueTo'];
        const texts = { variable: 'a', valueFrom: '1', valueTo: '2' };
        for (const without of [range, ['value'], ['value', 'variable', ...range]]) {
          const query = filters
            .filter(([name]) => !without.includes(name))
            .map(
              ([name, form]) =>
                `${name}=${form.enum?.[0] ?? samples[form.format ?? form.type] ?? texts[name] ?? unknownId}`,
            );
          const { status, text } = await send(route, { query: query.join('&') });
          // An export refuses filters that match no deployment.
          assert.equal(status, route.path === '/sutra/export' ? 404 : 200, `${nameOf(route)}: ${text}`);
        }
      }
    });

    it('finds rows by their ids, by the end of an id and by the word that a list prints for their state', async () => {
      const other = await order(admin, PLACES[1]);
      const found = async (path) =>
        Object.values((await admin.get(`/sutra/${path}`)).body)[0].map(({ id }) => id);
      assert.deepEqual(await found(`instances?ids=${other},${unknownId}`), [other]);
      assert.deepEqual(await found(`instances?idSuffix=${other.slice(-8).toUpperCase()}`), [other]);
      const { id } = await admin.fetchTask('mail', { lockDuration: 'PT10M' });
      assert.deepEqual(await found('external-tasks?state=locked'), [id]);
      assert.deepEqual(await found('workers?status=polling'), ['worker-1']);
      await admin.post(`/sutra/external-tasks/${id}/failure`, {
        workerId: 'worker-1',
        errorMessage: 'no',
        retryTimeout: 'PT10M',
      });
      assert.deepEqual(await found('external-tasks?state=waiting'), [id]);
      for (const state of ['locked', 'held', 'terminal'])
        assert.deepEqual(await found(`external-tasks?state=${state}`), []);
      const { body } = await admin.post('/sutra/operations', { action: 'cancel', filter: { ids: other } });
      assert.equal(body.matched, 1);
    });

    it('refuses a body with a duplicate key, an unknown field or too many bytes', async () => {
      for (const route of native.filter(({ body }) => body !== null)) {
        await assertProblem(route, { body: '{"a":1,"a":1}' }, 400, /KEY_DUPLICATE$/);
        await assertProblem(route, { body: `"${'z'.repeat(MAX_BYTES)}"` }, 413, /BODY_TOO_LARGE$/);
        if (namesIn(route.body.schema).length > 0)
          await assertProblem(route, { body: '{"colour":"red"}' }, 400, /(FIELD_UNKNOWN|_INVALID)$/);
      }
    });

    it('lets a caller with one tenant leave out the query parameter tenant', async () => {
      const { headers } = await principalWith(admin, [{ role: 'admin', tenant: 'acme' }]);
      const fields = { value: 1, variables: {}, elements: ['wait'], expectedVersion: 99 };
      for (const route of taking('tenant')) {
        const { required = [], properties } = jsonSchemaOf(route.query);
        assert.ok(!required.includes('tenant'), nameOf(route));
        const others = [
          ...required.map((name) => `${name}=plain`),
          ...(properties.module ? ['module=shop'] : []),
        ];
        const body = route.body ? JSON.stringify(fields, namesIn(route.body.schema)) : undefined;
        const statuses = [];
        for (const query of [others, [...others, 'tenant=acme']]) {
          await admin.call('PUT', '/admin/data-stores/default/records/default?tenant=acme', { value: 1 });
          const { status, text } = await send(route, { query: query.join('&'), body, headers });
          assert.doesNotMatch(text, /SUTRA\.TENANT|zeta/, nameOf(route));
          statuses.push(status);
        }
        assert.equal(statuses[0], statuses[1], nameOf(route));
      }
    });

    it('leaves no statement prepared for the filters that a caller has chosen', async () => {
      const query = 'processDefinitionKey=order&finished=true&sortBy=duration&sortOrder=asc';
      assert.equal((await admin.get(`/engine-rest/history/process-instance?${query}`)).status, 200);
      // Only knex quotes the names of tables.
      const text = `SELECT name FROM pg_prepared_statements, pg_sleep(0.05) WHERE statement LIKE '% from "%'`;
      const prepared = await Promise.all([1, 2].map(() => database.run({ name: '', text }, [])));
      assert.deepEqual(prepared.flat(), []);
    });

    it('answers its largest body of each type within a cap on CPU time and memory, and never with 500', async () => {
      const costOf = async (route, type, body) => {
        const [cpu, heap] = [process.cpuUsage(), process.memoryUsage().heapUsed];
        const { status, text } = await send(route, {
          body,
          headers: { ...admin.headers, 'content-type': type },
        });
        assert.ok(status < 500 && status !== 413, `${nameOf(route)} with ${type}: ${text.slice(0, 300)}`);
        return { cpuMs: process.cpuUsage(cpu).user / 1000, bytes: process.memoryUsage().heapUsed - heap };
      };
      for (const route of routes.filter(({ body }) => body !== null)) {
        for (const [type, body, maxCpuMs] of largestBodies(route)) {
          const isWithin = ({ cpuMs, bytes }) => cpuMs < maxCpuMs && bytes < 256 * MAX_BYTES;
          // A first request may load a library, or pay for the garbage of earlier ones.
          let cost = await costOf(route, type, body);
          for (let left = 3; left > 0 && !isWithin(cost); left -= 1) cost = await costOf(route, type, body);
          assert.ok(isWithin(cost), `${nameOf(route)} with ${type}: ${JSON.stringify(cost)}`);
        }
      }
    });
  });
}
