/** Lists the variables and fields that lint knows at one element, for the completion of expressions. */
import type { KnownPath, ModelCheck } from '../../../base/operate/editor.ts';
import { PackageFacts } from '../../checks/types/package-facts.ts';
import { VariableTypes } from '../../checks/types/variable-types.ts';
import type { StaticType } from '../../feel/check/static-type.ts';
import type { ProcessDefinition } from '../../model/model.ts';
import type { Site } from '../../model/variables/write-graph.ts';
import { isVariableName } from '../../notations/bpmn/q-values.ts';
import type { PackageDraft } from '../package.ts';

/** Types share their parts, so a small schema can have very many paths. The shortest are offered. */
const MAX_PATHS = 2_000;

export const NO_VARIABLES: ModelCheck['variables'] = { before: [], after: [], called: [] };

/** @param inFile the processes of the element's file */
export function knownVariables(
  draft: PackageDraft,
  inFile: readonly ProcessDefinition[],
  elementId: string,
): ModelCheck['variables'] {
  const process =
    inFile.find(({ id, nodes, flows }) => id === elementId || nodes.has(elementId) || flows.has(elementId)) ??
    inFile[0];
  if (process === undefined || elementId === '') return NO_VARIABLES;
  const types = VariableTypes.ofPackage(new PackageFacts(draft))(process);
  const { graph } = types;
  // A step that is too incomplete to be read must still pass the variables on.
  for (const { sourceId } of process.flows.values())
    if (!process.nodes.has(sourceId)) graph.at(sourceId).entry.leadTo(graph.at(sourceId).exit);
  const flow = process.flows.get(elementId);
  const node = process.nodes.get(flow?.sourceId ?? elementId);
  const { entry, begun, ran, exit } = graph.at(flow?.sourceId ?? elementId);
  const scopeId = (flow === undefined ? node?.id : node?.parentId) ?? process.id;
  const isUntimed = elementId === process.id || node?.kind === 'boundaryEvent';
  const at = (...points: Site['points']): readonly KnownPath[] =>
    pathsAt(types, isUntimed ? graph.anyTimeIn(scopeId) : { points, scopeId });
  const called = node?.kind === 'callActivity' ? types.inside(node) : null;
  return {
    before: flow === undefined ? at(node === undefined ? entry : begun) : at(exit),
    after: node === undefined ? at(entry) : at(ran, exit),
    called: called === null ? [] : pathsAt(called, called.end),
  };
}

function pathsAt(types: VariableTypes, site: Site): readonly KnownPath[] {
  const paths = [...types.names()].filter(isVariableName).flatMap((name): [string, StaticType][] => {
    const variable = types.lookUp(name, site);
    return typeof variable === 'string' ? [] : [[name, variable.type]];
  });
  // This loop also visits the paths that it adds.
  for (const [path, type] of paths) {
    if (paths.length >= MAX_PATHS) break;
    for (const [name, entry] of type.kind === 'context' ? type.entries : [])
      if (isVariableName(name)) paths.push([`${path}.${name}`, entry]);
  }
  return paths.map(([path, { kind }]) => ({ path, type: kind === 'any' || kind === 'union' ? '' : kind }));
}
