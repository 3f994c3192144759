/**
 * Runs a command that changes instances, tasks or other items.
 *
 * Without an id or a filter nothing is changed, unless the user gives --all. A dry run changes nothing.
 * An item that matches a filter is changed once, even if it matches again right afterwards, because pages are read in the order
 * of ids. Completed changes are reported even if the rest fails.
 * Instances that match a filter are changed by an operation in the engine, which the command only follows.
 */
import { EngineError } from '../../base/engine-error.ts';
import type { EngineClient, Query } from '../client/engine-client.ts';
import { numberOf, shown, type Row } from '../client/row.ts';
import {
  changeEach,
  changeSummary,
  inWords,
  isDone,
  resultLine,
  resultsJson,
  warningLines,
  type ChangeResult,
} from './changes.ts';
import type { Columns } from './columns.ts';
import {
  EXIT_REFUSED,
  note,
  print,
  printJson,
  runAgainstEngine,
  terminalWidth,
  type OperateOptions,
} from './command.ts';
import { hasFilter, queryOf, type Filter } from './filters.ts';
import { followOwn, OPERATIONS, resultsOf, stopNotice, warnWhenFailing } from './operations/follow.ts';
import { noteFilterWarnings, readPages, type ListRoute } from './pages.ts';
import { formatTable } from './table.ts';
import { noteLines } from './views/migrate-view.ts';

export interface ChangeOptions extends OperateOptions, Readonly<Record<string, unknown>> {
  readonly all?: true;
  readonly limit?: number;
  readonly concurrency?: number;
  readonly dryRun?: true;
  readonly detach?: true;
  readonly stopWhenFailing?: true;
  readonly reason?: string;
  readonly retries?: number;
}

export interface ChangeCommand {
  readonly name: string;
  readonly description: string;
  readonly noun: 'instance' | 'task' | 'run' | 'delivery' | 'dead letter' | 'message' | 'release' | 'worker';
  /** This field of the engine's responses has the item's id. */
  readonly idField: 'instanceId' | 'taskId' | 'deliveryId' | 'deadLetterId' | 'messageId' | 'id';
  readonly send: Send;
  readonly found?: Selection;
  /** Returns the action and fields of the operation, if the command's filtered changes run in the engine. */
  readonly operation?: (options: ChangeOptions) => Row | null;
  /** Tells the user about items that match the filters, and that the command has left out. */
  readonly noteLeft?: (client: EngineClient, options: ChangeOptions) => Promise<void>;
  /** With a preview, a dry run asks the engine what would happen to each item. Without one, it only lists the items. */
  readonly preview?: Preview;
  /** This preview is for items that are named by their ids. A dry run with a filter lists the items, and adds its warnings. */
  readonly previewOfNamed?: Preview;
  /** Completes the options with facts from the engine, before anything is changed. */
  readonly prepare?: (
    client: EngineClient,
    ids: readonly string[],
    options: ChangeOptions,
  ) => Promise<ChangeOptions>;
  /** Returns a line that explains the results, or null. */
  readonly noteOf?: (options: ChangeOptions, results: readonly ChangeResult[]) => string | null;
  /** This has the meaning of `ChangeResult.done`. */
  readonly done?: string;
}

type Send = (client: EngineClient, id: string, options: ChangeOptions) => Promise<Row>;

interface Preview {
  readonly send: Send;
  readonly format: (results: readonly ChangeResult[], width: number | null) => string;
  /** The verb names what would be done. */
  readonly verb: string;
}

/** This describes how a command selects the items to change from one of the engine's lists. */
export interface Selection {
  readonly route: ListRoute;
  /** This query is sent beside the filters. If there are several, their lists are read one after the other. */
  readonly state: Query | ((options: ChangeOptions) => readonly Query[]);
  /** Returns further filters that follow from the command's own options. */
  readonly fixed?: (options: ChangeOptions) => Query;
  /** Returns false for a listed row that must not be changed. By default all rows are changed. */
  readonly isMeant?: (row: Row, options: ChangeOptions) => boolean;
  readonly filters: readonly Filter[];
  readonly columns: Columns;
}

/** This many parallel requests hide the network's latency, and leave the engine time for its own work. It is a guess. */
export const DEFAULT_CONCURRENCY = 8;
/** Changes the named or filtered items. It calls `refuse` with a message if the command line is wrong. */
export async function runChange(
  command: ChangeCommand,
  ids: readonly string[],
  options: ChangeOptions,
  refuse: (message: string) => never,
): Promise<void> {
  const preview = ids.length > 0 ? command.previewOfNamed : undefined;
  const change = preview === undefined ? command : { ...command, preview };
  const { found } = change;
  const isFiltered = found !== undefined && (options.all === true || hasFilter(found.filters, options));
  const saysWhich = options.dryRun === true && change.preview === undefined;
  if (ids.length > 0 && (isFiltered || options.limit !== undefined || saysWhich)) {
    refuse('give ids, or filters with --limit and --dry-run; not both');
  }
  if ((options.detach ?? options.stopWhenFailing) === true && (ids.length > 0 || options.dryRun === true)) {
    refuse('--detach and --stop-when-failing go with filters, and not with --dry-run');
  }
  if (ids.length === 0 && !isFiltered) {
    refuse('nothing is named: give ids, or a filter, or --all');
  }
  await runAgainstEngine(options, async (client) => {
    const prepared = (await change.prepare?.(client, ids, options)) ?? options;
    if (found === undefined || ids.length > 0) {
      await changeNamed(change, client, ids, prepared);
      return;
    }
    const operation = change.operation?.(prepared) ?? null;
    if (saysWhich) await sayWhich(change, found, client, prepared);
    else if (operation === null || prepared.dryRun === true)
      await changeFound(change, found, client, prepared);
    else await changeInEngine(change, client, { ...operation, filter: filterOf(found, prepared) }, prepared);
    await change.noteLeft?.(client, prepared);
  });
}

async function changeNamed(
  change: ChangeCommand,
  client: EngineClient,
  ids: readonly string[],
  options: ChangeOptions,
): Promise<void> {
  const positions = new Map(ids.map((id, index) => [id, index]));
  const positionOf = ({ id }: ChangeResult): number => positions.get(id) ?? 0;
  await withReport(change, options, (results) =>
    changeEach(
      ids,
      options.concurrency ?? DEFAULT_CONCURRENCY,
      (id) => sendOf(change, options)(client, id, options),
      (result) => {
        results.push(named(change, result));
        // Results are reported in the order of the ids, and not in the order of the responses.
        if (results.length === ids.length)
          results.sort((left, right) => positionOf(left) - positionOf(right));
      },
    ),
  );
}

function sendOf({ send, preview }: ChangeCommand, { dryRun }: ChangeOptions): Send {
  return dryRun === true && preview !== undefined ? preview.send : send;
}

function named({ done }: ChangeCommand, result: ChangeResult): ChangeResult {
  return done === undefined ? result : { ...result, done };
}

function statesOf({ state }: Selection, options: ChangeOptions): readonly Query[] {
  return typeof state === 'function' ? state(options) : [state];
}

/** Builds an operation's filter. Several states mean "not ended", and are left out because `onlyApplicable` selects those. */
function filterOf(found: Selection, options: ChangeOptions): Query {
  const [state, ...others] = statesOf(found, options);
  return {
    ...queryOf(found.filters, options),
    ...found.fixed?.(options),
    ...(others.length === 0 ? state : {}),
  };
}

async function changeInEngine(
  change: ChangeCommand,
  client: EngineClient,
  request: Row & { readonly filter: Query },
  options: ChangeOptions,
): Promise<void> {
  const { limit, concurrency, reason, stopWhenFailing = false } = options;
  const body = { ...request, limit, concurrency, reason, onlyApplicable: true, stopWhenFailing };
  const begun = noteFilterWarnings(client, request.filter, await client.post(OPERATIONS, body));
  if (options.detach === true) {
    if (options.json === true) printJson(begun);
    else print(shown(begun, 'id'));
    return;
  }
  // Scripts that ask for JSON expect nothing on standard error.
  const isQuiet = stopWhenFailing || options.json === true;
  const operation = await followOwn(client, begun, isQuiet ? undefined : warnWhenFailing());
  await withReport(change, { ...options, onlyNotDone: true }, async (results) => {
    for await (const result of resultsOf(client, operation)) results.push(named(change, result));
  });
  const notice = stopNotice(operation);
  if (notice === null) return;
  note(notice);
  process.exitCode = EXIT_REFUSED;
}

async function changeFound(
  change: ChangeCommand,
  found: Selection,
  client: EngineClient,
  options: ChangeOptions,
): Promise<void> {
  await withReport(change, { ...options, onlyNotDone: true }, async (results) => {
    for await (const rows of wantedRows(found, client, options)) {
      await changeEach(
        rows.map((row) => shown(row, 'id')),
        options.concurrency ?? DEFAULT_CONCURRENCY,
        (id) => sendOf(change, options)(client, id, options),
        (result) => results.push(named(change, result)),
      );
      if (process.stderr.isTTY && rows.length > 0) note(changeSummary(results, change.noun));
    }
  });
}

/** Runs the changes and prints their results. `onlyNotDone` leaves out the successful ones, which may be thousands. */
async function withReport(
  change: ChangeCommand,
  options: ChangeOptions & { readonly onlyNotDone?: true },
  run: (results: ChangeResult[]) => Promise<void>,
): Promise<void> {
  const results: ChangeResult[] = [];
  let isWhole = false;
  try {
    await run(results);
    isWhole = true;
  } finally {
    if (isWhole || results.length > 0) report(change, results, options);
    for (const line of warningLines(results, change.noun)) note(line);
    if (options.json !== true) for (const line of noteLines(results)) note(line);
  }
}

function report(
  change: ChangeCommand,
  results: readonly ChangeResult[],
  options: ChangeOptions & { readonly onlyNotDone?: true },
): void {
  const notDone = results.filter((result) => !isDone(result));
  if (notDone.length > 0) process.exitCode = EXIT_REFUSED;
  if (options.json === true) {
    printJson({ ...resultsJson(results, change.idField), isDryRun: options.dryRun === true });
    return;
  }
  if (options.dryRun === true && change.preview !== undefined) {
    reportPreview(change, change.preview, results);
    return;
  }
  for (const result of results.filter(isDone)) {
    if (options.onlyNotDone !== true) print(resultLine(result));
    else if ((numberOf(result.answer ?? {}, 'leftCount') ?? 0) > 0) note(resultLine(result));
  }
  notDone.forEach((result) => {
    note(resultLine(result));
  });
  if (results.length !== 1 || options.onlyNotDone === true) print(changeSummary(results, change.noun));
  const explanation = change.noteOf?.(options, results) ?? null;
  if (explanation !== null) note(explanation);
}

function reportPreview({ noun }: ChangeCommand, preview: Preview, results: readonly ChangeResult[]): void {
  if (results.length > 0) print(preview.format(results, terminalWidth()));
  const done = String(
    results.filter((result) => isDone(result) && result.answer?.['duplicate'] !== true).length,
  );
  note(
    `a dry run: nothing was changed; ${done} of ${inWords(results.length, noun)} would be ${preview.verb}`,
  );
}

async function sayWhich(
  change: ChangeCommand,
  found: Selection,
  client: EngineClient,
  options: ChangeOptions,
): Promise<void> {
  const rows: Row[] = [];
  for await (const page of wantedRows(found, client, options)) rows.push(...page);
  const ids = rows.map((row) => shown(row, 'id'));
  if (options.json === true) {
    printJson({ isDryRun: true, [found.route.field]: rows });
  } else {
    if (rows.length > 0) print(formatTable(rows, found.columns(client.nowMs), terminalWidth()));
    note(`a dry run: nothing was changed; without it ${inWords(rows.length, change.noun)} would be`);
  }
  await notePreviewWarnings(change, client, ids, options);
}

/** Leaves the exit code alone, because a caller who may only read can list the items too. */
async function notePreviewWarnings(
  change: ChangeCommand,
  client: EngineClient,
  ids: readonly string[],
  options: ChangeOptions,
): Promise<void> {
  const preview = change.previewOfNamed;
  if (preview === undefined) return;
  const results: ChangeResult[] = [];
  try {
    const concurrency = options.concurrency ?? DEFAULT_CONCURRENCY;
    await changeEach(
      ids,
      concurrency,
      (id) => preview.send(client, id, options),
      (result) => results.push(result),
    );
  } catch (error) {
    if (!(error instanceof EngineError)) throw error;
    note(`warning: not every ${change.noun} was checked: ${error.message} [${error.code}]`);
  }
  for (const result of results) if (result.error !== null) note(resultLine(result));
  for (const line of warningLines(results, change.noun)) note(line);
}

/** Yields the rows that the filter finds, a page at a time, up to the limit. */
async function* wantedRows(
  found: Selection,
  client: EngineClient,
  options: ChangeOptions,
): AsyncGenerator<readonly Row[]> {
  let left = options.limit ?? Number.POSITIVE_INFINITY;
  const states = statesOf(found, options);
  // An item whose state changes meanwhile can appear in two of the lists.
  const seen = new Set<string>();
  for (const state of states) {
    const query = { ...queryOf(found.filters, options), ...found.fixed?.(options), ...state };
    for await (const page of readPages(client, found.route, query)) {
      const meant = page.filter(
        (row) => found.isMeant?.(row, options) !== false && !seen.has(shown(row, 'id')),
      );
      const rows = meant.slice(0, left);
      if (states.length > 1) rows.forEach((row) => seen.add(shown(row, 'id')));
      left -= rows.length;
      yield rows;
      if (left <= 0) return;
    }
  }
}
