/** Holds the interrupted calls during a step, and derives the effects on their timers and requests from what changed. */
import type { Effect } from './effect.ts';
import type { InterruptedCall } from './interrupted-call.ts';
import type { CompensationRecord, Snapshot } from './snapshot.ts';

export class InterruptedCallBook {
  /** Each interrupted call by id, as it was when the turn began or first added it. */
  readonly #first: Map<number, InterruptedCall>;
  readonly #calls: Map<number, InterruptedCall>;
  readonly #firstNewId: number;

  constructor({ interruptedCalls = [], nextSequence }: Snapshot) {
    this.#first = new Map(interruptedCalls.map((call) => [call.id, call]));
    this.#calls = new Map(this.#first);
    this.#firstNewId = nextSequence;
  }

  get all(): readonly InterruptedCall[] {
    return [...this.#calls.values()];
  }

  of({ interruptedCallId }: CompensationRecord): InterruptedCall | undefined {
    return interruptedCallId === undefined ? undefined : this.#calls.get(interruptedCallId);
  }

  set(call: InterruptedCall): void {
    if (!this.#first.has(call.id)) this.#first.set(call.id, call);
    this.#calls.set(call.id, call);
  }

  /** Adds to the snapshot the interrupted calls that can still be compensated, and to `effects` their timer and request changes. */
  finish(snapshot: Snapshot, effects: Effect[]): Snapshot {
    const runs = snapshot.tokens.flatMap(({ compensating }) => compensating?.groups.flat() ?? []);
    const records = [...(snapshot.compensations ?? []), ...runs.map(({ record }) => record)];
    const wantedIds = new Set(records.flatMap(callIdsIn));
    for (const first of this.#first.values()) {
      if (!wantedIds.has(first.id)) this.#calls.delete(first.id);
      effects.push(...this.#effectsSince(first));
    }
    return this.#calls.size === 0 ? snapshot : { interruptedCalls: this.all, ...snapshot };
  }

  *#effectsSince({ id, idempotencyKey, elementId, timer: first }: InterruptedCall): Iterable<Effect> {
    if (first === null) return;
    const timer = this.#calls.get(id)?.timer ?? null;
    if (first.id < this.#firstNewId && first.id !== timer?.id)
      yield { kind: 'timerCleared', waitId: first.id };
    if (timer === null) {
      yield { kind: 'callWithdrawn', idempotencyKey, elementId };
    } else if (timer.id >= this.#firstNewId) {
      yield { kind: 'callInterrupted', idempotencyKey, waitId: id };
      yield { kind: 'timerSet', waitId: timer.id, elementId, dueAtMs: timer.dueAtMs, partId: null };
    }
  }
}

function callIdsIn({ interruptedCallId, records = [] }: CompensationRecord): readonly number[] {
  return interruptedCallId === undefined ? records.flatMap(callIdsIn) : [interruptedCallId];
}
