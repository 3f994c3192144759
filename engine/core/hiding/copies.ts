/**
 * A worker may return a tiny secret under another key. Hiding that value wherever it stands would tell it, as in the seats 16,
 * [withheld] and 18. So the instance takes the key for a sensitive name (former-names.ts), and the turn runs again with it.
 *
 * It takes the receiving variables instead if the value has no key, if other data has a longer value under it, or if the keys are many.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { isContext, type Context, type Value } from '../../../definitions/data/values/value.ts';
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import { openNamesOf } from '../../../definitions/package/sensitive-names.ts';
import { mapLeaves } from '../messages/redactions.ts';
import type { FormerName, Snapshot } from '../state/snapshot.ts';
import { isBare, leavesOf, TINY_KEY, type Arrival, type Leaf } from './arrivals.ts';
import type { Options } from './computed/listed-options.ts';
import { asCopyNames, keysIn } from './former-names.ts';
import { byShape, byValue, ShortWords, THREE_LETTERS, type TinySecret } from './lookalikes.ts';
import { searchableText } from './sensitive-values.ts';

/** The number is a guess. It keeps the list short if a result is a table with a key for each product. */
const MAX_NAMES = 20;

/** Maps each key with a possible copy to its secret. A value outside any object has the key null. */
type Found = ReadonlyMap<string | null, TinySecret>;

export interface Destination {
  readonly before: Snapshot;
  readonly processes: readonly ProcessDefinition[];
  /** The receiving scope hides these names, and has declared those with `sensitive: false`. */
  readonly hidden: ReadonlySet<string>;
  readonly open: readonly string[];
  /** The variables of each scope before the turn, and those that the turn has written. */
  readonly earlier: readonly Context[];
  readonly written: readonly Context[];
  /** The call writes these variables, perhaps only after a repair. */
  readonly outputs: readonly string[];
}

export interface Copies {
  /** The instance does not hide these names yet. */
  readonly names: readonly FormerName[];
  /** No name hides the copies under these keys in the arrival itself. */
  readonly unnamed: Found;
}

export const NO_COPIES: Copies = { names: [], unnamed: new Map() };

export function copiesOf(
  arrival: Arrival,
  secrets: readonly TinySecret[],
  options: Options | null,
  to: Destination,
): Copies {
  const leaves = options === null ? [] : optionsAmong(leavesOf(arrival.value, to.hidden), secrets, options);
  const found: Found = new Map([
    ...keysWithCopies(arrival, secrets, to.hidden),
    ...leaves.map(([key, text]) => [key, { text, name: options?.name ?? '', field: null }] as const),
  ]);
  if (found.size === 0) return NO_COPIES;
  const { open, processes } = to;
  const receivers = receiversOf(found, new Set(leaves.map(([, text]) => text)), to);
  const closed = [...receivers].filter((name) => !open.includes(name));
  if (receivers.size > 0 && closed.length === 0) return NO_COPIES;
  const keys = [...found].flatMap(([key, { field }]) =>
    key === null || (open.includes(key) && receivers.has(key)) ? [] : { key, field },
  );
  const unhidden = closed.filter((name) => !to.hidden.has(name));
  // A failed instance keeps a result for a later turn, which writes it into the history and may merge it.
  const isKept = receivers.size === 0 && to.before.status === 'failed';
  const takesKeys =
    isKept ||
    (unhidden.length > 0 &&
      !found.has(null) &&
      areFree(
        keys.map(({ key }) => key),
        receivers,
        to,
      ));
  return takesKeys
    ? { ...NO_COPIES, names: keys.flatMap(({ key, field }) => asCopyNames(key, field, processes)) }
    : {
        names: unhidden.flatMap((name) => asCopyNames(name, found.get(name)?.field ?? null, processes)),
        unnamed: found,
      };
}

/** A listed option is hidden by its value. Beside a tiny one it counts as a copy too, or the two would be hidden differently. */
function optionsAmong(
  leaves: readonly Leaf[],
  secrets: readonly TinySecret[],
  options: Options,
): readonly Leaf[] {
  if (options.hasUnlisted) return leaves;
  if (!secrets.some(({ field }) => field === null)) return [];
  return leaves.filter(([, text]) => options.get(text.toLowerCase()) !== undefined);
}

/** Whether the payload of a history entry may show a copy that no name hides. */
export function showsCopy(payload: Value, { unnamed }: Copies): boolean {
  if (unnamed.size === 0) return false;
  return isContext(payload) || !unnamed.has(null)
    ? [...keysIn(payload)].some((key) => unnamed.has(key))
    : true;
}

function keysWithCopies(
  { source, value }: Arrival,
  secrets: readonly TinySecret[],
  hidden: ReadonlySet<string>,
): Found {
  const byField = new Map<string, TinySecret[]>();
  for (const secret of secrets) {
    // Three letters are found by their value, under any key.
    const field = secret.field === null || THREE_LETTERS.test(secret.text) ? '' : wordsOfKey(secret.field);
    getOrAdd(byField, field, () => []).push(secret);
  }
  const grouping = source === 'person' ? byValue : byShape;
  const wordsByField = [...byField]
    .toSorted(([one], [other]) => one.length - other.length)
    .map(([field, own]) => [field, new ShortWords(own, grouping)] as const);
  const textsByKey = new Map<string | null, Set<string>>();
  // A person's own number or Yes is no copy, but a reason may consist of the secret alone.
  for (const [key, text] of leavesOf(value, hidden, source === 'person'))
    if (isBare(text)) getOrAdd(textsByKey, key, () => new Set()).add(text);
  const found = new Map<string | null, TinySecret>();
  for (const [key, texts] of textsByKey) {
    const keyWords = wordsOfKey(key ?? '');
    const [secret] = wordsByField.flatMap(([field, words]) =>
      namesField(keyWords, field) ? [...texts].flatMap((text) => words.firstIn(text) ?? []) : [],
    );
    if (secret !== undefined) found.set(key, secret);
  }
  return found;
}

/** Turns `exp_month` or `expMonth` into " exp month ", in which " month " is found. */
export function wordsOfKey(key: string): string {
  return ` ${key.replace(/(?<=\p{Ll})(?=\p{Lu})|[-_. ]+/gu, ' ').toLowerCase()} `;
}

/** `expmonth` names the field `month`, but `paid` does not name `id`. */
function namesField(keyWords: string, field: string): boolean {
  const letters = field.replaceAll(' ', '');
  return keyWords.includes(field) || (letters.length > 3 && keyWords.replaceAll(' ', '').includes(letters));
}

/** @param texts these are copies, whatever they look like */
function receiversOf(
  found: Found,
  texts: ReadonlySet<string>,
  { hidden, written, outputs }: Destination,
): ReadonlySet<string> {
  const words = new ShortWords([...found.values()], byShape);
  const hasCopy = (name: string, value: Value): boolean =>
    found.has(name) ||
    (found.has(null) && TINY_KEY.test(name)) ||
    leavesOf(value, hidden).some(
      ([key, text]) =>
        found.has(key) &&
        (texts.has(text) || (key === null ? words.firstIn(text) !== undefined : isBare(text))),
    );
  const variables = written.flatMap((each) => Object.entries(each));
  return new Set([...outputs, ...variables.flatMap(([name, value]) => (hasCopy(name, value) ? name : []))]);
}

/** Whether the keys can be hidden without hiding longer values, such as `order.id` beside a result's `id`. */
function areFree(keys: readonly string[], receivers: ReadonlySet<string>, to: Destination): boolean {
  const listed = new Set(to.before.formerNames?.variables.map(({ name }) => name));
  if (listed.size + keys.length > MAX_NAMES) return false;
  const others = to.earlier.map((variables) =>
    Object.fromEntries(Object.entries(variables).filter(([name]) => !receivers.has(name))),
  );
  const taken = keysIn(withoutTiny(others), to.hidden, new Set(to.processes.flatMap(openNamesOf)));
  return !keys.some((key) => taken.has(key));
}

function withoutTiny(data: Value): Value {
  return mapLeaves(data, '', (_, leaf) => (searchableText(leaf).length < 3 ? null : leaf));
}
