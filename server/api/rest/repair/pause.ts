/** The routes that pause and resume one instance. */
import { isCalledInstanceId } from '../../../../engine/core/state/called-instance.ts';
import { readCalledInstances } from '../../../../engine/store/queries/called-instances.ts';
import { listHeldSignals } from '../../../../engine/store/triggers/signals.ts';
import { calledInstanceRefusal } from '../../errors/called-instance-refusal.ts';
import { jsonAnswer } from '../../http/answer.ts';
import type { Services } from '../../services.ts';
import * as about from '../concerns.ts';
import { instanceParams } from '../path-parameters.ts';
import { commandOnce } from '../repeated-commands.ts';
import { dryRun, object, reason } from '../request-fields.ts';
import { defineRoute, jsonBody, jsonDoc, OPTIONAL, type RestRoute } from '../rest-route.ts';
import { answerCommand, COMMAND_CODES } from '../routes/instances.ts';

export const pauseRoutes: readonly RestRoute[] = [
  defineRoute({
    method: 'POST',
    path: '/admin/instances/{id}/pause',
    concerns: about.instance,
    grant: 'operate',
    operationId: 'pauseInstance',
    tag: 'admin',
    summary:
      'Pauses the instance. No task is handed out, nothing is sent and no timer fires until it is resumed. Running work may finish, and its result is kept.',
    params: instanceParams,
    body: jsonBody('PauseRequest', object({ reason, dryRun }), OPTIONAL),
    takesIdempotencyKey: true,
    answers: {
      200: jsonDoc('Paused, now or by the same request with its `Idempotency-Key`.', 'CommandAnswer'),
    },
    codes: [...COMMAND_CODES, 'SUTRA.CORE.ALREADY_PAUSED', 'SUTRA.CORE.BLOCKED', 'SUTRA.INSTANCE.CALLED'],
    auditDetail: ({ body }) => (body.dryRun ? { isDryRun: true } : {}),
    handle: async (call, services) => {
      await refuseCalledInstance(services, call.params.id);
      return commandOnce('pause', call, services, (instances) =>
        answerCommand(instances, call, { kind: 'pause', reason: call.body.reason }, call.body),
      );
    },
  }),
  defineRoute({
    method: 'POST',
    path: '/admin/instances/{id}/resume',
    concerns: about.instance,
    grant: 'operate',
    operationId: 'resumeInstance',
    tag: 'admin',
    summary:
      'Resumes a paused instance. It takes the kept results first, then what has become due, oldest first. A dry run lists these in `preview.due`.',
    params: instanceParams,
    body: jsonBody('ResumeRequest', object({ reason, dryRun }), OPTIONAL),
    takesIdempotencyKey: true,
    answers: {
      200: jsonDoc('Resumed, now or by the same request with its `Idempotency-Key`.', 'CommandAnswer'),
    },
    codes: [...COMMAND_CODES, 'SUTRA.CORE.NOT_PAUSED', 'SUTRA.CORE.BLOCKED', 'SUTRA.INSTANCE.CALLED'],
    auditDetail: ({ body }) => (body.dryRun ? { isDryRun: true } : {}),
    handle: async (call, services) => {
      const { id } = call.params;
      await refuseCalledInstance(services, id);
      if (!call.body.dryRun)
        return commandOnce('resume', call, services, (instances) =>
          answerCommand(instances, call, { kind: 'resume' }, call.body),
        );
      const held = await listHeldSignals(services.database, id);
      const { instanceId, status, ...preview } = await services.instances.previewResume(id, held);
      return jsonAnswer(200, { instanceId, status, isDryRun: true, preview });
    },
  }),
];

/** @throws EngineError SUTRA.INSTANCE.CALLED */
async function refuseCalledInstance({ database }: Services, id: string): Promise<void> {
  if (!isCalledInstanceId(id)) return;
  const [called] = await readCalledInstances(database, [id]);
  if (called !== undefined) throw calledInstanceRefusal(id, called.instanceId);
}
