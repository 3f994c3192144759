/** Registers, lists and revokes workers. See docs/reference/task-options.md. */
import * as lists from '../../../../base/operate/list-filters.ts';
import { listWorkers } from '../../../../engine/store/queries/workers.ts';
import { callerOf } from '../../caller-tasks.ts';
import { jsonAnswer } from '../../http/answer.ts';
import * as about from '../concerns.ts';
import { uuidOf } from '../path-parameters.ts';
import * as q from '../query-parameters.ts';
import { list, nullish, object, orNull } from '../request-fields.ts';
import { defineRoute, jsonBody, jsonDoc, type RestRoute } from '../rest-route.ts';
import { count, name } from '../tasks/task-requests.ts';
import { MAX_CAPABILITIES, releaseReference } from './releases.ts';

export const MAX_CAPACITY = 1_000;

const registration = object({
  release: releaseReference,
  channels: list(name, MAX_CAPABILITIES),
  capacity: count({ min: 1, max: MAX_CAPACITY, maxKey: null }).describe(
    'The most locks that it holds at once.',
  ),
  tenant: orNull(name).describe("Default: that of the release, else the only one of the caller's grant."),
  module: orNull(name).describe('Default: as for the tenant.'),
  name: nullish(name).describe('For people, such as the name of the host.'),
});

const tag = 'releases and workers';
const params = { id: uuidOf("a registered worker's id") };
const BY_ID = ['SUTRA.WORKER.NOT_FOUND'];

export const workerRoutes: readonly RestRoute[] = [
  defineRoute({
    method: 'POST',
    path: '/sutra/workers',
    concerns: about.workers,
    grant: 'tasks:work',
    operationId: 'registerWorker',
    tag,
    summary: "Registers a process under the caller's principal. The id in the answer is its workerId.",
    body: jsonBody('RegisterWorkerRequest', registration),
    answers: { 201: jsonDoc('Registered.', 'Worker') },
    codes: [
      'SUTRA.RELEASE.NOT_FOUND',
      'SUTRA.RELEASE.AMBIGUOUS',
      'SUTRA.WORKER.FORBIDDEN',
      'SUTRA.WORKER.CHANNEL_UNDECLARED',
      'SUTRA.WORKER.EFFECT_MISMATCH',
    ],
    handle: async (call, { workers }) => jsonAnswer(201, await workers.register(call.body, callerOf(call))),
  }),
  defineRoute({
    method: 'DELETE',
    path: '/sutra/workers/{id}',
    concerns: about.workers,
    grant: 'tasks:work',
    addsNoWork: true,
    operationId: 'deregisterWorker',
    tag,
    summary: "Ends the caller's own registration, and the locks that it still has.",
    params,
    checksScope: true,
    answers: { 200: jsonDoc('Revoked.', 'Worker') },
    codes: [...BY_ID, 'SUTRA.WORKER.FORBIDDEN'],
    handle: async (call, { workers }) =>
      jsonAnswer(200, await workers.deregister(call.params.id, callerOf(call))),
  }),
  defineRoute({
    method: 'GET',
    path: '/sutra/workers',
    concerns: about.workers,
    showsNoPayloads: true,
    grant: 'read',
    operationId: 'listWorkers',
    tag,
    summary:
      'Lists the registered workers, newest first, and then the others that have fetched within a minute.',
    query: { ...q.filters(lists.workers), ...q.paging() },
    answers: { 200: jsonDoc('A page of workers.', 'WorkerPage') },
    handle: async ({ query: { limit, cursor, ...filter }, scope }, { database, presence }) => {
      await presence.catchUp();
      const { rows, nextCursor } = await listWorkers(database, { scope, ...filter }, { limit, cursor });
      return jsonAnswer(200, { workers: rows, nextCursor });
    },
  }),
  defineRoute({
    method: 'GET',
    path: '/sutra/workers/{id}',
    concerns: about.workers,
    showsNoPayloads: true,
    grant: 'read',
    operationId: 'getWorker',
    tag,
    summary: 'Shows one registered worker.',
    params,
    checksScope: true,
    answers: { 200: jsonDoc('The worker.', 'Worker') },
    codes: BY_ID,
    handle: async ({ params: { id }, scope }, { workers }) => jsonAnswer(200, await workers.read(id, scope)),
  }),
  defineRoute({
    method: 'POST',
    path: '/admin/workers/{id}/revoke',
    concerns: about.workers,
    grant: 'operate',
    operationId: 'revokeWorker',
    tag,
    summary: 'Revokes a registration and ends its locks, as if they had expired.',
    params,
    checksScope: true,
    answers: { 200: jsonDoc('Revoked.', 'Worker') },
    codes: BY_ID,
    handle: async ({ params: { id }, scope }, { workers }) =>
      jsonAnswer(200, await workers.revoke(id, scope)),
  }),
];
