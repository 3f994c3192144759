/**
 * Reports boundary events that cannot occur at the activity to which they are attached.
 *
 * An activity that completes in the turn that reaches it never waits, so no timer, message, signal or condition can occur while
 * it is active. Loops are not reported. An activity raises errors by `q:throw`, by its worker, and from its inner elements, but
 * escalations only from its inner elements. Any other failure fails the instance.
 */
import type { Finding } from '../../../base/engine-error.ts';
import {
  isActivity,
  type Activity,
  type BoundaryEvent,
  type CatchDefinition,
  type FlowNode,
  type ProcessDefinition,
} from '../../model/model.ts';
import { nodesOf } from '../../model/paths.ts';
import { labelOf, warning, type ProcessCheck } from './lint-check.ts';
import { mayWait } from './waiting-nodes.ts';

export const checkBoundaryHosts: ProcessCheck = (process) =>
  [...process.nodes.values()].flatMap((node) =>
    node.kind === 'boundaryEvent' ? (findingAt(process, node) ?? []) : [],
  );

function findingAt(process: ProcessDefinition, event: BoundaryEvent): Finding | null {
  const host = process.nodes.get(event.attachedToId);
  if (host === undefined || !isActivity(host) || event.triggers.length === 0) return null;
  const reasons = event.triggers.map((trigger) => reasonAgainst(process, host, trigger));
  const isDead = event.isParallelMultiple
    ? reasons.some((reason) => reason !== null)
    : reasons.every((reason) => reason !== null);
  const [reason] = reasons.filter((each) => each !== null);
  if (!isDead || reason === undefined) return null;
  const message = `${labelOf(event)} can never occur: ${labelOf(host)} ${reason}; attach it to another activity or remove it`;
  return warning('SUTRA.LINT.BOUNDARY_NEVER_OCCURS', event.place, message);
}

/** Says why the trigger cannot occur at the activity. Returns null if it can. */
function reasonAgainst(process: ProcessDefinition, host: Activity, { kind }: CatchDefinition): string | null {
  switch (kind) {
    case 'timer':
    case 'message':
    case 'signal':
    case 'conditional':
      return mayWait(host) || host.loop !== null ? null : 'is done as soon as it is reached and never waits';
    case 'error':
      return mayThrowError(process, host) ? null : 'throws no BPMN error';
    case 'escalation':
      return mayEscalate(process, host) ? null : 'has nothing inside that throws an escalation';
    case 'compensation':
    case 'cancel':
    case 'link':
      return null;
  }
}

/** Returns the code that a loop throws when it reaches its maximum. */
export function errorOfLoop(node: FlowNode): string | undefined {
  return isActivity(node) && node.loop?.kind === 'standard' ? node.loop.maximumError : undefined;
}

export function mayThrowError(process: ProcessDefinition, node: FlowNode): boolean {
  if (errorOfLoop(node) !== undefined) return true;
  switch (node.kind) {
    case 'serviceTask':
    case 'businessRuleTask':
      return mayWait(node) || node.throws.length > 0;
    case 'callActivity':
      return true;
    case 'subProcess':
      return nodesOf(process, node.children).some((child) => mayThrowError(process, child));
    case 'endEvent':
    case 'intermediateThrowEvent':
      // The errors of compensation handlers come out of the event that runs them.
      return node.results.some(({ kind }) => kind === 'error' || kind === 'compensation');
    default:
      return false;
  }
}

function mayEscalate(process: ProcessDefinition, node: FlowNode): boolean {
  switch (node.kind) {
    case 'callActivity':
      return true;
    case 'subProcess':
      return nodesOf(process, node.children).some((child) => mayEscalate(process, child));
    case 'endEvent':
    case 'intermediateThrowEvent':
      return node.results.some(({ kind }) => kind === 'escalation' || kind === 'compensation');
    default:
      return false;
  }
}
