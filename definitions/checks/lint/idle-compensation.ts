/** Reports compensation without effect: a throw event with nothing to undo, and handlers that no event runs. */
import type { Finding } from '../../../base/engine-error.ts';
import { getOrAdd } from '../../../base/get-or-add.ts';
import {
  canBeInterrupted,
  catchesCompensation,
  undoableCallsOf,
  undoesLateResults,
} from '../../model/calls/undoable-calls.ts';
import { enclosingIdsOf, type CompensationThrow } from '../../model/compensation.ts';
import { isEventSubProcess, isActivity, type FlowNode, type ProcessDefinition } from '../../model/model.ts';
import { takesAnyVariables } from '../../model/variables/reads-and-writes.ts';
import { familyOf } from './called-processes.ts';
import { Concurrency } from './concurrency.ts';
import { GIVEN_UP, TERMINAL } from './engine-errors.ts';
import { labelOf, warning, type LintCheck, type ProcessCheck } from './lint-check.ts';
import { flowsOf, scopesOf, thatReach, type ScopeGraph } from './scope-graph.ts';

export const checkCompensation: ProcessCheck = (process) => {
  if (!throwsCompensation(process)) return process.inputs === undefined ? idleHandlers(process) : [];
  const reach = new Reach(process, lateUndoneIdsOf(process));
  return [...process.nodes.values()].flatMap((node) =>
    resultsOf(node).flatMap((result) => {
      if (result.kind !== 'compensation' || reach.findsSomething(node, result)) return [];
      const remedy =
        result.nested === undefined && node.incoming.length > 0 && reach.isAfterInterruption(node)
          ? 'an interrupted sub-process is not compensated, so throw from an event sub-process inside it'
          : 'move it after the work that it should undo, in the same scope';
      const message = `${labelOf(node)} undoes nothing: nothing that it reaches and that can be compensated has finished by then; ${remedy}`;
      return [warning('SUTRA.LINT.COMPENSATION_EMPTY', node.place, message)];
    }),
  );
};

/** The undo steps of a flow with `inputs` are idle only if no process that runs with it asks for them. */
export const checkCalledCompensation: LintCheck = (model) =>
  [...model.processes.values()].flatMap((process) => {
    const family = process.inputs === undefined ? null : familyOf(model, process);
    return family === null || family.some(throwsCompensation) ? [] : idleHandlers(process);
  });

function throwsCompensation({ nodes }: ProcessDefinition): boolean {
  return [...nodes.values()]
    .flatMap(resultsOf)
    .some(({ kind }) => kind === 'compensation' || kind === 'cancel');
}

function idleHandlers(process: ProcessDefinition): readonly Finding[] {
  const lateIds = lateUndoneIdsOf(process);
  const hasInputs = process.inputs !== undefined;
  const reason = hasInputs
    ? 'neither the process nor a caller in the package asks'
    : 'the process never asks';
  const isIdle = (node: FlowNode): boolean =>
    catchesCompensation(node) && !(node.kind === 'boundaryEvent' && lateIds.has(node.attachedToId));
  const calls =
    undoesLateResults(process) && (hasInputs || takesAnyVariables(process)) ? undoableCallsOf(process) : [];
  const ofCallIds = new Set([...calls.values()].map((path) => path.at(-1)?.id));
  return [...process.nodes.values()].filter(isIdle).map((node) => {
    const when =
      node.kind === 'boundaryEvent' && ofCallIds.has(node.attachedToId)
        ? 'runs only for a call that succeeds after a caller has interrupted the process'
        : 'never runs';
    const message = `This compensation ${when}, because ${reason} for it; add a compensation throw event where a failure is handled`;
    return warning('SUTRA.LINT.COMPENSATION_NEVER_RUNS', node.place, message);
  });
}

/** Returns a function that lists the ids of the throw events which may run the compensation handler of an activity. */
export function undoersIn(process: ProcessDefinition): (activityId: string) => readonly string[] {
  const known = new Map<string, readonly string[]>();
  let reach: Reach | undefined;
  return (activityId) =>
    getOrAdd(known, activityId, () => {
      const own = (reach ??= new Reach(process, lateUndoneIdsOf(process)));
      const undoes = (node: FlowNode): boolean =>
        resultsOf(node).some(
          (each) => each.kind === 'compensation' && own.findsSomething(node, each, activityId),
        );
      return [...process.nodes.values()].filter(undoes).map(({ id }) => id);
    });
}

/** Tells whether a throw event would reach the work inside a call activity, after that has finished or was cut short. */
export function wouldBeUndone(process: ProcessDefinition, callId: string, hasFinished: boolean): boolean {
  const reach = hasFinished ? new Reach(process, new Set(), callId) : new Reach(process, new Set([callId]));
  // A flow without undo steps of its own in a block has not asked for the nested rules yet.
  const nested = { insideIds: [] };
  return [...process.nodes.values()].some((node) =>
    resultsOf(node).some(
      (each) => each.kind === 'compensation' && reach.findsSomething(node, { nested, ...each }, callId),
    ),
  );
}

/** Returns the ids of the activities that are undone if their call is cut short and succeeds after all. */
function lateUndoneIdsOf(process: ProcessDefinition): ReadonlySet<string> {
  const calls = [...undoableCallsOf(process)];
  // A call that is out of attempts may have had its effect in an attempt that lost its lock or got no answer.
  const catchesTerminal = [...process.nodes.values()].some(
    (node) =>
      node.kind === 'boundaryEvent' &&
      node.triggers.some(
        (each) => each.kind === 'error' && [TERMINAL, ...GIVEN_UP].includes(each.errorCode ?? ''),
      ),
  );
  return new Set(
    calls.flatMap(([id, path]) =>
      catchesTerminal || canBeInterrupted(process, id) ? (path.at(-1)?.id ?? []) : [],
    ),
  );
}

/** Works out what a throw event can undo, by the rules of the core. It finds nothing only if that holds for every run. */
class Reach {
  readonly #process: ProcessDefinition;
  readonly #lateIds: ReadonlySet<string>;
  readonly #scopes: ReadonlyMap<string, ScopeGraph>;
  readonly #concurrency = new Map<string, Concurrency | null>();
  /** This activity is treated as if it had a handler. */
  readonly #assumedId: string | undefined;
  #onlyId: string | undefined;

  constructor(process: ProcessDefinition, lateIds: ReadonlySet<string>, assumedId?: string) {
    this.#assumedId = assumedId;
    this.#process = process;
    this.#lateIds = lateIds;
    this.#scopes = new Map(scopesOf(process).map((scope) => [scope.id, scope]));
  }

  /** @param onlyId only the handler of this activity counts */
  findsSomething(thrower: FlowNode, thrown: CompensationThrow, onlyId?: string): boolean {
    this.#onlyId = onlyId;
    const lastId = this.#outermostScopeId(thrower, thrown);
    let isPastLast = false;
    for (
      let at: FlowNode | undefined = thrower;
      at !== undefined;
      at = this.#process.nodes.get(at.parentId)
    ) {
      if (isPastLast && !isEventSubProcess(at)) break;
      if (this.#findsInScope(at, thrown)) return true;
      isPastLast ||= at.parentId === lastId;
    }
    return false;
  }

  /** Whether the boundary event of a sub-process with compensation inside leads to the node. */
  isAfterInterruption(at: FlowNode): boolean {
    const scope = this.#scopes.get(at.parentId);
    return [...(scope === undefined ? [] : thatReach(scope, [at.id]))].some((id) => {
      const node = this.#process.nodes.get(id);
      const host = node?.kind === 'boundaryEvent' ? this.#process.nodes.get(node.attachedToId) : undefined;
      return host !== undefined && this.#childrenOf(host).some((child) => this.#leavesRecord(child, null));
    });
  }

  #outermostScopeId({ id, parentId }: FlowNode, { activityId, nested }: CompensationThrow): string {
    if (nested === undefined) return parentId;
    const around = enclosingIdsOf(this.#process, activityId ?? nested.insideIds.at(-1) ?? id);
    return enclosingIdsOf(this.#process, id).find((scopeId) => around.includes(scopeId)) ?? parentId;
  }

  /** @param at the throw event, or the sub-process of this scope that contains it */
  #findsInScope(at: FlowNode, { activityId, nested }: CompensationThrow): boolean {
    const scope = this.#scopes.get(at.parentId);
    if (scope === undefined) return true;
    const before = thatReach(scope, [at.id]);
    return [...scope.nodes.values()].some((node) => {
      const isInside = nested !== undefined && this.#leavesRecordEarly(node, activityId);
      if (!isInside && !this.#leavesRecord(node, activityId)) return false;
      if (isInside && before.has(node.id)) return true;
      const isBefore = flowsOf(this.#process, node.outgoing).some(({ targetId }) => before.has(targetId));
      return isBefore || this.#mayRunBeside(scope, node, at);
    });
  }

  #mayRunBeside(scope: ScopeGraph, node: FlowNode, at: FlowNode): boolean {
    if (scope.isAdHoc || at.incoming.length === 0 || node.outgoing.length === 0) return true;
    if (!this.#concurrency.has(scope.id)) this.#concurrency.set(scope.id, Concurrency.of(scope));
    const concurrency = this.#concurrency.get(scope.id) ?? null;
    return node.outgoing.some((one) =>
      at.incoming.some((other) => concurrency?.areConcurrent(one, other) ?? true),
    );
  }

  /** Tells whether the completed node leaves work of `activityId` to undo. Null stands for any activity. */
  #leavesRecord(node: FlowNode, activityId: string | null): boolean {
    const wantedId = activityId === node.id ? null : activityId;
    // A handler on a sub-process takes the place of the handlers inside.
    if (this.#hasHandler(node) || node.id === this.#assumedId) return wantedId === null && this.#counts(node);
    if (this.#callsUndoableFlow(node)) return wantedId === null;
    return this.#childrenOf(node).some(
      (child) => this.#leavesRecord(child, wantedId) || this.#leavesRecordEarly(child, wantedId),
    );
  }

  /** Does the same as `#leavesRecord`, for a sub-process that still runs or was interrupted. */
  #leavesRecordEarly(node: FlowNode, activityId: string | null): boolean {
    const wantedId = activityId === node.id ? null : activityId;
    if (wantedId === null && this.#lateIds.has(node.id) && this.#counts(node)) return true;
    if (this.#callsUndoableFlow(node)) return wantedId === null;
    const children = this.#childrenOf(node);
    const isSequence = isActivity(node) && node.loop === null && !children.some(startsBranch);
    return children.some(
      (child) =>
        this.#leavesRecordEarly(child, wantedId) ||
        (this.#leavesRecord(child, wantedId) && !(isSequence && this.#isLast(child))),
    );
  }

  #callsUndoableFlow(node: FlowNode): boolean {
    return node.kind === 'callActivity' && node.leavesUndoSteps === true && this.#onlyId === undefined;
  }

  #counts({ id }: FlowNode): boolean {
    return id === (this.#onlyId ?? id);
  }

  /** Whether only the end of its scope comes after the node. */
  #isLast(node: FlowNode): boolean {
    if (isActivity(node) && node.boundaryEventIds.length > (this.#hasHandler(node) ? 1 : 0)) return false;
    return flowsOf(this.#process, node.outgoing).every(({ targetId }) => {
      const next = this.#process.nodes.get(targetId);
      return next?.kind === 'endEvent' && next.results.length === 0;
    });
  }

  #hasHandler(node: FlowNode): boolean {
    if (!isActivity(node)) return false;
    const events = node.boundaryEventIds.flatMap((id) => this.#process.nodes.get(id) ?? []);
    const starts = this.#childrenOf(node)
      .filter(isEventSubProcess)
      .flatMap((each) => this.#childrenOf(each));
    return (
      events.some(catchesCompensation) ||
      starts.some((each) => each.kind === 'startEvent' && catchesCompensation(each))
    );
  }

  #childrenOf(node: FlowNode): readonly FlowNode[] {
    return node.kind === 'subProcess' ? node.children.flatMap((id) => this.#process.nodes.get(id) ?? []) : [];
  }
}

function resultsOf(node: FlowNode): Extract<FlowNode, { kind: 'endEvent' }>['results'] {
  return node.kind === 'endEvent' || node.kind === 'intermediateThrowEvent' ? node.results : [];
}

/** Whether the node may put a second token into its scope. */
function startsBranch(node: FlowNode): boolean {
  if (node.kind === 'boundaryEvent') return !node.isInterrupting && !catchesCompensation(node);
  if (node.kind === 'exclusiveGateway' || node.kind === 'eventBasedGateway') return false;
  if (isActivity(node) && node.incoming.length === 0) return !node.isForCompensation;
  return node.outgoing.length > 1;
}
