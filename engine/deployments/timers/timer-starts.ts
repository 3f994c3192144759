/**
 * The timer starts of active deployments, as operators list, run and skip them, and the rule `overlap: skip`.
 *
 * An instance that such a timer starts holds a unique alias until it ends, so no replica and no version can start a second
 * one. Instances from before the rule was deployed lack the alias. They count if nothing else can start their process.
 */
import { EngineError } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { startPointsOf } from '../../../definitions/model/model.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import { TIMER_ALIAS } from '../../core/data/aliases.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Database } from '../../store/driver/database.ts';
import { readTurnTime } from '../../store/instances/inbox.ts';
import { forgetStartTimes } from '../../store/triggers/past-times.ts';
import { readSkippedStarts } from '../../store/triggers/skipped-starts.ts';
import {
  deleteStartTimers,
  findTimerInstances,
  lockStartTimers,
  moveStartTimers,
  readStartTimers,
  type TimerInstance,
} from '../../store/triggers/start-timers.ts';
import { startScheduleOf, type ProcessAddress } from '../start-points.ts';
import { timesAfter } from './start-timer-times.ts';

export interface TimerStart extends ProcessAddress {
  readonly elementId: string;
  readonly trigger: number;
  readonly overlap: 'allow' | 'skip';
  /** The cron expression, or null for any other kind of time. */
  readonly cron: string | null;
  /** Only timers with `overlap: skip` start the process. */
  readonly countsAllInstances: boolean;
}

/** An event that has several timers is listed once. */
export function timerStartsOf({ deploymentId, identity, processes }: PackageModel): readonly TimerStart[] {
  const { tenant, module } = identity;
  return [...processes.values()].flatMap((process) => {
    const points = startPointsOf(process);
    const countsAllInstances =
      process.start.length === 0 &&
      points.every(({ event }) => event.kind === 'timer' && event.skipsOverlap === true);
    const address = { tenant, module, deploymentId, processId: process.id };
    const starts = new Map<string, TimerStart>();
    for (const { nodeId: elementId, trigger, event } of points) {
      if (event.kind !== 'timer' || starts.has(elementId)) continue;
      const cycle = event.timer.kind === 'cycle' ? event.timer.cycle : null;
      const cron = cycle !== null && 'text' in cycle ? cycle.text : null;
      const overlap = event.skipsOverlap === true ? 'skip' : 'allow';
      starts.set(elementId, { elementId, trigger, overlap, cron, countsAllInstances, ...address });
    }
    return [...starts.values()];
  });
}

/** Finds the instances because of which these starts would be skipped now. */
export async function findOverlapping(
  runner: StatementRunner,
  starts: readonly TimerStart[],
): Promise<readonly TimerInstance[]> {
  const skipping = starts.filter(({ overlap }) => overlap === 'skip');
  return skipping.length === 0 ? [] : findTimerInstances(runner, TIMER_ALIAS, skipping);
}

export interface BlockedStart extends TimerStart {
  readonly runningInstanceId: string | null;
  /** That instance has blocked so many times. */
  readonly skippedCount: number;
}

export async function withBlockers(
  runner: StatementRunner,
  starts: readonly TimerStart[],
): Promise<readonly BlockedStart[]> {
  const keyOf = ({ tenant, module, processId }: Omit<TimerInstance, 'instanceId'>): string =>
    `${tenant} ${module} ${processId}`;
  const running = new Map((await findOverlapping(runner, starts)).map((row) => [keyOf(row), row.instanceId]));
  const skips = running.size === 0 ? [] : await readSkippedStarts(runner, [...running.values()]);
  const counts = new Map(skips.map((row) => [`${row.instanceId} ${row.elementId}`, row.skippedCount]));
  return starts.map((start) => {
    const runningInstanceId = start.overlap === 'skip' ? (running.get(keyOf(start)) ?? null) : null;
    const skippedCount = counts.get(`${runningInstanceId ?? ''} ${start.elementId}`) ?? 0;
    return { runningInstanceId, skippedCount, ...start };
  });
}

export interface SkippedTimes {
  /** This is the first time that was left out. Those between it and now are left out too. */
  readonly skippedAt: Date;
  readonly nextAt: Date | null;
}

/** Moves an overdue timer start to its next time, as its firing would. @throws EngineError SUTRA.TIMER_START.NOT_OVERDUE */
export function skipOverdue(
  database: Database,
  model: PackageModel,
  start: TimerStart,
): Promise<SkippedTimes> {
  const { deploymentId, processId, elementId } = start;
  const process = model.processes.get(processId);
  const keys = (process === undefined ? [] : startPointsOf(process))
    .filter(({ nodeId }) => nodeId === elementId)
    .map(({ trigger }) => ({ deploymentId, processId, startEventId: elementId, trigger }));
  return database.transaction(async (transaction) => {
    const overdue = await lockStartTimers(transaction, keys);
    const { nowMs } = await readTurnTime(transaction);
    for (const row of overdue) {
      const next = timesAfter(row, nowMs, startScheduleOf(model, row));
      if (next === null) await deleteStartTimers(transaction, [row]);
      else await moveStartTimers(transaction, [{ ...row, ...next }]);
    }
    const armed = await readStartTimers(transaction, deploymentId);
    const nextAt =
      armed.find((row) => row.processId === processId && row.elementId === elementId)?.dueAt ?? null;
    if (overdue.length === 0) throw notOverdue(processId, nextAt);
    // An operator skips the times that ran after the backup.
    await forgetStartTimes(transaction, start.tenant, start.module, processId, nowMs);
    return { skippedAt: new Date(Math.min(...overdue.map(({ dueAtMs }) => dueAtMs))), nextAt };
  });
}

function notOverdue(processId: string, nextAt: Date | null): EngineError {
  const next = nextAt === null ? 'its last time has passed' : `its next time is ${nextAt.toISOString()}`;
  return new EngineError(
    'SUTRA.TIMER_START.NOT_OVERDUE',
    `The timer start of ${processId} has no overdue time to skip; ${next}.`,
    { attributes: { processId } },
  );
}

export function stillRunning(processId: string, instanceId: string): EngineError {
  return new EngineError(
    'SUTRA.TIMER_START.STILL_RUNNING',
    `The timer start of ${processId} has overlap: skip, and instance ${instanceId} has not ended.`,
    { attributes: { processId, instanceId, retryable: false } },
  );
}

export function isStillRunning(error: EngineError): boolean {
  return error.code === 'SUTRA.TIMER_START.STILL_RUNNING';
}

/** A field that is null matches any start. */
export type TimerStartFilter = Readonly<
  Record<'tenant' | 'module' | 'processId' | 'elementId', string | null>
>;

/** A refusal names this many starts at most. */
const MAX_NAMED = 10;

/** @throws EngineError SUTRA.TIMER_START.NOT_FOUND, SUTRA.TIMER_START.AMBIGUOUS */
export function onlyTimerStart(matching: readonly TimerStart[], processId: string): TimerStart {
  const [first, second] = matching;
  if (first === undefined)
    throw new EngineError(
      'SUTRA.TIMER_START.NOT_FOUND',
      `No active deployment has such a timer start of a process ${quoteText(processId)}.`,
    );
  if (second === undefined) return first;
  const names = matching
    .slice(0, MAX_NAMED)
    .map((each) => `${each.elementId} in ${each.tenant}/${each.module}`);
  throw new EngineError(
    'SUTRA.TIMER_START.AMBIGUOUS',
    `The process ${processId} has ${matching.length} timer starts; name the tenant, module or element of one: ${names.join(', ')}.`,
  );
}
