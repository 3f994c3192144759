/** Holds the interrupted calls during a step, and derives the effects on their timers, requests and incidents from what changed. */
import { LargeValueMemo } from '../../../definitions/data/values/large-value-memo.ts';
import type { Context } from '../../../definitions/data/values/value.ts';
import type { Effect } from './effect.ts';
import { hasIncident, lacksOutcome, type InterruptedCall } from './interrupted-call.ts';
import { heldRecords } from './long-lists.ts';
import type { CompensationRecord, Snapshot } from './snapshot.ts';

export class InterruptedCallBook {
  /** Each interrupted call by id, as it was when the turn began or first added it. */
  readonly #first: Map<number, InterruptedCall>;
  readonly #calls: Map<number, InterruptedCall>;
  readonly #firstNewId: number;
  /** The calls that had an incident when the turn began. */
  readonly #incidentIds: ReadonlySet<number>;
  readonly #undoneIds = new Set<number>();
  readonly #loadedPartIds: ReadonlySet<number>;

  constructor({ interruptedCalls = [], nextSequence, parts = [] }: Snapshot) {
    this.#loadedPartIds = new Set(parts.map(({ id }) => id));
    this.#first = new Map(interruptedCalls.map((call) => [call.id, call]));
    this.#calls = new Map(this.#first);
    this.#firstNewId = nextSequence;
    this.#incidentIds = new Set(interruptedCalls.filter(hasIncident).map(({ id }) => id));
  }

  get all(): readonly InterruptedCall[] {
    return [...this.#calls.values()];
  }

  of({ interruptedCallId }: CompensationRecord): InterruptedCall | undefined {
    return interruptedCallId === undefined ? undefined : this.#calls.get(interruptedCallId);
  }

  /** Whether the call belongs to a part that the turn was not given. */
  isAbsent({ partId }: InterruptedCall): boolean {
    return partId !== undefined && !this.#loadedPartIds.has(partId);
  }

  /** Lists the calls of the records, at any depth. */
  within(records: readonly CompensationRecord[]): readonly InterruptedCall[] {
    return records.flatMap(callIdsIn).flatMap((id) => this.#calls.get(id) ?? []);
  }

  set(call: InterruptedCall): void {
    if (!this.#first.has(call.id)) this.#first.set(call.id, call);
    this.#calls.set(call.id, call);
  }

  /** Notes that the handler of the record starts. Returns the late result that it sees, if the record has an interrupted call. */
  undo(record: CompensationRecord): Context | undefined {
    const call = this.of(record);
    if (call !== undefined) this.#undoneIds.add(call.id);
    return call?.variables;
  }

  /** Adds to the snapshot the interrupted calls that can still be compensated, and to `effects` all changes outside it. */
  finish(snapshot: Snapshot, effects: Effect[]): Snapshot {
    const places = placesOfCalls(snapshot);
    for (const first of this.#first.values()) {
      if (this.isAbsent(first)) continue;
      const partId = places.get(first.id);
      effects.push(...this.#incidentEffects(first, partId !== undefined));
      if (partId === undefined) this.#calls.delete(first.id);
      else this.#calls.set(first.id, storedCall(this.#calls.get(first.id) ?? first, partId));
      effects.push(...this.#effectsSince(first));
    }
    return this.#calls.size === 0 ? snapshot : { interruptedCalls: this.all, ...snapshot };
  }

  *#incidentEffects(first: InterruptedCall, isKept: boolean): Iterable<Effect> {
    const call = this.#calls.get(first.id) ?? first;
    const { id, state, elementId, idempotencyKey } = call;
    const hasResult = state === 'succeeded' || (call.hasDoubtfulResult === true && lacksOutcome(call));
    if (!isKept && hasResult && !this.#undoneIds.has(id)) {
      yield {
        kind: 'history',
        event: 'notUndone',
        elementId,
        detail: { interruptedCallId: id, idempotencyKey },
      };
      yield { kind: 'callIncident', call, isOpen: true };
      return;
    }
    const isOpen = isKept && hasIncident(call);
    // A result that came after its lock had ended has raised an incident of which the snapshot knows nothing.
    const isDecided = first.state === 'unknown' && !lacksOutcome(call);
    // The end of the wait closes or replaces the incident of an overdue report, also if the call was stored with its wait ended.
    const wasOverdue = call.overdue === 'reported' && state !== 'awaited';
    if (isDecided || wasOverdue || isOpen !== this.#incidentIds.has(id))
      yield { kind: 'callIncident', call, isOpen };
  }

  *#effectsSince({ id, idempotencyKey, elementId, timer: first }: InterruptedCall): Iterable<Effect> {
    if (first === null) return;
    const { timer = null, partId = null } = this.#calls.get(id) ?? {};
    if (first.id < this.#firstNewId && first.id !== timer?.id)
      yield { kind: 'timerCleared', waitId: first.id };
    if (timer === null) {
      yield { kind: 'callWithdrawn', idempotencyKey, elementId };
    } else if (timer.id >= this.#firstNewId) {
      yield { kind: 'callInterrupted', idempotencyKey, waitId: id };
      yield { kind: 'timerSet', waitId: timer.id, elementId, dueAtMs: timer.dueAtMs, partId };
    }
  }
}

/** Maps each call to which a record refers to the part of that record, or to null for the snapshot itself. */
function placesOfCalls(snapshot: Snapshot): ReadonlyMap<number, number | null> {
  const places = new Map<number, number | null>();
  for (const id of heldRecords(snapshot).flatMap(callIdsIn)) places.set(id, null);
  for (const part of snapshot.parts ?? [])
    for (const id of heldRecords(part).flatMap(callIdsIn)) places.set(id, part.id);
  return places;
}

function storedCall(call: InterruptedCall, partId: number | null): InterruptedCall {
  const overdue = call.state === 'awaited' ? call.overdue : undefined;
  if (overdue === call.overdue && partId === (call.partId ?? null)) return call;
  const { overdue: _overdue, partId: _partId, ...rest } = call;
  return { ...(overdue && { overdue }), ...(partId !== null && { partId }), ...rest };
}

const knownCallIds = new LargeValueMemo<readonly number[]>();

export function callIdsIn({ interruptedCallId, records = [] }: CompensationRecord): readonly number[] {
  if (interruptedCallId !== undefined) return [interruptedCallId];
  const ids = knownCallIds.get(records) ?? records.flatMap(callIdsIn);
  knownCallIds.offer(records, ids);
  return ids;
}
