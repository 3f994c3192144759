/** Reads the instances that a scenario has started, in the way that an operator would. */
import type { Context } from '../../definitions/data/values/value.ts';
import type { ExpectedStatus } from '../../definitions/package/scenarios/scenario.ts';
import { decodePart } from '../../engine/core/state/snapshot-codec.ts';
import type { Snapshot } from '../../engine/core/state/snapshot.ts';
import type { Database } from '../../engine/store/driver/database.ts';
import {
  listInstanceParts,
  listInstances,
  readHistory,
  readInstance,
  type InstanceRow,
  type HistoryTurnRow,
} from '../../engine/store/queries/instances.ts';
import { wholeInstance } from '../../engine/store/queries/whole-instance.ts';
import { entriesOf } from '../api/views/timeline.ts';

export interface FoundInstance {
  readonly id: string;
  readonly processId: string;
  readonly status: ExpectedStatus;
  readonly failure: {
    readonly code: string;
    readonly message: string;
    readonly elementId: string | null;
  } | null;
  /** These are the variables of the process itself. An instance that has ended keeps its last ones. */
  readonly variables: Context;
  /** Elements that hold a token, each once. */
  readonly waitingAt: readonly string[];
  /** Elements in the order in which they were reached. */
  readonly path: readonly string[];
}

/** A scenario looks at no more instances than this. */
export const MAX_INSTANCES = 200;
const MAX_TURNS = 100_000;
const MAX_PARTS = 10_000;

const noFilter = {
  scope: null,
  status: null,
  processId: null,
  deploymentId: null,
  tenant: null,
  module: null,
  createdAfter: null,
  createdBefore: null,
  alias: null,
  failureCode: null,
  failureElement: null,
};

/** Returns the instances in the order in which they were started. */
export async function findInstances(database: Database): Promise<readonly FoundInstance[]> {
  const found: FoundInstance[] = [];
  for await (const [row, snapshot] of instancesIn(database, null))
    found.push(await foundOf(database, row, snapshot));
  return found;
}

async function foundOf(database: Database, row: InstanceRow, snapshot: Snapshot): Promise<FoundInstance> {
  const { id, failureCode, failureMessage, failureElement } = row;
  const tokens = [...snapshot.tokens, ...(snapshot.parts ?? []).flatMap((part) => part.tokens)];
  return {
    id,
    processId: row.processId,
    status: row.status,
    failure:
      failureCode === null
        ? null
        : { code: failureCode, message: failureMessage ?? '', elementId: failureElement },
    variables: snapshot.scopes.find(({ parentId }) => parentId === null)?.variables ?? {},
    waitingAt: row.status === 'running' ? [...new Set(tokens.map(({ elementId }) => elementId))] : [],
    path: pathOf(await readHistory(database, id, 0, MAX_TURNS)),
  };
}

/** Yields the instances, oldest first, each with all parts of its snapshot. */
async function* instancesIn(
  database: Database,
  status: 'running' | null,
): AsyncGenerator<[InstanceRow, Snapshot]> {
  const { rows } = await listInstances(
    database,
    { ...noFilter, status },
    { limit: MAX_INSTANCES, cursor: null },
  );
  for (const { id } of rows.toReversed()) {
    const row = await readInstance(database, id);
    if (row === null) continue;
    const snapshot = (await wholeInstance(database, row))?.snapshot;
    if (snapshot === undefined) throw new Error(`instance ${id} was deleted while its scenario ran`);
    const parts = await listInstanceParts(database, id, 0, MAX_PARTS);
    yield [row, { ...snapshot, parts: parts.map(({ data }) => decodePart(data, snapshot)) }];
  }
}

/** Finds an open user task at the element. Returns null if there is none. */
export async function findUserTask(
  database: Database,
  elementId: string,
): Promise<{ readonly instanceId: string; readonly tokenId: number } | null> {
  for await (const [{ id }, snapshot] of instancesIn(database, 'running')) {
    const waits = [...snapshot.waits, ...(snapshot.parts ?? []).flatMap((part) => part.waits)];
    const wait = waits.find((each) => each.kind === 'user-task' && each.elementId === elementId);
    if (wait !== undefined && wait.tokenId !== null) return { instanceId: id, tokenId: wait.tokenId };
  }
  return null;
}

/** An element counts as reached when it is entered, or, if it splits a path, when one of its outgoing flows is taken. */
const REACHING: ReadonlySet<string> = new Set(['entered', 'flowTaken']);

function pathOf(turns: readonly HistoryTurnRow[]): readonly string[] {
  const reached = turns
    .flatMap(entriesOf)
    .flatMap(({ event, elementId }) =>
      REACHING.has(event) && elementId !== null ? [{ event, elementId }] : [],
    );
  // A node that sends tokens over several flows is reached once.
  return reached
    .filter(
      ({ event, elementId }, index) => event === 'entered' || reached[index - 1]?.elementId !== elementId,
    )
    .map(({ elementId }) => elementId);
}
