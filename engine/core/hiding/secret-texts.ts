/** Finds the computed texts that show a secret which no view could recognise, and which therefore must be listed or not be stored. */
import { leafText, type Leaf } from '../../../definitions/data/values/value-path.ts';
import { isContext, type Value } from '../../../definitions/data/values/value.ts';
import type { CompiledExpression } from '../../../definitions/feel.ts';
import { readsIn } from '../../../definitions/model/variables/accesses.ts';
import { changingPartsOf, mentionsOf, namesChangedIn } from '../../../definitions/package/sensitive-names.ts';
import { resolve, type Site } from '../data/evaluate.ts';
import type { Step } from '../state/step.ts';
import { readsSecret } from './computed/computation-inputs.ts';
import { WITHHELD_TEXT } from './hidden-spans.ts';
import { ReplacedSecrets } from './replaced-secrets.ts';
import { namesIn } from './scope-names.ts';
import { MIN_CHARACTERS } from './text-search.ts';

/** Returns a computed value as a failure's message may quote it. */
export function quotable(
  step: Step,
  site: Site,
  source: CompiledExpression | string | null,
  text: string,
): string {
  if (source === null || typeof source === 'string') return text;
  // The value may have been a number or a date, for which `+` adds and does not join. The null asks about that case.
  return [null, text].some((result) => showsSecret(step, site, source, result)) ? WITHHELD_TEXT : text;
}

/** A handler may put a thrown code or message into any variable, so a text that shows a secret counts as one that has gone. */
export function noteThrown(step: Step, site: Site, source: CompiledExpression, text: string): void {
  if (!showsSecret(step, site, source, text)) return;
  const hidden = namesIn(site.scope);
  const [name] = [...mentionsOf(source), ...hidden].filter((each) => hidden.has(each));
  if (name !== undefined)
    (site.scope.replacedSecrets ??= new ReplacedSecrets()).note(hidden, name, text, null);
}

export function showsSecret(step: Step, site: Site, source: CompiledExpression, result: Value): boolean {
  if (!site.scope.writes.hasSecrets) return false;
  const hidden = namesIn(site.scope);
  // A `+` that gives no string has added its operands, and not quoted them.
  if (typeof result !== 'string') return [...mentionsOf(source)].some((name) => hidden.has(name));
  if (namesChangedIn(source).some((name) => hidden.has(name))) return true;
  const find = (name: string): Value | undefined => resolve(site, name);
  if (changingPartsOf(source).some((part) => readsSecret(step, site.scope, part, find))) return true;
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
