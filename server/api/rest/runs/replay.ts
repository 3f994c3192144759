/** Routes that preview and replay a terminal task, of a job or of a process. */
import { z } from 'zod';
import { EngineError } from '../../../../base/engine-error.ts';
import { isInScope } from '../../../../engine/ports/scope.ts';
import { listExecutions } from '../../../../engine/store/queries/runs.ts';
import { jsonAnswer } from '../../http/answer.ts';
import type { Services } from '../../services.ts';
import { previewView } from '../../views/run-view.ts';
import * as about from '../concerns.ts';
import { object, orNull } from '../request-fields.ts';
import { defineRoute, jsonBody, jsonDoc, OPTIONAL, type RestRoute } from '../rest-route.ts';
import { name, taskId } from '../tasks/task-requests.ts';
import { attemptCount } from './run-fields.ts';
import { MAX_EXECUTIONS } from './runs.ts';

type Deps = Pick<Services, 'database' | 'deployments' | 'replays' | 'tasks'>;

const PATH = '/admin/external-tasks/{id}/replay';
const TASK_CODES = [
  'SUTRA.EXTERNAL_TASK.REQUEST_INVALID',
  'SUTRA.EXTERNAL_TASK.NOT_FOUND',
  'SUTRA.EXTERNAL_TASK.WITHDRAWN',
];

const previewRoute = defineRoute({
  method: 'GET',
  path: PATH,
  concerns: about.tasks,
  grant: 'operate',
  operationId: 'previewReplay',
  tag: 'runs',
  summary: 'Says whether a task can be replayed, and on which other versions. It never shows the input.',
  params: { id: taskId },
  answers: { 200: jsonDoc('The preview.', 'ReplayPreview') },
  codes: TASK_CODES,
  handle: async ({ params: { id }, scope }, services) => {
    const preview = await services.replays.preview(id);
    const { tenant, module } = preview.task;
    const upgrades = preview.upgrades.filter(({ served }) =>
      isInScope(scope, { tenant, module, channel: served.channel.name }),
    );
    const executions = await listExecutions(services.database, [id], MAX_EXECUTIONS);
    return jsonAnswer(200, previewView({ ...preview, upgrades }, executions));
  },
});

export function replayRoutes(deps: Deps): readonly RestRoute[] {
  return [previewRoute, replayRoute(deps)];
}

function replayRoute({ replays, tasks }: Deps): RestRoute {
  const request = object({
    acknowledgeDuplicateRisk: z
      .boolean()
      .default(false)
      .describe('Must be true: an earlier attempt may have had its effect.'),
    maxAttempts: attemptCount(tasks.limits).default(1).describe('How many further attempts it gets.'),
    targetContractVersion: orNull(name).describe('`contractVersion` of one of the upgrades of the preview.'),
    expectedHandlerVersion: orNull(name).describe(
      'The version that the task is on: `handlerVersion` of the preview.',
    ),
    acknowledgeVersionChange: z.boolean().default(false),
  });
  return defineRoute({
    method: 'POST',
    path: PATH,
    concerns: about.tasks,
    grant: 'operate',
    operationId: 'replayTask',
    tag: 'runs',
    summary:
      'Gives an exhausted or cancelled task further attempts with its stored input, on its version or another.',
    params: { id: taskId },
    body: jsonBody('ReplayTaskRequest', request, OPTIONAL),
    auditDetail: ({ body }) => body,
    answers: { 200: jsonDoc('Fetchable again.', 'TaskReplayAnswer') },
    codes: [
      ...TASK_CODES,
      'SUTRA.EXTERNAL_TASK.NOT_TERMINAL',
      'SUTRA.EXTERNAL_TASK.BLOCKED',
      'SUTRA.EXTERNAL_TASK.REPLAY_FORBIDDEN',
      'SUTRA.REPLAY.NOT_ACKNOWLEDGED',
      'SUTRA.REPLAY.VERSION_CHANGED',
      'SUTRA.REPLAY.UPGRADE_REFUSED',
      'SUTRA.INTAKE.INSTANCE_BUSY',
    ],
    handle: async ({ params: { id }, body, caller, scope }) => {
      const {
        maxAttempts,
        targetContractVersion: targetVersion,
        expectedHandlerVersion: expectedVersion,
      } = body;
      if (!body.acknowledgeDuplicateRisk) throw missing('a replay', 'acknowledgeDuplicateRisk');
      if (targetVersion !== null && !body.acknowledgeVersionChange)
        throw missing('an upgrade', 'acknowledgeVersionChange');
      if (targetVersion !== null && expectedVersion === null)
        throw missing('an upgrade', 'expectedHandlerVersion');
      const actor = caller.principal?.name ?? null;
      const place = await replays.replay(id, { maxAttempts, targetVersion, expectedVersion, actor, scope });
      return jsonAnswer(200, { taskId: id, ...place, maxAttempts, status: 'PENDING' });
    },
  });
}

function missing(what: string, field: string): EngineError {
  const message = `${what} needs ${field}${field.startsWith('acknowledge') ? ': true' : ''}`;
  return new EngineError('SUTRA.REPLAY.NOT_ACKNOWLEDGED', message, { attributes: { field } });
}
