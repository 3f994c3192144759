/**
 * Deletes ended instances once some processes have a retention of their own.
 *
 * The only index is by the time of the end, and most old rows in it may be kept for much longer. So there is one walk through
 * the index for each distinct retention, and each goes on where it stopped in the sweep before.
 *
 * P0 An instance has the longer of two retentions: that of its version, and that of the version that was last active.
 * P1 A walk deletes the rows that it passes whose retention is not longer than its own.
 * P2 It stays behind a row that it could not delete, and `LAG_MS` behind the clock, where commits may still add rows.
 */
import { SPAN_MAX_MS } from '../../config/rows/row.ts';
import type { Settings } from '../../config/settings.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import { listEndedInstances, purgeChosenInstances, type EndedInstance } from '../store/maintenance/purge.ts';
import { keptMsOf, listStatedRetentions } from '../store/maintenance/retentions.ts';
import type { Sweep, SweptRows } from './sweep.ts';

/** The saved position stays this far behind the clock, which is much longer than a turn's transaction lasts. */
const LAG_MS = 10 * 60_000;
/** One step of the walk reads this many rows. It is a guess at 20 ms of work. */
const WINDOW_ROWS = 10_000;

export class ProcessRetention {
  readonly #runner: StatementRunner;
  readonly #settings: Pick<Settings, 'instance' | 'inbox'>;
  /** This maps each retention to the time of the last end that its walk has passed. */
  readonly #positions = new Map<number, string>();
  /** This maps a deployment and process to its retention, if a package states one. Infinity is for ever. */
  #own = new Map<string, number>();
  /** Both versions state the retention of these, so `sutra.history.retention` has no part in it. */
  #withHistory = new Set<string>();

  constructor(runner: StatementRunner, settings: Pick<Settings, 'instance' | 'inbox'>) {
    this.#runner = runner;
    this.#settings = settings;
  }

  /** Loads the processes' own retentions before a sweep, and returns false if there are none. */
  async load(): Promise<boolean> {
    const rows = await listStatedRetentions(this.#runner);
    const own = new Map(rows.map((row) => [processText(row), keptMsOf(row, this.#settings.instance)]));
    const defaultMs = this.#settings.instance.retentionMs ?? Infinity;
    const isShorter = (text: string): boolean =>
      (own.get(text) ?? defaultMs) < (this.#own.get(text) ?? defaultMs);
    // The walks have passed rows that are due now.
    if ([...own.keys(), ...this.#own.keys()].some(isShorter)) this.#positions.clear();
    this.#own = own;
    this.#withHistory = new Set(
      rows.filter((row) => row.ownMs !== null && row.latestMs !== null).map(processText),
    );
    return rows.length > 0;
  }

  /** The first transaction deletes at most `limit` instances. */
  async purge(sweep: Sweep, limit: number, stopping: AbortSignal): Promise<void> {
    const defaultMs = this.#settings.instance.retentionMs ?? Infinity;
    const beganAt = performance.now();
    // No instance is older than the longest setting, and PostgreSQL cannot go back by every span.
    const retentions = [defaultMs, ...this.#own.values()].filter((each) => each <= SPAN_MAX_MS);
    for (const retentionMs of new Set(retentions)) {
      let isClean = true;
      for (let after = this.#positions.get(retentionMs) ?? '-infinity'; !stopping.aborted;) {
        const ageMs = retentionMs + performance.now() - beganAt;
        const rows = await listEndedInstances(this.#runner, ageMs, after, WINDOW_ROWS);
        const last = rows.at(-1);
        if (last === undefined) break;
        const due = rows.filter((row) => (this.#own.get(processText(row)) ?? defaultMs) <= retentionMs);
        const count = due.length === 0 ? 0 : await sweep.purge(this.#rowsOf(due, limit));
        isClean &&= count === due.length;
        if (isClean && last.ageMs > LAG_MS) this.#positions.set(retentionMs, last.endedAt);
        after = last.endedAt;
        await sweep.pause();
      }
    }
    await sweep.noteProgress('instance', stopping.aborted || sweep.hasFailed('instances') ? null : beganAt);
  }

  /** A range is a slice of `due`. That list never shrinks, so all rows of a slice count as kept. */
  #rowsOf(due: readonly EndedInstance[], limit: number): SweptRows {
    return {
      name: 'instances',
      limit,
      deleteRange: async (runner, { offset, count }) => {
        const chosen = due.slice(offset, offset + count);
        const { deleted } = await purgeChosenInstances(
          runner,
          chosen.map((row) => row.id),
          chosen.filter((row) => this.#withHistory.has(processText(row))).map((row) => row.id),
          this.#settings.inbox.retentionMs,
        );
        const hasMore = offset + count < due.length;
        return { deleted, kept: chosen.length, hasMore, reached: null, behindMs: null };
      },
    };
  }
}

function processText({ deploymentId, processId }: Pick<EndedInstance, 'deploymentId' | 'processId'>): string {
  return `${deploymentId} ${processId}`;
}
