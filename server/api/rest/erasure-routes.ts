/** Erasing an instance, and all instances of a person. */
import { EngineError } from '../../../base/engine-error.ts';
import { MAX_PATH_LENGTH } from '../../../definitions/data/values/value-path.ts';
import { LABEL, LABEL_RULE } from '../../../definitions/package/identity.ts';
import { covers } from '../../../engine/ports/scope.ts';
import { jsonAnswer } from '../http/answer.ts';
import * as about from './concerns.ts';
import { instanceParams } from './path-parameters.ts';
import { dryRun as anyDryRun, object, orNull, text } from './request-fields.ts';
import { defineRoute, jsonBody, jsonDoc, OPTIONAL, type RestRoute } from './rest-route.ts';

const dryRun = anyDryRun.describe('Nothing is erased; the answer says what would be.');

const subjectRequest = object({
  keyId: text(63).regex(LABEL, `must be a tenant: ${LABEL_RULE}`).describe('The tenant.'),
  subjectName: text(MAX_PATH_LENGTH).describe('A variable that is declared a subject key.'),
  value: text(2_000).describe('Its value, as a string also if it is a number.'),
  deploymentId: orNull(text(100)).describe('Only instances of this deployment, and messages of its module.'),
  dryRun,
});

export const erasureRoutes: readonly RestRoute[] = [
  defineRoute({
    method: 'POST',
    path: '/admin/instances/{id}/erase',
    concerns: about.instance,
    grant: 'admin',
    operationId: 'eraseInstance',
    tag: 'admin',
    summary:
      'Deletes an instance, running or not, with its history, tasks, deliveries, replies and messages.',
    params: instanceParams,
    body: jsonBody('EraseInstanceRequest', object({ dryRun }), OPTIONAL),
    answers: { 200: jsonDoc('Erased.', 'InstanceErasure') },
    codes: ['SUTRA.INSTANCE.NOT_FOUND', 'SUTRA.OPERATE.ID_INVALID', 'SUTRA.STORE.OLD_REPLICA_RUNNING'],
    auditDetail: ({ body }) => (body.dryRun ? { isDryRun: true } : { event: 'INSTANCE_ERASED' }),
    handle: async ({ params: { id }, body, scope }, { erasure }) => {
      const { instanceIds: _, ...found } = await erasure.ofInstance(id, scope, body.dryRun);
      return jsonAnswer(200, { instanceId: id, erased: !body.dryRun, ...found });
    },
  }),
  defineRoute({
    method: 'POST',
    path: '/admin/subjects/erase',
    concerns: about.subject,
    grant: 'admin',
    operationId: 'eraseSubject',
    tag: 'admin',
    summary: 'Erases the instances whose subject key has had a value, and the messages that name it.',
    body: jsonBody('EraseSubjectRequest', subjectRequest),
    answers: {
      200: jsonDoc('Erased. If `matched` is over `erasedCount`, repeat the request.', 'SubjectErasure'),
    },
    codes: ['SUTRA.ERASURE.KEY_REQUIRED', 'SUTRA.DEPLOYMENT.NOT_FOUND', 'SUTRA.STORE.OLD_REPLICA_RUNNING'],
    auditDetail: ({ body: { subjectName, dryRun } }) => ({
      subjectName,
      ...(dryRun ? { isDryRun: true } : { event: 'SUBJECT_ERASED' }),
    }),
    handle: async ({ body, scope }, { erasure, deployments }) => {
      const { keyId: tenant, subjectName: name, value, deploymentId: id } = body;
      const identity = id === null ? undefined : (await deployments.model(id))?.identity;
      const deployment = id !== null && identity?.tenant === tenant ? { id, module: identity.module } : null;
      if (!covers(scope, { tenant, module: deployment?.module ?? null, channels: null })) {
        const message = `erasing a person needs the role admin in all of ${tenant}, or in the module of deploymentId`;
        throw new EngineError('SUTRA.AUTH.FORBIDDEN', message);
      }
      if (id !== null && deployment === null) {
        const attributes = { deploymentId: id };
        throw new EngineError('SUTRA.DEPLOYMENT.NOT_FOUND', `${tenant} has no deployment ${id}`, {
          attributes,
        });
      }
      const found = await erasure.ofSubject({ tenant, name, value, deployment }, body.dryRun);
      const erasedCount = body.dryRun ? 0 : found.instanceIds.length;
      return jsonAnswer(200, { tenant, erased: !body.dryRun, erasedCount, ...found });
    },
  }),
];
