/**
 * Finds the rows of a list whose instance holds a value, or one within a range. See docs/reference/operate.md.
 *
 * F1 A match is decided on the instance as operators are shown it, so a hidden value never matches. The index only names
 *    candidates, and nothing in the answer counts them.
 * F2 A search has two stages. The first reads the instances that an index finds. The second scans those that no index covers,
 *    and leaves out the first stage's. The cursor names the stage, and is null only when both are done. A search that has begun
 *    without an index keeps scanning all instances, even if an index becomes usable.
 * F3 One request works for a bounded time, and holds one chunk of instances in memory.
 */
import { numberLiteral, readNumberLiteral } from '../../../definitions/data/values/number-literal.ts';
import { isFeelNumber } from '../../../definitions/data/values/number.ts';
import { leafText, someLeafAt } from '../../../definitions/data/values/value-path.ts';
import type { Context } from '../../../definitions/data/values/value.ts';
import { sensitiveNameIn } from '../../../definitions/package/searchable.ts';
import { searchedScopesOf } from '../../../engine/commit/write/search-columns.ts';
import { marksOf } from '../../../engine/core/secrets/snapshot-marks.ts';
import { summaryOf } from '../../../engine/deployments/version-summary.ts';
import { processesOf, type SensitiveDeps } from '../../../engine/intake/instance-secrets.ts';
import { isInScope, type Scope } from '../../../engine/ports/scope.ts';
import { READ_CHUNK_BYTES } from '../../../engine/store/instances/values.ts';
import {
  readInstances,
  type InstanceRow,
  type InstanceSummary,
} from '../../../engine/store/queries/instances.ts';
import {
  decodeCursor,
  encodeCursor,
  type Page,
  type PageRequest,
} from '../../../engine/store/queries/list.ts';
import {
  listSearchedDeployments,
  lookupOf,
  measureCandidates,
  type Candidate,
  type Candidates,
  type Lookup,
  type SearchedDeployment,
} from '../../../engine/store/queries/search.ts';
import { wholeInstance } from '../../../engine/store/queries/whole-instance.ts';
import { readValueCoverage } from '../../../engine/store/searchable/searchable-values.ts';
import type { ValueRange } from '../../../engine/store/searchable/value-ranges.ts';
import { isInRange } from './value-range.ts';

export type ValueQuery = {
  /** Null searches every variable at any depth, the business key and the aliases. */
  readonly variable: string | null;
} & ({ readonly value: string } | { readonly value: null; readonly range: ValueRange });

/** The report that comes with each page of results. `ValueSearch` in the OpenAPI document describes the fields. */
export interface SearchReport extends Pick<ValueQuery, 'variable' | 'value'> {
  readonly indexedPaths: readonly string[];
  readonly isHidden: boolean;
  readonly scannedCount: number;
  readonly reachedAt: Date | null;
  readonly isComplete: boolean;
}

export interface SearchPage<Row> extends Page<Row> {
  /** The report of the search. It is absent unless the list was searched by value. */
  readonly search?: SearchReport;
}

/** A list that can be searched. Its two readers give rows in the list's order, with its other filters applied. */
export interface SearchedList<Row extends Candidate, Result> {
  /** Whether the list's rows can belong to instances of this deployment. */
  readonly concerns: (deployment: Pick<SearchedDeployment, 'id' | 'tenant' | 'module'>) => boolean;
  /** Reads the rows that an index finds. It is null for a list that is short enough to be scanned. */
  readonly indexed: ((lookup: Lookup, page: PageRequest) => Promise<Candidates<Row>>) | null;
  /** Reads the rows to scan. @param deploymentIds limits the scan to these deployments, unless it is null */
  readonly scanned: (deploymentIds: readonly string[] | null, page: PageRequest) => Promise<Candidates<Row>>;
  readonly cursorAfter: (row: Row) => string;
  /** Makes the result for a row whose instance matches. Returning null leaves the row out. */
  readonly resultOf: (row: Row, instance: InstanceSummary) => Promise<Result | null> | Result;
}

/** A request begins no further chunk after this time, so that a page comes within a second. */
const BUDGET_MS = 500;
/** This shorter budget applies once an index has found something, because that result should not wait for the scan. */
const BUDGET_AFTER_HIT_MS = 50;
/** Rows are parsed in batches of this size, a guess at a few milliseconds, so that other work can run in between. */
const BATCH_ROWS = 250;

const CURSOR = 'search';
type Stage = 'indexed' | 'scanned' | 'all';

interface Position {
  readonly stage: Stage;
  /** The cursor of the underlying list, within the current stage of the search. */
  readonly cursor: string | null;
}

interface Plan {
  /** The index lookup for the search, or null if no index applies. */
  readonly lookup: Lookup | null;
  readonly indexedPaths: readonly string[];
  /** The deployments whose instances must be scanned, or null for all deployments. */
  readonly unindexed: readonly string[] | null;
}

const SCAN_ALL: Plan = { lookup: null, indexedPaths: [], unindexed: null };

/** The search's findings up to one position. */
interface Step<Result> {
  /** The position is null at the end of the list. */
  readonly after: Position | null;
  readonly result?: Result | null;
  readonly isScanned?: boolean;
  readonly reachedAt?: Date | undefined;
  /** Whether the next step queries the database, so that the search may stop here if its time is up. */
  readonly isPause: boolean;
}

/** @throws EngineError SUTRA.OPERATE.CURSOR_INVALID */
export async function searchList<Row extends Candidate, Result>(
  deps: SensitiveDeps,
  list: SearchedList<Row, Result>,
  query: ValueQuery,
  { limit, cursor }: PageRequest,
): Promise<SearchPage<Result>> {
  const startedAt = performance.now();
  let position: Position | null = positionOf(cursor);
  const plan = list.indexed === null || position.stage === 'all' ? SCAN_ALL : await planOf(deps, list, query);
  const rows: Result[] = [];
  let [scannedCount, budgetMs] = [0, BUDGET_MS];
  let reachedAt: Date | null = null;
  for await (const step of stepsOf(deps, list, query, plan, position)) {
    const { result = null, isScanned = false } = step;
    // When the page is full, the search continues to the next match, to learn whether there is another page.
    if (result !== null && rows.length === limit) break;
    if (result !== null) rows.push(result);
    if (result !== null && !isScanned) budgetMs = BUDGET_AFTER_HIT_MS;
    if (isScanned) scannedCount += 1;
    position = step.after;
    reachedAt = step.reachedAt ?? reachedAt;
    if (step.isPause && performance.now() - startedAt > budgetMs) break;
  }
  const isComplete = position === null;
  return {
    rows,
    nextCursor: position && encodeCursor(CURSOR, [position.stage, position.cursor ?? '']),
    search: {
      variable: query.variable,
      value: query.value,
      indexedPaths: plan.indexedPaths,
      isHidden: isHidden(deps, list, query),
      scannedCount,
      reachedAt: isComplete ? null : reachedAt,
      isComplete,
    },
  };
}

function positionOf(cursor: string | null): Position {
  if (cursor === null) return { stage: 'indexed', cursor: null };
  const [stage, inner] = decodeCursor(CURSOR, cursor, [/^(?:indexed|scanned|all)$/, /^[\w-]*$/]);
  return { stage: stage as Stage, cursor: inner || null };
}

async function planOf(
  { database }: SensitiveDeps,
  { concerns }: Pick<SearchedList<never, never>, 'concerns'>,
  query: ValueQuery,
): Promise<Plan> {
  const deployments = (await listSearchedDeployments(database)).filter(concerns);
  if (query.value === null) return rangePlanOf(database, deployments, query.variable, query.range);
  const { variable, value } = query;
  const declared = new Map<string, { tenant: string; path: string }>();
  for (const { tenant, searchable } of deployments)
    for (const path of searchable)
      if ((variable ?? path) === path) declared.set(`${tenant} ${path}`, { tenant, path });
  const terms = [...declared.values()].flatMap((place) => textsOf(value).map((text) => ({ text, ...place })));
  const indexedPaths = [...new Set(terms.map(({ path }) => path))].toSorted();
  if (variable === null)
    return { lookup: await lookupOf(database, terms, value), indexedPaths, unindexed: null };
  if (terms.length === 0) return SCAN_ALL;
  const unindexed = deployments
    .filter(({ searchable }) => !searchable.includes(variable))
    .map(({ id }) => id);
  return { lookup: await lookupOf(database, terms, null), indexedPaths, unindexed };
}

async function rangePlanOf(
  database: SensitiveDeps['database'],
  deployments: readonly SearchedDeployment[],
  path: string | null,
  range: ValueRange,
): Promise<Plan> {
  const { isEncrypted, isFilling } = await readValueCoverage(database);
  if (path === null || isFilling) return SCAN_ALL;
  const hasRows = ({ searchable, plainPaths }: SearchedDeployment): boolean =>
    (isEncrypted ? plainPaths : searchable).includes(path);
  const tenants = [...new Set(deployments.filter(hasRows).map(({ tenant }) => tenant))];
  if (tenants.length === 0) return SCAN_ALL;
  return {
    lookup: { termIds: [], key: null, range: { ...range, tenants, path } },
    indexedPaths: [path],
    unindexed: deployments.filter((each) => !hasRows(each)).map(({ id }) => id),
  };
}

function isHidden(
  { deployments }: SensitiveDeps,
  { concerns }: Pick<SearchedList<never, never>, 'concerns'>,
  { variable }: ValueQuery,
): boolean {
  if (deployments.holds.unreadable.some(concerns)) return true;
  return deployments.live().some(({ model }) => {
    const { hasSecrets, hiddenNames, derivedNames } = summaryOf(model);
    if (!hasSecrets || !concerns({ id: model.deploymentId, ...model.identity })) return false;
    return variable === null || sensitiveNameIn(variable, [...hiddenNames, ...derivedNames]) !== undefined;
  });
}

async function* stepsOf<Row extends Candidate, Result>(
  deps: SensitiveDeps,
  list: SearchedList<Row, Result>,
  query: ValueQuery,
  { lookup, unindexed }: Plan,
  start: Position,
): AsyncGenerator<Step<Result>> {
  const { indexed } = list;
  const scanStart: Position | null =
    unindexed?.length === 0 ? null : { stage: lookup === null ? 'all' : 'scanned', cursor: null };
  let at: Position | null = start.stage === 'indexed' && lookup === null ? scanStart : start;
  while (at !== null) {
    const { stage, cursor }: Position = at;
    const page = { limit: BATCH_ROWS, cursor };
    const isScanned = stage === 'scanned' || lookup === null || indexed === null;
    const batch: Candidates<Row> = await (isScanned ? list.scanned(unindexed, page) : indexed(lookup, page));
    for await (const chunk of chunksOf(deps, batch.rows, isScanned ? lookup : null)) {
      for (const [index, [row, stored]] of chunk.entries()) {
        const instance =
          stored !== undefined && mayMatch(stored, query) ? await matching(deps, stored, query) : null;
        yield {
          after: { stage, cursor: list.cursorAfter(row) },
          result: instance && (await list.resultOf(row, instance)),
          isScanned,
          reachedAt: isScanned ? row.createdAt : undefined,
          isPause: index === chunk.length - 1 && row !== batch.rows.at(-1),
        };
      }
    }
    const isStageDone = batch.nextCursor === null;
    at = isStageDone ? (isScanned ? null : scanStart) : { stage, cursor: batch.nextCursor };
    // The scan always gets its first batch, so that a small database is searched whole in one request.
    yield { after: at, reachedAt: batch.reachedAt, isPause: !isStageDone };
  }
}

/** The rows with their instances, a few megabytes at a time. An instance is undefined if it is gone, or `without` finds it. */
async function* chunksOf<Row extends Candidate>(
  { database }: SensitiveDeps,
  rows: readonly Row[],
  without: Lookup | null,
): AsyncGenerator<readonly (readonly [Row, InstanceRow | undefined])[]> {
  if (rows.length === 0) return;
  const sizes = await measureCandidates(
    database,
    rows.map(({ instanceId }) => instanceId),
    without,
  );
  let chunk: Row[] = [];
  let bytes = 0;
  for (const row of rows) {
    chunk.push(row);
    bytes += sizes.get(row.instanceId) ?? 0;
    if (bytes < READ_CHUNK_BYTES && row !== rows.at(-1)) continue;
    const ids = chunk.map(({ instanceId }) => instanceId).filter((id) => sizes.has(id));
    const stored = new Map((await readInstances(database, ids)).map((each) => [each.id, each]));
    yield chunk.map((each) => [each, stored.get(each.instanceId)]);
    [chunk, bytes] = [[], 0];
  }
}

/** The value as it is written, and then as a number if it is one: `7.50` finds the number 7.5 too. */
function textsOf(value: string): readonly string[] {
  const number = readNumberLiteral(value);
  return number === null ? [value] : [...new Set([value, numberLiteral(number)])];
}

/** Most instances do not have the value anywhere in their text, and need not be parsed. */
function mayMatch({ snapshot, largeValues, businessKey }: InstanceRow, { value }: ValueQuery): boolean {
  if (value === null || snapshot === null || largeValues === null || businessKey === value) return true;
  // Release 0.1.0 spelled numbers with many digits in another way.
  if (typeof (readNumberLiteral(value) ?? 0) !== 'number') return true;
  const stored = [snapshot, ...Object.values(largeValues)];
  return textsOf(value).some((text) =>
    stored.some((each) => each.includes(JSON.stringify(text).slice(1, -1))),
  );
}

export function hasValue(variables: Context | null, query: ValueQuery): boolean {
  if (query.value === null)
    return someLeafAt(variables, query.variable, (leaf) => isInRange(leaf, query.range));
  const { variable, value } = query;
  const [, asNumber = value] = textsOf(value);
  return someLeafAt(
    variables,
    variable,
    (leaf) => leafText(leaf) === (isFeelNumber(leaf) ? asNumber : value),
  );
}

/** Returns the instance's summary if a value that operators can see matches the query (F1), and null otherwise. */
async function matching(
  deps: SensitiveDeps,
  row: InstanceRow,
  query: ValueQuery,
): Promise<InstanceSummary | null> {
  const whole = await wholeInstance(deps.database, row);
  if (whole === null) return null;
  const { summary, snapshot } = whole;
  const aliases = summary.endedAt === null ? snapshot.aliases.filter(({ isSecret }) => !isSecret) : [];
  const keys = [summary.businessKey, ...aliases.map(({ value }) => value)];
  const isKey = query.variable === null && keys.includes(query.value);
  // This test spares most instances the reading of their models.
  if (!isKey && !snapshot.scopes.some(({ variables }) => hasValue(variables, query))) return null;
  const processOf = await processesOf(deps, snapshot);
  const marks = marksOf(snapshot, processOf);
  if (marks?.isAll === true) return null;
  const shown = searchedScopesOf(snapshot, marks, processOf);
  return isKey || shown.some(({ variables }) => hasValue(variables, query)) ? summary : null;
}

/** Makes the test for `SearchedList.concerns`: a deployment must be in the scope, and match the list's filters. */
export function deploymentsWithin(
  scope: Scope,
  filter: {
    readonly tenant: string | null;
    readonly module: string | null;
    readonly deploymentId: string | null;
  },
): SearchedList<never, never>['concerns'] {
  const { tenant, module, deploymentId } = filter;
  return (each) =>
    isInScope(scope, each) &&
    isInScope([{ tenant, module, channels: null }], each) &&
    (deploymentId ?? each.id) === each.id;
}
