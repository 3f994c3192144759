/** The page `docs/reference/camunda-operations.md`, from the route tables of the two Camunda APIs. */
import { getOrAdd } from '../../base/get-or-add.ts';
import { fieldsOf } from '../../server/api/camunda/shared/camunda-route.ts';
import { grantRows } from '../../server/api/http/grants.ts';
import type { Route } from '../../server/api/http/route.ts';
import { allRoutes } from './all-routes.ts';
import { GENERATED, line } from './markdown.ts';

const INTRODUCTION = `These operations of the [Camunda 7 API](camunda7.md) and the [Camunda 8 API](camunda8.md) are served. Any other gets 404 with
its path. A parameter or field that is not listed gets 400 with its name, so no filter is ignored. It is accepted if it says nothing: null,
an empty list or map, or \`false\` where that is Camunda's default. The [roles](security.md#roles) apply with authentication; \`admin\` has them all.`;

export function operationsPage(): string {
  const routes = allRoutes().toSorted((one, other) =>
    one.path < other.path ? -1 : Number(one.path > other.path),
  );
  // One row for the methods of a path that need the same grant.
  const groups = new Map<string, Route[]>();
  for (const route of routes) getOrAdd(groups, `${route.path} ${route.grant}`, () => []).push(route);
  const table = [line('operation', 'roles', 'parameters and fields'), line('---', '---', '---')];
  let above: readonly string[] = [];
  for (const group of groups.values()) {
    const [route] = group;
    if (route === undefined || !/^\/(?:engine-rest|v2)\//.test(route.path)) continue;
    const { roles } = grantRows[route.grant];
    const names = [...new Set(group.flatMap(fieldsOf))];
    const isCount = route.path.endsWith('/count') && names.every((name) => above.includes(name));
    table.push(
      line(
        `${group.map(({ method }) => method).join(', ')} \`${route.path}\``,
        roles === 'all' ? 'any' : roles.join(', '),
        isCount ? 'the filters of the list' : names.join(', '),
      ),
    );
    if (!route.path.includes('{')) above = names;
  }
  return ['# Camunda operations', GENERATED, INTRODUCTION, table.join('\n')].join('\n\n') + '\n';
}
