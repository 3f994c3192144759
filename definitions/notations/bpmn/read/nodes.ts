/** Maps each kind of flow node to its reader. It is a table, so that a kind without a reader does not compile. */
import { attributeOf } from '../../../data/xml/document.ts';
import type { ActivityBase, FlowNode, FlowNodeKind, NodeBase } from '../../../model/model.ts';
import { type GraphDraft, type NodeDraft, SUB_PROCESS_KINDS } from '../graph.ts';
import {
  readPassThroughTask,
  readReceiveTask,
  readScriptTask,
  readSendTask,
  readServiceTask,
  readUserTask,
} from './activities.ts';
import { readCallActivity } from './call-activity.ts';
import { booleanOf, nameOf, placeOf, type ReadContext } from './context.ts';
import { readActivityData, rejectAssociations } from './data.ts';
import { readBoundaryEvent, readIntermediateCatchEvent, readStartEvent, readThrowEvent } from './events.ts';
import { readComplexGateway, readEventBasedGateway } from './gateways.ts';
import { readLoop } from './loop.ts';
import { readAudit, readIntended } from './q.ts';
import { readSubProcess } from './sub-process.ts';

/** Each reader gets the fields that all flow nodes share, and the graph for facts about other nodes. */
interface NodeSource {
  readonly node: NodeBase;
  readonly graph: GraphDraft;
}

/** A reader returns null after reporting an error in its node. */
type NodeReader = (context: ReadContext, draft: NodeDraft, source: NodeSource) => FlowNode | null;

/** Wraps an activity's reader, to give it the fields that all activities share. */
function activity<N extends FlowNode>(
  read: (context: ReadContext, draft: NodeDraft, base: ActivityBase, graph: GraphDraft) => N | null,
): NodeReader {
  return (context, draft, { node, graph }) => read(context, draft, activityBase(context, draft, node), graph);
}

/** Wraps an event's reader, to report unsupported data associations first. */
function event<N extends FlowNode>(
  read: (context: ReadContext, draft: NodeDraft, base: NodeBase, graph: GraphDraft) => N | null,
): NodeReader {
  return (context, draft, { node, graph }) => {
    rejectAssociations(context, draft.element);
    return read(context, draft, node, graph);
  };
}

const readers = {
  startEvent: event(readStartEvent),
  endEvent: event(readThrowEvent),
  intermediateCatchEvent: event(readIntermediateCatchEvent),
  intermediateThrowEvent: event(readThrowEvent),
  boundaryEvent: event(readBoundaryEvent),
  serviceTask: activity(readServiceTask),
  businessRuleTask: activity(readServiceTask),
  sendTask: activity(readSendTask),
  receiveTask: activity(readReceiveTask),
  userTask: activity(readUserTask),
  scriptTask: activity(readScriptTask),
  task: activity(readPassThroughTask),
  manualTask: activity(readPassThroughTask),
  subProcess: activity(readSubProcess),
  callActivity: activity(readCallActivity),
  exclusiveGateway: (_context, { element }, { node }) => ({
    ...node,
    kind: 'exclusiveGateway',
    defaultFlowId: attributeOf(element, 'default'),
  }),
  inclusiveGateway: (_context, { element }, { node }) => ({
    ...node,
    kind: 'inclusiveGateway',
    defaultFlowId: attributeOf(element, 'default'),
  }),
  parallelGateway: (_context, _draft, { node }) => ({ ...node, kind: 'parallelGateway' }),
  eventBasedGateway: (context, draft, { node }) => readEventBasedGateway(context, draft, node),
  complexGateway: (context, draft, { node }) => readComplexGateway(context, draft, node),
} satisfies Record<FlowNodeKind, NodeReader>;

function isReadable(kind: string): kind is FlowNodeKind {
  return Object.hasOwn(readers, kind);
}

/** Returns null for a node that is not executed or has an error. Both cases have been reported. */
export function readNode(context: ReadContext, draft: NodeDraft, graph: GraphDraft): FlowNode | null {
  // The model has one kind of sub-process, with variants.
  const kind = SUB_PROCESS_KINDS.has(draft.kind) ? 'subProcess' : draft.kind;
  if (!draft.isExecuted || !isReadable(kind)) {
    return null;
  }
  const node: NodeBase = {
    id: draft.id,
    name: nameOf(draft.element),
    place: placeOf(context, draft.element),
    parentId: draft.parentId,
    incoming: draft.incoming,
    outgoing: draft.outgoing,
    ...auditOf(draft, graph),
    ...readIntended(draft.element),
  };
  const read: NodeReader = readers[kind];
  return read(context, draft, { node, graph });
}

function auditOf(draft: NodeDraft, graph: GraphDraft): { isAudited?: true; isUnaudited?: true } {
  const isOn = isAudited(draft, graph);
  if (isOn === true) return { isAudited: true };
  return isOn === false && draft.element.localName === 'businessRuleTask' ? { isUnaudited: true } : {};
}

/** Returns the setting of the nearest `q:audit` on or around the node, or null if there is none. */
function isAudited(draft: NodeDraft, graph: GraphDraft): boolean | null {
  // Duplicate ids, which are refused elsewhere, can make a node its own ancestor.
  const seen = new Set<NodeDraft>();
  let near: NodeDraft | undefined = draft;
  while (near !== undefined && !seen.has(near)) {
    const own = readAudit(near.element);
    if (own !== null) return own;
    seen.add(near);
    near = graph.nodes.get(near.parentId);
  }
  return graph.isAudited;
}

function activityBase(context: ReadContext, draft: NodeDraft, node: NodeBase): ActivityBase {
  const { element } = draft;
  return {
    ...node,
    boundaryEventIds: draft.boundaryEventIds,
    defaultFlowId: attributeOf(element, 'default'),
    // An event sub-process is never a compensation activity, even if it is marked as one. Its start event says when it runs.
    isForCompensation: booleanOf(context, element, 'isForCompensation', false) && !draft.isEventSubProcess,
    loop: readLoop(context, element),
    data: readActivityData(context, element),
  };
}
