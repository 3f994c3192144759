/**
 * A called process runs inside its caller's instance, so its timings come from the histories of its callers. An entry
 * does not name its process. It counts for the called one while a call of it is open, if that process has such an element.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { FlowNode, ProcessDefinition } from '../../../definitions/model/model.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import type { JournalEntry } from '../../../engine/turns/instance-work.ts';
import { Visits, type OnMeasured } from './visits.ts';

/** A process that calls the measured one by name, directly or through others. */
export interface Caller {
  readonly tenant: string;
  readonly module: string;
  readonly processId: string;
  readonly called: ProcessDefinition;
  /** Maps the id of each reachable call activity that calls the measured process to whether it has a loop. */
  readonly calls: ReadonlyMap<string, boolean>;
}

/** Lists the callers of the process that `home` has, among the models of its tenant. */
export function callersOf(
  home: PackageModel,
  processId: string,
  models: readonly PackageModel[],
): readonly Caller[] {
  const called = home.processes.get(processId);
  if (called === undefined) return [];
  const { tenant } = home.identity;
  // A module that has its own process of that id calls that one, and is left out.
  const others = models.filter(
    (model) => model.identity.tenant === tenant && !model.processes.has(processId),
  );
  const candidates = [home, ...others].flatMap(({ identity: { module }, processes }) =>
    [...processes.values()].map(({ id, nodes }) => ({
      module,
      id,
      activities: [...nodes.values()].filter((node) => calleeOf(node) !== null),
    })),
  );
  const callers: Caller[] = [];
  const reached = new Map([[processId, new Map<string, boolean>()]]);
  for (const [calleeId, inner] of reached) {
    for (const { module, id, activities } of candidates) {
      const own = activities.filter((node) => calleeOf(node) === calleeId);
      if (own.length === 0 || id === processId) continue;
      const calls = getOrAdd(reached, id, () => new Map<string, boolean>());
      const direct = calleeId === processId ? own.map((node) => [node.id, hasLoop(node)] as const) : [];
      for (const [elementId, isLooped] of [...inner, ...direct]) calls.set(elementId, isLooped);
      callers.push({ tenant, module, processId: id, called, calls });
    }
  }
  return callers;
}

function calleeOf(node: FlowNode): string | null {
  return node.kind === 'callActivity' && node.called.kind === 'process' ? node.called.processId : null;
}

function hasLoop(node: FlowNode): boolean {
  return node.kind === 'callActivity' && node.loop !== null;
}

/** Follows the history of a caller, and measures each call as one instance of the called process. */
export class CalledVisits {
  readonly #caller: Caller;
  readonly #report: OnMeasured;
  readonly #visits: Visits;
  /** The open calls, the earliest first. */
  #open: { readonly elementId: string; readonly run: unknown; readonly beganAtMs: number }[] = [];

  constructor(caller: Caller, report: OnMeasured) {
    this.#caller = caller;
    this.#report = report;
    this.#visits = new Visits(caller.called, report);
  }

  take(entries: readonly JournalEntry[], atMs: number): void {
    const { calls, called } = this.#caller;
    const inside: JournalEntry[] = [];
    for (const entry of entries) {
      const { elementId } = entry;
      if (elementId === null) continue;
      if (calls.has(elementId)) this.#follow(elementId, entry, atMs);
      else if (this.#open.length > 0 && called.nodes.has(elementId)) inside.push(entry);
    }
    this.#visits.take(inside, atMs);
  }

  #follow(elementId: string, { event, detail: { loopCounter: run } }: JournalEntry, atMs: number): void {
    // Each run of a loop is a call. The entries of the loop as a whole have no counter.
    const isWholeLoop = run === undefined && this.#caller.calls.get(elementId) === true;
    if (event === 'entered' && !isWholeLoop) this.#open.push({ elementId, run, beganAtMs: atMs });
    if (event !== 'completed' && event !== 'interrupted') return;
    const here = this.#open.filter((call) => call.elementId === elementId);
    const ended = new Set(isWholeLoop ? here : here.filter((call) => call.run === run).slice(0, 1));
    for (const { beganAtMs } of ended) this.#report(null, 'duration', atMs, atMs - beganAtMs);
    this.#open = this.#open.filter((call) => !ended.has(call));
  }
}
