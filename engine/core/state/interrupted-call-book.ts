/** Holds the interrupted calls during a step, and derives the effects on their timers, requests and incidents from what changed. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { LargeValueMemo } from '../../../definitions/data/values/large-value-memo.ts';
import type { Context } from '../../../definitions/data/values/value.ts';
import { processScopeOf } from '../data/scope-variables.ts';
import type { Effect } from './effect.ts';
import { hasIncident, isUnsettled, lacksOutcome, type InterruptedCall } from './interrupted-call.ts';
import type { LiveScope } from './live-state.ts';
import { heldRecords } from './long-lists.ts';
import type { CompensationRecord, Snapshot } from './snapshot.ts';

export class InterruptedCallBook {
  /** Each interrupted call by id, as it was when the turn began or first added it. */
  readonly #first: Map<number, InterruptedCall>;
  readonly #calls: Map<number, InterruptedCall>;
  readonly #firstNewId: number;
  /** The calls that had an incident when the turn began. */
  readonly #incidentIds: ReadonlySet<number>;
  readonly #loadedPartIds: ReadonlySet<number>;
  /** This is null after a change, until it is needed again. */
  #heldScopeIds: ReadonlySet<number> | null = null;
  readonly #firstHeldScopeIds: ReadonlySet<number>;
  /** The calls that name each scope, or did so earlier in the turn. A wide loop removes many scopes and has many calls. */
  readonly #idsByScope = new Map<number, Set<number>>();

  constructor({ interruptedCalls = [], nextSequence, parts = [] }: Snapshot) {
    this.#loadedPartIds = new Set(parts.map(({ id }) => id));
    this.#first = new Map(interruptedCalls.map((call) => [call.id, call]));
    this.#calls = new Map(this.#first);
    this.#firstNewId = nextSequence;
    this.#incidentIds = new Set(interruptedCalls.filter(hasIncident).map(({ id }) => id));
    this.#firstHeldScopeIds = heldScopeIdsOf(interruptedCalls);
    for (const call of interruptedCalls) this.#index(call);
  }

  get all(): readonly InterruptedCall[] {
    return [...this.#calls.values()];
  }

  get(id: number): InterruptedCall | undefined {
    return this.#calls.get(id);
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
    this.#heldScopeIds = null;
    this.#index(call);
  }

  #index({ id, scopeId, heldScopeId = 0, undoScopeId = 0 }: InterruptedCall): void {
    for (const each of [scopeId, heldScopeId, undoScopeId])
      if (each !== 0) getOrAdd(this.#idsByScope, each, () => new Set()).add(id);
  }

  #naming(scope: LiveScope): readonly InterruptedCall[] {
    return [...(this.#idsByScope.get(scope.id) ?? [])].flatMap((id) => this.#calls.get(id) ?? []);
  }

  /** Whether an unsettled call holds this very scope. */
  holds(scopeId: number): boolean {
    return (this.#heldScopeIds ??= heldScopeIdsOf(this.all)).has(scopeId);
  }

  /** Lists the scopes that were held when the turn began, and are so no longer. */
  freedScopeIds(): readonly number[] {
    return [...this.#firstHeldScopeIds].filter((id) => !this.holds(id));
  }

  /** Returns the late result that the handler of the record sees, if the record has an interrupted call. */
  resultOf(record: CompensationRecord): Context | undefined {
    return this.of(record)?.variables;
  }

  beginUndo(record: CompensationRecord, handler: LiveScope): void {
    const call = this.of(record);
    if (call !== undefined) this.set({ ...call, variables: {}, undoScopeId: handler.id });
  }

  /** Settles the call that the handler has undone. Returns false if it has undone other work. */
  endUndo(handler: LiveScope): boolean {
    const call = this.#naming(handler).find(({ undoScopeId }) => undoScopeId === handler.id);
    if (call === undefined) return false;
    this.#heldScopeIds = null;
    return this.#calls.delete(call.id);
  }

  /** Leaves a call that has succeeded to a person, because no undo steps will run for it. */
  loseUndo(id: number): void {
    const call = this.#calls.get(id);
    if (call === undefined) return;
    const { undoScopeId: _, ...rest } = call;
    this.set({ ...rest, state: 'incident', variables: {}, hasSucceeded: true, lacksUndo: true });
  }

  /** Hands the calls and holds of a scope that is being removed to the scopes around it. */
  leave(scope: LiveScope): void {
    const around = scope.owner?.scope ?? scope.parent;
    if (around === null) return;
    const called = { deploymentId: scope.deploymentId, processId: scope.graph.process.id };
    for (const call of this.#naming(scope)) {
      const { id, scopeId, heldScopeId, undoScopeId } = call;
      if (scopeId === scope.id || heldScopeId === scope.id)
        this.set({
          ...(scopeId === scope.id ? { called, ...call, scopeId: processScopeOf(around).id } : call),
          ...(heldScopeId === scope.id && { heldScopeId: heldScopeOf(around).id }),
        });
      if (undoScopeId === scope.id) this.loseUndo(id);
    }
  }

  /** Adds to the snapshot the calls that are unsettled or have a record, and to `effects` all changes outside it. */
  finish(snapshot: Snapshot, scopes: ReadonlyMap<number, LiveScope>, effects: Effect[]): Snapshot {
    const places = placesOfCalls(snapshot);
    const hasEnded = snapshot.status === 'completed' || snapshot.status === 'terminated';
    for (const first of this.#first.values()) {
      const call = this.#calls.get(first.id);
      if (call !== undefined && !this.isAbsent(call)) {
        const heldPartId = isUnsettled(call) ? scopes.get(call.heldScopeId ?? 0)?.partId : null;
        if (hasEnded || (!isUnsettled(call) && !places.has(call.id))) this.#calls.delete(call.id);
        else this.#calls.set(call.id, storedCall(call, heldPartId ?? places.get(call.id) ?? null));
      }
      effects.push(...this.#incidentEffects(first, call), ...this.#effectsSince(first));
    }
    return this.#calls.size === 0 ? snapshot : { interruptedCalls: this.all, ...snapshot };
  }

  /** @param last is the call as the turn has left it, or undefined if it has been undone */
  *#incidentEffects(first: InterruptedCall, last: InterruptedCall | undefined): Iterable<Effect> {
    const { id, elementId, idempotencyKey } = first;
    const isKept = this.#calls.has(id);
    const hadIncident = this.#incidentIds.has(id);
    const isLost = last !== undefined && isNotUndone(last, isKept);
    if (isLost && !(hadIncident && first.hasSucceeded === true)) {
      const detail = { interruptedCallId: id, idempotencyKey };
      yield { kind: 'history', event: 'notUndone', elementId, detail };
      yield { kind: 'callIncident', call: last, isOpen: true };
    }
    if (isLost) return;
    const call = last ?? first;
    const isOpen = isKept && hasIncident(call);
    // A result that came after its lock had ended has raised an incident of which the snapshot knows nothing.
    const isDecided = first.state === 'unknown' && !lacksOutcome(call);
    // The end of the wait closes or replaces the incident of an overdue report, also if the call was stored with its wait ended.
    const wasOverdue = call.overdue === 'reported' && call.state !== 'awaited';
    if (isDecided || wasOverdue || isOpen !== hadIncident) yield { kind: 'callIncident', call, isOpen };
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

/** Whether the call has a result that nothing will undo. Its incident outlasts the instance. */
function isNotUndone({ state, hasSucceeded, hasDoubtfulResult }: InterruptedCall, isKept: boolean): boolean {
  if (state === 'succeeded') return !isKept;
  return state !== 'failed' && (hasSucceeded === true || (hasDoubtfulResult === true && !isKept));
}

function heldScopeIdsOf(calls: readonly InterruptedCall[]): ReadonlySet<number> {
  return new Set(calls.filter(isUnsettled).map(({ heldScopeId = 0 }) => heldScopeId));
}

/**
 * Returns the scope that a call in this one holds: the innermost run of a loop, undo handler or process. A flow with `inputs`
 * counts as a part of its caller.
 */
export function heldScopeOf(scope: LiveScope): LiveScope {
  const { kind, index, graph, owner, parent } = scope;
  // An interrupted flow has no owner, and its calls hold the instance.
  if (owner === null) return parent ?? scope;
  const isProcess = kind === 'called' && graph.process.inputs === undefined;
  return isProcess || index !== undefined || isUndoScope(scope) ? scope : heldScopeOf(owner.scope);
}

export function isUndoScope({ kind }: Partial<Pick<LiveScope, 'kind'>>): boolean {
  return kind === 'handler' || kind === 'restored';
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
