/**
 * A program of the last release cannot send a field that a route has gained since. So where a route replaces a record, such a
 * field stays as it is when it is absent. The test reads each record, sends what that program would, and reads it again.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { hasRelease, hasReleases, releases } from '../release/release-build.ts';
import { describedBy, openApiAt } from './release-faces.ts';

const PACKAGE = {
  'package.yaml': "edition: 5\nlabels: { tenant: acme, module: shop, version: '1' }",
  'channels.yaml': 'channels: [{ name: bank, transport: pull }]',
  'flows/pay.yaml': 'steps: [{ call: bank }]',
};
const POLICY = '/admin/services/bank/policy';
const PLACE = { tenant: 'acme', module: 'shop' };

/** Each `body` has every field of its request, with a value that is not the default. `read` gives the stored record. */
const RECORDS = {
  setServicePolicy: {
    path: () => POLICY,
    body: async (get) => ({
      expectedVersion: (await get(POLICY)).policyVersion,
      preset: 'CUSTOM',
      maxAttempts: 6,
      initialDelay: 'PT10S',
      multiplier: 2,
      maxDelay: 'PT10M',
      jitterPercent: 5,
      defaultTimeout: 'PT30S',
      maxConcurrent: 8,
      rateLimitPerMinute: 300,
      rateLimitPerSecond: 10,
      circuit: { failures: 5, openFor: 'PT1M' },
    }),
    read: async (get) => ({ ...(await get(POLICY)), policyVersion: null }),
  },
  setSchedule: {
    path: () => '/sutra/schedules/leap',
    body: () => ({
      cron: '0 2 29 2 *',
      timeZone: 'Europe/Berlin',
      overlap: 'skip',
      channel: 'report',
      input: { n: 1 },
      retry: { preset: 'relaxed', attempts: 4, delay: 'PT3S', multiplier: 3, maxDelay: 'PT9M', jitter: 7 },
      timeout: 'PT2M',
      priority: 3,
      ...PLACE,
    }),
    read: async (get) => ({ ...(await get('/sutra/schedules')).schedules[0], updatedAt: null }),
  },
  putRecord: {
    path: () => '/admin/data-stores/notes/records/a?tenant=acme',
    body: () => ({ value: { day: '2027-03-01' }, keepTypes: true, types: { 'value.day': 'date' } }),
    read: async (get, path) => ({ ...(await get(path)), updatedAt: null, revision: null }),
  },
  updatePrincipal: {
    path: ({ principalId }) => `/admin/principals/${principalId}`,
    body: () => ({
      name: 'portal',
      grants: [{ role: 'worker', ...PLACE, channels: ['bank'] }],
      subject: 'ada',
      groups: ['clerks'],
      isDisabled: true,
      actsForUsers: true,
    }),
    read: async (get, path) => ({ ...(await get(path)), updatedAt: null }),
  },
};

const resolved = (schema, document) =>
  schema.$ref === undefined ? schema : document.components.schemas[schema.$ref.split('/').at(-1)];

/** Lists the paths of a request's fields, such as `circuit.openFor`. */
function fieldsOf(part, document, prefix = ''): string[] {
  const { properties = {}, items = [], anyOf = [] } = resolved(part, document);
  return [
    ...[items, anyOf].flat().flatMap((inner) => fieldsOf(inner, document, prefix)),
    ...Object.entries(properties).flatMap(([name, inner]) => [
      prefix + name,
      ...fieldsOf(inner, document, `${prefix}${name}.`),
    ]),
  ];
}

/** Gives the method and the fields of each route that replaces something, by its operation's id. */
function replacingRoutes(document) {
  const routes = Object.values(document.paths)
    .flatMap((methods) => Object.entries(methods))
    .filter(([, { requestBody }]) => requestBody !== undefined)
    .filter(([method, { summary }]) => ['put', 'patch'].includes(method) || /\breplaces\b/i.test(summary));
  return Object.fromEntries(
    routes.map(([method, { operationId, requestBody }]) => [
      operationId,
      {
        method: method.toUpperCase(),
        fields: fieldsOf(requestBody.content['application/json'].schema, document),
      },
    ]),
  );
}

function without(value, fields: readonly string[], prefix = '') {
  if (Array.isArray(value)) return value.map((item) => without(item, fields, prefix));
  if (typeof value !== 'object' || value === null) return value;
  const kept = Object.entries(value).filter(([name]) => !fields.includes(prefix + name));
  return Object.fromEntries(kept.map(([name, inner]) => [name, without(inner, fields, `${prefix}${name}.`)]));
}

describe('the routes that replace a record', () => {
  let engine: TestEngine, today, ids;
  const call = async (method, path, body?) => {
    const answer = await engine.call(method, path, body);
    assert.ok(answer.status < 300, JSON.stringify(answer.body));
    return answer.body;
  };
  const get = (path) => call('GET', path);
  before(async () => {
    engine = await TestEngine.start({ database: await anyDatabase()[0].open() });
    await engine.deploy(PACKAGE);
    ids = { principalId: (await call('POST', '/admin/principals', { name: 'new', grants: [] })).id };
    today = replacingRoutes(await openApiAt(engine.url));
  });
  after(() => engine.stop());

  /** Sets every field, and then only those that a program with the routes `known` can send. */
  async function rewrite(operationId: string, known) {
    const { path: pathOf, body, read } = RECORDS[operationId];
    const { method, fields } = today[operationId];
    const path = pathOf(ids);
    await call(method, path, await body(get));
    const stored = await read(get, path);
    const gained = fields.filter((field) => !(known[operationId]?.fields ?? fields).includes(field));
    const { warnings } = await call(method, path, without(await body(get), gained));
    return { stored, rewritten: await read(get, path), warnings };
  }

  it('each have a record here, with all their fields', async () => {
    assert.deepEqual(Object.keys(RECORDS).sort(), Object.keys(today).sort());
    for (const [operationId, { fields }] of Object.entries(today)) {
      const body = await RECORDS[operationId].body(get);
      for (const field of fields)
        assert.notDeepEqual(without(body, [field]), body, `give ${operationId} a value for ${field}`);
    }
  });

  if (!hasReleases) return;

  it('keep the fields that the last release cannot send', async () => {
    const known = replacingRoutes(await describedBy(releases.at(-1)));
    for (const operationId of Object.keys(RECORDS)) {
      const { stored, rewritten } = await rewrite(operationId, known);
      assert.deepEqual(rewritten, stored, operationId);
    }
  });

  if (!hasRelease('0.6.0')) return;

  it('lose only the rate for each second to a program of 0.6.0, and say so', async () => {
    const known = replacingRoutes(await describedBy(releases.find(({ version }) => version === '0.6.0')));
    for (const operationId of Object.keys(RECORDS)) {
      const { stored, rewritten, warnings } = await rewrite(operationId, known);
      assert.deepEqual(rewritten, without(stored, ['rateLimitPerSecond']), operationId);
      if (operationId === 'setServicePolicy') assert.match(warnings[0], /per-second limit of 10 was removed/);
    }
  });
});
