/** Exports ended instances. */
import { checkOptions, placeOf } from './call-options.ts';
import type { ClientCaller } from './client-caller.ts';
import type { CallOptions, Instance, InstanceSummary, Place } from './client-types.ts';
import { CALLER, type Client } from './client.ts';

export interface ExportOptions extends CallOptions, Place {
  readonly processId?: string;
  readonly endedAfter?: string;
  /** The `cursor` of the last batch that an earlier run has stored. It needs the same filters. */
  readonly cursor?: string | undefined;
  /** Goes on although retention has deleted instances that the cursor had yet to export. */
  readonly acceptLoss?: boolean;
  /** The most instances in a batch, up to 200. Default: 200. */
  readonly limit?: number;
}

export interface ExportedUserTask {
  readonly id: string;
  readonly processId: string;
  readonly elementId: string;
  readonly name: string | null;
  readonly assignee: string | null;
  readonly outcome: 'completed' | 'canceled';
  readonly completedBy: string | null;
  readonly createdAt: string;
  readonly endedAt: string;
  /** The first short fields of the form, as they were submitted. */
  readonly answer: readonly {
    readonly name: string;
    readonly value: unknown;
    readonly label?: string;
    readonly choice?: string;
  }[];
}

export interface ExportedHistoryEntry {
  readonly at: string;
  readonly turn: number | null;
  readonly event: string;
  readonly elementId: string | null;
  readonly calledProcessId?: string;
  readonly detail: Readonly<Record<string, unknown>>;
}

export interface ExportedInstance extends InstanceSummary, Pick<Instance, 'variables'> {
  readonly deploymentId: string;
  readonly version: string | null;
  readonly endedAt: string;
  readonly hiddenVariables: readonly string[];
  readonly userTasks: readonly ExportedUserTask[];
  readonly history: readonly ExportedHistoryEntry[];
}

export interface ExportBatch {
  /** The earliest end comes first. The list may be empty, and the cursor still moves. */
  readonly instances: readonly ExportedInstance[];
  /** Store it in one transaction with the instances. */
  readonly cursor: string;
  /** Retention has deleted instances of these processes. Only a run without a cursor, or with `acceptLoss`, has any. */
  readonly lost: readonly (Required<Place> & { readonly processId: string; readonly lastEndedAt: string })[];
}

type Part = Pick<ExportedInstance, 'id' | 'userTasks' | 'history'>;

interface ExportPage extends ExportBatch {
  readonly part?: Part;
  readonly nextCursor: string | null;
}

/**
 * Yields, in batches, the instances that have ended since the cursor and before this call.
 * @throws CallError SUTRA.EXPORT.CURSOR_OVERTAKEN, SUTRA.EXPORT.CURSOR_MISMATCH
 */
export async function* exportInstances(
  client: Pick<Client, 'getRun'>,
  options: ExportOptions = {},
): AsyncGenerator<ExportBatch, void, undefined> {
  const caller = Reflect.get(client, CALLER) as ClientCaller | undefined;
  if (caller === undefined) throw new TypeError('exportInstances takes a client as its first argument');
  checkOptions('exportInstances', options);
  const { signal, ...filter } = options;
  let parts: Part[] = [];
  for (let cursor: string | null | undefined = filter.cursor; cursor !== null;) {
    const query = { ...filter, ...placeOf(options, caller.place), cursor };
    const page: ExportPage = await caller.json({ method: 'GET', path: '/sutra/export', query, signal });
    const instances = page.instances.map((instance) => joined(instance, parts));
    if (page.part === undefined) parts = [];
    else parts.push(page.part);
    if (page.part === undefined || page.lost.length > 0)
      yield { instances, cursor: page.cursor, lost: page.lost };
    cursor = page.nextCursor;
  }
}

/** An instance that is larger than a page follows the parts that have its lists. */
function joined(instance: ExportedInstance, parts: readonly Part[]): ExportedInstance {
  const own = parts.filter(({ id }) => id === instance.id);
  if (own.length === 0) return instance;
  const userTasks = own.flatMap((part) => part.userTasks);
  return { ...instance, userTasks, history: own.flatMap((part) => part.history) };
}
