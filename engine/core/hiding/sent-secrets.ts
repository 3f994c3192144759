/**
 * The answer to a call may quote a transient secret that its request has held, and the snapshot must not keep that value. So it
 * lists the value's pattern of letters, digits and signs. Each text of an answer that has the pattern is then listed as a secret.
 * If a later call gets such a text, the parts with the pattern are listed too, because its answer may quote the secret alone.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { Value } from '../../../definitions/data/values/value.ts';
import type { Effect } from '../state/effect.ts';
import type { NamedValue } from '../state/snapshot.ts';
import type { Stimulus } from '../state/stimulus.ts';
import { arrivalOf, leavesOf } from './arrivals.ts';
import { keysIn } from './former-names.ts';
import type { UnknownValues } from './lookalikes.ts';
import { MAX_QUOTED_CHARACTERS, NO_NAMES, sentAmong, withinLimit } from './quoted-values.ts';
import { PREFIX_CHARACTERS, UNLISTED } from './sensitive-values.ts';
import { listedKey, MAX_SHORT_CHARACTERS, standsOut } from './short-fields.ts';
import { TextSearch } from './text-search.ts';
import { isTiny } from './tiny-secrets.ts';

/** No text matches a listed value that begins so, because texts are searched in lower case. */
const PATTERN = 'PATTERN ';

/** Such an entry has a pattern whose call has ended. It judges no answer, and only finds the secret in listed texts. */
const IDLE = 'IDLE ';

/** The start of a longer value tells it from ordinary texts well enough. */
const MAX_PATTERN_LENGTH = 32;

/** A repeated part takes no room in the list. It counts a little, so that the search ends soon. */
const SHARE_OF_REPEAT = 1 / 64;

/** The pattern has the length of the text, so a position in one is a position in the other. */
function patternOf(text: string): string {
  return text.replace(/[^]/g, (unit) => {
    if (/\p{Nd}/u.test(unit)) return '0';
    if (/\p{L}/u.test(unit)) return 'a';
    return /\s/.test(unit) ? ' ' : '-';
  });
}

/** The secret of such a pattern is inside a stored text, the text of a loop's run, or a request (embedded-values.ts). */
const HOLDERS = ['text', 'run', 'request'] as const;
type Holder = (typeof HOLDERS)[number];

/** Returns the entries that stand for the values in the snapshot's list. A tiny secret has its own (tiny-secrets.ts). */
export function asPatterns(values: readonly NamedValue[], holder?: Holder): readonly NamedValue[] {
  return values
    .filter((value) => !isTiny(value))
    .flatMap(([text, name, field]) =>
      // A message that quotes a value escapes its quotes and line breaks.
      [text, JSON.stringify(text).slice(1, -1)].map((form): NamedValue => {
        const pattern = patternOf(form.slice(0, MAX_PATTERN_LENGTH));
        const shape = [pattern, listedKey(field?.key ?? null), Math.min(form.length, PREFIX_CHARACTERS)];
        return [PATTERN + JSON.stringify(holder ? [...shape, holder] : shape), name];
      }),
    );
}

/** Returns the listed patterns that have the holder, each as the pattern of a stored text. */
export function patternsOfHolder(listed: readonly NamedValue[], holder: Holder): readonly NamedValue[] {
  const end = `"${holder}"]`;
  return listed
    .filter(([entry]) => entry.startsWith(PATTERN) && entry.endsWith(end))
    .map(([entry, name]) => [`${entry.slice(0, -end.length)}"text"]`, name]);
}

/** Returns a search for the patterns of secrets that were inside longer texts, because an error may quote such a secret alone. */
export function embeddedPatternsIn(listed: readonly NamedValue[]): UnknownValues | null {
  const entries = HOLDERS.flatMap((holder) => patternsOfHolder(listed, holder));
  const [, name] = entries[0] ?? [];
  if (name === undefined) return null;
  const byPattern = patternsIn(entries, [PATTERN]);
  const search = new TextSearch(byPattern.keys());
  const spansIn: UnknownValues['spansIn'] = (text) =>
    [...matchesIn(text, byPattern, search)].map(({ at, length }) => [at, Math.min(at + length, text.length)]);
  return { name, spansIn };
}

interface Wanted {
  readonly name: string;
  /** The value is a short field with this key, so it counts only as a word of its own. */
  readonly key: string | null;
  readonly length: number;
}

function patternsIn(listed: readonly NamedValue[], kinds: readonly string[]): ReadonlyMap<string, Wanted[]> {
  const byPattern = new Map<string, Wanted[]>();
  for (const [entry, name] of listed) {
    const kind = kinds.find((each) => entry.startsWith(each));
    if (kind === undefined) continue;
    const [pattern, key, length] = JSON.parse(entry.slice(kind.length)) as [string, string | null, number];
    getOrAdd(byPattern, pattern, () => []).push({ name, key, length });
  }
  return byPattern;
}

/** Keeps the patterns that the new list has lost, for as long as it has a text in which they may find a secret. */
export function withIdlePatterns(
  listed: readonly NamedValue[],
  earlier: readonly NamedValue[],
): readonly NamedValue[] {
  if (listed === earlier) return listed;
  const patterns = earlier.filter(isPattern);
  if (patterns.length === 0 || !listed.some(isText)) return listed;
  const present = new Set(listed.map(([entry]) => entry));
  const idle = patterns
    .filter(([entry]) => !present.has(entry))
    .map(([entry, name]): NamedValue => [entry.replace(PATTERN, IDLE), name]);
  return withinLimit([...listed, ...idle], true);
}

export function isPattern([entry]: NamedValue): boolean {
  return entry.startsWith(PATTERN) || entry.startsWith(IDLE);
}

export function isText([entry]: NamedValue): boolean {
  return !/^[A-Z]/.test(entry);
}

/**
 * Returns the parts that may be a secret, of the listed texts that a request holds, or `UNLISTED` if they do not fit the list.
 * @param added the texts that this turn lists
 * @param computed the texts that it has computed from sensitive variables, which may hold a listed text
 * @param stored returns the texts of the stored variables, joined by NUL
 */
export function partsPassedOn(
  earlier: readonly NamedValue[],
  added: readonly NamedValue[],
  computed: readonly NamedValue[],
  effects: readonly Effect[],
  stored: () => string,
): readonly NamedValue[] {
  const byPattern = patternsIn(earlier, [PATTERN, IDLE]);
  if (byPattern.size === 0) return [];
  const sent = withWholeTexts(sentAmong(earlier, effects), stored);
  const parts = partsOf([...sent, ...sentAmong(added, effects)], byPattern);
  const inComputed = partsOf(sentAmong(computed, effects), byPattern);
  const overflow = [parts, inComputed].find(([first]) => first?.[0] === UNLISTED);
  if (overflow !== undefined || inComputed.length === 0) return overflow ?? parts;
  // Any other part may be a new transient secret, which must not be stored.
  const listed = [...earlier, ...added].map(([text]) => text).join('\0');
  const known = new Set(new TextSearch(inComputed.map(([text]) => text)).foundIn(listed));
  return [...parts, ...inComputed.filter(([text]) => known.has(text))];
}

/** The list has only the start of a text that did not fit, and the secret may come after it. */
function withWholeTexts(texts: readonly NamedValue[], stored: () => string): readonly NamedValue[] {
  const starts = texts.filter(
    ([{ length }]) => length === PREFIX_CHARACTERS || length === PREFIX_CHARACTERS - 1,
  );
  if (starts.length === 0) return texts;
  const long = new Set(
    stored()
      .split('\0')
      .filter(({ length }) => length > PREFIX_CHARACTERS),
  );
  const whole = [...long].flatMap((text): readonly NamedValue[] => {
    const found = starts.find(([start]) => text.startsWith(start));
    return found === undefined ? [] : [[text, found[1]]];
  });
  return [...texts, ...whole];
}

/** Returns the computed texts that have taken over a part with a pattern from a listed text. A later turn may pass them on. */
export function computedSuspects(
  earlier: readonly NamedValue[],
  added: readonly NamedValue[],
  computed: readonly NamedValue[],
): readonly NamedValue[] {
  if (computed.length === 0) return computed;
  const byPattern = patternsIn(earlier, [PATTERN, IDLE]);
  if (byPattern.size === 0) return [];
  const parts = partsOf(computed, byPattern);
  if (parts.length === 0) return parts;
  if (parts[0]?.[0] === UNLISTED) return computed.map(asWordIfShort);
  const listed = [...earlier, ...added].map(([text]) => text).join('\0');
  const known = new TextSearch(new TextSearch(parts.map(([text]) => text)).foundIn(listed));
  return computed.filter(([text]) => known.foundIn(text).length > 0).map(asWordIfShort);
}

function partsOf(
  texts: readonly NamedValue[],
  byPattern: ReadonlyMap<string, readonly Wanted[]>,
): readonly NamedValue[] {
  const search = new TextSearch(byPattern.keys());
  const parts: NamedValue[] = [];
  const seen = new Set<string>();
  let room = MAX_QUOTED_CHARACTERS;
  for (const [text] of texts.filter(isText))
    for (const { at, name, key, length } of matchesIn(text, byPattern, search)) {
      const part = text.slice(at, at + length).replace(/^\p{Cs}|\p{Cs}$/gu, '');
      const id = `${key ?? ''}\0${part}`;
      room -= seen.has(id) ? part.length * SHARE_OF_REPEAT : part.length;
      if (room < 0) return [[UNLISTED, name]];
      if (seen.has(id)) continue;
      seen.add(id);
      for (const form of withUnescaped(part))
        parts.push(key === null ? asWordIfShort([form, name]) : [form, name, { key }]);
    }
  return parts;
}

/** A call that parses a text as JSON finds the secret without its escapes. */
function withUnescaped(part: string): readonly string[] {
  if (!part.includes('\\')) return [part];
  try {
    return [part, (JSON.parse(`"${part}"`) as string).toLowerCase()];
  } catch {
    return [part];
  }
}

function* matchesIn(
  text: string,
  byPattern: ReadonlyMap<string, readonly Wanted[]>,
  search: TextSearch,
): Generator<Wanted & { readonly at: number }> {
  const own = patternOf(text);
  for (const pattern of search.foundIn(own))
    for (const wanted of byPattern.get(pattern) ?? [])
      for (let at = own.indexOf(pattern); at !== -1; at = own.indexOf(pattern, at + 1))
        if (wanted.key === null || standsOut(text, at, at + pattern.length, wanted.key))
          yield { ...wanted, at };
}

/** Returns the texts that a program has sent with the stimulus, and that have one of the listed patterns. */
export function textsWithPatterns(stimulus: Stimulus, listed: readonly NamedValue[]): readonly NamedValue[] {
  const byPattern = patternsIn(listed, [PATTERN]);
  if (byPattern.size === 0) return [];
  const search = new TextSearch(byPattern.keys());
  const answer = answerIn(stimulus);
  const keys = [...keysIn(answer)];
  const otherKeys = keys.filter((key) => !/^[\p{L}_-]+$/u.test(key));
  const texts = lowered([...otherKeys, ...leavesOf(answer, NO_NAMES).map(([, text]) => text)]);
  const inTexts = texts.flatMap((text): readonly NamedValue[] => {
    const [found] = matchesIn(text, byPattern, search);
    return found === undefined ? [] : [asWordIfShort([text, found.name])];
  });
  // A key that is a mere word mostly names a field, so it counts only if it could be the whole secret.
  const asKeys = lowered(keys).flatMap((text): readonly NamedValue[] => {
    const found = byPattern
      .get(patternOf(text.slice(0, MAX_PATTERN_LENGTH)))
      ?.find(({ key }) => key === null);
    return found === undefined ? [] : [asWordIfShort([text, found.name])];
  });
  return [...inTexts, ...asKeys];
}

/** A value such as "paid" or "2027" must not hide each text that has these characters. */
export function asWordIfShort([text, name]: NamedValue): NamedValue {
  return text.length <= MAX_SHORT_CHARACTERS ? [text, name, { key: name.toLowerCase() }] : [text, name];
}

function lowered(texts: readonly string[]): readonly string[] {
  return [...new Set(texts.map((text) => text.toLowerCase()))];
}

function answerIn(stimulus: Stimulus): Value {
  // The intake has compared an error with the request itself, so a text that it has left whole quotes nothing.
  if (stimulus.kind === 'callError' || stimulus.kind === 'callFailed') {
    const { message, shownMessage = message } = stimulus;
    return [shownMessage === message ? null : message, 'variables' in stimulus ? stimulus.variables : null];
  }
  const arrival = arrivalOf(stimulus);
  return arrival?.source === 'program' ? [arrival.value, arrival.details ?? null] : null;
}
