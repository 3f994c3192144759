/**
 * Finds where the paths of a split join.
 *
 * J1 A step that splits ends where all its continuing paths join. A flow cannot express paths that meet elsewhere, or meet those
 *    of other steps, so they are refused at the split.
 * J2 Alternative paths must not join in a parallel gateway, which would wait for ever. Parallel paths must join in a gateway that
 *    waits, or the next node would run twice. Such a model is refused, not repaired.
 */
import { shown } from '../../../../data/xml/shown.ts';
import type { NodeDraft } from '../../../bpmn/graph.ts';
import { END, isOpen, type Next, type BranchEnd } from './branches.ts';

/** Why paths cannot come together: the rest of a sentence that begins with the node. */
export interface JoinProblem {
  readonly kind: 'fault';
  readonly node: NodeDraft;
  readonly reason: string;
}

export function findJoin(
  split: NodeDraft,
  branches: readonly BranchEnd[],
  by: 'choice' | 'fork',
): Next | JoinProblem {
  const opens = branches.flatMap(({ open }) => open ?? []);
  const [first, second] = opens;
  if (first === undefined) return END;
  if (second === undefined) return { kind: 'open', open: first };
  const { merge } = first;
  const other = opens.find((open) => open.merge !== merge);
  if (other !== undefined) {
    const places = `${shown(merge.id)} and ${shown(other.merge.id)}`;
    const reason = `has paths that come together at ${places}; let them come together in one place, or end`;
    return { kind: 'fault', node: split, reason };
  }
  if (opens.some((open) => open.by !== 'one' && open.by !== by)) {
    const reason =
      'joins paths that are all taken with paths of which one is taken; give the inner split a join of its own';
    return { kind: 'fault', node: merge, reason };
  }
  const mayEnd = branches.some((branch) => isOpen(branch) && branch.mayEnd);
  const reason = joinProblem(split, merge, by, mayEnd);
  if (reason !== null) return { kind: 'fault', node: merge, reason };
  const flows = new Set(opens.flatMap((open) => [...open.flows]));
  return flows.size < merge.incoming.length
    ? { kind: 'open', open: { merge, flows, by } }
    : { kind: 'node', node: merge };
}

/** Why a node cannot join the paths of `split`, as the rest of a sentence, or null. */
function joinProblem(
  split: NodeDraft,
  merge: NodeDraft,
  by: 'choice' | 'fork',
  mayEnd: boolean,
): string | null {
  if (by === 'choice') {
    return merge.kind === 'parallelGateway'
      ? `waits for all its paths, but ${shown(split.id)} takes one of them; join them with an exclusive gateway`
      : null;
  }
  if (merge.kind === 'parallelGateway') {
    return mayEnd
      ? `waits for all paths of ${shown(split.id)}, of which one may end before; join them with an inclusive gateway`
      : null;
  }
  return merge.kind === 'inclusiveGateway'
    ? null
    : `would run once for each path of ${shown(split.id)}; join the paths with a parallel gateway`;
}
