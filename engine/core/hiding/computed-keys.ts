/** A correlation key such as `substring(card, 7)` shows a secret although no variable has its value, so it is a secret itself. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { messageTriggersOf, type ProcessDefinition } from '../../../definitions/model/model.ts';
import {
  hidesComputedValues,
  isSelection,
  mentionsOf,
} from '../../../definitions/package/sensitive-names.ts';
import type { AliasValue, NamedValue } from '../state/snapshot.ts';
import { SensitiveValues } from './sensitive-values.ts';

const sources = new WeakMap<ProcessDefinition, ReadonlyMap<string, readonly string[]>>();

/** Lists the values among the aliases that the process computes from one of the hidden names. */
export function computedKeysOf(
  aliases: readonly AliasValue[],
  process: ProcessDefinition,
  hiddenNames: ReadonlySet<string>,
): readonly NamedValue[] {
  if (hiddenNames.size === 0 || !hidesComputedValues(process)) return [];
  const byKey = getOrAdd(sources, process, () => sourcesOf(process));
  if (byKey.size === 0) return [];
  const values = new SensitiveValues();
  for (const { name, value } of aliases) {
    const secret = byKey.get(name)?.find((each) => hiddenNames.has(each));
    if (secret !== undefined) values.collect(value, hiddenNames, secret);
  }
  return values.collected();
}

/** Maps each key to the variables and fields that it is computed from. A plain copy is left out, because views recognise its value. */
function sourcesOf({ nodes }: ProcessDefinition): ReadonlyMap<string, readonly string[]> {
  const byKey = new Map<string, string[]>();
  for (const node of nodes.values()) {
    const own = { aliases: 'aliases' in node ? node.aliases : [], source: null };
    for (const { aliases, source } of [own, ...messageTriggersOf(node)])
      for (const { name, expression } of aliases) {
        if (isSelection(expression.tree)) continue;
        const names = [...mentionsOf(expression)];
        if (source !== null && names.includes('payload')) names.push(source.variable);
        getOrAdd(byKey, name, () => []).push(...names);
      }
  }
  return byKey;
}
