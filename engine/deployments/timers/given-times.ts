/**
 * The rules that schedules and timer starts share for a run at a given time, and for the times that a pause has left out.
 *
 * G1 Every run for a time records that time's key in its own commit, so the inbox refuses a second one.
 * G2 A time in the future is refused, because its key could expire before the regular firing.
 * G3 If a missing key does not prove that the time has not run, the caller has to accept the risk.
 */
import { EngineError } from '../../../base/engine-error.ts';
import type { Database } from '../../store/driver/database.ts';
import { findInboxRows, type InboxKey } from '../../store/instances/inbox.ts';
import { readPastTime, type PastTime, type TimeOwner } from '../../store/triggers/past-times.ts';
import type { Pause } from '../../store/triggers/start-pauses.ts';

export interface GivenTime {
  readonly atMs: number;
  readonly acceptsDuplicate: boolean;
  /** The engine is held, so its database may have been restored. */
  readonly isHeld: boolean;
}

export interface Timer {
  readonly owner: TimeOwner;
  readonly keyOf: (atMs: number) => InboxKey;
  /** Returns the timer's first time after `afterMs` in whole milliseconds, or null if it has none. */
  readonly timeAfter: (afterMs: number) => number | null;
  /** Accepting a doubt accepts this risk too, so the refusal names both. */
  readonly otherRisk?: string | null;
}

/** `earlierId` is the instance or run, if the time has run. `isInDoubt` says that the database may hold such a run without a key. */
export type Admission = { readonly earlierId: string } | { readonly isInDoubt: boolean };

/**
 * @param ownDoubt returns a further reason why the time may have run, or null
 * @throws EngineError SUTRA.SCHEDULE.TIME_INVALID, SUTRA.SCHEDULE.TIME_IN_DOUBT
 */
export async function admitTime(
  database: Database,
  timer: Timer,
  { atMs, acceptsDuplicate, isHeld }: GivenTime,
  ownDoubt: (past: PastTime) => Promise<string | null> = () => Promise.resolve(null),
): Promise<Admission> {
  const { owner, otherRisk = null } = timer;
  const at = new Date(atMs).toISOString();
  const refusal = (code: string, message: string): EngineError =>
    new EngineError(code, message, { attributes: { at } });
  // An id that follows from a time begins with it, and has no sign.
  if (atMs < 0)
    throw refusal('SUTRA.SCHEDULE.TIME_INVALID', `${at} is before 1970, so nothing can run for it`);
  // The key is read first. If it is deleted right afterwards, the next read sees the time as forgotten.
  const [earlier] = (await findInboxRows(database, [timer.keyOf(atMs)], [])).rows;
  if (earlier !== undefined) return { earlierId: earlier.instanceId };
  const past = await readPastTime(database, owner, atMs);
  const subject = `the ${owner.kind} ${owner.name}`;
  const nextMs = timer.timeAfter(atMs - 1);
  if (nextMs !== atMs) {
    const next =
      nextMs === null ? 'it has no later one' : `the next one is ${new Date(nextMs).toISOString()}`;
    throw refusal('SUTRA.SCHEDULE.TIME_INVALID', `${at} is not a time of ${subject}; ${next}`);
  }
  if (past.isFuture)
    throw refusal('SUTRA.SCHEDULE.TIME_INVALID', `${at} has not come yet, so ${subject} cannot run for it`);
  const doubt = doubtOf(past) ?? (await ownDoubt(past));
  const reason =
    doubt ??
    (isHeld || past.isBeforeHold
      ? 'it has been held, and a restored database lacks the runs after its backup'
      : null);
  if (reason !== null && !acceptsDuplicate)
    throw refusal(
      'SUTRA.SCHEDULE.TIME_IN_DOUBT',
      `the engine cannot know whether ${subject} has run for ${at}: ${reason}${otherRisk === null ? '' : `. Besides, ${otherRisk}`}`,
    );
  return { isInDoubt: doubt !== null };
}

function doubtOf({ isBeforeRecords, isForgotten }: PastTime): string | null {
  if (isBeforeRecords)
    return 'it knows only the times since an upgrade, before which no release recorded them';
  return isForgotten
    ? 'its records up to that time have expired (sutra.inbox.retention), were erased, or were lost in a restore'
    : null;
}

/** A resume looks at this many missed times of each timer. */
export const MAX_MISSED = 100;

export interface MissedTimes {
  readonly outcome: 'skipped';
  readonly from: Date;
  readonly until: Date;
  /** The earliest times of the pause, without those that have been run by hand. */
  readonly times: readonly Date[];
  readonly hasMore: boolean;
}

/** Lists the times of the last pause. Returns null if there was none, or it has not ended. */
export async function missedTimes(
  database: Database,
  timers: readonly Timer[],
  pause: Pause | null,
): Promise<MissedTimes | null> {
  if (pause === null || pause.resumedAt === null) return null;
  const { pausedAt: from, resumedAt: until } = pause;
  const missed = new Set<number>();
  let hasMore = false;
  for (const { keyOf, timeAfter } of timers) {
    const times: number[] = [];
    let atMs = timeAfter(from.getTime() - 1);
    for (; atMs !== null && atMs <= until.getTime() && times.length < MAX_MISSED; atMs = timeAfter(atMs))
      times.push(atMs);
    hasMore ||= atMs !== null && atMs <= until.getTime();
    const { rows } = await findInboxRows(database, times.map(keyOf), []);
    const done = new Set(rows.map(({ channel }) => channel));
    for (const time of times) if (!done.has(keyOf(time).channel)) missed.add(time);
  }
  const times = [...missed].sort((one, other) => one - other).map((atMs) => new Date(atMs));
  return { outcome: 'skipped', from, until, times, hasMore };
}
