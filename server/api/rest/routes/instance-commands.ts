/** Commands on a running instance: start ad hoc activities, complete their sub-process, set variables, and fire or move timers. */
import { z } from 'zod';
import { MAX_NAME_LENGTH } from '../../../../channels/pull/task-limits.ts';
import * as about from '../concerns.ts';
import { instanceParams, tokenParams, waitParams } from '../path-parameters.ts';
import {
  dryRun,
  keepTypes,
  namedTypes,
  object,
  reason,
  text,
  tokenId,
  variables,
} from '../request-fields.ts';
import { defineRoute, jsonBody, jsonDoc, OPTIONAL, type RestRoute } from '../rest-route.ts';
import { instant } from '../runs/job-fields.ts';
import { answerCommand, COMMAND_CODES } from './instances.ts';

export const instanceCommandRoutes: readonly RestRoute[] = [
  defineRoute({
    method: 'POST',
    path: '/sutra/instances/{id}/ad-hoc/{tokenId}/activities/{elementId}',
    concerns: about.instance,
    grant: 'instances:write',
    operationId: 'launchActivity',
    tag: 'instances',
    summary:
      'Starts an activity of the ad hoc sub-process at which the token waits; `variables` are written to its scope first.',
    params: { ...tokenParams, elementId: z.string() },
    body: jsonBody('LaunchActivityRequest', object({ variables: variables.default({}) }), OPTIONAL),
    answers: { 200: jsonDoc('Launched.', 'CommandAnswer') },
    codes: [...COMMAND_CODES, 'SUTRA.CORE.ACTIVITY_NOT_LAUNCHABLE', 'SUTRA.CORE.AD_HOC_BUSY'],
    handle: (call, { instances }) => {
      const { tokenId, elementId: activityId } = call.params;
      return answerCommand(instances, call, { kind: 'launchActivity', tokenId, activityId, ...call.body });
    },
  }),
  defineRoute({
    method: 'POST',
    path: '/sutra/instances/{id}/ad-hoc/{tokenId}/complete',
    concerns: about.instance,
    grant: 'instances:write',
    operationId: 'completeAdHoc',
    tag: 'instances',
    summary:
      'Completes the ad hoc sub-process at which the token waits. What still runs in it ends, unless the model keeps it.',
    params: tokenParams,
    answers: { 200: jsonDoc('Completed.', 'CommandAnswer') },
    codes: [...COMMAND_CODES, 'SUTRA.CORE.AD_HOC_BUSY'],
    handle: (call, { instances }) =>
      answerCommand(instances, call, { kind: 'completeAdHoc', tokenId: call.params.tokenId }),
  }),
  defineRoute({
    method: 'POST',
    path: '/sutra/instances/{id}/variables',
    concerns: about.instance,
    grant: 'instances:write',
    operationId: 'setVariables',
    tag: 'instances',
    summary:
      'Writes variables, as seen from a token or else from the process itself; conditions are looked at again.',
    params: instanceParams,
    body: jsonBody(
      'SetVariablesRequest',
      object({
        variables,
        tokenId: tokenId.describe('Whose scope is written to; absent: that of the process itself.'),
        elementId: text(MAX_NAME_LENGTH)
          .optional()
          .describe('Instead of `tokenId`: the tokens at this element, also inside a called process.'),
        keepTypes,
        types: namedTypes,
        reason,
        dryRun,
      }).refine((body) => body.elementId === undefined || body.tokenId === null, {
        path: ['elementId'],
        error: 'cannot be given with tokenId',
      }),
    ),
    answers: { 200: jsonDoc('Written.', 'CommandAnswer') },
    codes: [...COMMAND_CODES, 'SUTRA.CORE.TYPE_NOT_KEPT', 'SUTRA.CORE.VARIABLE_AMBIGUOUS'],
    auditDetail: ({ body }) => (body.dryRun ? { isDryRun: true } : {}),
    handle: (call, { instances }) => {
      const { tokenId, elementId, variables, types } = call.body;
      return answerCommand(
        instances,
        call,
        { kind: 'setVariables', tokenId, elementId, variables, types, keepsTypes: true },
        call.body,
      );
    },
  }),
  defineRoute({
    method: 'POST',
    path: '/sutra/instances/{id}/timers/{waitId}/fire',
    concerns: about.instance,
    grant: 'instances:write',
    operationId: 'fireTimer',
    tag: 'instances',
    summary: 'Fires a timer of the instance now, whenever it is due. A cycle keeps its later times.',
    params: waitParams,
    body: jsonBody('FireTimerRequest', object({ reason, dryRun }), OPTIONAL),
    answers: { 200: jsonDoc('Fired.', 'CommandAnswer') },
    codes: [...COMMAND_CODES, 'SUTRA.CORE.BLOCKED'],
    auditDetail: ({ body }) => (body.dryRun ? { isDryRun: true } : {}),
    handle: (call, { instances }) =>
      answerCommand(instances, call, { kind: 'fireTimer', waitId: call.params.waitId }, call.body),
  }),
  defineRoute({
    method: 'POST',
    path: '/sutra/instances/{id}/timers/{waitId}/set',
    concerns: about.instance,
    grant: 'instances:write',
    operationId: 'setTimer',
    tag: 'instances',
    summary:
      'Moves a timer of the instance, which then has a new wait id. A date follows its variables again when one changes, and a cycle keeps its later times.',
    params: waitParams,
    body: jsonBody(
      'SetTimerRequest',
      object({ at: instant.describe('The new due time. A past time is due at once.'), reason, dryRun }),
    ),
    answers: { 200: jsonDoc('Moved.', 'CommandAnswer') },
    codes: [...COMMAND_CODES, 'SUTRA.CORE.BLOCKED', 'SUTRA.CORE.TIMER_NOT_MOVABLE'],
    auditDetail: ({ body }) => (body.dryRun ? { isDryRun: true } : {}),
    handle: (call, { instances }) => {
      const command = { kind: 'setTimer', waitId: call.params.waitId, dueAtMs: call.body.at } as const;
      return answerCommand(instances, call, command, call.body);
    },
  }),
];
