/** Messages that a broker has handed over, and for which the engine had no room. See docs/reference/transports.md. */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { ChannelName, InboundDelivery } from '../../ports/transport.ts';
import type { Statement } from '../driver/database.ts';
import {
  returningFirst,
  returningIds,
  returningNothing,
  returningOne,
  returningRows,
} from '../driver/returning.ts';
import { opening } from '../encryption/open-rows.ts';
import { notSetAside } from '../triggers/set-aside.ts';

export interface WaitingWrite extends InboundDelivery {
  readonly id: string;
  readonly keys: readonly string[];
  readonly needsPlace: boolean;
}

export const INSERT_WAITING: Statement = {
  name: 'insert_waiting',
  text: `
WITH stored AS (
  INSERT INTO waiting_message (id, tenant, module, channel, order_keys, needs_place, headers, content_type, body)
  SELECT m.id, m.tenant, m.module, m.channel, string_to_array(m.keys, ' '), m.needs_place, m.headers, m.content_type, m.body
  FROM unnest($1::uuid[], $2::text[], $3::text[], $4::text[], $5::text[], $6::boolean[], $7::jsonb[], $8::text[], $9::bytea[])
    WITH ORDINALITY AS m (id, tenant, module, channel, keys, needs_place, headers, content_type, body, number)
  ORDER BY m.number
  RETURNING position, order_keys
)
INSERT INTO waiting_key (key, position)
SELECT unnest(order_keys), position
FROM stored`,
};

export function insertWaiting(runner: StatementRunner, rows: readonly WaitingWrite[]): Promise<unknown> {
  return runner.run(INSERT_WAITING, [
    rows.map((row) => row.id),
    rows.map((row) => row.tenant),
    rows.map((row) => row.module),
    rows.map((row) => row.channel),
    rows.map((row) => row.keys.join(' ')),
    rows.map((row) => row.needsPlace),
    rows.map((row) => runner.cipher.sealJson(JSON.stringify(row.headers), row.tenant)),
    rows.map((row) => row.contentType),
    rows.map((row) => runner.cipher.seal(row.body, row.tenant)),
  ]);
}

export interface WaitingCount extends ChannelName {
  readonly count: number;
  /** The number of waiting messages that need room to start an instance. */
  readonly startCount: number;
  readonly oldestAgeMs: number;
}

/** Uses `waiting_message_channel` and `waiting_message_position_key`. */
export const COUNT_WAITING: Statement = {
  name: 'count_waiting',
  text: `
SELECT tenant, module, channel, count(*)::integer AS count, (count(*) FILTER (WHERE needs_place))::integer AS "startCount",
  (SELECT extract(epoch FROM now() - created_at)::float8 * 1000 FROM waiting_message WHERE position = min(m.position)) AS "oldestAgeMs"
FROM waiting_message AS m
GROUP BY tenant, module, channel`,
};

export const countWaiting = returningRows<WaitingCount>(COUNT_WAITING);

/** Uses `waiting_key_pkey`. */
export const HAS_WAITING_KEY: Statement = {
  name: 'has_waiting_key',
  text: `
SELECT EXISTS (SELECT FROM waiting_key WHERE key = ANY ($1::text[])) AS "isWaiting"`,
};

export const hasWaitingKey = returningOne<{ readonly isWaiting: boolean }, [keys: readonly string[]]>(
  HAS_WAITING_KEY,
);

export interface WaitingHead {
  readonly id: string;
  readonly position: number;
  readonly keys: readonly string[];
  readonly needsPlace: boolean;
  readonly bodyBytes: number;
  /** Whether an earlier waiting message shares an ordering key with this message. */
  readonly isBehind: boolean;
}

/** SQL for the first position of the key `own`. With `=`, the planner could look for it among all keys in `waiting_key_position`. */
const FIRST_POSITION =
  '(SELECT position FROM waiting_key WHERE key = ANY (ARRAY[own]) ORDER BY key, position LIMIT 1)';

const HEAD_COLUMNS = `m.id, m.position, m.order_keys AS keys, m.needs_place AS "needsPlace", length(m.body) AS "bodyBytes",
  EXISTS (SELECT FROM unnest(m.order_keys) AS own WHERE ${FIRST_POSITION} < m.position) AS "isBehind"`;

/**
 * Uses `waiting_message_channel` and `waiting_key_pkey`. It reads on from a place in the index, and then drops the rows of later
 * channels. With `=` on four columns, the planner expects one row, and sorts all that it finds.
 */
export const LIST_WAITING: Statement = {
  name: 'list_waiting',
  text: `
SELECT ${HEAD_COLUMNS}
FROM (
  SELECT id, position, tenant, module, channel, order_keys, needs_place, body
  FROM waiting_message
  WHERE (tenant, module, channel, needs_place, position) > ($1::text, $2::text, $3::text, $4::boolean, $5::bigint)
    AND ${notSetAside('$7', 'id')}
  ORDER BY tenant, module, channel, needs_place, position
  LIMIT $6::integer
) AS m
WHERE m.tenant = $1::text AND m.module = $2::text AND m.channel = $3::text AND m.needs_place = $4::boolean
ORDER BY m.position`,
};

export const listWaiting = returningRows<
  WaitingHead,
  [
    channel: ChannelName,
    needsPlace: boolean,
    afterPosition: number,
    maxCount: number,
    exceptIds: readonly string[],
  ]
>(LIST_WAITING, { bind: ({ tenant, module, channel }, ...rest) => [tenant, module, channel, ...rest] });

/** Uses `waiting_key_pkey` and `waiting_message_position_key`. */
export const FIRST_WAITING_OF_KEYS: Statement = {
  name: 'first_waiting_of_keys',
  text: `
SELECT ${HEAD_COLUMNS}
FROM waiting_message AS m
WHERE m.position = ANY (ARRAY(SELECT ${FIRST_POSITION} FROM unnest($1::text[]) AS own))
  AND m.needs_place IS NOT TRUE
ORDER BY m.position`,
};

/** Returns the oldest waiting message of each key, except messages that need room to start an instance. */
export const firstWaitingOfKeys = returningRows<WaitingHead, [keys: readonly string[]]>(
  FIRST_WAITING_OF_KEYS,
);

/** Uses the primary key. */
export const READ_WAITING: Statement = {
  name: 'read_waiting',
  text: `
SELECT tenant, module, channel, headers, content_type AS "contentType", body
FROM waiting_message
WHERE id = $1::uuid`,
};

export const readWaiting = returningFirst<InboundDelivery, [id: string]>(READ_WAITING, {
  open: opening<InboundDelivery>(({ tenant }) => tenant, ['body'], ['headers']),
});

/** Uses the primary key. */
export const MARK_WAITING: Statement = {
  name: 'mark_waiting',
  text: `
UPDATE waiting_message
SET needs_place = $2::boolean
WHERE id = (SELECT id FROM waiting_message WHERE id = $1::uuid FOR UPDATE SKIP LOCKED)`,
};

export const markWaiting = returningNothing<[id: string, needsPlace: boolean]>(MARK_WAITING);

/** Uses the primary key. Tells a row that is locked elsewhere from one that has gone. */
export const WAITING_EXIST: Statement = {
  name: 'waiting_exist',
  text: `
SELECT id
FROM waiting_message
WHERE id = ANY ($1::uuid[])`,
};

export const waitingExist = returningIds<[ids: readonly string[]]>(WAITING_EXIST);

/** Uses the primary key. */
export const LOCK_WAITING: Statement = {
  name: 'lock_waiting',
  text: `${WAITING_EXIST.text}\nFOR UPDATE SKIP LOCKED`,
};

export const lockWaiting = returningIds<[ids: readonly string[]]>(LOCK_WAITING);

/** Uses the primary key. */
export const DELETE_WAITING: Statement = {
  name: 'delete_waiting',
  text: `
DELETE FROM waiting_message
WHERE id = ANY ($1::uuid[])`,
};

export const deleteWaiting = returningNothing<[ids: readonly string[]]>(DELETE_WAITING);
