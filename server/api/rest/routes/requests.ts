/** Routes by which people start processes with a form, and follow them. See "Requests" in docs/reference/user-tasks.md. */
import { EngineError } from '../../../../base/engine-error.ts';
import { MAX_NAME_LENGTH } from '../../../../channels/pull/task-limits.ts';
import { MAX_USER_NAME_LENGTH } from '../../../../definitions/model/user-task.ts';
import { jsonAnswer } from '../../http/answer.ts';
import { requestFormView } from '../../requests/request-form.ts';
import { Requests, startsFor } from '../../requests/requests.ts';
import * as about from '../concerns.ts';
import { uuidOf } from '../path-parameters.ts';
import * as q from '../query-parameters.ts';
import { nullish, object, orNull, text, variables } from '../request-fields.ts';
import { defineRoute, jsonBody, jsonDoc, type RestRoute } from '../rest-route.ts';
import { keyOf, TURN_CODES } from './starts.ts';
import { userName } from './user-tasks.ts';

const USER =
  'The requester. Only a principal with `actsForUsers` names one, or any caller while authentication is off.';
const user = q.text(USER, MAX_USER_NAME_LENGTH);
const tenant = q.text('Only those of this tenant.');
const narrowing = orNull(text(MAX_NAME_LENGTH)).describe('Needed only if several starts match.');
const shared = { concerns: about.requests, tag: 'user tasks' } as const;

export const requestRoutes: readonly RestRoute[] = [
  defineRoute({
    ...shared,
    method: 'GET',
    path: '/sutra/request-forms',
    grant: 'user-tasks:read',
    operationId: 'listRequestForms',
    summary: 'Lists the requests that the caller may make, with their forms.',
    query: {
      tenant,
      module: q.text('Only those of this module.'),
      processId: q.text('Only those of this process.'),
    },
    answers: { 200: jsonDoc('The starts of active processes.', 'RequestFormList') },
    handle: (call, services) => {
      const starts = startsFor(services, call, { ...call.query, startEventId: null });
      return Promise.resolve(jsonAnswer(200, { requestForms: starts.map(requestFormView) }));
    },
  }),
  defineRoute({
    ...shared,
    method: 'POST',
    path: '/sutra/requests',
    grant: 'user-tasks:work',
    operationId: 'makeRequest',
    summary: "Starts an instance in a person's name. `variables` are checked against the start's form.",
    body: jsonBody(
      'NewRequest',
      object({
        processId: text(MAX_NAME_LENGTH),
        tenant: narrowing,
        module: narrowing,
        startEventId: narrowing,
        variables: variables.default({}),
        user: nullish(userName).describe(USER),
      }),
    ),
    takesIdempotencyKey: true,
    answers: {
      200: jsonDoc('This person has made the same request before; nothing was started.', 'StartAnswer'),
      201: jsonDoc('Started. The request has the id of the instance.', 'StartAnswer'),
    },
    codes: [
      'SUTRA.PROCESS.NOT_FOUND',
      'SUTRA.PROCESS.AMBIGUOUS',
      'SUTRA.PROCESS.REQUEST_CONFLICT',
      'SUTRA.USER_TASK.FORM_INVALID',
      'SUTRA.USER_TASK.USER_REQUIRED',
      'SUTRA.CORE.SIGNATURE_MISMATCH',
      ...TURN_CODES,
    ],
    handle: async (call, services) => {
      const { body, headers } = call;
      const requests = new Requests(services, call, body.user);
      const { instanceId, isDuplicate } = await requests.make(body, body.variables, keyOf(headers));
      return jsonAnswer(isDuplicate ? 200 : 201, { instanceId, duplicate: isDuplicate });
    },
  }),
  defineRoute({
    ...shared,
    method: 'GET',
    path: '/sutra/requests',
    grant: 'user-tasks:read',
    operationId: 'listRequests',
    summary: "Lists a person's own requests, newest first.",
    query: { user, tenant, ...q.paging(20) },
    answers: { 200: jsonDoc('A page of requests.', 'OwnRequestPage') },
    codes: ['SUTRA.USER_TASK.USER_REQUIRED'],
    handle: async (call, services) => {
      const { query } = call;
      const { rows, nextCursor } = await new Requests(services, call, query.user).list(query.tenant, query);
      return jsonAnswer(200, { requests: rows, nextCursor });
    },
  }),
  defineRoute({
    ...shared,
    method: 'GET',
    path: '/sutra/requests/{id}',
    grant: 'user-tasks:read',
    checksScope: true,
    operationId: 'getRequest',
    summary: "One of a person's own requests, with the values that they entered.",
    params: { id: uuidOf("a request's id") },
    query: { user },
    answers: { 200: jsonDoc('The request.', 'OwnRequestDetail') },
    codes: ['SUTRA.INSTANCE.NOT_FOUND', 'SUTRA.USER_TASK.USER_REQUIRED'],
    handle: async (call, services) => {
      const view = await new Requests(services, call, call.query.user).read(call.params.id);
      if (view !== null) return jsonAnswer(200, { ...view.listed, entered: view.entered, form: view.form });
      throw new EngineError(
        'SUTRA.INSTANCE.NOT_FOUND',
        'You have no such request. One that has ended is kept only for a time.',
      );
    },
  }),
];
