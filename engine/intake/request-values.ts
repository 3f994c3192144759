/**
 * Finds the sensitive values that a request has held. The shape of a text cannot tell "G-483920" from "ORD-2027-0042", but
 * whoever got a value may quote it in any way. So none of these values counts as a short field (core/hiding/short-fields.ts).
 */
import { unescape } from 'node:querystring';
import { getOrAdd } from '../../base/get-or-add.ts';
import { parseExactJson } from '../../definitions/data/values/exact-json.ts';
import type { Value } from '../../definitions/data/values/value.ts';
import { sendsOf } from '../../definitions/model/channel-uses.ts';
import { partsOfConnector, URL_HEADER } from '../../definitions/model/connector.ts';
import type { FlowNode, ServiceTask } from '../../definitions/model/model.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';
import { UNPACKING_FUNCTIONS } from '../../definitions/package/derivations.ts';
import {
  ANYTHING,
  declaredSecretsOf,
  mentionsOf,
  namesComputedFrom,
} from '../../definitions/package/sensitive-names.ts';
import { leavesOf } from '../core/hiding/arrivals.ts';
import { mentionsAny } from '../core/hiding/computed/computed-parts.ts';
import {
  joinedCodesOf,
  lookalikesOf,
  matchesOf,
  wordsLike,
  type UnknownValues,
} from '../core/hiding/lookalikes.ts';
import { countQuoted, shownTextOf } from '../core/hiding/quoted-values.ts';
import { SensitiveValues } from '../core/hiding/sensitive-values.ts';
import { isShort, runsIn, shortValue } from '../core/hiding/short-fields.ts';
import { MIN_CHARACTERS } from '../core/hiding/text-search.ts';
import { isTiny, tinySecretsAmong } from '../core/hiding/tiny-secrets.ts';
import { mapLeaves } from '../core/messages/redactions.ts';
import type { NamedValue } from '../core/state/snapshot.ts';
import { summaryOf } from '../deployments/version-summary.ts';
import type { Delivery } from '../ports/transport.ts';
import { compositionOf, isGiven, RequestWords, type SenderData } from './request-words.ts';

export type SentRequest = Pick<
  Delivery,
  | 'instanceId'
  | 'deploymentId'
  | 'elementId'
  | 'channel'
  | 'idempotencyKey'
  | 'headers'
  | 'body'
  | 'quotedCount'
>;

/** Describes the instance that has sent a request, as it is now. */
export interface Sender extends SenderData {
  /** The sensitive names of all its packages, including derived and former ones. */
  readonly names: ReadonlySet<string>;
  readonly formerNames: readonly string[];
  /** Another of its packages has secrets, and no model follows those through the request's package. */
  readonly hasForeignSecrets: boolean;
  /** A call still waits for the request. */
  readonly isAwaited: boolean;
}

/**
 * Adds the request's secrets to the sender's values.
 * @param model is null if this replica cannot read the request's package
 */
export function addValuesOfRequest(request: SentRequest, model: PackageModel | null, sender: Sender): void {
  const parsed = parseExactJson(request.body);
  const body = parsed.ok ? (parsed.value as Value) : Buffer.from(request.body).toString();
  const words = new RequestWords(sender);
  const outside = [...pathAndQueryOf(request), ...computedHeadersOf(request, model)];
  const content = { request, body, outside, isJson: parsed.ok, words };
  const text = shownTextOf([body, request.headers], new Set());
  const isCall = model !== null && sender.isAwaited;
  const known = sender.hasForeignSecrets ? sender.values.foundIn(text) : sender.values.quotedIn(text);
  // The request's own package may not know that a caller has computed one of its texts.
  words.addUnexplained(known.filter(([, name]) => !isGiven(name, sender)));
  const held = [
    ...(isCall ? valuesInCall(content, model, sender) : valuesInUnawaited(content, sender)),
    ...(model === null ? [] : valuesInReshaped(content, model, sender)),
    ...known,
  ];
  sender.values.addQuoted(held.filter((each) => !isShort(each)).map(([value, name]) => [value, name]));
  addShortValues(content, model, sender);
  words.addTo(sender.values);
}

/** A short value would match anywhere by chance, so it has narrower rules (core/hiding/tiny-secrets.ts). */
function addShortValues(content: Content, model: PackageModel | null, sender: Sender): void {
  const { values, ordinary, names, models } = sender;
  const named = new SensitiveValues({ findsShort: true });
  named.collect(content.body, names);
  const declared = new Set(models.flatMap(declaredNamesOf));
  // Several secrets may have gone into the same large text, which is split only once.
  const split = new Map<string, ReadonlySet<string>>();
  const runsOf = (text: string): ReadonlySet<string> => getOrAdd(split, text, () => runsAndNumbersIn(text));
  const short = [
    ...ordinary.secretsAmong(named.collected().filter(isShort)),
    ...(model === null
      ? []
      : [...declared].flatMap((name) => shortValuesFrom(name, content, model, sender, runsOf))),
  ];
  values.addQuoted(short);
  const keys = new Set([...declared].map((name) => name.toLowerCase()));
  const tiny = short.filter((each) => isTiny(each) && !ordinary.isOrdinaryWord(each[0]));
  const isDeclared = ([, , field]: NamedValue): boolean => keys.has(field?.key ?? '');
  const isSent = (text: string): boolean =>
    [content.body, ...content.outside].some((part) => shownTextOf(part, new Set()).includes(text));
  const shapes = [...ordinary.formerSecrets(), ...ordinary.embeddedSecrets()];
  const signs = [
    ...ordinary.tinySecrets().filter(({ text }) => runsIn(text).length === 0 && isSent(text)),
    ...shapes.filter(({ text }) => runsIn(text).length === 0),
  ];
  // The request's words do not tell a result of a secret from a constant, so the instance's results count if it has any secret.
  const words = shapes.filter(({ text, field }) => field === null && /^[\p{L}\p{Nd}]$/u.test(text));
  const options = ordinary.options();
  const hasOption = options?.isListedIn(shownTextOf([content.body, content.outside], new Set())) === true;
  const hasResults =
    hasOption || ((words.length > 0 || options !== null) && mayHoldSecret(content, model, sender));
  const results = hasResults ? words.map(({ text, name }): NamedValue => [text, name]) : [];
  const places = [
    lookalikesOf([...tiny.filter(isDeclared), ...results]),
    hasResults ? options : null,
    // A field counts only as a word of its own, or a card's month would hide a part of every id and date.
    wordsLike([...tinySecretsAmong(tiny), ...signs]),
    model && booleansOf(content, model, sender),
    joinedCodesOf(short.filter((each) => !isTiny(each))),
    ordinary.embeddedPatterns(),
  ];
  for (const unknown of places) if (unknown !== null) values.addUnknown(unknown);
}

function mayHoldSecret(content: Content, model: PackageModel | null, { formerNames }: Sender): boolean {
  if (model === null) return true;
  return textsFrom([...summaryOf(model).hiddenNames, ...formerNames], content, model).length > 0;
}

const BOOLEAN = /(?<!\p{L})(?:true|false)(?!\p{L})/gu;

/** If the request may hold a sensitive boolean, both words are hidden, so that the hidden one cannot be told. */
function booleansOf(content: Content, model: PackageModel, sender: Sender): UnknownValues | null {
  const { request } = content;
  const sent = [Buffer.from(request.body).toString(), ...Object.values(request.headers)];
  if (!sent.some((text) => /true|false/i.test(text))) return null;
  const body = mapLeaves(content.body, '', (_, leaf) => (typeof leaf === 'boolean' ? String(leaf) : leaf));
  const { hiddenNames } = summaryOf(model);
  const texts = [
    ...textsFrom([...hiddenNames, ...sender.formerNames], { ...content, body }, model),
    ...flattenedWith(sender.models.flatMap(declaredNamesOf), content),
  ];
  const [, name] = texts.find(([text]) => /\b(?:true|false)\b/.test(text)) ?? [];
  return name === undefined ? null : matchesOf(BOOLEAN, name);
}

/** Collects the request's texts, however short, that may come from one of the names. */
function textsFrom(names: readonly string[], content: Content, model: PackageModel): readonly NamedValue[] {
  const { request, body, outside } = content;
  const nodes = nodesOf(request, model);
  const parts = new SensitiveValues({ findsShort: true });
  const isUnmapped =
    sourceOfReshaped(content, model, names) !== undefined ||
    nodes.flatMap(sendsOf).some((send) => send.body !== null && mentionsAny(names, send.body));
  if (isUnmapped) parts.collect([body, outside], new Set(), names[0]);
  const calls = nodes.filter((node) => 'implementation' in node);
  return partsFrom(names, calls, content, parts);
}

/** A flattened object has lost its properties, so this collects the request's texts that spell one of the names as a key. */
function flattenedWith(names: readonly string[], { request, body, outside }: Content): readonly NamedValue[] {
  const leaves = leavesOf([body, request.headers, outside], new Set(), true);
  return names.flatMap((name) => {
    // A dot stands for each sign of the name, which then needs no escaping.
    const key = new RegExp(`(?<![\\p{L}\\p{N}_])${name.replace(/[^\p{L}\p{N}_]/gu, '.')}\\\\?"?[:=>]`, 'iu');
    return leaves.flatMap(([, text]): readonly NamedValue[] =>
      key.test(text) ? [[text.toLowerCase(), name]] : [],
    );
  });
}

/** Returns the short values of a secret that the request is made from. If the secret has changed since, any short word may be one. */
function shortValuesFrom(
  name: string,
  content: Content,
  model: PackageModel,
  sender: Sender,
  runsOf: typeof runsAndNumbersIn,
): readonly NamedValue[] {
  const { values, ordinary } = sender;
  // Such a function is a former name once it has read an object with a sensitive field.
  const unpackers = UNPACKING_FUNCTIONS.filter((each) => sender.formerNames.includes(each));
  const named = textsFrom([...namesComputedFrom([name, ...unpackers], model.processes)], content, model);
  const namedTexts = new Set(named.map(([text]) => text));
  const flattened = flattenedWith([name], content).filter(([text]) => !namedTexts.has(text));
  const texts = [...named, ...flattened];
  const runs = runsOf(textOfValues(content.words.splittable(texts)));
  const present = ordinary
    .secretsAmong(values.collected())
    .filter(
      ([text, owner, field]) =>
        (owner === name || field?.key === name.toLowerCase()) && runsIn(text).every((run) => runs.has(run)),
    );
  const explained = new Set([...ordinary.constants(), ...compositionOf(model).words].flatMap(runsIn));
  const unknown = [...runs]
    .filter((run) => run.length < MIN_CHARACTERS && !explained.has(run))
    .map((run) => shortValue(run, name, null));
  if (present.length === 0) return unknown;
  // A card may have kept its number and lost its code.
  const known = new Set(runsIn(textOfValues(present)));
  const codes = ordinary.secretsAmong(unknown.filter((each) => !isTiny(each) && !known.has(each[0])));
  const hasLostField = codes.length > 0 && lostNamesOf(content, model, texts, sender).includes(name);
  return [...present.filter(isShort), ...(hasLostField ? codes : [])];
}

/** The model may have joined a number to letters, as in "age17". */
function runsAndNumbersIn(text: string): ReadonlySet<string> {
  return new Set(runsIn(text).flatMap((run) => /^\p{L}*(\p{Nd}+)\p{L}*$/u.exec(run) ?? run));
}

interface Content {
  readonly request: SentRequest;
  readonly body: Value;
  /** The parts of the URL, and the headers that the channel has computed. */
  readonly outside: readonly string[];
  readonly isJson: boolean;
  readonly words: RequestWords;
}

/** Collects a call's inputs that come from a sensitive variable, which may be transient or have been overwritten. */
function valuesInCall(content: Content, model: PackageModel, sender: Sender): readonly NamedValue[] {
  const { values, ordinary, names, formerNames } = sender;
  const calls = nodesOf(content.request, model).filter((node) => 'implementation' in node);
  const secret = partsFrom([...summaryOf(model).hiddenNames, ...formerNames], calls, content);
  const derived = partsFrom([...names], calls, content);
  // An input that is made from a declared secret may hold an earlier value of it, beside one that is still known.
  const unsure = partsFrom(
    [...declaredNamesOf(model), ...lostNamesOf(content, model, secret, sender)],
    calls,
    content,
  );
  // Such a worker gets the variables of the moment, and not the stored body.
  const getsCurrent =
    calls.some(passesAllVariables) &&
    [...model.processes.values()].some(({ rules }) => rules.handsOutCurrentVariables);
  const current = getsCurrent ? ordinary.secretsAmong(values.collected()) : [];
  const computed = partsFrom(compositionOf(model).computedNames, calls, content);
  content.words.addUnknown(ordinary.secretsAmong(unsure));
  content.words.addUnexplained([...computed, ...current.filter(([, name]) => !isGiven(name, sender))]);
  return [
    ...withWordsIfUnknown(ordinary.secretsAmong(secret), content, sender),
    ...values.foundIn(textOfValues(ordinary.secretsAmong(derived))),
    ...current,
  ];
}

/** A URL, a connector's body or another format than JSON does not tell where an input went, or how it was escaped. */
function valuesInReshaped(content: Content, model: PackageModel, sender: Sender): readonly NamedValue[] {
  const { body, outside, words } = content;
  const { values, ordinary, names } = sender;
  const source = sourceOfReshaped(content, model, [...summaryOf(model).hiddenNames, ...sender.formerNames]);
  if (source === undefined) return [];
  const whole = new SensitiveValues({ findsKeys: true });
  whole.collect([body, outside], names, source);
  const texts = whole.collected();
  const present = ordinary.secretsAmong(values.collected());
  const presentTexts = new Set(present.map(([text]) => text));
  // The snapshot lists these in place of a secret that has gone, and whoever got one may quote any part of it.
  const listed = values.foundIn(textOfValues(texts)).filter(([text]) => !presentTexts.has(text));
  words.addListed(listed);
  const held = [...present, ...listed];
  const hasLostSource =
    sourceOfReshaped(content, model, lostNamesOf(content, model, texts, sender)) !== undefined;
  if (!hasLostSource && ordinary.hasSecretIn(textOfValues(texts))) {
    const isComputed = sourceOfReshaped(content, model, compositionOf(model).computedNames) !== undefined;
    if (isComputed) words.addUnexplained(texts.filter(([text]) => !ordinary.isInput(text)));
    return held;
  }
  const secrets = ordinary.secretsAmong(texts).filter(([text]) => !ordinary.isInput(text));
  words.addUnknown(secrets);
  return [...secrets, ...held];
}

function declaredNamesOf({ processes }: PackageModel): readonly string[] {
  return [...processes.values()].flatMap(declaredSecretsOf);
}

/** Returns the names of the secrets whose present value the texts lack, and of the hidden variables that are computed from them. */
function lostNamesOf(
  content: Content,
  model: PackageModel,
  texts: readonly NamedValue[],
  { ordinary }: Sender,
): readonly string[] {
  const { hiddenNames } = summaryOf(model);
  const text = textOfValues(texts);
  // A secret's new value may share one field with the old one, so each field is judged by itself.
  const sent = [text, Buffer.from(content.request.body).toString(), ...content.outside];
  const fields = ordinary.fieldsIn(text, new Set(runsIn(sent.join(' ').toLowerCase())));
  const lostKeys = [...fields.keys()].filter((key) => fields.get(key) === false);
  if (readsField(content.request, model, lostKeys) || listsLostField(content.request, fields))
    return hiddenNames;
  const found = new Set(ordinary.secretsIn(text).map(([, name]) => name));
  const gone = declaredNamesOf(model).filter((name) => !found.has(name));
  const computed = namesComputedFrom([...gone, ...lostKeys], model.processes);
  return hiddenNames.filter((name) => computed.has(name));
}

/** Whether one of the request's own expressions names both a secret and one of the keys. */
function readsField(request: SentRequest, model: PackageModel, keys: readonly string[]): boolean {
  const { hiddenNames } = summaryOf(model);
  const nodes = nodesOf(request, model);
  const params = nodes.flatMap((node) => ('implementation' in node ? node.params : []));
  const copies = params.filter(({ expression }) => mentionsAny(hiddenNames, expression));
  const names = [...hiddenNames, ...copies.map(({ name }) => name)];
  const connector = model.channels.get(request.channel)?.connector;
  return [
    ...copies.map(({ expression }) => expression),
    ...nodes.flatMap(sendsOf).map(({ body }) => body),
    ...(connector ? partsOfConnector(connector) : []),
  ].some(
    (part) =>
      part !== null && typeof part !== 'string' && mentionsAny(keys, part) && mentionsAny(names, part),
  );
}

/** An object that was sent whole shows its keys: a lost one then stands beside one whose value is still there. */
function listsLostField({ body, headers }: SentRequest, fields: ReadonlyMap<string, boolean>): boolean {
  const text = `${Buffer.from(body).toString()} ${headers[URL_HEADER] ?? ''}`;
  const listed = new Set(text.match(/\b\w+(?=\\?"?[:=>])/g)?.map((key) => fields.get(key)));
  return listed.has(false) && listed.has(true);
}

/** Returns one of the names if the request has been reshaped, and was made from a value under that name. */
function sourceOfReshaped(
  { request, body, isJson }: Content,
  model: PackageModel,
  names: readonly string[],
): string | undefined {
  const nodes = nodesOf(request, model);
  const calls = nodes.filter((node) => 'implementation' in node);
  const connector = model.channels.get(request.channel)?.connector;
  if (isJson && connector === undefined && !calls.some((call) => call.hasOriginalRequest)) return undefined;
  const bodies = nodes.flatMap(sendsOf).map((send) => send.body);
  const inputs = [...bodies, ...calls.flatMap(({ params }) => params.map(({ expression }) => expression))];
  const passesAll = bodies.includes(null) || calls.some(passesAllVariables);
  const read = [...inputs, ...(connector ? partsOfConnector(connector) : [])];
  return names.find(
    (name) =>
      read.some((part) => part !== null && typeof part !== 'string' && mentionsOf(part).has(name)) ||
      (passesAll && typeof body === 'string' && body.includes(name)),
  );
}

function nodesOf({ elementId }: SentRequest, { processes }: PackageModel): readonly FlowNode[] {
  return [...processes.values()].flatMap(({ nodes }) => nodes.get(elementId) ?? []);
}

function passesAllVariables({ params, hasNoInput }: ServiceTask): boolean {
  return params.length === 0 && !hasNoInput;
}

/** Collects the properties that have one of the names, and the inputs and headers that are computed from one. */
function partsFrom(
  names: readonly string[],
  nodes: readonly ServiceTask[],
  { request, body }: Content,
  parts = new SensitiveValues({ findsKeys: true }),
): readonly NamedValue[] {
  const headerNames = nodes
    .flatMap(({ headers }) => headers.filter(({ value }) => mentionsAny(names, value)))
    .flatMap(({ name }) => [name, name.toLowerCase()]);
  const inputs = nodes.flatMap(({ params }) =>
    params.filter(({ expression }) => mentionsAny(names, expression)),
  );
  parts.collect(body, new Set([...names, ...inputs.map(({ name }) => name)]));
  parts.collect(request.headers, new Set(headerNames));
  return parts.collected();
}

function pathAndQueryOf({ headers }: SentRequest): readonly string[] {
  const url = URL.parse(headers[URL_HEADER] ?? '');
  return url === null
    ? []
    : [...url.pathname.split('/').map((part) => unescape(part)), ...url.searchParams.values()];
}

function computedHeadersOf({ channel, headers }: SentRequest, model: PackageModel | null): readonly string[] {
  const parts = [...(model?.channels.get(channel)?.connector?.headers ?? [])];
  return parts.flatMap(([name, part]) =>
    typeof part === 'string' ? [] : (headers[name.toLowerCase()] ?? []),
  );
}

/** The scope of a send or an interrupted call may have ended, so this collects all that the view of its task withholds. */
function valuesInUnawaited(content: Content, sender: Sender): readonly NamedValue[] {
  const { request, body, isJson, words } = content;
  const { headers, channel, idempotencyKey, quotedCount } = request;
  const { names, values: known, ordinary } = sender;
  const values = new SensitiveValues({ findsKeys: true });
  const [first = null] = names;
  const holders = idempotencyKey.includes('call-') ? [] : [`channel:${channel}`, 'channel:*'];
  const isWhollyHidden =
    !isJson ||
    [ANYTHING, ...holders].some((name) => names.has(name)) ||
    countQuoted(body, known, names) < (quotedCount ?? 0);
  values.collect(body, names, isWhollyHidden ? first : null);
  if (names.has('header')) values.collect(headers, names, first);
  const texts = values.collected();
  // If the instance still knows a secret of the request, it also knows what stood beside it.
  const isKnown = known.quotedIn(textOfValues(texts)).length > 0 || ordinary.hasSecretIn(textOfValues(texts));
  const neighbours = new Set(isKnown ? ordinary.neighbours().flatMap(withWords) : []);
  const isInQuestion = ([text]: NamedValue): boolean => !neighbours.has(text);
  // Any word of a text such as "Pay DE89…" may be the value.
  for (const [text, name] of words.splittable(texts.filter(isInQuestion)))
    values.collect(withWords(text), names, name);
  if (!isKnown) return withWordsIfUnknown(values.collected(), content, sender);
  const secrets = ordinary.secretsAmong(values.collected().filter(isInQuestion));
  words.addUnknown(secrets);
  return [...secrets, ...known.foundIn(textOfValues(secrets))];
}

/** If the instance no longer knows the secret from which "G-483920" was made, any run of letters or digits may be that secret. */
function withWordsIfUnknown(
  texts: readonly NamedValue[],
  { words }: Content,
  { ordinary }: Sender,
): readonly NamedValue[] {
  words.addUnknown(texts.filter(([text]) => !ordinary.hasSecretIn(text)));
  return texts;
}

function withWords(text: string): readonly string[] {
  return [text, ...text.split(/[\s<>"',;:=&()]+|\.(?!\S)/)];
}

function textOfValues(values: readonly NamedValue[]): string {
  return values.map(([text]) => text).join('\0');
}
