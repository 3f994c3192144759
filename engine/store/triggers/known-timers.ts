/** Stores what a module knows of the start timers that it has had. `deployments/timers/kept-timers.ts` has the rules. */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { returningNothing, returningRows } from '../driver/returning.ts';
import type { StartTimerKey, StartTimerTimes } from './start-timers.ts';

type TimerPlace = Omit<StartTimerKey, 'deploymentId'>;

export interface KnownTimer extends TimerPlace {
  /** The timer's date, duration or cycle, in a form that is equal for equal times. */
  readonly time: string;
  readonly begunAtMs: number;
  /** The timer's first time, or null if it has none. */
  readonly firstAtMs: number | null;
  /** The deployment that holds this entry has the timer. */
  readonly isOwn: boolean;
  /** The times that were left when the timer was last disarmed. */
  readonly pending: StartTimerTimes | null;
}

export interface EarlierTimer extends KnownTimer {
  /** The timer was disarmed by this very activation. */
  readonly isHandedOver: boolean;
}

/** Selects the deployments of the module of `$1`, and those of `$2`, which it supersedes. Scans the table, which is small. */
const PREDECESSORS = `deployment AS d
JOIN deployment AS wanted ON wanted.tenant = d.tenant AND (wanted.module = d.module OR d.id = ANY ($2::text[]))
WHERE wanted.id = $1::text`;

export const READ_KNOWN_TIMERS = {
  name: 'read_known_timers',
  text: `
SELECT d.known_timers AS known, d.stopped_timers AS stopped, (d.drained_at = now()) IS TRUE AS "isReplaced"
FROM ${PREDECESSORS} AND d.known_timers <> '[]'
ORDER BY d.id = wanted.id, d.deployed_at DESC`,
};

interface Holder {
  readonly known: readonly KnownTimer[];
  readonly stopped: readonly (TimerPlace & { readonly times: StartTimerTimes })[] | null;
  readonly isReplaced: boolean;
}

/** Returns the most recent timers first. The transaction must have locked the module, and disarmed it. */
export async function readEarlierTimers(
  runner: StatementRunner,
  deploymentId: string,
  supersededIds: readonly string[],
): Promise<readonly EarlierTimer[]> {
  const holders = await runner.run<Holder>(READ_KNOWN_TIMERS, [deploymentId, supersededIds]);
  return holders.flatMap(({ known, stopped, isReplaced }) => {
    const rows = new Map(stopped?.map((row) => [placeOf(row), row.times]));
    return known.map((timer) => ({
      ...timer,
      pending: (timer.isOwn ? rows.get(placeOf(timer)) : null) ?? timer.pending,
      isHandedOver: timer.isOwn && isReplaced,
    }));
  });
}

export function placeOf({ processId, startEventId, trigger }: TimerPlace): string {
  return `${processId} ${startEventId} ${trigger}`;
}

export const MOVE_KNOWN_TIMERS = {
  name: 'move_known_timers',
  text: `
UPDATE deployment
SET known_timers = CASE WHEN id = $1::text THEN $3::jsonb ELSE '[]' END, stopped_timers = NULL
WHERE id IN (SELECT d.id FROM ${PREDECESSORS} AND (d.id = wanted.id OR d.known_timers <> '[]'))`,
};

/** Gives the list to the deployment that becomes active, and takes it from its predecessors. */
export const moveKnownTimers = returningNothing<
  [deploymentId: string, supersededIds: readonly string[], timers: readonly KnownTimer[]]
>(MOVE_KNOWN_TIMERS, { bind: (id, supersededIds, timers) => [id, supersededIds, JSON.stringify(timers)] });

/** Scans the table, which has only one row for each deployment. */
export const LIST_UNNOTED_TIMERS = {
  name: 'list_unnoted_timers',
  text: `
SELECT id, (extract(epoch FROM deployed_at) * 1000)::double precision AS "deployedAtMs",
  (extract(epoch FROM drained_at) * 1000)::double precision AS "drainedAtMs"
FROM deployment
WHERE known_timers IS NULL AND (id = ANY ($3::text[]) OR id = (
  SELECT id FROM deployment WHERE tenant = $1::text AND module = $2::text ORDER BY state = 'active' DESC, deployed_at DESC LIMIT 1
))`,
};

/** Lists those of the given deployments, and the module's latest one, that an earlier release has stored without a list of timers. */
export const listUnnotedTimers = returningRows<
  { readonly id: string; readonly deployedAtMs: number; readonly drainedAtMs: number | null },
  [tenant: string, module: string, ids: readonly string[]]
>(LIST_UNNOTED_TIMERS);

/** Uses the primary key. */
export const NOTE_KNOWN_TIMERS = {
  name: 'note_known_timers',
  text: `
UPDATE deployment
SET known_timers = $2::jsonb
WHERE id = $1::text AND known_timers IS NULL`,
};

export const noteKnownTimers = returningNothing<[deploymentId: string, timers: readonly KnownTimer[]]>(
  NOTE_KNOWN_TIMERS,
  { bind: (id, timers) => [id, JSON.stringify(timers)] },
);
