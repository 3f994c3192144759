/** Routes that read, replay and discard dead letters. All need the admin key, because a body may hold anything. */
import { isUtf8 } from 'node:buffer';
import { z } from 'zod';
import { EngineError } from '../../../../base/engine-error.ts';
import * as lists from '../../../../base/operate/list-filters.ts';
import { parseExactJson } from '../../../../definitions/data/values/exact-json.ts';
import { toPlainJson } from '../../../../definitions/data/values/plain-json.ts';
import { parseWithValues } from '../../../../definitions/data/values/value-codec.ts';
import { UNAWAITED_HEADER } from '../../../../engine/codec/decode.ts';
import { MARKS_HEADER } from '../../../../engine/codec/sender-marks.ts';
import { UNKNOWN } from '../../../../engine/core/secrets/mark.ts';
import { withheld } from '../../../../engine/core/secrets/masking.ts';
import type { LetterCorrection } from '../../../../engine/intake/dead-letters.ts';
import {
  listDeadLetters,
  readDeadLetter,
  type DeadLetterRow,
} from '../../../../engine/store/queries/dead-letters.ts';
import { jsonAnswer } from '../../http/answer.ts';
import { bodyFormOf } from '../../http/media-type.ts';
import { sightOf } from '../../views/message-keys.ts';
import { catchUpWithPackages } from '../../views/sensitive-data.ts';
import * as about from '../concerns.ts';
import { uuidOf } from '../path-parameters.ts';
import * as q from '../query-parameters.ts';
import { base64, object, refuse, text } from '../request-fields.ts';
import { defineRoute, jsonBody, jsonDoc, OPTIONAL, type RestRoute } from '../rest-route.ts';

const letterParams = { id: uuidOf("a dead letter's id") };

/** The header of an incoming message has the same limit. */
const MAX_CONTENT_TYPE_CHARACTERS = 1_000;

const correction = object({
  contentType: text(MAX_CONTENT_TYPE_CHARACTERS)
    .optional()
    .describe('Default: application/json with `body`, else that of the letter.'),
  body: z.unknown().optional().describe('The corrected payload, sent as JSON.'),
  bodyBase64: base64.optional().describe('The corrected body, as bytes. Not both.'),
}).transform(({ contentType, body, bodyBase64 }, context): LetterCorrection | null => {
  if (body !== undefined && bodyBase64 !== undefined) {
    return refuse(context, { reason: 'is for what is not JSON; there is a body already' }, 'bodyBase64');
  }
  if (body !== undefined)
    return { body: Buffer.from(toPlainJson(body)), contentType: contentType ?? 'application/json' };
  if (bodyBase64 !== undefined) return { body: Buffer.from(bodyBase64, 'base64'), contentType };
  return contentType === undefined ? null : { body: undefined, contentType };
});

/** An incoming message can be refused with these codes. */
const REFUSALS = [
  'SUTRA.INBOUND.CHANNEL_UNKNOWN',
  'SUTRA.INBOUND.NO_SUBSCRIBER',
  'SUTRA.INBOUND.NOT_CORRELATED',
  'SUTRA.INBOUND.AMBIGUOUS',
  'SUTRA.INBOUND.ALIAS_TAKEN',
  'SUTRA.INBOUND.INSTANCE_FAILED',
  'SUTRA.INBOUND.INSTANCE_PAUSED',
  'SUTRA.INBOUND.DEDUP_KEY_INVALID',
  'SUTRA.INBOUND.VALIDATION_FAILED',
  'SUTRA.INBOUND.EXPRESSION_FAILED',
  'SUTRA.CODEC.CONTENT_TYPE_UNSUPPORTED',
  'SUTRA.CODEC.PAYLOAD_INVALID',
  'SUTRA.CODEC.JSON_INVALID',
  'SUTRA.CODEC.KEY_DUPLICATE',
  'SUTRA.CODEC.NUMBER_INEXACT',
  'SUTRA.CODEC.TEXT_INVALID',
  'SUTRA.CODEC.TOO_DEEP',
  'SUTRA.CODEC.PAYLOAD_TOO_LARGE',
  'SUTRA.INTAKE.CAPACITY',
  'SUTRA.INTAKE.STOPPING',
  'SUTRA.INTAKE.INSTANCE_BUSY',
  'SUTRA.INTAKE.TURN_FAILED',
] as const;

export const deadLetterRoutes: readonly RestRoute[] = [
  defineRoute({
    method: 'GET',
    path: '/admin/dead-letters',
    concerns: about.deadLetters,
    grant: 'operate',
    operationId: 'listDeadLetters',
    tag: 'dead letters',
    summary: 'Lists the inputs that the engine could not process, oldest first, without headers and bodies.',
    query: { ...q.filters(lists.deadLetters), ...q.largePaging() },
    answers: { 200: jsonDoc('A page of dead letters.', 'DeadLetterPage') },
    handle: async ({ query, scope, caller }, services) => {
      const [filter, paging] = q.splitPage(query);
      const page = await listDeadLetters(services.database, { scope, ...filter }, paging);
      await catchUpWithPackages(services);
      const deadLetters = page.rows.map(({ headers, ...row }) => {
        const { shownKey } = sightOf(services, caller.scope('admin'), { ...row, headers });
        return { ...row, messageKey: shownKey(row.messageKey) };
      });
      return jsonAnswer(200, { deadLetters, nextCursor: page.nextCursor });
    },
  }),
  defineRoute({
    method: 'GET',
    path: '/admin/dead-letters/{id}',
    concerns: about.deadLetters,
    grant: 'operate',
    operationId: 'getDeadLetter',
    tag: 'dead letters',
    summary: 'One dead letter with its headers and its body.',
    params: letterParams,
    answers: { 200: jsonDoc('The dead letter.', 'DeadLetterDetail') },
    codes: ['SUTRA.DEAD_LETTER.NOT_FOUND'],
    handle: async ({ params: { id: deadLetterId }, caller }, { database, deployments }) => {
      const letter = await readDeadLetter(database, deadLetterId);
      if (letter !== null) {
        await catchUpWithPackages({ database, deployments });
        const { isContentHidden, shownKey } = sightOf(
          { database, deployments },
          caller.scope('admin'),
          letter,
        );
        const view = isContentHidden ? withheldLetterView(letter) : letterView(letter);
        return jsonAnswer(200, { ...view, messageKey: shownKey(letter.messageKey) });
      }
      throw new EngineError('SUTRA.DEAD_LETTER.NOT_FOUND', `there is no dead letter ${deadLetterId}`, {
        attributes: { deadLetterId },
      });
    },
  }),
  defineRoute({
    method: 'POST',
    path: '/admin/dead-letters/{id}/replay',
    concerns: about.deadLetters,
    grant: 'operate',
    operationId: 'replayDeadLetter',
    tag: 'dead letters',
    summary: 'Retries a dead letter as if it had just arrived. A message can be given a corrected body.',
    params: letterParams,
    body: jsonBody('ReplayDeadLetterRequest', correction, OPTIONAL),
    answers: { 200: jsonDoc('Taken; the letter is gone.', 'ReplayDeadLetterAnswer') },
    codes: [
      'SUTRA.DEAD_LETTER.NOT_FOUND',
      'SUTRA.DEAD_LETTER.NOT_A_MESSAGE',
      'SUTRA.DEAD_LETTER.START_GONE',
      'SUTRA.RUN.OUTDATED',
      ...REFUSALS,
    ],
    handle: async ({ caller, params: { id: deadLetterId }, body }, { deadLetters }) => {
      const { isDuplicate, ...replayed } = await deadLetters.replay(deadLetterId, body, caller.principal);
      return jsonAnswer(200, { deadLetterId, ...replayed, duplicate: isDuplicate, status: 'REPLAYED' });
    },
  }),
  defineRoute({
    method: 'DELETE',
    path: '/admin/dead-letters/{id}',
    concerns: about.deadLetters,
    grant: 'operate',
    operationId: 'discardDeadLetter',
    tag: 'dead letters',
    summary: 'Removes a dead letter permanently.',
    params: letterParams,
    answers: { 200: jsonDoc('Removed.', 'DiscardDeadLetterAnswer') },
    codes: ['SUTRA.DEAD_LETTER.NOT_FOUND'],
    handle: async ({ params: { id: deadLetterId } }, { deadLetters }) => {
      await deadLetters.discard(deadLetterId);
      return jsonAnswer(200, { deadLetterId, status: 'DISCARDED' });
    },
  }),
];

/** Shows a dead letter without its headers and body. */
function withheldLetterView({ trigger: _trigger, ...letter }: DeadLetterRow): Record<string, unknown> {
  return { ...letter, headers: {}, body: withheld(UNKNOWN) };
}

/** Shows a dead letter with its body as JSON, a string or base64. The trigger's index and the engine's headers are internal, and are left out. */
function letterView({ body, trigger: _trigger, ...stored }: DeadLetterRow): Record<string, unknown> {
  const { [UNAWAITED_HEADER]: _mark, [MARKS_HEADER]: _marks, ...headers } = stored.headers;
  const letter = { ...stored, headers };
  if (letter.kind === 'signal') return { ...letter, body: parseWithValues(body.toString('utf8')) };
  if (letter.kind === 'timer') return letter;
  const form = bodyFormOf(letter.contentType ?? 'application/json');
  if (form === 'json') {
    const parsed = parseExactJson(body);
    if (parsed.ok) return { ...letter, body: parsed.value };
  }
  if (form !== 'bytes' && isUtf8(body)) return { ...letter, body: body.toString('utf8') };
  return { ...letter, bodyBase64: body.toString('base64') };
}
