/**
 * A batch's writes for signals and start timers: new waits, throws, and the rows that its turns have handled.
 *
 * - Waits are written before throws, so a wait that begins in this commit gets the signal. The turns of one commit are
 *   concurrent, so either order of two instances is correct.
 * - A throw creates no delivery for the throwing instance, because the core has already given it the signal.
 */
import { asNoticeId, derivedId, isNoticeId, markedLike, newId, timeOfId } from '../../../base/new-id.ts';
import { encodeValue } from '../../../definitions/data/values/value-codec.ts';
import { isHalted } from '../../core/halt.ts';
import type { Snapshot } from '../../core/state/snapshot.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import {
  deleteSignalDeliveries,
  deleteSignalWaits,
  dropHeldSignalDeliveries,
  holdSignalDeliveries,
  insertSignalWaits,
  releaseSignalDeliveries,
  throwSignals,
  type SignalWait,
  type ThrownSignal,
} from '../../store/triggers/signals.ts';
import { deleteStartTimers, moveStartTimers } from '../../store/triggers/start-timers.ts';
import type { InstanceWork } from '../../turns/instance-work.ts';
import type { SettledTriggers } from '../read/trigger-settlements.ts';

export interface TriggerWrites {
  readonly writes: readonly Promise<unknown>[];
  /** Resolves to true if the writes have made signal deliveries due. */
  readonly hasSignals: Promise<boolean>;
}

const NO_SIGNALS = Promise.resolve(false);

/** Writes the triggers of the changed instances. It sends its statements in order, without waiting for answers. */
export function writeTriggers(
  runner: StatementRunner,
  works: readonly InstanceWork[],
  settled: SettledTriggers,
): TriggerWrites {
  const { begun, ended } = waitChanges(works);
  const throwers = works.filter((work) => work.signals.length > 0);
  const repaired = works.filter(wasHalted);
  const repairedIds = repaired.filter((work) => !work.hasEnded).map(({ origin }) => origin.id);
  const endedIds = repaired.filter((work) => work.hasEnded).map(({ origin }) => origin.id);
  const { deliveredIds, heldIds, endedTimers, movedTimers } = settled;
  const writes: Promise<unknown>[] = [];
  const counted = (rows: readonly unknown[], write: () => Promise<number>, what: string): void => {
    if (rows.length > 0) writes.push(expectCount(write(), rows.length, what));
  };
  if (begun.length > 0) writes.push(insertSignalWaits(runner, begun));
  counted(ended, () => deleteSignalWaits(runner, ended), 'waits for signals');
  counted(deliveredIds, () => deleteSignalDeliveries(runner, deliveredIds), 'signals on their way');
  counted(heldIds, () => holdSignalDeliveries(runner, heldIds), 'signals to hold');
  counted(endedTimers, () => deleteStartTimers(runner, endedTimers), 'start timers');
  counted(movedTimers, () => moveStartTimers(runner, movedTimers), 'start timers to move');
  if (endedIds.length > 0) writes.push(dropHeldSignalDeliveries(runner, endedIds));
  const due: Promise<number>[] = [];
  if (throwers.length > 0) {
    due.push(
      throwSignals(runner, throwers.flatMap(thrownBy)).then(({ instances, starts }) => instances + starts),
    );
  }
  if (repairedIds.length > 0) due.push(releaseSignalDeliveries(runner, repairedIds));
  if (due.length === 0) return { writes, hasSignals: NO_SIGNALS };
  const hasSignals = Promise.all(due).then((counts) => counts.some((count) => count > 0));
  // The caller awaits the writes, and gets the failure from there.
  hasSignals.catch(() => undefined);
  return { writes: [...writes, ...due], hasSignals };
}

/** The rows or their instances are locked, so any other count is a bug in the engine. */
async function expectCount(changed: Promise<number>, count: number, what: string): Promise<void> {
  const found = await changed;
  if (found !== count) throw new Error(`${String(found)} of ${String(count)} ${what} were there`);
}

function waitChanges(works: readonly InstanceWork[]): {
  readonly begun: readonly SignalWait[];
  readonly ended: readonly SignalWait[];
} {
  const begun: SignalWait[] = [];
  const ended: SignalWait[] = [];
  for (const { origin, readSnapshot, snapshot } of works) {
    if (!waitsForSignal(readSnapshot) && !waitsForSignal(snapshot)) continue;
    const before = signalNames(readSnapshot);
    const after = signalNames(snapshot);
    const wait = (name: string): SignalWait => ({ tenant: origin.tenant, name, instanceId: origin.id });
    for (const name of after) if (!before.has(name)) begun.push(wait(name));
    for (const name of before) if (!after.has(name)) ended.push(wait(name));
  }
  return { begun, ended };
}

function waitsForSignal(snapshot: Snapshot | null): boolean {
  return snapshot?.waits.some((wait) => wait.kind === 'signal') === true;
}

/** The waits for signals of a snapshot are never in its parts. */
function signalNames(snapshot: Snapshot | null): ReadonlySet<string> {
  const waits = snapshot?.waits ?? [];
  return new Set(waits.flatMap((wait) => (wait.kind === 'signal' ? [wait.name] : [])));
}

function thrownBy({ origin, signals, snapshot }: InstanceWork): ThrownSignal[] {
  return signals.map(({ name, payload, secrets, place }) => ({
    tenant: origin.tenant,
    name,
    payload: encodeValue(payload),
    secrets,
    throwerId: origin.id,
    causeId: causeIdOf(origin.id, place),
    trace: snapshot?.trace,
  }));
}

/** A throw needs an id if its instance has stable keys, or must pass on the mark of a notice. */
function causeIdOf(throwerId: string, place: string | undefined): string | undefined {
  if (place !== undefined) return markedLike(throwerId, derivedId(timeOfId(throwerId), [throwerId, place]));
  return isNoticeId(throwerId) ? asNoticeId(newId()) : undefined;
}

function wasHalted({ readSnapshot, snapshot }: InstanceWork): boolean {
  return isHalted(readSnapshot) && !isHalted(snapshot);
}
