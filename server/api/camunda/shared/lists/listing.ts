/**
 * The lists that both Camunda APIs search. Each API is a table from its filters to conditions on the fields of these rows.
 *
 * L1 Every row has the fields of its instance. The database applies the conditions on those, and the caller's scope.
 * L2 What is inside an instance is encrypted and in no index, so the instances are read one by one. A search that would
 *    read too much is refused, never cut short. Without an order it stops reading when its page is full.
 */
import { EngineError } from '../../../../../base/engine-error.ts';
import { heapLimits } from '../../../../../base/heap-limits.ts';
import { memorySize } from '../../../../../definitions/data/values/memory-size.ts';
import { WITHHELD_TEXT } from '../../../../../engine/core/secrets/masking.ts';
import { MAX_RUNS } from '../../../../../engine/core/semantics/loops.ts';
import {
  incidentTable,
  instanceTable,
  isInstanceField,
  type Cell,
  type Condition,
  type FoundIncident,
  type FoundInstance,
  type InstanceRelation,
  type RowSearch,
} from '../../../../../engine/store/camunda/search.ts';
import type { Services } from '../../../services.ts';
import { hasOldSecrets } from '../../../views/old-secrets.ts';
import { tooWide } from '../camunda-route.ts';
import { readInstanceState, type InstanceReading } from '../instance-reading.ts';

export type FieldOf<Row> = (keyof Row & string) | InstanceRelation;

/** One requirement of a filter. `holds` tests what no field can express, and works only in lists that read their instances (L2). */
export type Criterion<Row> =
  | Condition<FieldOf<Row>>
  | { readonly holds: (row: Row) => boolean }
  | { readonly holdsIn: (reading: InstanceReading) => boolean };

export interface Search<Row> extends Omit<RowSearch, 'conditions'> {
  readonly criteria: readonly Criterion<Row>[];
}

export interface Listing<Row> {
  find(services: Services, search: Search<Row>, offset: number, limit: number): Promise<readonly Row[]>;
  /** With a `limit`, counting stops at that number, and also where a search would be refused as too wide. */
  count(services: Services, search: Search<Row>, limit: number | null): Promise<Counted>;
}

export interface Counted {
  readonly count: number;
  /** Whether counting stopped early, so that more rows may match. */
  readonly isCut: boolean;
}

export function isIn<Field extends string>(field: Field, ...value: readonly Cell[]): Condition<Field> {
  return { field, operator: 'in', value };
}

export function exists<Field extends string>(field: Field, value: boolean): Condition<Field> {
  return { field, operator: 'exists', value };
}

/** One search reads at most this many whole instances. The number is a guess at a few megabytes and about a second. */
export const MAX_READ_INSTANCES = 500;
/** One search reads at most this many scopes and history entries, which is enough for the largest loop. */
const MAX_READ_ITEMS = 3 * MAX_RUNS;

/** Reads instances for one search, and counts how much that search has read. */
export class Reader {
  readonly services: Services;
  #itemCount = 0;
  #last: InstanceReading | undefined;

  constructor(services: Services) {
    this.services = services;
  }

  /** Reads an instance with all its parts. Returns undefined if it has been deleted. */
  async read(instanceId: string): Promise<InstanceReading | undefined> {
    if (this.#last?.summary.id === instanceId) return this.#last;
    this.#last = await readInstanceState(this.services, instanceId, MAX_READ_ITEMS);
    this.spend(this.#last?.scopeCount ?? 0);
    return this.#last;
  }

  /** @throws EngineError SUTRA.COMPAT.SEARCH_TOO_WIDE */
  spend(itemCount: number): void {
    this.#itemCount += itemCount;
    if (this.#itemCount > MAX_READ_ITEMS)
      throw tooWide(
        `the instances have more than ${MAX_READ_ITEMS} scopes and history entries; ask for fewer instances`,
      );
  }
}

/** Creates a list whose rows are read from inside instances (L2). @param rowsOf must sort by id if the list has cursors */
export function insideInstances<Row extends FoundInstance>(
  rowsOf: (instance: FoundInstance, reader: Reader) => Promise<readonly Row[]>,
): Listing<Row> {
  /** Calls `take` for each match until it says that it has enough. @returns whether instances were left unread */
  async function scan(
    services: Services,
    search: Search<Row>,
    take: (row: Row) => boolean,
  ): Promise<boolean> {
    const { criteria } = search;
    const found = await instancesToRead(services, search);
    const reader = new Reader(services);
    const ofRows = criteria.filter((each) => !('field' in each && isInstanceField(each.field)));
    const tests = criteria.filter((each) => 'holdsIn' in each);
    for (const instance of found.slice(0, MAX_READ_INSTANCES)) {
      const reading = tests.length === 0 ? undefined : await reader.read(instance.id);
      if (!tests.every(({ holdsIn }) => reading !== undefined && holdsIn(reading))) continue;
      for (const row of await rowsOf(instance, reader))
        if (ofRows.every((each) => meets(row, each)) && take(row)) return false;
    }
    return found.length > MAX_READ_INSTANCES;
  }
  return {
    find: async (services, search, offset, limit) => {
      const { orders, after } = search;
      const compare = (one: readonly Cell[], other: readonly Cell[]): number =>
        compareKeys(orders, one, other);
      const rows: Row[] = [];
      let bytes = 0;
      const isCut = await scan(services, search, (row) => {
        if (after !== undefined && compare(keyOfRow(orders, row), after) <= 0) return false;
        bytes += 'value' in row ? memorySize(row.value) : 0;
        if (bytes > heapLimits.batchBytes && rows.length > 0)
          throw tooWide('the variables are too large for one answer; ask for them by name, or for fewer');
        return rows.push(row) >= offset + limit && orders.length === 0;
      });
      if (isCut) throw tooManyInstances();
      // The sort is stable, so rows with equal sort keys keep their original order.
      const key = (row: Row): readonly Cell[] => keyOfRow(orders, row).slice(0, -1);
      return rows.sort((one, other) => compare(key(one), key(other))).slice(offset, offset + limit);
    },
    count: async (services, search, limit) => {
      let count = 0;
      const isCut = await scan(services, search, () => (count += 1) > (limit ?? Infinity)).catch(
        (error: unknown) => {
          if (limit !== null && error instanceof EngineError && error.code === 'SUTRA.COMPAT.SEARCH_TOO_WIDE')
            return true;
          throw error;
        },
      );
      if (isCut && limit === null) throw tooManyInstances();
      return counted(count, limit, isCut);
    },
  };
}

/** A row's id begins with that of its instance, so a later page need not read the instances before its cursor. */
async function instancesToRead<Row>(
  { database }: Services,
  { scope, criteria, orders, after }: Search<Row>,
): Promise<readonly FoundInstance[]> {
  const conditions = conditionsOf(criteria).filter(({ field }) => isInstanceField(field));
  const find = (more: Partial<RowSearch>): Promise<readonly FoundInstance[]> =>
    instanceTable.find(database, { scope, conditions, orders: [], ...more }, 0, MAX_READ_INSTANCES + 1);
  if (orders.length > 0 || after === undefined) return find({});
  const from = String(after[0]).slice(0, 36);
  return [
    ...(await find({ conditions: [...conditions, isIn('id', from)] })),
    ...(await find({ after: [from] })),
  ];
}

/** Creates a list of few rows that belong to no instance. @param rowsOf applies the scope, and may ignore the criteria */
export function inMemory<Row extends { readonly id: string }>(
  rowsOf: (services: Services, search: Search<Row>) => Promise<readonly Row[]>,
): Listing<Row> {
  const matching = async (services: Services, search: Search<Row>): Promise<Row[]> =>
    (await rowsOf(services, search)).filter((row) => search.criteria.every((each) => meets(row, each)));
  return {
    count: async (services, search, limit) => counted((await matching(services, search)).length, limit),
    find: async (services, search, offset, limit) => {
      const { orders, after } = search;
      return (await matching(services, search))
        .filter((row) => after === undefined || compareKeys(orders, keyOfRow(orders, row), after) > 0)
        .sort((one, other) => compareKeys(orders, keyOfRow(orders, one), keyOfRow(orders, other)))
        .slice(offset, offset + limit);
    },
  };
}

function tooManyInstances(): Error {
  return tooWide(
    `more than ${MAX_READ_INSTANCES} process instances would have to be read; narrow the search to some instances or a definition`,
  );
}

function counted(count: number, limit: number | null, isCut = false): Counted {
  return { count: Math.min(count, limit ?? count), isCut: isCut || count > (limit ?? count) };
}

export function conditionsOf<Row>(criteria: readonly Criterion<Row>[]): readonly Condition[] {
  return criteria.filter((each) => 'field' in each);
}

/** Returns a row's sort key: its value for each sort field, followed by its id. */
export function keyOfRow(orders: RowSearch['orders'], row: { readonly id: string }): readonly Cell[] {
  return [...orders.map(({ field }) => Reflect.get(row, field) as Cell), row.id];
}

function compareKeys(orders: RowSearch['orders'], one: readonly Cell[], other: readonly Cell[]): number {
  for (const [index, cell] of one.entries()) {
    const [left, right] = [cell?.valueOf() ?? null, other[index]?.valueOf() ?? null];
    if (left === right) continue;
    if (left === null || right === null) return left === null ? 1 : -1;
    return left < right === (orders[index]?.isDescending === true) ? 1 : -1;
  }
  return 0;
}

/** Evaluates a condition in memory, with the result that the database would give. */
export function holds(cell: Cell, condition: Condition): boolean {
  if (condition.operator === 'exists') return (cell !== null) === condition.value;
  if (!(condition.value instanceof Date))
    return (
      condition.value.some((each) => each?.valueOf() === cell?.valueOf()) === (condition.operator === 'in')
    );
  if (cell === null) return false;
  const sign = Math.sign(Number(cell) - Number(condition.value));
  return condition.operator.includes(sign === 0 ? '=' : sign < 0 ? '<' : '>');
}

export function meets<Row extends object>(row: Row, criterion: Criterion<Row>): boolean {
  if (!('field' in criterion)) return 'holdsIn' in criterion || criterion.holds(row);
  return holds(Reflect.get(row, criterion.field) as Cell, criterion);
}

/** A list that the database searches by itself. Its text is withheld if it may hold a secret of an earlier release. */
function inDatabase<Row extends FoundInstance>(
  table: typeof instanceTable | typeof incidentTable,
  textField: keyof Row & string,
  otherwise?: Listing<Row>,
): Listing<Row> {
  const listingFor = ({ criteria }: Search<Row>): Listing<Row> =>
    otherwise !== undefined && criteria.some((each) => !('field' in each)) ? otherwise : own;
  const own: Listing<Row> = {
    find: ({ database }, { criteria, ...search }, offset, limit) =>
      table.find(database, { conditions: conditionsOf(criteria), ...search }, offset, limit) as Promise<
        readonly Row[]
      >,
    count: async ({ database }, { criteria, ...search }, limit) =>
      counted(
        await table.count(database, { conditions: conditionsOf(criteria), ...search }, limit && limit + 1),
        limit,
      ),
  };
  return {
    count: (services, search, limit) => listingFor(search).count(services, search, limit),
    find: async (services, search, offset, limit) => {
      const rows = [];
      for (const row of await listingFor(search).find(services, search, offset, limit)) {
        const isHidden =
          typeof row[textField] === 'string' &&
          (await hasOldSecrets(services, { ...row, instanceId: row.rootId }));
        rows.push(isHidden ? { ...row, [textField]: WITHHELD_TEXT } : row);
      }
      return rows;
    },
  };
}

export const instances = inDatabase<FoundInstance>(
  instanceTable,
  'businessKey',
  insideInstances((instance) => Promise.resolve([instance])),
);

export const incidents = inDatabase<FoundIncident>(incidentTable, 'message');

/** Returns null if no row in the caller's scope matches. */
export async function findOne<Row>(
  listing: Listing<Row>,
  services: Services,
  scope: RowSearch['scope'],
  ...criteria: readonly Criterion<Row>[]
): Promise<Row | null> {
  return (await listing.find(services, { scope, criteria, orders: [] }, 0, 1))[0] ?? null;
}

/** The open incidents of one instance. A wide loop may have one for each run. */
export function openIncidentsOf(
  { services }: Reader,
  instanceId: string,
  ...criteria: readonly Criterion<FoundIncident>[]
): Promise<readonly FoundIncident[]> {
  const all = [isIn('instanceId', instanceId), exists('resolvedAt', false), ...criteria];
  return incidents.find(services, { scope: null, criteria: all, orders: [] }, 0, MAX_RUNS);
}
