/** Finds the elements of a Camunda 7 process that run differently without the behaviour `camunda7-execution`. */
import type { Finding } from '../../../../base/engine-error.ts';
import { keptMeaning } from '../../../edition.ts';
import type { DepthFirstModel } from '../../../model/depth-first.ts';
import { isActivity, type DataMapping, type FlowNode, type ProcessDefinition } from '../../../model/model.ts';
import { successorsOf, upstreamOf } from '../../../model/paths.ts';
import { namesWrittenBy } from '../../../model/variables/reads-and-writes.ts';
import {
  boundariesOf,
  branchesOf,
  catches,
  eventsAround,
  handlersBeside,
  interrupts,
  isFork,
  isJoin,
  namesUsedBefore,
  nodesOf,
  throws,
  withAncestors,
  withDescendants,
} from './surroundings.ts';

type Test = (node: FlowNode, process: ProcessDefinition, model: DepthFirstModel) => boolean;

const EARLIER_RULES: readonly (readonly [Test, effect: string])[] = [
  [dependsOnOrder, 'the branches that begin here take turns, and their code is handed out at the same time'],
  [sharesFlowIntoJoin, 'a join takes only one of these branches’ tokens from each of its flows'],
  [joinsBoundaryPath, 'this join also waits for a token that could only come over a boundary event'],
  [
    ({ id }, _, { conditions }) => conditions.has(id),
    'this condition is evaluated only when all tokens wait',
  ],
  [losesOutputs, 'the outputs of this element are not set when it is interrupted'],
  [losesResults, 'this call gives no results when an error or escalation leaves it'],
  [readsEarlierInput, 'an input parameter of this element sees those before it'],
  [choosesByMappings, 'the conditions after this element see its outputs, and not its inputs'],
  [
    isUncoveredListener,
    'this listener does not run when its element is interrupted, and boundary events do not cover it',
  ],
  [getsMadeUpMessage, 'this event gets a message even from an error that has none'],
  [overwritesResult, 'a result of null overwrites the result variable'],
  [
    hasUncoveredCode,
    'a BPMN error of this or any other code in the process is an incident if nothing catches it',
  ],

  [throwsUncaught, 'this error is an incident if nothing catches it'],
  [
    meetsOtherHandler,
    'no event sub-process catches what this one throws, or begins when only this one is left',
  ],
  [
    compensatesOtherwise,
    'the compensation handlers run one after the other, with the local variables of their activities',
  ],
  [changesWhileLooping, 'this loop reads its collection and its counts only once'],
];

export function earlierRuleFindings(process: ProcessDefinition, model: DepthFirstModel): readonly Finding[] {
  return [...process.nodes.values()].flatMap((node) =>
    EARLIER_RULES.filter(([applies]) => applies(node, process, model)).map(([, effect]) => ({
      place: node.place,
      ...keptMeaning(effect),
    })),
  );
}

function dependsOnOrder(node: FlowNode, process: ProcessDefinition, { inlineIds }: DepthFirstModel): boolean {
  const isParallelLoop = isActivity(node) && node.loop?.kind === 'multiInstance' && !node.loop.isSequential;
  // An event from outside begins its path alone. An escalation or a signal may come from a path that goes on beside it.
  const forks =
    isFork(node) ||
    ('isInterrupting' in node && !node.isInterrupting && catches(node, 'escalation', 'signal'));
  const concurrent = [...(isParallelLoop ? [node] : []), ...(forks ? branchesOf(process, node).flat() : [])];
  const affectsOthers = (each: FlowNode): boolean =>
    inlineIds.has(each.id) ||
    ['scriptTask', 'businessRuleTask', 'callActivity'].includes(each.kind) ||
    (isActivity(each) &&
      each.kind !== 'userTask' &&
      each.kind !== 'serviceTask' &&
      each.data.outputs.length > 0) ||
    throws(each, 'signal', 'error', 'escalation', 'terminate');
  return concurrent.some((each) => withDescendants(process, each).some(affectsOthers));
}

function sharesFlowIntoJoin(node: FlowNode, process: ProcessDefinition): boolean {
  if (!isFork(node)) return false;
  const beforeJoins = branchesOf(process, node)
    .flat()
    .filter((each) => nodesOf(process, successorsOf(process, each)).some(isJoin));
  return new Set(beforeJoins).size < beforeJoins.length;
}

function joinsBoundaryPath(node: FlowNode, process: ProcessDefinition): boolean {
  if (node.kind !== 'inclusiveGateway' || !isJoin(node)) return false;
  const upstream = upstreamOf(process, node.id);
  return nodesOf(process, [...upstream]).some(
    (each) => each.kind === 'boundaryEvent' && !upstream.has(each.attachedToId),
  );
}

function losesOutputs(
  node: FlowNode,
  process: ProcessDefinition,
  { finalOutputs }: DepthFirstModel,
): boolean {
  return finalOutputs.has(node.id) && canBeInterrupted(process, node);
}

function losesResults(node: FlowNode, process: ProcessDefinition): boolean {
  if (node.kind !== 'callActivity' || node.results?.length === 0) return false;
  return eventsAround(process, node).some((event) => catches(event, 'error', 'escalation'));
}

function targetsOf(mappings: readonly DataMapping[]): readonly string[] {
  return mappings.flatMap(({ to }) => (to.kind === 'variable' ? to.path.slice(0, 1) : []));
}

function readsEarlierInput(node: FlowNode, _: ProcessDefinition, model: DepthFirstModel): boolean {
  if (!isActivity(node) || !model.independentInputIds.has(node.id)) return false;
  const targets = targetsOf(node.data.inputs);
  return node.data.inputs.some(
    ({ from }, index) =>
      from.kind === 'expression' &&
      from.expression.names.some((name) => targets.slice(0, index).includes(name)),
  );
}

function choosesByMappings(node: FlowNode, { flows }: ProcessDefinition): boolean {
  const mappings = isActivity(node)
    ? [...node.data.inputs, ...node.data.outputs]
    : 'outputs' in node
      ? node.outputs
      : [];
  const targets = targetsOf(mappings);
  return node.outgoing.some((id) => flows.get(id)?.condition?.names.some((name) => targets.includes(name)));
}

function isUncoveredListener(
  { id }: FlowNode,
  process: ProcessDefinition,
  { listeners }: DepthFirstModel,
): boolean {
  const listener = listeners.get(id);
  const element = listener && process.nodes.get(listener.elementId);
  if (element === undefined) return false;
  return (
    (listener?.event === 'end' && canBeInterrupted(process, element)) ||
    boundariesOf(process, element).some((event) => catches(event, 'error'))
  );
}

function throwsUncaught(node: FlowNode, process: ProcessDefinition): boolean {
  const error = node.kind === 'endEvent' ? node.results.find((result) => result.kind === 'error') : undefined;
  if (error === undefined) return false;
  return !eventsAround(process, node)
    .flatMap((event) => ('triggers' in event ? event.triggers : []))
    .some(
      (trigger) => trigger.kind === 'error' && (trigger.errorCode ?? error.errorCode) === error.errorCode,
    );
}

function getsMadeUpMessage(node: FlowNode, { nodes }: ProcessDefinition): boolean {
  const triggers = 'triggers' in node ? node.triggers : [];
  if (!triggers.some((trigger) => trigger.kind === 'error' && trigger.messageVariable !== null)) return false;
  return [...nodes.values()].some((each) => each.kind === 'callActivity' || throws(each, 'error'));
}

function meetsOtherHandler(
  node: FlowNode,
  process: ProcessDefinition,
  { inlineIds }: DepthFirstModel,
): boolean {
  if (node.kind !== 'subProcess' || node.variant.kind !== 'event') return false;
  const start = process.nodes.get(node.variant.startEventId);
  const inside = withDescendants(process, node);
  const canOutlast = inside.some(
    ({ id, kind }) =>
      /^(?:(?:user|receive|service)Task|intermediateCatchEvent|callActivity)$/.test(kind) &&
      !inlineIds.has(id),
  );
  if (start?.kind === 'startEvent' && !start.isInterrupting && canOutlast) return true;
  const canThrow = inside.some(
    (each) =>
      each.kind === 'serviceTask' || each.kind === 'callActivity' || throws(each, 'error', 'escalation'),
  );
  return canThrow && handlersBeside(process, node).some((other) => catches(other, 'error', 'escalation'));
}

function changesWhileLooping(node: FlowNode, process: ProcessDefinition): boolean {
  const loop = isActivity(node) ? node.loop : null;
  if (loop?.kind !== 'multiInstance' || !loop.isSequential) return false;
  const written = withDescendants(process, node).flatMap((each) => namesWrittenBy(each).after);
  return (
    ['nrOfInstances', ...(loop.collection?.names ?? [])].some((name) => written.includes(name)) ||
    loop.completionCondition?.names.includes('nrOfActiveInstances') === true
  );
}

function overwritesResult(
  node: FlowNode,
  process: ProcessDefinition,
  { scriptResults }: DepthFirstModel,
): boolean {
  const name = scriptResults.get(node.id);
  return name !== undefined && namesUsedBefore(process, node).includes(name);
}

/** A model does not say which code throws BPMN errors. Only a process that catches some gives reason to expect any. */
function hasUncoveredCode(
  node: FlowNode,
  process: ProcessDefinition,
  { inlineIds }: DepthFirstModel,
): boolean {
  const [firstId] = inlineIds;
  if (node.id !== firstId) return false;
  const isCovered = (code: FlowNode): boolean =>
    eventsAround(process, code).some((event) => catches(event, 'error'));
  const code = nodesOf(process, [...inlineIds]);
  return code.some(isCovered) && !code.every(isCovered);
}

/** A single handler of a plain activity runs alike under both sets of rules. */
function compensatesOtherwise(node: FlowNode, process: ProcessDefinition): boolean {
  if (!throws(node, 'compensation', 'cancel')) return false;
  const [event, second] = [...process.nodes.values()].filter((each) => catches(each, 'compensation'));
  if (event === undefined || second !== undefined) return event !== undefined;
  return nodesOf(process, [event.kind === 'boundaryEvent' ? event.attachedToId : event.parentId])
    .flatMap((activity) => withAncestors(process, activity))
    .some(
      (each) =>
        namesWrittenBy(each).before.length > 0 ||
        successorsOf(process, each).some((id) => upstreamOf(process, each.id).has(id)),
    );
}

function canBeInterrupted(process: ProcessDefinition, node: FlowNode): boolean {
  return (
    eventsAround(process, node).some(interrupts) ||
    [...process.nodes.values()].some((each) => throws(each, 'terminate'))
  );
}
