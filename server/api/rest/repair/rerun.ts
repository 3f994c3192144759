/** The route that runs an ended instance again as a new one, or says what that would repeat. */
import { z } from 'zod';
import { MAX_NAME_LENGTH } from '../../../../channels/pull/task-limits.ts';
import type { RerunRequest } from '../../../../engine/intake/rerun/plan.ts';
import { jsonAnswer } from '../../http/answer.ts';
import * as about from '../concerns.ts';
import { instanceParams } from '../path-parameters.ts';
import { instant } from '../query-parameters.ts';
import { dryRun, object, reason, text } from '../request-fields.ts';
import { defineRoute, jsonBody, jsonDoc, OPTIONAL } from '../rest-route.ts';
import { TURN_CODES } from '../routes/starts.ts';

export const rerunFields = {
  from: text(MAX_NAME_LENGTH).optional().describe('The step at which the copy begins. Default: its start.'),
  includeOnce: z.boolean().optional().describe('The copy may repeat work that has `effect: once`.'),
  includeUnknown: z.boolean().optional().describe('The original may have calls whose outcome is unknown.'),
  includeCopies: z.boolean().optional().describe('The original may be a copy itself.'),
  includeTriggered: z.boolean().optional().describe('Another instance may have started the original.'),
  includeUntil: instant(
    'No original that started up to this past time was started by another that is run again, or by a copy. A filter needs this, and so does every rerun after the first of its tenant.',
  ),
};

export function rerunChoicesOf(request: RerunRequest): Omit<RerunRequest, 'reason'> {
  const { from, includeOnce, includeUnknown, includeCopies, includeTriggered, includeUntil } = request;
  return {
    from,
    includeOnce,
    includeUnknown,
    includeCopies,
    includeTriggered,
    includeUntil: includeUntil ?? undefined,
  };
}

export const rerunRoute = defineRoute({
  method: 'POST',
  path: '/admin/instances/{id}/rerun',
  concerns: about.instance,
  grant: 'operate',
  operationId: 'rerunInstance',
  tag: 'admin',
  summary:
    'Starts a copy of an ended instance on the active version; with `dryRun` it only lists the effects.',
  params: instanceParams,
  body: jsonBody(
    'RerunRequest',
    object({ ...rerunFields, reason, dryRun: dryRun.describe('Nothing is started.') }),
    OPTIONAL,
  ),
  answers: {
    200: jsonDoc('A dry run, or the instance already has this copy; nothing was started.', 'RerunAnswer'),
    201: jsonDoc('Started.', 'RerunAnswer'),
  },
  codes: [
    'SUTRA.INSTANCE.NOT_FOUND',
    'SUTRA.PROCESS.NOT_FOUND',
    'SUTRA.CORE.POSITION_INVALID',
    'SUTRA.CORE.SIGNATURE_MISMATCH',
    'SUTRA.CORE.EXPRESSION_FAILED',
    'SUTRA.CORE.ALIAS_VALUE_INVALID',
    'SUTRA.INBOUND.ALIAS_TAKEN',
    'SUTRA.INBOUND.CHANNEL_FULL',
    'SUTRA.RERUN.NOT_ENDED',
    'SUTRA.RERUN.ALREADY_COPIED',
    'SUTRA.RERUN.IS_COPY',
    'SUTRA.RERUN.HAS_SENDER',
    'SUTRA.RERUN.MAY_BE_LINKED',
    'SUTRA.RERUN.DATA_MISSING',
    'SUTRA.RERUN.EFFECT_ONCE',
    'SUTRA.RERUN.OUTCOME_UNKNOWN',
    'SUTRA.RERUN.WORK_UNDONE',
    ...TURN_CODES,
  ],
  auditDetail: ({ body }) => ({ ...rerunChoicesOf(body), isDryRun: body.dryRun }),
  handle: async ({ params: { id }, body, caller }, { reruns }) => {
    await reruns.catchUp();
    const answer = await (body.dryRun ? reruns.preview(id, body) : reruns.run(id, body, caller.principal));
    return jsonAnswer(body.dryRun || answer.duplicate ? 200 : 201, { ...answer, isDryRun: body.dryRun });
  },
});
