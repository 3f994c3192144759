/** Names the undo steps that a command leaves, which are those of the dropped work (dropped-undo.ts). */
import { NeedsUndelivered } from '../state/incomplete.ts';
import type { LiveScope, LiveToken } from '../state/live-state.ts';
import type { CompensationRecord, DroppedUndo } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { droppedRecords, keepDroppedIn, takeDropped } from './dropped-undo.ts';
import { keyOf, ReachedProcesses } from './reached-processes.ts';
import { handlerOf, stepListText } from './undo-steps.ts';
import { unknownDrops } from './unknown-drops.ts';

type Detail = Readonly<Record<string, string>>;

/** Lists each step once for every time that it is owed. */
export function stepIdsOf(entries: readonly DroppedUndo[]): readonly string[] {
  return entries.flatMap(({ stepIds, count }) => Array.from({ length: count }, () => stepIds).flat());
}

function detailOf(entries: readonly DroppedUndo[], moreDoubtfulIds: readonly string[] = []): Detail {
  const isDoubtful = ({ kind, callId }: DroppedUndo): boolean => kind === 'doubtful' || callId !== undefined;
  const leftIds = stepIdsOf(entries.filter((entry) => !isDoubtful(entry)));
  const doubtfulIds = new Set([
    ...entries.filter(isDoubtful).flatMap(({ stepIds }) => stepIds),
    ...moreDoubtfulIds,
  ]);
  return {
    ...(leftIds.length > 0 && { undoStepsLeft: stepListText(leftIds) }),
    ...(doubtfulIds.size > 0 && { undoStepsInDoubt: stepListText([...doubtfulIds]) }),
  };
}

/**
 * Runs a cancellation's removal of all tokens, and returns the details of the history entry that names the steps.
 * @throws NeedsCalledDeployments, NeedsUndelivered
 */
export function leftByCancellation(
  step: Step,
  way: 'abandons' | 'compensates',
  removeTokens: () => void,
): Detail {
  // The latest work is named first.
  const earlier = step.compensations.takeDropped();
  const unknown = unknownDrops(step);
  const undeliveredIds = way === 'compensates' ? [] : undeliveredSteps(step);
  removeTokens();
  keepDroppedIn(step, step.root, earlier);
  return detailOf([...(step.compensations.dropped ?? []), ...unknown], undeliveredIds);
}

/** An undo step that only sends has completed once its message is queued. The message is withdrawn, unless it is already on its way. */
function undeliveredSteps(step: Step): readonly string[] {
  if (!step.root.graph.mayOweUndo || step.context.undelivered === undefined) return [];
  const messages = step.context.undelivered();
  if (messages === undefined) throw new NeedsUndelivered();
  if (messages.length === 0) return [];
  const processes = new ReachedProcesses(step, () => messages.map(({ processId }) => processId));
  const undoKeys = new Set(
    processes.elements.flatMap(({ graph, node }) => {
      const id = handlerOf(graph, node.id);
      return id === null
        ? []
        : [keyOf(graph, id), ...processes.inside({ graph, node: graph.node(id) }).keys()];
    }),
  );
  const ids = messages.flatMap(({ processId, elementId }) => {
    const graph = processes.get(processId);
    return graph !== undefined && undoKeys.has(keyOf(graph, elementId)) ? elementId : [];
  });
  return ids.sort();
}

/** Collects what an operator leaves by cancelling or moving some activities while the instance goes on. */
export class EndedActivities {
  readonly #step: Step;
  readonly #records: ReadonlySet<CompensationRecord>;
  readonly #ended: { readonly scope: LiveScope; readonly entries: readonly DroppedUndo[] }[] = [];
  readonly #unknown: DroppedUndo[] = [];

  /** Create this before any token is interrupted. */
  constructor(step: Step) {
    this.#step = step;
    this.#records = new Set(step.compensations.all());
  }

  /** @param interrupt empties the token's activity, and leaves the token at it. @throws NeedsCalledDeployments */
  end(token: LiveToken, interrupt: () => void): void {
    const step = this.#step;
    if ((token.childScopes?.size ?? 0) > 0) this.#unknown.push(...unknownDrops(step, token));
    step.compensations.causedBy('operator', interrupt);
    this.#ended.push({ scope: token.scope, entries: takeDropped(step, token) });
  }

  /** Hands the dropped work back to the instance, so that a cancellation names it again. Returns it. */
  keep(): readonly DroppedUndo[] {
    for (const ended of this.#ended) {
      let { scope } = ended;
      while (scope.owner !== null && !this.#step.scopes.has(scope.id)) scope = scope.owner.scope;
      keepDroppedIn(this.#step, scope, ended.entries);
    }
    return this.#ended.flatMap(({ entries }) => entries);
  }

  /**
   * Call this when the tokens have gone, and before any other runs.
   * @param goesOn the tokens were moved, so the model still decides about the records that a saga keeps
   */
  addToHistory(goesOn = false): void {
    const step = this.#step;
    // A saga moves the records out of the activity, and only a later throw event would run them.
    const moved = step.compensations
      .all()
      .filter((record) => !goesOn && !this.#records.has(record))
      .flatMap((record) => droppedRecords(step, step.scopes.get(record.scopeId) ?? step.root, [record]));
    const detail = detailOf([...this.keep(), ...this.#unknown], stepIdsOf(moved));
    if (Object.keys(detail).length > 0) step.history('undoLeft', null, detail);
  }
}
