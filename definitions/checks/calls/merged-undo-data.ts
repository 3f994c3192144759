/**
 * An undo step that sends all variables keeps only those that the flow is known to change, because a copy of all of them for each step
 * could make an instance too large. This reports such a step if a merged result may change one of the others.
 */
import { quoteText } from '../../../base/quote-text.ts';
import { enclosingIdsOf } from '../../model/compensation.ts';
import type { FlowNode, ProcessDefinition } from '../../model/model.ts';
import { readsAndWrites, takesAnyVariables } from '../../model/variables/reads-and-writes.ts';
import { undoVariablesOf } from '../../model/variables/undo-variables.ts';
import { warning, type ProcessCheck } from '../lint/lint-check.ts';
import { nodesAfter } from './later-nodes.ts';

export const checkMergedUndoData: ProcessCheck = (process) => {
  const nodes = [...process.nodes.values()];
  if (!nodes.some(merges)) return [];
  const { snapshots, reads } = undoVariablesOf(process);
  const handlerIds = [...reads.keys()];
  const ordinary = nodes.filter((node) => !isInside(process, node, handlerIds));
  return nodes.flatMap((event) => {
    if (event.kind !== 'boundaryEvent') return [];
    const handlerId = event.triggers.find((each) => each.kind === 'compensation')?.handlerId ?? '';
    const keptNames = snapshots.get(handlerId)?.flat();
    const undone = process.nodes.get(event.attachedToId);
    if (keptNames === undefined || undone === undefined || reads.get(handlerId)?.readsAll !== true) return [];
    const merge = overwriterOf(process, ordinary, undone, keptNames);
    if (merge === undefined) return [];
    const message = `This undo step sends all variables, and would send the new value of one that ${quoteText(merge.id)} overwrites with merge: true; name what it needs under the input of a call or the body of a send, which keeps the earlier values`;
    return nodes
      .filter((node) => isInside(process, node, [handlerId]))
      .filter((node) => node.kind !== 'userTask' && readsAndWrites(node).readsAll)
      .map(({ place }) => warning('SUTRA.LINT.UNDO_DATA_OVERWRITTEN', place, message));
  });
};

/** Finds a step that may merge after `undone` has finished, unless all variables that exist by then are kept. */
function overwriterOf(
  process: ProcessDefinition,
  nodes: readonly FlowNode[],
  undone: FlowNode,
  keptNames: readonly string[],
): FlowNode | undefined {
  const idsAfter = (node: FlowNode): string[] => nodesAfter(process, node).map(({ id }) => id);
  const isEarlier = (node: FlowNode): boolean =>
    isInside(process, node, [undone.id]) || isInside(process, undone, idsAfter(node));
  const writesUnkept = (node: FlowNode): boolean =>
    node.kind !== 'boundaryEvent' &&
    readsAndWrites(node).writes.some(
      ({ stage, path: [name = ''] }) => stage !== 'input' && !keptNames.includes(name),
    );
  if (!takesAnyVariables(process) && !nodes.some((node) => writesUnkept(node) && isEarlier(node)))
    return undefined;
  const laterIds = idsAfter(undone);
  return nodes.find((node) => merges(node) && (isInside(process, node, laterIds) || !isEarlier(node)));
}

function merges(node: FlowNode): boolean {
  if (node.kind === 'startEvent') return false;
  return readsAndWrites(node).writes.some(
    ({ path, origin }) =>
      path.length === 0 && ['answer', 'decision', 'called', 'message'].includes(origin.kind),
  );
}

function isInside(process: ProcessDefinition, { id }: FlowNode, outerIds: readonly string[]): boolean {
  return [id, ...enclosingIdsOf(process, id)].some((each) => outerIds.includes(each));
}
