/** The snapshot lists a short field with its key. `context put({}, card, 1)` makes a key of a secret, which may be transient. */
import { getOrAdd } from '../../../../base/get-or-add.ts';
import type { NamedValue } from '../../state/snapshot.ts';
import { withinLimit } from '../quoted-values.ts';
import type { SensitiveValues } from '../sensitive-values.ts';
import { isShort } from '../short-fields.ts';
import { MIN_CHARACTERS, TextSearch } from '../text-search.ts';

/** The entry of a shape or a pattern is its kind and a JSON list, whose second item is the key. */
const DESCRIPTION = /^([A-Z]+ )(\[.*)$/s;

/** A secret may have been cut or joined to make such a key. */
const NO_FIELD_NAME = /\p{Nd}{3}|@/u;

interface Known {
  readonly values: () => SensitiveValues;
  /** The texts that the turn has computed from secrets. */
  readonly computed: Iterable<string>;
}

/** Takes such keys from the entries that the turn has added. An entry without its key hides more. */
export function withoutSecretKeys(
  listed: readonly NamedValue[],
  earlier: readonly NamedValue[],
  known: Known,
): readonly NamedValue[] {
  if (listed === earlier) return listed;
  const [old, isSecret] = [new Set(earlier), secretTest(known)];
  const cleaned = listed.map((entry) => (old.has(entry) ? entry : withoutKey(entry, isSecret)));
  return cleaned.every((entry, at) => entry === listed[at]) ? listed : withinLimit(cleaned, true);
}

function secretTest({ values, computed }: Known): (key: string) => boolean {
  const answers = new Map<string, boolean>();
  let search: TextSearch | undefined;
  const partsIn = (key: string): readonly string[] => [
    ...values()
      .foundIn(key)
      .map(([text]) => text),
    ...(search ??= new TextSearch(computed)).foundIn(key),
  ];
  const test = (key: string): boolean =>
    NO_FIELD_NAME.test(key) ||
    values().get(key) !== undefined ||
    partsIn(key).some(({ length }) => length >= MIN_CHARACTERS - 1);
  return (key) => getOrAdd(answers, key, () => test(key.toLowerCase()));
}

function withoutKey(entry: NamedValue, isSecret: (key: string) => boolean): NamedValue {
  const [text, name, field] = entry;
  if (field !== undefined) {
    if (field.key === name.toLowerCase() || !isSecret(field.key)) return entry;
    return isShort(entry) ? [text, name, { ...field, key: name.toLowerCase() }] : [text, name];
  }
  const [, kind, json] = DESCRIPTION.exec(text) ?? [];
  if (kind === undefined || json === undefined) return entry;
  const [look, key, ...rest] = JSON.parse(json) as [string, string | null, ...unknown[]];
  const hasSecret = key !== null && key !== name.toLowerCase() && isSecret(key);
  return hasSecret ? [kind + JSON.stringify([look, null, ...rest]), name] : entry;
}
