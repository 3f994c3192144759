/**
 * The rows of signal deliveries and start timers. They are locked before the turn is applied, and deleted or updated in
 * its commit.
 *
 * S1 A delivery is deleted when its turn is applied or refused permanently: the instance no longer waits for the signal,
 *    or the start is impossible. The delivery of a failed instance is held instead.
 * S2 A start timer advances to its next due time when it fires, or when its start is refused permanently.
 * S3 A row whose turn may succeed later is unchanged.
 * S4 A start that is refused permanently becomes a dead letter, because there is no caller to tell. A time that
 *    `overlap: skip` leaves out does not. The row stays until a turn comes that has found room for the letter.
 */
import type { EngineError } from '../../../base/engine-error.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import { isHaltRefusal } from '../../core/halt.ts';
import { startScheduleOf } from '../../deployments/start-points.ts';
import { timesAfter } from '../../deployments/timers/start-timer-times.ts';
import { isStillRunning } from '../../deployments/timers/timer-starts.ts';
import type { DeadLetterWrite } from '../../store/dead-letters.ts';
import type { ArmedStartTimer, StartTimerKey, StartTimerRow } from '../../store/triggers/start-timers.ts';
import { isPermanentRefusal, startLetter } from '../../turns/dead-letter.ts';
import type { Settlement, SignalSettlement, StartTimerSettlement } from '../../turns/turn.ts';

export type TriggerSettlement = SignalSettlement | StartTimerSettlement;

export interface LockedTriggers {
  /** The keys are made by `triggerText`. */
  readonly signals: ReadonlyMap<string, unknown>;
  readonly startTimers: ReadonlyMap<string, ArmedStartTimer>;
}

export function isTrigger(settles: Settlement): settles is TriggerSettlement {
  return settles.kind === 'signal' || settles.kind === 'startTimer';
}

/** Returns a key that is unique among all kinds of rows that turns settle. */
export function triggerText(settles: TriggerSettlement): string {
  return settles.kind === 'signal' ? signalText(settles.id) : startTimerText(settles);
}

export function signalText(id: number): string {
  return `signal ${String(id)}`;
}

export function startTimerText({ deploymentId, processId, startEventId, trigger }: StartTimerKey): string {
  return JSON.stringify([deploymentId, processId, startEventId, trigger]);
}

export function holdsTrigger(settles: TriggerSettlement, locked: LockedTriggers): boolean {
  const text = triggerText(settles);
  if (settles.kind === 'signal') return locked.signals.has(text);
  // Another replica may have fired the time that was read, and the next one may be due already.
  const row = locked.startTimers.get(text);
  return row?.dueAtMs === settles.dueAtMs && row.begunAtMs === settles.begunAtMs;
}

/** The rows that the commit settles. */
export interface SettledTriggers {
  readonly deliveredIds: readonly number[];
  readonly heldIds: readonly number[];
  readonly endedTimers: readonly StartTimerKey[];
  readonly movedTimers: readonly StartTimerRow[];
  readonly letters: readonly DeadLetterWrite[];
}

export class TriggerOutcomes implements SettledTriggers {
  readonly deliveredIds: number[] = [];
  readonly heldIds: number[] = [];
  readonly endedTimers: StartTimerKey[] = [];
  readonly movedTimers: StartTimerRow[] = [];
  readonly letters: DeadLetterWrite[] = [];
  readonly #locked: LockedTriggers;
  readonly #nowMs: number;
  readonly #models: ReadonlyMap<string, PackageModel>;

  /** @param models the models by deployment id, including those of the start timers */
  constructor(locked: LockedTriggers, nowMs: number, models: ReadonlyMap<string, PackageModel>) {
    this.#models = models;
    this.#locked = locked;
    this.#nowMs = nowMs;
  }

  settle(settles: TriggerSettlement): void {
    if (settles.kind === 'signal') {
      this.deliveredIds.push(settles.id);
      return;
    }
    const row = this.#locked.startTimers.get(triggerText(settles));
    if (row === undefined) return;
    const model = this.#models.get(row.deploymentId);
    const next = timesAfter(row, this.#nowMs, model === undefined ? null : startScheduleOf(model, row));
    if (next === null) this.endedTimers.push(row);
    else this.movedTimers.push({ ...row, ...next });
  }

  refuse(settles: TriggerSettlement, error: EngineError): void {
    if (settles.kind === 'signal' && isHaltRefusal(error)) {
      this.heldIds.push(settles.id);
    } else if (isPermanentRefusal(error)) {
      const letter = isStillRunning(error) ? null : startLetter(settles, error);
      if (letter !== null && settles.mayGiveUp !== true) return;
      this.settle(settles);
      if (letter !== null) this.letters.push(letter);
    }
  }
}
