/** Reports a duration or a cycle that reads a variable which a parallel branch or a handler writes. Only a date follows its variables. */
import type { Finding } from '../../../base/engine-error.ts';
import { getOrAdd } from '../../../base/get-or-add.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { enclosingIdsOf } from '../../model/compensation.ts';
import { isOwnProcess } from '../../model/intended.ts';
import {
  isActivity,
  type FlowNode,
  type ProcessDefinition,
  type TimerDefinition,
} from '../../model/model.ts';
import { allAccessesOf, overlap, readsIn } from '../../model/variables/accesses.ts';
import { readsAndWrites } from '../../model/variables/reads-and-writes.ts';
import { runScopesOf } from '../../model/variables/run-scopes.ts';
import { Concurrency } from './concurrency.ts';
import { labelOf, warning, type ProcessCheck } from './lint-check.ts';
import { boundariesOf, reachableFrom, scopesOf, type ScopeGraph } from './scope-graph.ts';

export const checkStaleTimers: ProcessCheck = (process) => {
  if (!isOwnProcess(process)) return [];
  const search = new WriterSearch(process);
  return [...process.nodes.values()].flatMap((node) =>
    ('triggers' in node ? node.triggers : []).flatMap((trigger) =>
      trigger.kind === 'timer' ? (search.findingAt(node, trigger.timer) ?? []) : [],
    ),
  );
};

class WriterSearch {
  readonly #process: ProcessDefinition;
  #scopes: readonly ScopeGraph[] | null = null;
  readonly #concurrency = new Map<ScopeGraph, Concurrency | null>();

  constructor(process: ProcessDefinition) {
    this.#process = process;
  }

  findingAt(event: FlowNode, timer: TimerDefinition): Finding | null {
    const holderId = this.#holderIdOf(event);
    if (timer.kind === 'date' || timer.expression === null || holderId === null) return null;
    for (const { path, isDoubtful } of readsIn(timer.expression)) {
      const [name = ''] = path;
      const writer = [...this.#process.nodes.values()].find(
        (node) =>
          isDoubtful !== true &&
          this.#writes(node, path) &&
          this.#ownerIdOf(node.id, name) === this.#ownerIdOf(event.id, name) &&
          this.#runsBeside(node, holderId),
      );
      if (writer === undefined) continue;
      const element = timer.kind === 'duration' ? 'timeDuration' : 'timeCycle';
      const message = `${labelOf(writer)} can change ${quoteText(name)} while the timer of ${labelOf(event)} waits, but ${element} is computed only once; use timeDate, which follows its variables, or copy the value into another variable first`;
      return warning('SUTRA.LINT.TIMER_IGNORES_CHANGE', timer.place, message);
    }
    return null;
  }

  /** Returns the id of the node or scope that lasts while the timer waits, or null for a timer that starts the process. */
  #holderIdOf(event: FlowNode): string | null {
    if (event.kind === 'boundaryEvent') return event.attachedToId;
    if (event.kind !== 'startEvent') return event.id;
    return this.#process.nodes.get(event.parentId)?.parentId ?? null;
  }

  /** The message that starts a handler belongs to that run of the handler. */
  #writes(node: FlowNode, read: readonly string[]): boolean {
    return allAccessesOf(this.#process, node).some(
      ({ kind, path, origin }) =>
        kind !== 'read' &&
        path.length > 0 &&
        overlap(path, read) &&
        (node.kind !== 'startEvent' || origin?.kind !== 'message'),
    );
  }

  /** Returns the id of the activity that has a variable of its own with this name, or else that of the process. */
  #ownerIdOf(nodeId: string, name: string): string {
    const { byLoopId } = runScopesOf(this.#process);
    const isOwner = (id: string): boolean => {
      const node = this.#process.nodes.get(id);
      if (node === undefined) return true;
      const isDeclared = node.kind === 'subProcess' && node.variables.has(name);
      return (
        isDeclared || readsAndWrites(node).locals.includes(name) || byLoopId.get(id)?.own.has(name) === true
      );
    };
    return this.#chainOf(nodeId).find(isOwner) ?? this.#process.id;
  }

  #chainOf(id: string): readonly string[] {
    return [id, ...enclosingIdsOf(this.#process, id)];
  }

  #runsBeside(writer: FlowNode, holderId: string): boolean {
    const ofWriter = this.#chainOf(writer.id);
    const ofHolder = this.#chainOf(holderId);
    const depth = ofWriter.findIndex((id) => ofHolder.includes(id));
    const scopeId = ofWriter[depth] ?? '';
    // The steps that a timer limits are not beside it, but their handlers are.
    if (scopeId === holderId)
      return ofWriter
        .slice(0, depth)
        .some((id) => this.#roleOf(id) === 'exclusive' || this.#roleOf(id) === 'continuing');
    const writerSide = ofWriter[depth - 1];
    const holderSide = ofHolder[ofHolder.indexOf(scopeId) - 1];
    if (writerSide === undefined || holderSide === undefined) return false;
    const roles = [this.#roleOf(writerSide), this.#roleOf(holderSide)];
    if (roles.includes('interrupting') || roles.every((role) => role === 'exclusive')) return false;
    return roles.some((role) => role !== 'step') || this.#areConcurrent(scopeId, holderSide, writerSide);
  }

  /** Tells whether the node is an event sub-process, and of which kind. */
  #roleOf(id: string): 'step' | 'interrupting' | 'continuing' | 'exclusive' {
    const node = this.#process.nodes.get(id);
    if (node?.kind !== 'subProcess' || node.variant.kind !== 'event') return 'step';
    const start = this.#process.nodes.get(node.variant.startEventId);
    if (start?.kind !== 'startEvent' || start.isInterrupting) return 'interrupting';
    return node.variant.isExclusive === true ? 'exclusive' : 'continuing';
  }

  /** `Concurrency` may pair two nodes that only follow each other, as after an inclusive join. So one must not lead to the other. */
  #areConcurrent(scopeId: string, holderId: string, writerId: string): boolean {
    const scope = (this.#scopes ??= scopesOf(this.#process)).find(({ id }) => id === scopeId);
    const holder = scope?.nodes.get(holderId);
    if (scope === undefined || holder === undefined || !scope.nodes.has(writerId)) return false;
    const concurrency = getOrAdd(this.#concurrency, scope, () => Concurrency.of(scope));
    if (concurrency?.canBeAtBoth(holderId, writerId) !== true) return false;
    const continuingIds = (isActivity(holder) ? boundariesOf(scope, holder) : []).filter((id) => {
      const boundary = scope.nodes.get(id);
      return boundary?.kind === 'boundaryEvent' && !boundary.isInterrupting;
    });
    if (reachableFrom(scope, continuingIds).has(writerId)) return true;
    return !reachableFrom(scope, [holderId]).has(writerId) && !reachableFrom(scope, [writerId]).has(holderId);
  }
}
