/** A correlation key such as `substring(card, 7)` shows a secret although no variable has its value, so it is a secret itself. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { messageTriggersOf, type ProcessDefinition } from '../../../definitions/model/model.ts';
import { isSelection, mentionsOf } from '../../../definitions/package/sensitive-names.ts';
import type { AliasValue, NamedValue } from '../state/snapshot.ts';
import { SensitiveValues } from './sensitive-values.ts';

/** A variable or field that a key is made from. */
interface Source {
  readonly name: string;
  readonly isCopied: boolean;
}

/** The hidden names of each process that runs in an instance. */
export type NamesByProcess = ReadonlyMap<ProcessDefinition, ReadonlySet<string>>;

const sources = new WeakMap<ProcessDefinition, ReadonlyMap<string, readonly Source[]>>();

/** Lists the values of the keys that are computed from a secret. A plain copy is left out, because views recognise its value. */
export function computedKeysOf(
  aliases: readonly AliasValue[],
  hidden: NamesByProcess,
): readonly NamedValue[] {
  const values = new SensitiveValues();
  for (const { name, value } of aliases) {
    const secret = secretSourcesOf(name, hidden).find(({ isCopied }) => !isCopied);
    if (secret !== undefined) values.collect(value, new Set(), secret.name);
  }
  return values.collected();
}

/** Marks the keys that are made from a secret. A search for values misses the short ones, and those beyond its limit. */
export function withSecretMarks(
  aliases: readonly AliasValue[],
  hidden: NamesByProcess,
): readonly AliasValue[] {
  return aliases.map((alias) =>
    alias.isSecret || secretSourcesOf(alias.name, hidden).length === 0 ? alias : { ...alias, isSecret: true },
  );
}

function secretSourcesOf(key: string, hidden: NamesByProcess): readonly Source[] {
  return [...hidden].flatMap(([process, names]) => {
    if (names.size === 0) return [];
    const byKey = getOrAdd(sources, process, () => sourcesOf(process));
    return byKey.get(key)?.filter(({ name }) => names.has(name)) ?? [];
  });
}

function sourcesOf({ nodes }: ProcessDefinition): ReadonlyMap<string, readonly Source[]> {
  const byKey = new Map<string, Source[]>();
  for (const node of nodes.values()) {
    const own = { aliases: 'aliases' in node ? node.aliases : [], source: null };
    for (const { aliases, source } of [own, ...messageTriggersOf(node)])
      for (const { name: key, expression } of aliases) {
        const isCopied = isSelection(expression.tree);
        const names = [...mentionsOf(expression)];
        if (source !== null && names.includes('payload')) names.push(source.variable);
        getOrAdd(byKey, key, () => []).push(...names.map((name) => ({ name, isCopied })));
      }
  }
  return byKey;
}
