/** Compensation events in the model. BPMN 2.0.2 §10.7. */

export interface CompensationCatch {
  readonly kind: 'compensation';
  /** The id of the compensation activity. It is null for the start event of an event sub-process. */
  readonly handlerId: string | null;
  /** `q:compensate keep`: variables that the handler sees as they were when the activity completed. */
  readonly keptNames?: readonly string[];
  /** `q:compensate snapshot`: the same holds for all that the handler reads (variables/undo-variables.ts). */
  readonly hasSnapshot?: true;
}

export interface CompensationThrow {
  readonly kind: 'compensation';
  /** With null, the event compensates every completed activity of its scope that can be compensated. */
  readonly activityId: string | null;
  readonly waitsForCompletion: boolean;
  /** If this is absent, BPMN's own rules apply. */
  readonly nested?: NestedCompensation;
}

/**
 * `q:compensate`: the event also reaches completed activities inside sub-processes that were interrupted, and it may
 * name an activity of any scope of its process.
 */
export interface NestedCompensation {
  /**
   * The sub-processes whose boundary events lead to the throw event, innermost first. An event that names no activity
   * compensates the scope around the last one, and reaches into these even while they run.
   */
  readonly insideIds: readonly string[];
}

/** The ids of the sub-processes around a node, innermost first, and last the id of the process. */
export function enclosingIdsOf(
  { nodes }: { readonly nodes: ReadonlyMap<string, { readonly parentId: string }> },
  nodeId: string,
): readonly string[] {
  const ids: string[] = [];
  for (let node = nodes.get(nodeId); node !== undefined; node = nodes.get(node.parentId)) {
    if (ids.includes(node.parentId)) break;
    ids.push(node.parentId);
  }
  return ids;
}
