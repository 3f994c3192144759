/**
 * The data store records that turns see in one pass over a batch: the rows that were read, overlaid with the writes of
 * earlier turns.
 *
 * - A turn sees its own write as soon as it is accepted. Other turns see it once the turn is kept.
 * - A record is written only if this batch has read it for update.
 */
import { toPlainJson } from '../../../definitions/data/values/plain-json.ts';
import { encodeValue, parseWithValues } from '../../../definitions/data/values/value-codec.ts';
import type { Value } from '../../../definitions/data/values/value.ts';
import type { Secrets } from '../../core/secrets/mark-types.ts';
import type { Effect } from '../../core/state/effect.ts';
import type { RecordReader } from '../../core/state/stimulus.ts';
import {
  recordText,
  type RecordName,
  type RecordRequest,
  type RecordState,
  type RecordWrite,
} from '../../store/instances/data-records.ts';
import type { TableRefusal } from '../../store/tables/table-records.ts';

/** A record is `here` if it can be used, `missing` if it must be read, and `locked-elsewhere` while another commit holds it. */
export type Availability = 'here' | 'missing' | 'locked-elsewhere';

/** A record as the batch has read it. */
export interface ReadRecord {
  readonly access: RecordState['access'];
  /** This is null if there is no such record, or if `decoded` holds its value. */
  readonly value: string | null;
  /** The decoded value is kept, because a loop may read one record many times. */
  decoded?: Value;
  readonly revision?: RecordState['revision'] | undefined;
  readonly secrets?: Secrets | undefined;
  /** The row of a package's table holds no JSON that can be read. */
  readonly isUnreadable?: true;
}

interface Write extends RecordName {
  readonly value: Value;
  readonly secrets?: Secrets;
  readonly exists: boolean;
  readonly rev: number;
}

export class RecordView {
  /** The keys are made by `recordText`. */
  readonly #read: ReadonlyMap<string, ReadRecord>;
  readonly #refusals: readonly TableRefusal[];
  readonly #kept = new Map<string, Write>();
  readonly #pending = new Map<string, Write>();

  constructor(read: ReadonlyMap<string, ReadRecord>, refusals: readonly TableRefusal[]) {
    this.#read = read;
    this.#refusals = refusals;
  }

  reader(tenant: string): RecordReader {
    return {
      revisionOf: (key) => {
        const request = { tenant, ...key };
        return this.availability(request) === 'here' ? this.#revisionOf(recordText(request)) : undefined;
      },
      secretsOf: (key) => {
        const text = recordText({ tenant, ...key });
        return (this.#written(text) ?? this.#read.get(text))?.secrets;
      },
      problemWith: (key, isWrite) => {
        const refusal = this.#refusals.find(
          ({ schema, isOfWrite }) => schema === key.table?.schema && (isWrite || !isOfWrite),
        );
        const isUnreadable = this.#read.get(recordText({ tenant, ...key }))?.isUnreadable === true;
        return refusal?.message ?? (isUnreadable ? 'has a row under this key that is not JSON' : null);
      },
      get: (key) => {
        const request = { tenant, ...key };
        if (this.availability(request) !== 'here') return undefined;
        const text = recordText(request);
        const written = this.#written(text);
        if (written !== undefined) return written.value;
        const record = this.#read.get(text);
        if (record === undefined || record.value === null) return record?.decoded ?? null;
        return (record.decoded ??= parseWithValues(record.value) as Value);
      },
    };
  }

  availability(request: RecordRequest): Availability {
    const text = recordText(request);
    if (this.#written(text) !== undefined) return 'here';
    const state = this.#read.get(text);
    if (state === undefined) return 'missing';
    if (!request.isForUpdate || state.access === 'locked') return 'here';
    return state.access === 'locked-elsewhere' ? 'locked-elsewhere' : 'missing';
  }

  /**
   * Takes the record writes of an accepted attempt. If some records must first be read or locked, it takes no write and returns
   * the requests for them.
   */
  accept(tenant: string, effects: readonly Effect[]): readonly RecordRequest[] {
    if (!effects.some(({ kind }) => kind === 'recordWritten')) return [];
    const writes = effects
      .filter((effect) => effect.kind === 'recordWritten')
      .map(({ kind: _, ...write }) => ({ tenant, ...write }));
    const obstacles = writes
      .map(({ value: _, secrets: _secrets, ...name }): RecordRequest => ({ isForUpdate: true, ...name }))
      .filter((request) => this.availability(request) !== 'here');
    if (obstacles.length > 0) return obstacles;
    for (const write of writes) {
      const text = recordText(write);
      const exists = this.#read.get(text)?.revision !== undefined;
      this.#pending.set(text, { exists, rev: this.#revisionOf(text).rev + 1, ...write });
    }
    return [];
  }

  /** Keeps the writes of the current turn, so that later turns see them. */
  keep(): void {
    if (this.#pending.size === 0) return;
    for (const [text, write] of this.#pending) this.#kept.set(text, write);
    this.drop();
  }

  /** Discards the writes of the current turn. */
  drop(): void {
    // V8 allocates a new table when it clears a map, even an empty one.
    if (this.#pending.size > 0) this.#pending.clear();
  }

  /** Returns the last value of each changed record, which is all that the batch must write. */
  writes(): readonly RecordWrite[] {
    return [...this.#kept.values()].map((write) => ({
      ...write,
      value:
        write.value === null ? null : (write.table === undefined ? encodeValue : toPlainJson)(write.value),
    }));
  }

  #revisionOf(text: string): { readonly rev: number; readonly atMs: number | null } {
    const written = this.#written(text);
    if (written !== undefined) return { rev: written.rev, atMs: null };
    return this.#read.get(text)?.revision ?? { rev: 0, atMs: null };
  }

  #written(text: string): Write | undefined {
    return this.#pending.get(text) ?? this.#kept.get(text);
  }
}
