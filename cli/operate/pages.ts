/** Reads the engine's lists a page at a time. */
import { getOrAdd } from '../../base/get-or-add.ts';
import { isStepPath } from '../../base/operate/step-names.ts';
import { olderEngine, type EngineClient, type Query } from '../client/engine-client.ts';
import { numberOf, rowOf, rowsOf, stringField, type Row } from '../client/row.ts';
import { note } from './command.ts';
import { onOneLine } from './table.ts';

/** This names the path of a list, and the field of its response that has the rows. */
export interface ListRoute {
  readonly path: string;
  readonly field: string;
  /** The list's table can be large, so its pages may end early. */
  readonly isLarge?: true;
}

export const instanceList: ListRoute = { path: '/sutra/instances', field: 'instances', isLarge: true };
export const taskList: ListRoute = { path: '/sutra/external-tasks', field: 'tasks', isLarge: true };
export const userTaskList: ListRoute = { path: '/sutra/user-tasks', field: 'userTasks', isLarge: true };
export const runList: ListRoute = { path: '/sutra/runs', field: 'runs', isLarge: true };
export const incidentList: ListRoute = { path: '/sutra/incidents', field: 'incidents', isLarge: true };
export const incidentSummary: ListRoute = { path: '/sutra/incidents/summary', field: 'groups' };
export const deliveryList: ListRoute = { path: '/sutra/deliveries', field: 'deliveries', isLarge: true };
export const releaseList: ListRoute = { path: '/sutra/releases', field: 'releases' };
export const workerList: ListRoute = { path: '/sutra/workers', field: 'workers' };

export const deadLetterList: ListRoute = { path: '/admin/dead-letters', field: 'deadLetters', isLarge: true };
export const messageList: ListRoute = { path: '/admin/buffered-messages', field: 'messages', isLarge: true };
export const principalList: ListRoute = { path: '/admin/principals', field: 'principals' };
export const auditList: ListRoute = { path: '/admin/audit', field: 'entries', isLarge: true };

export interface ListPage {
  readonly rows: readonly Row[];
  /** The cursor is null on the last page. */
  readonly nextCursor: string | null;
  /** A search by value reports here how much it has covered. */
  readonly search?: Row;
  readonly warnings?: readonly string[];
}

/** The API returns at most this many rows in one page. */
const MAX_PAGE_ROWS = 200;

export async function readPage(
  client: EngineClient,
  route: ListRoute,
  query: Query,
  wanted = MAX_PAGE_ROWS,
): Promise<ListPage> {
  const limit = String(Math.min(wanted, MAX_PAGE_ROWS));
  const page = await client.get(route.path, { ...query, limit, ...(route.isLarge && { partial: 'true' }) });
  // A large list warns only of its filters. The warnings of the timer starts are a part of their output.
  const answer = route.isLarge === true ? noteFilterWarnings(client, query, page) : page;
  const search = rowOf(answer, 'search');
  const { warnings } = answer;
  return {
    rows: rowsOf(answer, route.field),
    nextCursor: stringField(answer, 'nextCursor'),
    ...(search && { search }),
    ...(Array.isArray(warnings) && { warnings: warnings.map(String) }),
  };
}

const notedWarnings = new WeakMap<EngineClient, Set<string>>();

/** Writes each warning to standard error, once for a command. It returns the rest of the answer, so `--json` prints none. */
export function noteFilterWarnings(client: EngineClient, filter: Row, { warnings, ...answer }: Row): Row {
  // The answer to a path has `warnings` even if there are none. An engine that takes the path for an id selects nothing.
  const hasPath = ['elementId', 'failureElement'].some((name) => isStepPath(stringField(filter, name)));
  if (hasPath && warnings === undefined) throw olderEngine('the engine does not know the paths of steps');
  const noted = getOrAdd(notedWarnings, client, () => new Set<string>());
  for (const warning of Array.isArray(warnings) ? warnings.map(String) : []) {
    if (!noted.has(warning)) note(`warning: ${onOneLine(warning)}`);
    noted.add(warning);
  }
  return answer;
}

/** Yields every page of a list. The next page is requested only when the caller has handled the previous one. */
export async function* readPages(
  client: EngineClient,
  route: ListRoute,
  query: Query,
): AsyncGenerator<readonly Row[]> {
  let cursor: string | undefined;
  do {
    const page = await readPage(client, route, { ...query, cursor });
    yield page.rows;
    cursor = page.nextCursor ?? undefined;
  } while (cursor !== undefined);
}

/** A search for a limited number of rows asks for no further page after this time, and sooner once it has something to show. */
const MAX_SEARCH_MS = 10_000;
const MAX_SEARCH_AFTER_HIT_MS = 1_000;

/** Reads up to `limit` rows, starting at the query's cursor. A limit of null reads all rows. */
export async function readRows(
  client: EngineClient,
  route: ListRoute,
  query: Query,
  limit: number | null,
): Promise<ListPage> {
  const rows: Row[] = [];
  const startedAt = performance.now();
  let cursor = query['cursor'];
  let scannedCount = 0;
  for (;;) {
    const wanted = limit === null ? undefined : limit - rows.length;
    const page = await readPage(client, route, { ...query, cursor }, wanted);
    rows.push(...page.rows);
    const { search } = page;
    scannedCount += numberOf(search ?? {}, 'scannedCount') ?? 0;
    const maxMs = rows.length === 0 ? MAX_SEARCH_MS : MAX_SEARCH_AFTER_HIT_MS;
    const isLate = search !== undefined && performance.now() - startedAt > maxMs;
    if (page.nextCursor === null || (limit !== null && (rows.length >= limit || isLate))) {
      return { ...page, rows, ...(search && { search: { ...search, scannedCount } }) };
    }
    cursor = page.nextCursor;
  }
}
