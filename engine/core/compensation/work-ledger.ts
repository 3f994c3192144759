/**
 * Counts, from the history, the work that has undo steps and has not been undone.
 *
 * W1 Each completion of an activity counts for its handler, and each start of the handler against it.
 * W2 A block with a handler takes over the work inside it when it finishes. Work inside a handler is never undone.
 * W3 A run of a block that has not finished counts too, if a step in it has had an effect and has no handler of its own.
 * W4 The history does not say to which of several simultaneous runs an entry belongs. Where that matters, the work is doubtful.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { isActivity } from '../../../definitions/model/model.ts';
import type { HistorySummary, TrailEvent } from '../migration/history-summary.ts';
import type { Graph } from '../state/graph.ts';
import { finishAt } from './called-flows.ts';
import { keyOf, type Element, type InnerElement, type ReachedProcesses } from './reached-processes.ts';
import { groupByPeriod, periodsOf, type Period } from './run-periods.ts';
import { handlerOf, hasEffect } from './undo-steps.ts';

/** A compensation handler, with the activities that it undoes. */
export interface Undo {
  readonly handler: Element;
  readonly activities: readonly [Element, ...Element[]];
  readonly recordCount: number;
}

export interface WorkCounts {
  /** The completions that are not undone, with or without a record. */
  readonly finished: number;
  readonly unfinished: number;
  readonly doubtful: number;
}

/** A change of an element's counts, at a position of the history. */
type Entry = Partial<WorkCounts> & { readonly position: number };

export class WorkLedger {
  readonly #root: Graph;
  readonly #processes: ReachedProcesses;
  readonly #history: HistorySummary;
  /** The entries by the key of their element. A block takes those of the elements inside it away. */
  readonly #entries = new Map<string, readonly Entry[]>();
  /** Counts, for each handler, the runs that were interrupted and got a record all the same, as after a late result. */
  readonly #lateCounts = new Map<Undo, number>();

  constructor(processes: ReachedProcesses, history: HistorySummary, undos: readonly Undo[]) {
    this.#root = processes.root;
    this.#processes = processes;
    this.#history = history;
    const blocks = undos.flatMap((undo) =>
      [undo.handler, ...undo.activities].map((element) => ({
        undo,
        element,
        inside: processes.inside(element),
      })),
    );
    for (const { undo, element, inside } of blocks.sort((one, other) => one.inside.size - other.inside.size))
      if (element === undo.handler) this.#dropInside(element, inside);
      else this.#addActivity(undo, element, inside);
  }

  countsOf({ activities }: Undo): WorkCounts {
    const renamedAt = this.#lastUnknownUndo();
    const entries = activities.flatMap((activity) => this.#entriesOf(activity));
    const sure = sum(entries.filter(({ position, finished = 0 }) => position > renamedAt || finished < 0));
    const all = sum(entries);
    return {
      ...sure,
      doubtful: all.finished + all.unfinished + all.doubtful - sure.finished - sure.unfinished,
    };
  }

  /** Counts the runs that have begun, whatever the model says. No version of the activities can have left more to undo. */
  runCountOf({ activities }: Undo): number {
    const byId = new Map(activities.map((activity) => [activity.node.id, activity]));
    return [...byId.values()]
      .flatMap((activity) => [...this.#periodsOf(activity, true), ...this.#periodsOf(activity, false)])
      .reduce((count, { runCount }) => count + runCount, 0);
  }

  /**
   * Tells whether the runs of an element belong to the runs of a block that are still open: all of them, or none.
   * @param before only the element's entries before this position count
   */
  placeOf(inner: Element, block: Element, before = Infinity): 'inside' | 'outside' | 'unknown' {
    const periods = this.#periodsOf(block, true);
    const period = periods.at(-1);
    if (period?.to !== Infinity) return 'unknown';
    const positions = (['entered', 'completed'] as const)
      .flatMap((event) => this.positionsOf(inner, event))
      .filter((position) => position < before);
    const earlierCount = positions.filter((position) => position < period.from).length;
    // An import places tokens without a history of the work before them, which can only be in the block's first period.
    const mayBeImported = this.#history.beganAtNoEvent && periods.length === 1;
    if (earlierCount === positions.length) return mayBeImported ? 'unknown' : 'outside';
    const isShared = period.runCount > 1 || this.#otherCallsOf(inner.graph, block).flat().length > 0;
    return earlierCount > 0 || isShared ? 'unknown' : 'inside';
  }

  /** Lists the positions of an element's entries. Releases before 0.6.0 did not name the called process of an entry. */
  positionsOf({ graph, node }: Element, event: TrailEvent): readonly number[] {
    const isUnnamed = graph.process.id === this.#root.process.id || !this.#root.process.nodes.has(node.id);
    return [...(isUnnamed ? [null] : []), graph.process.id].flatMap(
      (processId) => this.#history.trails.get(processId)?.get(node.id)?.get(event) ?? [],
    );
  }

  #addActivity(undo: Undo, activity: Element, inside: ReadonlyMap<string, InnerElement>): void {
    const { graph, node } = activity;
    const isWhole = !hasLoop(activity) || graph.compensatesWithoutSnapshots;
    const periods = this.#periodsOf(activity, isWhole);
    const own: Entry[] = this.#completionsOf(activity).map((position) => ({ position, finished: 1 }));
    if (activity === undo.activities[0])
      for (const position of this.positionsOf(undo.handler, 'entered')) own.push({ position, finished: -1 });
    // Work outside all periods was done before a migration put the block around it.
    const earlier: Period = { from: 0, to: 0, runCount: Infinity, finishedCount: 0 };
    for (const period of [...periods.toReversed(), earlier]) {
      const lateCount = getOrAdd(this.#lateCounts, undo, () => this.#lateCountOf(undo));
      const finished = Math.min(lateCount, period.runCount - period.finishedCount);
      this.#lateCounts.set(undo, lateCount - finished);
      period.finishedCount += finished;
      own.push({ position: period.from, finished });
    }
    const partial = new Map<Period, Entry>();
    const takeEffects = (period: Period, { finished = 0, doubtful = 0 }: Entry): void => {
      const known = partial.get(period);
      const unfinished = Math.min(finished, period.runCount - period.finishedCount);
      partial.set(period, {
        position: period.from,
        unfinished: Math.max(unfinished, known?.unfinished ?? 0),
        doubtful: Math.max(doubtful, known?.doubtful ?? 0),
      });
    };
    const hasOneRecord = isWhole && hasLoop(activity);
    for (const inner of inside.values()) {
      const outside = inner.graph === graph ? earlier : null;
      const left = this.#takeFrom(inner, activity, periods, outside, inner.runsOnce && !hasOneRecord);
      if (handlerOf(inner.graph, inner.node.id) !== null) this.#put(inner, [...left.values()]);
      // The last step finishes with its block, so another run cannot have left it.
      else
        for (const [period, entry] of left)
          takeEffects(period, isLast(inner) ? { ...entry, doubtful: 0 } : entry);
    }
    if (hasOneRecord && inside.size === 0) {
      const runs = this.positionsOf(activity, 'run completed').map((position) => ({ position, finished: 1 }));
      for (const [period, entries] of groupByPeriod(periods, runs))
        if (period !== null) takeEffects(period, leftAfter(period, entries, false, false));
    }
    this.#entries.set(keyOf(graph, node.id), [...own, ...partial.values()]);
  }

  /**
   * Removes the entries of an element that fall into the periods of a block around it. Returns what the block's finished runs
   * have not taken over (W2).
   * @param outside the period of all other entries, or null if they have nothing to do with the block
   */
  #takeFrom(
    inner: Element,
    block: Element,
    periods: readonly Period[],
    outside: Period | null,
    runsOnce: boolean,
  ): ReadonlyMap<Period, Entry> {
    const groups = groupByPeriod(periods, this.#entriesOf(inner));
    this.#entries.set(keyOf(inner.graph, inner.node.id), outside === null ? (groups.get(null) ?? []) : []);
    const others =
      groups.size === 0 || inner.graph === block.graph ? [] : this.#otherCallsOf(inner.graph, block);
    const left = new Map<Period, Entry>();
    for (const [found, entries] of groups) {
      const period = found ?? outside;
      if (period === null) continue;
      const isShared = others.some((calls) => [...groupByPeriod(calls, entries).keys()].some(Boolean));
      const entry = leftAfter(period, entries, runsOnce, isShared);
      const isBare = handlerOf(inner.graph, inner.node.id) === null;
      left.set(period, isShared && isBare ? doubted(entry) : entry);
    }
    return left;
  }

  /** Lists the periods of each call activity that runs the process from outside the block. */
  #otherCallsOf(graph: Graph, block: Element): readonly (readonly Period[])[] {
    const inside = this.#processes.inside(block);
    const isOfBlock = ({ graph: its, node }: Element): boolean =>
      node === block.node || inside.has(keyOf(its, node.id));
    const calledIn = new Set([...inside.values()].map((inner) => inner.graph));
    return this.#processes
      .withCallers(graph)
      .filter((each) => each !== block.graph && calledIn.has(each))
      .flatMap((each) => this.#processes.callsOf(each))
      .filter((call) => !isOfBlock(call))
      .map((call) => this.#periodsOf(call, true));
  }

  #dropInside(handler: Element, inside: ReadonlyMap<string, InnerElement>): void {
    const periods = this.#periodsOf(handler, true);
    for (const [key, inner] of inside)
      this.#entries.set(key, groupByPeriod(periods, this.#entriesOf(inner)).get(null) ?? []);
  }

  #entriesOf(element: Element): readonly Entry[] {
    return getOrAdd(this.#entries, keyOf(element.graph, element.node.id), () => {
      if (!hasEffect(element.graph, element.node)) return [];
      const positions = this.positionsOf(element, hasLoop(element) ? 'run completed' : 'completed');
      const postponed = this.positionsOf(element, 'postponedResult');
      return [...positions, ...postponed].map((position) => ({ position, finished: 1 }));
    });
  }

  #put(element: Element, entries: readonly Entry[]): void {
    this.#entries.set(keyOf(element.graph, element.node.id), [...this.#entriesOf(element), ...entries]);
  }

  #completionsOf(activity: Element): readonly number[] {
    const hasRecordPerRun = hasLoop(activity) && !activity.graph.compensatesWithoutSnapshots;
    return this.positionsOf(activity, hasRecordPerRun ? 'run completed' : 'completed');
  }

  #periodsOf(activity: Element, isWhole: boolean): Period[] {
    const of = (event: 'entered' | 'completed' | 'interrupted'): readonly number[] =>
      this.positionsOf(activity, isWhole ? event : `run ${event}`);
    return periodsOf(of('entered'), of('completed'), of('interrupted'));
  }

  /** A record or a start of the handler that no completion explains is such a run too. */
  #lateCountOf({ handler, activities, recordCount }: Undo): number {
    const { graph } = handler;
    const lateResults = [...(graph.undoableCalls ?? [])]
      .filter(([, path]) => activities.some(({ node }) => node === path.at(-1)))
      .flatMap(([id]) => this.positionsOf({ graph, node: graph.node(id) }, 'lateSuccess'));
    const postponed = activities.flatMap((activity) => this.positionsOf(activity, 'postponedResult'));
    const completions = activities.flatMap((activity) => this.#completionsOf(activity));
    const recorded = recordCount + this.positionsOf(handler, 'entered').length;
    return Math.max(lateResults.length + postponed.length, recorded - completions.length);
  }

  /** An element that ran after a throw event, and that a migration has renamed since, may have been a handler. Returns -1 if none did. */
  #lastUnknownUndo(): number {
    const { trails, firstCompensated, lastMigrated } = this.#history;
    if (firstCompensated === 0 || lastMigrated < firstCompensated) return -1;
    let last = -1;
    for (const [processId, elements] of trails) {
      const graph = processId === null ? this.#root : this.#processes.get(processId);
      for (const [id, trail] of elements)
        if (graph?.process.nodes.has(id) === false) last = Math.max(last, trail.get('entered')?.at(-1) ?? -1);
    }
    return last > firstCompensated ? last : -1;
  }
}

function hasLoop({ node }: Element): boolean {
  return isActivity(node) && node.loop !== null;
}

function isLast({ graph, node }: Element): boolean {
  return finishAt(graph, node.id) !== null;
}

/**
 * Sums up the entries of an element within one period of a block, without those of the runs that have finished.
 * @param isShared some of the entries may come from outside the block
 */
function leftAfter(period: Period, entries: readonly Entry[], runsOnce: boolean, isShared: boolean): Entry {
  const position = entries[0]?.position ?? period.from;
  const counts = { position, ...sum(entries) };
  if (period.finishedCount === 0) return counts;
  // The starts of a handler may exceed the completions, because they also undo the work of earlier periods.
  const excess = Math.min(counts.finished, 0);
  if (period.finishedCount >= period.runCount && !isShared) return { position, finished: excess };
  if (!runsOnce) return doubted(counts);
  return { ...counts, finished: Math.max(counts.finished - period.finishedCount, excess) };
}

function doubted({ position, finished = 0, unfinished = 0, doubtful = 0 }: Entry): Entry {
  return {
    position,
    finished: Math.min(finished, 0),
    doubtful: Math.max(finished, 0) + unfinished + doubtful,
  };
}

function sum(entries: readonly Entry[]): WorkCounts {
  const total = (name: keyof WorkCounts): number =>
    entries.reduce((count, entry) => count + (entry[name] ?? 0), 0);
  return { finished: total('finished'), unfinished: total('unfinished'), doubtful: total('doubtful') };
}
