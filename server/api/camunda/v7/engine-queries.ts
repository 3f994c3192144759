/** The parameters that all queries share: tenants, paging and sorting. */
import type { Scope } from '../../../../engine/ports/scope.ts';
import { jsonAnswer } from '../../http/answer.ts';
import type { Services } from '../../services.ts';
import type { CamundaRoute, CamundaCall } from '../shared/camunda-route.ts';
import { CamundaFields, queryFields } from './camunda-request.ts';
import { NO_TENANT } from './engine-ids.ts';
import { route } from './protocol.ts';
import { readCamundaDate } from './typed-values.ts';

export const TENANT_PARAMETERS = ['tenantIdIn', 'withoutTenantId'] as const;
export const PAGE_PARAMETERS = ['firstResult', 'maxResults'] as const;

/** One answer holds at most this many rows. */
export const MAX_RESULTS = 1_000;
const MAX_OFFSET = 1_000_000;

/** Returns the tenants that the query asks for, or null for all tenants. */
export function tenantsOf(
  fields: CamundaFields,
  tenants = fields.texts('tenantIdIn'),
): readonly string[] | null {
  if (fields.flag('withoutTenantId') !== true) return tenants;
  if (tenants !== null) throw fields.refuse('withoutTenantId', 'cannot be given together with tenantIdIn');
  return [NO_TENANT];
}

/** Returns the values that every given filter allows, or null if no filter is given. */
export function inAll(
  ...filters: (string | readonly string[] | null | undefined)[]
): readonly string[] | null {
  const [first = null, ...others] = filters.flatMap((each) =>
    typeof each === 'string' ? [[each]] : each ? [each] : [],
  );
  return first && first.filter((item) => others.every((list) => list.includes(item)));
}

export interface CamundaPage {
  readonly offset: number;
  /** Null asks for all rows, which must then fit into one answer. */
  readonly limit: number | null;
}

export function readPage(fields: CamundaFields): CamundaPage {
  return {
    offset: fields.integer('firstResult', { min: 0, max: MAX_OFFSET }) ?? 0,
    limit: fields.integer('maxResults', { min: 0, max: MAX_RESULTS }),
  };
}

export function pageOf<Row>({ offset, limit }: CamundaPage, rows: readonly Row[]): readonly Row[] {
  return rows.slice(offset, limit === null ? undefined : offset + limit);
}

/** A search has its filter in the query of a GET, or in the body of a POST. The page is always in the query. */
export type SearchCall = CamundaCall<CamundaFields | undefined, CamundaFields>;

export const SORT_PARAMETERS = ['sortBy', 'sortOrder'] as const;

export type SortKeys<Row> = Readonly<Record<string, (row: Row) => string | number>>;

/** Sorts the rows by the key that `sortBy` names. Without one they keep their order. */
function sorted<Row>(fields: CamundaFields, rows: readonly Row[], keys: SortKeys<Row>): readonly Row[] {
  const [order] = readOrders(fields, keys);
  const keyOf = order && keys[order.by];
  if (keyOf === undefined) return rows;
  const sign = order?.direction === 'asc' ? 1 : -1;
  return rows.toSorted((one, other) => {
    const [left, right] = [keyOf(one), keyOf(other)];
    return left === right ? 0 : left < right ? -sign : sign;
  });
}

/** Creates the list and count routes of a deployed resource, whose rows are filtered and sorted in memory. */
export function listRoutes<Row>(
  path: string,
  filters: readonly string[],
  matching: (services: Services, fields: CamundaFields, scope: Scope) => Promise<readonly Row[]>,
  sortKeys: SortKeys<Row>,
  view: (row: Row) => unknown,
): readonly CamundaRoute[] {
  const grant = 'deployments:read';
  const listQuery = queryFields([...filters, ...PAGE_PARAMETERS, ...SORT_PARAMETERS]);
  return [
    route('GET', path, { grant, query: listQuery }, async (services, { query, scope }) => {
      const rows = sorted(query, await matching(services, query, scope), sortKeys);
      return jsonAnswer(200, pageOf(readPage(query), rows).map(view));
    }),
    route(
      'GET',
      `${path}/count`,
      { grant, query: queryFields(filters) },
      async (services, { query, scope }) =>
        jsonAnswer(200, { count: (await matching(services, query, scope)).length }),
    ),
  ];
}

export function dateOf(fields: CamundaFields, name: string): Date | null {
  const text = fields.text(name);
  if (text === null) return null;
  const date = readCamundaDate(text);
  if (date === null)
    throw fields.refuse(name, "must be as yyyy-MM-dd'T'HH:mm:ss.SSSZ, such as 2026-03-01T10:00:00.000+0000");
  return date;
}

export interface CamundaOrder<By> {
  readonly by: By;
  readonly direction: 'asc' | 'desc';
}

const MAX_ORDERS = 10;

/**
 * Reads `sortBy` and `sortOrder`, or the list `sorting` of a body.
 * @param known has the values of `sortBy` as its keys
 * @param defaults lets a request give only one of the two
 */
export function readOrders<By extends string>(
  fields: CamundaFields,
  known: Readonly<Record<By, unknown>>,
  defaults?: CamundaOrder<NoInfer<By>>,
): readonly CamundaOrder<By>[] {
  const listed: unknown = fields.raw('sorting') ?? [];
  if (!Array.isArray(listed) || listed.length > MAX_ORDERS)
    throw fields.refuse('sorting', `must be an array of at most ${MAX_ORDERS} orders`);
  if (fields.has('sortOrder') && !fields.has('sortBy') && defaults === undefined)
    throw fields.refuse('sortOrder', 'is given without sortBy');
  const sortings = listed.map(
    (item: unknown, index) =>
      new CamundaFields(item, [...SORT_PARAMETERS, 'parameters'], `sorting[${index}].`),
  );
  const isKnown = (text: string): text is By => Object.hasOwn(known, text);
  return [...(fields.has('sortBy') || fields.has('sortOrder') ? [fields] : []), ...sortings].map((each) => {
    const [by, direction] = [
      each.text('sortBy') ?? defaults?.by ?? '',
      each.text('sortOrder') ?? defaults?.direction,
    ];
    if (!isKnown(by)) throw each.refuse('sortBy', `must be one of ${Object.keys(known).join(', ')}`);
    if (direction !== 'asc' && direction !== 'desc') throw each.refuse('sortOrder', 'must be asc or desc');
    return { by, direction };
  });
}
