/**
 * The stored fact that an attempt of a delivery is in doubt: the remote service may have done the work.
 *
 * D1 An attempt is in doubt from its claim until its outcome is stored. So a request in flight is, and one whose replica has died.
 * D2 Doubt outlasts later failures. It ends with the row, with a conclusive refusal, or with a person's retry under `effect: once`.
 * D3 A request that only reads, or whose channel is harmless, is never in doubt.
 * D4 Only a request over HTTP heeds its doubt, because no other receiver can refuse work that it has already done.
 */
import { DEFAULT_KEY_LIFETIME_MS } from '../../../definitions/model/connector.ts';
import { returningCount, returningNothing } from '../driver/returning.ts';

/** A row that was requeued before the upgrade has only its error to show that it had attempts. */
const hasUnjudgedAttempt = (row: string): string => `(${row}.attempts <> ${row}.judged_attempt
      OR (${row}.attempts = 0 AND ${row}.claimed_at IS NULL AND ${row}.last_error IS NOT NULL))`;

/**
 * Releases before 0.8.0 did not record which attempts were in doubt. Unless the last one was, a later refusal still goes to a
 * person, but the key does not count as expired, or every request that had waited for a day would raise an incident.
 */
const unrecordedDoubtSince = (row: string): string => `CASE
        WHEN COALESCE(${row}.last_error ~ '^the peer (did not answer|answered (303|50[^3]|5[1-9]))', true) THEN ${row}.created_at
        ELSE now() END`;

/** Builds SQL for the start of the first attempt of the outbox row that is in doubt, or null. */
export const doubtSinceOf = (row: string): string => `COALESCE(${row}.doubt_since,
    CASE WHEN ${hasUnjudgedAttempt(row)} AND ${row}.policy -> 'terms' -> 'isReadOnly' IS NULL
      THEN COALESCE(${row}.claimed_at, ${unrecordedDoubtSince(row)}) END)`;

/** Builds the condition that an attempt of the outbox row is in doubt, which includes one that is under way (D1). */
export const isInDoubt = (row: string): string => `(${doubtSinceOf(row)} IS NOT NULL)`;

/** Builds the condition that an attempt of the outbox row is under way. */
export const isInFlight = (row: string): string =>
  `(${row}.state <> 'poisoned' AND ${row}.attempts > COALESCE(${row}.failed_attempt, 0) AND ${row}.visible_at > now())`;

/**
 * Builds the condition that an ended attempt of the outbox row is in doubt. Releases before 0.9.0 also noted that in the policy
 * of a call with undo steps.
 */
export const hasEndedInDoubt = (row: string): string => `(${row}.policy -> 'terms' -> 'isReadOnly' IS NULL
    AND (${row}.policy @> '{"isInDoubt": true}' OR ${row}.doubt_since IS NOT NULL
      OR (${hasUnjudgedAttempt(row)} AND (${row}.claimed_at IS NULL OR NOT ${isInFlight(row)}))))`;

const heedsDoubt = (row: string): string => `${row}.transport = 'http'`;

/**
 * Builds SQL for the `DeliveryTerms` of the outbox row, which are null unless it goes over HTTP. Releases before 0.9.0 stored calls
 * without a key lifetime, and those before 0.8.0 stored no terms at all. Such a call has the default lifetime.
 */
export const termsOf = (row: string): string => `(CASE WHEN ${heedsDoubt(row)} THEN
    CASE WHEN ${row}.expects_answer AND COALESCE(${row}.policy #> '{terms,isOnce}', ${row}.policy #> '{terms,isReadOnly}') IS NULL
      THEN '{"keyLifetimeMs": ${DEFAULT_KEY_LIFETIME_MS}}'::jsonb ELSE '{}' END || COALESCE(${row}.policy -> 'terms', '{}') END)`;

/** Builds SQL for the policy of the row `outbox` with another `address` in its terms. */
export const policyWithAddress = (address: string): string =>
  `jsonb_set(policy, '{terms}', COALESCE(policy -> 'terms', '{}') || jsonb_build_object('address', ${address}))`;

export const isOnce = (row: string): string => `${row}.policy @> '{"terms": {"isOnce": true}}'`;

/** Builds the condition that the outbox row is in doubt, and that its service may have forgotten its key. */
export const isKeyExpired = (row: string): string => `(extract(epoch FROM now() - ${row}.doubt_since) * 1000
    >= (${termsOf(row)} ->> 'keyLifetimeMs')::numeric) IS TRUE`;

/** Builds the condition that the row `outbox` has an open incident with this code. Uses `incident_instance`. */
export const hasIncident = (code: string): string => `EXISTS (
    SELECT FROM (SELECT subject_id, code, resolved_at FROM incident WHERE instance_id = outbox.instance_id OFFSET 0) AS i
    WHERE i.subject_id = outbox.id AND i.code = '${code}' AND i.resolved_at IS NULL)`;

export const IS_ADDRESS_CHANGED = `(outbox.doubt_since IS NOT NULL AND ${hasIncident('SUTRA.OUTBOX.ADDRESS_CHANGED')})`;

/** Builds the condition that another request of the outbox row could do its work twice, so that no bulk retry may send one. */
export const needsDecision = (row: string): string =>
  `((${isOnce(row)} AND ${isInDoubt(row)}) OR ${isKeyExpired(row)})`;

/** Every claim of a network transport makes these assignments to `outbox`. */
export const BEGIN_ATTEMPT = `attempts = attempts + 1, doubt_since = ${doubtSinceOf('outbox')}, claimed_at = now()`;

/** Builds the assignments that store the outcome of an attempt in the row `o`. */
export const judgeAttempt = (attempt: string, isUnknown: string): string => `judged_attempt = ${attempt},
    doubt_since = COALESCE(o.doubt_since, CASE WHEN ${isUnknown} THEN COALESCE(o.claimed_at, o.created_at) END)`;

/** Uses `outbox_pkey`. */
export const MARK_DELIVERY_IN_DOUBT = {
  name: 'mark_delivery_in_doubt',
  text: `
UPDATE outbox
SET doubt_since = COALESCE(doubt_since, claimed_at, created_at)
WHERE id = $1::uuid AND policy -> 'terms' -> 'isReadOnly' IS NULL`,
};

export const markDeliveryInDoubt = returningNothing<[id: string]>(MARK_DELIVERY_IN_DOUBT);

/** Uses `outbox_pkey`. */
export const CLEAR_DELIVERY_DOUBT = {
  name: 'clear_delivery_doubt',
  text: `
UPDATE outbox
SET doubt_since = NULL, policy = policy - 'isInDoubt'
WHERE id = $1::uuid AND attempts = $2::integer`,
};

/** Ends the doubt about the attempts before this one (D2). */
export const clearDeliveryDoubt = returningNothing<[id: string, attempt: number]>(CLEAR_DELIVERY_DOUBT);

/** Uses `outbox_pkey`. */
export const NOTE_DELIVERY_ADDRESS = {
  name: 'note_delivery_address',
  text: `
UPDATE outbox
SET policy = ${policyWithAddress('$3::text')}
WHERE id = $1::uuid AND state <> 'poisoned' AND attempts = $2::integer
RETURNING id`,
};

/** Returns 0 if the attempt no longer holds its claim. */
export const noteDeliveryAddress =
  returningCount<[id: string, attempt: number, digest: string]>(NOTE_DELIVERY_ADDRESS);
