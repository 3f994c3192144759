/**
 * Hides sensitive values in the texts that a turn stores for people: its history, its failure, and the titles of completed tasks.
 * This cannot wait until somebody reads them, because the variables by which a value is recognised may be gone by then.
 */
import type { Context } from '../../../definitions/data/values/value.ts';
import type { AdvanceResult, Effect, SendEffect } from '../state/effect.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { NamedValue, Snapshot } from '../state/snapshot.ts';
import type { AdvanceContext, Stimulus } from '../state/stimulus.ts';
import { listedForAnswers } from './answer-entries.ts';
import { computedKeysOf, withSecretMarks, type NamesByProcess } from './computed-keys.ts';
import { isSecretName, shownNameWarnings } from './computed/data-keys.ts';
import { optionsIn, withHiddenMarks } from './computed/listed-options.ts';
import { withoutSecretKeys } from './computed/secret-keys.ts';
import { shownResultWarnings, type ReadOperand } from './computed/shown-results.ts';
import { optionsOfTurn } from './computed/turn-options.ts';
import { showsCopy, type Copies } from './copies.ts';
import { formerNamesAfter, hidingProcessOf } from './former-names.ts';
import { hasSecretKey, withHiddenScalars } from './hidden-payloads.ts';
import { withoutSpans, WITHHELD_TEXT } from './hidden-spans.ts';
import { byShape, byValue, ShortWords, THREE_LETTERS } from './lookalikes.ts';
import { OrdinaryData } from './ordinary-data.ts';
import { NO_QUOTATIONS, quotationsOf, type Quotations } from './outside-quotations.ts';
import {
  countQuoted,
  NO_NAMES,
  quotedValuesOf,
  sentAmong,
  shownTextOf,
  type Candidates,
} from './quoted-values.ts';
import { namesReadAsSecrets, type CutSecrets } from './read-secrets.ts';
import { hasTransientIn, namesIn, namesOf, namesOfSender } from './scope-names.ts';
import { SensitiveValues } from './sensitive-values.ts';
import {
  computedSuspects,
  isPattern,
  partsPassedOn,
  textsWithPatterns,
  withIdlePatterns,
} from './sent-secrets.ts';
import { MAX_SHORT_CHARACTERS } from './short-fields.ts';
import { withoutOpen, withoutShown } from './shown-values.ts';
import { secretsOf, variablesByScope, type ProcessOf } from './snapshot-values.ts';
import {
  asFormer,
  changedOf,
  formerSecretsIn,
  tinySecretsIn,
  unrecognisedSecretWarnings,
  withFewFields,
} from './tiny-secrets.ts';

type Advanced = Extract<AdvanceResult, { readonly kind: 'advanced' }>;

interface Entry {
  readonly detail: Readonly<Record<string, unknown>>;
}

/** These details of a history entry are free text. */
export const FREE_TEXT_DETAILS = [
  'message',
  'errorMessage',
  'lastError',
  'reason',
  'businessKey',
  'dedupKey',
  'signal',
];

export function hasSensitiveScope(scopes: Iterable<LiveScope>): boolean {
  for (const scope of scopes) if (scope.graph.process.sensitiveNames !== undefined) return true;
  return false;
}

export interface HiddenTurn {
  readonly context: AdvanceContext;
  readonly before: Snapshot;
  /** This is null for the second half of a migration. */
  readonly stimulus: Stimulus | null;
  readonly cutSecrets: CutSecrets | null;
  readonly operands: ReadonlyMap<string, ReadOperand> | null;
  readonly suspectTexts: readonly NamedValue[] | null;
}

/** @param scopes all scopes of the turn, including those that it has ended, the root first */
export function withHiddenValues(result: Advanced, turn: HiddenTurn, scopes: readonly LiveScope[]): Advanced {
  const { before, context } = turn;
  const earlier = before.quotedValues ?? [];
  const ordinary = ordinaryDataIn(scopes, before);
  const { unkept, ...found } = candidatesIn(scopes, turn, result, ordinary);
  const options = optionsOfTurn({ before, scopes, snapshot: result.snapshot }, turn.cutSecrets?.options);
  const valuesWith = (lists: readonly (readonly NamedValue[])[]): SensitiveValues => {
    const all = new SensitiveValues({ ordinary, findsShort: true });
    for (const scope of scopes) all.collectVariables(scope.variables, namesIn(scope));
    for (const list of lists) all.addQuoted(list);
    optionsIn(options.entries)?.addTo(all);
    return all;
  };
  const { texts: listed, echoes, copies } = tinyValuesOf(turn, scopes, result.snapshot, ordinary);
  const allCut = [...(turn.cutSecrets?.texts ?? []), ...listed];
  const wholeValues = (): SensitiveValues => valuesWith([found.dropped, earlier]);
  const cut = [...withoutOpen(allCut, scopes, wholeValues), ...echoes];
  const joins = withoutOpen(turn.cutSecrets?.joins ?? [], scopes, wholeValues);
  const formerValues = [found.dropped, cut, joins, earlier].filter(({ length }) => length > 0);
  let known: SensitiveValues | undefined;
  const values = (): SensitiveValues => (known ??= valuesWith(formerValues));
  const candidates = withComputed(
    result,
    turn,
    scopes,
    { ...found, cut, options: withHiddenMarks(options.entries, values) },
    { joins, unkept, values, wholeValues, ordinary },
  );
  let { failure } = result.snapshot;
  if (failure !== null && failure !== before.failure)
    failure = { ...failure, message: values().hide(failure.message) };
  const hiding = { scopes, values, failure, copies };
  const effects = result.effects.map((effect) => hiddenEffect(effect, hiding));
  effects.push(...warningsOf(turn, scopes, values), ...options.warnings);
  let quoted = quotedValuesOf(result, before, candidates);
  if (hasTransientIn(scopes)) quoted = withoutSecretKeys(quoted, turn, values);
  const quotedValues = withIdlePatterns(quoted, earlier);
  const formerNames = scopes[0] && formerNamesAfter(before, result.snapshot, scopes[0].graph.process);
  const snapshot = {
    ...(quotedValues.length > 0 && { quotedValues }),
    ...(formerNames && { formerNames }),
    ...result.snapshot,
    aliases: withSecretMarks(result.snapshot.aliases, namesByProcessIn(scopes)),
    failure,
  };
  const copyNames = [
    ...copies.names,
    ...namesReadAsSecrets(turn.cutSecrets, { context, scopes, listed: [cut, joins, earlier], ordinary }),
  ];
  const suspectTexts = turn.suspectTexts ?? suspectTextsOf(turn, scopes, found.rootNames);
  return { formerValues, copyNames, suspectTexts, ...result, snapshot, effects };
}

interface Known extends Pick<Found, 'unkept'> {
  readonly values: () => SensitiveValues;
  readonly joins: readonly NamedValue[];
  readonly wholeValues: () => SensitiveValues;
  readonly ordinary: OrdinaryData;
}

/** Adds what the turn has computed or passed on to the candidates. */
function withComputed(
  result: Advanced,
  turn: HiddenTurn,
  scopes: readonly LiveScope[],
  found: Candidates & Pick<Found, 'droppedInParts'>,
  { joins, unkept, values, wholeValues, ordinary }: Known,
): Candidates {
  const [{ before }, { cut }] = [turn, found];
  const earlier = before.quotedValues ?? [];
  // A join or a long cut may hold a transient secret whole, so it is listed only if stored data or a request has it anyway.
  const risky = new Set([...joins, ...(hasTransientIn(scopes) ? longCutsAmong(cut, turn) : [])]);
  const dropped = [...found.dropped, ...risky];
  const added = [...(turn.suspectTexts ?? []), ...cut, ...joins];
  const computed = [...(turn.cutSecrets?.computed ?? [])];
  const storedText = (hidden = found.rootNames): string =>
    shownTextOf([...variablesByScope(before).values()], hidden);
  const parts = partsPassedOn(earlier, added, computed, result.effects, () => storedText(NO_NAMES));
  const passedOn = [...sentAmong([...risky], result.effects), ...withoutShown(parts, storedText, values)];
  const sources = turn.cutSecrets?.sources ?? new Map();
  const secrets = {
    ...found,
    dropped: [...found.dropped, ...cut, ...joins],
    computed,
    sources,
    values,
    ordinary,
  };
  const tiny = turn.cutSecrets?.tinyInRequests ?? [];
  const droppedSent = [
    ...found.droppedSent,
    ...listedForAnswers({ before, scopes, ...result }, secrets, unkept, tiny),
    // A failed instance keeps an outcome where no search looks, and applies it without judging it again.
    ...(before.status === 'failed' ? (turn.suspectTexts ?? []) : []),
    ...passedOn,
  ];
  const suspects = found.suspects && [
    ...found.suspects,
    ...withoutOpen(computedSuspects(earlier, added, computed), scopes, wholeValues),
  ];
  const safe = cut.filter((each) => !risky.has(each));
  return { ...found, cut: safe, dropped, droppedSent, suspects };
}

function warningsOf(
  { before, operands }: HiddenTurn,
  scopes: readonly LiveScope[],
  values: () => SensitiveValues,
): readonly Effect[] {
  // The snapshot before the first turn has no token, but already has the start's variables.
  const [earlier, isFirstTurn] = [variablesByScope(before), before.tokens.length === 0];
  return [
    ...unrecognisedSecretWarnings(scopes, earlier, isFirstTurn),
    ...shownNameWarnings(scopes, isFirstTurn ? new Map() : earlier, values),
    ...shownResultWarnings(operands?.values() ?? [], values),
  ];
}

function longCutsAmong(cut: readonly NamedValue[], { cutSecrets }: HiddenTurn): readonly NamedValue[] {
  const computed = new Set(cutSecrets?.texts);
  return cut.filter((each) => computed.has(each) && each[0].length > MAX_SHORT_CHARACTERS);
}

interface EffectHiding {
  readonly scopes: readonly LiveScope[];
  readonly values: () => SensitiveValues;
  readonly failure: Snapshot['failure'];
  readonly copies: Copies;
}

function hiddenEffect(effect: Effect, hiding: EffectHiding): Effect {
  const { scopes, values, failure, copies } = hiding;
  if (effect.kind === 'statusChanged') return { ...effect, failure };
  if (effect.kind === 'userTaskDone')
    return {
      ...effect,
      title: effect.title && values().hide(effect.title),
      ...(effect.summary !== undefined && { summary: withHiddenScalars(effect.summary, values()) }),
    };
  if (effect.kind === 'send')
    return {
      hasSecrets: true,
      ...(effect.expectsAnswer ? effect : withQuotedCount(effect, scopes, values())),
    };
  if (effect.kind !== 'history') return effect;
  const entry = withHiddenNames(hasFreeText(effect) ? withHiddenDetails(effect, values()) : effect, hiding);
  // Auditing has looked neither for short values, nor for those that the element does not see, as of a called process.
  if (entry.payload === undefined) return entry;
  // A decision reads variables, and their names hide its copies.
  const isWithheld =
    entry.event !== 'decided' && (showsCopy(entry.payload, copies) || hasSecretKey(entry.payload, values()));
  return { ...entry, payload: isWithheld ? WITHHELD_TEXT : withHiddenScalars(entry.payload, values()) };
}

/** A worker chooses the names of the variables that it sets. */
function withHiddenNames<Given extends Entry>(entry: Given, { scopes, values }: EffectHiding): Given {
  const { names } = entry.detail;
  if (typeof names !== 'string') return entry;
  const byProcess = [...namesByProcessIn(scopes)];
  const isSecret = (name: string): boolean =>
    byProcess.every(([process, hidden]) => isSecretName(name, process, hidden, values()));
  // A name may have a comma itself.
  const across = values()
    .spansIn(names)
    .filter(([from, to]) => names.slice(from, to).includes(', '));
  const shown = withoutSpans(names, across)
    .split(', ')
    .map((name) => (isSecret(name) ? WITHHELD_TEXT : name));
  return { ...entry, detail: { ...entry.detail, names: shown.join(', ') } };
}

/** Finds what may quote a tiny secret, and lists the tiny secrets that the turn has dropped. */
function tinyValuesOf(
  { before, stimulus }: HiddenTurn,
  scopes: readonly LiveScope[],
  after: Snapshot,
  ordinary: OrdinaryData,
): Quotations {
  if (stimulus === null) return NO_QUOTATIONS;
  const [earlier, stored] = [variablesByScope(before), variablesByScope(after)];
  const found = quotationsOf({ stimulus, before, scopes, earlier, ordinary });
  const dropped = scopes.flatMap((scope) => {
    const { id, partId } = scope;
    // The calls of a loop's run end with that run.
    if (partId !== null && !stored.has(id)) return [];
    const gone = statesOf(scope, earlier).map((each) => changedOf(each, stored.get(id)));
    return tinySecretsIn(gone, hidingProcessOf(scope));
  });
  const former = dropped.length === 0 ? [] : withFewFields([...ordinary.formerSecrets(), ...dropped]);
  return { ...found, texts: [...found.texts, ...former.map((each) => asFormer(each))] };
}

/** Finds the new texts that may quote a transient secret. A text that the instance already has was judged when it came. */
function suspectTextsOf(
  { stimulus, before }: HiddenTurn,
  scopes: readonly LiveScope[],
  hidden: ReadonlySet<string>,
): readonly NamedValue[] {
  const texts = stimulus === null ? [] : textsWithPatterns(stimulus, before.quotedValues ?? []);
  if (texts.length === 0) return texts;
  const old = new Set(shownTextOf([...variablesByScope(before).values()], hidden).split('\0'));
  const fresh = texts.filter(([text]) => !old.has(text));
  return withoutOpen(fresh, scopes, () => new SensitiveValues());
}

/** Hides the values of a turn in the entry that says what has caused it, which the core does not write. */
export function hiddenCause<Cause extends Entry>(
  cause: Cause | null,
  { snapshot, formerValues }: Advanced,
  processOf: ProcessOf,
): Cause | null {
  if (formerValues === undefined || cause === null || !hasFreeText(cause)) return cause;
  const { values, ordinary } = secretsOf(snapshot, processOf);
  for (const list of formerValues) values.addQuoted(list);
  const { reason } = cause.detail;
  if (typeof reason === 'string') {
    const held = new ShortWords(ordinary.tinySecrets(), byValue);
    const gone = new ShortWords(formerSecretsIn(formerValues.flat()), byShape);
    if ((held.firstIn(reason) ?? gone.firstIn(reason)) !== undefined)
      return withHiddenDetails({ ...cause, detail: { ...cause.detail, reason: WITHHELD_TEXT } }, values);
  }
  return withHiddenDetails(cause, values);
}

function withQuotedCount(
  send: SendEffect,
  scopes: readonly LiveScope[],
  values: SensitiveValues,
): SendEffect {
  const quotedCount = countQuoted(send.body, values, namesOfSender(send, scopes));
  return quotedCount === 0 ? send : { quotedCount, ...send };
}

function hasFreeText({ detail }: Entry): boolean {
  return FREE_TEXT_DETAILS.some((name) => typeof detail[name] === 'string');
}

function withHiddenDetails<Given extends Entry>(entry: Given, values: SensitiveValues): Given {
  const detail = { ...entry.detail };
  for (const name of FREE_TEXT_DETAILS) {
    const text = detail[name];
    if (typeof text === 'string') detail[name] = values.hide(text);
  }
  return { ...entry, detail };
}

export function ordinaryDataIn(scopes: readonly LiveScope[], before: Snapshot): OrdinaryData {
  const earlier = variablesByScope(before);
  const data = scopes.flatMap((scope) => {
    const [process, names] = [hidingProcessOf(scope), namesIn(scope)];
    return statesOf(scope, earlier).map((variables) => ({ variables, process, names }));
  });
  return new OrdinaryData(data, before.quotedValues ?? []);
}

/** Returns the scope's variables before the turn, those after it with the transient ones, and the secrets that it had in between. */
function statesOf(scope: LiveScope, earlier: ReadonlyMap<number, Context>): readonly Context[] {
  const states = [...new Set([earlier.get(scope.id) ?? {}, scope.variables])];
  return scope.replacedSecrets ? [...states, scope.replacedSecrets.asVariables()] : states;
}

interface Found extends Omit<Candidates, 'cut' | 'options'> {
  /** A call of this turn has sent these dropped values, which may be transient. */
  readonly unkept: readonly NamedValue[];
  /** An earlier turn has stored these dropped values in a part. */
  readonly droppedInParts: readonly NamedValue[];
}

function candidatesIn(
  scopes: readonly LiveScope[],
  { before, suspectTexts }: HiddenTurn,
  { snapshot: after, effects }: Advanced,
  ordinary: OrdinaryData,
): Found {
  const [earlier, stored] = [variablesByScope(before), variablesByScope(after)];
  const options = { findsShort: true };
  const [dropped, inParts] = [new SensitiveValues(options), new SensitiveValues(options)];
  const [droppedShared, storable] = [new SensitiveValues(options), new SensitiveValues(options)];
  const [unstorable, droppedInParts] = [new SensitiveValues(options), new SensitiveValues(options)];
  const hasTransient = hasTransientIn(scopes);
  for (const scope of scopes) {
    const [names, kept = {}] = [namesIn(scope), stored.get(scope.id)];
    if (names.size === 0) continue;
    if (scope.partId !== null) inParts.collectVariables(kept, names);
    for (const variables of statesOf(scope, earlier)) {
      const gone = changedOf(variables, kept);
      dropped.collectVariables(gone, names);
      const isEarlier = variables === earlier.get(scope.id);
      // A transient value must not be listed for a request. Only an earlier turn's snapshot is sure to have none.
      const isStorable = !hasTransient || (isEarlier && before.tokens.length > 0);
      (isStorable ? storable : unstorable).collectVariables(gone, names);
      if (isEarlier && isStorable)
        (scope.partId === null ? droppedShared : droppedInParts).collectVariables(gone, names);
    }
  }
  // Every view finds the values outside the parts, such as the list over which a loop runs, so those need no listing yet.
  const shared = new SensitiveValues(options);
  if (!dropped.isEmpty || !inParts.isEmpty)
    for (const scope of scopes)
      if (scope.partId === null) shared.collectVariables(stored.get(scope.id) ?? {}, namesIn(scope));
  // A key outlives the called flow that has computed it, and a view may not read the part in which that flow runs.
  const unseen = scopes.filter(({ id, called, partId }) => called && (partId !== null || !stored.has(id)));
  return {
    dropped: [
      ...ordinary.secretsAmong(dropped.collected(shared)),
      ...unlisted(computedKeysOf(after.aliases, namesByProcessIn(unseen)), before),
      ...(suspectTexts ?? []),
    ],
    droppedShared: ordinary.secretsAmong(droppedShared.collected(shared)),
    droppedInParts: ordinary.secretsAmong(droppedInParts.collected(shared)),
    // No name hides a suspect text in a request or in its errors, so it is listed even if no variable keeps it.
    droppedSent: sentAmong(
      [...ordinary.secretsAmong(storable.collected(shared)), ...(suspectTexts ?? [])],
      effects,
    ),
    unkept: sentAmong(withShortWords(ordinary.secretsAmong(unstorable.collected(shared)), ordinary), effects),
    suspects: before.quotedValues?.some(isPattern) === true ? (suspectTexts ?? []) : null,
    inParts: ordinary.secretsAmong(inParts.collected(shared)),
    // Former names do not count, so their values stay listed (migration/secrets.ts).
    rootNames: scopes[0] === undefined ? NO_NAMES : namesOf(scopes[0].graph.process),
  };
}

/** A field of three letters is hidden by its value and has no shape. So a transient one needs a pattern, as longer ones do. */
function withShortWords(values: readonly NamedValue[], ordinary: OrdinaryData): readonly NamedValue[] {
  return values.map((value) => {
    const [text, name, field] = value;
    const isWord = field !== undefined && THREE_LETTERS.test(text) && !ordinary.isOrdinaryWord(text);
    return isWord ? [text, name, { key: field.key }] : value;
  });
}

/** Leaves out the keys that an earlier turn has listed, or each turn of a wide loop would index and search for them all. */
function unlisted(keys: readonly NamedValue[], { quotedValues = [] }: Snapshot): readonly NamedValue[] {
  if (keys.length === 0) return keys;
  const listed = new Set(quotedValues.filter(([, , field]) => field === undefined).map(([text]) => text));
  return keys.filter(([text]) => !listed.has(text));
}

export function namesByProcessIn(scopes: Iterable<LiveScope>): NamesByProcess {
  const byProcess = new Map([...scopes].map((scope) => [scope.graph.process, scope]));
  return new Map([...byProcess].map(([process, scope]) => [process, namesIn(scope)]));
}
