/** Tells how far an instance has come in one process, by the ids of the new version. */
import type { FlowNode } from '../../../../definitions/model/model.ts';
import { reachedFrom, writeGraphOf } from '../../../../definitions/model/variables/write-graph.ts';
import { channelOf } from '../../calls/call-target.ts';
import { hasEffect } from '../../compensation/undo-steps.ts';
import type { Graph } from '../../state/graph.ts';
import type { LiveToken } from '../../state/live-state.ts';
import type { Step } from '../../state/step.ts';
import { firstEntry, isImported } from '../history-summary.ts';
import { pointOf } from '../missing-variables.ts';
import { asWritten } from '../pending-requests.ts';
import type { ProcessPair, ProcessPairs } from '../processes.ts';
import { historyOf } from '../read-history.ts';

type Test = (id: string) => boolean;

export class Progress {
  readonly pair: ProcessPair;
  readonly graph: Graph;
  readonly tokens: readonly LiveToken[];
  /** A step in a loop can be both ahead of a token and behind it. */
  readonly isAhead: Test;
  readonly isBehind: Test;
  readonly #wasAhead: Test;
  readonly #step: Step;
  readonly #pairs: ProcessPairs;
  readonly #oldIds = new Map<string, string>();

  constructor(step: Step, next: Step, pairs: ProcessPairs, pair: ProcessPair) {
    this.#pairs = pairs;
    this.#step = step;
    this.pair = pair;
    this.graph = pair.to;
    this.tokens = tokensIn(next, pair.to);
    this.isAhead = reachTest(next, pair.to, 'next');
    this.isBehind = reachTest(next, pair.to, 'previous');
    this.#wasAhead = reachTest(step, pair.from, 'next');
    const old = [...pair.from.process.nodes.values()];
    for (const { id } of old) this.#oldIds.set(pair.nodeId(id), id);
    // Nobody has to map a step that the instance has passed, so a step that has only another id is not new.
    const added = [...pair.to.process.nodes.values()].filter(({ id }) => !this.#oldIds.has(id));
    for (const node of old.filter(({ id }) => pair.node(id) === undefined)) {
      const renamed = added.find((other) => !this.#oldIds.has(other.id) && worksAlike(node, other));
      if (renamed !== undefined) this.#oldIds.set(renamed.id, node.id);
    }
  }

  oldIdOf(id: string): string | undefined {
    return this.#oldIds.get(id);
  }

  /** A step is also new if it has moved from ahead of the tokens to behind them. @throws NeedsHistory */
  isNew(id: string): boolean {
    const oldId = this.#oldIds.get(id);
    if (oldId === undefined) return true;
    return this.#wasAhead(oldId) && !this.isAhead(id) && this.isBehind(id) && !this.has('entered', id);
  }

  /** The id may also be that of the process. @throws NeedsHistory */
  has(event: 'entered' | 'completed', id: string): boolean {
    const oldId = id === this.graph.process.id ? id : this.#oldIds.get(id);
    return oldId !== undefined && this.#had(event, oldId);
  }

  /** A new step may repeat a step of an earlier version, a removed step, or a changed one on its channel. @throws NeedsHistory */
  mayHaveRunAsAnother(node: FlowNode): boolean {
    if (!this.isNew(node.id)) return false;
    const history = historyOf(this.#step);
    if (history === null || this.hasGaps()) return true;
    const hasRun = (id: string): boolean => [...history.trails.values()].some((trails) => trails.has(id));
    const mayDoSameWork = (old: FlowNode): boolean =>
      old.kind === 'callActivity' || (old.kind === node.kind && channelOf(old) === channelOf(node));
    const mayBeReplaced = (old: FlowNode, now: FlowNode | undefined): boolean =>
      now === undefined || (mayDoSameWork(old) && !worksAlike(old, now));
    return (
      hasRun(node.id) ||
      this.#pairs.all.some((pair) =>
        [...pair.from.process.nodes.values()].some(
          (old) => actsOutside(pair.from, old) && hasRun(old.id) && mayBeReplaced(old, pair.node(old.id)),
        ),
      )
    );
  }

  /** The history lacks the steps before an import, and may have other ids before an earlier migration. @throws NeedsHistory */
  hasGaps(): boolean {
    const history = historyOf(this.#step);
    const { start } = this.#step.root.graph.process;
    return history === null || history.lastMigrated > 0 || isImported(history, start);
  }

  #had(event: 'entered' | 'completed', oldId: string): boolean {
    const { from } = this.pair;
    const history = historyOf(this.#step);
    if (history === null) return event === 'entered' || !this.#wasAhead(oldId);
    const isUnnamed = from === this.#step.root.graph || history.firstNamed === 0;
    if (oldId === from.process.id) return this.tokens.length > 0 || history.trails.has(oldId);
    return (
      firstEntry(history, from.process.id, isUnnamed, oldId, event) < Infinity ||
      (this.tokens.length > 0 && this.hasGaps() && !this.#wasAhead(oldId))
    );
  }
}

/** A user task does not count, because an open one can safely be replaced. */
export function actsOutside(graph: Graph, node: FlowNode): boolean {
  return node.kind === 'callActivity' || (node.kind !== 'userTask' && hasEffect(graph, node));
}

function tokensIn(step: Step, graph: Graph): readonly LiveToken[] {
  return [...step.tokens.values()].filter(({ scope }) => scope.graph === graph);
}

function reachTest(step: Step, graph: Graph, direction: 'next' | 'previous'): Test {
  const points = writeGraphOf(graph.process);
  const reached = reachedFrom(
    tokensIn(step, graph).flatMap((token) => pointOf(points, token) ?? []),
    direction,
  );
  return (id) => reached.has(points.at(id).entry);
}

/** Whether two parts of models are written alike, wherever they stand in their files. */
export function isAlike(one: unknown, other: unknown): boolean {
  return JSON.stringify(one ?? null, asWritten) === JSON.stringify(other ?? null, asWritten);
}

function worksAlike(one: FlowNode, other: FlowNode | undefined): boolean {
  const position = { id: '', name: '', parentId: '', incoming: [], outgoing: [] };
  return one.kind === other?.kind && isAlike({ ...one, ...position }, { ...other, ...position });
}
