/**
 * Runs the claims and polls of the dispatcher. While a held snapshot keeps many dead tasks, they start from a remembered position
 * in each priority of each queue (`engine/scheduler/scan-position.ts`).
 *
 * A task in front of its position, or with a priority that its queue has not had lately, waits for the next full pass. The claim
 * of a queue with fairness keys has no position, because it goes through the keys and not through time.
 */
import { ScanPosition } from '../../../engine/scheduler/scan-position.ts';
import type { Connection } from '../../../engine/store/driver/database.ts';
import { maxLevels } from '../../../engine/store/tasks/claim.ts';
import {
  fetchAndLock,
  nextVisibleAt,
  readLevels,
  type FetchRequest,
  type FetchResult,
  type LevelStart,
  type LivePair,
  type QueuePair,
} from '../../../engine/store/tasks/fetch.ts';

const keyOf = ({ deploymentId, channel }: LivePair): string => `${deploymentId} ${channel}`;

export class QueueScans {
  readonly #isClogged: () => boolean;
  /** The positions of each channel and deployment, by priority. The default priority always has one. */
  readonly #positions = new Map<string, ReadonlyMap<number, ScanPosition>>();

  constructor(isClogged: () => boolean = () => false) {
    this.#isClogged = isClogged;
  }

  claim(connection: Connection, request: FetchRequest): Promise<FetchResult> {
    const { pairs } = request;
    if (!this.#isActive() || pairs.some(({ limit }) => typeof limit?.nextKey === 'string'))
      return fetchAndLock(connection, request);
    return this.#startsOf(connection, pairs).then((starts) => fetchAndLock(connection, request, starts));
  }

  /** This works like `nextVisibleAt`. With positions, it looks only as far ahead as the next poll. */
  async poll(connection: Connection, pairs: readonly QueuePair[]): Promise<Map<string, number>> {
    return nextVisibleAt(
      connection,
      pairs,
      this.#isActive() ? await this.#startsOf(connection, pairs) : null,
    );
  }

  #isActive(): boolean {
    if (this.#isClogged()) return true;
    if (this.#positions.size > 0) this.#positions.clear();
    return false;
  }

  /** Returns null if a queue has more priorities than a claim visits one by one. */
  async #startsOf(connection: Connection, pairs: readonly LivePair[]): Promise<readonly LevelStart[] | null> {
    const expired = pairs.filter((pair) => (this.#positions.get(keyOf(pair))?.get(0)?.remainingMs ?? 0) <= 0);
    if (expired.length > 0) await this.#passFully(connection, expired);
    const starts: LevelStart[] = [];
    for (const { channel, deploymentId } of pairs) {
      const positions = this.#positions.get(keyOf({ channel, deploymentId }));
      if (positions === undefined || positions.size >= maxLevels) return null;
      for (const [priority, { maxLateMs }] of positions)
        starts.push({ channel, deploymentId, priority, maxLateMs });
    }
    return starts;
  }

  async #passFully(connection: Connection, pairs: readonly LivePair[]): Promise<void> {
    const startedAt = performance.now();
    const found = new Map(
      pairs.map((pair) => {
        // A priority without a task now will likely have one again. If there are too many of those, they are learned anew.
        const known = [...(this.#positions.get(keyOf(pair))?.keys() ?? [])];
        const priorities = [0, ...(known.length < maxLevels ? known : [])];
        return [keyOf(pair), new Map(priorities.map((priority) => [priority, 0]))];
      }),
    );
    for (const level of await readLevels(connection, pairs))
      found.get(keyOf(level))?.set(level.priority, level.lateMs);
    for (const [key, levels] of found)
      this.#positions.set(
        key,
        new Map([...levels].map(([priority, lateMs]) => [priority, new ScanPosition(startedAt, lateMs)])),
      );
  }
}
