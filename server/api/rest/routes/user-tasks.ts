/** Tasks for people: list, read, claim, unclaim, assign and complete. See docs/reference/user-tasks.md. */
import { z } from 'zod';
import { EngineError } from '../../../../base/engine-error.ts';
import * as lists from '../../../../base/operate/list-filters.ts';
import { isStepPath } from '../../../../base/operate/step-names.ts';
import { isUserName, MAX_USER_NAME_LENGTH } from '../../../../definitions/model/user-task.ts';
import { requiredBooleansOf } from '../../../../definitions/notations/forms/schema-form.ts';
import { earlierEntriesOf } from '../../../../definitions/package/user-tasks/earlier-entries.ts';
import { variableLabelsAt } from '../../../../definitions/package/user-tasks/variable-labels.ts';
import { isInScope } from '../../../../engine/ports/scope.ts';
import type { PageRequest } from '../../../../engine/store/queries/list.ts';
import {
  USER_TASK_ORDERS,
  type UserTaskFilter,
  type UserTaskPageRequest,
  type UserTaskRow,
} from '../../../../engine/store/queries/user-tasks.ts';
import { jsonAnswer } from '../../http/answer.ts';
import { assigneeWarnings, knownPeople } from '../../identity/known-people.ts';
import { takesAnyVariables } from '../../user-tasks/submission.ts';
import { MAX_COUNTED, UserTasks } from '../../user-tasks/user-tasks.ts';
import * as about from '../concerns.ts';
import { uuidOf } from '../path-parameters.ts';
import * as q from '../query-parameters.ts';
import { commandOnce } from '../repeated-commands.ts';
import { object, orNull, text, variables } from '../request-fields.ts';
import { defineRoute, jsonBody, jsonDoc, OPTIONAL, type RestRoute } from '../rest-route.ts';
import { listWorkAt } from '../steps/work-at.ts';
import { valueQueryOf } from '../value-filter.ts';
import { COMMAND_CODES, commandAnswer } from './instances.ts';

const tag = 'user tasks';
const params = { id: uuidOf("a user task's id") };
const codes = [
  'SUTRA.USER_TASK.NOT_FOUND',
  'SUTRA.USER_TASK.ALREADY_ASSIGNED',
  'SUTRA.USER_TASK.LISTENER_RUNNING',
  'SUTRA.USER_TASK.USER_EXCLUDED',
  ...COMMAND_CODES,
];
const change = { method: 'POST', grant: 'user-tasks:work', checksScope: true, tag, params, codes } as const;
const changed = { 200: jsonDoc('The task as it is now.', 'UserTask') };

export const userName = text(MAX_USER_NAME_LENGTH).refine(
  isUserName,
  'must be printable, without spaces around it',
);
const user = orNull(userName).describe(
  "Who does it. Default: the principal's name. Only an operator can name another user, and only with `actsForUsers` is a completion recorded as that user's.",
);

const rows = z
  .record(z.string(), z.array(z.int().min(0).nullable()))
  .default({})
  .describe(
    "For each list of the form, by its dotted path: the position that each row had in the task's variables, from 0, or null for a new row.",
  );

const listParameters = {
  ...q.filters(lists.userTasks),
  order: q.choice(
    USER_TASK_ORDERS,
    'Oldest first (the default), earliest due date first, or highest priority first.',
  ),
  withSummaries: q.flag('Adds `summary` to each task, which costs a read of its instance.'),
  withCount: q.flag(`Adds \`count\`, which stops at ${MAX_COUNTED}.`),
  ...q.largePaging(),
};

const byUser = jsonBody('UserTaskUserRequest', object({ user }), OPTIONAL);

export const userTaskRoutes: readonly RestRoute[] = [
  defineRoute({
    method: 'GET',
    path: '/sutra/user-tasks',
    concerns: about.userTasks,
    grant: 'user-tasks:read',
    operationId: 'listUserTasks',
    tag,
    summary: 'Lists the open or the completed user tasks that the caller may see.',
    query: listParameters,
    answers: { 200: jsonDoc('A page of user tasks.', 'UserTaskPage') },
    handle: async (call, services) => {
      const [
        { order, mine, variable, value, valueFrom, valueTo, withSummaries, withCount, ...same },
        paging,
      ] = q.splitPage(call.query);
      const { principal } = call.caller;
      if (mine === true && principal === null) {
        const message =
          'mine needs a principal; without authentication, filter by assignee or candidateGroup';
        throw new EngineError('SUTRA.HTTP.QUERY_INVALID', message, { attributes: { parameter: 'mine' } });
      }
      const isCompleted = same.completed === true || same.completedBy !== null;
      const person = mine === true ? principal : null;
      const filter: UserTaskFilter = isCompleted
        ? { ...same, outcomes: ['completed'], completedBy: same.completedBy ?? person?.name ?? null }
        : { inboxOf: person, ...same };
      const tasks = new UserTasks(services, call);
      const wanted = valueQueryOf({ variable, value, valueFrom, valueTo });
      const page: UserTaskPageRequest =
        isCompleted && order === null
          ? { order: 'ended', isReversed: true, ...paging }
          : { order: order ?? 'created', ...paging };
      const scope = call.caller.scope('deployments:read');
      const list = (request: PageRequest) =>
        listWorkAt(services, { scope, ...same }, request, (elementId, batch) =>
          wanted === null
            ? tasks.list({ ...filter, elementId }, { ...page, ...batch })
            : tasks.search({ ...filter, elementId }, wanted, { ...page, ...batch }),
        );
      const { rows: found, ...rest } = await list(paging);
      const userTasks = [];
      // The instances are read one at a time, so that the variables of a whole page are not in the heap together.
      for (const task of found)
        userTasks.push({
          ...taskView(task),
          ...(withSummaries === true && { summary: await tasks.summary(task) }),
        });
      const count = async (): Promise<object> => {
        if (!isStepPath(same.elementId)) return tasks.countListed(filter, wanted, page);
        const { rows, nextCursor } = await list({ limit: MAX_COUNTED, cursor: null });
        return { count: rows.length, isCountCut: nextCursor !== null };
      };
      const counted = withCount === true && (await count());
      return jsonAnswer(200, { userTasks, ...rest, ...counted });
    },
  }),
  defineRoute({
    method: 'GET',
    path: '/sutra/user-tasks/{id}',
    concerns: about.userTasks,
    grant: 'user-tasks:read',
    checksScope: true,
    operationId: 'getUserTask',
    tag,
    summary: 'One user task, with the variables that it sees and its form.',
    params,
    answers: { 200: jsonDoc('The task.', 'UserTaskDetail') },
    codes: ['SUTRA.USER_TASK.NOT_FOUND'],
    handle: async (call, services) => {
      const tasks = new UserTasks(services, call);
      const task = await tasks.find(call.params.id);
      const reading = await tasks.read(task);
      const { form, place } = reading;
      const { title, description, excludedUsers, shown, hiddenVariables } = await tasks.open(task, reading);
      const earlierEntries = earlierEntriesOf(place, form, shown);
      const labels = [...variableLabelsAt(place)].filter(([path]) =>
        Object.hasOwn(shown, path.split('.')[0] ?? ''),
      );
      const yesOrNoFields = requiredBooleansOf(form?.jsonSchema ?? {});
      const source = form?.jsonSchema === null ? 'form' : 'json-schema';
      return jsonAnswer(200, {
        ...taskView({ ...task, name: title ?? task.name }),
        summary: await tasks.summary(task, reading),
        description,
        ...(excludedUsers && { excludedUsers }),
        variables: shown,
        hiddenVariables,
        form: form && { id: form.id, source, schema: form.schema },
        ...(takesAnyVariables(form, place) && { takesAnyVariables: true }),
        ...(yesOrNoFields.length > 0 && { yesOrNoFields }),
        ...(earlierEntries.answers.length + earlierEntries.data.length > 0 && { earlierEntries }),
        ...(labels.length > 0 && { labels: Object.fromEntries(labels) }),
      });
    },
  }),
  defineRoute({
    ...change,
    path: '/sutra/user-tasks/{id}/claim',
    concerns: about.userTasks,
    operationId: 'claimUserTask',
    summary: 'Assigns the task to the user, unless somebody else has it.',
    body: byUser,
    answers: changed,
    handle: async (call, services) => {
      const name = call.body.user ?? call.caller.principal?.name;
      if (name === undefined) {
        const message = 'user is required while authentication is off';
        throw new EngineError('SUTRA.HTTP.FIELD_INVALID', message, { attributes: { field: 'user' } });
      }
      return jsonAnswer(200, taskView(await new UserTasks(services, call).claim(call.params.id, name)));
    },
  }),
  defineRoute({
    ...change,
    path: '/sutra/user-tasks/{id}/unclaim',
    concerns: about.userTasks,
    operationId: 'unclaimUserTask',
    summary: 'Removes the assignee, so that the candidates can claim the task again.',
    body: byUser,
    answers: changed,
    handle: async (call, services) =>
      jsonAnswer(200, taskView(await new UserTasks(services, call).unclaim(call.params.id, call.body.user))),
  }),
  defineRoute({
    ...change,
    grant: 'instances:write',
    path: '/sutra/user-tasks/{id}/assign',
    concerns: about.assignedUserTask,
    operationId: 'assignUserTask',
    summary: 'Assigns the task to a user, whoever has it now.',
    body: jsonBody('AssignUserTaskRequest', object({ assignee: userName })),
    answers: changed,
    handle: async (call, services) => {
      const task = await new UserTasks(services, call).assign(call.params.id, call.body.assignee);
      const warnings = isInScope(call.scope, task)
        ? await assigneeWarnings(services, task.tenant, call.body.assignee, [task.module])
        : [];
      return jsonAnswer(200, { ...taskView(task), ...(warnings.length > 0 && { warnings }) });
    },
  }),
  defineRoute({
    method: 'GET',
    path: '/sutra/people',
    concerns: about.people,
    grant: 'instances:write',
    checksScope: true,
    operationId: 'listPeople',
    tag,
    summary: "Lists the known people to whom a tenant's tasks can be assigned.",
    query: { tenant: q.text('The tenant. A caller with one tenant can leave it out.') },
    answers: { 200: jsonDoc('Their names. The list is empty outside the scope of the caller.', 'People') },
    handle: async ({ scope, query }, services) => {
      const tenant = q.tenantOf(scope, query.tenant);
      const mayAssign =
        scope?.some((entry) => (entry.tenant ?? tenant) === tenant && entry.channels === null) ?? true;
      return jsonAnswer(200, { people: mayAssign ? await knownPeople(services, tenant) : [] });
    },
  }),
  defineRoute({
    ...change,
    path: '/sutra/user-tasks/{id}/complete',
    concerns: about.userTasks,
    operationId: 'submitUserTask',
    summary:
      "Completes the task. `variables` are checked against the task's form, and go into its output or scope.",
    body: jsonBody(
      'SubmitUserTaskRequest',
      object({ variables: variables.default({}), rows, user }),
      OPTIONAL,
    ),
    takesIdempotencyKey: true,
    answers: {
      200: jsonDoc('Completed, now or by the same request with its `Idempotency-Key`.', 'CommandAnswer'),
    },
    codes: [...codes, 'SUTRA.USER_TASK.FORM_INVALID', 'SUTRA.USER_TASK.USER_REQUIRED'],
    handle: (call, services) =>
      commandOnce('complete-user-task', call, services, async (instances) =>
        commandAnswer(
          await new UserTasks({ ...services, instances }, call).complete(call.params.id, call.body),
        ),
      ),
  }),
];

function taskView({ partId: _, callId: _callId, outcome, endedAt, ...task }: UserTaskRow): object {
  return outcome === undefined ? task : { completedAt: endedAt, ...task };
}
