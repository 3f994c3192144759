/**
 * Inserts a turn's sends into the outbox, and locks and deletes the rows that a turn settles. The relay's statements are in
 * `delivery.ts`, and the operator's in `repair.ts`.
 *
 * A row is `open` until it is delivered and deleted, or until it is `poisoned` and left to an operator. Turns ignore poisoned
 * rows. While its instance is paused, a row is `held` instead of `open`.
 *
 * Lookups by id test `state <> 'poisoned'`, never `state = 'open'`. Otherwise a plan that was made for an empty table could scan
 * the partial index of open rows instead of using the primary key.
 */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { OutgoingRow } from '../../ports/transport.ts';
import { returningCount, returningIdSet } from '../driver/returning.ts';
import { wholeBody } from '../tasks/bodies.ts';

export type OutboxRow = OutgoingRow;

/** The ids in `$1` whose rows no other transaction holds. Waiting for one locked row would hold up its whole batch. */
export const UNLOCKED_IDS = 'ARRAY(SELECT id FROM outbox WHERE id = ANY($1::uuid[]) FOR UPDATE SKIP LOCKED)';

export const INSERT_OUTBOX_ROWS = {
  name: 'insert_outbox_rows',
  text: `
INSERT INTO outbox (id, transport, deployment_id, tenant, module, version, channel, process_id, instance_id,
  element_id, idempotency_key, headers, content_type, body, expects_answer, retries, priority, policy, deadline)
SELECT r.id, r.transport, r.deployment_id, r.tenant, r.module, r.version, r.channel, r.process_id, r.instance_id,
  r.element_id, r.idempotency_key, r.headers, r.content_type, r.body, r.expects_answer, r.retries, r.priority,
  r.policy, to_timestamp(r.deadline_ms / 1000)
FROM unnest($1::uuid[], $2::text[], $3::text[], $4::text[], $5::text[], $6::text[], $7::text[], $8::text[],
  $9::uuid[], $10::text[], $11::text[], $12::jsonb[], $13::text[], $14::bytea[], $15::boolean[], $16::integer[],
  $17::integer[], $18::jsonb[], $19::double precision[])
  AS r (id, transport, deployment_id, tenant, module, version, channel, process_id, instance_id, element_id,
  idempotency_key, headers, content_type, body, expects_answer, retries, priority, policy, deadline_ms)`,
};

export async function insertOutboxRows(runner: StatementRunner, rows: readonly OutboxRow[]): Promise<void> {
  await runner.run(INSERT_OUTBOX_ROWS, [
    rows.map((row) => row.id),
    rows.map((row) => row.transport),
    rows.map((row) => row.deploymentId),
    rows.map((row) => row.tenant),
    rows.map((row) => row.module),
    rows.map((row) => row.version),
    rows.map((row) => row.channel),
    rows.map((row) => row.processId),
    rows.map((row) => row.instanceId),
    rows.map((row) => row.elementId),
    rows.map((row) => row.idempotencyKey),
    rows.map((row) => runner.cipher.sealJson(JSON.stringify(row.headers), row.id)),
    rows.map((row) => row.contentType),
    rows.map((row) => runner.cipher.seal(wholeBody(row.body), row.id)),
    rows.map((row) => row.expectsAnswer),
    rows.map((row) => row.retries),
    rows.map((row) => row.priority),
    rows.map((row) => JSON.stringify(row.policy)),
    rows.map((row) => row.deadlineMs),
  ]);
}

const SELECT_OUTBOX_ROWS = `
SELECT id
FROM outbox
WHERE id = ANY($1::uuid[]) AND state <> 'poisoned'`;

/** Locks the outbox rows that a turn settles. It skips locked and poisoned rows. Uses `outbox_pkey`. */
export const LOCK_OUTBOX_ROWS = {
  name: 'lock_outbox_rows',
  text: `${SELECT_OUTBOX_ROWS} FOR UPDATE SKIP LOCKED`,
};

/** Locks outbox rows without waiting, and returns the ids of the locked ones. */
export const lockOutboxRows = returningIdSet(LOCK_OUTBOX_ROWS);

/** Uses `outbox_pkey`. Tells a row that is locked elsewhere (present) from one that was settled. */
export const OUTBOX_ROWS_EXIST = { name: 'outbox_rows_exist', text: SELECT_OUTBOX_ROWS };

export const outboxRowsExist = returningIdSet(OUTBOX_ROWS_EXIST);

/**
 * Deletes delivered rows, whichever attempt reports the delivery. A poisoned row stays with its incident, until an operator
 * decides. Uses `outbox_pkey`.
 */
export const DELETE_OUTBOX_ROWS = {
  name: 'delete_outbox_rows',
  text: `
DELETE FROM outbox
WHERE id = ANY(${UNLOCKED_IDS}) AND state <> 'poisoned'
RETURNING id`,
};

/** Returns the number of deleted rows. If it is lower than was asked, the rest were locked, settled or poisoned. */
export const deleteOutboxRows = returningCount<[ids: readonly string[]]>(DELETE_OUTBOX_ROWS);
