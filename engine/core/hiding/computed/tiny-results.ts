/**
 * `card > 50000` or `substring(name, 1, 1)` is a tiny secret, although no variable may ever hold it. No search finds such a result,
 * so the instance lists its shape while a request or a stored text has it (tiny-secrets.ts).
 */
import { getOrAdd } from '../../../../base/get-or-add.ts';
import { isContext, ownProperty, type Value } from '../../../../definitions/data/values/value.ts';
import { partOf, type CompiledExpression } from '../../../../definitions/feel.ts';
import { childExpressions, type Expression } from '../../../../definitions/feel/ast.ts';
import type { ParamDefinition } from '../../../../definitions/model/messaging.ts';
import { mentionsOf } from '../../../../definitions/package/sensitive-names.ts';
import type { LiveScope } from '../../state/live-state.ts';
import { isBare } from '../arrivals.ts';
import type { TinySecret } from '../lookalikes.ts';
import type { CutSecrets } from '../read-secrets.ts';
import { namesIn } from '../scope-names.ts';
import { searchableText } from '../sensitive-values.ts';
import { TextSearch } from '../text-search.ts';
import { tinySecretsIn } from '../tiny-secrets.ts';
import { inputsOf, textsOf, type Find } from './computation-inputs.ts';
import { isPlace, mentionsAny, partsComputedFrom } from './computed-parts.ts';
import { noteOptions, type Reads } from './option-values.ts';
import { keyPutBy, makesKeys } from './secret-keys.ts';
import { madeKeysOf, type Evaluation } from './sendable-results.ts';

/** Notes the tiny results and the choices of an expression that builds a part of a call's request. */
export function noteRequestParts(
  cuts: CutSecrets,
  evaluation: Evaluation,
  params: readonly ParamDefinition[],
): void {
  const { scope, expression, result } = evaluation;
  const reads = readsOf(evaluation, params);
  if (reads === null) return;
  const options = noteOptions(cuts, evaluation, reads, true);
  const parts = partsOf(reads.names, evaluation);
  const pieces = tinyPiecesOf(evaluation, reads);
  const key = params.find((param) => param.expression === expression)?.name ?? null;
  const found = [
    ...tinyIn(options ?? [], reads.secret, scope),
    // A field that a secret has chosen tells something, even if it is copied.
    ...(options !== null
      ? withoutKeys(tinyIn(parts, reads.secret, scope))
      : newTinyIn(parts, reads.secret, evaluation)),
    ...(pieces.length === 0
      ? []
      : searchFor(pieces)(textsOf([parts, madeKeysOf(parts, expression)]).join('\0'))),
    ...renamedFieldsIn(expression.tree, result, key, reads, evaluation),
  ];
  for (const each of found) cuts.tinyInRequests.push(each);
}

/**
 * Notes the choices, and the tiny pieces inside the texts, of an expression whose result a name hides.
 * @param params the inputs of the step, if the expression is its template
 */
export function notePieces(
  cuts: CutSecrets,
  evaluation: Evaluation,
  params: readonly ParamDefinition[],
): void {
  const { scope, expression, find, result } = evaluation;
  const reads = readsOf(evaluation, params);
  if (reads === null) return;
  const options = noteOptions(cuts, evaluation, reads, false);
  const values = [...tinyPiecesOf(evaluation, reads), ...tinyInputsOf(params, scope, find)];
  if (values.length > 0) addTinySources(cuts, [result, madeKeysOf(result, expression)], values);
  addTinyOptions(cuts, [result, madeKeysOf(result, expression)], options ?? [], reads.secret, scope);
}

/** Notes the tiny options as sources of each text of the result, even if they were not taken. */
export function addTinyOptions(
  { sources }: CutSecrets,
  result: Value,
  options: readonly Value[],
  secret: string,
  scope: LiveScope,
): void {
  const tiny = options.length === 0 ? [] : tinyIn(options, secret, scope);
  for (const text of new Set(tiny.length === 0 ? [] : textsOf(result)))
    getOrAdd(sources, text, () => new Set()).add({ fields: [], others: new Set(), tiny });
}

/** Returns the tiny values that a step has computed from secrets, as inputs of its template or decision. */
export function tinyInputsOf(
  params: readonly ParamDefinition[],
  scope: LiveScope,
  find: Find,
): readonly TinySecret[] {
  return params.flatMap(({ name, expression }) => {
    const names = secretNamesIn(expression, scope);
    if (names[0] === undefined) return [];
    const input = { scope, expression, find, result: find(name) ?? null };
    return newTinyIn(partsOf(names, input), names[0], input);
  });
}

/** Notes which of the tiny values each computed text of the result has, because a later call may send that text. */
export function addTinySources({ sources }: CutSecrets, result: Value, values: readonly TinySecret[]): void {
  if (values.length === 0) return;
  const foundIn = searchFor(values);
  for (const text of new Set(textsOf(result))) {
    const tiny = foundIn(text).filter((each) => each.text.length < text.length);
    if (tiny.length > 0) sources.get(text)?.add({ fields: [], others: new Set(), tiny });
  }
}

/** A template or a channel reads the step's inputs by their own names, and a channel also as fields of `payload`. */
function readsOf({ scope, expression }: Evaluation, params: readonly ParamDefinition[]): Reads | null {
  const read = expression.names.includes('payload') ? mentionsOf(expression) : new Set(expression.names);
  const inputs = params.flatMap((param) => {
    const [secret] = read.has(param.name) ? secretNamesIn(param.expression, scope) : [];
    return secret === undefined ? [] : { name: param.name, secret };
  });
  const named = secretNamesIn(expression, scope);
  const secret = named[0] ?? inputs[0]?.secret;
  return secret === undefined ? null : { names: [...named, ...inputs.map(({ name }) => name)], secret };
}

export function secretNamesIn(expression: CompiledExpression, scope: LiveScope): readonly string[] {
  const mentions = mentionsOf(expression);
  return [...namesIn(scope)].filter((name) => mentions.has(name));
}

type Computation = Pick<Evaluation, 'scope' | 'expression' | 'find' | 'result'>;

function partsOf(names: readonly string[], computation: Computation): readonly Value[] {
  const { expression, result } = computation;
  return partsComputedFrom(names, expression, result, {
    withChoices: true,
    isCopy: (node, value) => isShortCopy(partOf(expression, node), searchableText(value), computation),
  });
}

/** Returns the tiny results of the functions that may have read a secret. */
function tinyPiecesOf(evaluation: Evaluation, { names, secret }: Reads): readonly TinySecret[] {
  const { scope, expression, calls } = evaluation;
  return calls
    .byCall(expression, (call) => mentionsAny(names, call))
    .flatMap(([call, results]) =>
      tinyIn([...results], secret, scope).filter(
        ({ text }) => !isShortCopy(call, text.toLowerCase(), evaluation),
      ),
    );
}

/** Whether the part has read nothing but this text, as `string(card.month)` does. The rules for that field then apply. */
function isShortCopy(part: CompiledExpression, text: string, { scope, find }: Computation): boolean {
  if (text === '' || !isBare(text)) return false;
  const [input, ...more] = inputsOf(scope, part, find);
  if (input === undefined || more.length > 0 || input.others.size + input.fields.length !== 1) return false;
  return input.others.has(text) || input.fields[0]?.[0] === text;
}

/** Leaves out the fields that an object has taken over from a variable. */
function newTinyIn(
  parts: readonly Value[],
  name: string,
  { scope, expression, find }: Computation,
): readonly TinySecret[] {
  const all = tinyIn(parts, name, scope);
  if (all.every(({ field }) => field === null)) return all;
  // A computed field may have replaced one with the same value.
  const written = new Set(writtenKeysOf(expression.tree));
  const variables = makesKeys(expression, parts) ? [] : expression.names.map((each) => find(each) ?? null);
  const known = variables.map((value) => tinyFieldsOf(value, name, scope));
  const isTakenOver = (each: TinySecret): boolean =>
    each.field !== null && !written.has(each.field) && known.some((ids) => ids.has(idOf(each)));
  return withoutKeys(all.filter((each) => !isTakenOver(each)));
}

/** An answer may repeat a result under any key, and the result's own key may be data. */
function withoutKeys(values: readonly TinySecret[]): readonly TinySecret[] {
  return values.map((each) => ({ ...each, field: null }));
}

/** Each run of a loop may read the same large table. */
const fieldsOfObjects = new WeakMap<object, ReadonlySet<string>>();

function tinyFieldsOf(value: Value, name: string, scope: LiveScope): ReadonlySet<string> {
  if (!Array.isArray(value) && !isContext(value)) return new Set();
  return getOrAdd(fieldsOfObjects, value, () => new Set(tinyIn([value], name, scope).map(idOf)));
}

function idOf({ text, field }: TinySecret): string {
  return JSON.stringify([text, field]);
}

/** Returns the keys under which the expression may put a computed value. */
function writtenKeysOf(node: Expression): readonly string[] {
  const entries = node.kind === 'context' ? node.entries : [];
  const computed = entries.filter(({ value }) => value.kind !== 'path' || !isPlace(value));
  const own = [keyPutBy(node), ...computed.map(({ key }) => key.name)];
  return [...own.filter((key) => key !== null), ...childExpressions(node).flatMap(writtenKeysOf)];
}

/** An answer may repeat `isVip: customer.vip` under the request's key, which does not name the field. */
function renamedFieldsIn(
  node: Expression,
  value: Value,
  key: string | null,
  reads: Reads,
  evaluation: Evaluation,
): readonly TinySecret[] {
  const inner = (child: Expression, item: Value = null, own = key): readonly TinySecret[] =>
    renamedFieldsIn(child, item, own, reads, evaluation);
  if (node.kind === 'if') return [node.consequent, node.alternative].flatMap((each) => inner(each, value));
  if (Array.isArray(value))
    return node.kind === 'list' ? node.items.flatMap((item, at) => inner(item, (value as Value[])[at])) : [];
  if (isContext(value))
    return node.kind === 'context'
      ? node.entries.flatMap(({ key: { name }, value: entry }) =>
          inner(entry, ownProperty(value, name), name),
        )
      : [];
  const ownKey = node.kind === 'path' ? node.property.name : node.kind === 'name' && node.name;
  const tiny = key === null || key === ownKey ? [] : tinyIn([value], reads.secret, evaluation.scope);
  if (tiny.length === 0 || !mentionsAny(reads.names, partOf(evaluation.expression, node))) return [];
  return tiny.map((each) => ({ ...each, field: key }));
}

function tinyIn(values: readonly Value[], name: string, { graph }: LiveScope): readonly TinySecret[] {
  const read = values.map((value) => (value === 'true' || value === 'false' ? value === 'true' : value));
  return tinySecretsIn({ [name]: read }, graph.process, new Set([name]));
}

/** Returns a search for the values in a lower-case text. */
function searchFor(values: readonly TinySecret[]): (text: string) => readonly TinySecret[] {
  const byText = new Map<string, TinySecret[]>();
  for (const value of values) getOrAdd(byText, value.text.toLowerCase(), () => []).push(value);
  const search = new TextSearch(byText.keys());
  return (text) => search.foundIn(text).flatMap((found) => byText.get(found) ?? []);
}
