/**
 * Follows one instance's history, and measures each visit of a token to an element.
 *
 * An entry names an element but no token. So where several tokens are at one element, a worker's task is paired by the time
 * at which it was created, and other visits end in the order in which they began.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import type { JournalEntry } from '../../../engine/turns/instance-work.ts';

export type Measure = 'duration' | 'waiting' | 'working';

/** Receives one measured duration. `elementId` is null for the instance as a whole. */
export type OnMeasured = (elementId: string | null, measure: Measure, endedAtMs: number, ms: number) => void;

export class Visits {
  readonly #process: ProcessDefinition;
  readonly #report: OnMeasured;
  /** When the open visits to each element began, the earliest first. */
  readonly #open = new Map<string, number[]>();
  #startedAtMs: number | null = null;

  constructor(process: ProcessDefinition, report: OnMeasured) {
    this.#process = process;
    this.#report = report;
  }

  /** Processes the history entries of the instance's next turn. */
  take(entries: readonly JournalEntry[], atMs: number): void {
    const retried: string[] = [];
    for (const { event, elementId, detail } of entries) {
      if (event === 'started') this.#startedAtMs ??= atMs;
      if (event === 'ended' && this.#startedAtMs !== null)
        this.#report(null, 'duration', atMs, atMs - this.#startedAtMs);
      // The runs of a loop are part of one visit to their activity.
      if (elementId === null || detail['loopCounter'] !== undefined) continue;
      const open = getOrAdd(this.#open, elementId, () => []);
      if (event === 'retried' && open.length > 0) retried.push(elementId);
      else if (event === 'entered' && retried.includes(elementId))
        retried.splice(retried.indexOf(elementId), 1);
      else if (event === 'entered') open.push(atMs);
      else if (event === 'completed' || event === 'interrupted' || event === 'moved')
        this.#leave(elementId, atMs);
      else if (event === 'flowTaken') this.#goOn(elementId, String(detail['flowId']), atMs);
      else if (event === 'taskCompleted' || event === 'taskBpmnError') this.#endTask(elementId, detail, atMs);
      else if (event === 'elementMigrated')
        getOrAdd(this.#open, String(detail['to']), () => []).push(...open.splice(0, 1));
      if (event === 'completed') this.#goOn(elementId, null, atMs);
    }
  }

  #leave(elementId: string, atMs: number): void {
    const beganAtMs = this.#open.get(elementId)?.shift();
    if (beganAtMs !== undefined) this.#report(elementId, 'duration', atMs, atMs - beganAtMs);
  }

  /** Follows a token that leaves an element. The history names a flow only at a choice, and omits arrivals at gateways. */
  #goOn(sourceId: string, takenFlowId: string | null, atMs: number): void {
    const { nodes, flows } = this.#process;
    const source = nodes.get(sourceId);
    if (takenFlowId !== null && source?.kind === 'eventBasedGateway') this.#leave(sourceId, atMs);
    let flowId = source?.outgoing.length === 1 ? source.outgoing[0] : takenFlowId;
    let isJoined = false;
    // Follow the flow through merging gateways. `passed` guards against a cycle of them.
    for (const passed = new Set<string>(); ;) {
      const next = nodes.get(flows.get(flowId ?? '')?.targetId ?? '');
      if (next?.kind === 'eventBasedGateway') {
        const open = getOrAdd(this.#open, next.id, () => []);
        // A join passes one token on, when the last one has come.
        if (isJoined) open.pop();
        open.push(atMs);
        return;
      }
      if (next?.kind.endsWith('Gateway') !== true || next.outgoing.length !== 1 || passed.has(next.id))
        return;
      passed.add(next.id);
      isJoined ||= next.kind !== 'exclusiveGateway';
      [flowId] = next.outgoing;
    }
  }

  #endTask(elementId: string, { parkedAt, lockedAt, attempts }: JournalEntry['detail'], atMs: number): void {
    const [parkedAtMs, lockedAtMs] = [Date.parse(String(parkedAt)), Date.parse(String(lockedAt))];
    if (Number.isNaN(parkedAtMs) || Number.isNaN(lockedAtMs)) return;
    // Only the last lock is recorded, so the wait for a worker can be measured only if there was a single attempt.
    if (attempts === 1) this.#report(elementId, 'waiting', atMs, lockedAtMs - parkedAtMs);
    this.#report(elementId, 'working', atMs, atMs - lockedAtMs);
    const open = this.#open.get(elementId) ?? [];
    const own = open.findLastIndex((beganAtMs) => beganAtMs <= parkedAtMs);
    if (own > 0) open.unshift(...open.splice(own, 1));
  }
}
