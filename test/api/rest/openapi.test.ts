import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { codeRegistry } from '../../../server/api/errors/code-registry.ts';
import { needsAdminKey } from '../../../server/api/http/grants.ts';
import { isReservedPath } from '../../../server/api/http/router.ts';
import { codesOf, openApiDocument } from '../../../server/api/rest/openapi.ts';
import { restRoutes, routeTable } from '../../../server/api/route-table.ts';
import { testDeps } from '../../server/fixture.ts';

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
        const responses = paths[route.path]?.[route.method.toLowerCase()]?.['responses'] as Record<
          string,
          unknown
        >;
        assert.ok(JSON.stringify(responses[String(status)]).includes(code), `${route.operationId} ${code}`);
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

  it('asks for the admin key on admin routes alone', () => {
    for (const route of routes) assert.equal(needsAdminKey(route.grant), route.path.startsWith('/admin/'));
  });
});
