/**
 * `card > 50000` or `substring(name, 1, 1)` is a tiny secret, although no variable may ever hold it. No search finds such a result,
 * so the instance lists its shape while a request or a stored text has it (tiny-secrets.ts). A constant that an `if` has chosen
 * by a secret tells as much, so it counts as a result too.
 */
import { getOrAdd } from '../../../../base/get-or-add.ts';
import type { Value } from '../../../../definitions/data/values/value.ts';
import type { CompiledExpression } from '../../../../definitions/feel.ts';
import type { Expression } from '../../../../definitions/feel/ast.ts';
import type { ParamDefinition } from '../../../../definitions/model/messaging.ts';
import { mentionsOf } from '../../../../definitions/package/sensitive-names.ts';
import type { LiveScope } from '../../state/live-state.ts';
import type { TinySecret } from '../lookalikes.ts';
import type { CutSecrets } from '../read-secrets.ts';
import { namesIn } from '../scope-names.ts';
import { TextSearch } from '../text-search.ts';
import { tinySecretsIn } from '../tiny-secrets.ts';
import { inputsOf, newTextsOf, textsOf, type Find } from './computation-inputs.ts';
import { branchesChosenBy, partsComputedFrom } from './computed-parts.ts';
import type { Evaluation } from './sendable-results.ts';

/** An expression reads a secret under these names. */
interface Reads {
  readonly names: readonly string[];
  /** The sensitive name that a view gives as the cause. */
  readonly secret: string;
}

/** Notes the tiny results of an expression that builds a part of a call's request, and what it chooses by a secret. */
export function noteRequestParts(
  cuts: CutSecrets,
  evaluation: Evaluation,
  params: readonly ParamDefinition[],
): void {
  const { scope, expression, find, result } = evaluation;
  const reads = readsOf(evaluation, params);
  if (reads === null) return;
  const parts = partsComputedFrom(reads.names, expression, result, true);
  const { pieces, copies } = tinyPiecesOf(evaluation, reads);
  const computed = parts.filter((part) => typeof part !== 'string' || !copies.has(part));
  const branches = branchesChosenBy(reads.names, expression);
  const inner = [...pieces, ...noteConstants(cuts, evaluation, branches, reads.secret)];
  const inTexts = searchFor(inner)(textsOf(parts).join('\0'));
  for (const each of [...tinyIn(computed, reads.secret, scope), ...inTexts]) cuts.tinyInRequests.push(each);
  if (branches.length === 0) return;
  for (const text of newTextsOf(parts, inputsOf(scope, expression, find, true)))
    getOrAdd(cuts.computed, text, () => reads.secret);
}

/**
 * Does the same for any other expression, whose result a name hides. So only the pieces inside its texts need a note.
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
  addTinySources(cuts, result, [
    ...tinyPiecesOf(evaluation, reads).pieces,
    ...noteConstants(cuts, evaluation, branchesChosenBy(reads.names, expression), reads.secret),
    ...tinyInputsOf(params, scope, find),
  ]);
}

/** Notes the constants among the branches that a longer text of the result has. The tiny ones are returned instead. */
function noteConstants(
  { computed }: CutSecrets,
  { scope, result }: Evaluation,
  branches: readonly Expression[],
  secret: string,
): readonly TinySecret[] {
  const texts = branches.length === 0 ? [] : textsOf(result);
  return branches.flatMap(constantOf).flatMap((constant) => {
    const [tiny, lower] = [tinyIn([constant], secret, scope), constant.toLowerCase()];
    const isPiece = tiny.length === 0 && /\S/.test(lower);
    if (isPiece && texts.some((text) => text !== lower && text.includes(lower)))
      getOrAdd(computed, lower, () => secret);
    return tiny;
  });
}

function constantOf(node: Expression): readonly string[] {
  if (node.kind === 'number') return [node.text];
  return node.kind === 'string' || node.kind === 'boolean' ? [String(node.value)] : [];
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
    return tinyIn(partsComputedFrom(names, expression, find(name) ?? null, true), names[0], scope);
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

function secretNamesIn(expression: CompiledExpression, scope: LiveScope): readonly string[] {
  const mentions = mentionsOf(expression);
  return [...namesIn(scope)].filter((name) => mentions.has(name));
}

interface Pieces {
  readonly pieces: readonly TinySecret[];
  /** A function has returned these texts as it read them, as `string(card.month)` does. The rules for their fields apply. */
  readonly copies: ReadonlySet<string>;
}

/** Returns the tiny results of the functions that may have read a secret. */
function tinyPiecesOf({ scope, expression, find, calls }: Evaluation, { names, secret }: Reads): Pieces {
  const [pieces, copies] = [new Set<string>(), new Set<string>()];
  const readsSecret = (call: CompiledExpression): boolean => names.some((name) => mentionsOf(call).has(name));
  for (const [call, results] of calls.byCall(expression, readsSecret)) {
    const tiny = tinyIn([...results], secret, scope);
    const read = tiny.length === 0 ? null : onlyTextReadBy(call, scope, find);
    for (const { text } of tiny) (text.toLowerCase() === read ? copies : pieces).add(text);
  }
  return {
    pieces: [...pieces].map((text) => ({ text, name: secret, field: null })),
    copies: new Set([...copies].filter((text) => !pieces.has(text))),
  };
}

function onlyTextReadBy(call: CompiledExpression, scope: LiveScope, find: Find): string | null {
  const [input, ...more] = inputsOf(scope, call, find);
  if (input === undefined || more.length > 0 || input.others.size + input.fields.length !== 1) return null;
  return [...input.others][0] ?? input.fields[0]?.[0] ?? null;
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
