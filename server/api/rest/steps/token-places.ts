/** Reads in which calls an instance's tokens are. Only the snapshot has this, because a column would slow down every turn. */
import { positionsIn, type Position } from '../../../../base/operate/positions.ts';
import { publicKeyOf } from '../../../../engine/core/keys/public-key.ts';
import { decodePart } from '../../../../engine/core/state/snapshot-codec.ts';
import type { Snapshot } from '../../../../engine/core/state/snapshot.ts';
import type { Database } from '../../../../engine/store/driver/database.ts';
import {
  inReadGroups,
  listInstanceParts,
  readInstances,
} from '../../../../engine/store/queries/instances.ts';
import { hasParts } from '../../../../engine/turns/instance-parts.ts';
import { readTree } from '../../views/instance-tree.ts';

export interface TokenPlaces {
  readonly processId: string;
  readonly byToken: ReadonlyMap<number, Position>;
  /** The positions of the calls that are awaited or interrupted, by their public idempotency keys. */
  readonly byKey: ReadonlyMap<string, Position>;
  /** The instance has failed here. A failure without a token of its own has the positions of all tokens at its element. */
  readonly failedAt: readonly Position[];
}

const PARTS_PER_READ = 200;

/** Yields the places of each instance that exists, with all runs of its parallel loops. */
export async function* readTokenPlaces(
  database: Database,
  ids: readonly string[],
): AsyncGenerator<readonly [instanceId: string, TokenPlaces]> {
  for (const group of inReadGroups([...new Set(ids)])) {
    for (const row of await readInstances(database, group)) {
      const snapshot = await readTree(database, row, 0);
      if (snapshot !== null) yield [row.id, await placesOf(database, snapshot)];
    }
  }
}

async function placesOf(database: Database, snapshot: Snapshot): Promise<TokenPlaces> {
  const { processId, failure, interruptedCalls = [] } = snapshot;
  const byToken = new Map<number, Position>();
  const byKey = new Map<string, Position>();
  const failedAt: Position[] = [];
  for await (const { scopes, tokens, waits } of piecesOf(database, snapshot)) {
    const positionOf = positionsIn({ ...snapshot, scopes: [...snapshot.scopes, ...scopes] });
    for (const token of tokens) {
      byToken.set(token.id, positionOf(token));
      const hasFailed =
        failure?.tokenId === null ? token.elementId === failure.elementId : token.id === failure?.tokenId;
      if (failure && hasFailed) failedAt.push(positionOf({ ...token, elementId: failure.elementId }));
    }
    for (const wait of waits) {
      const position = byToken.get(wait.tokenId ?? -1);
      if (position && 'idempotencyKey' in wait) byKey.set(publicKeyOf(wait.idempotencyKey), position);
    }
    for (const call of interruptedCalls)
      if (!call.called && scopes.some(({ id }) => id === call.scopeId))
        byKey.set(publicKeyOf(call.idempotencyKey), positionOf(call));
  }
  return { processId, byToken, byKey, failedAt };
}

/** Yields the snapshot and then its open parts, so that the variables of a wide loop are never in memory together. */
async function* piecesOf(
  database: Database,
  snapshot: Snapshot,
): AsyncGenerator<Pick<Snapshot, 'scopes' | 'tokens' | 'waits'>> {
  yield snapshot;
  let afterId = hasParts(snapshot) ? 0 : undefined;
  while (afterId !== undefined) {
    const rows = await listInstanceParts(database, snapshot.instanceId, afterId, PARTS_PER_READ);
    for (const { data } of rows) yield decodePart(data, null);
    afterId = rows[PARTS_PER_READ - 1]?.partId;
  }
}
