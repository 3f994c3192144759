/** The routes that erase an instance, a person, a run, or a row that an erasure has kept. */
import { z } from 'zod';
import { EngineError } from '../../../base/engine-error.ts';
import { isUuid } from '../../../base/new-id.ts';
import { MAX_PATH_LENGTH } from '../../../definitions/data/values/value-path.ts';
import { LABEL, LABEL_RULE } from '../../../definitions/package/identity.ts';
import type { ErasureRequest } from '../../../engine/intake/erasure/erasure.ts';
import { DEFAULT_MAX_ROWS } from '../../../engine/intake/erasure/search.ts';
import { covers } from '../../../engine/ports/scope.ts';
import { runNotFound } from '../../../engine/runs/refusals.ts';
import { isRowInScope } from '../../../engine/store/queries/scope.ts';
import { jsonAnswer } from '../http/answer.ts';
import type { Call } from '../http/route.ts';
import { erasureView } from '../views/erasure-view.ts';
import * as about from './concerns.ts';
import { ownerOf } from './operations/request.ts';
import { instanceParams, uuidOf } from './path-parameters.ts';
import { dryRun as anyDryRun, object, orNull, retiredField, text, whole } from './request-fields.ts';
import { defineRoute, jsonBody, jsonDoc, OPTIONAL, type RestRoute } from './rest-route.ts';

const dryRun = anyDryRun.describe('Nothing is erased; the answer says what would be.');

const maxRows = whole(999_999_999)
  .default(DEFAULT_MAX_ROWS)
  .describe(
    'The request searches all messages, and so many rows of each other table. Its operation searches the rest.',
  );
const tenantName = text(63).regex(LABEL, `must be a tenant: ${LABEL_RULE}`).describe('The tenant.');

const mentionRequest = object({ tenant: tenantName, kind: text(40), id: text(4_000), dryRun });

const KEYS_GO_TOO = 'Idempotency keys are erased with the run, so a job that is sent again runs again.';

const subjectRequest = object({
  keyId: tenantName,
  subjectName: text(MAX_PATH_LENGTH).describe('A variable that is declared a subject key.'),
  value: text(2_000).describe('Its value, as a string also if it is a number.'),
  deploymentId: orNull(text(100)).describe('Only instances of this deployment, and messages of its module.'),
  keepShared: retiredField('Shared instances are kept, unless includeShared is true.'),
  includeShared: z
    .boolean()
    .default(false)
    .describe(
      "Also erases the instances that concern other people too, or no longer have this person's value. Otherwise they are kept and listed.",
    ),
  dryRun,
  maxRows,
});

/** The search goes on with the caller's grants. */
function requestOf({
  caller,
  scope,
  body,
}: Call<unknown, unknown, { dryRun: boolean; maxRows: number }>): ErasureRequest {
  return { scope, owner: ownerOf(caller), isDryRun: body.dryRun, maxRows: body.maxRows };
}

export const erasureRoutes: readonly RestRoute[] = [
  defineRoute({
    method: 'POST',
    path: '/admin/instances/{id}/erase',
    concerns: about.erasedInstance,
    grant: 'admin',
    checksScope: true,
    operationId: 'eraseInstance',
    tag: 'admin',
    summary:
      'Deletes an instance, running or not, with its history, tasks, deliveries, replies and messages.',
    params: instanceParams,
    body: jsonBody('EraseInstanceRequest', object({ dryRun, maxRows }), OPTIONAL),
    answers: { 200: jsonDoc('Erased.', 'InstanceErasure') },
    codes: ['SUTRA.INSTANCE.NOT_FOUND'],
    auditDetail: ({ body }) => (body.dryRun ? { isDryRun: true } : { event: 'INSTANCE_ERASED' }),
    handle: async (call, { erasure, operations }) => {
      const found = await erasure.ofInstance(call.params.id, requestOf(call));
      operations.wake();
      return jsonAnswer(200, { instanceId: call.params.id, ...erasureView(found, call.body.dryRun) });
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
    codes: ['SUTRA.ERASURE.KEY_REQUIRED', 'SUTRA.DEPLOYMENT.NOT_FOUND'],
    auditDetail: ({ body: { subjectName, dryRun } }) => ({
      subjectName,
      ...(dryRun ? { isDryRun: true } : { event: 'SUBJECT_ERASED' }),
    }),
    handle: async (call, { erasure, deployments, operations }) => {
      const { body, scope } = call;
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
      const found = await erasure.ofSubject(
        { tenant, name, value, deployment, includesShared: body.includeShared },
        requestOf(call),
      );
      operations.wake();
      const { matched } = found;
      const instanceIds = found.instances.map((instance) => instance.id);
      const erasedCount = body.dryRun ? 0 : instanceIds.length;
      return jsonAnswer(200, {
        tenant,
        erasedCount,
        matched,
        instanceIds,
        ...erasureView(found, body.dryRun),
      });
    },
  }),
  defineRoute({
    method: 'POST',
    path: '/admin/runs/{id}/erase',
    grant: 'admin',
    concerns: about.jobs,
    checksScope: true,
    operationId: 'eraseRun',
    tag: 'admin',
    summary: 'Deletes a run, ended or not, with its jobs, their inputs and their results.',
    params: { id: uuidOf('a run id') },
    body: jsonBody('EraseRunRequest', object({ dryRun }), OPTIONAL),
    answers: { 200: jsonDoc('Erased.', 'RunErasure') },
    codes: ['SUTRA.RUN.NOT_FOUND'],
    auditDetail: ({ body }) => (body.dryRun ? { isDryRun: true } : { event: 'RUN_ERASED' }),
    handle: async ({ params: { id }, body, scope }, { erasure, database }) => {
      if (!(await isRowInScope(database, 'run', id, scope))) throw runNotFound(id);
      const rowCounts = await erasure.ofRun(id, body.dryRun);
      return jsonAnswer(200, { runId: id, erased: !body.dryRun, rowCounts, warnings: [KEYS_GO_TOO] });
    },
  }),
  defineRoute({
    method: 'POST',
    path: '/admin/mentions/erase',
    grant: 'admin',
    concerns: about.mention,
    operationId: 'eraseMention',
    tag: 'admin',
    summary: 'Deletes a message, record or other row that an erasure has listed under `kept`.',
    body: jsonBody('EraseMentionRequest', mentionRequest),
    answers: { 200: jsonDoc('Erased.', 'MentionErasure') },
    codes: ['SUTRA.ERASURE.MENTION_NOT_FOUND'],
    // The id of a record contains its key, which may name a person.
    auditDetail: ({ body: { kind, id, dryRun } }) => ({
      kind,
      ...((isUuid(id) || kind === 'signal') && { id }),
      ...(dryRun ? { isDryRun: true } : { event: 'MENTION_ERASED' }),
    }),
    handle: async ({ body: { tenant, kind, id, dryRun }, scope }, { erasure }) => {
      await erasure.ofMention(tenant, { kind, id }, scope, dryRun);
      return jsonAnswer(200, { kind, id, erased: !dryRun });
    },
  }),
];
