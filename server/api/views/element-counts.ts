/**
 * Counts instances and incidents at the elements of a process. An incident inside a called process counts at the call activity.
 *
 * An incident does not name that activity. It nearly always follows from the model and the instance's active elements. Where
 * several fit, as with two parallel calls of one process, a bounded number of instances is read.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { positionsIn, stuckTokens } from '../../../base/operate/positions.ts';
import type { FlowNode, ProcessDefinition } from '../../../definitions/model/model.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import { readInstance, readInstanceDeliveries } from '../../../engine/store/queries/instances.ts';
import {
  countByElement,
  MAX_NAMED_INSTANCES,
  type IncidentCount,
} from '../../../engine/store/queries/statistics.ts';
import { readInstanceTasks } from '../../../engine/store/queries/tasks.ts';
import { readTree } from './instance-tree.ts';

/** So many iterations of an instance's parallel loops are read, as on its own page. */
const MAX_PARTS = 100;

interface ElementCount {
  readonly elementId: string;
  instances: number;
  incidents: number;
}

/** The answer that `ElementStatistics` in the OpenAPI document describes. */
export async function elementCounts(
  database: Database,
  model: PackageModel,
  process: ProcessDefinition,
): Promise<object> {
  const { instances, incidents } = await countByElement(database, model.deploymentId, process.id);
  const elements = new Map<string, ElementCount>();
  const at = (elementId: string): ElementCount =>
    getOrAdd(elements, elementId, () => ({ elementId, instances: 0, incidents: 0 }));
  for (const { activeElements, count } of instances.rows)
    for (const elementId of activeElements?.match(/[^ ]+/g) ?? []) at(elementId).instances += count;
  let isCut = instances.isCut || incidents.isCut;
  let readsLeft = MAX_NAMED_INSTANCES;
  for (const group of incidents.rows) {
    const [first = group.elementId, second] = possibleHolders(model, process, group);
    const ids = second === undefined ? [] : [...new Set(group.instanceIds)].slice(0, readsLeft);
    readsLeft -= ids.length;
    const holders: string[] = [];
    for (const id of ids) holders.push(...(await readHolders(database, id, group)));
    for (const holder of holders.slice(0, group.count)) at(holder).incidents += 1;
    if (holders.length >= group.count) continue;
    // The rest still counts, at the likeliest element, and the answer says that its counts are not exact.
    at(holders[0] ?? first).incidents += group.count - holders.length;
    isCut ||= second !== undefined;
  }
  const uncounted = instances.rows.find(({ activeElements }) => activeElements === null)?.count ?? 0;
  return { elements: [...elements.values()], uncounted, isCut };
}

/** Active elements are preferred. An incident can outlive its token, as that of a message which was never delivered does. */
function possibleHolders(
  model: PackageModel,
  process: ProcessDefinition,
  { elementId, processId, activeElements }: IncidentCount,
): readonly string[] {
  const hasElement = ({ id, nodes }: ProcessDefinition): boolean =>
    (processId ?? id) === id && nodes.has(elementId);
  if (processId !== null && hasElement(process)) return [elementId];
  const mayReach = (node: FlowNode, seen: Set<ProcessDefinition>): boolean => {
    if (node.kind !== 'callActivity') return false;
    const called = node.called.kind === 'process' ? model.processes.get(node.called.processId) : undefined;
    if (called === undefined) return true;
    if (seen.has(called)) return false;
    seen.add(called);
    return hasElement(called) || [...called.nodes.values()].some((inner) => mayReach(inner, seen));
  };
  const activeIds = new Set(activeElements?.split(' '));
  // The tokens inside a parallel loop are stored apart, and are not among the active elements.
  const isInActiveLoop = ({ parentId }: FlowNode): boolean => {
    const parent = process.nodes.get(parentId);
    return (
      parent?.kind === 'subProcess' &&
      ((parent.loop !== null && activeIds.has(parent.id)) || isInActiveLoop(parent))
    );
  };
  const all = [...process.nodes.values()].filter(
    (node) => (node.id === elementId && hasElement(process)) || mayReach(node, new Set()),
  );
  const active = all.filter((node) => activeIds.has(node.id) || isInActiveLoop(node));
  if (active.length === 0 && hasElement(process)) return [elementId];
  return (active.length > 0 ? active : all).map(({ id }) => id);
}

async function readHolders(
  database: Database,
  instanceId: string,
  { elementId, processId }: IncidentCount,
): Promise<readonly string[]> {
  const row = await readInstance(database, instanceId);
  const tree = row && (await readTree(database, row, MAX_PARTS));
  if (tree === null) return [];
  const tokens =
    processId === null
      ? tree.tokens.filter(({ id }) => id === tree.failure?.tokenId)
      : stuckTokens(tree, [
          ...(await readInstanceTasks(database, instanceId)),
          ...(await readInstanceDeliveries(database, instanceId)),
        ]);
  return tokens
    .filter((token) => token.elementId === elementId)
    .map(positionsIn(tree))
    .filter((position) => processId === null || position.at(-1)?.processId === processId)
    .flatMap(([outermost]) => outermost?.elementId ?? []);
}
