/** Notes the results that are computed from a secret, so that an answer which quotes one is hidden if a call sends it. */
import { getOrAdd } from '../../../../base/get-or-add.ts';
import { isFeelNumber } from '../../../../definitions/data/values/number.ts';
import type { Value } from '../../../../definitions/data/values/value.ts';
import type { CompiledExpression } from '../../../../definitions/feel.ts';
import { childExpressions, type Expression } from '../../../../definitions/feel/ast.ts';
import { readsIn } from '../../../../definitions/model/variables/accesses.ts';
import { mentionsOf, openNamesOf } from '../../../../definitions/package/sensitive-names.ts';
import { lookUp } from '../../data/scope-variables.ts';
import type { LiveScope } from '../../state/live-state.ts';
import type { NamedValue } from '../../state/snapshot.ts';
import type { Step } from '../../state/step.ts';
import { possibleIn, readingOf } from '../quoted-values.ts';
import type { CutSecrets, ReadTexts } from '../read-secrets.ts';
import { namesIn } from '../scope-names.ts';
import { MAX_SHORT_CHARACTERS, runsIn } from '../short-fields.ts';
import { MIN_CHARACTERS, TextSearch } from '../text-search.ts';
import { withPlainSigma } from '../value-table.ts';
import {
  inputOf,
  inputsOf,
  newTextsOf,
  quotedIn,
  textsOf,
  type Find,
  type Input,
} from './computation-inputs.ts';
import { mentionsAny, partsComputedFrom, type CallResults } from './computed-parts.ts';
import { keyTextsOf } from './holders.ts';
import { KEY_MAKERS } from './secret-keys.ts';
import { SourceMemo } from './source-memo.ts';

export interface Evaluation {
  readonly step: Step;
  readonly scope: LiveScope;
  readonly elementId: string;
  readonly expression: CompiledExpression;
  readonly find: Find;
  readonly result: Value;
  readonly calls: CallResults;
}

/** @param names the sensitive names that the expression mentions */
export function noteNamed(cuts: CutSecrets, evaluation: Evaluation, names: readonly string[]): void {
  const { scope, expression, find, result, calls } = evaluation;
  const parts = partsComputedFrom(names, expression, result);
  if (parts.length === 0) return;
  // `context put(order, "pan", card)` passes on fields that it does not name.
  const inputs = inputsOf(scope, expression, find, true);
  const whole = newTextsOf(parts, inputs);
  const texts = calls.from(expression, (call) => mentionsAny(names, call));
  const keys = madeKeysOf(parts, expression);
  const pieces = piecesIn([...whole, ...keys], texts, expression, inputs);
  noteSources(cuts, { ...evaluation, result: [...whole, ...keys] }, pieces, names);
  noteSendable(
    cuts,
    [...whole, ...pieces, ...newWordsIn(pieces, inputs, evaluation)],
    expression,
    names[0] ?? '',
  );
}

/** Returns the keys of a result, each with a colon, if the expression may have computed one. */
export function madeKeysOf(result: Value, expression: CompiledExpression): readonly string[] {
  return mentionsAny(KEY_MAKERS, expression) ? [...keyTextsOf(result)] : [];
}

/**
 * Notes from what the texts are computed, which tells a secret inside them from characters that they have by chance (holders.ts).
 * @param names the sensitive names that the computation mentions
 */
export function addSources(
  { sources }: CutSecrets,
  texts: readonly string[],
  inputs: readonly ReadTexts[],
  names: readonly string[],
): void {
  const named = { fields: names.map((name): NamedValue => ['', name]), others: new Set<string>() };
  for (const text of texts)
    for (const input of [...inputs, named]) getOrAdd(sources, text, () => new Set()).add(input);
}

/** @param pieces the results of functions that the expression has put into its result */
export function noteSources(
  cuts: CutSecrets,
  { scope, expression, find, result }: Evaluation,
  pieces: readonly string[],
  names: readonly string[],
): void {
  const inputs = inputsOf(scope, expression, find);
  addSources(cuts, newTextsOf(result, inputs), [...inputs, { fields: [], others: new Set(pieces) }], names);
}

/** A channel reads a secret under the name of its call's input, which need not be sensitive. */
export function noteCopies(cuts: CutSecrets, evaluation: Evaluation): void {
  const { scope, expression, find, result, calls } = evaluation;
  if (calls.isEmpty && !calculates(expression.tree)) return;
  const hidden = namesIn(scope);
  const findOrdinary: Find = (name) => (hidden.has(name) ? null : find(name));
  const inputs = inputsOf(scope, expression, findOrdinary);
  const copiedBy = (input: Input): readonly string[] => copiedNameOf(input, cuts, evaluation);
  const [name] = inputs.flatMap(copiedBy);
  if (name === undefined) return;
  const texts = calls.from(
    expression,
    (call) => inputsOf(scope, call, findOrdinary).flatMap(copiedBy).length > 0,
  );
  const pieces = piecesIn(result, texts, expression, inputs);
  if (pieces.length > 0) noteSources(cuts, evaluation, pieces, [name]);
  const keys = readsIn(expression).flatMap(({ path }) => {
    const [variable = '', ...rest] = path;
    const input = inputOf(findOrdinary(variable) ?? null, rest, hidden, mentionsOf(expression));
    return copiedBy(input).length > 0 ? path.slice(-1) : [];
  });
  const numbers = newTextsOf(partsComputedFrom(keys, expression, result).filter(isFeelNumber), inputs);
  noteSendable(cuts, [...pieces, ...newWordsIn(pieces, inputs, evaluation), ...numbers], expression, name);
}

export function calculates(node: Expression): boolean {
  return node.kind === 'arithmetic' || childExpressions(node).some(calculates);
}

/** Each run of a loop may ask about the same input. An input outlasts its turn, and the secrets in it may change. */
const copiedNames = new SourceMemo<Input, readonly string[]>();

/** Returns the name of a secret that the input has whole, or from which the turn has computed one of its texts. */
function copiedNameOf(
  input: Input,
  { computed }: CutSecrets,
  { step, scope }: Evaluation,
): readonly string[] {
  const { others } = input;
  const quoted = quotedIn(step, scope, [input]);
  return copiedNames.of(input, [computed, ...quoted], () => {
    const copy = quoted.flat().find(([text]) => others.has(text));
    if (copy !== undefined) return [copy[1]];
    const texts = [...(others.size < computed.size ? others : computed.keys())];
    const results = texts.filter((text) => others.has(text) && computed.has(text));
    if (results.length === 0) return [];
    const open = new Set(
      textsOf(openNamesOf(scope.graph.process).map((name) => lookUp(scope, name) ?? null)),
    );
    return results.flatMap((text) => (open.has(text) ? [] : (computed.get(text) ?? []))).slice(0, 1);
  });
}

/** Returns the long words that a function has made of a secret inside a text, as `replace(request, " ", "")` does. */
function newWordsIn(
  texts: readonly string[],
  inputs: readonly Input[],
  evaluation: Evaluation,
): readonly string[] {
  return texts
    .flatMap(runsIn)
    .filter((word) => word.length > MAX_SHORT_CHARACTERS)
    .filter((word) => inputs.some((input) => squeezedSecretsOf(input, evaluation).foundIn(word).length > 0));
}

const squeezedSecrets = new SourceMemo<Input, TextSearch>();

/** Searches for an input's secrets without their spaces and signs. A text that only holds another secret does not count. */
function squeezedSecretsOf(input: Input, { step, scope }: Evaluation): TextSearch {
  const quoted = quotedIn(step, scope, [input]);
  return squeezedSecrets.of(input, quoted, () => {
    const all = [...input.fields, ...quoted.flat()].map(([text]) => text);
    const long = new Set(all.filter(({ length }) => length > MAX_SHORT_CHARACTERS));
    const search = new TextSearch(long);
    const innermost = [...long].filter((text) => search.foundIn(text).length === 1);
    const squeezed = innermost.map((text) => runsIn(text).join(''));
    return new TextSearch(squeezed.filter((text) => text.length >= MIN_CHARACTERS && !long.has(text)));
  });
}

/** Returns the new texts among the results of functions that have become a part of the expression's result. */
export function piecesIn(
  result: Value,
  texts: readonly string[],
  { templateText }: CompiledExpression,
  inputs: readonly Input[],
): readonly string[] {
  if (texts.length === 0) return texts;
  const pieces = [...new Set(newTextsOf(texts, inputs))];
  const { readable, unread } =
    templateText === undefined ? { readable: textsOf(result).join('\0'), unread: '' } : readingOf(result);
  const found = new Set(new TextSearch(pieces.map(withPlainSigma)).foundIn(withPlainSigma(readable)));
  const possible = possibleIn(unread, pieces);
  return pieces.filter((piece) => found.has(withPlainSigma(piece)) || possible.has(piece));
}

/** Notes the texts that an answer must not quote if a call sends them. */
function noteSendable(
  cuts: CutSecrets,
  texts: readonly string[],
  expression: CompiledExpression,
  name: string,
): void {
  const constants = new Set([...mentionsOf(expression)].map((text) => text.toLowerCase()));
  for (const text of new Set(texts))
    if (!constants.has(text) && !cuts.computed.has(text)) cuts.computed.set(text, name);
}
