/** Makes the routes of a Camunda 7 query from a table of its filters and orders. The rows are those of `shared/lists`. */
import type { Cell, Condition, FoundInstance } from '../../../../../engine/store/camunda/search.ts';
import { jsonAnswer } from '../../../http/answer.ts';
import type { Services } from '../../../services.ts';
import { notFound, tooWide, type CamundaRoute } from '../../shared/camunda-route.ts';
import { isLike, MAX_PATTERN_CHARACTERS } from '../../shared/like.ts';
import {
  findOne,
  isIn,
  type Criterion,
  type FieldOf,
  type Listing,
  type Search,
} from '../../shared/lists/listing.ts';
import { bodyFields, queryFields, type CamundaFields } from '../camunda-request.ts';
import { definitionIdOf, NO_TENANT, parseDefinitionId, tenantIdOf } from '../engine-ids.ts';
import {
  dateOf,
  MAX_RESULTS,
  PAGE_PARAMETERS,
  readOrders,
  readPage,
  SORT_PARAMETERS,
  type SearchCall,
} from '../engine-queries.ts';
import { route } from '../protocol.ts';
import { readConditions } from '../variable-conditions.ts';

/** Converts a filter field to criteria. It is called only if the request sets the field. */
export type Filter<Row> = (fields: CamundaFields, name: string) => readonly Criterion<Row>[];

type FieldFilter<Field extends string> = (fields: CamundaFields, name: string) => readonly Condition<Field>[];

export interface Query<Row> {
  readonly path: string;
  readonly listing: Listing<Row>;
  /** Every row of the query meets these criteria. */
  readonly always?: readonly Criterion<Row>[];
  readonly filters: Readonly<Record<string, Filter<Row>>>;
  /** The field to sort by, for each value of `sortBy`. */
  readonly orders: Readonly<Record<string, FieldOf<Row>>>;
  /** Finds the row of `GET path/{id}`, if Camunda has that route. */
  readonly byId?: (id: string) => readonly Criterion<Row>[];
  /** Set if Camunda offers this query only by GET, and not by POST. */
  readonly isGetOnly?: true;
  /** Flags of the query string that `view` reads. */
  readonly options?: readonly string[];
  readonly view: (row: Row, services: Services, query: CamundaFields) => Promise<object>;
}

/** A filter whose name ends in `In` or `Ids` takes a list. */
export function is<Field extends string>(
  field: Field,
  cellOf = (text: string): Cell => text,
): FieldFilter<Field> {
  return (fields, name) => {
    const texts = /(?:In|Ids)$/.test(name) ? (fields.texts(name) ?? []) : [fields.text(name) ?? ''];
    return [{ field, operator: name.endsWith('NotIn') ? 'notIn' : 'in', value: texts.map(cellOf) }];
  };
}

export function time<Field extends string>(
  field: Field,
  operator: '<' | '<=' | '>' | '>=',
): FieldFilter<Field> {
  return (fields, name) => [{ field, operator, value: dateOf(fields, name) ?? new Date(0) }];
}

/** Creates a boolean filter. As in Camunda, `false` filters nothing out. */
export function flag<Row>(...criteria: readonly Criterion<Row>[]): Filter<Row> {
  return (fields, name) => (fields.flag(name) === true ? criteria : []);
}

export function like<Row>(textOf: (row: Row) => string | null): Filter<Row> {
  return (fields, name) => {
    const pattern = fields.text(name, MAX_PATTERN_CHARACTERS) ?? '';
    return [{ holds: (row) => [textOf(row)].some((text) => text !== null && isLike(text, pattern)) }];
  };
}

export const byDefinition: FieldFilter<'deploymentId' | 'processId'> = (fields, name) => {
  const { deploymentId = '', processId = '' } = parseDefinitionId(fields.text(name) ?? '') ?? {};
  return [isIn('deploymentId', deploymentId), isIn('processId', processId)];
};

export const TENANT_FILTERS = {
  tenantIdIn: is('tenant', (tenant) => (tenant === NO_TENANT ? '' : tenant)),
  withoutTenantId: (fields, name) => (fields.flag(name) === true ? [isIn('tenant', NO_TENANT)] : []),
} satisfies Record<string, FieldFilter<'tenant'>>;

/** Finds rows inside instances by their ids, each of which contains the id of its instance. */
export function insideById(...ids: readonly string[]): readonly Condition<'instanceId' | 'id'>[] {
  const instanceIds = ids.map((id) => /[0-9a-f]{8}-[-0-9a-f]{27}(?=:[^:]*$)/.exec(id)?.[0] ?? '');
  return [isIn('instanceId', ...instanceIds), isIn('id', ...ids)];
}

/** Conditions on the variables of the row's process. */
export const byVariables: Filter<FoundInstance> = (fields, name) =>
  readConditions(fields, name).map((holds) => ({
    holdsIn: ({ variables }) => holds(variables ?? {}),
  }));

/** Camunda compares the names of tasks without regard to case. A filter whose name ends in `Like` takes a pattern. */
export function taskNameTest(
  fields: CamundaFields,
  name: string,
): (task: { readonly name: string | null }) => boolean {
  const isPattern = name.endsWith('Like');
  const wanted = (fields.text(name, isPattern ? MAX_PATTERN_CHARACTERS : undefined) ?? '').toUpperCase();
  return (task) => {
    const text = task.name?.toUpperCase();
    return text !== undefined && (isPattern ? isLike(text, wanted) : text === wanted);
  };
}

/** The fields that name a row's instance. */
export async function placeOf({ deployments }: Services, row: FoundInstance) {
  const version = (await deployments.lazyModel(row.deploymentId))?.identity.version ?? 'unknown';
  return {
    processInstanceId: row.instanceId,
    executionId: row.instanceId,
    processDefinitionId: definitionIdOf(row, { version }),
    tenantId: tenantIdOf(row.tenant),
  };
}

export function queryRoutes<Row extends { readonly id: string }>(query: Query<Row>): readonly CamundaRoute[] {
  const { path, listing, always = [], filters, options = [], view } = query;
  const searchOf = ({ query: parameters, body: fields = parameters, scope }: SearchCall): Search<Row> => {
    const given = Object.entries(filters).filter(([name]) => fields.has(name));
    return {
      scope,
      criteria: [...always, ...given.flatMap(([name, read]) => read(fields, name))],
      orders: [],
    };
  };
  const list = async (services: Services, call: SearchCall) => {
    const { offset, limit } = readPage(call.query);
    const orders = readOrders(call.body ?? call.query, query.orders).map(({ by, direction }) => ({
      field: query.orders[by] ?? 'id',
      isDescending: direction === 'desc',
    }));
    const rows = await listing.find(
      services,
      { ...searchOf(call), orders },
      offset,
      limit ?? MAX_RESULTS + 1,
    );
    if (rows.length > MAX_RESULTS)
      throw tooWide(`more than ${MAX_RESULTS} results match; ask for pages with firstResult and maxResults`);
    const views = [];
    for (const row of rows) views.push(await view(row, services, call.query));
    return jsonAnswer(200, views);
  };
  const count = async (services: Services, call: SearchCall) =>
    jsonAnswer(200, { count: (await listing.count(services, searchOf(call), null)).count });
  const [grant, names, paging] = [
    'read',
    [...Object.keys(filters), ...SORT_PARAMETERS],
    [...PAGE_PARAMETERS, ...options],
  ] as const;
  const body = bodyFields([...names, 'sorting']);
  const posts = [
    route('POST', path, { grant, query: queryFields(paging), body }, list),
    route('POST', `${path}/count`, { grant, showsNoPayloads: true, query: queryFields([]), body }, count),
  ];
  const one = {
    grant,
    checksScope: true,
    query: queryFields(options.map((name) => name.replace(/s$/, ''))),
  } as const;
  const getOne = route('GET', `${path}/{id}`, one, async (services, call) =>
    jsonAnswer(200, await view(await requireRow(query, services, call), services, call.query)),
  );
  return [
    route('GET', path, { grant, query: queryFields([...names, ...paging]) }, list),
    route('GET', `${path}/count`, { grant, showsNoPayloads: true, query: queryFields(names) }, count),
    ...(query.isGetOnly === true ? [] : posts),
    ...(query.byId === undefined ? [] : [getOne]),
  ];
}

/** The row that the path names. @throws EngineError SUTRA.COMPAT.NOT_FOUND */
export async function requireRow<Row extends { readonly id: string }>(
  { path, listing, always = [], byId }: Query<Row>,
  services: Services,
  { scope, params: { id = '' } }: Pick<SearchCall, 'scope' | 'params'>,
): Promise<Row> {
  const row = await findOne(listing, services, scope, ...always, ...(byId?.(id) ?? [isIn('id')]));
  if (row === null) throw notFound(`${path} with id ${id.slice(0, 200)} does not exist`);
  return row;
}
