/** Finds where a process begins another round of a loop, so that a walk can stay in the present round. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { isActivity, type ProcessDefinition } from '../../../definitions/model/model.ts';
import { writeGraphOf, type Point } from '../../../definitions/model/variables/write-graph.ts';

/** Maps a point to those of its next points that begin another round. */
type LoopEdges = ReadonlyMap<Point, readonly Point[]>;

const known = new WeakMap<ProcessDefinition, LoopEdges>();

export function loopEdgesOf(process: ProcessDefinition): LoopEdges {
  return getOrAdd(known, process, () => {
    const points = writeGraphOf(process);
    const edges = new Map<Point, Point[]>();
    for (const node of process.nodes.values()) {
      if (!isActivity(node) || node.loop === null) continue;
      const { ran, ended, anywhere } = points.at(node.id);
      edges.set(
        ran,
        ran.next.filter((point) => point !== ended && point !== anywhere),
      );
    }
    for (const [sourceId, targetId] of backwardFlows(process))
      getOrAdd(edges, points.at(sourceId).exit, () => []).push(points.at(targetId).entry);
    return edges;
  });
}

/** A flow leads backward if a depth-first search meets its target on the present path. */
function backwardFlows({ nodes, flows }: ProcessDefinition): readonly (readonly [string, string])[] {
  const targets = new Map<string, string[]>();
  for (const { sourceId, targetId } of flows.values()) getOrAdd(targets, sourceId, () => []).push(targetId);
  for (const node of nodes.values())
    if (node.kind === 'boundaryEvent') getOrAdd(targets, node.attachedToId, () => []).push(node.id);
  const firsts = [...nodes.values()].filter(
    ({ kind, incoming }) => incoming.length === 0 && kind !== 'boundaryEvent',
  );
  const found: [string, string][] = [];
  const isOnPath = new Map<string, boolean>();
  for (const first of firsts) {
    const path = [first.id];
    for (let id = path.at(-1); id !== undefined; id = path.at(-1)) {
      isOnPath.set(id, true);
      const targetId = targets.get(id)?.pop();
      if (targetId === undefined) {
        isOnPath.set(id, false);
        path.pop();
      } else if (isOnPath.get(targetId) === true) found.push([id, targetId]);
      else if (!isOnPath.has(targetId)) path.push(targetId);
    }
  }
  return found;
}
