/** Commands on a running instance: start ad hoc activities, complete their sub-process, and set variables. */
import { z } from 'zod';
import type { Services } from '../../services.ts';
import { instanceParams, tokenParams } from '../path-parameters.ts';
import { dryRun, object, reason, tokenId, variables } from '../request-fields.ts';
import { defineRoute, jsonBody, jsonDoc, OPTIONAL, type RestRoute } from '../rest-route.ts';
import { COMMAND_CODES, commandAnswer, previewAnswer } from './instances.ts';

type CommandDeps = Pick<Services, 'instances'>;

export function instanceCommandRoutes(deps: CommandDeps): readonly RestRoute[] {
  return [launchRoute(deps), completeAdHocRoute(deps), variablesRoute(deps)];
}

function launchRoute({ instances }: CommandDeps): RestRoute {
  return defineRoute({
    method: 'POST',
    path: '/sutra/instances/{id}/ad-hoc/{tokenId}/activities/{elementId}',
    grant: 'instances:write',
    operationId: 'launchActivity',
    tag: 'instances',
    summary:
      'Starts an activity of the ad hoc sub-process at which the token waits; `variables` are written to its scope first.',
    params: { ...tokenParams, elementId: z.string() },
    body: jsonBody('LaunchActivityRequest', object({ variables: variables.default({}) }), OPTIONAL),
    answers: { 200: jsonDoc('Launched.', 'CommandAnswer') },
    codes: [...COMMAND_CODES, 'SUTRA.CORE.ACTIVITY_NOT_LAUNCHABLE', 'SUTRA.CORE.AD_HOC_BUSY'],
    handle: async ({ caller, params, body }) =>
      commandAnswer(
        await instances
          .by(caller.principal)
          .launchActivity(params.id, params.tokenId, params.elementId, body.variables),
      ),
  });
}

function completeAdHocRoute({ instances }: CommandDeps): RestRoute {
  return defineRoute({
    method: 'POST',
    path: '/sutra/instances/{id}/ad-hoc/{tokenId}/complete',
    grant: 'instances:write',
    operationId: 'completeAdHoc',
    tag: 'instances',
    summary:
      'Completes the ad hoc sub-process at which the token waits. What still runs in it ends, unless the model keeps it.',
    params: tokenParams,
    answers: { 200: jsonDoc('Completed.', 'CommandAnswer') },
    codes: [...COMMAND_CODES, 'SUTRA.CORE.AD_HOC_BUSY'],
    handle: async ({ caller, params }) =>
      commandAnswer(await instances.by(caller.principal).completeAdHoc(params.id, params.tokenId)),
  });
}

function variablesRoute({ instances }: CommandDeps): RestRoute {
  return defineRoute({
    method: 'POST',
    path: '/sutra/instances/{id}/variables',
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
        reason,
        dryRun,
      }),
    ),
    answers: { 200: jsonDoc('Written.', 'CommandAnswer') },
    codes: COMMAND_CODES,
    auditDetail: ({ body }) => (body.dryRun ? { isDryRun: true } : {}),
    handle: async ({ caller, params, body }) =>
      body.dryRun
        ? previewAnswer(
            await instances.preview(params.id, {
              kind: 'setVariables',
              tokenId: body.tokenId,
              variables: body.variables,
            }),
          )
        : commandAnswer(
            await instances
              .by(caller.principal)
              .setVariables(params.id, body.tokenId, body.variables, body.reason),
          ),
  });
}
