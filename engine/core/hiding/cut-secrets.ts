/**
 * `substring(note, 1, 20)` names no secret, but cuts one if the note quotes it. So does `substring(string(order), 1, 20)`.
 * No search for the secret finds such a result, so the turn lists the result itself as a sensitive value (quoted-values.ts).
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { isContext, type Value } from '../../../definitions/data/values/value.ts';
import type { CompiledExpression } from '../../../definitions/feel.ts';
import { readsIn } from '../../../definitions/model/variables/accesses.ts';
import { DISSOLVED, mentionsOf } from '../../../definitions/package/sensitive-names.ts';
import { mapLeaves } from '../messages/redactions.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { NamedValue } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { searchableText, SensitiveValues } from './sensitive-values.ts';
import { MIN_CHARACTERS } from './text-search.ts';
import { namesIn } from './turn-hiding.ts';

type Find = (name: string) => Value | undefined;

/** A computation has read these texts, all in lower case. */
interface Inputs {
  /** These stood under a hidden name. */
  readonly fields: NamedValue[];
  readonly others: Set<string>;
}

const CUTTING_FUNCTIONS = ['substring', 'substring before', 'substring after', 'replace', 'split', 'extract'];

export function readsSecret(
  step: Step,
  scope: LiveScope,
  expression: CompiledExpression,
  find: Find,
): boolean {
  const inputs = inputsOf(scope, expression, find);
  return inputs.fields.length > 0 || quotedIn(step, scope, inputs).length > 0;
}

export function noteCutsOfExpression(
  step: Step,
  scope: LiveScope,
  expression: CompiledExpression,
  find: Find,
  result: Value,
): void {
  if (!mayHaveSecrets(scope)) return;
  const mentions = mentionsOf(expression);
  // The result of an expression that names a secret is hidden by its name, unless its author has declared it open.
  if ([...namesIn(scope)].some((name) => mentions.has(name))) return;
  const isCutting = CUTTING_FUNCTIONS.some((name) => mentions.has(name));
  if (!isCutting && !(mentions.has(DISSOLVED) && spellsHiddenName(scope, result))) return;
  const inputs = inputsOf(scope, expression, find);
  // A flattened object has its secrets whole, so only the short ones escape a search.
  const secrets = isCutting
    ? [...inputs.fields, ...quotedIn(step, scope, inputs)]
    : inputs.fields.filter(([text]) => text.length < MIN_CHARACTERS);
  noteParts(step, result, secrets, inputs);
}

/** A decision's expressions are not inspected, so any of them may cut. Only its result tells that it has flattened an object. */
export function noteCutsOfDecision(
  step: Step,
  scope: LiveScope,
  read: readonly Value[],
  result: Value,
): void {
  if (!mayHaveSecrets(scope)) return;
  const inputs: Inputs = { fields: [], others: new Set() };
  addInput(inputs, read, [], namesIn(scope), () => true);
  const fields = spellsHiddenName(scope, result) ? inputs.fields : [];
  // An input that is a secret as a whole has a hidden name, which the model follows.
  const quoted = quotedIn(step, scope, inputs).filter(([text]) => !inputs.others.has(text));
  noteParts(step, result, [...fields, ...quoted], inputs);
}

function mayHaveSecrets(scope: LiveScope): boolean {
  return scope.graph.rules.hidesUnrecognisedSecrets && namesIn(scope).size > 0;
}

function spellsHiddenName(scope: LiveScope, result: Value): boolean {
  const names = [...namesIn(scope)].map((name) => name.toLowerCase());
  return textsOf(result).some((text) => names.some((name) => text.includes(name)));
}

/** Lists each text of the result that has a short secret, or four characters in a row of a longer one. A plain copy has none. */
function noteParts(step: Step, result: Value, secrets: readonly NamedValue[], { others }: Inputs): void {
  if (secrets.length === 0) return;
  const nameByPart = new Map<string, string>();
  for (const [text, name] of secrets)
    for (let at = 0; at === 0 || at + MIN_CHARACTERS <= text.length; at += 1)
      nameByPart.set(text.slice(at, at + MIN_CHARACTERS), name);
  nameByPart.delete('');
  const lengths = new Set([...nameByPart.keys()].map(({ length }) => length));
  const nameIn = (text: string): string | undefined => {
    for (let at = 0; at < text.length; at += 1)
      for (const length of lengths) {
        const name = nameByPart.get(text.slice(at, at + length));
        if (name !== undefined) return name;
      }
    return undefined;
  };
  for (const text of textsOf(result)) {
    const name = text.length < MIN_CHARACTERS || others.has(text) ? undefined : nameIn(text);
    if (name !== undefined) (step.cutSecrets ??= []).push([text, name]);
  }
}

function inputsOf(scope: LiveScope, expression: CompiledExpression, find: Find): Inputs {
  const [mentions, hidden] = [mentionsOf(expression), namesIn(scope)];
  const isRead = (key: string): boolean => mentions.has(DISSOLVED) || mentions.has(key);
  const inputs: Inputs = { fields: [], others: new Set() };
  for (const { path } of readsIn(expression)) {
    const [name = '', ...rest] = path;
    if (mentions.has(name)) addInput(inputs, find(name) ?? null, rest, hidden, isRead);
  }
  return inputs;
}

/** @param isRead tells which fields beyond the path the computation can see */
function addInput(
  inputs: Inputs,
  value: Value,
  path: readonly string[],
  hidden: ReadonlySet<string>,
  isRead: (key: string) => boolean,
): void {
  if (Array.isArray(value))
    for (const item of value as readonly Value[]) addInput(inputs, item, path, hidden, isRead);
  else if (isContext(value))
    for (const [key, inner] of Object.entries(value)) {
      if (path.length > 0 ? key !== path[0] : !isRead(key)) continue;
      if (hidden.has(key)) for (const text of textsOf(inner)) inputs.fields.push([text, key]);
      else addInput(inputs, inner, path.slice(1), hidden, isRead);
    }
  else inputs.others.add(searchableText(value));
}

function textsOf(value: Value): readonly string[] {
  const texts: string[] = [];
  mapLeaves(value, '', (_, leaf) => {
    if (leaf !== null) texts.push(typeof leaf === 'boolean' ? String(leaf) : searchableText(leaf));
    return leaf;
  });
  return texts;
}

function quotedIn(step: Step, scope: LiveScope, { others }: Inputs): readonly NamedValue[] {
  if (others.size === 0) return [];
  const joined = [...others].join('\0');
  return [...secretsAround(step, scope)].flatMap((values) => values.quotedIn(joined));
}

/** A loop evaluates many expressions in one turn, which index its list only once. */
const secretsOfObjects = new WeakMap<object, Map<string, SensitiveValues>>();

/** Collects the values that the scope sees, and those that it saw before this turn. */
function secretsAround({ before }: Step, from: LiveScope): ReadonlySet<SensitiveValues> {
  const loose = new SensitiveValues();
  loose.addQuoted(before.quotedValues ?? []);
  const all = new Set([loose]);
  for (let scope: LiveScope | null = from; scope !== null; scope = scope.parent) {
    const [scopeId, names] = [scope.id, namesIn(scope)];
    const earlier = before.scopes.find(({ id }) => id === scopeId)?.variables ?? {};
    for (const [name, value] of [scope.variables, earlier].flatMap((each) => Object.entries(each))) {
      const collect = (values = new SensitiveValues()): SensitiveValues => {
        values.collectVariables({ [name]: value }, names);
        return values;
      };
      if (Array.isArray(value) || isContext(value)) {
        const known = getOrAdd(secretsOfObjects, value, () => new Map<string, SensitiveValues>());
        all.add(getOrAdd(known, JSON.stringify([name, ...names]), () => collect()));
      } else collect(loose);
    }
  }
  return all;
}
