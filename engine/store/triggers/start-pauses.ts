/** The pauses of timer starts. A pause belongs to a process of a module, so it outlasts a version that renames the start event. */
import { returningFirst, returningNothing, returningRows } from '../driver/returning.ts';
import type { KnownTimer } from './known-timers.ts';

type ModuleProcess = Readonly<Record<'tenant' | 'module' | 'processId', string>>;

/** A pause lasts while `resumedAt` is null. It begins at the first time that was overdue, if there was one. */
export interface Pause {
  readonly pausedAt: Date;
  readonly resumedAt: Date | null;
}

const PAUSE = 'paused_at AS "pausedAt", resumed_at AS "resumedAt"';
const IS_PROCESS = 'tenant = $1::text AND module = $2::text AND process_id = $3::text';
const bind = ({ tenant, module, processId }: ModuleProcess): string[] => [tenant, module, processId];

/** Scans `start_timer`, which is small. The deletion waits for a firing in progress. */
export const PAUSE_STARTS = {
  name: 'pause_starts',
  text: `
WITH disarmed AS (
  DELETE FROM start_timer
  WHERE process_id = $3::text
    AND deployment_id IN (SELECT id FROM deployment WHERE tenant = $1::text AND module = $2::text AND state = 'active')
  RETURNING due_at
)
INSERT INTO start_pause AS p (tenant, module, process_id, paused_at)
SELECT $1::text, $2::text, $3::text, date_trunc('milliseconds', LEAST(now(), min(due_at)))
FROM disarmed
ON CONFLICT (tenant, module, process_id) DO UPDATE
SET paused_at = excluded.paused_at, resumed_at = NULL
WHERE p.resumed_at IS NOT NULL`,
};

/** The transaction must have locked the module. */
export const pauseStarts = returningNothing<[ModuleProcess]>(PAUSE_STARTS, { bind });

/** Uses the primary key. */
export const END_START_PAUSE = {
  name: 'end_start_pause',
  text: `
UPDATE start_pause
SET resumed_at = date_trunc('milliseconds', clock_timestamp())
WHERE ${IS_PROCESS} AND resumed_at IS NULL
RETURNING resumed_at AS "resumedAt"`,
};

/** Returns null if the process is not paused. The transaction must have locked the module. */
export const endStartPause = returningFirst<{ readonly resumedAt: Date }, [ModuleProcess]>(END_START_PAUSE, {
  bind,
});

/** Uses the primary key. */
export const READ_START_PAUSES = {
  name: 'read_start_pauses',
  text: `
SELECT process_id AS "processId", ${PAUSE}
FROM start_pause
WHERE tenant = $1::text AND module = $2::text`,
};

/** Reads the last pause of each process of a module. */
export const readStartPauses = returningRows<
  Pause & { readonly processId: string },
  [tenant: string, module: string]
>(READ_START_PAUSES);

/** Uses the primary key. */
export const READ_ACTIVATION = {
  name: 'read_activation',
  text: `
SELECT (extract(epoch FROM deployed_at) * 1000)::double precision AS "activatedAtMs", known_timers AS known
FROM deployment
WHERE id = $1::text AND state = 'active'`,
};

export interface Activation {
  readonly activatedAtMs: number;
  /** If this is null, every timer began at the activation. */
  readonly known: readonly KnownTimer[] | null;
}

/** Returns null if the deployment is not active. */
export const readActivation = returningFirst<Activation, [deploymentId: string]>(READ_ACTIVATION);
