/** `sutra export`: writes a JSON line for each ended instance. */
import type { Command } from 'commander';
import * as lists from '../../base/operate/list-filters.ts';
import type { EngineClient, Query } from '../client/engine-client.ts';
import { withEngineOptions, type EngineOptions } from '../client/engine-options.ts';
import { rowsOf, shown, stringField } from '../client/row.ts';
import { bareCommand, note, runAgainstEngine } from '../operate/command.ts';
import { addFilters, filtersOf, queryOf } from '../operate/filters.ts';
import { onOneLine } from '../operate/table.ts';
import { openDestination, type Destination } from './destination.ts';
import { ExportLines } from './export-lines.ts';

/** A terminal's line of progress is rewritten this often. A log gets a new line less often. */
const TERMINAL_PROGRESS_MS = 200;
const LOG_PROGRESS_MS = 5_000;

type ExportOptions = EngineOptions & {
  readonly cursor?: string;
  readonly output?: string;
  readonly acceptLoss?: true;
};

const filters = filtersOf(lists.exported);

export function exportCommand(): Command {
  const command = withEngineOptions(bareCommand('export'))
    .description('Write a JSON line for each ended instance, with its variables, user tasks and history.')
    .option('--cursor <file>', 'go on where the last run with this file stopped')
    .option('--output <file>', 'append to this file, so that not even a kill repeats a line; needs --cursor')
    .option('--accept-loss', 'go on although retention has deleted instances that were not yet exported');
  return addFilters(command, filters).action((options: ExportOptions) => {
    if (options.output !== undefined && options.cursor === undefined)
      command.error("error: option '--output <file>' needs --cursor. Without one, redirect standard output.");
    const query = { ...queryOf(filters, { ...options }), acceptLoss: options.acceptLoss && 'true' };
    return runAgainstEngine(options, async (client) => {
      const destination = await openDestination(options.cursor ?? null, options.output ?? null);
      try {
        await writePages(client, query, destination);
      } finally {
        await destination.close();
      }
    });
  });
}

async function writePages(client: EngineClient, query: Query, destination: Destination): Promise<void> {
  const lines = new ExportLines();
  const progress = new Progress();
  const warned = new Set<string>();
  let cursor = destination.cursor;
  try {
    do {
      const page = await client.get('/sutra/export', { ...query, cursor: cursor ?? undefined });
      // The warning comes first, because the saved cursor no longer tells of the loss.
      for (const loss of rowsOf(page, 'lost')) {
        const name = onOneLine(
          ['tenant', 'module', 'processId'].map((field) => shown(loss, field)).join('/'),
        );
        if (warned.has(name)) continue;
        warned.add(name);
        progress.clear();
        note(`warning: retention has deleted instances of ${name}, up to ${shown(loss, 'lastEndedAt')}`);
      }
      await destination.append(lines.of(page), shown(page, 'cursor'));
      progress.add(rowsOf(page, 'instances').map((instance) => shown(instance, 'endedAt')));
      cursor = stringField(page, 'nextCursor');
    } while (cursor !== null);
  } finally {
    progress.clear();
    note(progress.text);
  }
}

class Progress {
  readonly #isTerminal = process.stderr.isTTY;
  #count = 0;
  #lastEndedAt: string | null = null;
  #shownAt = performance.now();

  get text(): string {
    const exported = `${this.#count} ${this.#count === 1 ? 'instance' : 'instances'} exported`;
    return this.#lastEndedAt === null ? exported : `${exported}, up to ${this.#lastEndedAt}`;
  }

  add(endTimes: readonly string[]): void {
    this.#count += endTimes.length;
    this.#lastEndedAt = endTimes.at(-1) ?? this.#lastEndedAt;
    if (performance.now() - this.#shownAt < (this.#isTerminal ? TERMINAL_PROGRESS_MS : LOG_PROGRESS_MS))
      return;
    this.#shownAt = performance.now();
    this.clear();
    process.stderr.write(this.#isTerminal ? this.text : `${this.text}\n`);
  }

  clear(): void {
    if (this.#isTerminal) process.stderr.write('\r\x1b[K');
  }
}
