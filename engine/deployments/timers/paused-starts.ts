/** Pauses and resumes the timer starts of a process, and decides whether one may run for a given time (`given-times.ts`). */
import { EngineError } from '../../../base/engine-error.ts';
import { startPointsOf } from '../../../definitions/model/model.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import type { TimerDefinition } from '../../../definitions/model/time/timer-definition.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { LOCK_MODULE } from '../../store/deployments.ts';
import type { Database } from '../../store/driver/database.ts';
import { placeOf } from '../../store/triggers/known-timers.ts';
import { findTimerLetters, wholeMs, type PastTime } from '../../store/triggers/past-times.ts';
import {
  endStartPause,
  pauseStarts,
  readActivation,
  readStartPauses,
  type Activation,
  type Pause,
} from '../../store/triggers/start-pauses.ts';
import {
  insertStartTimers,
  readStartTimers,
  startTimeKey,
  type StartTimerKey,
} from '../../store/triggers/start-timers.ts';
import type { ProcessAddress } from '../start-points.ts';
import {
  admitTime,
  missedTimes,
  type Admission,
  type GivenTime,
  type MissedTimes,
  type Timer,
} from './given-times.ts';
import { firstTimes, startTimeAfter, timesSince } from './start-timer-times.ts';
import { clockRiskOf } from './time-variable.ts';
import type { TimerStart } from './timer-starts.ts';

export interface ResumedStarts {
  readonly wasPaused: boolean;
  readonly nextAt: Date | null;
  readonly missed: MissedTimes | null;
}

export function pauseProcess(database: Database, process: ProcessAddress): Promise<Pause | null> {
  return database.transaction(async (transaction) => {
    await transaction.run(LOCK_MODULE, [process.deploymentId]);
    await pauseStarts(transaction, process);
    return lastPauseOf(transaction, process);
  });
}

/** Arms the timers as if they had fired at each time of the pause. */
export async function resumeProcess(
  database: Database,
  model: PackageModel,
  process: ProcessAddress,
): Promise<ResumedStarts> {
  const { deploymentId, processId } = process;
  const { timers, pause, wasPaused } = await database.transaction(async (transaction) => {
    await transaction.run(LOCK_MODULE, [deploymentId]);
    const timers = timersOf(model, process, await activationOf(transaction, process));
    const ended = await endStartPause(transaction, process);
    const rows = timers.flatMap(({ key, definition, begunAtMs }) => {
      const times = ended && timesSince(definition, begunAtMs, ended.resumedAt.getTime());
      return times === null ? [] : { ...key, ...times, begunAtMs };
    });
    await insertStartTimers(transaction, rows);
    return { timers, pause: await lastPauseOf(transaction, process), wasPaused: ended !== null };
  });
  const next = (await readStartTimers(database, deploymentId)).find((row) => row.processId === processId);
  const missed = await missedTimes(database, timers, pause);
  // A date that had passed at a deployment during the pause would have fired then.
  const pastDates = timers.flatMap(({ pastDateMs, begunAtMs }) =>
    missed !== null && pastDateMs !== null && isWithin(missed, begunAtMs) && !isWithin(missed, pastDateMs)
      ? new Date(pastDateMs)
      : [],
  );
  return {
    wasPaused,
    nextAt: next?.dueAt ?? null,
    missed: missed && { ...missed, times: [...pastDates, ...missed.times] },
  };
}

function isWithin({ from, until }: MissedTimes, atMs: number): boolean {
  return from.getTime() <= atMs && atMs <= until.getTime();
}

/** Also returns which of the event's timers has that time. @throws EngineError SUTRA.SCHEDULE.TIME_* */
export async function admitStartTime(
  database: Database,
  model: PackageModel,
  start: TimerStart,
  given: GivenTime,
): Promise<Admission & { readonly trigger: number }> {
  const { atMs } = given;
  const all = timersOf(model, start, await activationOf(database, start));
  const timer = all
    .filter(({ key }) => key.startEventId === start.elementId)
    .reduce((one, other) =>
      (other.timeAfter(atMs - 1) ?? Infinity) < (one.timeAfter(atMs - 1) ?? Infinity) ? other : one,
    );
  const doubtOf = async ({ timers }: PastTime): Promise<string | null> => {
    if (timer.pastDateMs === atMs)
      return 'that date had passed at its first deployment, and fires without a record';
    const known = all.map(({ keyOf }) => keyOf(atMs).dedupKey);
    if (timers.some((each) => !known.includes(each)))
      return 'a start event of another version has run for that time';
    const [letter] = await findTimerLetters(database, start.tenant, start.module, start.processId, atMs);
    return letter === undefined
      ? null
      : `the dead letter ${letter.id} may stand for that time; replay or discard it`;
  };
  const otherRisk = clockRiskOf(model, start.processId, atMs);
  const admission = await admitTime(database, { ...timer, otherRisk }, given, doubtOf);
  if (otherRisk !== null && !given.acceptsDuplicate && !('earlierId' in admission))
    throw new EngineError('SUTRA.SCHEDULE.TIME_NOT_READ', otherRisk, {
      attributes: { at: new Date(atMs).toISOString() },
    });
  return { ...admission, trigger: timer.key.trigger };
}

interface StartTimer extends Timer {
  readonly key: StartTimerKey;
  readonly definition: TimerDefinition;
  readonly begunAtMs: number;
  /** This is the timer's date, if that had passed when the timer began. */
  readonly pastDateMs: number | null;
}

function timersOf(
  model: PackageModel,
  address: ProcessAddress,
  { activatedAtMs, known }: Activation,
): StartTimer[] {
  const { tenant, module, deploymentId, processId } = address;
  const process = model.processes.get(processId);
  return (process === undefined ? [] : startPointsOf(process)).flatMap(({ nodeId, trigger, event }) => {
    if (event.kind !== 'timer') return [];
    const { timer: definition } = event;
    const key = { deploymentId, processId, startEventId: nodeId, trigger };
    const begunAtMs =
      known?.find((each) => each.isOwn && placeOf(each) === placeOf(key))?.begunAtMs ?? activatedAtMs;
    const firstMs = firstTimes(definition, begunAtMs)?.dueAtMs ?? Infinity;
    return {
      key,
      definition,
      begunAtMs,
      pastDateMs: firstMs <= begunAtMs ? wholeMs(firstMs) : null,
      owner: { tenant, module, kind: 'process', name: processId },
      keyOf: (atMs) => startTimeKey({ tenant, module, ...key }, atMs),
      timeAfter: (afterMs) => startTimeAfter(definition, begunAtMs, afterMs),
    };
  });
}

async function lastPauseOf(runner: StatementRunner, process: ProcessAddress): Promise<Pause | null> {
  const pauses = await readStartPauses(runner, process.tenant, process.module);
  return pauses.find(({ processId }) => processId === process.processId) ?? null;
}

async function activationOf(runner: StatementRunner, process: ProcessAddress): Promise<Activation> {
  const activation = await readActivation(runner, process.deploymentId);
  if (activation !== null) return activation;
  throw new EngineError(
    'SUTRA.TIMER_START.NOT_FOUND',
    `The deployment of ${process.processId} has just been replaced or drained; try again.`,
  );
}
