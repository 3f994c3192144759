/** Stores small instances as the engine stores large ones: in chunks, large values and pages. */
import assert from 'node:assert/strict';
import { LargeValues } from '../../engine/commit/read/large-values.ts';
import {
  decodeLargeValue,
  decodePart,
  encodePart,
  encodeSnapshot,
  parseSnapshot,
  restoreValues,
  valueIds,
} from '../../engine/core/state/snapshot-codec.ts';
import { isPaged, joinPages } from '../../engine/core/state/snapshot-pages.ts';
import { storageSizes } from '../../engine/core/state/storage-sizes.ts';

export const TINY_SIZES = {
  chunkLength: 2,
  undoPartsFromRuns: 2,
  largeValueLength: 64,
  sharedFromBytes: 128,
  maxGivenBytes: 512,
  pagedFromLength: 1_000,
  maxRootLength: 256,
  pageLength: 256,
  pageHeadLength: 32,
};

/** With these sizes, no loop that may have undo steps is wide enough for parts. */
export const NO_UNDO_PARTS = { undoPartsFromRuns: Infinity };

/** `work` must be synchronous, because other tests share the process. */
export function withSizes(sizes, work) {
  const usual = { ...storageSizes };
  Object.assign(storageSizes, sizes);
  try {
    return work();
  } finally {
    Object.assign(storageSizes, usual);
  }
}

export function withTinySizes(work, others = {}) {
  return withSizes({ ...TINY_SIZES, ...others }, work);
}

/** Reads a snapshot without any cache, and checks that it refers to exactly these rows. */
export function readFromRows(root: string, rows: ReadonlyMap<string, string>) {
  const { text, ids } = isPaged(root) ? joinPages(root, (id) => rows.get(id)) : { text: root, ids: [] };
  assert.ok(text !== null, 'a page of the snapshot is not stored');
  const stored = parseSnapshot(text);
  const pages = new Map(ids.map((id) => [id, rows.get(id)]));
  const values = new Map([...valueIds(stored)].map((id) => [id, decodeLargeValue(rows.get(id), id)]));
  assert.equal(rows.size, pages.size + values.size, 'a stored value belongs to nothing');
  return { snapshot: restoreValues(stored, (id) => values.get(id)), ids: { values, pages } };
}

/** The rows of one instance in the table of large values. */
export class ValueRows {
  readonly #writer = new LargeValues();
  readonly #rows = new Map<string, string>();
  #ids;

  /** Writes a snapshot as a commit does, and returns it as the next turn would read it. */
  store({ parts, ...main }) {
    const written = withTinySizes(() => this.#writer.write(main, this.#ids));
    for (const { id, data } of written.inserts) {
      assert.ok(!this.#rows.has(id), 'a value is stored twice');
      this.#rows.set(id, data);
    }
    for (const { id } of [...written.deletes, ...written.pageDeletes]) this.#rows.delete(id);
    const { snapshot, ids } = readFromRows(written.text, this.#rows);
    this.#ids = ids;
    assert.equal(
      encodeSnapshot(snapshot),
      encodeSnapshot(main),
      'the snapshot is not read as it was written',
    );
    return parts === undefined
      ? snapshot
      : { parts: parts.map((part) => decodePart(encodePart(part, snapshot), snapshot)), ...snapshot };
  }
}
