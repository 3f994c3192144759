/** Lists a process's copies backwards, so that `spread` leads from a variable to its sources: from `pin` to `code` for `pin: =order.code`. */
import { getOrAdd } from '../../base/get-or-add.ts';
import type { Expression } from '../../definitions/feel/ast.ts';
import type { FlowNode, ParamDefinition, ProcessDefinition } from '../../definitions/model/model.ts';
import { openNamesOf } from '../../definitions/model/variables/declarations.ts';
import { writesOf } from '../../definitions/model/variables/variable-writes.ts';

/** The values of `reads` are copies of those of `names`. Stored summaries have these keys. */
export interface CopySources {
  readonly reads: readonly string[];
  readonly names: readonly string[];
}

/** This stands for a called process whose id is computed. */
const ANY_PROCESS = '*';

/** This source stands for all variables of a called process. */
export const ALL_RETURNED = 'result:all variables';

export function copySourcesIn(process: ProcessDefinition): readonly CopySources[] {
  const hidden = process.secrets?.names ?? [];
  const open = openNamesOf(process);
  const assignments = [...[...process.nodes.values()].flatMap(assignmentsAt), ...(process.result ?? [])];
  const backwards = assignments.flatMap(({ name, expression }) =>
    sourcesIn(open.includes(name) ? [] : [name], expression.tree, hidden),
  );
  const copies = [...backwards, ...wholeResultsIn(process)].filter(({ names }) => names.length > 0);
  return [...new Map(copies.map((each) => [JSON.stringify(each), each])).values()];
}

/** Returns the given names, and those of all their sources. */
export function spread(names: readonly string[], copies: readonly CopySources[]): ReadonlySet<string> {
  const byCopy = new Map<string, CopySources[]>();
  for (const copy of copies) for (const name of copy.reads) getOrAdd(byCopy, name, () => []).push(copy);
  const reached = new Set(names);
  // A set's iterator also visits the names that are added meanwhile.
  for (const name of reached)
    for (const source of (byCopy.get(name) ?? []).flatMap((copy) => copy.names)) reached.add(source);
  return reached;
}

/** Only the end of a written path counts, because the values around it hold it under that name. */
function assignmentsAt(node: FlowNode): readonly ParamDefinition[] {
  const written = writesOf(node).flatMap(({ path, origin }) => {
    const name = path.at(-1);
    const expression = 'expression' in origin ? origin.expression : null;
    return name === undefined || expression === null ? [] : { name, expression };
  });
  const isRendering = 'implementation' in node && node.implementation.kind === 'template';
  return node.kind === 'callActivity' || isRendering ? [...written, ...(node.params ?? [])] : written;
}

function sourcesIn(
  targets: readonly string[],
  tree: Expression,
  hidden: readonly string[],
): readonly CopySources[] {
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
function wholeResultsIn({ id, nodes, result }: ProcessDefinition): readonly CopySources[] {
  const taken = [...nodes.values()].flatMap((node): readonly CopySources[] => {
    if (node.kind !== 'callActivity') return [];
    const names = [`result:${node.called.kind === 'process' ? node.called.processId : ANY_PROCESS}`];
    return (node.results ?? []).flatMap(({ variable, expression }) =>
      expression === null ? { reads: [variable], names } : [],
    );
  });
  const names = result?.map(({ name }) => name) ?? [ALL_RETURNED];
  return [...taken, { reads: [`result:${id}`, `result:${ANY_PROCESS}`], names }];
}
