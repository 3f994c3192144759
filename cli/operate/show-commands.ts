/** Defines the verb `show` of instances, tasks, dead letters and the hold, which prints one item in full, and `instance reveal`. */
import { Option, type Command } from 'commander';
import { toPlainJson } from '../../definitions/data/values/plain-json.ts';
import { Refusal, type EngineClient } from '../client/engine-client.ts';
import { rowsOf, stringField, type Row, shown } from '../client/row.ts';
import { taskState } from './columns.ts';
import {
  count,
  note,
  operateCommand,
  print,
  printJson,
  runAgainstEngine,
  runAndShow,
  terminalWidth,
  uuid,
  type OperateOptions,
} from './command.ts';
import { formatDeadLetter } from './views/dead-letter-view.ts';
import { formatEvent } from './views/event-view.ts';
import { formatHold, holdAdvice } from './views/hold-view.ts';
import {
  formatInstance,
  formatRevealed,
  hiddenAdvice,
  instanceAdvice,
  taskAdvice,
} from './views/instance-view.ts';
import { formatSteps, printedStep, readSteps } from './views/steps-view.ts';
import { formatTask } from './views/task-view.ts';
import { formatTimeline } from './views/timeline.ts';

interface InstanceOptions extends OperateOptions {
  readonly limit: number;
  readonly all?: true;
  readonly newest?: true;
  readonly follow?: true;
  readonly steps?: true;
}

/** A person reads about this many entries at once. A long loop writes far more. */
const DEFAULT_ENTRIES = 200;
/** `--steps` reads this many of the latest entries, which are some thousands of steps. The number is a guess at a few seconds. */
const MAX_ENTRIES_OF_STEPS = 20_000;
/** The history's route returns at most this many turns in one page. */
const PAGE_TURNS = '200';

export function instanceCommand(): Command {
  return operateCommand('instance show')
    .description('Show one instance: where it stands, what it waits for, why it failed, and its history.')
    .argument('<id>', 'the instance', uuid)
    .option('--limit <number>', 'show this many of the latest history entries', count, DEFAULT_ENTRIES)
    .addOption(new Option('--all', 'the whole history').conflicts('limit'))
    .option('--newest', 'the history begins with the latest entry')
    .option(
      '--steps',
      'one line for each step that the author wrote, instead of every entry; --limit counts these',
    )
    .addOption(
      new Option(
        '--follow',
        'print its events and published values instead of the history, until it ends; with --json, one on each line',
      ).conflicts(['newest', 'steps']),
    )
    .action((id: string, options: InstanceOptions) =>
      runAgainstEngine(options, async (client) => {
        const instance = await readInstance(client, id);
        const limit = options.all === true ? null : options.limit;
        if (options.follow === true)
          return follow(client, id, instance, { limit, isJson: options.json === true });
        const showPast = options.steps === true ? showSteps : showEntries;
        await showPast(client, id, instance, limit, options);
        if (instance !== null && options.json !== true) await noteMissingWorkers(client, instance);
      }),
    );
}

async function showEntries(
  client: EngineClient,
  id: string,
  instance: Row | null,
  limit: number | null,
  { newest, json }: InstanceOptions,
): Promise<void> {
  const history = await (newest === true ? readHistoryNewestFirst : readHistory)(client, id, limit);
  if (json === true) return printJson({ instance, history: { instanceId: id, ...history } });
  const { entries, earlierCount } = history;
  const table = entries.length === 0 ? null : formatTimeline(entries, terminalWidth());
  show(client, id, instance, { table, earlierCount, noun: 'entries' });
}

async function showSteps(
  client: EngineClient,
  id: string,
  instance: Row | null,
  limit: number | null,
  { newest, json }: InstanceOptions,
): Promise<void> {
  const history = await readHistoryNewestFirst(client, id, limit === null ? null : MAX_ENTRIES_OF_STEPS);
  const visits = await readSteps(client, instance, history.entries.toReversed());
  const latest = visits.slice(limit === null ? 0 : Math.max(0, visits.length - limit));
  const steps = (newest === true ? latest.toReversed() : latest).map((visit) =>
    printedStep(visit, client.nowMs),
  );
  const earlierCount = history.earlierCount === 0 ? visits.length - latest.length : null;
  if (json === true) return printJson({ instance, steps, earlierCount });
  const table = steps.length === 0 ? null : formatSteps(steps, terminalWidth());
  show(client, id, instance, { table, earlierCount, noun: 'steps' });
  if (history.entries.some(({ event }) => event === 'decided'))
    note(`\nTo see which rules matched: sutra instance explain ${id}`);
}

interface Past extends Pick<HistoryShown, 'earlierCount'> {
  readonly table: string | null;
  readonly noun: 'entries' | 'steps';
}

function show(
  client: EngineClient,
  id: string,
  instance: Row | null,
  { table, earlierCount, noun }: Past,
): void {
  print(instance === null ? `instance  ${id}` : formatInstance(instance, client.nowMs, terminalWidth()));
  if (instance === null) note('\nIts retention has passed; of its history this is kept:');
  if (earlierCount === null || earlierCount > 0) {
    const count = earlierCount === null ? '' : `${String(earlierCount)} `;
    note(`\n${count}earlier ${noun} of the history are not shown: --limit, --all`);
  }
  if (table !== null) print(`\n${table}`);
  for (const line of instance === null ? [] : hiddenAdvice(instance)) note(line);
  if (instance !== null) noteAdvice(instanceAdvice(instance));
}

function noteAdvice(commands: readonly string[]): void {
  if (commands.length > 0) note(`\nOnce the cause is gone:\n  ${commands.join('\n  ')}`);
}

async function noteMissingWorkers(client: EngineClient, instance: Row): Promise<void> {
  const ready = rowsOf(instance, 'openTasks').filter((task) => taskState(task) === 'open');
  if (ready.length === 0) return;
  const backlog = await client.get('/sutra/backlog', { tenant: shown(instance, 'tenant') });
  for (const queue of rowsOf(backlog, 'queues').filter(({ unserved }) => unserved !== null)) {
    const task = ready.find(
      ({ module, channel }) => module === queue['module'] && channel === queue['channel'],
    );
    if (task !== undefined)
      note(
        `\nThe task at ${shown(task, 'elementId')} has no worker. Start one for the channel ${shown(task, 'channel')}, or see: sutra worker list`,
      );
  }
}

/** Here `limit` counts the turns with which the stream begins. */
async function follow(
  client: EngineClient,
  id: string,
  instance: Row | null,
  { limit, isJson }: { readonly limit: number | null; readonly isJson: boolean },
): Promise<void> {
  if (!isJson && instance !== null) print(`${formatInstance(instance, client.nowMs, terminalWidth())}\n`);
  for await (const event of client.follow(`/sutra/events/${id}${limit === null ? '' : `?turns=${limit}`}`))
    print(isJson ? toPlainJson(event) : formatEvent(event));
}

/** Returns null if the instance is deleted but its history is kept. @throws Refusal when there is neither */
async function readInstance(client: EngineClient, id: string): Promise<Row | null> {
  try {
    return await client.get(`/sutra/instances/${id}`);
  } catch (error) {
    if (!(error instanceof Refusal) || error.code !== 'SUTRA.INSTANCE.NOT_FOUND') throw error;
    await client.get(`/sutra/instances/${id}/history`, { limit: '1' });
    return null;
  }
}

interface HistoryShown {
  readonly entries: readonly Row[];
  /** This counts the earlier entries that are not shown. It is null if there are some, but their number is unknown. */
  readonly earlierCount: number | null;
}

/** Reads the latest entries of the history, newest first. */
async function readHistoryNewestFirst(
  client: EngineClient,
  id: string,
  limit: number | null,
): Promise<HistoryShown> {
  const entries: Row[] = [];
  let cursor: string | undefined;
  do {
    const query = { limit: PAGE_TURNS, order: 'newest', cursor };
    const page = await client.get(`/sutra/instances/${id}/history`, query);
    entries.push(...rowsOf(page, 'entries'));
    cursor = stringField(page, 'nextCursor') ?? undefined;
  } while (cursor !== undefined && (limit === null || entries.length < limit));
  const shown = limit === null ? entries : entries.slice(0, limit);
  return { entries: shown, earlierCount: cursor === undefined ? entries.length - shown.length : null };
}

/** Reads the latest entries, oldest first. It pages through the whole history, and keeps only the entries to show. */
async function readHistory(client: EngineClient, id: string, limit: number | null): Promise<HistoryShown> {
  const entries: Row[] = [];
  let earlierCount = 0;
  let cursor: string | undefined;
  do {
    const page = await client.get(`/sutra/instances/${id}/history`, { limit: PAGE_TURNS, cursor });
    entries.push(...rowsOf(page, 'entries'));
    if (limit !== null) earlierCount += entries.splice(0, Math.max(0, entries.length - limit)).length;
    cursor = stringField(page, 'nextCursor') ?? undefined;
  } while (cursor !== undefined);
  return { entries, earlierCount };
}

interface RevealOptions extends OperateOptions {
  readonly reason: string;
  readonly partsAfter?: number;
}

export function revealCommand(): Command {
  return operateCommand('instance reveal')
    .description('Show the hidden variables and errors of an instance. It needs the role revealer.')
    .argument('<id>', 'the instance', uuid)
    .requiredOption('--reason <text>', 'why you need them; the audit log keeps it permanently')
    .option('--parts-after <number>', 'the runs of parallel loops after this one', count)
    .action((id: string, options: RevealOptions) => {
      const { reason, partsAfter } = options;
      return runAndShow(
        options,
        (client) => client.post(`/sutra/instances/${id}/reveal`, { reason, partsAfter }),
        formatRevealed,
      );
    });
}

export function taskCommand(): Command {
  return operateCommand('task show')
    .description('Show one task with its input and its last error.')
    .argument('<id>', 'the task', uuid)
    .action((id: string, options: OperateOptions) =>
      runAgainstEngine(options, async (client) => {
        const task = await client.get(`/sutra/external-tasks/${id}`);
        if (options.json === true) {
          printJson(task);
          return;
        }
        print(formatTask(task, client.nowMs, terminalWidth()));
        if (stringField(task, 'state') === 'failed') noteAdvice(taskAdvice(task));
      }),
    );
}

export function holdCommand(): Command {
  return operateCommand('hold show')
    .description('Show what a held engine has overdue, and the waiting work that it could do twice.')
    .action((options: OperateOptions) =>
      runAgainstEngine(options, async (client) => {
        const hold = await client.get('/sutra/hold');
        if (options.json === true) {
          printJson(hold);
          return;
        }
        print(formatHold(hold, client.nowMs, terminalWidth()));
        for (const line of holdAdvice(hold)) note(line);
      }),
    );
}

export function deadLetterCommand(): Command {
  return operateCommand('dead-letter show')
    .description('Show one dead letter with its headers, its body, and why it was refused.')
    .argument('<id>', 'the dead letter', uuid)
    .action((id: string, options: OperateOptions) =>
      runAgainstEngine(options, async (client) => {
        const letter = await client.get(`/admin/dead-letters/${id}`);
        if (options.json === true) {
          printJson(letter);
          return;
        }
        print(formatDeadLetter(letter, client.nowMs, terminalWidth()));
        noteAdvice([`sutra dead-letter retry ${id}`]);
      }),
    );
}
