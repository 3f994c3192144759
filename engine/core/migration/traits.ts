/** A token can stay at a flow node only if these traits agree in both models. Each is worded as the end of a sentence. */
import { outputsOfLoop } from '../../../definitions/model/loop-definition.ts';
import {
  isActivity,
  type CatchDefinition,
  type FlowNode,
  type FlowNodeKind,
  type Implementation,
} from '../../../definitions/model/model.ts';
import { hasFrames } from '../state/loop-facts.ts';

/** Describes one aspect of a node as the end of a sentence. It returns an empty string if the aspect does not apply. */
export type Trait = (node: FlowNode) => string;

const kinds = {
  startEvent: 'a start event',
  endEvent: 'an end event',
  intermediateCatchEvent: 'an intermediate catch event',
  intermediateThrowEvent: 'an intermediate throw event',
  boundaryEvent: 'a boundary event',
  serviceTask: 'a service task',
  businessRuleTask: 'a business rule task',
  sendTask: 'a send task',
  receiveTask: 'a receive task',
  userTask: 'a user task',
  scriptTask: 'a script task',
  task: 'a task',
  manualTask: 'a manual task',
  subProcess: 'a sub-process',
  callActivity: 'a call activity',
  exclusiveGateway: 'an exclusive gateway',
  inclusiveGateway: 'an inclusive gateway',
  parallelGateway: 'a parallel gateway',
  eventBasedGateway: 'an event-based gateway',
  complexGateway: 'a complex gateway',
} as const satisfies Readonly<Record<FlowNodeKind, string>>;

/** Describes the node's kind. Compensation handlers, event sub-processes and link events are set apart, as no flow leads to them. */
export function kindTrait(node: FlowNode): string {
  if (isActivity(node) && node.isForCompensation)
    return `is ${kinds[node.kind]} that undoes another activity`;
  if (node.kind === 'subProcess' && node.variant.kind === 'event') return 'is an event sub-process';
  if (node.kind === 'intermediateCatchEvent' && node.triggers.some(({ kind }) => kind === 'link')) {
    return 'is a link event';
  }
  return `is ${kinds[node.kind]}`;
}

/** Describes the node's work, or the event that it waits for. */
function workTrait(node: FlowNode): string {
  switch (node.kind) {
    case 'startEvent':
    case 'intermediateCatchEvent':
    case 'boundaryEvent': {
      const triggers = node.triggers.map(triggerText).join(' and ');
      return `waits for ${node.isParallelMultiple ? 'all of ' : ''}${triggers === '' ? 'nothing' : triggers}`;
    }
    case 'endEvent':
    case 'intermediateThrowEvent':
      return `throws ${node.results.map(({ kind }) => kind).join(' and ') || 'nothing'}`;
    case 'serviceTask':
    case 'businessRuleTask':
      return implementationText(node.implementation, node.responseSource?.channel);
    case 'receiveTask':
      return `waits for a message on the channel ${node.source.channel}`;
    case 'userTask':
      // An open task keeps its settings, so it would not get the exclusion.
      return node.details?.settings.some(([name]) => name === 'excludedUsers') === true
        ? 'excludes users'
        : 'excludes nobody';
    case 'subProcess':
      return node.variant.kind === 'transaction'
        ? 'is a transaction'
        : `is of the variant ${node.variant.kind}`;
    default:
      return '';
  }
}

function triggerText(trigger: CatchDefinition): string {
  if (trigger.kind === 'message') return `a message on the channel ${trigger.source.channel}`;
  return trigger.kind === 'signal' ? `the signal ${trigger.name}` : trigger.kind;
}

function implementationText(implementation: Implementation, answersOn: string | undefined): string {
  switch (implementation.kind) {
    case 'channel': {
      const { channel } = implementation;
      return `calls the channel ${channel} and is answered on ${answersOn ?? channel}`;
    }
    case 'registered':
      return `calls the registered function ${implementation.name}`;
    case 'decision':
      return 'makes a decision of the package';
    case 'template':
      return 'renders a template';
    case 'coverage':
      return 'reports on routes';
    case 'data':
      return 'only maps data';
  }
}

/** Describes whether an activity loops or has local data. That decides its scopes, so it cannot change once the activity has begun. */
function runTrait(node: FlowNode): string {
  if (!isActivity(node)) return '';
  const { loop } = node;
  if (loop === null) return `runs once, ${hasFrames(node) ? 'with' : 'without'} data of its own`;
  if (loop.kind === 'standard') return 'is a standard loop';
  const order = loop.isSequential ? 'a sequential' : 'a parallel';
  const lists = outputsOfLoop(loop).map(({ list }) => list);
  const collected = lists.length > 1 ? lists.join(', ') : lists.length === 0 ? 'nothing' : 'an output';
  const scope = loop.hasOwnVariables ? ', with variables of its own in each run' : '';
  return `is ${order} multi-instance activity that collects ${collected}${scope}`;
}

/** These traits are compared between nodes of the same kind. */
export const workTraits: readonly Trait[] = [workTrait, runTrait];
