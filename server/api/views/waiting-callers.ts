/**
 * Finds the work that waits in a called process. It runs inside its caller's instance, whose row names only the call. So the
 * snapshots of the possible callers are read, up to a limit, and no turn pays for this view.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { positionsIn } from '../../../base/operate/positions.ts';
import type { FlowNode, ProcessDefinition } from '../../../definitions/model/model.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import { calleesOf, processesCalledBy } from '../../../definitions/package/calls.ts';
import type { Snapshot } from '../../../engine/core/state/snapshot.ts';
import type { Scope } from '../../../engine/ports/scope.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import {
  CALLER_LIST,
  listPossibleCallers,
  readIncidentsIn,
  type CallSites,
} from '../../../engine/store/queries/callers.ts';
import {
  inReadGroups,
  readInstances,
  type InstanceSummary,
} from '../../../engine/store/queries/instances.ts';
import { encodeCursor, type Page, type PageRequest } from '../../../engine/store/queries/list.ts';
import { readTree } from './instance-tree.ts';

/** One request reads at most so many instances, bytes and tokens. These are guesses at a tenth of a second. */
const MAX_INSTANCES = 500;
const MAX_BYTES = 8 * 1024 * 1024;
const MAX_TOKENS = 10_000;

/** So many iterations of an instance's parallel loops are read, as on its own page. */
const MAX_PARTS = 100;

interface Caller {
  readonly summary: InstanceSummary;
  /** The elements of the called process that have a token. */
  readonly elementIds: ReadonlySet<string>;
  /** The element of the called process at which, or inside which, the instance has failed. */
  readonly failedAt: string | undefined;
}

interface Found {
  readonly callers: readonly Caller[];
  /** The search has stopped after this instance, and there may be more. */
  readonly lastId: string | null;
  readonly hasUnreadParts: boolean;
}

/** Returns `callers` of the answer `ElementStatistics`. */
export async function countWaitingCallers(
  database: Database,
  scope: Scope,
  model: PackageModel,
  process: ProcessDefinition,
): Promise<object | null> {
  const sites = callSitesOf(model, process);
  const request = { elementId: null, limit: MAX_INSTANCES, cursor: null };
  const { callers, lastId, hasUnreadParts } = await findCallers(database, scope, sites, process, request);
  if (callers.length === 0 && sites.processIds.length === 0) return null;
  const elements = new Map<string, { elementId: string; instances: number; incidents: number }>();
  const at = (elementId: string) =>
    getOrAdd(elements, elementId, () => ({ elementId, instances: 0, incidents: 0 }));
  for (const { elementIds, failedAt } of callers) {
    for (const elementId of elementIds) at(elementId).instances += 1;
    if (failedAt !== undefined) at(failedAt).incidents += 1;
  }
  const ids = callers.map(({ summary }) => summary.id);
  for (const { elementId } of await readIncidentsIn(database, ids, process.id)) at(elementId).incidents += 1;
  return {
    instances: ids.length,
    elements: [...elements.values()],
    isCut: lastId !== null || hasUnreadParts,
  };
}

type Request = PageRequest & { readonly elementId: string | null };

export async function listWaitingCallers(
  database: Database,
  scope: Scope,
  model: PackageModel,
  process: ProcessDefinition,
  request: Request,
): Promise<Page<InstanceSummary>> {
  const { callers, lastId } = await findCallers(
    database,
    scope,
    callSitesOf(model, process),
    process,
    request,
  );
  return {
    rows: callers.map(({ summary }) => summary),
    nextCursor: lastId === null ? null : encodeCursor(CALLER_LIST, [lastId]),
  };
}

async function findCallers(
  database: Database,
  scope: Scope,
  sites: CallSites,
  process: ProcessDefinition,
  { elementId, limit, cursor }: Request,
): Promise<Found> {
  const ids = await listPossibleCallers(database, scope, sites, { limit: MAX_INSTANCES + 1, cursor });
  const callers: Caller[] = [];
  const read = { instances: 0, bytes: 0, tokens: 0, lastId: '', hasUnreadParts: false };
  for (const group of inReadGroups(ids)) {
    const rows = new Map((await readInstances(database, group)).map((row) => [row.id, row]));
    for (const id of group) {
      const isSpent = read.instances >= MAX_INSTANCES || read.bytes > MAX_BYTES || read.tokens > MAX_TOKENS;
      if (isSpent || callers.length === limit)
        return { callers, lastId: read.lastId, hasUnreadParts: read.hasUnreadParts };
      read.instances += 1;
      read.lastId = id;
      const row = rows.get(id);
      const tree = row && (await readTree(database, row, MAX_PARTS));
      if (!tree) continue;
      const { snapshot: _text, largeValues: _values, textBytes, ...summary } = row;
      read.bytes += textBytes;
      read.tokens += tree.tokens.length;
      read.hasUnreadParts ||= tree.tokens.some(({ loop }) => loop?.isParted && loop.active > MAX_PARTS);
      const caller = { summary, ...placesIn(tree, sites.deploymentId, process.id) };
      if (elementId === null ? caller.elementIds.size > 0 : caller.elementIds.has(elementId))
        callers.push(caller);
    }
  }
  return { callers, lastId: null, hasUnreadParts: read.hasUnreadParts };
}

function placesIn(tree: Snapshot, deploymentId: string, processId: string): Omit<Caller, 'summary'> {
  const positionOf = positionsIn(tree);
  const elementsOf = (token: Snapshot['tokens'][number]): readonly string[] =>
    positionOf(token)
      .slice(1)
      .filter((step) => step.deploymentId === deploymentId && step.processId === processId)
      .map((step) => step.elementId);
  const failed = tree.tokens.find(({ id, state }) => id === tree.failure?.tokenId && state === 'failed');
  return {
    elementIds: new Set(tree.tokens.flatMap(elementsOf)),
    failedAt: failed && elementsOf(failed).at(-1),
  };
}

/** The undo steps of a called flow run while the caller's token waits at the event that compensates, or after a cancellation at a handler. */
function callSitesOf(model: PackageModel, called: ProcessDefinition): CallSites {
  const reaches = (process: ProcessDefinition): boolean => processesCalledBy(model, process).has(called);
  const isSite = (node: FlowNode): boolean =>
    calleesOf(model, node).some((callee) => callee === called || reaches(callee)) ||
    ('isForCompensation' in node && node.isForCompensation) ||
    ((node.kind === 'endEvent' || node.kind === 'intermediateThrowEvent') &&
      node.results.some(({ kind }) => kind === 'compensation' || kind === 'cancel'));
  const callers = [...model.processes.values()].filter(reaches);
  return {
    deploymentId: model.deploymentId,
    processIds: callers.map(({ id }) => id),
    elementIds: callers.flatMap((process) =>
      [...process.nodes.values()].filter(isSite).flatMap((node) => [node.id, ...loopsAround(process, node)]),
    ),
  };
}

/** The tokens inside a parallel loop are stored apart, so the row names only the loop. */
function loopsAround(process: ProcessDefinition, { parentId }: FlowNode): readonly string[] {
  const parent = process.nodes.get(parentId);
  if (parent?.kind !== 'subProcess') return [];
  return [...(parent.loop === null ? [] : [parent.id]), ...loopsAround(process, parent)];
}
