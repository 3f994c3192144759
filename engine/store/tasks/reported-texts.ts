/** The statements by which `server/secrets-backfill.ts` rewrites what was reported about a task or a delivery. */
import type { Delivery } from '../../ports/transport.ts';
import type { Connection, Statement } from '../driver/database.ts';
import { returningFirst, returningRows } from '../driver/returning.ts';
import { storableText } from '../driver/storable-text.ts';
import { opening } from '../encryption/open-rows.ts';
import { COLUMNS, openDeliveries } from '../outbox/delivery.ts';
import type { HiddenError } from './hidden-errors.ts';

export interface ReportedRequest {
  readonly id: string;
  readonly instanceId: string;
  readonly deploymentId: string;
  readonly isTask: boolean;
  /** The request is no job, has a text, and has been tried since the backfill's last pass. */
  readonly isWanted: boolean | null;
}

/** Uses the primary keys. Rows that need nothing count towards the limit, so that no statement reads much. */
export const LIST_REPORTED_REQUESTS: Statement = {
  name: 'list_reported_requests',
  text: `
(SELECT id, instance_id AS "instanceId", deployment_id AS "deploymentId", true AS "isTask",
    num_nonnulls(last_error, progress, published_attempt) > 0 AND policy -> 'contract' -> 'isStep' IS NULL
      AND GREATEST(visible_at, failed_at, progress_at) >= $2::timestamptz AS "isWanted"
  FROM external_task WHERE id > $1::uuid ORDER BY id LIMIT $3::integer)
UNION ALL
(SELECT id, instance_id, deployment_id, false, last_error IS NOT NULL AND visible_at >= $2::timestamptz
  FROM outbox WHERE id > $1::uuid ORDER BY id LIMIT $3::integer)
ORDER BY id
LIMIT $3::integer`,
};

export const listReportedRequests = returningRows<
  ReportedRequest,
  [afterId: string, since: Date, limit: number]
>(LIST_REPORTED_REQUESTS);

/** Uses `outbox_pkey`. */
export const READ_SENT_REQUEST: Statement = {
  name: 'read_sent_request',
  text: `
SELECT ${COLUMNS}, attempts AS attempt
FROM outbox
WHERE id = $1::uuid`,
};

export const readSentRequest = returningFirst<Delivery, [id: string]>(READ_SENT_REQUEST, {
  open: openDeliveries,
});

export interface ReportedText {
  readonly requestId: string;
  /** The texts of `progress` and `published` are JSON. */
  readonly place:
    | 'attempt'
    | 'code'
    | 'delivery'
    | 'details'
    | 'incident'
    | 'message'
    | 'progress'
    | 'published';
  /** Orders the texts of one place. */
  readonly number: number;
  readonly text: string;
  /** The text as the row has it, which may be encrypted. */
  readonly stored: string;
  /** A task's `message` and `details` are stored whole, and these positions are hidden in them. */
  readonly hidden: HiddenError | null;
}

/** A row of published values may be as large as a request's body. */
const TEXTS_PER_READ = 20;

/** Uses the primary keys and `incident_instance`. */
export const READ_REPORTED_TEXTS: Statement = {
  name: 'read_reported_texts',
  text: `
SELECT $1::uuid AS "requestId", place, number::double precision, text, text AS stored, hidden
FROM (
  SELECT own.place, 0::bigint AS number, own.text, t.policy -> 'hidden' AS hidden
  FROM external_task AS t
  CROSS JOIN LATERAL (VALUES ('message', t.last_error), ('details', t.last_error_details), ('progress', t.progress)) AS own (place, text)
  WHERE t.id = $1::uuid
  UNION ALL
  SELECT 'delivery', 0, last_error, NULL FROM outbox WHERE id = $1::uuid
  UNION ALL
  SELECT 'attempt', generation, error, NULL FROM task_attempt WHERE task_id = $1::uuid
  UNION ALL
  SELECT 'code', generation, COALESCE(shown_code, error_code), NULL FROM task_attempt WHERE task_id = $1::uuid
  UNION ALL
  SELECT 'incident', row_number() OVER (ORDER BY id), message, NULL
  FROM (SELECT id, message FROM incident WHERE instance_id = $2::uuid AND subject_id = $1::uuid OFFSET 0) AS own
  UNION ALL
  SELECT 'published', number, data, NULL FROM instance_event WHERE instance_id = $2::uuid AND stream_id = $2::uuid AND task_id = $1::uuid
) AS texts
WHERE text IS NOT NULL AND (place, number) > ($3::text, $4::bigint)
ORDER BY place, number
LIMIT ${TEXTS_PER_READ}`,
};

export const readReportedTexts = returningRows<
  ReportedText,
  [request: ReportedRequest, after: ReportedText | undefined]
>(READ_REPORTED_TEXTS, {
  bind: ({ id, instanceId }, after) => [id, instanceId, after?.place ?? '', after?.number ?? 0],
  open: opening<ReportedText>(({ requestId }) => requestId, ['text']),
});

/** Uses the same indexes. A row that no longer has the old text $4 stays as it is. */
export const REPLACE_REPORTED_TEXT: Statement = {
  name: 'replace_reported_text',
  text: `
WITH noted AS (UPDATE external_task SET progress = $5::text WHERE $3::text = 'progress' AND id = $1::uuid AND progress = $4::text),
delivered AS (UPDATE outbox SET last_error = $5 WHERE $3 = 'delivery' AND id = $1 AND last_error = $4),
attempted AS (UPDATE task_attempt SET error = $5 WHERE $3 = 'attempt' AND task_id = $1 AND error = $4),
coded AS (UPDATE task_attempt SET shown_code = $5 WHERE $3 = 'code' AND task_id = $1 AND COALESCE(shown_code, error_code) = $4),
raised AS (UPDATE incident SET message = $5 WHERE $3 = 'incident' AND instance_id = $2::uuid AND subject_id = $1 AND message = $4)
UPDATE instance_event SET data = $5 WHERE $3 = 'published' AND instance_id = $2 AND stream_id = $2 AND task_id = $1 AND data = $4`,
};

export async function replaceReportedText(
  connection: Connection,
  { id, instanceId }: ReportedRequest,
  { place, stored }: ReportedText,
  text: string,
): Promise<void> {
  const storable = storableText(connection, text);
  // Codes are not encrypted.
  const sealed = place === 'code' ? storable : connection.cipher.seal(storable, id);
  await connection.run(REPLACE_REPORTED_TEXT, [id, instanceId, place, stored, sealed]);
}

/** Uses `external_task_pkey`. It replaces the hidden positions of the task's `message` or `details`, if that is still the text $3. */
export const REPLACE_HIDDEN_SPANS: Statement = {
  name: 'replace_hidden_spans',
  text: `
UPDATE external_task
SET policy = policy || jsonb_build_object('hidden', COALESCE(policy -> 'hidden', '{}') || jsonb_build_object($2::text, $4::jsonb))
WHERE id = $1::uuid AND $3::text = CASE $2 WHEN 'message' THEN last_error ELSE last_error_details END`,
};

export async function replaceHiddenSpans(
  connection: Connection,
  { requestId, place, stored }: ReportedText,
  spans: HiddenError['message'],
): Promise<void> {
  await connection.run(REPLACE_HIDDEN_SPANS, [requestId, place, stored, JSON.stringify(spans)]);
}
