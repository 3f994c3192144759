/** Reads the tokens of instances, to say where they are inside calls and loops. An instance's row names only its own elements. */
import { positionsIn, type Position } from '../../../base/operate/positions.ts';
import { decodePart, parseSnapshot } from '../../../engine/core/state/snapshot-codec.ts';
import { isPaged } from '../../../engine/core/state/snapshot-pages.ts';
import type { Snapshot } from '../../../engine/core/state/snapshot.ts';
import type { SensitiveDeps } from '../../../engine/intake/instance-secrets.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import { readFirstIncidents } from '../../../engine/store/queries/incidents.ts';
import {
  inReadGroups,
  listInstanceParts,
  readInstances,
  type InstanceRow,
  type InstanceSummary,
} from '../../../engine/store/queries/instances.ts';
import { wholeInstance } from '../../../engine/store/queries/whole-instance.ts';
import { hasParts } from '../../../engine/turns/instance-parts.ts';
import { summaryView } from './instance-view.ts';

/** A row of a list names this many positions at most, and reads as many iterations of its parallel loops. */
const MAX_POSITIONS = 10;

/** Returns the snapshot with its first parts merged in, or null if it has been deleted. It may lack its large variables. */
export async function readTree(
  database: Database,
  row: InstanceRow,
  maxParts: number,
): Promise<Snapshot | null> {
  const snapshot =
    row.snapshot === null || isPaged(row.snapshot)
      ? (await wholeInstance(database, row))?.snapshot
      : parseSnapshot(row.snapshot);
  if (snapshot === undefined) return null;
  const parts = hasParts(snapshot) ? await listInstanceParts(database, row.id, 0, maxParts) : [];
  const all = [snapshot, ...parts.map(({ data }) => decodePart(data, null))];
  return {
    ...snapshot,
    tokens: all.flatMap(({ tokens }) => tokens),
    scopes: all.flatMap(({ scopes }) => scopes),
    waits: all.flatMap(({ waits }) => waits),
  };
}

/** Builds the rows of a list of instances. */
export async function listedInstances(
  services: SensitiveDeps,
  rows: readonly InstanceSummary[],
  hasWaits: boolean,
): Promise<readonly object[]> {
  const ids = rows.map(({ id }) => id);
  const incidents = await readFirstIncidents(services.database, ids);
  const positions = hasWaits ? await readPositions(services, rows) : null;
  return rows.map((row) => ({
    ...summaryView(row, incidents),
    ...(positions && { waitsAt: positions.get(row.id) ?? [] }),
  }));
}

/** Maps the id of each instance to the innermost elements at which it waits. */
async function readPositions(
  { database, deployments }: SensitiveDeps,
  rows: readonly InstanceSummary[],
): Promise<ReadonlyMap<string, readonly Position[]>> {
  const positions = new Map<string, readonly Position[]>();
  const nestedIds: string[] = [];
  for (const { id, deploymentId, processId, activeElements } of rows.filter((row) => row.endedAt === null)) {
    const nodes = (await deployments.model(deploymentId))?.processes.get(processId)?.nodes;
    const elementIds = activeElements?.match(/[^ ]+/g) ?? [];
    const kinds = elementIds.map((elementId) => nodes?.get(elementId)?.kind);
    positions.set(
      id,
      elementIds.map((elementId) => [{ deploymentId, processId, elementId }]),
    );
    if (kinds.length > 1 || kinds[0] === 'callActivity' || kinds[0] === 'subProcess') nestedIds.push(id);
  }
  for (const ids of inReadGroups(nestedIds)) {
    for (const row of await readInstances(database, ids)) {
      const tree = await readTree(database, row, MAX_POSITIONS);
      if (tree !== null) positions.set(row.id, innermost(tree));
    }
  }
  return positions;
}

/** A token at a join waits only for the others, so it is left out unless there are none. */
function innermost(tree: Snapshot): readonly Position[] {
  const ownerIds = new Set(tree.scopes.map(({ ownerTokenId }) => ownerTokenId));
  const leaves = tree.tokens.filter(({ id }) => !ownerIds.has(id));
  const waiting = leaves.filter(({ state }) => state !== 'joining');
  const all = (waiting.length > 0 ? waiting : leaves).map(positionsIn(tree));
  return [...new Map(all.map((position) => [JSON.stringify(position), position])).values()].slice(
    0,
    MAX_POSITIONS,
  );
}
