/** Reads an instance with all its variables, for display, without holding their texts and their values at once. */
import { heapLimits } from '../../../base/heap-limits.ts';
import { InvariantError } from '../../../base/invariant-error.ts';
import { MemoryGate } from '../../../base/memory-gate.ts';
import { decodeLargeValue, parseSnapshot, restoreValues, valueIds } from '../../core/state/snapshot-codec.ts';
import { isPaged, joinPages } from '../../core/state/snapshot-pages.ts';
import type { Snapshot } from '../../core/state/snapshot.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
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

/**
 * Reads the values that did not come with the row, or returns null if the instance was deleted meanwhile. The caller should
 * respond without another query, because the next large instance may be loaded as soon as this returns.
 */
export async function wholeInstance(database: Database, first: InstanceRow): Promise<WholeInstance | null> {
  const leave =
    first.snapshot === null || first.largeValues === null ? await gate.enter(first.textBytes) : null;
  try {
    const values = new Map<string, Value>();
    const whole = await withValues(database, first, values);
    if (whole !== null) return whole;
    // A busy instance replaces its values faster than they can be read, so all reads must see the same moment.
    return await database.transaction(
      async (transaction) => {
        const row = await readLongInstance(transaction, first.id);
        const found = row && (await withValues(transaction, row, values));
        if (row === null || found !== null) return found;
        throw new InvariantError(`a large value of instance ${first.id} is not stored`);
      },
      { isRepeatableRead: true },
    );
  } finally {
    leave?.();
  }
}

/** Returns null if the row came without its snapshot, or a turn has replaced a value since the row was read. */
async function withValues(
  runner: StatementRunner,
  { snapshot: root, largeValues, textBytes: _, ...summary }: InstanceRow,
  values: Map<string, Value>,
): Promise<WholeInstance | null> {
  if (root === null) return null;
  const load = async (ids: Iterable<string>): Promise<boolean> => {
    const missing = [...ids].filter((id) => !values.has(id)).map((id) => ({ instanceId: summary.id, id }));
    await forEachValue(runner, missing, ({ id, data }) => values.set(id, decodeLargeValue(data, id)));
    return missing.every(({ id }) => values.has(id));
  };
  for (const [id, data] of Object.entries(largeValues ?? {})) values.set(id, decodeLargeValue(data, id));
  let text = isPaged(root) ? null : root;
  while (text === null) {
    const joined = joinPages(root, (id) => values.get(id));
    if (!(await load(joined.ids))) return null;
    text = joined.text;
  }
  const stored = parseSnapshot(text);
  const ids = valueIds(stored);
  for (const id of values.keys()) if (!ids.has(id)) values.delete(id);
  if (!(await load(ids))) return null;
  return { summary, snapshot: restoreValues(stored, (id) => values.get(id) ?? null) };
}
