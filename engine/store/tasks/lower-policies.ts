/** Brings the policies of stored tasks under the operator's ceilings. Each task carries the policy that it was parked with. */
import { setTimeout as delay } from 'node:timers/promises';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Statement } from '../driver/database.ts';

export interface PolicyCeilings {
  readonly maxLockDurationMs: number;
  readonly maxRetries: number;
  readonly maxRetryTimeoutMs: number;
}

/** One statement changes at most this many rows, so that it does not delay fetches for long. The number is a guess. */
const CHUNK_ROWS = 2_000;
/** A row that is still locked after this many tries, 50 ms apart, is skipped. A commit holds a row for only milliseconds. */
const MAX_TRIES = 40;

const lowered = (key: string, ceiling: string): string =>
  `CASE WHEN (t.policy ->> '${key}')::double precision > ${ceiling} THEN jsonb_build_object('${key}', ${ceiling}) ELSE '{}' END`;

/** Uses the primary key. Skips locked rows: a turn locks tasks in its own order, and waiting could deadlock with it. */
const lowering = (table: string, maxRetries = '$5::integer'): string => `
WITH due AS (
  SELECT id
  FROM ${table}
  WHERE id > $1::uuid
    AND deployment_id = ANY ($2::text[])
    AND ((policy ->> 'lockDurationMs')::double precision > $3::double precision
      OR (policy ->> 'retryTimeoutMs')::double precision > $4::double precision
      OR retries > ${maxRetries})
  ORDER BY id
  LIMIT ${CHUNK_ROWS}
),
changed AS (
  UPDATE ${table} AS t
  SET retries = LEAST(t.retries, ${maxRetries}),
    policy = t.policy || ${lowered('lockDurationMs', '$3::double precision')}
      || ${lowered('retryTimeoutMs', '$4::double precision')}
  WHERE t.id = ANY (ARRAY(SELECT id FROM ${table} WHERE id = ANY (ARRAY(SELECT id FROM due)) FOR UPDATE SKIP LOCKED))
  RETURNING t.id
)
SELECT (SELECT id FROM due ORDER BY id DESC LIMIT 1) AS "lastId", (SELECT count(*) FROM due) AS "dueCount",
  (SELECT count(*) FROM changed) AS "changedCount"`;

export const LOWER_OUTBOX_POLICIES: Statement = {
  name: 'lower_outbox_policies',
  text: lowering('outbox', '$5::integer + free_attempts'),
};
export const LOWER_TASK_POLICIES: Statement = {
  name: 'lower_task_policies',
  text: lowering('external_task'),
};

interface Chunk {
  readonly lastId: string | null;
  readonly dueCount: number;
  readonly changedCount: number;
}

/** Returns the number of rows changed. Locks that are held and retry times that are set stay as they are. */
export async function lowerPolicies(
  runner: StatementRunner,
  deploymentIds: readonly string[],
  { maxLockDurationMs, maxRetryTimeoutMs, maxRetries }: PolicyCeilings,
): Promise<number> {
  let count = 0;
  // The outbox is updated first, because its rows may become tasks meanwhile.
  for (const statement of [LOWER_OUTBOX_POLICIES, LOWER_TASK_POLICIES]) {
    let afterId: string | null = '00000000-0000-0000-0000-000000000000';
    for (let tries = 1; afterId !== null; tries += 1) {
      const values: unknown[] = [afterId, deploymentIds, maxLockDurationMs, maxRetryTimeoutMs, maxRetries];
      const [chunk] = await runner.run<Chunk>(statement, values);
      count += chunk?.changedCount ?? 0;
      if (chunk !== undefined && chunk.changedCount < chunk.dueCount && tries < MAX_TRIES) {
        await delay(50);
        continue;
      }
      afterId = chunk?.lastId ?? null;
      tries = 0;
    }
  }
  return count;
}
