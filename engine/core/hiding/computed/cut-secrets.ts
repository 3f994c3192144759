/**
 * `substring(note, 1, 20)` names no secret, but cuts one if the note quotes it. So does `substring(string(order), 1, 20)`.
 * No search for the secret finds such a result, so the turn lists the result itself as a sensitive value (quoted-values.ts).
 * `get entries(order)[1].value * 12` may even calculate with a secret, so the instance takes that function for a sensitive name.
 */
import { getOrAdd } from '../../../../base/get-or-add.ts';
import { isContext, type Context, type Value } from '../../../../definitions/data/values/value.ts';
import type { Decision } from '../../../../definitions/dmn/decisions.ts';
import { calledIn, fieldsNamedIn, writtenTextsOf } from '../../../../definitions/dmn/written-text.ts';
import type { CompiledExpression } from '../../../../definitions/feel.ts';
import { childExpressions, type Expression } from '../../../../definitions/feel/ast.ts';
import type { CallActivity } from '../../../../definitions/model/model.ts';
import { UNNAMED_FIELD } from '../../../../definitions/model/variables/template-names.ts';
import {
  CUTTING_FUNCTIONS,
  DISSOLVED,
  mentionsOf,
  UNPACKING_FUNCTIONS,
} from '../../../../definitions/package/derivations.ts';
import { declaredSensitiveNames, isSelection } from '../../../../definitions/package/sensitive-names.ts';
import type { LiveScope } from '../../state/live-state.ts';
import type { NamedValue } from '../../state/snapshot.ts';
import type { Step } from '../../state/step.ts';
import { isBare } from '../arrivals.ts';
import { hidingProcessOf, keysIn } from '../former-names.ts';
import { NO_NAMES, possibleIn, readingOf } from '../quoted-values.ts';
import type { CutSecrets } from '../read-secrets.ts';
import { namesIn } from '../scope-names.ts';
import { SensitiveValues } from '../sensitive-values.ts';
import { listed, QuotingText } from '../short-fields.ts';
import { MIN_CHARACTERS } from '../text-search.ts';
import { callBeingBuilt, paramsAt, type Site } from './built-request.ts';
import {
  inputOf,
  inputsOf,
  newTextsOf,
  quotedIn,
  readsSecret,
  textsOf,
  type Find,
  type Input,
} from './computation-inputs.ts';
import type { CallResults } from './computed-parts.ts';
import { noteOutputs } from './option-values.ts';
import { noteOperandsOfDecision, noteOperandsOfExpression } from './read-copies.ts';
import { KEY_MAKERS, makesKeys } from './secret-keys.ts';
import {
  addSources,
  noteCopies,
  noteNamed,
  noteSources,
  piecesIn,
  type Evaluation,
} from './sendable-results.ts';
import {
  addTinyOptions,
  addTinySources,
  notePieces,
  noteRequestParts,
  secretNamesIn,
  tinyInputsOf,
} from './tiny-results.ts';

/** Holds each two characters in a row of a short secret, and each four of a longer one, with the name of its variable. */
type Parts = ReadonlyMap<string, string>;

/** A script's method is mentioned with its language, as `juel substring`. */
const CUTTING_METHOD = /^\w+ substring$/;
const ENCODING_FUNCTION = 'to base64';

export function noteCutsOfExpression(
  step: Step,
  site: Site,
  expression: CompiledExpression,
  find: Find,
  result: Value,
  calls: CallResults | null,
): void {
  const { scope } = site;
  if (calls === null) return;
  noteOperandsOfExpression(step, site, expression, find, result, calls);
  const cuts = cutsOf(step);
  const named = secretNamesIn(expression, scope);
  noteInherited(step, scope, named);
  const call = callBeingBuilt(step);
  const { elementId } = call?.token ?? site;
  const evaluation = { step, scope, elementId, expression, find, result, calls };
  cuts.hasMadeKeys ||= makesKeys(expression, result);
  noteCopies(cuts, evaluation);
  const given = expression.templateText === undefined && typeof result !== 'string' ? [] : namesGivenAt(site);
  if (given.length > 0) noteSources(cuts, evaluation, [], given);
  // The result of an expression that names a secret is hidden by its name, unless its author has declared it open.
  const secretNames = named.filter((name) => !UNPACKING_FUNCTIONS.includes(name) && !isCutter(name));
  if (secretNames.length > 0) noteNamed(cuts, evaluation, secretNames);
  if (call !== undefined) noteRequestParts(cuts, evaluation, call.params);
  else notePieces(cuts, evaluation, expression.templateText === undefined ? [] : paramsAt(site));
  if (secretNames.length > 0) return;
  noteJoins(step, site, expression, find, result);
  noteUnnamed(cuts, evaluation);
  if (expression.templateText !== undefined) noteEscaped(cuts, evaluation);
}

/** A template or a decision reads these secrets under the names of its step's inputs. */
function namesGivenAt(site: Site): readonly string[] {
  const params = paramsAt(site);
  if (params.length === 0) return [];
  return [...namesIn(site.scope)].filter((name) =>
    params.some(({ expression }) => mentionsOf(expression).has(name)),
  );
}

function noteUnnamed(cuts: CutSecrets, { step, scope, expression, find, result, calls }: Evaluation): void {
  const mentions = mentionsOf(expression);
  for (const [name = '', ...rest] of expression.joinedPaths ?? [])
    noteUnpackers(cuts, [UNNAMED_FIELD], [inputOf(find(name) ?? null, rest, namesIn(scope), null)]);
  const cutters = [...mentions].filter(isCutter);
  const isCutting = cutters.length > 0;
  const isComputing = mentions.has(ENCODING_FUNCTION) || (isCutting && mentions.has('number'));
  const isFlattening = mentions.has(DISSOLVED) && spellsHiddenName(scope, result);
  const unpackers = mentions.has(DISSOLVED) ? UNPACKING_FUNCTIONS.filter((name) => mentions.has(name)) : [];
  if (!isCutting && !isComputing && !isFlattening && unpackers.length === 0) return;
  const inputs = inputsOf(scope, expression, find);
  noteUnpackers(cuts, unpackers, inputs);
  noteCutters(cuts, cutters, inputs);
  if (isCutting || isComputing) {
    const secrets = [...inputs.map(({ fields }) => fields), ...quotedIn(step, scope, inputs)];
    const mayBeCut = (call: CompiledExpression): boolean =>
      [...mentionsOf(call)].some((name) => isCutter(name) || name === ENCODING_FUNCTION) &&
      ((cuts.parts.size > 0 && !isComputing) || readsSecret(step, scope, call, find));
    const hasSecrets = cuts.parts.size > 0 || secrets.some(({ length }) => length > 0);
    const pieces = hasSecrets ? piecesIn(result, calls.from(expression, mayBeCut), expression, inputs) : [];
    // Only a template's helpers cut, so the text around their results is no cut.
    const isTemplate = expression.templateText !== undefined;
    const cut = isTemplate ? pieces : [result, pieces];
    if (isComputing) noteComputed(cuts, cut, secrets, inputs);
    noteParts(cuts, cut, secrets, inputs);
    if (!isTemplate || (!isFlattening && unpackers.length === 0)) return;
  }
  // A flattened object has its secrets whole, so only the short ones and booleans escape a search.
  const bare = inputs.map(({ fields }) => fields.filter(([text]) => isBare(text)));
  noteParts(cuts, result, bare, inputs);
}

/** No search finds a secret that a template has escaped, so the rendered text is listed itself. */
function noteEscaped(cuts: CutSecrets, evaluation: Evaluation): void {
  const { step, scope, result } = evaluation;
  const [[text = ''], { readable, unread }] = [textsOf(result), readingOf(result)];
  if (readable === text) return;
  if (unread !== '') noteSources(cuts, evaluation, [], []);
  const secretIn = (form: string): NamedValue | undefined =>
    quotedIn(step, scope, [inputOf(form, [], NO_NAMES, null)])[0]?.[0];
  if (secretIn(text) !== undefined) return;
  const parts = cuts.parts.size === 0 ? [] : partsIn(readable, cuts.parts);
  const found = secretIn(readable) ?? parts.find(([part]) => !text.includes(part));
  const [, name] = found ?? (unread === '' ? undefined : secretLikelyIn(unread, cuts, evaluation)) ?? [];
  if (name === undefined) return;
  const entry = listed(text, name);
  cuts.texts.push(entry);
  addEscaped(cuts, entry);
}

const entriesOfSearches = new WeakMap<SensitiveValues, readonly NamedValue[]>();

/** A loop may add a text in each run. Searches of equal size are merged, so that they stay few and a text is seldom indexed anew. */
function addEscaped({ escaped }: CutSecrets, entry: NamedValue): void {
  let entries: readonly NamedValue[] = [entry];
  for (const search of escaped.toReversed()) {
    const earlier = entriesOfSearches.get(search) ?? [];
    if (earlier.length > entries.length) break;
    entries = [...earlier, ...entries];
    escaped.pop();
  }
  const search = new SensitiveValues();
  search.addQuoted(entries);
  entriesOfSearches.set(search, entries);
  escaped.push(search);
}

/** Returns a secret that the template has read, and whose letters and digits are in a text that is escaped too often for a search. */
function secretLikelyIn(
  unread: string,
  cuts: CutSecrets,
  { step, scope, expression, find }: Evaluation,
): NamedValue | undefined {
  const inputs = inputsOf(scope, expression, find);
  const parts =
    cuts.parts.size === 0 ? [] : partsIn(inputs.flatMap(({ others }) => [...others]).join('\0'), cuts.parts);
  const read = [...inputs.map(({ fields }) => fields), ...quotedIn(step, scope, inputs), parts].flat();
  const possible = possibleIn(
    unread,
    read.map(([text]) => text),
  );
  return read.find(([text]) => text !== '' && possible.has(text));
}

/** A short secret is recognised only as a word of its own, which it is no longer in `"PIN" + answer.echo`. */
function noteJoins(step: Step, site: Site, expression: CompiledExpression, find: Find, result: Value): void {
  if (!mayJoinTexts(expression, result)) return;
  const inputs = inputsOf(site.scope, expression, find);
  const words = quotedIn(step, site.scope, inputs)
    .flat()
    .filter(([, , field]) => field !== undefined && field.isCommon !== true);
  if (words.length === 0) return;
  for (const text of newTextsOf(result, inputs)) {
    const quoting = new QuotingText(text);
    const joined = words.find((word) => text.includes(word[0]) && !quoting.has(word));
    if (joined === undefined) continue;
    const { joins, parts } = cutsOf(step);
    joins.push(listed(text, joined[1]));
    // The same turn may cut this text, which quotes no secret any more.
    parts.set(joined[0].slice(0, MIN_CHARACTERS), joined[1]);
  }
}

function mayJoinTexts({ tree }: CompiledExpression, result: Value): boolean {
  if (typeof result === 'string') return !isSelection(tree);
  const adds = (node: Expression): boolean =>
    (node.kind === 'arithmetic' && node.operator === '+') || childExpressions(node).some(adds);
  return (Array.isArray(result) || isContext(result)) && adds(tree);
}

/** Only the words of a decision's files are inspected, so any of its results may come from any of its inputs. */
export function noteCutsOfDecision(
  step: Step,
  site: Site,
  decision: Decision,
  { readNames, lookup }: { readonly readNames: Iterable<string>; readonly lookup: Find },
  result: Value,
): void {
  const { scope } = site;
  if (!scope.writes.hasSecrets) return;
  noteOperandsOfDecision(step, site, readNames, lookup);
  const cuts = cutsOf(step);
  const [hidden, written] = [namesIn(scope), writtenTextsOf(decision)];
  const isWritten = (word: string): boolean => written.some((text) => text.includes(word));
  // The model follows an input with a hidden name.
  const inputs = [...readNames].flatMap((name) =>
    hidden.has(name) ? [] : inputOf(lookup(name) ?? null, [], hidden, null),
  );
  const [fields, quoted] = [inputs.map((input) => input.fields), quotedIn(step, scope, inputs)];
  const keys = [...hidden].filter((name) => written.some((text) => hasWord(text, name.toLowerCase())));
  const named = keys.length === 0 ? [] : fields.map((each) => each.filter(([, key]) => keys.includes(key)));
  const fieldNames = new Set(fieldsNamedIn(decision));
  const allInputs = [...readNames].map((name) => inputOf(lookup(name) ?? null, [], hidden, fieldNames));
  const names = [...[...readNames].filter((name) => hidden.has(name)), ...namesGivenAt(site)];
  addSources(cuts, newTextsOf(result, allInputs), allInputs, names);
  addTinySources(cuts, result, tinyInputsOf(paramsAt(site), scope, lookup));
  if (names[0] !== undefined)
    addTinyOptions(cuts, result, noteOutputs(cuts, site, decision, names[0]), names[0], scope);
  cuts.hasMadeKeys ||= calledIn(decision, KEY_MAKERS).length > 0;
  noteUnpackers(cuts, calledIn(decision, UNPACKING_FUNCTIONS), inputs);
  noteInherited(
    step,
    scope,
    [...readNames, ...fieldNames].filter((name) => hidden.has(name)),
  );
  const cutters = calledIn(decision, CUTTING_FUNCTIONS);
  noteCutters(cuts, cutters, inputs);
  const isCutting = cutters.length > 0;
  const isComputing = isWritten(ENCODING_FUNCTION) || (isCutting && isWritten('number('));
  const sources = isComputing ? [...fields, ...quoted] : named;
  noteComputed(cuts, result, sources, inputs, (text) => written.some((each) => hasWord(each, text)));
  const isFlattened = isCutting || spellsHiddenName(scope, result);
  noteParts(cuts, result, [...(isFlattened ? fields : []), ...quoted], inputs);
}

function cutsOf(step: Step): CutSecrets {
  return (step.cutSecrets ??= noCuts());
}

function noCuts(): CutSecrets {
  return {
    texts: [],
    joins: [],
    computed: new Map(),
    sources: new Map(),
    tinyInRequests: [],
    options: new Map(),
    hasMadeKeys: false,
    escaped: [],
    parts: new Map(),
    unpackers: new Set(),
    cutters: new Map(),
    foreignNames: new Map(),
  };
}

function noteUnpackers(cuts: CutSecrets, unpackers: readonly string[], inputs: readonly Input[]): void {
  if (inputs.some(({ fields }) => fields.length > 0)) for (const name of unpackers) cuts.unpackers.add(name);
}

function isCutter(name: string): boolean {
  return CUTTING_FUNCTIONS.includes(name) || CUTTING_METHOD.test(name);
}

function noteCutters(cuts: CutSecrets, cutters: readonly string[], inputs: readonly Input[]): void {
  for (const name of cutters)
    for (const { others } of inputs) getOrAdd(cuts.cutters, name, () => new Set()).add(others);
}

/** A package works out its computed names without knowing who calls it. */
function noteInherited(step: Step, scope: LiveScope, names: readonly string[]): void {
  if (names.length === 0) return;
  let caller = scope.parent;
  while (caller?.deploymentId === scope.deploymentId) caller = caller.parent;
  if (caller !== null) noteForeignNames(step, scope, names);
}

/**
 * A caller's model does not say what a flow of another package hides, so the flow passes those names back: all that it has got
 * while it ran, and those of its own model that the caller takes.
 */
export function noteReturned(
  step: Step,
  caller: LiveScope,
  { results }: CallActivity,
  called: LiveScope,
  returned: Context,
): void {
  if (caller.deploymentId === called.deploymentId || !called.writes.hasSecrets) return;
  const declared = declaredSensitiveNames([called.graph.process]);
  const mentioned = (results ?? []).flatMap(({ expression }) =>
    expression ? [...mentionsOf(expression)] : [],
  );
  const taken = new Set([...mentioned, ...keysIn(returned)]);
  const hidden = declaredSensitiveNames([hidingProcessOf(called)]);
  noteForeignNames(
    step,
    caller,
    hidden.filter((name) => taken.has(name) || !declared.includes(name)),
  );
}

function noteForeignNames(step: Step, scope: LiveScope, names: readonly string[]): void {
  const own = declaredSensitiveNames([hidingProcessOf(scope)]);
  for (const name of names.filter((each) => !own.includes(each)))
    getOrAdd(cutsOf(step).foreignNames, scope.graph.process, () => new Set()).add(name);
}

function hasWord(text: string, word: string): boolean {
  return text.includes(`.${word}`) || new QuotingText(text).has([word, '', { key: '\0' }]);
}

function spellsHiddenName(scope: LiveScope, result: Value): boolean {
  const names = [...namesIn(scope)].map((name) => name.toLowerCase());
  return textsOf(result).some((text) => names.some((name) => text.includes(name)));
}

/** Lists each new text of the result, because nothing in an encoded or calculated value tells whether it holds a secret. */
function noteComputed(
  cuts: CutSecrets,
  result: Value,
  secrets: readonly (readonly NamedValue[])[],
  inputs: readonly Input[],
  isConstant: (text: string) => boolean = () => false,
): void {
  const [, name] = secrets.find(({ length }) => length > 0)?.[0] ?? [];
  if (name === undefined) return;
  for (const text of newTextsOf(result, inputs)) if (!isConstant(text)) cuts.texts.push(listed(text, name));
}

/** Lists each text of the result that has a part of a secret. A plain copy has none. */
function noteParts(
  cuts: CutSecrets,
  result: Value,
  secrets: readonly (readonly NamedValue[])[],
  inputs: readonly Input[],
): void {
  const tables = secrets.filter(({ length }) => length > 0).map(partsOf);
  // An earlier cut of this turn may be cut again, though it quotes no secret whole.
  if (cuts.parts.size > 0) tables.push(cuts.parts);
  if (tables.length === 0) return;
  for (const text of newTextsOf(result, inputs)) {
    const found = tables.flatMap((parts) => partsIn(text, parts));
    if (found[0] === undefined) continue;
    cuts.texts.push(listed(text, found[0][1]));
    for (const [part, name] of found) cuts.parts.set(part, name);
  }
}

const partsOfLists = new WeakMap<readonly NamedValue[], Parts>();

function partsOf(secrets: readonly NamedValue[]): Parts {
  return getOrAdd(partsOfLists, secrets, () => {
    const parts = new Map<string, string>();
    for (const [text, name] of secrets) {
      const length = text.length < MIN_CHARACTERS ? 2 : MIN_CHARACTERS;
      for (let at = 0; at === 0 || at + length <= text.length; at += 1)
        parts.set(text.slice(at, at + length), name);
    }
    return parts;
  });
}

function partsIn(text: string, parts: Parts): readonly (readonly [part: string, name: string])[] {
  const found = new Map<string, string>();
  for (let at = 0; at < text.length; at += 1)
    for (let length = 1; length <= MIN_CHARACTERS; length += 1) {
      const part = text.slice(at, at + length);
      const name = parts.get(part);
      if (name !== undefined) found.set(part, name);
    }
  return [...found];
}
