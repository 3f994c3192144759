/** The routes for the lead of a team. See docs/reference/user-tasks.md. */
import { EngineError } from '../../../base/engine-error.ts';
import type { Scope } from '../../../engine/ports/scope.ts';
import { MAX_CURSOR_CHARACTERS } from '../../../engine/store/queries/list.ts';
import { hasDeploymentIn } from '../../../engine/store/team-counts.ts';
import { jsonAnswer } from '../http/answer.ts';
import { assigneeWarnings } from '../identity/known-people.ts';
import * as about from '../rest/concerns.ts';
import * as q from '../rest/query-parameters.ts';
import { nullish, object, text } from '../rest/request-fields.ts';
import { defineRoute, jsonBody, jsonDoc, type RestRoute } from '../rest/rest-route.ts';
import { userName } from '../rest/routes/user-tasks.ts';
import type { Services } from '../services.ts';
import { UserTasks } from '../user-tasks/user-tasks.ts';
import { teamFiguresOf } from './figures.ts';
import { MAX_REASSIGNED, reassignTasks } from './reassign.ts';

const tag = 'user tasks';
const codes = ['SUTRA.TENANT.NOT_FOUND'];

const reassignment = object({
  tenant: text(200),
  from: userName.describe('The assignee, exactly as the tasks have it.'),
  to: userName.nullable().describe('The new assignee. Null gives the tasks back to their candidates.'),
  cursor: nullish(text(MAX_CURSOR_CHARACTERS)).describe('`nextCursor` of the answer before.'),
}).refine(({ from, to }) => from !== to, {
  path: ['to'],
  error: 'must not be the person who has the tasks',
});

export const teamRoutes: readonly RestRoute[] = [
  defineRoute({
    method: 'GET',
    path: '/sutra/team',
    concerns: about.place,
    showsNoPayloads: true,
    grant: 'read',
    operationId: 'getTeamFigures',
    tag,
    summary: "Counts a tenant's open, overdue and completed user tasks by process, group and person.",
    query: {
      tenant: q.text('The tenant. A caller with one tenant can leave it out.'),
      days: q.integer({ minimum: 1, maximum: 366, default: 7 }, 'How far to look back for completed tasks.'),
    },
    answers: { 200: jsonDoc('The figures.', 'TeamFigures') },
    codes,
    handle: async ({ scope, query }, services) => {
      const tenant = q.tenantOf(scope, query.tenant);
      await requireTenant(services, scope, tenant);
      return jsonAnswer(200, await teamFiguresOf(services, scope, { ...query, tenant }));
    },
  }),
  defineRoute({
    method: 'POST',
    path: '/sutra/team/reassign',
    concerns: about.reassignment,
    grant: 'instances:write',
    operationId: 'reassignUserTasks',
    tag,
    summary: `Moves one person's open user tasks to another person or to their candidates, ${MAX_REASSIGNED} at a time.`,
    body: jsonBody('ReassignUserTasksRequest', reassignment),
    answers: { 200: jsonDoc('The tasks that have moved, and those that have not.', 'Reassignment') },
    codes,
    handle: async (call, services) => {
      const { tenant, from, to } = call.body;
      await requireTenant(services, call.scope, tenant);
      const { modules, ...answer } = await reassignTasks(new UserTasks(services, call), call.body);
      const warnings = to === null ? [] : [...(await assigneeWarnings(services, tenant, to, modules))];
      if (call.body.cursor === null && answer.movedIds.length + answer.notMoved.length === 0)
        warnings.push(`No open task has exactly the assignee ${JSON.stringify(from)}.`);
      return jsonAnswer(200, { ...answer, warnings });
    },
  }),
];

/** A misspelt tenant would otherwise look like one that has nothing to do. */
async function requireTenant({ database }: Services, scope: Scope, tenant: string): Promise<void> {
  if (await hasDeploymentIn(database, scope, tenant)) return;
  const message = `there is no tenant ${JSON.stringify(tenant.slice(0, 100))} with a deployment`;
  throw new EngineError('SUTRA.TENANT.NOT_FOUND', message);
}
