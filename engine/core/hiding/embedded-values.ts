/**
 * Lists the secrets inside a stored hidden text, such as a rendered request. A call may send that text after their variables have
 * gone, and the answer may quote one of them alone.
 */
import type { Value } from '../../../definitions/data/values/value.ts';
import type { Effect } from '../state/effect.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { NamedValue, Part, Scope, Snapshot } from '../state/snapshot.ts';
import { Holders, keyTextsOf, type Held } from './computed/holders.ts';
import type { OrdinaryData, ScopeData } from './ordinary-data.ts';
import {
  dataOfPart,
  dataOutsideParts,
  isLooping,
  MAX_QUOTED_CHARACTERS,
  mayHaveEscapes,
  NO_NAMES,
  quotedAmong,
  requestsIn,
  sentAmong,
  shownTextOf,
} from './quoted-values.ts';
import type { CutSecrets } from './read-secrets.ts';
import { hasTransientIn, namesIn } from './scope-names.ts';
import { SensitiveValues } from './sensitive-values.ts';
import { asPatterns, isText, patternsOfHolder } from './sent-secrets.ts';
import { MAX_SHORT_CHARACTERS } from './short-fields.ts';
import { withoutOpen } from './shown-values.ts';
import { variablesByScope } from './snapshot-values.ts';
import { asFormer, changedOf, EMBEDDED, formerSecretsIn, withFewFields } from './tiny-secrets.ts';

/** Once the list has so many values or is half full, the secrets of a loop's runs are listed by their patterns. The number is a guess. */
const MAX_LISTED_IN_LOOP = 1_000;

export interface Turn {
  readonly before: Snapshot;
  readonly snapshot: Snapshot;
  readonly effects: readonly Effect[];
  readonly scopes: readonly LiveScope[];
}

export interface Secrets {
  /** The turn has removed or overwritten the variables of these values, or has cut them from a secret. */
  readonly dropped: readonly NamedValue[];
  /** An earlier turn has stored these dropped values outside the parts, so none is transient. */
  readonly droppedShared: readonly NamedValue[];
  /** It has stored these in a part. */
  readonly droppedInParts: readonly NamedValue[];
  readonly inParts: readonly NamedValue[];
  readonly computed: readonly NamedValue[];
  readonly sources: CutSecrets['sources'];
  /** The turn has computed these texts of its requests. */
  readonly requests: Holders;
  readonly values: () => SensitiveValues;
  readonly ordinary: OrdinaryData;
}

/** Leaves out the computed texts that quote a known secret, or that an open variable shows. */
export function unrecognised(
  texts: readonly NamedValue[],
  { scopes }: Turn,
  { values }: Secrets,
): readonly NamedValue[] {
  return withoutOpen(
    texts.filter(([text]) => values().quotedIn(text).length === 0),
    scopes,
    values,
  );
}

export function embeddedInStored(turn: Turn, secrets: Secrets): readonly NamedValue[] {
  return new EmbeddedValues(turn, secrets).entries();
}

class EmbeddedValues {
  readonly #turn: Turn;
  readonly #secrets: Secrets;
  readonly #isLooping: boolean;
  readonly #earlier: readonly NamedValue[];
  #live: ReadonlyMap<number, LiveScope> | undefined;

  constructor(turn: Turn, secrets: Secrets) {
    this.#turn = turn;
    this.#secrets = secrets;
    this.#isLooping = isLooping(turn.snapshot);
    this.#earlier = turn.before.quotedValues ?? [];
  }

  entries(): readonly NamedValue[] {
    const { dropped, droppedShared, droppedInParts, inParts, computed, sources, ordinary } = this.#secrets;
    const hasNews = dropped.length + computed.length + sources.size + inParts.length > 0;
    if (!hasNews && (this.#isLooping || this.#earlier.length === 0)) return this.#collectedPatterns();
    const shared = this.#holdersOf(this.#sharedTexts());
    const inRuns = this.#holdersOf(
      (this.#turn.snapshot.parts ?? []).flatMap((part) => this.#textsOfPart(part)),
    );
    const stored = [...droppedShared, ...droppedInParts];
    const tiny = [shared, inRuns].flatMap((holders) => [
      ...holders.tinySourcesAmong(() => ordinary.tinySecrets()),
      ...holders.tinyResults(),
    ]);
    return [
      ...this.#stillHeld(shared),
      // A later turn of the loop will not search a shared text again, so the secrets that a run has put into it are listed now.
      ...this.#newIn(shared, [...dropped, ...inParts], stored),
      ...this.#newIn(inRuns, dropped, stored),
      ...withFewFields(tiny).map((each) => asFormer(each, EMBEDDED)),
      ...this.#collectedPatterns(),
    ];
  }

  /** Returns the earlier entries whose text is still there. A pattern or a shape does not tell its text, so any will do. */
  #stillHeld(shared: Holders): readonly NamedValue[] {
    const sent = this.#holdersOf(this.#sentAndDropped());
    const inSent = sent.containing(this.#secrets.droppedShared.filter(isShortValue));
    // While a loop runs, the whole list is kept anyway.
    if (this.#isLooping || (shared.isEmpty && sent.isEmpty)) return inSent;
    const [words, others] = [this.#earlier.filter(isWord), this.#earlier.filter((value) => !isWord(value))];
    return [
      ...inSent,
      ...[shared, sent].flatMap((holders) => [...holders.containing(others), ...holders.quoted(words)]),
      ...patternsOfHolder(this.#earlier, 'text'),
      ...formerSecretsIn(this.#earlier, EMBEDDED).map((each) => asFormer(each, EMBEDDED)),
    ];
  }

  /** Returns the texts that this turn has dropped, and that one of its requests may hold. */
  #sentAndDropped(): readonly string[] {
    const { before, snapshot, effects } = this.#turn;
    if (requestsIn(effects).length === 0) return [];
    const gone = this.#secrets.dropped.filter(isText);
    const sent = [...sentAmong(gone, effects), ...this.#secrets.requests.computedFrom(gone)];
    return [...textsOf(sent), ...hiddenKeysIn(this.#variablesIn(before.scopes, snapshot))];
  }

  /** @param stored an earlier turn has stored these values, and may have joined them to a text without leaving a trace */
  #newIn(
    holders: Holders,
    values: readonly NamedValue[],
    stored: readonly NamedValue[],
  ): readonly NamedValue[] {
    const { quoted, likely } = this.#heldBy(holders, values);
    // An unrelated text may have a short number by chance.
    const numbers = quoted.filter((value) => isShortValue(value) && /^\d+$/.test(value[0]));
    const traced = new Set(holders.computedFrom(numbers));
    const untraced = new Set(numbers.filter((value) => !traced.has(value)));
    const computed = holders.computed();
    const unsure = [
      ...likely,
      ...untraced,
      ...(computed.isEmpty ? [] : computed.holding(this.#earlier.filter(isWord)).likely),
    ];
    const joined = holders.containing(stored).filter((value) => this.#isInnermost(value));
    // A transient value is stored only if a text surely has it.
    const lasting = [...joined, ...(hasTransientIn(this.#turn.scopes) ? [] : unsure)].map(asJoined);
    const byValue = [...quoted.filter((value) => !untraced.has(value)), ...lasting];
    const isFull = this.#isLooping && isCrowded([...new Set(textsOf([...this.#earlier, ...byValue]))]);
    const known = new Set(textsOf(lasting));
    return [
      ...(isFull ? asPatterns(byValue, 'run') : byValue),
      ...asPatterns(
        unsure.filter(([text]) => !known.has(text)),
        'text',
      ),
    ];
  }

  /** Finds the values in the texts, and the results that this turn has computed from secrets. */
  #heldBy(holders: Holders, values: readonly NamedValue[]): Held {
    const { computed } = this.#secrets;
    const own = holders.holding(values);
    // A secret contains the short parts that were cut from it, so these are looked for only in computed texts.
    const results = [
      holders.holding(computed.filter((value) => !isShortValue(value))),
      holders.computed().holding(computed.filter(isShortValue)),
    ];
    const allOf = (kind: keyof Held): readonly NamedValue[] => [
      ...own[kind].filter((value) => this.#isInnermost(value)),
      ...unrecognised(
        results.flatMap((each) => each[kind]),
        this.#turn,
        this.#secrets,
      ),
    ];
    return { quoted: allOf('quoted'), likely: allOf('likely') };
  }

  /** Each earlier value of a growing text is a part of the next, and the secret inside them is enough. */
  #isInnermost([text]: NamedValue): boolean {
    const inner = this.#secrets.values().foundIn(text);
    return !inner.some(([{ length }]) => length > MAX_SHORT_CHARACTERS && length < text.length);
  }

  /** The patterns of a loop's runs end with it, unless it leaves a text that may hold their secrets. */
  #collectedPatterns(): readonly NamedValue[] {
    const { before, snapshot, effects } = this.#turn;
    const looping = new Set(snapshot.tokens.flatMap(({ id, loop }) => (loop ? id : [])));
    if (before.tokens.every(({ id, loop }) => loop === undefined || looping.has(id))) return [];
    const patterns = patternsOfHolder(this.#earlier, 'run');
    if (patterns.length === 0) return patterns;
    const leavesText = this.#sharedTexts().length > 0 || sentAmong(this.#secrets.dropped, effects).length > 0;
    return leavesText ? patterns : [];
  }

  /** Returns the hidden texts outside the parts, and those that the instance keeps beside its variables, as for compensation. */
  #sharedTexts(): readonly string[] {
    const { before, snapshot } = this.#turn;
    const { dropped, droppedShared, values } = this.#secrets;
    const kept = (): string => keptTextOf(snapshot, dataOutsideParts({ ...snapshot, scopes: [] }));
    // A loop has many turns, so these search only the texts that they have changed or moved, unless a shared secret has gone.
    if (this.#isLooping && droppedShared.length === 0) {
      const moved = dropped.length === 0 ? [] : quotedAmong(dropped, kept());
      return [...this.#sensitiveTextsIn(snapshot.scopes, before), ...textsOf(moved)];
    }
    const shown = shownTextOf(
      snapshot.scopes.map(({ variables }) => variables),
      NO_NAMES,
    ).split('\0');
    const escaped = shown.filter((text) => mayHaveEscapes(text) && values().quotedIn(text).length > 0);
    return [...this.#sensitiveTextsIn(snapshot.scopes), ...escaped, ...kept().split('\0')];
  }

  #textsOfPart(part: Part): readonly string[] {
    const kept = keptTextOf(part, dataOfPart({ ...part, scopes: [] }));
    return [...this.#sensitiveTextsIn(part.scopes), ...kept.split('\0')];
  }

  #sensitiveTextsIn(stored: readonly Scope[], other?: Snapshot): readonly string[] {
    const read = this.#variablesIn(stored, other);
    const secrets = new SensitiveValues({ findsShort: true });
    for (const { variables, names } of read) secrets.collectVariables(variables, names);
    return [...textsOf(secrets.collected()), ...hiddenKeysIn(read)];
  }

  /** @param other only the variables that differ in this snapshot are returned */
  #variablesIn(stored: readonly Scope[], other?: Snapshot): readonly Variables[] {
    const live = (this.#live ??= new Map(this.#turn.scopes.map((scope) => [scope.id, scope])));
    const same = other && variablesByScope(other);
    return stored.map(({ id, variables }) => ({
      variables: changedOf(variables, same?.get(id)),
      names: namesIn(live.get(id) ?? null),
    }));
  }

  #holdersOf(texts: readonly string[]): Holders {
    return new Holders(texts, this.#secrets.sources, this.#turn.effects);
  }
}

type Variables = Pick<ScopeData, 'variables' | 'names'>;

function hiddenKeysIn(scopes: readonly Variables[]): ReadonlySet<string> {
  const hidden = scopes.flatMap(({ variables, names }) =>
    Object.entries(variables).filter(([name]) => names.has(name)),
  );
  return keyTextsOf(hidden.map(([, value]) => value));
}

function keptTextOf({ tokens }: Snapshot | Part, data: unknown): string {
  return shownTextOf([data, tokens.map(({ loop }) => [loop?.items, loop?.sharedInputs])] as Value, NO_NAMES);
}

function isCrowded(texts: readonly string[]): boolean {
  return (
    texts.length > MAX_LISTED_IN_LOOP ||
    texts.reduce((sum, { length }) => sum + length, 0) > MAX_QUOTED_CHARACTERS / 2
  );
}

function asJoined([text, name, field]: NamedValue): NamedValue {
  return field === undefined ? [text, name] : [text, name, { ...field, isJoined: true }];
}

/** Such an entry stays only while a text has it as a word. */
function isWord(value: NamedValue): boolean {
  return isShortValue(value) && value[2]?.isJoined !== true;
}

function isShortValue([text]: NamedValue): boolean {
  return text.length <= MAX_SHORT_CHARACTERS;
}

function textsOf(values: readonly NamedValue[]): readonly string[] {
  return values.filter(isText).map(([text]) => text);
}
