/**
 * A called process runs inside its caller's instance, so its timings come from the histories of its callers. An entry
 * from before release 0.6.0 does not name its process. It counts for the called one while a call of it is open.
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
  /** The files of the called process's package. */
  readonly files: PackageModel['files'];
  /** The reachable call activities that call the measured process. */
  readonly calls: ReadonlySet<Call>;
}

interface Call {
  readonly processId: string;
  readonly elementId: string;
  readonly isLooped: boolean;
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
  const reached = new Map([[processId, new Set<Call>()]]);
  for (const [calleeId, inner] of reached) {
    for (const { module, id, activities } of candidates) {
      const own = activities.filter((node) => calleeOf(node) === calleeId);
      if (own.length === 0 || id === processId) continue;
      const calls = getOrAdd(reached, id, () => new Set<Call>());
      const direct =
        calleeId === processId
          ? own.map((node) => ({ processId: id, elementId: node.id, isLooped: hasLoop(node) }))
          : [];
      for (const call of [...inner, ...direct]) calls.add(call);
      callers.push({ tenant, module, processId: id, called, files: home.files, calls });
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
  #open: { readonly call: Call; readonly run: unknown; readonly beganAtMs: number }[] = [];
  /** The history names called processes, so an entry without a name is the caller's own. */
  #namesProcesses = false;

  constructor(caller: Caller, report: OnMeasured) {
    this.#caller = caller;
    this.#report = report;
    this.#visits = new Visits(caller.called, report);
  }

  take(entries: readonly JournalEntry[], atMs: number): void {
    const { calls, called, processId: ownId } = this.#caller;
    this.#namesProcesses ||= entries.some(({ calledProcessId }) => calledProcessId !== undefined);
    const inside: JournalEntry[] = [];
    for (const entry of entries) {
      const { elementId, calledProcessId = ownId } = entry;
      if (elementId === null) continue;
      const mayBeOf = (processId: string): boolean => !this.#namesProcesses || processId === calledProcessId;
      const call = [...calls].find((each) => each.elementId === elementId && mayBeOf(each.processId));
      if (call !== undefined) this.#follow(call, entry, atMs);
      else if (this.#namesProcesses ? calledProcessId === called.id : this.#open.length > 0)
        inside.push(entry);
    }
    this.#visits.take(inside, atMs);
  }

  #follow(call: Call, { event, detail: { loopCounter: run } }: JournalEntry, atMs: number): void {
    // Each run of a loop is a call. The entries of the loop as a whole have no counter.
    const isWholeLoop = run === undefined && call.isLooped;
    if (event === 'entered' && !isWholeLoop) this.#open.push({ call, run, beganAtMs: atMs });
    if (event !== 'completed' && event !== 'interrupted') return;
    const here = this.#open.filter((each) => each.call === call);
    const ended = new Set(isWholeLoop ? here : here.filter((each) => each.run === run).slice(0, 1));
    for (const { beganAtMs } of ended) this.#report(null, 'duration', atMs, atMs - beganAtMs);
    this.#open = this.#open.filter((each) => !ended.has(each));
  }
}
