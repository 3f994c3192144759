/** This file tells at which nodes a token can wait, so that the turn ends. */
import { messageTriggersOf, type FlowNode } from '../../model/model.ts';

/** Tells whether a token may wait at the node: for an outside party, a time, other tokens or inner elements. */
export function mayWait(node: FlowNode): boolean {
  switch (node.kind) {
    case 'startEvent':
    case 'boundaryEvent':
    case 'exclusiveGateway':
    case 'scriptTask':
    case 'sendTask':
    case 'task':
    case 'manualTask':
      return false;
    case 'endEvent':
    case 'intermediateThrowEvent':
      // An event that throws compensation may wait for the handlers.
      return node.results.some(({ kind }) => kind === 'compensation');
    case 'intermediateCatchEvent':
      return node.triggers.some(({ kind }) => kind !== 'link');
    case 'serviceTask':
    case 'businessRuleTask':
      return node.implementation.kind === 'channel' || node.implementation.kind === 'registered';
    case 'inclusiveGateway':
    case 'parallelGateway':
    case 'complexGateway':
      return node.incoming.length > 1;
    case 'receiveTask':
    case 'userTask':
    case 'subProcess':
    case 'callActivity':
    case 'eventBasedGateway':
      return true;
  }
}

/** Tells whether the node waits for a message that is not the answer to its own request. */
export function takesMessage(node: FlowNode): boolean {
  return !('implementation' in node) && messageTriggersOf(node).length > 0;
}
