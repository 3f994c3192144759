/** Finds secrets such as `1`, `AB` or `true`. A search for one would give it away, as in "attempt [withheld] of 3". */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { LargeValueMemo } from '../../../definitions/data/values/large-value-memo.ts';
import { knownMemorySize } from '../../../definitions/data/values/memory-size.ts';
import { isContext, type Context, type Value } from '../../../definitions/data/values/value.ts';
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import { declaredSecretsOf, declaredSensitiveNames } from '../../../definitions/package/sensitive-names.ts';
import type { WarningEffect } from '../state/effect.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { NamedValue } from '../state/snapshot.ts';
import { secretsWithShownKeys } from './computed/data-keys.ts';
import { copiedFieldsOf } from './former-names.ts';
import { sampleLike, type TinySecret } from './lookalikes.ts';
import { searchableText } from './sensitive-values.ts';
import { isShort, listedKey, runsIn, shortValue } from './short-fields.ts';
import { MIN_CHARACTERS } from './text-search.ts';

export function isTiny(value: NamedValue): boolean {
  return isShort(value) && value[2]?.isCommon === true;
}

export function tinySecretsAmong(values: readonly NamedValue[]): readonly TinySecret[] {
  return values.filter(isTiny).map(([text, name, field]) => ({ text, name, field: field?.key ?? null }));
}

/** Lists the values that no search finds, among those that the process hides. */
export function tinySecretsIn(
  value: Value,
  process: ProcessDefinition,
  names = secretNamesOf(process),
): readonly TinySecret[] {
  const fields = copiedFieldsOf(process);
  const visit = (node: Value, name: string | null, field: string | null): readonly TinySecret[] => {
    if (!Array.isArray(node) && !isContext(node))
      return name === null ? [] : unrecognisedScalar(node, name, field);
    const walk = (): readonly TinySecret[] =>
      distinct(
        isContext(node)
          ? Object.entries(node).flatMap(([key, inner]) =>
              names.has(key) ? visit(inner, name ?? key, fields?.get(key) ?? null) : visit(inner, name, key),
            )
          : (node as readonly Value[]).flatMap((item) => visit(item, name, field)),
      );
    if (knownMemorySize(node) === 0) return walk();
    const known = knownSecrets.of(node, () => new Map());
    return getOrAdd(known, JSON.stringify([name, field, ...names, ...(fields ?? [])]), walk);
  };
  return names.size === 0 ? [] : visit(value, null, null);
}

/** Each run of a loop may get the same large value, which is walked only once. */
const knownSecrets = new LargeValueMemo<Map<string, readonly TinySecret[]>>();

function unrecognisedScalar(value: Value, name: string, field: string | null): readonly TinySecret[] {
  if (typeof value === 'boolean') return [{ text: String(value), name, field }];
  const lower = searchableText(value);
  if (lower.length >= MIN_CHARACTERS || lower.trim() === '') return [];
  if (runsIn(lower).length > 0 && !isTiny(shortValue(lower, name, field))) return [];
  return [{ text: typeof value === 'string' ? value : lower, name, field }];
}

export function distinct(secrets: readonly TinySecret[]): readonly TinySecret[] {
  if (secrets.length < 2) return secrets;
  return [...new Map(secrets.map((each) => [JSON.stringify(each), each])).values()];
}

/** The number is a guess. A table with a key for each product has more, and each key would be compared with all of them. */
const MAX_FIELDS = 50;

/** If the secrets have too many fields, each counts as a secret by itself, which hides more. */
export function withFewFields(secrets: readonly TinySecret[]): readonly TinySecret[] {
  const fields = new Set(secrets.map(({ field }) => field));
  return distinct(fields.size > MAX_FIELDS ? secrets.map((each) => ({ ...each, field: null })) : secrets);
}

/** No text matches a listed value that begins so, because texts are searched in lower case. */
const FORMER = 'FORMER ';

/** Such a secret has gone too, but a stored sensitive text holds it (embedded-values.ts). */
export const EMBEDDED = 'EMBEDDED ';

/** When a secret goes, the snapshot lists its shape for as long as an answer may quote it. The value may be transient, and is not kept. */
export function asFormer({ text, name, field }: TinySecret, kind = FORMER): NamedValue {
  return [kind + JSON.stringify([sampleLike(text), listedKey(field)]), name];
}

export function formerSecretsIn(listed: readonly NamedValue[], kind = FORMER): readonly TinySecret[] {
  return listed.flatMap(([entry, name]) => {
    if (!entry.startsWith(kind)) return [];
    const [text, field] = JSON.parse(entry.slice(kind.length)) as [string, string | null];
    return { text, name, field };
  });
}

/** Returns the variables that the other state of their scope lacks, or has with another value. */
export function changedOf(variables: Context, other: Context | undefined): Context {
  return Object.fromEntries(Object.entries(variables).filter(([name, value]) => other?.[name] !== value));
}

/** Names each declared variable that this turn has given a value which is not recognised in free text, or keys that may be data. */
export function unrecognisedSecretWarnings(
  scopes: readonly LiveScope[],
  earlier: ReadonlyMap<number, Context>,
  isFirstTurn: boolean,
): readonly WarningEffect[] {
  const warnings = new Map<string, WarningEffect>();
  for (const { id, variables, graph } of scopes) {
    const { process } = graph;
    const declared = getOrAdd(declaredNames, process, () => new Set(declaredSecretsOf(process)));
    if (declared.size === 0) continue;
    const given = [isFirstTurn ? (earlier.get(id) ?? null) : null, changedOf(variables, earlier.get(id))];
    const warn = (event: WarningEffect['event'], variable: string): void => {
      const detail = { processId: process.id, variable };
      warnings.set(`${event} ${process.id} ${variable}`, { kind: 'warning', event, elementId: null, detail });
    };
    for (const { name } of tinySecretsIn(given, process, declared)) warn('tinySecret', name);
    for (const name of secretsWithShownKeys(given, process)) warn('secretKeysShown', name);
  }
  return [...warnings.values()];
}

const declaredNames = new WeakMap<ProcessDefinition, ReadonlySet<string>>();
const secretNames = new WeakMap<ProcessDefinition, ReadonlySet<string>>();

function secretNamesOf(process: ProcessDefinition): ReadonlySet<string> {
  return getOrAdd(secretNames, process, () => new Set(declaredSensitiveNames([process])));
}
