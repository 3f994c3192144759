/**
 * Deletes abandoned runs. The walk goes by their creation, so it also passes every old run that an incident or a job keeps.
 * If those are many, the following sweeps only go on where it ended, and it begins anew after a share of the retention.
 */
import { purgeIdleRuns } from '../store/runs/purge.ts';
import type { SweptRows } from './sweep.ts';

/** A run is deleted at most this share of its retention late, which is a day by default. */
const REST_SHARE = 1 / 30;

export class IdleRuns {
  #reached: string | null = null;
  /** The next walk from the start is due at this time of the monotonic clock. */
  #restsUntil = 0;

  /** Returns the purge for one sweep. @param limit the rows of a first batch. More kept runs than that count as many. */
  rows(retentionMs: number, limit: number): SweptRows {
    const start = performance.now() < this.#restsUntil ? this.#reached : null;
    let keptCount = 0;
    return {
      name: 'runRows',
      table: 'run (idle)',
      limit,
      deleteRange: async (runner, range, elapsedMs) => {
        const resumed = { ...range, from: range.from ?? start };
        const purged = await purgeIdleRuns(
          runner,
          retentionMs + elapsedMs,
          Math.max(limit, range.count),
          resumed,
        );
        this.#reached = purged.reached ?? this.#reached;
        keptCount += purged.kept;
        if (start === null && keptCount > limit)
          this.#restsUntil = performance.now() + retentionMs * REST_SHARE;
        return purged;
      },
    };
  }
}
