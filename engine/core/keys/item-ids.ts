/**
 * Names the items of a loop by their content, so that an item keeps its keys if a restored instance gets its list in another order.
 *
 * An id is a digest of the item. From the second equal item on, it ends with the number of that occurrence. Occurrences are counted
 * by digest, so no two runs of a loop share an id, even if two digests collide.
 *
 * The digest covers the database's secret, because everything else in a key is known to its receiver, who could otherwise confirm
 * a guess at a sensitive item. It covers the instance too, so that nobody can compare a key with that of an instance of their own.
 */
import { sha256 } from '../../../base/sha256.ts';
import { canonicalJson } from '../../../definitions/data/values/canonical-json.ts';
import type { Value } from '../../../definitions/data/values/value.ts';
import { sizeOf } from '../data/value-size.ts';
import type { Step } from '../state/step.ts';

const DIGEST_BYTES = 9;
/** A digest is written in base64url. */
const DIGEST_LENGTH = 12;
/** A digest costs the turn's budget `DIGEST_UNITS`, plus one unit for each `SIZE_PER_UNIT` of its item. Both are guesses. */
const DIGEST_UNITS = 5;
const SIZE_PER_UNIT = 8;

/** Returns `earlier`, followed by the ids of the items. */
export function itemIdsOf(
  step: Step,
  items: readonly Value[],
  earlier: readonly string[] = [],
): readonly string[] {
  const counts = new Map<string, number>();
  const count = (digest: string): number => {
    const occurrence = (counts.get(digest) ?? 0) + 1;
    counts.set(digest, occurrence);
    return occurrence;
  };
  for (const id of earlier) count(id.slice(0, DIGEST_LENGTH));
  const ids = digestsOf(step, items).map((digest) => {
    const occurrence = count(digest);
    return occurrence === 1 ? digest : `${digest}.${occurrence}`;
  });
  return earlier.concat(ids);
}

/** Returns the ids of a loop that has read its list again before the run `index`. They change only if that run's item has. */
export function rereadItemIds(
  step: Step,
  ids: readonly string[],
  items: readonly Value[],
  index: number,
): readonly string[] {
  const [digest] = digestsOf(step, items.slice(index, index + 1));
  if (digest === ids[index]?.slice(0, DIGEST_LENGTH)) return ids;
  return itemIdsOf(step, items.slice(index), ids.slice(0, index));
}

function digestsOf({ budget, context }: Step, items: readonly Value[]): readonly string[] {
  budget.spend(items.length * DIGEST_UNITS + Math.ceil(sizeOf(items) / SIZE_PER_UNIT));
  const prefix = `${context.keySecret?.() ?? ''} ${context.instanceId} `;
  return items.map((item) => sha256(prefix + canonicalJson(item)).toString('base64url', 0, DIGEST_BYTES));
}
