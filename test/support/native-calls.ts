/** Calls rows of our own API over a task service, without a socket: the row's schemas, then its handler. */
import assert from 'node:assert/strict';
import { EngineError } from '../../base/engine-error.ts';
import type { Answer } from '../../server/api/http/answer.ts';
import { restRoutes } from '../../server/api/route-table.ts';
import type { Services } from '../../server/api/services.ts';
import { testDeps } from '../server/fixture.ts';

interface Listed {
  readonly taskId: string | null;
  readonly error?: {
    readonly code: string;
    readonly detail: string;
    readonly attributes: Record<string, unknown>;
  };
}

export function nativeCalls(tasks: Services['tasks'], database: Services['database']) {
  const routes = restRoutes(testDeps({ tasks, database }));
  const call = async (operationId: string, id: string | null, body: unknown): Promise<Answer> => {
    const route = routes.find((row) => row.operationId === operationId);
    assert.ok(route, operationId);
    return route.handle({
      caller: { principal: null, authorize: () => {}, scope: () => null },
      scope: null,
      params: route.params.parse({ id }),
      query: {},
      body: route.body?.parse(body),
      headers: {},
      signal: new AbortController().signal,
      readBody: () => Promise.reject(new Error('there is no socket')),
      releaseBody: () => {},
    });
  };
  const ofTask = (operationId: string) => async (id: string | null, body?: unknown) => {
    const answer = await call(operationId, id, body);
    assert.equal(answer.body.kind, 'json');
    return answer.body.value as Record<string, unknown>;
  };
  const ofMany = (operationId: string) => async (body: unknown) =>
    ((await ofTask(operationId)(null, body))['tasks'] as Listed[]).map(({ taskId, error }) => {
      if (error === undefined) return { taskId, verdict: { status: 'fulfilled' } as const };
      const reason = new EngineError(error.code, error.detail, { attributes: error.attributes });
      return { taskId, verdict: { status: 'rejected', reason } as const };
    });
  return {
    fetchAndLock: async (request: unknown) => {
      const { body, undelivered } = await call('fetchAndLock', null, request);
      assert.ok(body.kind === 'bytes' && undelivered !== undefined);
      const answer = Buffer.from(body.bytes);
      return { answer, tasks: (JSON.parse(answer.toString()) as { tasks: unknown[] }).tasks, undelivered };
    },
    complete: ofTask('completeTask'),
    fail: ofTask('failTask'),
    extendLock: ofTask('extendLock'),
    unlock: ofTask('unlockTask'),
    progress: ofTask('noteProgress'),
    rearm: ofTask('rearmTask'),
    discard: ofTask('discardTask'),
    completeMany: ofMany('completeTasks'),
    failMany: ofMany('failTasks'),
  };
}
