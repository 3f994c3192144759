/** Lists a process's copies backwards, so that `spread` leads from a variable to its sources: from `pin` to `code` for `pin: =order.code`. */
import type { Expression } from '../../definitions/feel/ast.ts';
import type { ProcessDefinition } from '../../definitions/model/model.ts';
import { ANYTHING, type Derivation } from '../../definitions/package/derivations.ts';
import { declaredSensitiveNames, derivationsInside } from '../../definitions/package/sensitive-names.ts';

/** This source stands for all variables of a called process. */
export const ALL_RETURNED = 'result:all variables';

export function copySourcesIn(process: ProcessDefinition): readonly Derivation[] {
  const hidden = declaredSensitiveNames([process]);
  const backwards = derivationsInside([process]).flatMap(({ names, tree }) =>
    tree === undefined ? [] : sourcesIn(names, tree, hidden),
  );
  const copies = [...backwards, ...wholeResultsIn(process)].filter(({ names }) => names.length > 0);
  return [...new Map(copies.map((each) => [JSON.stringify(each), each])).values()];
}

function sourcesIn(
  targets: readonly string[],
  tree: Expression,
  hidden: readonly string[],
): readonly Derivation[] {
  const copied = namesCopiedBy(tree);
  // Data that the model puts beside a secret is ordinary.
  const isBesideSecret = tree.kind === 'context' && copied.some((name) => hidden.includes(name));
  const ofEntries = (tree.kind === 'context' ? tree.entries : []).flatMap(({ key, value }) =>
    sourcesIn([key.name], value, hidden),
  );
  return [...(isBesideSecret ? [] : [{ reads: targets, names: copied }]), ...ofEntries];
}

/** Returns the variables and fields whose values may stand unchanged in the result. */
function namesCopiedBy(tree: Expression): readonly string[] {
  if (tree.kind === 'name') return [tree.name];
  if (tree.kind === 'path') return [tree.property.name];
  if (tree.kind === 'filter') return namesCopiedBy(tree.source);
  if (tree.kind === 'if') return [tree.consequent, tree.alternative].flatMap(namesCopiedBy);
  if (tree.kind === 'list') return tree.items.flatMap(namesCopiedBy);
  return tree.kind === 'context' ? tree.entries.flatMap(({ value }) => namesCopiedBy(value)) : [];
}

/**
 * Leads from a variable that takes a call's whole result to its fields, by a name that the called package knows too. A process
 * without a `result` returns all its variables.
 */
function wholeResultsIn({ id, nodes, result }: ProcessDefinition): readonly Derivation[] {
  const taken = [...nodes.values()].flatMap((node): readonly Derivation[] => {
    if (node.kind !== 'callActivity') return [];
    const names = [`result:${node.called.kind === 'process' ? node.called.processId : ANYTHING}`];
    return (node.results ?? []).flatMap(({ variable, expression }) =>
      expression === null ? { reads: [variable], names } : [],
    );
  });
  const names = result?.map(({ name }) => name) ?? [ALL_RETURNED];
  return [...taken, { reads: [`result:${id}`, `result:${ANYTHING}`], names }];
}
