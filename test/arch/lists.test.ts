/** A filter of a list stands in `base/operate/list-filters.ts` and nowhere else. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import * as lists from '../../base/operate/list-filters.ts';
import { listCommands } from '../../cli/operate/list-commands.ts';
import { jsonSchemaOf } from '../../server/api/rest/openapi.ts';
import { restRoutes } from '../../server/api/route-table.ts';
import { testDeps } from '../server/fixture.ts';
import { readSources } from './source-files.ts';

const tables = Object.values(lists);

it('each route that lists takes exactly the filters of one table', () => {
  const known = new Set(tables.map((table) => Object.keys(table).join()));
  const others = restRoutes(testDeps()).filter(({ path, query }) => {
    const names = Object.keys(jsonSchemaOf(query).properties ?? {});
    const filters = names.filter(
      (name) =>
        ![
          'limit',
          'cursor',
          'partial',
          'waits',
          'order',
          'withSummaries',
          'withCount',
          'acceptLoss',
        ].includes(name),
    );
    return names.includes('limit') && !path.includes('{') && !known.has(filters.join());
  });
  // Its `name` looks up one principal, and no command or view filters by it. The `user` of requests says who asks.
  assert.deepEqual(others.map(({ path }) => path).sort(), ['/admin/principals', '/sutra/requests']);
});

it('each command that lists has its filters from the tables', () => {
  const commands = listCommands();
  const common = commands.find((command) => command.name() === 'principal list').options;
  const known = new Set([
    ...tables.flatMap(Object.values).flatMap(({ option, opposite }) => [option, opposite]),
    ...common.map(({ flags }) => flags),
  ]);
  const others = commands.flatMap(({ options }) => options).filter(({ flags }) => !known.has(flags));
  assert.deepEqual(others.map(({ long }) => long).sort(), [
    '--alias',
    '--order',
    '--summary',
    '--waits',
    '--with-ends',
  ]);
});

it('a list of Camunda 7 is made by queryRoutes, unless it reads deployments or tasks', () => {
  const folder = 'server/api/camunda/v7/';
  const paging = [...readSources()].filter(
    ([path, text]) => path.startsWith(folder) && text.includes('readPage('),
  );
  assert.deepEqual(paging.map(([path]) => path.slice(folder.length)).sort(), [
    'engine-queries.ts',
    'operations/search.ts',
    'task-queries.ts',
    'user-tasks.ts',
  ]);
});
