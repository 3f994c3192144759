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

/** Far longer than a turn's transaction lasts. */
const LAG_MS = 10 * 60_000;
/** Rows that one step reads. A guess: some milliseconds. */
const WINDOW_ROWS = 2_000;

type Position = Pick<EndedInstance, 'endedAt' | 'id'>;

const START: Position = { endedAt: '-infinity', id: '00000000-0000-0000-0000-000000000000' };

export class ProcessRetention {
  readonly #runner: StatementRunner;
  readonly #settings: Settings['instance'];
  /** By retention. */
  readonly #positions = new Map<number, Position>();
  /** By deployment and process. */
  #own = new Map<string, number>();

  constructor(runner: StatementRunner, settings: Settings['instance']) {
    this.#runner = runner;
    this.#settings = settings;
  }

  /** Call it before each sweep. False: no process has a retention of its own. */
  async load(): Promise<boolean> {
    const { maxRetentionMs } = this.#settings;
    const rows = await listOwnRetentions(this.#runner);
    this.#own = new Map(rows.map((row) => [processText(row), Math.min(row.retentionMs, maxRetentionMs)]));
    return rows.length > 0;
  }

  /** Yields after each step the number of instances that it deleted, at most `limit`. */
  async *steps(limit: number): AsyncGenerator<number> {
    const { retentionMs: defaultMs } = this.#settings;
    for (const retentionMs of new Set([defaultMs, ...this.#own.values()])) {
      let isClean = true;
      for (let after = this.#positions.get(retentionMs) ?? START; ;) {
        const { endedAt, id } = after;
        const rows = await listEndedInstances(this.#runner, retentionMs, endedAt, id, WINDOW_ROWS);
        const due = rows.filter((row) => (this.#own.get(processText(row)) ?? defaultMs) <= retentionMs);
        const chosen = due.slice(0, limit);
        const last = due.length > limit ? chosen.at(-1) : rows.at(-1);
        if (last === undefined) break;
        const ownIds = chosen.filter((row) => this.#own.has(processText(row))).map((row) => row.id);
        const ids = chosen.map((row) => row.id);
        const count = ids.length === 0 ? 0 : await purgeChosenInstances(this.#runner, ids, ownIds);
        isClean &&= count === chosen.length;
        if (isClean && last.ageMs > LAG_MS) this.#positions.set(retentionMs, last);
        after = last;
        yield count;
      }
    }
  }
}

function processText({ deploymentId, processId }: Pick<EndedInstance, 'deploymentId' | 'processId'>): string {
  return `${deploymentId} ${processId}`;
}
