/**
 * A worker's result, a caught error or a key may quote a sensitive value, and the flow needs that text as it is. Views recognise
 * the quotation by the value. So when its variable goes, the snapshot lists the value for as long as something quotes it. It also
 * lists a part's value that is quoted outside that part, because a view reads only some parts.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { LargeValueMemo } from '../../../definitions/data/values/large-value-memo.ts';
import { isContext, type Value } from '../../../definitions/data/values/value.ts';
import {
  unescapableRunsOf,
  unescaped,
  type Unescaped,
} from '../../../definitions/notations/templates/unescaping.ts';
import type { Effect } from '../state/effect.ts';
import type { CompensationRecord, NamedValue, Part, Snapshot, Wait } from '../state/snapshot.ts';
import { PREFIX_CHARACTERS, searchableText, SensitiveValues, UNLISTED } from './sensitive-values.ts';
import { TextSearch } from './text-search.ts';
import { ValueTable } from './value-table.ts';

/** The listed values have at most this many characters together, because every turn parses them. */
export const MAX_QUOTED_CHARACTERS = 256 * 1024;

export const NO_NAMES: ReadonlySet<string> = new Set();

export interface Candidates {
  /** The turn has removed or overwritten the variables of these values. */
  readonly dropped: readonly NamedValue[];
  /** These dropped values were stored outside the parts, so a part that is not loaded may quote them. */
  readonly droppedShared: readonly NamedValue[];
  /** The outcome of an open call may quote these values or have these patterns, so they are listed without a search. */
  readonly droppedSent: readonly NamedValue[];
  /** A secret has chosen among these, which are listed without a search too (turn-options.ts). */
  readonly options: readonly NamedValue[];
  readonly inParts: readonly NamedValue[];
  /** The turn has computed these texts from parts of secrets, or has found that they may quote a tiny one. */
  readonly cut: readonly NamedValue[];
  /**
   * These texts of an answer may quote a transient secret, or this is null if the instance has no pattern of one. They are listed
   * even under a sensitive name, because a later call may take the secret out of them.
   */
  readonly suspects: readonly NamedValue[] | null;
  /** These names are sensitive in the whole instance, so whatever stands under them is hidden anyway. */
  readonly rootNames: ReadonlySet<string>;
}

/** Returns the values to list in a turn's snapshot. The second parameter is the snapshot before that turn. */
export function quotedValuesOf(
  { snapshot, effects }: { readonly snapshot: Snapshot; readonly effects: readonly Effect[] },
  { quotedValues: earlier = [], nextSequence }: Snapshot,
  { dropped, droppedShared, droppedSent, options, inParts, cut, suspects, rootNames }: Candidates,
): readonly NamedValue[] {
  const { parts = [], interruptedCalls = [] } = snapshot;
  const search = (
    wanted: readonly NamedValue[],
    data: () => unknown,
    hidden = rootNames,
  ): readonly NamedValue[] =>
    wanted.length === 0 ? wanted : quotedAmong(wanted, shownTextOf(data() as Value, hidden));
  const outsideParts = (): unknown => dataOutsideParts(snapshot);
  const everything = (): unknown => [outsideParts(), parts.map(dataOfPart)];
  // The request of an earlier turn may hold the value, so its outcome may quote it, whether that is kept or has yet to come.
  const awaitsOutcome =
    snapshot.waits.some(({ kind, id }) => kind === 'call' && id < nextSequence) ||
    interruptedCalls.some(({ state }) => state !== 'succeeded' && state !== 'failed');
  // While a loop runs, a part that is not loaded may quote an earlier value.
  const keepsAll = isLooping(snapshot) || awaitsOutcome;
  const kept = keepsAll ? earlier : search(earlier, everything, suspects === null ? rootNames : NO_NAMES);
  const sentAgain = keepsAll ? [] : sentAmong(earlier, effects);
  const isParted = snapshot.tokens.some(({ loop }) => loop?.isParted === true);
  const unchecked = [
    ...(isParted || awaitsOutcome ? droppedShared : []),
    ...droppedSent,
    ...options,
    ...sentAgain,
  ];
  // The snapshot lacks a call's request, which may be the only place that holds a computed text.
  const hasCall = isParted || snapshot.waits.some(({ kind }) => kind === 'call');
  const computed = hasCall ? cut : search(cut, everything);
  const gone = [...search(dropped, everything), ...search(suspects ?? [], everything, NO_NAMES)];
  const added = [...gone, ...search(inParts, outsideParts), ...unchecked, ...computed];
  if (added.length === 0) return kept;
  const known = new Set(kept.flatMap(([text, , field]) => (field === undefined ? text : [])));
  return added.every(([text]) => known.has(text)) ? kept : withinLimit([...kept, ...added], true);
}

export function isLooping({ tokens }: Snapshot): boolean {
  return tokens.some(({ loop }) => loop !== undefined);
}

/** Returns the values that lower-case texts quote. The texts are joined by NUL. */
export function quotedAmong(wanted: readonly NamedValue[], joined: string): readonly NamedValue[] {
  const values = new SensitiveValues();
  values.addQuoted(wanted);
  return values.quotedIn(joined);
}

/** Returns the values that the request of a call holds. */
export function sentAmong(values: readonly NamedValue[], effects: readonly Effect[]): readonly NamedValue[] {
  if (values.length === 0) return values;
  const requests = requestsIn(effects);
  return requests.length === 0 ? [] : writtenAmong(values, requests, effects);
}

/** A turn searches the same texts for several lists of values. */
const unescapedOfTurns = new WeakMap<readonly Effect[], Map<string, Unescaped>>();

/** Returns the values that the data quotes, also where a template has escaped them. */
function writtenAmong(
  values: readonly NamedValue[],
  data: Value,
  turn: readonly Effect[],
): readonly NamedValue[] {
  if (values.length === 0) return values;
  // An escape beside a short value may join it to a word, as in "%2522737".
  const mayBeEscaped = values.some(([text, , field]) => (field ? !field.isCommon : isEscapable(text)));
  return quotedAmong(values, mayBeEscaped ? readingOf(data, turn).readable : shownTextOf(data, NO_NAMES));
}

export interface Reading {
  /** Joins a value's texts, each also without the escapes that a template may have put into it. */
  readonly readable: string;
  /** Joins those that have more escapes than were undone. It is empty if there are none. */
  readonly unread: string;
}

export function isEscapable(text: string): boolean {
  return !/^[a-z\d]*$/.test(text);
}

export function mayHaveEscapes(text: string): boolean {
  return /[&\\"%\]]/.test(text);
}

export function readingOf(value: Value, turn: readonly Effect[] = []): Reading {
  const known = getOrAdd(unescapedOfTurns, turn, () => new Map<string, Unescaped>());
  const texts = [...new Set(shownTextOf(value, NO_NAMES).split('\0'))].map((text): Unescaped =>
    mayHaveEscapes(text) ? getOrAdd(known, text, () => unescaped(text)) : { forms: [text], unread: [] },
  );
  return {
    readable: texts.flatMap(({ forms }) => forms).join('\0'),
    unread: texts.flatMap(({ unread }) => unread).join('\0'),
  };
}

/** Guesses which texts a text holds that is escaped too often to be searched: those whose letters and digits it has. */
export function possibleIn(unread: string, texts: readonly string[]): ReadonlySet<string> {
  if (unread === '') return new Set();
  const found = new Set(new TextSearch(new Set(texts.flatMap(unescapableRunsOf))).foundIn(unread));
  return new Set(texts.filter((text) => unescapableRunsOf(text).every((run) => found.has(run))));
}

export function requestsIn(effects: readonly Effect[]): readonly Value[] {
  return effects.flatMap((effect) =>
    effect.kind === 'send' && effect.expectsAnswer
      ? [effect.body, effect.headers, ...(effect.unencoded ?? [])]
      : [],
  );
}

/** Counts the values that a request's body quotes outside the properties with one of the names. */
export function countQuoted(body: Value, values: SensitiveValues, names: ReadonlySet<string>): number {
  return values.isEmpty ? 0 : values.quotedIn(shownTextOf(body, names)).length;
}

/** @param marksOverflow values that do not fit turn the list into `UNLISTED`, instead of being left out */
export function withinLimit(values: Iterable<NamedValue>, marksOverflow = false): readonly NamedValue[] {
  const listed: NamedValue[] = [];
  let room = MAX_QUOTED_CHARACTERS;
  for (const value of new ValueTable(values).byText.values()) {
    const [whole, name] = value;
    const text = whole.length > room ? whole.slice(0, PREFIX_CHARACTERS).replace(/\p{Cs}$/u, '') : whole;
    if (text === UNLISTED || (text.length > room && marksOverflow)) return [[UNLISTED, name]];
    if (text.length > room) continue;
    room -= text.length;
    listed.push(text === whole ? value : [text, name]);
  }
  return listed;
}

export function dataOutsideParts(snapshot: Snapshot): unknown {
  const { parts = [], aliases, agenda = [], interruptedCalls = [] } = snapshot;
  return [
    dataIn(snapshot),
    snapshot.undoValues?.map(([, value]) => value),
    aliases.map(({ value }) => value),
    interruptedCalls.map(({ variables }) => variables),
    agenda.map(({ variables, payload }) => [variables, payload]),
    parts.map(({ waits }) => waits.map(computedNameOf)),
  ];
}

export function dataOfPart(part: Part): unknown {
  return [dataIn(part), part.output];
}

function dataIn({ scopes, tokens, waits, compensations = [] }: Snapshot | Part): unknown {
  return [
    compensations.map(dataOfRecord),
    scopes.map(({ variables }) => variables),
    tokens.map(({ loop }) => [Object.values(loop?.outputs ?? {}), loop?.earlierOutputs]),
    tokens.map(({ message }) => message && [message.payload, message.headers, message.event]),
    tokens.map(({ caught = [] }) => caught.map(({ error }) => [error.code, error.message])),
    tokens.map(({ compensating }) => compensating?.groups.flat().map(({ record }) => dataOfRecord(record))),
    waits.map((wait) => [
      computedNameOf(wait),
      'locals' in wait && wait.locals,
      wait.kind === 'user-task' && [wait.task?.title, wait.task?.description, wait.task?.excludedUsers],
    ]),
  ];
}

/** A chunk is passed on whole, so that its text is remembered. */
function dataOfRecord({ variables, records, isChunk }: CompensationRecord): unknown {
  return isChunk === true ? records : [variables, records?.map(dataOfRecord)];
}

function computedNameOf(wait: Wait): string | null {
  if (wait.kind === 'signal') return wait.name;
  return wait.kind === 'message' ? wait.channel : null;
}

interface ShownText {
  readonly names: ReadonlySet<string>;
  readonly text: string;
}

const shownTexts = new LargeValueMemo<ShownText>();
/** A turn asks for the same value with and without names, and one memo would forget each in turn. */
const wholeTexts = new LargeValueMemo<ShownText>();

/** Joins the keys and scalars of a value in lower case, without the properties that have one of the names. */
export function shownTextOf(value: Value | undefined, names: ReadonlySet<string>): string {
  if (!Array.isArray(value) && !isContext(value)) return searchableText(value ?? null);
  const memo = names === NO_NAMES ? wholeTexts : shownTexts;
  const known = memo.get(value);
  if (known?.names === names) return known.text;
  const items = isContext(value)
    ? Object.entries(value)
        .filter(([key]) => !names.has(key))
        .flat()
    : (value as readonly Value[]);
  const text = items.map((item) => shownTextOf(item, names)).join('\0');
  memo.offer(value, { names, text });
  return text;
}
