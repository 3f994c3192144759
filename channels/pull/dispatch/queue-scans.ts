/**
 * Runs the claims and polls of the dispatcher. While a held snapshot keeps many dead tasks, they start from a remembered position
 * in each priority of each queue, and in each fairness key (`engine/scheduler/scan-position.ts`).
 *
 * A task in front of its position, or with a priority that its queue has not had lately, waits for the next full pass.
 */
import { ScanPosition } from '../../../engine/scheduler/scan-position.ts';
import type { Connection } from '../../../engine/store/driver/database.ts';
import { maxLevels } from '../../../engine/store/tasks/claim.ts';
import {
  fetchAndLock,
  isFair,
  nextVisibleAt,
  readLevels,
  type FetchRequest,
  type FetchResult,
  type LevelLateness,
  type LevelStart,
  type LivePair,
  type QueuePair,
} from '../../../engine/store/tasks/fetch.ts';
import { KeyedClaims } from './keyed-claims.ts';

const keyOf = ({ deploymentId, channel }: LivePair): string => `${deploymentId} ${channel}`;

interface FullPass {
  /** The position stands at the start of the pass. */
  readonly position: ScanPosition;
  /** The default priority always has a level. */
  readonly levels: ReadonlyMap<number, LevelLateness>;
}

export class QueueScans {
  readonly #isClogged: () => boolean;
  /** The last full pass of each channel and deployment. */
  readonly #passes = new Map<string, FullPass>();
  readonly #keyed = new KeyedClaims();

  constructor(isClogged: () => boolean = () => false) {
    this.#isClogged = isClogged;
  }

  claim(connection: Connection, request: FetchRequest): Promise<FetchResult> {
    if (!this.#isActive())
      return isFair(request) ? this.#keyed.claim(connection, request) : fetchAndLock(connection, request);
    return this.#startsOf(connection, request.pairs, isFair(request)).then((starts) =>
      fetchAndLock(connection, request, starts),
    );
  }

  /** This works like `nextVisibleAt`. With positions, it looks only as far ahead as the next poll. */
  async poll(connection: Connection, pairs: readonly QueuePair[]): Promise<Map<string, number>> {
    return nextVisibleAt(
      connection,
      pairs,
      this.#isActive() ? await this.#startsOf(connection, pairs, false) : null,
    );
  }

  #isActive(): boolean {
    if (this.#isClogged()) return true;
    if (this.#passes.size > 0) this.#passes.clear();
    return false;
  }

  /** Returns null if a queue has more priorities than a claim visits one by one. */
  async #startsOf(
    connection: Connection,
    pairs: readonly LivePair[],
    isByKey: boolean,
  ): Promise<readonly LevelStart[] | null> {
    const expired = pairs.filter((pair) => (this.#passes.get(keyOf(pair))?.position.remainingMs ?? 0) <= 0);
    if (expired.length > 0) await this.#passFully(connection, expired);
    const starts: LevelStart[] = [];
    for (const pair of pairs) {
      const pass = this.#passes.get(keyOf(pair));
      if (pass === undefined || pass.levels.size >= maxLevels) return null;
      const passMs = pass.position.maxLateMs;
      for (const { lateMs, unkeyedLateMs, keys, ...level } of pass.levels.values())
        starts.push(
          isByKey
            ? { passMs, lateMs: unkeyedLateMs, keys, ...level }
            : { passMs, lateMs, keys: null, ...level },
        );
    }
    return starts;
  }

  async #passFully(connection: Connection, pairs: readonly LivePair[]): Promise<void> {
    const startedAt = performance.now();
    const found = new Map(pairs.map((pair) => [keyOf(pair), this.#emptyLevels(pair)]));
    for (const level of await readLevels(connection, pairs))
      found.get(keyOf(level))?.set(level.priority, level);
    const position = new ScanPosition(startedAt, 0);
    for (const [key, levels] of found) this.#passes.set(key, { position, levels });
  }

  /** A priority without a task now will likely have one again. If there are too many of those, they are learned anew. */
  #emptyLevels(pair: LivePair): Map<number, LevelLateness> {
    const { channel, deploymentId } = pair;
    const known = [...(this.#passes.get(keyOf(pair))?.levels.keys() ?? [])];
    const priorities = [0, ...(known.length < maxLevels ? known : [])];
    return new Map(
      priorities.map((priority) => [
        priority,
        { channel, deploymentId, priority, lateMs: 0, unkeyedLateMs: 0, keys: {} },
      ]),
    );
  }
}
