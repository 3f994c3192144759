/** Reads an instance with all its variables, for display, without holding their texts and their values at once. */
import { heapLimits } from '../../../base/heap-limits.ts';
import { InvariantError } from '../../../base/invariant-error.ts';
import { MemoryGate } from '../../../base/memory-gate.ts';
import { decodeLargeValue, parseSnapshot, restoreValues, valueIds } from '../../core/state/snapshot-codec.ts';
import type { Snapshot } from '../../core/state/snapshot.ts';
import type { Database } from '../driver/database.ts';
import { forEachValue } from '../instances/values.ts';
import { readLongInstance, type InstanceRow, type InstanceSummary } from './instances.ts';

export interface WholeInstance {
  readonly summary: InstanceSummary;
  /** The snapshot does not include its parts. */
  readonly snapshot: Snapshot;
}

type Value = ReturnType<typeof decodeLargeValue>;

/** The memory gate is shared by the whole Node process, because the heap is. */
const gate = new MemoryGate(heapLimits.requestBytes);

/** The most attempts to read an instance that keeps changing. Each reads only the values that changed since the last. */
const MAX_TRIES = 20;

/**
 * Reads the values that did not come with the row, or returns null if the instance was deleted meanwhile. The caller should
 * respond without another query, because the next large instance may be loaded as soon as this returns.
 */
export async function wholeInstance(database: Database, first: InstanceRow): Promise<WholeInstance | null> {
  const leave =
    first.snapshot === null || first.largeValues === null ? await gate.enter(first.textBytes) : null;
  try {
    const values = new Map<string, Value>();
    let row: InstanceRow | null = first;
    for (let tries = 0; row !== null; tries += 1) {
      if (tries === MAX_TRIES)
        throw new InvariantError(`a large value of instance ${first.id} is not stored`);
      const whole = await withValues(database, row, values);
      if (whole !== null) return whole;
      row = await readLongInstance(database, first.id);
    }
    return null;
  } finally {
    leave?.();
  }
}

/** Returns null if the row came without its snapshot, or a turn has replaced a value since the row was read. */
async function withValues(
  database: Database,
  { snapshot: text, largeValues, textBytes: _, ...summary }: InstanceRow,
  values: Map<string, Value>,
): Promise<WholeInstance | null> {
  if (text === null) return null;
  const stored = parseSnapshot(text);
  const ids = valueIds(stored);
  for (const id of values.keys()) if (!ids.has(id)) values.delete(id);
  for (const [id, data] of Object.entries(largeValues ?? {})) values.set(id, decodeLargeValue(data, id));
  const missing = [...ids].filter((id) => !values.has(id)).map((id) => ({ instanceId: summary.id, id }));
  await forEachValue(database, missing, ({ id, data }) => values.set(id, decodeLargeValue(data, id)));
  if (missing.some(({ id }) => !values.has(id))) return null;
  return { summary, snapshot: restoreValues(stored, (id) => values.get(id) ?? null) };
}
