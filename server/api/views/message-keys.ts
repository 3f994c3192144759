/** The keys of a message that no instance has taken. No variable holds its values yet, so only the model can tell what is sensitive. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { CompiledExpression } from '../../../definitions/feel.ts';
import { messageTriggersOf, type FlowNode } from '../../../definitions/model/model.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import { ANYTHING, mentionsOf } from '../../../definitions/package/sensitive-names.ts';
import type { Scope } from '../../../engine/ports/scope.ts';
import { modelsHiddenFrom, namesOf, type SensitiveDeps } from './sensitive-data.ts';

interface Place {
  readonly tenant: string;
  readonly module: string | null;
}

/** Returns a function, valid for one request, that shows a message's key as the caller may see it. */
export function messageKeyView(
  deps: SensitiveDeps,
  administered: Scope,
): (place: Place, key: string | null) => string | null {
  const known = new Map<PackageModel, boolean>();
  const isSensitive = (model: PackageModel): boolean => getOrAdd(known, model, () => hasSensitiveKey(model));
  return ({ tenant, module }, key) =>
    key !== null && modelsHiddenFrom(deps, administered, tenant, module).some(isSensitive)
      ? '[withheld]'
      : key;
}

/** Whether a message key in the package may be sensitive. Every alias counts, as a message may compute the same key differently. */
function hasSensitiveKey(model: PackageModel): boolean {
  const names = namesOf(model);
  if (names.size === 0) return false;
  const nodes = [...model.processes.values()].flatMap((process) => [...process.nodes.values()]);
  const keys = [...nodes.flatMap(keysOf), ...[...model.channels.values()].map(({ dedupKey }) => dedupKey)];
  return keys.some(
    (key) => key !== null && (names.has(ANYTHING) || [...mentionsOf(key)].some((name) => names.has(name))),
  );
}

function keysOf(node: FlowNode): readonly (CompiledExpression | null)[] {
  const triggers = messageTriggersOf(node);
  const aliases = [...('aliases' in node ? node.aliases : []), ...triggers.flatMap((each) => each.aliases)];
  return [
    ...aliases.flatMap(({ expression, messageExpression }) => [expression, messageExpression]),
    ...triggers.map(({ source }) => source.dedupKey),
  ];
}
