/**
 * Arms the start timers of a deployment that becomes active, so that an unchanged timer keeps its time and count.
 *
 * K1 A timer is unchanged if its module has had a timer with the same time in the same process. The event's id does not matter.
 * K2 An unchanged timer goes on where the replaced version left it, even if it is overdue or has fired for the last time.
 * K3 While no active version has a cycle, its times are skipped as in a pause. A date or a duration that has not fired still does.
 * K4 A past date or duration does not fire if it was moved, and has fired at its new time.
 * K5 A timer with a calendar gets the holidays of the new version for the times that are still to come.
 */
import { EngineError } from '../../../base/engine-error.ts';
import { startPointsOf } from '../../../definitions/model/model.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import type { TimerDefinition } from '../../../definitions/model/time/timer-definition.ts';
import type { StartTriggers } from '../../store/deployments.ts';
import type { Database } from '../../store/driver/database.ts';
import {
  listUnnotedTimers,
  noteKnownTimers,
  placeOf,
  type EarlierTimer,
  type KnownTimer,
} from '../../store/triggers/known-timers.ts';
import type { ArmedStartTimer, StartTimerKey, StartTimerTimes } from '../../store/triggers/start-timers.ts';
import { firstTimes, timesSince, timeText } from './start-timer-times.ts';

interface ModelTimer {
  readonly place: Omit<StartTimerKey, 'deploymentId'>;
  readonly timer: TimerDefinition;
}

/** @throws EngineError SUTRA.DEPLOYMENT.START_TIMER_INVALID */
export function armTimers(
  model: PackageModel,
  nowMs: number,
  earlier: readonly EarlierTimer[],
): Required<Pick<StartTriggers, 'timers' | 'known'>> {
  const timers: ArmedStartTimer[] = [];
  const known: KnownTimer[] = [];
  const kept = new Set<EarlierTimer>();
  for (const { place, timer } of timersOf(model)) {
    const same = earlier.filter(
      ({ processId, time, begunAtMs }) =>
        processId === place.processId && time === timeOrNull(timer, begunAtMs),
    );
    // Two events of a process may have the same time, and only one of them may have fired yet.
    const former = same.find((each) => each.isHandedOver && placeOf(each) === placeOf(place)) ?? same[0];
    const begunAtMs = former?.begunAtMs ?? nowMs;
    const times =
      former === undefined ? firstTimes(timer, nowMs) : remainingTimes(timer, former, earlier, nowMs);
    if (times !== null) timers.push({ deploymentId: model.deploymentId, ...place, ...times, begunAtMs });
    const firstAtMs = firstTimes(timer, begunAtMs)?.dueAtMs ?? null;
    known.push({
      ...place,
      time: timeText(timer, begunAtMs),
      begunAtMs,
      firstAtMs,
      isOwn: true,
      pending: null,
    });
    for (const each of same) kept.add(each);
  }
  for (const each of earlier) {
    const { isHandedOver: _isHandedOver, ...dormant } = each;
    if (!kept.has(each)) known.push({ ...dormant, isOwn: false });
  }
  return { timers, known };
}

function remainingTimes(
  timer: TimerDefinition,
  former: EarlierTimer,
  earlier: readonly EarlierTimer[],
  nowMs: number,
): StartTimerTimes | null {
  const { pending, begunAtMs, isHandedOver } = former;
  if (timer.calendar !== undefined && pending !== null && pending.dueAtMs > nowMs)
    return timer.kind === 'cycle'
      ? timesSince(timer, begunAtMs, Math.floor(nowMs))
      : firstTimes(timer, begunAtMs);
  if (isHandedOver) return pending;
  const hasFiredInstead = (other: EarlierTimer): boolean =>
    placeOf(other) === placeOf(former) && other.pending === null && (other.firstAtMs ?? 0) > begunAtMs;
  if (pending !== null && pending.dueAtMs > nowMs) return pending;
  if (pending !== null && timer.kind !== 'cycle') return earlier.some(hasFiredInstead) ? null : pending;
  return timesSince(timer, begunAtMs, Math.floor(nowMs));
}

/**
 * Lists the timers of the deployments that an earlier release has stored, before a package replaces them or makes one active again.
 * That release began each timer at the activation.
 */
export async function noteEarlierTimers(
  database: Database,
  modelOf: (deploymentId: string) => Promise<PackageModel | null>,
  { deploymentId, identity: { tenant, module } }: PackageModel,
  supersededIds: readonly string[],
): Promise<void> {
  const unnoted = await listUnnotedTimers(database, tenant, module, [deploymentId, ...supersededIds]);
  for (const { id, deployedAtMs: begunAtMs, drainedAtMs } of unnoted) {
    const model = await modelOf(id);
    if (model === null) continue;
    const known = timersOf(model).flatMap(({ place, timer }) => {
      const time = timeOrNull(timer, begunAtMs);
      if (time === null) return [];
      const pending = drainedAtMs === null ? null : timesSince(timer, begunAtMs, Math.floor(drainedAtMs));
      const firstAtMs = firstTimes(timer, begunAtMs)?.dueAtMs ?? null;
      return { ...place, time, begunAtMs, firstAtMs, isOwn: true, pending };
    });
    await noteKnownTimers(database, id, known);
  }
}

function timersOf({ processes }: PackageModel): readonly ModelTimer[] {
  return [...processes.values()].flatMap((process) =>
    startPointsOf(process).flatMap(({ nodeId: startEventId, trigger, event }) =>
      event.kind === 'timer'
        ? { place: { processId: process.id, startEventId, trigger }, timer: event.timer }
        : [],
    ),
  );
}

/** An expression may give no time for that moment. */
function timeOrNull(timer: TimerDefinition, begunAtMs: number): string | null {
  try {
    return timeText(timer, begunAtMs);
  } catch (error) {
    if (error instanceof EngineError) return null;
    throw error;
  }
}
