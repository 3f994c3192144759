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
import { scopesOf, type ScopeGraph } from '../lint/scope-graph.ts';

export interface Interruptions {
  /** A timeout, an event, a lost race or the `until` of a loop cancels the step. */
  readonly isCancelled: boolean;
  /** A handler around the step catches errors. */
  readonly isErrorCaught: boolean;
  /** A branch or a run beside the step may throw an error. */
  readonly hasErrorBeside: boolean;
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
    };
  };
}

function interruptingKindsOf(
  process: ProcessDefinition,
  { boundaryEventIds }: Activity,
): readonly CatchDefinition['kind'][] {
  return nodesOf(process, boundaryEventIds).flatMap((event) =>
    event.kind === 'boundaryEvent' && event.isInterrupting ? event.triggers.map(({ kind }) => kind) : [],
  );
}
