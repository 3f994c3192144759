/**
 * The runs of a loop may give the same large value to the processes that they call, such as the order of each line.
 * The loop holds that value once, and its stored parts refer to it. A part in memory has the value itself.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { LargeValueMemo } from '../../../definitions/data/values/large-value-memo.ts';
import { memorySize } from '../../../definitions/data/values/memory-size.ts';
import { encodeValue } from '../../../definitions/data/values/value-codec.ts';
import { isContext, type Context, type Value } from '../../../definitions/data/values/value.ts';
import type { Part, Scope, Snapshot } from '../state/snapshot.ts';
import { storageSizes } from '../state/storage-sizes.ts';

/** Runs that bring more values than this have their own. The number is a guess. */
const MAX_SHARED_VALUES = 8;

/** In a stored part, each shared variable is null, and its scope has the index of the value. */
export interface StoredPart extends Part {
  readonly scopes: readonly (Scope & { readonly sharedInputs?: Readonly<Record<string, number>> })[];
}

type Owners = Pick<Snapshot, 'tokens'>;

interface Sharing {
  /** The loop's values, with the new ones at the end. */
  readonly shared: readonly Value[];
  /** The variables, with the loop's very values in place of equal ones. */
  readonly variables: Context;
  /** The size of the values that a part must still copy. */
  readonly ownBytes: number;
}

export function shareInputs(earlier: readonly Value[], given: Context): Sharing {
  const shared = [...earlier];
  let ownBytes = memorySize(given);
  const entries = Object.entries(given).map(([name, value]): [string, Value] => {
    // A string is not shared, because in a stored loop it stands for the id of a value.
    if (typeof value === 'string' || memorySize(value) < storageSizes.sharedFromBytes) return [name, value];
    const known = shared.find((each) => isSame(each, value));
    if (known === undefined && shared.length === MAX_SHARED_VALUES) return [name, value];
    if (known === undefined) shared.push(value);
    ownBytes -= memorySize(value);
    return [name, known ?? value];
  });
  return { shared, variables: Object.fromEntries(entries), ownBytes };
}

/** A property of a variable is another object than the shared one after both have been read from the database. */
export function isSame(one: Value, other: Value): boolean {
  if (one === other) return true;
  if (memorySize(one) !== memorySize(other)) return false;
  if (!isContext(one) || !isContext(other)) return encoded(one) === encoded(other);
  // A context is often made anew around a large value whose text is known.
  const [entries, others] = [Object.entries(one), Object.entries(other)];
  return entries.every(([key, value], at) => others[at]?.[0] === key && isSame(value, others[at][1]));
}

const encodings = new LargeValueMemo<string>();

function encoded(value: Value): string {
  if (typeof value !== 'object' || value === null) return encodeValue(value);
  const text = encodings.get(value) ?? encodeValue(value);
  encodings.offer(value, text);
  return text;
}

/** Every part asks for its owner, and a snapshot may have thousands of both. */
const sharedByOwner = new WeakMap<Owners['tokens'], ReadonlyMap<number, readonly Value[]>>();

function sharedFor({ ownerTokenId }: Part, owners: Owners | null): readonly Value[] | undefined {
  const tokens = owners?.tokens;
  if (tokens === undefined) return undefined;
  return getOrAdd(sharedByOwner, tokens, () => {
    const byId = new Map<number, readonly Value[]>();
    for (const { id, loop } of tokens) if (loop?.sharedInputs !== undefined) byId.set(id, loop.sharedInputs);
    return byId;
  }).get(ownerTokenId);
}

export function withoutSharedInputs(part: Part, owners: Owners | null): StoredPart {
  const shared = sharedFor(part, owners);
  if (shared === undefined) return part;
  const scopes = part.scopes.map((scope) => {
    const indexes = Object.entries(scope.kind === 'called' ? scope.variables : {})
      .map(([name, value]) => [name, shared.indexOf(value)] as const)
      .filter(([, index]) => index >= 0);
    if (indexes.length === 0) return scope;
    const variables = { ...scope.variables, ...Object.fromEntries(indexes.map(([name]) => [name, null])) };
    return { ...scope, variables, sharedInputs: Object.fromEntries(indexes) };
  });
  return { ...part, scopes };
}

/** A view may have read its snapshot before the loop had the value. The variable then stays null. */
export function withSharedInputs(part: StoredPart, owners: Owners | null): Part {
  if (part.scopes.every(({ sharedInputs }) => sharedInputs === undefined)) return part;
  const shared = sharedFor(part, owners) ?? [];
  const scopes = part.scopes.map(({ sharedInputs = {}, ...scope }) => {
    const values = Object.entries(sharedInputs).map(
      ([name, index]) => [name, shared[index] ?? null] as const,
    );
    return { ...scope, variables: { ...scope.variables, ...Object.fromEntries(values) } };
  });
  return { ...part, scopes };
}
