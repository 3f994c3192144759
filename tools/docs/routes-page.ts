import { getOrAdd } from '../../base/get-or-add.ts';
/** The page `docs/reference/routes.md`, from the rows that serve the native API. */
import { capitalized } from '../../base/quote-text.ts';
import { grantRows } from '../../server/api/http/grants.ts';
import { jsonSchemaOf } from '../../server/api/rest/openapi.ts';
import type { ServedRoute } from '../../server/api/rest/rest-route.ts';
import { restRoutes } from '../../server/api/route-table.ts';
import { placeholderServices } from './all-routes.ts';
import { GENERATED, line } from './markdown.ts';

const INTRODUCTION = `These are the routes of Sutra's own API. \`GET /openapi.json\` adds the type, bounds and meaning of each parameter and field, the responses and the error codes.
[The operator's API](operate.md) has the rules that they share. The [roles](security.md#roles) apply with authentication; \`admin\` has them all.`;

function namesOf(schema: ServedRoute['query'] | undefined): string[] {
  const described = schema === undefined ? {} : jsonSchemaOf(schema);
  const forms = described.oneOf ?? described.anyOf ?? [described];
  return [...new Set(forms.flatMap((form) => Object.keys(form.properties ?? {})))];
}

function rowOf({ method, path, summary, grant, query, body }: ServedRoute): string {
  const { roles } = grantRows[grant];
  return line(
    `${method} \`${path}\``,
    summary,
    roles === 'all' ? 'any' : roles.join(', ') || 'admin',
    namesOf(query).join(', '),
    namesOf(body?.schema).join(', '),
  );
}

export function routesPage(): string {
  const groups = new Map<string, string[]>();
  for (const route of restRoutes(placeholderServices()))
    getOrAdd(groups, route.tag, () => []).push(rowOf(route));
  const head = [line('route', 'purpose', 'roles', 'query', 'body'), line('---', '---', '---', '---', '---')];
  const sections = [...groups].flatMap(([tag, rows]) => [
    `## ${capitalized(tag)}`,
    [...head, ...rows].join('\n'),
  ]);
  return ['# Routes', GENERATED, INTRODUCTION, ...sections].join('\n\n') + '\n';
}
