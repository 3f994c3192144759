/** Finds the work whose result could not reach its tenant's side after a split, and which would so be done twice. */
import type { Connection, Statement } from '../driver/database.ts';
import { returningOne, returningRows } from '../driver/returning.ts';
import { FIRST_ID } from '../queries/list.ts';
import { principalIdOf, workerIdOf } from '../tasks/lock-owner.ts';

/** A message names at most so many workers. */
const MAX_NAMED = 10;

/** Reads the open deliveries through `outbox_due`. */
export const COUNT_DELIVERIES_IN_FLIGHT: Statement = {
  name: 'count_deliveries_in_flight',
  text: `
SELECT count(*)::integer AS count
FROM outbox
WHERE state <> 'poisoned' AND visible_at > now() AND attempts > COALESCE(failed_attempt, 0)`,
};

const countDeliveriesInFlight = returningOne<{ readonly count: number }>(COUNT_DELIVERIES_IN_FLIGHT);

interface Holder {
  readonly lockOwner: string;
  readonly holdsMovingTask: boolean;
  /** The key's grants to work reach both groups of tenants. It is null if the lock names no stored principal. */
  readonly reachesBoth: boolean | null;
}

/** Reads the locks as the outage grace does, and scans the principals. */
export const LIST_LOCK_HOLDERS: Statement = {
  name: 'list_lock_holders',
  text: `
SELECT h.lock_owner AS "lockOwner", h.holds_moving AS "holdsMovingTask", (
    SELECT bool_or(g ->> 'tenant' IS NULL) OR count(DISTINCT g ->> 'tenant' = ANY ($1::text[])) = 2
    FROM principal AS p, jsonb_array_elements(p.grants) AS g
    WHERE p.id::text = right(h.lock_owner, 36) AND g ->> 'role' IN ('worker', 'admin')
  ) AS "reachesBoth"
FROM (
  SELECT t.lock_owner, bool_or(t.tenant = ANY ($1::text[])) AS holds_moving
  FROM locks_ending(now(), 'infinity') AS l
  CROSS JOIN LATERAL (SELECT lock_owner, tenant FROM external_task WHERE id = l.id OFFSET 0) AS t
  GROUP BY t.lock_owner
) AS h
ORDER BY h.lock_owner`,
};

const listLockHolders = returningRows<Holder, [moving: readonly string[]]>(LIST_LOCK_HOLDERS);

export interface OpenWork {
  /** Each sentence names work that must end before the fence, with the remedy. */
  readonly obstacles: readonly string[];
  readonly warnings: readonly string[];
}

export async function findOpenWork(connection: Connection, moving: readonly string[]): Promise<OpenWork> {
  const { count } = await countDeliveriesInFlight(connection);
  const holders = await listLockHolders(connection, moving);
  const functions = holders.filter(isReplica);
  const workers = holders.filter((holder) => !isReplica(holder));
  const shared = workers.filter(({ reachesBoth, lockOwner }) => reachesBoth ?? isAdminKey(lockOwner));
  const unknown = workers.filter(
    ({ reachesBoth, lockOwner, holdsMovingTask }) =>
      holdsMovingTask && reachesBoth === null && !isAdminKey(lockOwner),
  );
  const obstacles = [
    count > 0 &&
      `outgoing messages still wait for their responses (${count}): give --max-wait more time, or try again later`,
    functions.some(({ holdsMovingTask }) => holdsMovingTask) &&
      'registered functions of moving tenants are running, and can report only to their own replica: stop those replicas first',
    shared.length > 0 &&
      `workers with a key for both groups hold tasks, and can report to one side only (${namesOf(shared)}): ` +
        'run each once for each group, with a key for that group alone, or stop it first',
  ];
  const warning =
    `No key shows which tenants these workers serve, and they hold tasks of moving tenants: ${namesOf(unknown)}. ` +
    'If their reports do not reach the new side, those tasks are done again there.';
  return {
    obstacles: obstacles.filter((obstacle) => obstacle !== false),
    warnings: unknown.length > 0 ? [warning] : [],
  };
}

/** A replica holds the tasks of its registered functions under this name. */
function isReplica({ lockOwner }: Holder): boolean {
  return principalIdOf(lockOwner) === null && /^registered-[0-9a-f-]{36}$/.test(lockOwner);
}

/** The principal of `sutra.admin.api-key` is not stored. It has the nil id, and all tenants. */
function isAdminKey(lockOwner: string): boolean {
  return principalIdOf(lockOwner) === FIRST_ID;
}

function namesOf(holders: readonly Holder[]): string {
  const names = holders.slice(0, MAX_NAMED).map(({ lockOwner }) => JSON.stringify(workerIdOf(lockOwner)));
  return `${names.join(', ')}${holders.length > MAX_NAMED ? ` and ${holders.length - MAX_NAMED} more` : ''}`;
}
