/** Lets a search that crosses processes keep each node together with its process. */
import { quoteText } from '../../../base/quote-text.ts';
import { isActivity, isEventSubProcess, type FlowNode, type ProcessDefinition } from '../../model/model.ts';
import { nodesOf } from '../../model/paths.ts';
import { labelOf } from '../lint/lint-check.ts';

export interface Located<Node extends FlowNode = FlowNode> {
  readonly process: ProcessDefinition;
  readonly node: Node;
}

export function locate(process: ProcessDefinition, ids: readonly string[]): readonly Located[] {
  return nodesOf(process, ids).map((node) => ({ process, node }));
}

export function boundariesOf({ process, node }: Located): readonly Located[] {
  return isActivity(node) ? locate(process, node.boundaryEventIds) : [];
}

/** Lists the start events of the event sub-processes beside the node. One of them does not cover the others. */
export function scopeHandlersOf({ process, node }: Located): readonly Located[] {
  if (isEventSubProcess(node)) return [];
  const parent = process.nodes.get(node.parentId);
  const handlers = nodesOf(process, (parent?.kind === 'subProcess' ? parent : process).eventSubProcessIds);
  return locate(
    process,
    handlers.flatMap((each) => (isEventSubProcess(each) ? each.variant.startEventId : [])),
  );
}

/** Names a node for a finding that stands in the process `home`. */
export function labelIn(home: ProcessDefinition, { process, node }: Located): string {
  return labelOf(node) + (process === home ? '' : ` of process ${quoteText(process.id)}`);
}
