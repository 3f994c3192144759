/**
 * Large variable values, which are stored in their own rows and cached by this replica. A turn of an instance with a long
 * list thus reads or writes the list only if it uses it.
 *
 * - An id is the hash of the value's text, so a cached value is never stale. Other replicas, rollbacks and repairs need
 *   not invalidate the cache.
 * - Memory is bounded: the least recently used values are evicted first. A value also goes when its only instance
 *   has ended or dropped it.
 * - Instances that get the same value in one commit share its text, because a copy for each could exhaust a small heap.
 * - An instance has exactly the rows that its snapshot refers to.
 * - The pages of a long snapshot (`core/state/snapshot-pages.ts`) are stored and cached in the same way.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { heapLimits } from '../../../base/heap-limits.ts';
import { InvariantError } from '../../../base/invariant-error.ts';
import { memorySize } from '../../../definitions/data/values/memory-size.ts';
import { encodeValue, mayHaveTags } from '../../../definitions/data/values/value-codec.ts';
import type { Value } from '../../../definitions/data/values/value.ts';
import { instanceSize } from '../../core/data/instance-size.ts';
import {
  decodeLargeValue,
  encodeSnapshot,
  parseSnapshot,
  restoreValues,
  valueIds,
  type StoredSnapshot,
  type ValueKeeper,
} from '../../core/state/snapshot-codec.ts';
import { isPaged, joinPages, needsPages, splitIntoPages } from '../../core/state/snapshot-pages.ts';
import type { Snapshot } from '../../core/state/snapshot.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { readSnapshots } from '../../store/instances/instances.ts';
import {
  forEachValue,
  READ_CHUNK_BYTES,
  valueIdOf,
  type ValueKey,
  type ValueRow,
} from '../../store/instances/values.ts';
import { valueBytes } from '../../store/tasks/bodies.ts';
import type { BatchSize } from '../batch-size.ts';

/** The cached values have at most this many characters together. It is a guess at some seconds of a replica's full load. */
const MAX_REMEMBERED = 32 * 1024 * 1024;

/** Beyond this many large values in one instance or commit, comparing them pairwise would cost more than hashing them. It is a guess. */
const MAX_COMPARED = 32;

interface Remembered {
  readonly value: Value;
  readonly length: number;
  readonly bytes: number;
  /** This is null once several instances have used the value. */
  instanceId: string | null;
}

export interface StoredText {
  readonly id: string;
  /** The snapshot's text, or null if it is long and has not been read yet. */
  readonly snapshot: string | null;
}

/** The ids of the rows that an instance has. Each comes with its content, so that a write can tell which have not changed. */
export interface StoredIds {
  readonly values: ReadonlyMap<string, Value>;
  readonly pages: ReadonlyMap<string, string>;
}

const NO_IDS: StoredIds = { values: new Map(), pages: new Map() };

/** The values that one commit inserts, and their texts, both by id. */
export class InsertedValues {
  readonly values = new Map<string, Value>();
  readonly texts = new Map<string, string>();
}

/** A parsed snapshot whose large values have not been put back yet. */
interface Unrestored {
  readonly instanceId: string;
  readonly snapshot: StoredSnapshot;
  readonly ids: readonly string[];
  readonly pages: StoredIds['pages'];
}

export interface ReadSnapshot {
  readonly snapshot: Snapshot;
  readonly ids: StoredIds;
}

export interface WrittenSnapshot {
  readonly text: string;
  readonly inserts: readonly ValueRow[];
  /** The snapshot referred to these values when it was read, and no longer does. */
  readonly deletes: readonly ValueKey[];
  readonly pageDeletes: readonly ValueKey[];
  /** The ids of the large values that the snapshot refers to, or null if there are none. */
  readonly values: ReadonlyMap<Value, string> | null;
}

export class LargeValues {
  readonly #ids = new WeakMap<object, string>();
  /** The values are kept by id, with the least recently used first. */
  readonly #remembered = new Map<string, Remembered>();
  #length = 0;
  #bytes = 0;

  /** The snapshots of locked instances by id. Reads the values that are not remembered. @throws BatchTooLarge */
  async read(
    runner: StatementRunner,
    rows: readonly StoredText[],
    size: BatchSize,
  ): Promise<ReadonlyMap<string, ReadSnapshot>> {
    const read = new Map<string, ReadSnapshot>();
    const stored: Unrestored[] = [];
    const take = (id: string, snapshot: StoredSnapshot, pages = NO_IDS.pages): void => {
      const values = valueIds(snapshot);
      if (values.size + pages.size === 0) read.set(id, { snapshot, ids: NO_IDS });
      else stored.push({ instanceId: id, snapshot, ids: [...values], pages });
    };
    const parse = (id: string, text: string, pages?: StoredIds['pages']): void => {
      const snapshot = parseSnapshot(text);
      if (!size.takesUnmeasured(text)) size.add(text.length + instanceSize(snapshot), id);
      take(id, snapshot, pages);
    };
    let long: string[] = [];
    let paged: { readonly instanceId: string; readonly root: string }[] = [];
    for (const { id, snapshot: text } of rows) {
      if (text === null) long.push(id);
      else if (isPaged(text)) paged.push({ instanceId: id, root: text });
      else parse(id, text);
    }
    while (long.length > 0) {
      const found = await readSnapshots(runner, long, READ_CHUNK_BYTES);
      if (found.length === 0) throw new InvariantError('a locked instance is gone');
      for (const { id, data } of found) {
        const snapshot = parseSnapshot(data);
        size.add(instanceSize(snapshot), id);
        take(id, snapshot);
      }
      long = long.filter((id) => !found.some((row) => row.id === id));
    }
    if (stored.length + paged.length === 0) return read;
    const values = new Map<string, Value>();
    while (paged.length > 0) {
      const wanted: ValueKey[] = [];
      paged = paged.filter(({ instanceId, root }) => {
        const { text, ids } = joinPages(root, (id) => values.get(id));
        if (text !== null) parse(instanceId, text, new Map(ids.map((id) => [id, values.get(id) as string])));
        for (const id of ids) if (!values.has(id)) wanted.push({ instanceId, id });
        return text === null;
      });
      await this.#load(runner, wanted, values, size);
    }
    const named = stored.flatMap(({ instanceId, ids }) => ids.map((id) => ({ instanceId, id })));
    await this.#load(runner, named, values, size);
    const find = (id: string): Value => values.get(id) ?? null;
    for (const { instanceId, snapshot, ids, pages } of stored) {
      const own = new Map(ids.map((id) => [id, find(id)]));
      read.set(instanceId, { snapshot: restoreValues(snapshot, find), ids: { values: own, pages } });
    }
    return read;
  }

  /** Adds the values to `values`, from the cache or the database. @throws InvariantError if one is not stored */
  async #load(
    runner: StatementRunner,
    keys: readonly ValueKey[],
    values: Map<string, Value>,
    size: BatchSize,
  ): Promise<void> {
    const missing = keys.filter((key) => !this.#find(key, values));
    await forEachValue(runner, missing, ({ instanceId, id, data }) => {
      size.expect(data, instanceId);
      const value = values.get(id) ?? decodeLargeValue(data, id);
      values.set(id, value);
      this.#remember({ instanceId, id }, value, data.length);
      size.add(memorySize(value), instanceId);
    });
    const lost = missing.find(({ id }) => !values.has(id));
    if (lost !== undefined) throw new InvariantError(`the large value ${lost.id} is not stored`);
  }

  write(snapshot: Snapshot, ids = NO_IDS, inserted = new InsertedValues()): WrittenSnapshot {
    const whole = this.#writeValues(snapshot, ids.values, inserted);
    if (!needsPages(whole.text) && ids.pages.size === 0) return whole;
    const { instanceId } = snapshot;
    const { root: text, pages } = splitIntoPages(whole.text, ids.pages, valueIdOf);
    const added = [...pages]
      .filter(([id]) => !ids.pages.has(id))
      .map(([id, data]) => ({ instanceId, id, data }));
    // A page is copied, because a slice would keep the snapshot's whole text in memory.
    if (!hasEnded(snapshot))
      for (const row of added) this.#remember(row, Buffer.from(row.data).toString(), row.data.length);
    const pageDeletes = [...ids.pages.keys()]
      .filter((id) => !pages.has(id))
      .map((id) => ({ instanceId, id }));
    for (const { id } of pageDeletes) this.#forget(id);
    return { ...whole, text, inserts: [...whole.inserts, ...added], pageDeletes };
  }

  #writeValues(snapshot: Snapshot, known: StoredIds['values'], inserted: InsertedValues): WrittenSnapshot {
    const { instanceId } = snapshot;
    const named: { readonly id: string; readonly value: Value }[] = [];
    const keeper: ValueKeeper = {
      idOf: (value) => {
        const id =
          typeof value === 'object' && value !== null
            ? this.#ids.get(value)
            : (idAmong(known, value) ?? idAmong(inserted.values, value));
        if (id === undefined) return null;
        named.push({ id, value });
        return id;
      },
      keep: (value, valueText) => {
        const bytes = Buffer.from(valueText);
        const id = valueIdOf(bytes);
        if (!mayHaveTags(valueText)) valueBytes.set(id, bytes);
        named.push({ id, value });
        if (!known.has(id) && !inserted.texts.has(id)) inserted.texts.set(id, valueText);
        this.#remember({ instanceId, id }, value, valueText.length);
        return id;
      },
    };
    const text = encodeSnapshot(snapshot, keeper);
    if (named.length === 0 && known.size === 0)
      return { text, inserts: [], deletes: [], pageDeletes: [], values: null };
    const kept = new Map(named.map(({ id, value }) => [id, value]));
    const inserts: ValueRow[] = [];
    for (const [id, value] of kept) {
      if (known.has(id)) continue;
      inserted.values.set(id, value);
      inserts.push({ instanceId, id, data: getOrAdd(inserted.texts, id, () => encodeValue(value)) });
    }
    const deletes = [...known.keys()].filter((id) => !kept.has(id)).map((id) => ({ instanceId, id }));
    for (const { id } of hasEnded(snapshot) ? [...deletes, ...named] : deletes)
      if (this.#remembered.get(id)?.instanceId === instanceId) this.#forget(id);
    return {
      text,
      inserts,
      deletes,
      pageDeletes: [],
      values: new Map(named.map(({ value, id }) => [value, id])),
    };
  }

  /** Adds a cached value to `values`. Returns false if the value is neither cached nor already there. */
  #find({ instanceId, id }: ValueKey, values: Map<string, Value>): boolean {
    const known = this.#remembered.get(id);
    if (known === undefined) return values.has(id);
    if (known.instanceId !== instanceId) known.instanceId = null;
    this.#remembered.delete(id);
    this.#remembered.set(id, known);
    values.set(id, known.value);
    return true;
  }

  #remember({ instanceId, id }: ValueKey, value: Value, length: number): void {
    if (typeof value === 'object' && value !== null) this.#ids.set(value, id);
    const bytes = memorySize(value);
    const known = this.#remembered.get(id);
    if (known !== undefined && known.instanceId !== instanceId) known.instanceId = null;
    if (length > MAX_REMEMBERED || bytes > heapLimits.batchBytes || known !== undefined) return;
    this.#remembered.set(id, { value, length, bytes, instanceId });
    this.#length += length;
    this.#bytes += bytes;
    for (const oldest of this.#remembered.keys()) {
      if (this.#length <= MAX_REMEMBERED && this.#bytes <= heapLimits.batchBytes) return;
      this.#forget(oldest);
    }
  }

  #forget(id: string): void {
    const freed = this.#remembered.get(id);
    if (freed === undefined) return;
    this.#remembered.delete(id);
    valueBytes.delete(id);
    this.#length -= freed.length;
    this.#bytes -= freed.bytes;
  }
}

/** Finds the id of a string by comparison, because a string cannot be the key of a weak map. */
function idAmong(values: ReadonlyMap<string, Value>, wanted: Value): string | undefined {
  if (values.size > MAX_COMPARED) return undefined;
  for (const [id, value] of values) if (value === wanted) return id;
  return undefined;
}

function hasEnded({ status }: Snapshot): boolean {
  return status === 'completed' || status === 'terminated';
}
