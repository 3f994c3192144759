/** Finds the computed texts that show a secret which no view could recognise, and which therefore must not be stored. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { leafText, type Leaf } from '../../../definitions/data/values/value-path.ts';
import { isContext, type Value } from '../../../definitions/data/values/value.ts';
import type { CompiledExpression } from '../../../definitions/feel.ts';
import { readsIn } from '../../../definitions/model/variables/accesses.ts';
import {
  changingPartsOf,
  DISSOLVED,
  mentionsOf,
  namesChangedIn,
} from '../../../definitions/package/sensitive-names.ts';
import { resolve, type Site } from '../data/evaluate.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import { SensitiveValues } from './sensitive-values.ts';
import { MIN_CHARACTERS } from './text-search.ts';
import { namesIn } from './turn-hiding.ts';

export function showsSecret(step: Step, site: Site, source: CompiledExpression, result: Value): boolean {
  if (!site.scope.graph.rules.hidesUnrecognisedSecrets) return false;
  const hidden = namesIn(site.scope);
  if (hidden.size === 0) return false;
  // A `+` that gives no string has added its operands, and not quoted them.
  if (typeof result !== 'string') return [...mentionsOf(source)].some((name) => hidden.has(name));
  if (namesChangedIn(source).some((name) => hidden.has(name))) return true;
  if (changingPartsOf(source).some((part) => readsSecret(step, site, part))) return true;
  const isMissed = (value: Value, path: readonly string[], isSecret: boolean): boolean => {
    if (Array.isArray(value))
      return (value as readonly Value[]).some((item) => isMissed(item, path, isSecret));
    if (isContext(value))
      return Object.entries(value).some(
        ([key, inner]) =>
          key === (path[0] ?? key) && isMissed(inner, path.slice(1), isSecret || hidden.has(key)),
      );
    if (!isSecret || value === null || value === '') return false;
    const text = leafText(value as Leaf);
    return (typeof value === 'boolean' || text.length < MIN_CHARACTERS) && result.includes(text);
  };
  return readsIn(source).some(({ path: [name = '', ...fields] }) =>
    isMissed(resolve(site, name) ?? null, fields, hidden.has(name)),
  );
}

/** `substring(note, 1, 20)` names no secret, but cuts one if the note quotes it. So does `substring(string(order), 1, 20)`. */
function readsSecret(step: Step, site: Site, part: CompiledExpression): boolean {
  const [mentions, hidden] = [mentionsOf(part), namesIn(site.scope)];
  const texts: string[] = [];
  const hasSecretField = (value: Value, path: readonly string[]): boolean => {
    if (Array.isArray(value)) return (value as readonly Value[]).some((item) => hasSecretField(item, path));
    if (typeof value === 'string') texts.push(value);
    if (!isContext(value)) return false;
    return Object.entries(value).some(([key, inner]) => {
      const isRead = path.length > 0 ? key === path[0] : mentions.has(DISSOLVED) || mentions.has(key);
      return isRead && inner !== null && (hidden.has(key) || hasSecretField(inner, path.slice(1)));
    });
  };
  for (const { path } of readsIn(part)) {
    const [name = '', ...fields] = path;
    if (mentions.has(name) && hasSecretField(resolve(site, name) ?? null, fields)) return true;
  }
  if (texts.length === 0) return false;
  const joined = texts.join('\0').toLowerCase();
  return [...secretsAround(step, site.scope)].some((values) => values.quotedIn(joined).length > 0);
}

/** A loop opens many tasks in one turn, which index its list only once. */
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
