/**
 * The relay's statements on the outbox: they claim due rows and record failed attempts.
 *
 * A row is due when it is open and `visible_at <= now()`. A send in progress and a backoff move `visible_at` forward.
 *
 * O1 A claim skips locked rows, and hides its own rows for the visibility timeout. If the replica dies, the row is delayed by
 *    that timeout but never lost.
 * O2 `attempts` only grows, until an operator requeues the row. An attempt's report is ignored once a later attempt has begun.
 *    The exception is `deleteOutboxRows`: a successful delivery is deleted, whichever attempt reports it.
 * O3 A row past its `deadline` is never offered; the turn that ends its wait withdraws it.
 * O4 Poisoning a row and raising its incident are one statement.
 * O5 For a sink that keeps order, a row is claimed only when every earlier row with its key is delivered or given up.
 *
 * Lookups by id use `= ANY` and `state <> 'poisoned'`; `outbox.ts` explains why.
 */
import { redactSecrets } from '../../../base/redact-secrets.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Delivery } from '../../ports/transport.ts';
import { returningCount } from '../driver/returning.ts';
import { storableText } from '../driver/storable-text.ts';
import { opening, withoutDamaged } from '../encryption/open-rows.ts';
import { CALL_OF_KEY } from '../queries/called-instances.ts';
import { raising, reportIncidents, type WithIncident } from '../raised-incidents.ts';
import { FIRED_PART_ID, FIRED_WAIT_ID, IS_OVERDUE, undoableCallOf } from '../tasks/contract-rules.ts';
import { storedSecrets } from '../tasks/hidden-errors.ts';
import { notSetAside } from '../triggers/set-aside.ts';
import { BEGIN_ATTEMPT, judgeAttempt, termsOf } from './doubt.ts';
import { UNLOCKED_IDS } from './outbox.ts';

/** The attempts are those of `retries`, to which the operator's ceiling has been applied. */
const RETRY = `NULLIF(policy -> 'contract' -> 'backoff', 'null') || jsonb_build_object('maxAttempts', retries)`;

/** Every claim and every requeue sets this time. A `Date` would lose its microseconds. */
const CLAIM_ID = 'extract(epoch FROM claimed_at)::text';

export const COLUMNS = `id, deployment_id AS "deploymentId", tenant, module, channel, instance_id AS "instanceId",
  element_id AS "elementId", idempotency_key AS "idempotencyKey", headers, content_type AS "contentType", body,
  expects_answer AS "expectsAnswer", ${undoableCallOf('outbox')} AS "undoableCall", ${RETRY} AS retry,
  ${storedSecrets()} AS secrets, ${termsOf('outbox')} AS terms,
  free_attempts AS "freeAttempts",
  (extract(epoch FROM now() - doubt_since) * 1000)::double precision AS "doubtMs",
  ${CLAIM_ID} AS "claimId"`;

export interface DueDelivery extends Delivery {
  /** The row has been due for this long. A claim gives all its rows the time of the oldest. */
  readonly lateMs: number;
}

export const openDeliveries = opening<Delivery>((row) => row.id, ['body'], ['headers']);

/** Builds the condition that a row is due, and has been for at most `maxLateMs` unless that parameter is null. */
export const isDue = (maxLateMs: string): string => `visible_at <= now()
    AND visible_at >= COALESCE(now() - ${maxLateMs}::double precision * interval '1 millisecond', '-infinity')`;

export const lateness = (dueAt: string): string =>
  `(extract(epoch FROM now() - ${dueAt}) * 1000)::double precision AS "lateMs"`;

/** Limits the rows that a claim takes. */
export interface ClaimRoom {
  /** The most rows of a channel, by its `channelKey`. */
  readonly byChannel: ReadonlyMap<string, number>;
  /** The most rows of each other channel. */
  readonly ofOthers: number;
  readonly maxBodyBytes: number | null;
  /** A claim takes no further large body once its large bodies exceed this size. Default: no limit. */
  readonly largeBytes?: number;
}

/** A body is small if it takes no more memory than the buffers of its connection. */
export const SMALL_BODY_BYTES = 64 * 1024;

export function fullChannelsOf({ byChannel }: ClaimRoom): readonly string[] {
  return [...byChannel.keys()].filter((key) => byChannel.get(key) === 0);
}

/** This must match `channelKey`. */
export const CHANNEL_KEY = `(due.tenant || '/' || due.module || '/' || due.channel)`;

/**
 * Uses `outbox_due` to find, `outbox_pkey` to update. The array subquery is evaluated once and its size is
 * not estimated from the LIMIT; joined as a relation, a generic plan expects a tenth of the table and
 * reads all of it.
 */
const claiming = (filter = '', moreColumns = ''): string => `
WITH found AS MATERIALIZED (
  SELECT due.id, due.visible_at, ${CHANNEL_KEY} AS channel_key,
    CASE WHEN octet_length(due.body) > ${SMALL_BODY_BYTES} THEN octet_length(due.body) ELSE 0 END AS large_bytes
  FROM outbox AS due
  WHERE due.transport = $1
    AND due.state = 'open'
    AND ${isDue('$5')}
    AND (due.deadline IS NULL OR due.deadline > now())
    AND $4::jsonb ->> ${CHANNEL_KEY} IS DISTINCT FROM '0'
    AND (octet_length(due.body) > $7::integer) IS NOT TRUE${filter}
  ORDER BY due.visible_at, due.id
  LIMIT $2::integer
  FOR UPDATE SKIP LOCKED
)
UPDATE outbox
SET visible_at = now() + $3::double precision * interval '1 millisecond', ${BEGIN_ATTEMPT}
WHERE id = ANY(ARRAY(
  SELECT id
  FROM (
    SELECT id, large_bytes, sum(large_bytes) OVER (ORDER BY visible_at, id) - large_bytes AS bytes_ahead
    FROM (
      SELECT id, visible_at, channel_key, large_bytes, row_number() OVER (PARTITION BY channel_key ORDER BY visible_at, id) AS place
      FROM found) AS f
    WHERE place <= COALESCE(($4::jsonb ->> channel_key)::integer, $6::integer)) AS placed
  WHERE large_bytes = 0 OR (bytes_ahead > $8::double precision) IS NOT TRUE))
RETURNING ${COLUMNS}, attempts AS attempt, ${lateness('(SELECT min(visible_at) FROM found)')}${moreColumns}`;

export const CLAIM_DELIVERIES = { name: 'claim_deliveries', text: claiming() };

/** Builds SQL for the unsent outbox rows `o` that have this order key. Uses `outbox_order`. */
const pendingOfKey = (key: string): string => `outbox AS o
      WHERE o.policy ->> 'orderKey' = ${key} AND o.state <> 'poisoned' AND (o.deadline IS NULL OR o.deadline > now())`;

/** Tests that no earlier send of the key is pending. It searches backwards, to avoid the dead index entries of delivered sends. */
const IS_FIRST_OF_KEY = `
    AND (
      SELECT o.id
      FROM ${pendingOfKey("due.policy ->> 'orderKey'")}
        AND (o.policy -> 'turn', o.id) < (due.policy -> 'turn', due.id)
      ORDER BY o.policy -> 'turn' DESC, o.id DESC
      LIMIT 1
    ) IS NULL`;

const ORDER_KEY_COLUMN = `, policy ->> 'orderKey' AS "orderKey"`;

export const CLAIM_ORDERED_DELIVERIES = {
  name: 'claim_ordered_deliveries',
  text: claiming(IS_FIRST_OF_KEY, ORDER_KEY_COLUMN),
};

/** Uses `outbox_order` and `outbox_pkey`. */
export const CLAIM_NEXT_DELIVERY = {
  name: 'claim_next_delivery',
  text: `
UPDATE outbox
SET visible_at = now() + $2::double precision * interval '1 millisecond', ${BEGIN_ATTEMPT}
WHERE id = (
  SELECT due.id
  FROM outbox AS due
  WHERE due.state NOT IN ('poisoned', 'held') AND due.visible_at <= now()
    AND due.id = (
      SELECT o.id
      FROM ${pendingOfKey('$1::text')}
      ORDER BY o.policy -> 'turn', o.id
      LIMIT 1)
  FOR UPDATE SKIP LOCKED)
RETURNING ${COLUMNS}, attempts AS attempt${ORDER_KEY_COLUMN}`,
};

export interface ClaimedDelivery extends Delivery {
  /** Sends with the same key leave one after another (O5). */
  readonly orderKey?: string | null;
}

/** Claims the first pending send of a key if it is due, without reading the later sends. */
export async function claimNextDelivery(
  runner: StatementRunner,
  orderKey: string,
  visibilityMs: number,
): Promise<ClaimedDelivery | undefined> {
  const rows = await runner.run<Delivery>(CLAIM_NEXT_DELIVERY, [orderKey, visibilityMs]);
  return withoutDamaged(openDeliveries, runner.cipher, rows)[0];
}

/**
 * Claims at most `limit` due rows of a network transport and hides them for `visibilityMs`, so that they can be sent outside any
 * transaction. If it uses all the room of a channel or of large bodies, it may take fewer although other channels have due rows.
 */
export async function claimDeliveries(
  runner: StatementRunner,
  transport: string,
  limit: number,
  visibilityMs: number,
  room: ClaimRoom = { byChannel: new Map(), ofOthers: limit, maxBodyBytes: null },
  keepsOrder = false,
  maxLateMs: number | null = null,
): Promise<readonly (ClaimedDelivery & DueDelivery)[]> {
  const statement = keepsOrder ? CLAIM_ORDERED_DELIVERIES : CLAIM_DELIVERIES;
  const rows = await runner.run<DueDelivery>(statement, [
    transport,
    limit,
    visibilityMs,
    JSON.stringify(Object.fromEntries(room.byChannel)),
    maxLateMs,
    room.ofOthers,
    room.maxBodyBytes,
    room.largeBytes ?? null,
  ]);
  return withoutDamaged<DueDelivery>(openDeliveries, runner.cipher, rows);
}

/** Uses `outbox_pkey`. */
export const PROLONG_DELIVERY = {
  name: 'prolong_delivery',
  text: `
UPDATE outbox
SET visible_at = now() + $3::double precision * interval '1 millisecond'
WHERE id = $1::uuid AND state <> 'poisoned' AND attempts = $2::integer AND ${CLAIM_ID} = $4::text
RETURNING id`,
};

/** Hides a claimed row for `visibilityMs` from now. Returns false if this attempt no longer holds the claim (O2). */
export async function prolongDelivery(
  runner: StatementRunner,
  { id, attempt, claimId }: Delivery,
  visibilityMs: number,
): Promise<boolean> {
  return (await runner.run(PROLONG_DELIVERY, [id, attempt, visibilityMs, claimId])).length > 0;
}

/**
 * Uses `outbox_due`. Outside a transaction the row locks end with the statement. They only serve to skip the rows that a turn is
 * settling.
 */
const selectDue = (filter: string): string => `
SELECT ${COLUMNS}, attempts + 1 AS attempt, ${lateness('visible_at')}
FROM outbox
WHERE transport = $1
  AND state = 'open'
  AND ${isDue('$4')}
  AND (deadline IS NULL OR deadline > now())
  AND ${filter}
ORDER BY visible_at, id
LIMIT $2::integer
FOR UPDATE SKIP LOCKED`;

export const PEEK_DELIVERIES = { name: 'peek_deliveries', text: selectDue('id <> ALL($3::uuid[])') };

export const PEEK_DELIVERIES_EXCEPT = {
  name: 'peek_deliveries_except',
  text: selectDue(notSetAside('$3', 'id')),
};

/** Reads at most `limit` due rows that no turn holds, oldest first, without those in `exceptIds`. */
export function peekSealedDeliveries(
  runner: StatementRunner,
  transport: string,
  limit: number,
  exceptIds: readonly string[] = [],
  maxLateMs: number | null = null,
): Promise<readonly DueDelivery[]> {
  const statement = exceptIds.length === 0 ? PEEK_DELIVERIES : PEEK_DELIVERIES_EXCEPT;
  return runner.run<DueDelivery>(statement, [transport, limit, exceptIds, maxLateMs]);
}

/** Decrypts one row of `peekSealedDeliveries`, so that a damaged row fails only its own delivery. */
export function openDelivery({ cipher }: StatementRunner, sealed: Delivery): Delivery {
  return openDeliveries(cipher, [sealed] as const)[0];
}

export const peekDeliveries: typeof peekSealedDeliveries = async (runner, ...rest) =>
  openDeliveries(runner.cipher, await peekSealedDeliveries(runner, ...rest));

export interface FailedAttempt {
  readonly id: string;
  /** The number of the attempt that failed. */
  readonly attempt: number;
  /** This text is kept in `last_error`. It may quote a remote service's answer, so it is never logged. */
  readonly error: string;
  /** The attempt may have had its effect. */
  readonly isUnknown?: boolean;
  /** The attempt counts towards no limit. */
  readonly isFree?: boolean;
}

export interface Reschedule extends FailedAttempt {
  readonly delayMs: number;
}

/** Longer errors are truncated and marked, so that a failure can always be recorded. */
const MAX_ERROR_CHARACTERS = 2000;

function storableError(runner: StatementRunner, error: string): string {
  // PostgreSQL text cannot hold NUL.
  const text = storableText(runner, redactSecrets(error).replaceAll('\u0000', '\ufffd'));
  if (text.length <= MAX_ERROR_CHARACTERS) return text;
  return `${text.slice(0, MAX_ERROR_CHARACTERS)} [${String(text.length - MAX_ERROR_CHARACTERS)} more characters cut]`;
}

/** Builds a clause of `WITH` that fires the waits of the outbox rows `r` in `rows` like timers. Uses `instance_pkey`. */
const firingWaits = (rows: string): string => `told AS (
  INSERT INTO timer (instance_id, wait_id, element_id, due_at, part_id, held)
  SELECT instance_id, ${FIRED_WAIT_ID}, element_id, now(), ${FIRED_PART_ID},
    (SELECT status = 'failed' OR paused_at IS NOT NULL FROM instance WHERE id = r.instance_id) IS TRUE AND policy -> 'isInterrupted' IS NULL
  FROM ${rows}
  ON CONFLICT (instance_id, wait_id) DO NOTHING
)`;

/** This is 1 for a free attempt `r` that the row `o` has not counted yet, so that a write can be repeated. */
const NEWLY_FREE = `(r.is_free AND o.judged_attempt <> r.attempt)::integer`;

/**
 * Uses `outbox_pkey`. A claimed row's `attempts` equals the attempt's number, and a peeked row's is one less (O2). An interrupted
 * or overdue call is not tried again, so a timer that is due at once tells its instance of the failure.
 */
export const RESCHEDULE_DELIVERIES = {
  name: 'reschedule_deliveries',
  text: `
WITH rescheduled AS (
  UPDATE outbox AS o
  SET visible_at = now() + r.delay_ms * interval '1 millisecond', attempts = r.attempt, last_error = r.error,
    failed_attempt = r.attempt, failing_since = COALESCE(o.failing_since, now()),
    ${judgeAttempt('r.attempt', 'r.is_unknown')},
    free_attempts = o.free_attempts + ${NEWLY_FREE}, retries = o.retries + ${NEWLY_FREE}
  FROM unnest($1::uuid[], $2::integer[], $3::double precision[], $4::text[], $5::boolean[], $6::boolean[])
    AS r (id, attempt, delay_ms, error, is_unknown, is_free)
  WHERE o.id = ANY(${UNLOCKED_IDS})
    AND o.id = r.id
    AND o.state <> 'poisoned'
    AND o.attempts <= r.attempt
  RETURNING o.id, o.instance_id, o.element_id, o.policy
),
${firingWaits(`rescheduled AS r WHERE policy -> 'isInterrupted' IS NOT NULL OR ${IS_OVERDUE}`)}
SELECT id
FROM rescheduled`,
};

/** Returns the number of rescheduled rows. If it is lower than was asked, the rest were locked, settled or claimed again. */
export async function rescheduleDeliveries(
  runner: StatementRunner,
  reschedules: readonly Reschedule[],
): Promise<number> {
  const rows = await runner.run<{ id: string }>(RESCHEDULE_DELIVERIES, [
    reschedules.map((reschedule) => reschedule.id),
    reschedules.map((reschedule) => reschedule.attempt),
    reschedules.map((reschedule) => reschedule.delayMs),
    reschedules.map((reschedule) =>
      runner.cipher.seal(storableError(runner, reschedule.error), reschedule.id),
    ),
    reschedules.map((reschedule) => reschedule.isUnknown === true),
    reschedules.map((reschedule) => reschedule.isFree === true),
  ]);
  return rows.length;
}

export interface Poisoning extends FailedAttempt {
  readonly incidentId: string;
  /** The incident has this text, if readers may not see the error. */
  readonly shownError?: string;
  /** The stable error code that says why the delivery was given up. */
  readonly code: string;
}

/** A claim that sends nothing is not counted. */
const COUNTED_ATTEMPT = `LEAST(p.attempt - p.is_free::integer, ((${RETRY}) ->> 'maxAttempts')::integer)`;

/**
 * Uses `outbox_pkey`. A poisoned row stays for an operator, and is never claimed. A requeue counts attempts from 0. An overdue call
 * decides for itself whether a request that is out of attempts needs a person.
 */
export const POISON_DELIVERIES = {
  name: 'poison_deliveries',
  text: `
WITH poisoned AS (
  UPDATE outbox AS o
  SET state = 'poisoned', attempts = ${COUNTED_ATTEMPT}, last_error = p.error,
    ${judgeAttempt(COUNTED_ATTEMPT, 'p.is_unknown')}
  FROM unnest($1::uuid[], $2::integer[], $3::text[], $4::text[], $5::uuid[], $6::boolean[], $7::boolean[], $8::text[])
    AS p (id, attempt, error, code, incident_id, is_unknown, is_free, shown_error)
  WHERE o.id = ANY(${UNLOCKED_IDS})
    AND o.id = p.id
    AND o.state <> 'poisoned'
    AND o.attempts <= p.attempt
  RETURNING p.incident_id, o.tenant, o.module, o.process_id, o.instance_id, o.element_id, o.id, p.code,
    COALESCE(p.shown_error, p.error) AS error, o.idempotency_key, o.policy
), ${firingWaits(`poisoned AS r WHERE ${IS_OVERDUE}`)}, ${raising(`
INSERT INTO incident (id, kind, tenant, module, process_id, instance_id, element_id, subject_id, code, message, call_id)
SELECT incident_id, 'delivery-poisoned', tenant, module, process_id, instance_id, element_id, id, code, error,
  ${CALL_OF_KEY}
FROM poisoned
WHERE NOT ${IS_OVERDUE} OR code <> 'SUTRA.OUTBOX.ATTEMPTS_EXHAUSTED'`)}`,
};

/** The ids of the rows that this call poisoned with an incident. */
export async function poisonDeliveries(
  runner: StatementRunner,
  poisonings: readonly Poisoning[],
): Promise<readonly string[]> {
  const rows = await runner.run<{ subject_id: string } & WithIncident>(POISON_DELIVERIES, [
    poisonings.map((poisoning) => poisoning.id),
    poisonings.map((poisoning) => poisoning.attempt),
    poisonings.map((poisoning) => runner.cipher.seal(storableError(runner, poisoning.error), poisoning.id)),
    poisonings.map((poisoning) => poisoning.code),
    poisonings.map((poisoning) => poisoning.incidentId),
    poisonings.map((poisoning) => poisoning.isUnknown === true),
    poisonings.map((poisoning) => poisoning.isFree === true),
    poisonings.map(({ shownError = null, id }) => runner.cipher.seal(shownError, id)),
  ]);
  reportIncidents(runner, rows);
  return rows.map((row) => row.subject_id);
}

/** Uses `outbox_pkey`. */
export const COUNT_CURRENT_ATTEMPTS = {
  name: 'count_current_attempts',
  text: `
SELECT o.id
FROM outbox AS o
JOIN unnest($1::uuid[], $2::integer[]) AS r (id, attempt) ON o.id = r.id
WHERE o.id = ANY($1::uuid[]) AND o.state <> 'poisoned' AND o.attempts <= r.attempt`,
};

export type DeliveryAttempt = Pick<Delivery, 'id' | 'attempt'>;

/** Counts the attempts whose rows are still open and have had no later attempt. */
export const countCurrentAttempts = returningCount<[attempts: readonly DeliveryAttempt[]]>(
  COUNT_CURRENT_ATTEMPTS,
  {
    bind: (attempts) => [attempts.map(({ id }) => id), attempts.map(({ attempt }) => attempt)],
  },
);

/** Uses `outbox_due`, once for each transport. */
export const NEXT_OUTBOX_DUE = {
  name: 'next_outbox_due',
  text: `
SELECT t.transport, (extract(epoch FROM next.visible_at - now()) * 1000)::double precision AS due_in_ms
FROM unnest($1::text[]) AS t (transport)
CROSS JOIN LATERAL (
  SELECT o.visible_at
  FROM outbox AS o
  WHERE o.transport = t.transport
    AND o.state = 'open'
    AND (o.deadline IS NULL OR o.deadline > now())
  ORDER BY o.visible_at
  LIMIT 1
) AS next`,
};

/**
 * Milliseconds until the earliest open row of each transport is due, by the database's clock; zero or less
 * when one is due. Transports without open rows are absent.
 */
export async function nextOutboxDue(
  runner: StatementRunner,
  transports: readonly string[],
): Promise<ReadonlyMap<string, number>> {
  const rows = await runner.run<{ transport: string; due_in_ms: number }>(NEXT_OUTBOX_DUE, [transports]);
  return new Map(rows.map((row) => [row.transport, row.due_in_ms]));
}
