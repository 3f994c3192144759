/** The route that adds a job with a run of its own. See docs/reference/jobs.md. */
import { traceOf } from '../../../../base/http/trace-context.ts';
import { nameViolation, type TaskLimits } from '../../../../channels/pull/task-limits.ts';
import { submissionIdOf } from '../../../../engine/turns/delivery-checks.ts';
import { jsonAnswer } from '../../http/answer.ts';
import { warningsView } from '../../views/run-view.ts';
import * as about from '../concerns.ts';
import { defineRoute, jsonDoc, type RestRoute } from '../rest-route.ts';
import { headerKeyOf, JOB_REFUSALS, singleJobBody } from './job-fields.ts';
import { placeOfJob } from './run-fields.ts';

export function singleJobRoute(limits: TaskLimits): RestRoute {
  return defineRoute({
    method: 'POST',
    path: '/sutra/jobs',
    concerns: about.jobs,
    isHot: true,
    grant: 'messages:send',
    operationId: 'enqueueJob',
    tag: 'runs',
    summary:
      'Adds a job, with a finished run of its own that is named after the channel. Nothing needs to be deployed.',
    body: singleJobBody(limits),
    takesIdempotencyKey: true,
    answers: {
      200: jsonDoc('The channel has a job with this key; nothing was added.', 'AddedJob'),
      201: jsonDoc('Added.', 'AddedJob'),
    },
    codes: ['SUTRA.TENANT.AMBIGUOUS', 'SUTRA.INBOUND.DEDUP_KEY_INVALID', ...JOB_REFUSALS],
    handle: async ({ body, headers, scope }, { runs, runChannels, rate }) => {
      const { job, ...named } = body;
      const { address, usual } = await placeOfJob(runChannels, { channel: job.channel, ...named }, scope);
      rate?.take(address.tenant);
      const idempotencyKey = job.idempotencyKey ?? headerKeyOf(headers, nameViolation);
      const request = {
        trace: traceOf(headers),
        submissionId: submissionIdOf(headers),
        ...job,
        idempotencyKey,
      };
      const { isDuplicate, warnings, ...added } = await (usual === null
        ? runs.enqueueSingle(address, request, scope)
        : runs.enqueuePlaced(address, usual, request, scope));
      return jsonAnswer(isDuplicate ? 200 : 201, {
        duplicate: isDuplicate,
        ...(await runs.previousOf(job, added.id)),
        ...added,
        ...warningsView(warnings),
      });
    },
  });
}
