/**
 * Deletes ended instances once some processes have a retention of their own.
 *
 * The only index is by the time of the end, and most old rows in it may be kept for much longer. So there is one walk through
 * the index for each distinct retention, and each goes on where it stopped in the sweep before.
 *
 * P1 A walk deletes the rows that it passes whose retention is not longer than its own.
 * P2 It stays behind a row that it could not delete, and `LAG_MS` behind the clock, where commits may still add rows.
 */
import type { Settings } from '../../config/settings.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import {
  listEndedInstances,
  listOwnRetentions,
  purgeChosenInstances,
  type EndedInstance,
} from '../store/maintenance/purge.ts';
import type { Sweep, SweptRows } from './sweep.ts';

/** The saved position stays this far behind the clock, which is much longer than a turn's transaction lasts. */
const LAG_MS = 10 * 60_000;
/** One step of the walk reads this many rows. It is a guess at a few milliseconds of work. */
const WINDOW_ROWS = 2_000;

type Position = Pick<EndedInstance, 'endedAt' | 'id'>;

const START: Position = { endedAt: '-infinity', id: '00000000-0000-0000-0000-000000000000' };

export class ProcessRetention {
  readonly #runner: StatementRunner;
  readonly #settings: Pick<Settings, 'instance' | 'inbox'>;
  /** This maps each retention to the position that its walk has reached. */
  readonly #positions = new Map<number, Position>();
  /** This maps a deployment and process to the retention that its package gives it. */
  #own = new Map<string, number>();

  constructor(runner: StatementRunner, settings: Pick<Settings, 'instance' | 'inbox'>) {
    this.#runner = runner;
    this.#settings = settings;
  }

  /** Loads the processes' own retentions before a sweep, and returns false if there are none. */
  async load(): Promise<boolean> {
    const { maxRetentionMs } = this.#settings.instance;
    const rows = await listOwnRetentions(this.#runner);
    this.#own = new Map(rows.map((row) => [processText(row), Math.min(row.retentionMs, maxRetentionMs)]));
    return rows.length > 0;
  }

  /** Deletes at most `limit` instances in one transaction. */
  async purge(sweep: Sweep, limit: number, stopping: AbortSignal): Promise<void> {
    const { retentionMs: defaultMs } = this.#settings.instance;
    for (const retentionMs of new Set([defaultMs, ...this.#own.values()])) {
      let isClean = true;
      for (let after = this.#positions.get(retentionMs) ?? START; !stopping.aborted;) {
        const { endedAt, id } = after;
        const rows = await listEndedInstances(this.#runner, retentionMs, endedAt, id, WINDOW_ROWS);
        const due = rows.filter((row) => (this.#own.get(processText(row)) ?? defaultMs) <= retentionMs);
        const chosen = due.slice(0, limit);
        const last = due.length > limit ? chosen.at(-1) : rows.at(-1);
        if (last === undefined) break;
        const ownIds = chosen.filter((row) => this.#own.has(processText(row))).map((row) => row.id);
        const ids = chosen.map((row) => row.id);
        const count = ids.length === 0 ? 0 : await sweep.purge(this.#rowsOf(ids, ownIds));
        isClean &&= count === chosen.length;
        if (isClean && last.ageMs > LAG_MS) this.#positions.set(retentionMs, last);
        after = last;
        await sweep.pause();
      }
    }
  }

  /** The limit is above the number of ids, so their one batch counts as the last. */
  #rowsOf(ids: readonly string[], ownIds: readonly string[]): SweptRows {
    return {
      name: 'instances',
      limit: ids.length + 1,
      deleteRange: (runner, { offset, count }) =>
        purgeChosenInstances(
          runner,
          ids.slice(offset, offset + count),
          ownIds,
          this.#settings.inbox.retentionMs,
        ),
    };
  }
}

function processText({ deploymentId, processId }: Pick<EndedInstance, 'deploymentId' | 'processId'>): string {
  return `${deploymentId} ${processId}`;
}
