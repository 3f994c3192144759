/**
 * Stores dead letters: inputs that could not be processed, and are kept for an operator.
 *
 * L1 Each letter has one open incident, with the letter's own id, until the letter is deleted.
 * L2 A letter is deleted by the commit that replays it, or by an operator. It never expires.
 * L3 Every update of a letter raises `attempts`, so locking it by id and `attempts` proves that it is unchanged.
 */
import * as lists from '../../base/operate/list-filters.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import { returningIds, returningNothing, returningOne } from './driver/returning.ts';
import { storableText } from './driver/storable-text.ts';
import { QUEUE_NOTICES, reportIncidents, RETURNING_INCIDENT, type WithIncident } from './raised-incidents.ts';

export const DEAD_LETTER_KINDS = lists.deadLetters.kind.type;
export type DeadLetterKind = (typeof DEAD_LETTER_KINDS)[number];

export interface DeadLetterWrite {
  readonly id: string;
  readonly kind: DeadLetterKind;
  readonly tenant: string;
  readonly module: string;
  /** Only a message or a job has a channel. */
  readonly channel: string | null;
  readonly messageKey: string | null;
  readonly signalName: string | null;
  /** The start event that a signal or a timer was for. */
  readonly start: LetterStart | null;
  readonly headers: Readonly<Record<string, string>>;
  readonly contentType: string | null;
  readonly body: Uint8Array;
  readonly code: string;
  readonly message: string;
}

export interface LetterStart {
  readonly deploymentId: string;
  readonly processId: string;
  readonly startEventId: string;
  readonly trigger: number;
}

/** Builds SQL for how many more dead letters the tenant may have. It uses `dead_letter_tenant`, and counts no further than the limit. */
export const letterRoom = (tenant: string, maxCount: string): string =>
  `${maxCount}::integer - (SELECT count(*) FROM (SELECT FROM dead_letter AS own WHERE own.tenant = ${tenant} AND own.attempts > 0 LIMIT ${maxCount}::integer) AS counted)`;

/**
 * Uses `dead_letter_key` and `incident_subject`. Counts no further than the limit. Letters that are there already are
 * brought up to date even when there is no room. A message key may occur once in a call.
 */
export const INSERT_DEAD_LETTERS = {
  name: 'insert_dead_letters',
  text: `
WITH kept AS (
  INSERT INTO dead_letter AS d (id, kind, tenant, module, channel, message_key, signal_name, deployment_id, process_id,
    start_event_id, trigger, headers, content_type, body, code, message)
  SELECT l.id, l.kind, l.tenant, l.module, l.channel, l.message_key, l.signal_name, l.deployment_id, l.process_id,
    l.start_event_id, l.trigger, l.headers, l.content_type, l.body, l.code, l.message
  FROM unnest($1::uuid[], $2::text[], $3::text[], $4::text[], $5::text[], $6::text[], $7::text[], $8::text[],
    $9::text[], $10::text[], $11::integer[], $12::jsonb[], $13::text[], $14::bytea[], $15::text[], $16::text[])
    WITH ORDINALITY AS l (id, kind, tenant, module, channel, message_key, signal_name, deployment_id, process_id,
      start_event_id, trigger, headers, content_type, body, code, message, number)
  WHERE $17::integer IS NULL
    OR cardinality(array_positions(($3::text[])[1:l.number], l.tenant)) <= ${letterRoom('l.tenant', '$17')}
    OR EXISTS (
      SELECT FROM dead_letter AS e
      WHERE e.tenant = l.tenant AND e.module = l.module AND e.channel = l.channel AND e.message_key = l.message_key
      OFFSET 0
    )
  ON CONFLICT (tenant, module, channel, message_key) WHERE message_key IS NOT NULL
  DO UPDATE SET headers = excluded.headers, content_type = excluded.content_type, body = excluded.body,
    code = excluded.code, message = excluded.message, attempts = d.attempts + 1, updated_at = now()
  RETURNING d.id, d.tenant, d.module, d.process_id, d.start_event_id, d.code, d.message, d.attempts
), raised AS (
  INSERT INTO incident (id, kind, tenant, module, process_id, element_id, subject_id, code, message)
  SELECT k.id, 'dead-letter', k.tenant, k.module, k.process_id, k.start_event_id, k.id, k.code, k.message
  FROM kept AS k
  WHERE k.attempts = 1
  ${RETURNING_INCIDENT}
), ${QUEUE_NOTICES}, told AS (
  UPDATE incident AS i
  SET code = k.code, message = k.message
  FROM kept AS k
  WHERE k.attempts > 1 AND i.subject_id = k.id AND i.kind = 'dead-letter' AND i.resolved_at IS NULL
)
SELECT kept.id, kept.attempts, raised.incident
FROM kept
LEFT JOIN raised ON raised.subject_id = kept.id`,
};

export interface KeptLetter {
  readonly id: string;
  /** The count is 1 if the dead letter is new. */
  readonly attempts: number;
}

/**
 * Inserts dead letters with their incidents, and returns those that were kept, which are fewer once their tenant has `maxCount` letters. Concurrent
 * commits do not count each other's.
 * @param maxCount null for accepted work, whose room was checked before
 */
export async function insertDeadLetters(
  runner: StatementRunner,
  letters: readonly DeadLetterWrite[],
  maxCount: number | null,
): Promise<readonly KeptLetter[]> {
  const kept = await runner.run<KeptLetter & WithIncident>(INSERT_DEAD_LETTERS, [
    letters.map((letter) => letter.id),
    letters.map((letter) => letter.kind),
    letters.map((letter) => letter.tenant),
    letters.map((letter) => letter.module),
    letters.map((letter) => letter.channel),
    letters.map((letter) => letter.messageKey),
    letters.map((letter) => letter.signalName),
    letters.map((letter) => letter.start?.deploymentId ?? null),
    letters.map((letter) => letter.start?.processId ?? null),
    letters.map((letter) => letter.start?.startEventId ?? null),
    letters.map((letter) => letter.start?.trigger ?? null),
    letters.map((letter) => runner.cipher.sealJson(JSON.stringify(letter.headers), letter.tenant)),
    letters.map((letter) => letter.contentType),
    letters.map((letter) => runner.cipher.seal(letter.body, letter.tenant)),
    letters.map((letter) => letter.code),
    letters.map((letter) => runner.cipher.seal(storableText(runner, letter.message), letter.tenant)),
    maxCount,
  ]);
  reportIncidents(runner, kept);
  return kept.map(({ id, attempts }) => ({ id, attempts }));
}

export const READ_LETTER_ROOM = {
  name: 'read_letter_room',
  text: `
SELECT ${letterRoom('$1::text', '$2')} > 0 AS "hasRoom"`,
};

export const readLetterRoom = returningOne<{ readonly hasRoom: boolean }, [tenant: string, maxCount: number]>(
  READ_LETTER_ROOM,
);

/** Identifies one version of a dead letter, because every update raises `attempts` (L3). */
export interface LetterKey {
  readonly id: string;
  readonly attempts: number;
}

function keyColumns(keys: readonly LetterKey[]): readonly unknown[] {
  return [keys.map((key) => key.id), keys.map((key) => key.attempts)];
}

const SELECT_DEAD_LETTERS = `
SELECT d.id
FROM dead_letter AS d
JOIN unnest($1::uuid[], $2::integer[]) AS k (id, attempts) ON d.id = k.id AND d.attempts = k.attempts
WHERE d.id = ANY($1::uuid[])`;

/** Uses the primary key. */
export const LOCK_DEAD_LETTERS = {
  name: 'lock_dead_letters',
  text: `${SELECT_DEAD_LETTERS} FOR UPDATE OF d SKIP LOCKED`,
};

/** Locks dead letters without waiting, and returns the ids of the locked ones. */
export const lockDeadLetters = returningIds(LOCK_DEAD_LETTERS, { bind: keyColumns });

/** Uses the primary key. Tells a letter that is locked elsewhere (present) from one that has gone or changed. */
export const DEAD_LETTERS_EXIST = { name: 'dead_letters_exist', text: SELECT_DEAD_LETTERS };

export const deadLettersExist = returningIds(DEAD_LETTERS_EXIST, { bind: keyColumns });

/** Uses the primary key. */
export const DELETE_DEAD_LETTERS = {
  name: 'delete_dead_letters',
  text: `
DELETE FROM dead_letter
WHERE id = ANY($1::uuid[])
RETURNING id, kind`,
};

/** Returns the letters that were deleted. Their incidents are resolved in the same transaction. */
export function deleteDeadLetters(
  runner: StatementRunner,
  ids: readonly string[],
): Promise<readonly { readonly id: string; readonly kind: DeadLetterKind }[]> {
  return runner.run(DELETE_DEAD_LETTERS, [ids]);
}

/** Uses `incident_subject`. */
export const RESOLVE_DEAD_LETTER_INCIDENTS = {
  name: 'resolve_dead_letter_incidents',
  text: `
UPDATE incident
SET resolved_at = now()
WHERE subject_id = ANY($1::uuid[]) AND kind = 'dead-letter' AND resolved_at IS NULL`,
};

export const resolveDeadLetterIncidents = returningNothing<[ids: readonly string[]]>(
  RESOLVE_DEAD_LETTER_INCIDENTS,
);

/** Uses the primary key and `incident_subject`. */
export const REFUSE_DEAD_LETTER = {
  name: 'refuse_dead_letter',
  text: `
WITH refused AS (
  UPDATE dead_letter
  SET code = $2::text, message = $3::text, attempts = attempts + 1, updated_at = now()
  WHERE id = $1::uuid
  RETURNING id, code, message
), told AS (
  UPDATE incident AS i
  SET code = r.code, message = r.message
  FROM refused AS r
  WHERE i.subject_id = r.id AND i.kind = 'dead-letter' AND i.resolved_at IS NULL
)
SELECT id
FROM refused`,
};

/** Records that a replay was refused permanently. A letter that has gone meanwhile stays gone. */
export async function refuseDeadLetter(
  runner: StatementRunner,
  { id, tenant }: Pick<DeadLetterWrite, 'id' | 'tenant'>,
  { code, message }: { readonly code: string; readonly message: string },
): Promise<void> {
  await runner.run(REFUSE_DEAD_LETTER, [id, code, runner.cipher.seal(storableText(runner, message), tenant)]);
}
