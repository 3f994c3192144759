/** Compares the texts that a turn could list with what views show anyway. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { ownProperty } from '../../../definitions/data/values/value.ts';
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import { openNamesOf } from '../../../definitions/package/sensitive-names.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { NamedValue } from '../state/snapshot.ts';
import { NO_NAMES, quotedAmong, shownTextOf } from './quoted-values.ts';
import { SensitiveValues, UNLISTED } from './sensitive-values.ts';
import { TextSearch } from './text-search.ts';

/** Leaves out the cuts that a variable with `sensitive: false` shows. A text that quotes a secret whole is not shown. */
export function withoutOpen(
  cut: readonly NamedValue[],
  scopes: readonly LiveScope[],
  secrets: () => SensitiveValues,
): readonly NamedValue[] {
  if (cut.length === 0) return cut;
  const texts = openTextsOf(scopes);
  if (texts.length === 0) return cut;
  const [whole, parts] = [secrets(), new SensitiveValues()];
  parts.addQuoted(cut);
  const shown = texts.filter((text) => whole.quotedIn(text).length === 0).join('\0');
  const open = new Set(parts.foundIn(shown).map(([text]) => text));
  return cut.filter(([text]) => !open.has(text));
}

function openTextsOf(scopes: readonly LiveScope[]): readonly string[] {
  const namesByProcess = new Map<ProcessDefinition, readonly string[]>();
  return scopes.flatMap(({ graph: { process }, variables }) =>
    getOrAdd(namesByProcess, process, () => openNamesOf(process)).flatMap((name) =>
      shownTextOf(ownProperty(variables, name), NO_NAMES).split('\0'),
    ),
  );
}

/**
 * Leaves out the values that a text quotes which is itself shown.
 * @param joined returns the texts, joined by NUL
 */
export function withoutShown(
  values: readonly NamedValue[],
  joined: () => string,
  secrets: () => SensitiveValues,
): readonly NamedValue[] {
  if (values.length === 0 || values[0]?.[0] === UNLISTED) return values;
  const search = new TextSearch(values.map(([text]) => text));
  const shown = joined()
    .split('\0')
    .filter((text) => search.foundIn(text).length > 0 && secrets().quotedIn(text).length === 0);
  const quoted = new Set(quotedAmong(values, shown.join('\0')).map(([text]) => text));
  return values.filter(([text]) => !quoted.has(text));
}
