/** Lists the undo steps that a cancellation leaves. */
import { historyOf } from '../migration/read-history.ts';
import { NeedsUndelivered } from '../state/incomplete.ts';
import type { DueHandler, LiveToken } from '../state/live-state.ts';
import type { WaitOf } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { callersUpToHandler } from './called-flows.ts';
import { handlersIn, unstartedHandlers } from './compensation-records.ts';
import { formerUndoSteps } from './former-undo-steps.ts';
import { requestOf } from './interrupted-calls.ts';
import { keyOf, ReachedProcesses } from './reached-processes.ts';
import { isStopped, owedHandlersIn } from './stopped-steps.ts';
import {
  handlerOf,
  hasEffect,
  stepIdsAfter,
  stepListText,
  tokensWithin,
  undoScopeOf,
  undoStepIds,
} from './undo-steps.ts';
import {
  countHandler,
  recordedHandlers,
  unrecordedWork,
  type Handler,
  type HandlerCounts,
  type UndoableWork,
} from './undoable-work.ts';

export interface LeftUndoSteps {
  /** These will not run. A step is listed once for each time that it is owed. */
  readonly leftIds: readonly string[];
  /** The engine cannot tell whether these are owed, or whether they will run. */
  readonly doubtfulIds: readonly string[];
}

/** Returns the details of the history entry that names the steps. */
export function leftDetail({ leftIds, doubtfulIds }: LeftUndoSteps): Readonly<Record<string, string>> {
  return {
    ...(leftIds.length > 0 && { undoStepsLeft: stepListText(leftIds) }),
    ...(doubtfulIds.length > 0 && { undoStepsInDoubt: stepListText(doubtfulIds) }),
  };
}

/** A plain cancellation leaves all that is owed. Call this before any token is removed. @throws NeedsCalledDeployments, NeedsHistory, NeedsUndelivered */
export function owedUndoSteps(step: Step): LeftUndoSteps {
  const stopped = [...step.root.tokens]
    .flatMap((token) => owedHandlersIn(step, token))
    .map(({ token, handlerId }) => ({ graph: token.scope.graph, handlerId }));
  const due = [
    ...step.compensations.all().flatMap((record) => handlersIn(step, record)),
    ...[...step.tokens.values()].flatMap((token) => unstartedHandlers(step, token)),
  ].filter(({ record }) => step.interruptedCalls?.of(record)?.state !== 'failed');
  const recorded = recordedHandlers(step).due;
  for (const handler of stopped) countHandler(recorded, handler);
  const processes = new ReachedProcesses(step);
  const unrecorded = unrecordedWork(processes, recorded).toReversed();
  const { done, unjudged } = waitingResults(step);
  const unfinishedCountOf = ({ graph, handlerId, unfinishedCount }: UndoableWork): number =>
    Math.max(unfinishedCount, done.get(keyOf(graph, handlerId))?.count ?? 0);
  const leftIds = [
    ...runningUndoSteps(step),
    ...stopped.flatMap((handler) => stepIdsOf(handler)),
    ...due.toReversed().flatMap(stepIdsOfRecord),
    ...unrecorded.flatMap((work) => stepIdsOf(work, work.unrecordedCount + unfinishedCountOf(work))),
  ];
  const doubtfulIds = [
    ...unrecorded.flatMap((work) =>
      isDoubtful(step, work) || unjudged.has(keyOf(work.graph, work.handlerId)) ? work.stepIds : [],
    ),
    ...undeliveredSteps(step, processes, unrecorded),
    ...processes.blindSteps(),
  ];
  return withDoubtful({ leftIds, doubtfulIds }, formerUndoSteps(step, processes, recorded));
}

/**
 * A step has had its effect, although it has not completed, if its result waits behind inline code (G4 in state/agenda.ts) or for a
 * repair (barrier.ts). Its `throws` could still make an error of that result.
 */
function waitingResults({ agenda, tokens }: Step): Record<'done' | 'unjudged', HandlerCounts> {
  const done: Omit<UnconfirmedStep, 'callId'>[] = [];
  const unjudged: typeof done = [];
  for (const token of tokens.values()) {
    const item = agenda?.itemOf(token.id);
    const isPostponed = item?.action === 'completing' && agenda?.postponed.has(item) === true;
    const isKept = token.waits.some((wait) => wait.kind === 'call' && wait.kept?.kind === 'result');
    if (!(isPostponed || isKept) || undoScopeOf(token) !== null) continue;
    const { graph } = token.scope;
    const node = graph.node(token.elementId);
    const found = hasEffect(graph, node) ? handlerAround(token) : null;
    if (found !== null) ('throws' in node && node.throws.length > 0 ? unjudged : done).push(found);
  }
  return { done: countRuns(done), unjudged: countRuns(unjudged) };
}

/** Counts each run of an activity once, however many of its steps are listed. */
function countRuns(steps: readonly Omit<UnconfirmedStep, 'callId'>[]): HandlerCounts {
  const counts: HandlerCounts = new Map();
  for (const each of new Map(steps.map((one) => [one.undone, one])).values()) countHandler(counts, each);
  return counts;
}

/** Without the history, any undo step may be owed, because an import or a migration leaves work without a record in any model. */
function isDoubtful(step: Step, { isInDoubt }: UndoableWork): boolean {
  return isInDoubt || historyOf(step) === null;
}

/** An undo step that only sends has completed once its message is queued. The message is withdrawn, unless it is already on its way. */
function undeliveredSteps(
  { context }: Step,
  processes: ReachedProcesses,
  handlers: readonly Handler[],
): readonly string[] {
  if (handlers.length === 0 || context.undelivered === undefined) return [];
  const messages = context.undelivered();
  if (messages === undefined) throw new NeedsUndelivered();
  const undoKeys = new Set(
    handlers.flatMap(({ graph, handlerId }) => [
      keyOf(graph, handlerId),
      ...processes.inside({ graph, node: graph.node(handlerId) }).keys(),
    ]),
  );
  const ids = messages.flatMap(({ processId, elementId }) => {
    const graph = processes.get(processId);
    return graph !== undefined && undoKeys.has(keyOf(graph, elementId)) ? elementId : [];
  });
  return [...new Set(ids)].sort();
}

function withDoubtful({ leftIds, doubtfulIds }: LeftUndoSteps, moreIds: readonly string[]): LeftUndoSteps {
  return { leftIds, doubtfulIds: [...doubtfulIds, ...moreIds.filter((id) => !doubtfulIds.includes(id))] };
}

/** Compares what an instance owes before a cancellation with compensation with the records that it has afterwards. */
export class UnreachableUndoSteps {
  readonly #step: Step;
  readonly #processes: ReachedProcesses;
  readonly #runningIds: readonly string[];
  readonly #unconfirmed: readonly UnconfirmedStep[];
  #before: HandlerCounts = new Map();

  /** Create this before any token is interrupted. @throws NeedsCalledDeployments, NeedsHistory, NeedsRequests */
  constructor(step: Step) {
    this.#step = step;
    this.#processes = new ReachedProcesses(step);
    this.#runningIds = runningUndoSteps(step);
    this.#unconfirmed = unconfirmedSteps(step);
  }

  /** Call this when the stopped steps have their records, and no record has been dropped yet. */
  noteRecords(): void {
    this.#before = recordedHandlers(this.#step).due;
  }

  /** Call this when the tokens have been interrupted, and before any handler starts. @throws NeedsHistory */
  list(): LeftUndoSteps {
    const { due, awaited } = recordedHandlers(this.#step);
    const leftIds = [this.#runningIds];
    const recorded = new Map(due);
    for (const [key, before] of [...this.#before].reverse()) {
      const droppedCount = before.count - (due.get(key)?.count ?? 0);
      if (droppedCount <= 0) continue;
      recorded.set(key, before);
      leftIds.push(stepIdsOf(before, droppedCount));
    }
    const unconfirmed = this.#unconfirmedCounts();
    const doubtfulIds: (readonly string[])[] = [];
    for (const work of unrecordedWork(this.#processes, recorded).toReversed()) {
      const key = keyOf(work.graph, work.handlerId);
      // The handler of a block runs if the block's last call turns out to have succeeded.
      const awaitedCount = Math.min(awaited.get(key)?.count ?? 0, work.unfinishedCount);
      const unfinishedCount = Math.max(work.unfinishedCount - awaitedCount, unconfirmed.get(key)?.count ?? 0);
      leftIds.push(stepIdsOf(work, work.unrecordedCount + unfinishedCount));
      if (isDoubtful(this.#step, work) || awaitedCount > 0) doubtfulIds.push(work.stepIds);
    }
    doubtfulIds.push(this.#processes.blindSteps());
    const formerIds = formerUndoSteps(this.#step, this.#processes, recorded);
    return withDoubtful({ leftIds: leftIds.flat(), doubtfulIds: doubtfulIds.flat() }, formerIds);
  }

  /** Counts the runs that have a step for which nobody waits. */
  #unconfirmedCounts(): HandlerCounts {
    const awaitedIds = new Set(this.#step.interruptedCalls?.all.map(({ id }) => id));
    const unawaited = this.#unconfirmed.filter(({ callId }) => callId === null || !awaitedIds.has(callId));
    return countRuns(unawaited);
  }
}

/** A step that has not completed but may have had its effect, with the nearest handler on or around it. */
interface UnconfirmedStep extends Handler {
  readonly undone: LiveToken;
  /** This is null for a step that has failed after its work. */
  readonly callId: number | null;
}

function unconfirmedSteps(step: Step): readonly UnconfirmedStep[] {
  const recorded = new Set(
    [...step.root.tokens].flatMap((token) => owedHandlersIn(step, token)).flatMap(({ path }) => path),
  );
  return tokensWithin(step.root).flatMap((token) => {
    const { graph } = token.scope;
    const found = hasEffect(graph, graph.node(token.elementId)) ? handlerAround(token) : null;
    if (found === null || recorded.has(token) || undoScopeOf(token) !== null) return [];
    const wait = token.waits.find((each) => each.kind === 'call');
    if (wait !== undefined) return mayHaveRun(step, token, wait) ? { ...found, callId: wait.id } : [];
    const hasWorked = token.state === 'failed' && token.phase === 'completing' && isStopped(step, token);
    return hasWorked ? { ...found, callId: null } : [];
  });
}

function handlerAround(undone: LiveToken): Omit<UnconfirmedStep, 'callId'> | null {
  const { graph, owner } = undone.scope;
  const handlerId = handlerOf(graph, undone.elementId);
  if (handlerId !== null) return { graph, handlerId, undone };
  return owner && handlerAround(owner);
}

/** Under the rules of flows, a failure without an outcome counts as a failure. @throws NeedsRequests */
function mayHaveRun(step: Step, token: LiveToken, wait: WaitOf<'call'>): boolean {
  if (wait.kept !== undefined) return wait.kept.kind === 'result';
  const request = requestOf(step, wait.idempotencyKey);
  if (request?.busyUntilMs !== null || request.isInDoubt) return true;
  return (request.doubt ?? null) !== null && callersUpToHandler(token) === null;
}

export function stepIdsOf({ graph, handlerId }: Handler, count = 1): readonly string[] {
  const ids = undoStepIds(graph, handlerId);
  return Array.from({ length: count }, () => ids).flat();
}

function stepIdsOfRecord({ record: { handlerId, elementId }, graph }: DueHandler): readonly string[] {
  return handlerId === null ? [elementId] : undoStepIds(graph, handlerId);
}

function runningUndoSteps({ root }: Step): readonly string[] {
  return tokensWithin(root)
    .filter((token) => undoScopeOf(token) !== null)
    .flatMap(runningStepsOf);
}

/** Lists the step at which a token of a handler stands, and those that it has yet to reach. */
export function runningStepsOf(token: LiveToken): readonly string[] {
  return [...((token.childScopes?.size ?? 0) === 0 ? [token.elementId] : []), ...stepIdsAfter(token)];
}
