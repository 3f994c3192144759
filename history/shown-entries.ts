/** Ties the entries of a history to the elements of their processes, as those were deployed at the time of each entry. */

export interface HistoryEntry {
  readonly at: string;
  readonly turn: number | null;
  readonly event: string;
  readonly elementId: string | null;
  readonly calledProcessId?: string;
  readonly detail: Readonly<Record<string, unknown>>;
}

/** An element as the route of a process's diagram describes it. */
export interface OutlineElement {
  readonly id: string;
  readonly kind: string;
  readonly parentId: string;
  readonly incoming: readonly string[];
  readonly outgoing: readonly string[];
  readonly label: string;
  readonly isStep: boolean;
  readonly isUndo: boolean;
  readonly isRecorded: boolean;
  readonly outgoingLabels: readonly string[];
  readonly calledProcessIds: readonly string[];
}

export interface OpenTask {
  readonly id: string;
  readonly processId: string;
  readonly elementId: string;
  readonly idempotencyKey?: string;
  readonly attempts: number;
  readonly createdAt: string;
  readonly lockedAt: string | null;
}

export interface ShownInstance {
  readonly deploymentId: string;
  readonly processId: string;
  readonly openTasks: readonly OpenTask[];
}

interface Diagram {
  readonly name: string | null;
  readonly elements: readonly OutlineElement[];
}

/** The elements of one deployed process. */
export class Outline {
  readonly name: string | null;
  readonly #byId: ReadonlyMap<string, OutlineElement>;
  readonly #byIncoming: ReadonlyMap<string, OutlineElement>;

  constructor({ name, elements }: Diagram) {
    this.name = name;
    this.#byId = new Map(elements.map((element) => [element.id, element]));
    this.#byIncoming = new Map(
      elements.flatMap((element) => element.incoming.map((id) => [id, element] as const)),
    );
  }

  element(id: string | null): OutlineElement | undefined {
    return id === null ? undefined : this.#byId.get(id);
  }

  targetOf(flowId: string | undefined): OutlineElement | undefined {
    return flowId === undefined ? undefined : this.#byIncoming.get(flowId);
  }
}

/** The keys are those of `outlineKey`. */
export type Outlines = ReadonlyMap<string, Outline>;

export interface ShownEntry extends HistoryEntry {
  /** The entry's place in the history, from 1. */
  readonly number: number;
  /** This is undefined if the process cannot be read, such as one of another module or of a deleted deployment. */
  readonly outline: Outline | undefined;
  readonly element: OutlineElement | undefined;
}

type Place = readonly [deploymentId: string, processId: string];

function outlineKey([deploymentId, processId]: Place): string {
  return `${deploymentId} ${processId}`;
}

/** Returns the process of each entry. Each migration names the deployment that the entries before it belong to. */
function placesOf(entries: readonly HistoryEntry[], instance: ShownInstance): readonly Place[] {
  const detailOf = (event: string, name: string): string | undefined => {
    const value = entries.find((entry) => entry.event === event)?.detail[name];
    return typeof value === 'string' ? value : undefined;
  };
  let deploymentId = detailOf('migrated', 'from') ?? instance.deploymentId;
  let ownId = detailOf('started', 'processId') ?? instance.processId;
  return entries.map(({ event, detail, calledProcessId }) => {
    if (event === 'migrated') [deploymentId, ownId] = [String(detail['to']), instance.processId];
    return [deploymentId, calledProcessId ?? ownId];
  });
}

/** Lists the processes that a history has passed through, each once. */
export function processesIn(entries: readonly HistoryEntry[], instance: ShownInstance): readonly Place[] {
  return [...new Map(placesOf(entries, instance).map((place) => [outlineKey(place), place])).values()];
}

/**
 * Reads the outlines of processes. One that its deployment lacks is of another module, which the reader may have no right to see.
 * @param get reads a path of the API, and gives null if that is refused
 */
export async function readOutlines(
  places: readonly Place[],
  get: (path: string) => Promise<unknown>,
): Promise<Outlines> {
  const outlines = new Map<string, Outline>();
  for (const deploymentId of new Set(places.map(([id]) => id))) {
    const path = `/sutra/deployments/${encodeURIComponent(deploymentId)}`;
    const deployment = (await get(path)) as {
      readonly processes?: readonly { readonly id: string }[];
    } | null;
    const deployedIds = new Set(deployment?.processes?.map(({ id }) => id));
    const read = async (place: Place): Promise<void> => {
      const diagram = (await get(
        `${path}/processes/${encodeURIComponent(place[1])}/diagram`,
      )) as Diagram | null;
      if (diagram !== null) outlines.set(outlineKey(place), new Outline(diagram));
    };
    await Promise.all(
      places.filter(([id, processId]) => id === deploymentId && deployedIds.has(processId)).map(read),
    );
  }
  return outlines;
}

export function shownEntries(
  entries: readonly HistoryEntry[],
  instance: ShownInstance,
  outlines: Outlines,
): readonly ShownEntry[] {
  const named = withTaskProcesses(entries, instance);
  const outlineAt = placesOf(named, instance).map((place) => outlines.get(outlineKey(place)));
  return withExits(
    named.map((entry, index) => {
      const outline = outlineAt[index];
      return { ...entry, number: index + 1, outline, element: outline?.element(entry.elementId) };
    }),
  );
}

/** The events that no turn wrote name their task, but not its process. */
function withTaskProcesses(
  entries: readonly HistoryEntry[],
  { openTasks, processId: ownId }: ShownInstance,
): readonly HistoryEntry[] {
  const processIds = new Map<unknown, string>();
  for (const { id, processId } of openTasks) if (processId !== ownId) processIds.set(id, processId);
  for (const { detail, calledProcessId } of entries)
    if (calledProcessId !== undefined && 'taskId' in detail)
      processIds.set(detail['taskId'], calledProcessId);
  return entries.map((entry) => {
    const calledProcessId = processIds.get(entry.detail['taskId']);
    return calledProcessId === undefined ? entry : { calledProcessId, ...entry };
  });
}

/**
 * `next`, `break` and `end` remove their own token and those of the blocks around it, which the history records as interruptions.
 * These become the event `exited`. Work that ran beside them stays interrupted.
 */
function withExits(entries: readonly ShownEntry[]): readonly ShownEntry[] {
  const exiting = new Set<unknown>();
  return entries.map((entry) => {
    const { event, outline } = entry;
    let { element } = entry;
    if (event === 'interrupted') return exiting.delete(element) ? { ...entry, event: 'exited' } : entry;
    if (entry.turn !== null && event !== 'reportAwaited') exiting.clear();
    if (event === 'completed' && element?.kind === 'endEvent')
      for (; element !== undefined; element = outline?.element(element.parentId)) exiting.add(element);
    return entry;
  });
}
