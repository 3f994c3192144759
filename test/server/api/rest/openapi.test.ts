import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { codeRegistry } from '../../../../server/api/errors/code-registry.ts';
import { needsAdminKey } from '../../../../server/api/http/grants.ts';
import { isReservedPath } from '../../../../server/api/http/router.ts';
import { codesOf, openApiDocument } from '../../../../server/api/rest/openapi.ts';
import { answerSchemas } from '../../../../server/api/rest/schemas/operator.ts';
import { restRoutes, routeTable } from '../../../../server/api/route-table.ts';
import { closedDocument } from '../../closed-document.ts';
import { testDeps } from '../../fixture.ts';

const routes = restRoutes(testDeps());
const document = openApiDocument(routes);
const paths = document['paths'] as Record<string, Record<string, Record<string, unknown>>>;

function documented(): string[] {
  return Object.entries(paths).flatMap(([path, operations]) =>
    Object.keys(operations).map((method) => `${method.toUpperCase()} ${path}`),
  );
}

describe('the OpenAPI document', () => {
  it('describes exactly the routes that are served', () => {
    assert.deepEqual(
      documented().sort(),
      routeTable(testDeps())
        .filter(({ path }) => !path.startsWith('/console'))
        .map(({ method, path }) => `${method} ${path}`)
        .sort(),
    );
    assert.ok(documented().length >= 20);
  });

  it('has every code of a route in the registry, with its status in the description', () => {
    for (const route of routes) {
      for (const code of codesOf(route)) {
        const status = codeRegistry.get(code)?.httpStatus;
        assert.ok(status !== undefined, `${route.operationId} documents ${code}, which no table holds`);
        const operation = paths[route.path][route.method.toLowerCase()];
        const shared = document.components.responses[operation.responses[status].$ref.split('/').at(-1)];
        const listed = [...operation['x-error-codes'], ...shared['x-error-codes']];
        assert.ok(listed.includes(code), `${route.operationId} ${code}`);
      }
    }
  });

  it('resolves every reference and uses every schema', () => {
    const text = JSON.stringify(document);
    const used = new Set(
      [...text.matchAll(/"#\/components\/schemas\/([A-Za-z]+)"/g)].map(([, name]) => name),
    );
    const components = document['components'] as { schemas: Record<string, unknown> };
    assert.deepEqual([...used].sort(), Object.keys(components.schemas).sort());
  });

  it('names every operation once, and every path parameter', () => {
    const names = routes.map((route) => route.operationId);
    assert.equal(new Set(names).size, names.length);
    for (const route of routes) {
      const operation = paths[route.path]?.[route.method.toLowerCase()];
      const parameters = operation?.['parameters'] as { name: string; in: string }[];
      const inPath = parameters.filter((parameter) => parameter.in === 'path').map(({ name }) => `{${name}}`);
      assert.deepEqual(inPath, route.path.match(/\{[A-Za-z]+\}/g) ?? []);
    }
  });

  it('has only paths that channels cannot take', () => {
    for (const route of routes) assert.ok(isReservedPath(route.path), route.path);
    for (const path of ['/channels/orders', '/sutrax', '/administrators', '/'])
      assert.equal(isReservedPath(path), false);
  });

  it('asks for the admin key on admin routes and for a reveal alone', () => {
    for (const { grant, path } of routes)
      assert.equal(
        needsAdminKey(grant),
        path.startsWith('/admin/') || path === '/sutra/instances/{id}/reveal',
      );
  });
});

describe('the OpenAPI document, for generators', () => {
  const { schemas } = document.components;
  const partsOf = (value) =>
    typeof value === 'object' && value !== null ? [value, ...Object.values(value).flatMap(partsOf)] : [];
  const fits = (name: string, value, { components } = document) =>
    new Ajv2020({ strict: false, validateFormats: false }).validate(
      { components, $ref: `#/components/schemas/${name}` },
      value,
    );

  it('closes no object and no enumeration of an answer', () => {
    for (const name of Object.keys(answerSchemas))
      for (const part of partsOf(schemas[name]))
        assert.ok(part.additionalProperties !== false && !part.enum, name);
  });

  it("allows a later release's fields and values, which the form for our tests refuses", () => {
    const answer = { taskId: 't', channel: 'c', instanceId: 'i', status: 'PENDING' };
    const answers = [
      answer,
      { ...answer, later: 1 },
      { ...answer, status: 'LATER' },
      { ...answer, status: 1 },
    ];
    const closed = closedDocument(routes);
    assert.deepEqual(
      answers.map((each) => fits('UnlockAnswer', each)),
      [true, true, true, false],
    );
    assert.deepEqual(
      answers.map((each) => fits('UnlockAnswer', each, closed)),
      [true, false, false, false],
    );
  });

  it('keeps requests closed, with both spellings of a field', () => {
    const job = (retry) => fits('EnqueueJobRequest', { channel: 'c', input: 1, retry });
    assert.deepEqual([{ maxDelay: 'PT1S' }, { 'max-delay': 'PT1S' }, { max_delay: 'PT1S' }].map(job), [
      true,
      true,
      false,
    ]);
    const failure = (fields) => fits('FailureRequest', { workerId: 'w', ...fields });
    assert.deepEqual([{ outcome: null }, { outcome: 'later' }, { later: 1 }].map(failure), [
      true,
      false,
      false,
    ]);
  });

  it('says of every object whether it is open, and gives no two of its fields one name', () => {
    for (const part of partsOf(document).filter(({ type }) => [type].flat().includes('object'))) {
      const names = Object.keys(part.properties ?? {}).map((name) =>
        name.replaceAll(/[-_]/g, '').toLowerCase(),
      );
      assert.ok('additionalProperties' in part && new Set(names).size === names.length, JSON.stringify(part));
    }
  });

  it('gives each start its Idempotency-Key', () => {
    for (const { path } of routes.filter(({ tag, method }) => tag === 'starts' && method === 'POST'))
      assert.ok(
        paths[path].post.parameters.some(({ name }) => name === 'Idempotency-Key'),
        path,
      );
  });
});
