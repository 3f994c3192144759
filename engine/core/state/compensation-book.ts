/**
 * Holds the compensation records during a turn: those that are ready in each scope, and those whose activity is not yet done.
 * The older records of a long list stay in their chunks (long-lists.ts) until they are asked for.
 */
import { memorySize } from '../../../definitions/data/values/memory-size.ts';
import { UndoValues } from '../compensation/undo-values.ts';
import type { UndoIncident } from './effect.ts';
import type { InterruptedCall } from './interrupted-call.ts';
import type { DueHandler, LiveToken } from './live-state.ts';
import { withChunk } from './long-lists.ts';
import type { CompensationRecord, DroppedUndo, Snapshot } from './snapshot.ts';
import { storageSizes } from './storage-sizes.ts';

/** A few records of this `memorySize` become a chunk too, or each turn would parse and serialise them. The number is a guess. */
const CHUNK_FROM_BYTES = 131_072;

type Records = readonly CompensationRecord[];

type StoppedStep = Pick<UndoIncident, 'state' | 'failureCode'> & { readonly call: InterruptedCall };

/** Compensation that this turn has interrupted (compensation/interrupted-undo.ts). */
export interface StoppedUndo {
  readonly incidents: readonly StoppedStep[];
  /** The throw event gets the incident if steps are left although none was at work. */
  readonly fallback?: StoppedStep;
  /** The running handlers had yet to reach these steps. */
  readonly skippedIds: readonly string[];
  readonly unstarted: readonly DueHandler[];
}

export class CompensationBook {
  readonly values: UndoValues;
  readonly stopped: StoppedUndo[] = [];
  /** The ids of the records whose handlers this turn has started. */
  readonly startedIds: number[] = [];
  /** While tokens are being removed on a command or for a caught error, this is the operator or the token that has thrown. */
  cause: 'operator' | LiveToken | null = null;
  /** The dropped work that no running activity holds (compensation/dropped-undo.ts). */
  dropped: readonly DroppedUndo[] | null;
  /** The tokens whose activities have got a record for their own handler in this turn, each with the call on which that depends. */
  covered: Map<number, number | null> | null = null;
  readonly #knowsDrops: boolean;
  /** The records that can be compensated, by scope id and in order of completion. It is created on first use and has no empty list. */
  #ready: Map<number, CompensationRecord[]> | null = null;
  /** The records whose activity has not completed yet, by the id of that activity's token. It is created on first use. */
  #pending: Map<number, CompensationRecord[]> | null = null;

  constructor(snapshot: Snapshot) {
    const { compensations = [], parts = [] } = snapshot;
    this.values = new UndoValues(snapshot);
    this.dropped = snapshot.dropped ?? null;
    this.#knowsDrops = snapshot.knowsDrops === true;
    for (const record of compensations) this.#put(record);
    for (const part of parts) for (const record of part.compensations ?? []) this.#put(record);
  }

  get isEmpty(): boolean {
    return (this.#ready?.size ?? 0) + (this.#pending?.size ?? 0) === 0;
  }

  add(record: CompensationRecord): void {
    this.#put(this.values.share(record));
  }

  #put(record: CompensationRecord): void {
    if (record.pendingTokenId === undefined)
      push((this.#ready ??= new Map<number, CompensationRecord[]>()), record.scopeId, record);
    else push((this.#pending ??= new Map<number, CompensationRecord[]>()), record.pendingTokenId, record);
  }

  /** Runs an interruption under its `cause`. */
  causedBy<Result>(cause: 'operator' | LiveToken, interrupt: () => Result): Result {
    this.cause = cause;
    try {
      return interrupt();
    } finally {
      this.cause = null;
    }
  }

  /** Lists the records that can be compensated in the scope. */
  inScope(scopeId: number): readonly CompensationRecord[] {
    return opened(this.#ready?.get(scopeId) ?? []);
  }

  /** Lists the records that wait for this token's activity to complete. */
  pendingOf(tokenId: number): readonly CompensationRecord[] {
    return opened(this.#pending?.get(tokenId) ?? []);
  }

  takePending(tokenId: number): readonly CompensationRecord[] {
    const records = this.pendingOf(tokenId);
    this.#pending?.delete(tokenId);
    return records;
  }

  /** Removes and returns the scope's compensation records for one activity, or for all if `activityId` is null. */
  take(scopeId: number, activityId: string | null): readonly CompensationRecord[] {
    const records = this.inScope(scopeId);
    const taken = records.filter(({ elementId }) => activityId === null || elementId === activityId);
    const kept = records.filter(({ elementId }) => activityId !== null && elementId !== activityId);
    if (kept.length === 0) this.#ready?.delete(scopeId);
    else this.#ready?.set(scopeId, kept);
    return taken;
  }

  takeDropped(): readonly DroppedUndo[] {
    const entries = this.dropped ?? [];
    this.dropped = null;
    return entries;
  }

  /** Adds to a snapshot what the book holds beside the records. */
  addTo(snapshot: Snapshot): Snapshot {
    let stored = this.values.addTo(snapshot);
    if (snapshot.status === 'completed' || snapshot.status === 'terminated') return stored;
    if (this.dropped !== null) stored = { dropped: this.dropped, ...stored };
    return this.#knowsDrops ? { knowsDrops: true, ...stored } : stored;
  }

  /** Lists all compensation records, in order of completion. */
  all(): readonly CompensationRecord[] {
    return this.#lists().flatMap(opened).sort(byId);
  }

  /** Lists the records as the snapshot stores them, with the older ones of a long list in chunks. */
  stored(): readonly CompensationRecord[] {
    return this.#lists().flatMap(chunked).sort(byId);
  }

  #lists(): readonly Records[] {
    return [...(this.#ready?.values() ?? []), ...(this.#pending?.values() ?? [])];
  }
}

function byId(left: CompensationRecord, right: CompensationRecord): number {
  return left.id - right.id;
}

function opened(list: Records): Records {
  return list[0]?.isChunk === true
    ? list.flatMap((record) => (record.isChunk ? (record.records ?? []) : record))
    : list;
}

/** Moves the newest records of a list into a chunk, once they are many or large. A chunk has the id and the place of its last record. */
function chunked(list: Records): Records {
  const old = list.filter(({ isChunk }) => isChunk);
  const added = list.slice(old.length).sort(byId);
  // A record that was put back belongs between older ones.
  if ((added[0]?.id ?? Infinity) < (old.at(-1)?.id ?? 0)) return chunked(opened(list));
  if (added.length < storageSizes.chunkLength && memorySize(added) < CHUNK_FROM_BYTES) return list;
  const chunks = old.map(({ records = [] }) => records);
  return withChunk(chunks, added).map((records) => {
    const { id, scopeId, elementId, pendingTokenId } = records.at(-1) as CompensationRecord;
    const chunk = { id, scopeId, elementId, handlerId: null, isChunk: true, records } as const;
    return pendingTokenId === undefined ? chunk : { pendingTokenId, ...chunk };
  });
}

function push(map: Map<number, CompensationRecord[]>, key: number, record: CompensationRecord): void {
  const records = map.get(key);
  if (records === undefined) map.set(key, [record]);
  else records.push(record);
}
