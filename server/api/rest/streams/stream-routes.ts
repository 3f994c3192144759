/** A worker opens a stream, and a caller asks such a worker about an instance. See docs/reference/external-tasks.md. */
import type { Socket } from 'node:net';
import type * as Ws from 'ws';
import { z } from 'zod';
import { onFirstUse } from '../../../../base/load-package.ts';
import { newId } from '../../../../base/new-id.ts';
import { streamError } from '../../../../channels/pull/streams/codes.ts';
import { toPlainJson } from '../../../../definitions/data/values/plain-json.ts';
import { processesOf, type SensitiveDeps } from '../../../../engine/intake/instance-secrets.ts';
import { readInstance } from '../../../../engine/store/queries/instances.ts';
import { wholeInstance } from '../../../../engine/store/queries/whole-instance.ts';
import type { Query } from '../../../../engine/store/streams/queries.ts';
import { bytesAnswer } from '../../http/answer.ts';
import { answerRaw } from '../../http/client-error.ts';
import { parseWith } from '../../http/parse-request.ts';
import { snapshotView } from '../../views/instance-view.ts';
import * as about from '../concerns.ts';
import { instanceParams } from '../path-parameters.ts';
import { defineRoute, jsonBody, jsonDoc, type RestRoute, type ServedRoute } from '../rest-route.ts';
import { instanceNotFound } from '../routes/history.ts';
import { taskRefusal, name } from '../tasks/task-requests.ts';
import { MAX_FRAME_BODY_BYTES, MAX_HEAD_BYTES } from './frames.ts';
import type { StreamDeps } from './stream-calls.ts';
import { StreamSocket } from './stream-socket.ts';

const ws = onFirstUse<typeof Ws>('ws');

/** @param taskRoutes the workers' HTTP routes, through which a stream runs its calls */
export function streamRoute(deps: StreamDeps, taskRoutes: readonly ServedRoute[]): RestRoute {
  const routes = new Map(
    taskRoutes
      .filter(({ path }) => /\{id\}|fetch-and-lock$/.test(path))
      .map((route) => [route.path.slice(route.path.lastIndexOf('/') + 1), route]),
  );
  let server: Ws.WebSocketServer | undefined;
  return defineRoute({
    method: 'GET',
    path: '/sutra/streams',
    concerns: about.work,
    grant: 'tasks:work',
    operationId: 'openStream',
    tag: 'external tasks',
    summary:
      'Opens a WebSocket on which a worker gets tasks, cancellations and queries, and reports outcomes.',
    answers: {
      101: jsonDoc('A WebSocket. docs/reference/external-tasks.md describes its frames.', 'StreamFrameHead'),
    },
    codes: ['SUTRA.STREAM.UPGRADE_REQUIRED'],
    handle: async (call) => {
      const { upgrade = '', connection = '' } = call.headers;
      if (upgrade.toLowerCase() !== 'websocket' || !/(?:^|,)\s*upgrade\s*(?:,|$)/i.test(connection)) {
        const message =
          'This route takes only a WebSocket handshake. A proxy must pass on the headers Upgrade and Connection.';
        throw streamError('SUTRA.STREAM.UPGRADE_REQUIRED', message);
      }
      const handshakes = (server ??= createServer());
      return {
        status: 101,
        body: { kind: 'none' },
        upgrade: (request) =>
          handshakes.handleUpgrade(request, request.socket, Buffer.alloc(0), (webSocket) => {
            deps.streams.sockets.add(new StreamSocket(deps, routes, call, webSocket, request.socket));
          }),
      };
    },
  });
}

function createServer(): Ws.WebSocketServer {
  const maxPayload = MAX_HEAD_BYTES + 1 + MAX_FRAME_BODY_BYTES;
  const server = new (ws().WebSocketServer)({ noServer: true, clientTracking: false, maxPayload });
  return server.on('wsClientError', (error, socket) => {
    const detail = `the WebSocket handshake is invalid: ${error.message}`;
    answerRaw(socket as Socket, 400, 'SUTRA.HTTP.REQUEST_MALFORMED', detail, {
      'sec-websocket-version': '13',
    });
  });
}

export function queryRoute(deps: StreamDeps & SensitiveDeps): RestRoute {
  return defineRoute({
    method: 'POST',
    path: '/sutra/instances/{id}/queries/{name}',
    concerns: about.instance,
    grant: 'read',
    operationId: 'queryInstance',
    tag: 'instances',
    summary:
      "Sends the body and the instance's visible variables to a worker that has registered the query. Changes nothing.",
    params: { ...instanceParams, name: z.string() },
    body: jsonBody('QueryInput', z.unknown().describe('Any JSON value. Default: null.'), { whenEmpty: null }),
    answers: { 200: jsonDoc("The worker's answer.", 'QueryAnswer') },
    codes: [
      'SUTRA.INSTANCE.NOT_FOUND',
      'SUTRA.EXTERNAL_TASK.REQUEST_INVALID',
      'SUTRA.QUERY.UNKNOWN',
      'SUTRA.QUERY.UNAVAILABLE',
      'SUTRA.QUERY.FAILED',
      'SUTRA.QUERY.TIMEOUT',
      'SUTRA.QUERY.CAPACITY',
    ],
    handle: async (call) => {
      const query = await queryOf(deps, call.params, call.body);
      call.releaseBody();
      const result = await deps.streams.queries.ask(query, call.signal);
      return bytesAnswer(200, 'application/json', Buffer.from(`{"result":${result}}`));
    },
  });
}

/** Builds a query. This is a separate function so that only strings stay in memory while the query waits for its worker. */
async function queryOf(
  deps: StreamDeps & SensitiveDeps,
  params: { readonly id: string; readonly name: string },
  input: unknown,
): Promise<Query> {
  const { database } = deps;
  const instanceId = params.id;
  const queryName = parseWith(name, params.name, (error) => taskRefusal(error, 'name'));
  const row = await readInstance(database, instanceId);
  const found = row === null ? null : await wholeInstance(database, row);
  if (found === null) throw instanceNotFound(instanceId);
  const { snapshot, summary } = found;
  const { variables } = snapshotView(snapshot, await processesOf(deps, snapshot));
  const request = toPlainJson({ instanceId, input, variables: variables ?? {} });
  return {
    id: newId(),
    name: queryName,
    tenant: summary.tenant,
    module: summary.module,
    instanceId,
    request,
  };
}
