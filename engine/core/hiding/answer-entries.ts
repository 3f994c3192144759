/** Chooses the further entries of a snapshot's list by which the answers to calls are hidden. */
import type { Effect } from '../state/effect.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { NamedValue, Scope, Snapshot } from '../state/snapshot.ts';
import { Holders, isLong } from './embedded-values.ts';
import type { TinySecret } from './lookalikes.ts';
import { NO_NAMES, quotedAmong, readingOf, requestsIn, sentAmong, shownTextOf } from './quoted-values.ts';
import type { CutSecrets } from './read-secrets.ts';
import { hasTransientIn, namesIn, namesOf, namesOfSender } from './scope-names.ts';
import { SensitiveValues } from './sensitive-values.ts';
import { asPatterns, asWordIfShort, isText, partsWithPatterns } from './sent-secrets.ts';
import { MAX_SHORT_CHARACTERS } from './short-fields.ts';
import { withoutOpen } from './shown-values.ts';
import { variablesByScope } from './snapshot-values.ts';
import { asFormer, changedOf, EMBEDDED, formerSecretsIn, isTiny } from './tiny-secrets.ts';

interface Turn {
  readonly before: Snapshot;
  readonly snapshot: Snapshot;
  readonly effects: readonly Effect[];
  readonly scopes: readonly LiveScope[];
}

interface Secrets {
  /** The turn has removed or overwritten the variables of these values, or has cut them from a secret. */
  readonly dropped: readonly NamedValue[];
  /** An earlier turn has stored these dropped values, so none is transient. */
  readonly droppedShared: readonly NamedValue[];
  /** It has sent these without keeping them. */
  readonly unkept: readonly NamedValue[];
  readonly computed: readonly NamedValue[];
  readonly sources: CutSecrets['sources'];
  readonly values: () => SensitiveValues;
}

export function listedForAnswers(turn: Turn, secrets: Secrets): readonly NamedValue[] {
  const { snapshot, effects, scopes } = turn;
  const { dropped, unkept, computed, sources } = secrets;
  const sent = unrecognised(sentAmong(computed, effects), turn, secrets).map(asWordIfShort);
  // A request may have joined a short value to other characters, as a record of fixed width does.
  const requests = sources.size === 0 ? [] : shownTextOf(requestsIn(effects), NO_NAMES).split('\0');
  const joined = new Holders(requests, sources, effects)
    .computed()
    .holding(dropped.filter((value) => !isLong(value)));
  return [
    ...embeddedInStored(turn, secrets),
    ...collectedByLoop(turn, secrets),
    ...asPatterns([...unkept, ...joined]),
    ...sentUnnamed(unkept, scopes, effects),
    // A loop would list a value for each of its runs, and these have few patterns.
    ...(isLooping(snapshot) || hasTransientIn(scopes) ? asPatterns(sent) : sent),
  ];
}

function isLooping({ tokens }: Snapshot): boolean {
  return tokens.some(({ loop }) => loop !== undefined);
}

function unrecognised(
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

/** Returns the entries for the secrets that are a part of a stored sensitive text. */
function embeddedInStored(turn: Turn, secrets: Secrets): readonly NamedValue[] {
  const { before, snapshot, effects } = turn;
  const { dropped, droppedShared, computed, sources } = secrets;
  // A loop keeps the earlier values listed anyway.
  const earlier = isLooping(snapshot) ? [] : (before.quotedValues ?? []);
  if (earlier.length + dropped.length + computed.length === 0) return [];
  const holdersOf = (texts: readonly string[]): Holders => new Holders(texts, sources, effects);
  // A loop has many turns, so these search only what they have changed, unless a shared secret has gone.
  const since = isLooping(snapshot) && droppedShared.length === 0 ? before : undefined;
  const parts = (snapshot.parts ?? []).flatMap(({ scopes }) => scopes);
  const shared = holdersOf(sensitiveTextsIn(snapshot.scopes, turn, since));
  const inRuns = holdersOf(sensitiveTextsIn(parts, turn));
  const ofRuns = newlyEmbedded(inRuns, turn, secrets);
  // The turn that sends a text may also drop it.
  const sendable = [shared, holdersOf(requestsIn(effects).length > 0 ? textsOf(dropped) : [])];
  const known = [...earlier, ...droppedShared.filter((value) => !isLong(value))];
  // No later search can tell which text holds a tiny secret, so its shape stays listed while there is any.
  const shapes = [
    ...(sendable.every(({ isEmpty }) => isEmpty) ? [] : formerSecretsIn(earlier, EMBEDDED)),
    ...[shared, inRuns].flatMap((holders) => tinyEmbedded(holders, earlier, secrets)),
  ];
  return [
    ...sendable.flatMap((holders) => holders.containing(known)),
    ...newlyEmbedded(shared, turn, secrets),
    ...asPatterns(ofRuns),
    // No pattern finds these again when the loop collects its texts.
    ...inRuns.joining(ofRuns),
    ...shapes.map((each) => asFormer(each, EMBEDDED)),
  ];
}

function newlyEmbedded(holders: Holders, turn: Turn, secrets: Secrets): readonly NamedValue[] {
  const { dropped, computed, values } = secrets;
  // Each earlier value of a growing text is a part of the next, and the secret inside them is enough.
  const isInnermost = ([text]: NamedValue): boolean =>
    !values()
      .foundIn(text)
      .some(([{ length }]) => length > MAX_SHORT_CHARACTERS && length < text.length);
  // A short part is in the secret from which it was cut too, but no call gets it alone from there.
  const results = [
    ...holders.containing(computed.filter(isLong)),
    ...holders.computed().containing(computed.filter((value) => !isLong(value))),
  ];
  return [...holders.holding(dropped).filter(isInnermost), ...unrecognised(results, turn, secrets)];
}

function tinyEmbedded(
  holders: Holders,
  earlier: readonly NamedValue[],
  { dropped, droppedShared }: Secrets,
): readonly TinySecret[] {
  const gone = formerSecretsIn([...dropped, ...earlier]);
  const isHeld = holders.hasLookalike(gone) || holders.containing(droppedShared.filter(isTiny), 1).length > 0;
  return isHeld ? gone : [];
}

/** The secrets in the texts of a loop's runs are known only by patterns. These end with the loop, which may collect the texts. */
function collectedByLoop(turn: Turn, { dropped }: Secrets): readonly NamedValue[] {
  const { before, snapshot, effects } = turn;
  const looping = new Set(snapshot.tokens.flatMap(({ id, loop }) => (loop ? id : [])));
  if (before.tokens.every(({ id, loop }) => loop === undefined || looping.has(id))) return [];
  const partsIn = (texts: () => readonly string[]): readonly NamedValue[] =>
    partsWithPatterns(before.quotedValues ?? [], () => readingOf(texts(), effects).readable.split('\0'));
  return [
    ...partsIn(() => sensitiveTextsIn(snapshot.scopes, turn, before)),
    ...asPatterns(partsIn(() => textsOf(sentAmong(dropped, effects)))),
  ];
}

function textsOf(values: readonly NamedValue[]): readonly string[] {
  return values.filter(isText).map(([text]) => text);
}

/** @param since only the variables that have changed since this snapshot are read */
function sensitiveTextsIn(stored: readonly Scope[], { scopes }: Turn, since?: Snapshot): readonly string[] {
  if (stored.length === 0) return [];
  const live = new Map(scopes.map((scope) => [scope.id, scope]));
  const earlier = since && variablesByScope(since);
  const secrets = new SensitiveValues();
  for (const { id, variables } of stored)
    secrets.collectVariables(changedOf(variables, earlier?.get(id)), namesIn(live.get(id) ?? null));
  return secrets.collected().map(([text]) => text);
}

/** Returns the values that an ordinary variable has brought into a request. No name hides them there or in the call's errors. */
function sentUnnamed(
  values: readonly NamedValue[],
  scopes: readonly LiveScope[],
  effects: readonly Effect[],
): readonly NamedValue[] {
  if (values.length === 0) return values;
  const bodies = effects.flatMap((effect) =>
    effect.kind === 'send' && effect.expectsAnswer
      ? shownTextOf(effect.body, namesOfSender(effect, scopes))
      : [],
  );
  const unnamed = quotedAmong(values, bodies.join('\0'));
  if (unnamed.length === 0) return [];
  // A channel's `request` may have renamed a field that is hidden by its input's name.
  const ordinary = scopes.map(({ variables, graph }) => shownTextOf(variables, namesOf(graph.process)));
  return quotedAmong(unnamed, ordinary.join('\0'));
}
