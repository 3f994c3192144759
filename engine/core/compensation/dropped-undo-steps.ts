/** Names the undo steps that an operator leaves by cancelling some activities or a called instance, or by a move, while the root goes on. */
import { isActivity } from '../../../definitions/model/model.ts';
import { historyOf } from '../migration/read-history.ts';
import { isRun, type LiveToken } from '../state/live-state.ts';
import type { CompensationRecord } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { formerKeysOf, formerUndoSteps } from './former-undo-steps.ts';
import { leftDetail, runningStepsOf, stepIdsOf, type LeftUndoSteps } from './left-undo-steps.ts';
import { keyOf, ReachedProcesses, type Element } from './reached-processes.ts';
import { owedHandlersIn, type OwedHandler } from './stopped-steps.ts';
import { tokensWithin, undoScopeOf } from './undo-steps.ts';
import { countHandler, recordedHandlers, unrecordedWork, type HandlerCounts } from './undoable-work.ts';
import { WorkLedger } from './work-ledger.ts';

/** The undo steps that an instance owes before any token is interrupted. */
interface Owed {
  readonly records: ReadonlySet<CompensationRecord>;
  readonly due: HandlerCounts;
  readonly stopped: readonly OwedHandler[];
  readonly running: readonly { readonly token: LiveToken; readonly ids: readonly string[] }[];
}

function owedBy(step: Step): Owed {
  return {
    records: new Set(step.compensations.all()),
    due: recordedHandlers(step).due,
    stopped: [...step.root.tokens].flatMap((token) => owedHandlersIn(step, token)),
    running: tokensWithin(step.root)
      .filter((token) => undoScopeOf(token) !== null)
      .map((token) => ({ token, ids: runningStepsOf(token) })),
  };
}

/** Whether some of the element's work can be finished while it still runs. */
function hasInnerWork({ node }: Element): boolean {
  return (
    node.kind === 'subProcess' || node.kind === 'callActivity' || (isActivity(node) && node.loop !== null)
  );
}

export class DroppedUndoSteps {
  readonly #step: Step;
  readonly #cancelled = new Map<string, { readonly block: Element; readonly isOneRun: boolean }>();
  /** This is null until a token is added. */
  #owed: Owed | null = null;

  constructor(step: Step) {
    this.#step = step;
  }

  /** Add the first token before any is interrupted. */
  add(token: LiveToken): void {
    this.#owed ??= owedBy(this.#step);
    const [{ graph }, { elementId }] = [token.scope, token];
    const block = { graph, node: graph.node(elementId) };
    this.#cancelled.set(keyOf(graph, elementId), { block, isOneRun: isRun(token) });
  }

  /**
   * Call this when the tokens have gone, and before any other runs.
   * @param goesOn the tokens were moved, so the model still decides about the records that a saga keeps
   * @throws NeedsCalledDeployments, NeedsHistory
   */
  addToHistory(goesOn = false): void {
    const [step, owed] = [this.#step, this.#owed];
    if (owed === null) return;
    for (const { token, handlerId } of owed.stopped.filter((each) => each.token.state === 'gone'))
      countHandler(owed.due, { graph: token.scope.graph, handlerId });
    const { due } = recordedHandlers(step);
    // A saga moves the records out of the activity, and only a later throw event would run them.
    const moved = recordedHandlers(step, (record) => !goesOn && !owed.records.has(record)).due;
    const unrecorded = this.#unrecorded(owed.due);
    const leftIds = [
      ...owed.running.flatMap(({ token, ids }) => (token.state === 'gone' ? ids : [])),
      ...[...owed.due]
        .reverse()
        .flatMap(([key, before]) => stepIdsOf(before, before.count - (due.get(key)?.count ?? 0))),
      ...unrecorded.leftIds,
    ];
    const doubtfulIds = new Set([
      ...[...moved.values()].flatMap((each) => stepIdsOf(each)),
      ...unrecorded.doubtfulIds,
    ]);
    if (leftIds.length + doubtfulIds.size > 0)
      step.history('undoLeft', null, leftDetail({ leftIds, doubtfulIds: [...doubtfulIds] }));
  }

  #unrecorded(recorded: HandlerCounts): LeftUndoSteps {
    const processes = new ReachedProcesses(this.#step);
    const history = historyOf(this.#step);
    const ledger = history && new WorkLedger(processes, history, []);
    const blocks = [...this.#cancelled.values()].map(({ block, isOneRun }) => {
      const keys = new Set([keyOf(block.graph, block.node.id), ...processes.inside(block).keys()]);
      return { block, keys, formerKeys: formerKeysOf(this.#step, block), isOneRun };
    });
    const wasInside = (inner: Element): boolean =>
      blocks.some(
        ({ block, formerKeys }) =>
          formerKeys.has(keyOf(inner.graph, inner.node.id)) &&
          ledger?.placeOf(inner, block, history?.lastMigrated) !== 'outside',
      );
    const [leftIds, doubtfulIds]: [string[], string[]] = [[], []];
    for (const work of unrecordedWork(processes, recorded).toReversed()) {
      const { graph, activityIds, unrecordedCount, unfinishedCount, isInDoubt } = work;
      const places = blocks.flatMap(({ block, keys, isOneRun }) =>
        activityIds.flatMap((id) => {
          const node = graph.node(id);
          if (!keys.has(keyOf(graph, id))) return [];
          const place = ledger?.placeOf({ graph, node }, block) ?? 'unknown';
          if (!isOneRun || place === 'outside') return place;
          // A called instance has records of its own top level until it ends, so any other such work is another run's.
          const isTopLevel =
            node.parentId === graph.process.id &&
            processes.callsOf(graph).every((call) => call.node === block.node);
          return isTopLevel && unfinishedCount === 0 ? 'outside' : 'unknown';
        }),
      );
      // A migration may have taken the activity out of its block.
      if (places.length === 0 && activityIds.some((id) => wasInside({ graph, node: graph.node(id) })))
        places.push('unknown');
      if (places.every((place) => place === 'outside')) continue;
      const count = unrecordedCount + unfinishedCount;
      const isSure = places.length === activityIds.length && !places.includes('unknown');
      if (isSure) leftIds.push(...stepIdsOf(work, count));
      if (history === null || isInDoubt || (!isSure && count > 0)) doubtfulIds.push(...work.stepIds);
    }
    const isCancelled = ({ graph, node }: Element): boolean =>
      blocks.some(({ keys }) => keys.has(keyOf(graph, node.id)));
    if (blocks.some(({ block }) => hasInnerWork(block)))
      doubtfulIds.push(...formerUndoSteps(this.#step, processes, recorded, wasInside));
    return { leftIds, doubtfulIds: [...doubtfulIds, ...processes.blindSteps(isCancelled)] };
  }
}
