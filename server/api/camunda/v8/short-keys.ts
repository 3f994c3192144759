/**
 * Short keys fit a signed 64-bit integer, as Camunda's clients demand. Each stands for a long key (`keys.ts`).
 *
 * S1 A long key gets its short one when an answer first shows it. The pair is committed before that answer, and never changes.
 * S2 A request may use either form. A long key is always above 2^63, so the size tells them apart.
 * S3 A short key grants nothing. It is turned into the long one first, to which the caller's scope applies as before.
 */
import { InvariantError } from '../../../../base/invariant-error.ts';
import { newId } from '../../../../base/new-id.ts';
import { sha256 } from '../../../../base/sha256.ts';
import { isCalledInstanceId } from '../../../../engine/core/state/called-instance.ts';
import { claimKeys, readKeys } from '../../../../engine/store/camunda/keys.ts';
import type { Database } from '../../../../engine/store/driver/database.ts';
import { definitionPlaceOf, idOf, innerIdOf, keyOf } from './keys.ts';

const KEY_BITS = 63;
/** The other 43 bits hold the milliseconds of an id, until the year 2248. */
const COUNTER_BITS = 20;
/** From the second claim on, keys are spread over all 63 bits, so a third is needed only after a race with another replica. */
const MAX_CLAIMS = 8;

function isShort(key: string): boolean {
  return /^(?:0|[1-9]\d{0,18})$/.test(key) && BigInt(key) >> BigInt(KEY_BITS) === 0n;
}

/** Converts the keys of a request. Any text that is no known short key stays as it is, and then names nothing or is refused. */
export async function longKeysOf(database: Database, keys: readonly string[]): Promise<readonly string[]> {
  const short = keys.filter(isShort);
  if (short.length === 0) return keys;
  const known = new Map((await readKeys(database, short)).map((pair) => [pair.shortKey, pair.longKey]));
  return keys.map((key) => known.get(key) ?? key);
}

export async function longKeyOf(database: Database, key: string): Promise<string> {
  return (await longKeysOf(database, [key]))[0] ?? key;
}

/** Converts a key of either form to a UUID. Returns null if it is malformed. */
export async function idOfKey(database: Database, key: string): Promise<string | null> {
  return idOf(await longKeyOf(database, key));
}

/** Returns the short key of each long one. @param owners maps each long key to the root instance or the run of its answer */
export async function shortKeysOf(
  database: Database,
  owners: ReadonlyMap<string, string | null>,
): Promise<ReadonlyMap<string, string>> {
  const found = new Map<string, string>();
  for (let attempt = 0; ; attempt += 1) {
    const claims = [...owners]
      .filter(([longKey]) => !found.has(longKey))
      .map(([longKey, owner]) => ({
        longKey,
        shortKey: candidateFor(longKey, attempt),
        instanceId: definitionPlaceOf(longKey) === null ? owner : null,
      }));
    if (claims.length === 0) return found;
    if (attempt === MAX_CLAIMS)
      throw new InvariantError(`${claims.length} keys have found no free short key`);
    for (const { longKey, shortKey } of await claimKeys(database, claims)) found.set(longKey, shortKey);
  }
}

/** Makes a key that names nothing which can be looked up, such as that of a message. */
export function newKey(): string {
  return candidateFor(keyOf(newId()), 0);
}

/** The first candidate begins with the time of the id. So keys rise as ids do, and new rows go to the end of the index. */
function candidateFor(longKey: string, attempt: number): string {
  const hash = sha256(`${attempt} ${longKey}`).readBigUInt64BE();
  const id = attempt === 0 && definitionPlaceOf(longKey) === null ? innerIdOf(longKey) : null;
  if (id === null) return String(BigInt.asUintN(KEY_BITS, hash));
  const bits = BigInt(keyOf(id.slice(0, 36)));
  // The ids of called instances and of inner scopes repeat the time and the counter of their root.
  const counter = id.includes(':') || isCalledInstanceId(id) ? hash : bits >> 42n;
  const key = ((bits >> 80n) << BigInt(COUNTER_BITS)) | BigInt.asUintN(COUNTER_BITS, counter);
  return String(BigInt.asUintN(KEY_BITS, key));
}
