/** Tells how a step of a process can be cut short. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { enclosingIdsOf } from '../../model/compensation.ts';
import {
  isActivity,
  type Activity,
  type CatchDefinition,
  type FlowNode,
  type ProcessDefinition,
} from '../../model/model.ts';
import { nodesOf } from '../../model/paths.ts';
import { mayThrowError } from '../lint/boundary-hosts.ts';
import { Concurrency } from '../lint/concurrency.ts';
import { reachableFrom, scopesOf, type ScopeGraph } from '../lint/scope-graph.ts';

export interface Interruptions {
  /** A timeout, an event, a lost race or the `until` of a loop cancels the step. */
  readonly isCancelled: boolean;
  /** A handler around the step catches errors. */
  readonly isErrorCaught: boolean;
  /** A branch or a run beside the step may throw an error. */
  readonly hasErrorBeside: boolean;
  /** A branch or a handler beside the step may undo its work while it still runs. */
  readonly isUndoneBeside: boolean;
}

export function interruptionsIn(process: ProcessDefinition): (step: Activity) => Interruptions {
  const scopes = new Map(scopesOf(process).map((scope) => [scope.id, scope]));
  const known = new Map<ScopeGraph, Concurrency | null>();
  const nodesBeside = ({ parentId, incoming }: Activity): readonly FlowNode[] => {
    const scope = scopes.get(parentId);
    if (scope === undefined) return [];
    const concurrency = getOrAdd(known, scope, () => Concurrency.of(scope));
    return [...scope.nodes.values()].filter((other) =>
      other.incoming.some((one) => incoming.some((own) => concurrency?.areConcurrent(one, own))),
    );
  };
  const handlersBeside = ({ parentId, boundaryEventIds }: Activity): readonly FlowNode[] => {
    const scope = scopes.get(parentId);
    const eventIds = nodesOf(process, boundaryEventIds).flatMap((event) =>
      event.kind === 'boundaryEvent' && !event.isInterrupting ? event.id : [],
    );
    return scope === undefined ? [] : nodesOf(process, [...reachableFrom(scope, eventIds)]);
  };
  return (step) => {
    const around = nodesOf(process, [step.id, ...enclosingIdsOf(process, step.id)]).filter(isActivity);
    const caught = around.flatMap((activity) => interruptingKindsOf(process, activity));
    const loops = around.flatMap(({ loop }) =>
      loop?.kind === 'multiInstance' && !loop.isSequential ? [loop] : [],
    );
    const beside = around.flatMap(nodesBeside);
    return {
      isCancelled:
        caught.some((kind) => kind !== 'error' && kind !== 'compensation') ||
        loops.some(({ completionCondition }) => completionCondition !== null) ||
        beside.some(
          (node) => node.kind === 'endEvent' && node.results.some(({ kind }) => kind === 'terminate'),
        ),
      isErrorCaught: caught.includes('error'),
      hasErrorBeside: loops.length > 0 || beside.some((node) => mayThrowError(process, node)),
      isUndoneBeside: [...beside, ...around.flatMap(handlersBeside)].some((node) =>
        undoesRunningStep(process, node, step),
      ),
    };
  };
}

/** Tells whether the node is, or contains, a throw event that reaches into the step. */
function undoesRunningStep(process: ProcessDefinition, node: FlowNode, step: Activity): boolean {
  if (node.kind === 'subProcess')
    return nodesOf(process, node.children).some((child) => undoesRunningStep(process, child, step));
  if (node.kind !== 'intermediateThrowEvent' && node.kind !== 'endEvent') return false;
  const aroundIds = [step.id, ...enclosingIdsOf(process, step.id)];
  return node.results.some((result) => {
    if (result.kind !== 'compensation') return false;
    if (result.activityId !== null) return aroundIds.includes(result.activityId);
    return node.parentId === step.parentId || aroundIds.some((id) => result.nested?.insideIds.includes(id));
  });
}

function interruptingKindsOf(
  process: ProcessDefinition,
  { boundaryEventIds }: Activity,
): readonly CatchDefinition['kind'][] {
  return nodesOf(process, boundaryEventIds).flatMap((event) =>
    event.kind === 'boundaryEvent' && event.isInterrupting ? event.triggers.map(({ kind }) => kind) : [],
  );
}
