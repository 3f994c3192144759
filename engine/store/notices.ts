/**
 * Stores the incidents whose notices have yet to be sent, and how many notices each module has sent in its current minute.
 *
 * N1 An incident is queued by the statement that raises it (`raised-incidents.ts`), and stays queued whatever becomes of it.
 * N2 It leaves the queue in the transaction that stores its notice, under the lock of its module's row of `notice_sender`.
 */
import type { RaisedIncident } from '../ports/work-event.ts';
import type { Statement } from './driver/database.ts';
import { returningFirst, returningNothing, returningOne, returningRows } from './driver/returning.ts';
import type { NextTimer } from './triggers/timers.ts';

/** A module sends at most this many notices in a minute. It is a guess at what people will read in a chat. */
export const NOTICES_PER_MINUTE = 10;

export interface NoticeSender {
  readonly tenant: string;
  readonly module: string;
}

/** Uses the primary keys. Run it when the deployment $1 has been activated. */
export const FOLLOW_ACTIVATION: Statement = {
  name: 'follow_activation',
  text: `
WITH activated AS (
  SELECT id, tenant, module, sends_notices FROM deployment WHERE id = $1::text
), stopped AS (
  UPDATE notice_sender
  SET is_on = false
  WHERE (tenant, module) = (SELECT tenant, module FROM activated WHERE NOT sends_notices)
)
INSERT INTO notice_sender (tenant, module, deployment_id, is_on)
SELECT tenant, module, id, true
FROM activated
WHERE sends_notices
ON CONFLICT (tenant, module) DO UPDATE SET deployment_id = excluded.deployment_id, is_on = true`,
};

export const followActivation = returningNothing<[deploymentId: string]>(FOLLOW_ACTIVATION);

const HAS_QUEUED = `EXISTS (SELECT FROM incident_notice AS n WHERE n.tenant = s.tenant AND n.module = s.module OFFSET 0)`;

/** Tests whether the deployment `d` has yet to send a notice. */
export const HAS_NOTICE = `EXISTS (
    SELECT FROM notice_sender AS s
    WHERE s.tenant = d.tenant AND s.module = d.module AND s.deployment_id = d.id AND ${HAS_QUEUED}
    OFFSET 0)`;

const SENT_COUNT = 'CASE WHEN minute_ends_at > now() THEN sent_count ELSE 0 END';
const HAS_ROOM = `${SENT_COUNT} < ${NOTICES_PER_MINUTE}`;
const IS_WAITING = `${HAS_QUEUED} AND s.tenant NOT IN (SELECT tenant FROM removed_tenant)`;

/** Scans `notice_sender`, which has one row for each module with the key. */
export const DUE_NOTICE_SENDERS: Statement = {
  name: 'due_notice_senders',
  text: `
SELECT tenant, module
FROM notice_sender AS s
WHERE ${HAS_ROOM} AND tenant || '/' || module <> ALL ($2::text[]) AND ${IS_WAITING}
ORDER BY minute_ends_at
LIMIT $1::integer`,
};

export const senderKey = ({ tenant, module }: NoticeSender): string => `${tenant}/${module}`;

export const dueNoticeSenders = returningRows<NoticeSender, [limit: number, exceptKeys: readonly string[]]>(
  DUE_NOTICE_SENDERS,
);

/** Scans `notice_sender`. */
export const NEXT_NOTICE_DUE: Statement = {
  name: 'next_notice_due',
  text: `
SELECT (extract(epoch FROM now()) * 1000)::double precision AS "nowMs", COALESCE(bool_or(${HAS_ROOM}), false) AS "isOneDue",
  (extract(epoch FROM min(minute_ends_at) FILTER (WHERE NOT ${HAS_ROOM})) * 1000)::double precision AS "nextDueAtMs"
FROM notice_sender AS s
WHERE ${IS_WAITING}`,
};

export const nextNoticeDue = returningOne<NextTimer>(NEXT_NOTICE_DUE);

/** Uses the primary key. */
export const LOCK_NOTICE_SENDER: Statement = {
  name: 'lock_notice_sender',
  text: `
SELECT deployment_id AS "deploymentId", ${NOTICES_PER_MINUTE} - ${SENT_COUNT} AS room
FROM notice_sender
WHERE tenant = $1::text AND module = $2::text
FOR UPDATE SKIP LOCKED`,
};

/** Returns null if the row is locked. `room` is the number of notices that the module may still send in this minute. */
export const lockNoticeSender = returningFirst<
  { readonly deploymentId: string; readonly room: number },
  [tenant: string, module: string]
>(LOCK_NOTICE_SENDER);

/** Uses the primary key. */
export const COUNT_SENT_NOTICES: Statement = {
  name: 'count_sent_notices',
  text: `
UPDATE notice_sender
SET sent_count = ${SENT_COUNT} + $3::integer,
  minute_ends_at = CASE WHEN minute_ends_at > now() THEN minute_ends_at ELSE now() + interval '1 minute' END
WHERE tenant = $1::text AND module = $2::text`,
};

export const countSentNotices =
  returningNothing<[tenant: string, module: string, count: number]>(COUNT_SENT_NOTICES);

/** Incidents with the same kind, code, process and element. */
export interface QueuedGroup {
  readonly oldest: RaisedIncident;
  readonly raisedAt: Date;
  readonly count: number;
  /** The number of all incidents that were taken, also in the groups that are not returned. */
  readonly totalCount: number;
}

const MAX_GROUPS = 20;

/** Finds the rows by the primary key, and deletes them by `ctid`. */
export const TAKE_QUEUED_INCIDENTS: Statement = {
  name: 'take_queued_incidents',
  text: `
WITH taken AS (
  DELETE FROM incident_notice
  WHERE ctid = ANY (ARRAY(
    SELECT ctid FROM incident_notice WHERE tenant = $1::text AND module = $2::text ORDER BY id LIMIT $3::integer))
  RETURNING id, incident, raised_at
)
SELECT (array_agg(incident ORDER BY id))[1] AS oldest, min(raised_at) AS "raisedAt", count(*)::integer AS count,
  (sum(count(*)) OVER ())::integer AS "totalCount"
FROM taken
GROUP BY incident -> 'kind', incident -> 'code', incident -> 'processId', incident -> 'elementId'
ORDER BY count(*) DESC, min(raised_at)
LIMIT ${MAX_GROUPS}`,
};

/** Deletes a module's oldest queued incidents, and returns their largest groups, the largest first. */
export const takeQueuedIncidents = returningRows<
  QueuedGroup,
  [tenant: string, module: string, limit: number]
>(TAKE_QUEUED_INCIDENTS);
