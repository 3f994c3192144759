/** The route that moves tokens of an instance, or previews the move. */
import { MAX_NAME_LENGTH } from '../../../../channels/pull/task-limits.ts';
import * as about from '../concerns.ts';
import { instanceParams } from '../path-parameters.ts';
import { dryRun, flag, list, object, reason, text, tokenId, variables } from '../request-fields.ts';
import { defineRoute, jsonBody, jsonDoc } from '../rest-route.ts';
import { answerCommand, COMMAND_CODES } from '../routes/instances.ts';

/** One command may have this many moves. It is a guess at more than anybody writes by hand. */
const MAX_MOVES = 100;

const move = object({
  from: text(MAX_NAME_LENGTH),
  tokenId: tokenId.describe('Which token, when several are at `from`.'),
  to: text(MAX_NAME_LENGTH).describe('A flow node of the same process or sub-process.'),
});

export const moveFields = {
  moves: list(move, MAX_MOVES),
  variables: variables.describe('Written first, as seen from the process itself.'),
};

const request = object({
  ...moveFields,
  variables: moveFields.variables.default({}),
  abandon: flag.describe(
    'The move may interrupt calls that can have their effect. Nothing awaits or undoes them; `warnings` names them.',
  ),
  reason,
  dryRun,
});

export const moveRoute = defineRoute({
  method: 'POST',
  path: '/admin/instances/{id}/move',
  concerns: about.instance,
  grant: 'operate',
  operationId: 'moveTokens',
  tag: 'admin',
  summary:
    'Moves tokens to other elements of their scopes, all or none; with `dryRun` it only says what would happen.',
  params: instanceParams,
  body: jsonBody('MoveRequest', request),
  answers: {
    200: jsonDoc('Moved, or what a move would do; the status says how it went.', 'MoveAnswer'),
  },
  codes: [
    ...COMMAND_CODES,
    'SUTRA.CORE.CALL_UNSETTLED',
    'SUTRA.CORE.MOVE_TOKEN_MISSING',
    'SUTRA.CORE.MOVE_TOKEN_AMBIGUOUS',
    'SUTRA.CORE.MOVE_TOKEN_COMPENSATES',
    'SUTRA.CORE.MOVE_OVERLAP',
    'SUTRA.CORE.MOVE_TARGET_UNKNOWN',
    'SUTRA.CORE.MOVE_TARGET_INVALID',
    'SUTRA.CORE.MOVE_SCOPE_DIFFERS',
    'SUTRA.CORE.TYPE_NOT_KEPT',
  ],
  auditDetail: ({ body }) => ({
    moves: body.moves,
    isDryRun: body.dryRun,
    ...(body.abandon && { abandon: true }),
  }),
  handle: (call, { instances }) => {
    const { moves, variables, abandon } = call.body;
    return answerCommand(
      instances,
      call,
      { kind: 'move', moves, variables, ...(abandon && { abandons: true }) },
      call.body,
      {
        isDryRun: false,
      },
    );
  },
});
