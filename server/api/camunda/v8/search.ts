/** Makes the search of a Camunda 8 resource from a table of its filters and orders. The rows are those of `shared/lists`. */
import { createHash } from 'node:crypto';
import { parseZonedTime } from '../../../../definitions/model/time/calendar-text.ts';
import type {
  Cell,
  Condition,
  FoundInstance,
  Order,
  RowSearch,
} from '../../../../engine/store/camunda/search.ts';
import { decodeCursor, encodeCursor, UUID_PART } from '../../../../engine/store/queries/list.ts';
import type { Answer } from '../../http/answer.ts';
import { isJsonObject } from '../../http/parse-request.ts';
import type { BodyReader } from '../../http/route.ts';
import type { Services } from '../../services.ts';
import { isUnset, withFieldNames, type CamundaCall } from '../shared/camunda-route.ts';
import { isLike, MAX_PATTERN_CHARACTERS } from '../shared/like.ts';
import {
  conditionsOf,
  holds,
  keyOfRow,
  type Criterion,
  type FieldOf,
  type Listing,
} from '../shared/lists/listing.ts';
import { pageAnswer, type Owner } from './answers.ts';
import { findProcess } from './definitions.ts';
import { idOf } from './keys.ts';
import { optionalBody, RequestBody } from './request-body.ts';
import { longKeysOf } from './short-keys.ts';
import { tenantOf } from './tenants.ts';

/** A search stops counting its matches at this number, as Camunda's does. */
export const MAX_COUNTED = 10_000;
export const MAX_PAGE_ITEMS = 1_000;
const MAX_SORTS = 5;

/** Converts a filter field to criteria. It is called only if the request sets the field. `earlier` is the search by the filters before it. */
export type Filter<Row> = (
  filter: RequestBody,
  name: string,
  services: Services,
  earlier: RowSearch,
) => readonly Criterion<Row>[] | Promise<readonly Criterion<Row>[]>;

type FieldFilter<Field extends string> = (filter: RequestBody, name: string) => readonly Condition<Field>[];

export interface Resource<Row> {
  readonly listing: Listing<Row>;
  readonly filters: Readonly<Record<string, Filter<Row>>>;
  readonly orders: Readonly<Record<string, FieldOf<Row>>>;
  /** The id of each row matches this pattern. */
  readonly idShape: RegExp;
  readonly view: (row: Row, services: Services) => Promise<object> | object;
}

const EQUALITY = ['$eq', '$neq', '$in', '$notIn', '$exists'];
const BOUNDS = { $gt: '>', $gte: '>=', $lt: '<', $lte: '<=' } as const;

/** A value alone stands for `$eq`. */
export function operatorsOf(filter: RequestBody, name: string, known: readonly string[]): RequestBody {
  const given = filter.raw(name);
  return new RequestBody(isJsonObject(given) ? given : { $eq: given }, known, `filter.${name}`);
}

/** Converts a client's filter string to the stored values that it matches. */
type CellsOf = (text: string, refuse: (why: string) => Error) => readonly Cell[];

function equalities<Field extends string>(
  operators: RequestBody,
  field: Field,
  cellsOf: CellsOf,
): Condition<Field>[] {
  return EQUALITY.filter((name) => !isUnset(operators.raw(name))).map((name) => {
    if (name === '$exists')
      return { field, operator: 'exists', value: operators.optionalBoolean(name) === true };
    const refuse = (why: string): Error => operators.refusal(name, why);
    const texts = /in$/i.test(name)
      ? operators.optionalTexts(name, MAX_PAGE_ITEMS)
      : [operators.optionalText(name) ?? ''];
    if (texts?.some((text) => text.includes('\0') || !text.isWellFormed()) === true)
      throw refuse('holds a character that cannot be stored');
    const value = (texts ?? []).flatMap((text) => cellsOf(text, refuse));
    return { field, operator: name.startsWith('$n') ? 'notIn' : 'in', value };
  });
}

export function is<Field extends string>(
  field: Field,
  cellsOf: CellsOf = (text) => [text],
  known = EQUALITY,
): FieldFilter<Field> {
  return (filter, name) => equalities(operatorsOf(filter, name, known), field, cellsOf);
}

/** Creates a filter on a Camunda key. @param read converts a long key to our id, or returns null if no id has that key */
export function key<Field extends string>(
  field: Field,
  read = idOf,
): (filter: RequestBody, name: string, services: Services) => Promise<readonly Condition<Field>[]> {
  const byKeys = is(field, (text, refuse) => {
    if (!/^-?\d+$/.test(text)) throw refuse('is not a key');
    return [text];
  });
  return (filter, name, { database }) =>
    Promise.all(
      byKeys(filter, name).map(async (condition) => {
        if (condition.operator !== 'in' && condition.operator !== 'notIn') return condition;
        const longKeys = await longKeysOf(database, condition.value.map(String));
        return { ...condition, value: longKeys.map((longKey) => read(longKey) ?? '') };
      }),
    );
}

/** Creates a filter on an enumeration. @param cells the stored values that each of Camunda's names matches */
export function oneOf<Field extends string>(
  field: Field,
  cells: Readonly<Record<string, readonly Cell[]>>,
): FieldFilter<Field> {
  return is(field, (text, refuse) => {
    if (!Object.hasOwn(cells, text)) throw refuse(`must be one of ${Object.keys(cells).join(', ')}`);
    return cells[text] ?? [];
  });
}

/** Java and Python write the current time with more digits than the milliseconds in which dates are compared. */
export function dateOf(text: string, refuse: (why: string) => Error): Date {
  const at = parseZonedTime(text.replace(/(\.\d{3})\d+/, '$1'), false);
  if (typeof at === 'string') throw refuse('must be a date such as 2026-03-01T10:00:00Z');
  return new Date(at.atMs);
}

export function time<Field extends string>(field: Field): FieldFilter<Field> {
  return (filter, name) => {
    const operators = operatorsOf(filter, name, [...EQUALITY, ...Object.keys(BOUNDS)]);
    const bounds = Object.entries(BOUNDS).flatMap(([given, operator]) => {
      const text = operators.optionalText(given);
      return text === null
        ? []
        : [{ field, operator, value: dateOf(text, (why) => operators.refusal(given, why)) }];
    });
    return [...equalities(operators, field, (...given) => [dateOf(...given)]), ...bounds];
  };
}

/** Creates an in-memory test for a string that the database cannot compare. It also supports `$like`. */
export function textTest(filter: RequestBody, name: string): (text: string | null) => boolean {
  const operators = operatorsOf(filter, name, [...EQUALITY, '$like']);
  const conditions = equalities(operators, name, (text) => [text]);
  const pattern = operators.optionalText('$like');
  if (pattern !== null && (pattern.length > MAX_PATTERN_CHARACTERS || pattern.includes('\\')))
    throw operators.refusal(
      '$like',
      `must have at most ${MAX_PATTERN_CHARACTERS} characters, and no backslash`,
    );
  return (text) =>
    conditions.every((condition) => holds(text, condition)) &&
    (pattern === null || (text !== null && isLike(text, pattern, '*', '?')));
}

export function byText<Row>(textOf: (row: Row) => string | null): Filter<Row> {
  return (filter, name) => {
    const isWanted = textTest(filter, name);
    return [{ holds: (row) => isWanted(textOf(row)) }];
  };
}

export const byTenant = is('tenant', (text) => [tenantOf('filter.tenantId', text)]);

/** The caller's scope applies to the rows, so a key out of scope finds nothing, as an unknown one. */
export const byDefinitionKey: Filter<FoundInstance> = async (filter, name, services) => {
  const conditions = [];
  for (const { value } of is('definition', undefined, ['$eq', '$in'])(filter, name)) {
    const found = [];
    for (const text of Array.isArray(value) ? value : [])
      found.push(await findProcess(services, String(text)));
    const cells = found.flatMap((each) =>
      each === null ? [] : each.deploymentIds.map((id) => `${id} ${each.processId}`),
    );
    conditions.push({ field: 'definition', operator: 'in', value: cells } as const);
  }
  return conditions;
};

export function searchBody({ filters }: Pick<Resource<never>, 'filters'>): BodyReader<RequestBody> {
  const names = Object.keys(filters).map((name) => `filter.${name}`);
  return withFieldNames([...names, 'sort', 'page'], optionalBody(['filter', 'sort', 'page']));
}

export async function search<Row extends Owner & { readonly id: string }>(
  { listing, filters, view, ...resource }: Resource<Row>,
  services: Services,
  call: CamundaCall<RequestBody>,
  ...always: readonly Criterion<Row>[]
): Promise<Answer> {
  const { body, scope } = call;
  const filter = new RequestBody(body.raw('filter') ?? {}, Object.keys(filters), 'filter');
  const criteria = [...always];
  for (const [name, read] of Object.entries(filters))
    if (!isUnset(filter.raw(name)))
      criteria.push(
        ...(await read(filter, name, services, { scope, conditions: conditionsOf(criteria), orders: [] })),
      );
  const orders = readSort(body, resource.orders);
  const { offset, limit, cursor } = readPage(body);
  const list = `v2 ${createHash('sha256').update(JSON.stringify(orders)).digest('hex').slice(0, 8)}`;
  const after = cursor === null ? undefined : keyOfCursor(list, cursor, orders, resource.idShape);
  const rows = await listing.find(services, { scope, criteria, orders, after }, offset, limit);
  const isAll = cursor === null && offset === 0 && rows.length < limit;
  const { count, isCut } = isAll
    ? { count: rows.length, isCut: false }
    : await listing.count(services, { scope, criteria, orders }, MAX_COUNTED);
  const views = [];
  for (const row of rows) views.push([row, await view(row, services)] as const);
  const last = rows.at(-1);
  const parts =
    last &&
    keyOfRow(orders, last).map((cell) => (cell instanceof Date ? cell.toISOString() : String(cell ?? '')));
  const endCursor = parts && shownCursor(encodeCursor(list, parts));
  return pageAnswer(services, call, views, { totalItems: count, hasMoreTotalItems: isCut, endCursor });
}

/** Decodes a cursor to a sort key. An empty part stands for null, and a field's name determines the type of its part. */
function keyOfCursor(
  list: string,
  cursor: string,
  orders: readonly Order[],
  idShape: RegExp,
): readonly Cell[] {
  const isTime = (index: number): boolean => orders[index]?.field.endsWith('At') === true;
  const shapes = orders.map(({ field }, index) =>
    isTime(index)
      ? /^(?:[1-9]\d{3}-[-\d]{5}T[\d:.]{12}Z)?$/
      : field === 'id'
        ? idShape
        : field === 'instanceId'
          ? UUID_PART
          : /^[^\0]*$/,
  );
  return decodeCursor(list, cursor, [...shapes, idShape]).map((part, index) => {
    if (part === '' || !isTime(index)) return part || null;
    return Number.isNaN(Date.parse(part)) ? null : new Date(part);
  });
}

export function readPage(body: RequestBody): { offset: number; limit: number; cursor: string | null } {
  const page = new RequestBody(body.raw('page') ?? {}, ['limit', 'from', 'after'], 'page');
  const [limit, offset] = [page.optionalInteger('limit') ?? 100, page.optionalInteger('from') ?? 0];
  if (limit < 1 || limit > MAX_PAGE_ITEMS) throw page.refusal('limit', `must be from 1 to ${MAX_PAGE_ITEMS}`);
  if (offset < 0 || offset > MAX_COUNTED)
    throw page.refusal('from', `must be from 0 to ${MAX_COUNTED}; use after`);
  const cursor = page.optionalText('after');
  return {
    offset,
    limit,
    cursor: cursor && cursor.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', ''),
  };
}

/** Converts our base64url cursor to the padded base64 that Camunda's schema requires. */
export function shownCursor(cursor: string): string {
  return Buffer.from(cursor, 'base64url').toString('base64');
}

/** Reads the sort order of a search. @param fields maps Camunda's field names to ours */
export function readSort<Field extends string>(
  body: RequestBody,
  fields: Readonly<Record<string, Field>>,
  maxCount = MAX_SORTS,
): readonly Order<Field>[] {
  const sorts = body.raw('sort') ?? [];
  if (!Array.isArray(sorts) || sorts.length > maxCount)
    throw body.refusal(
      'sort',
      `must be a list of at most ${maxCount === 1 ? 'one entry' : `${maxCount} entries`}`,
    );
  return sorts.map((item: unknown) => {
    const sort = new RequestBody(item, ['field', 'order'], 'sort');
    const [name, direction] = [sort.text('field'), sort.optionalText('order')?.toUpperCase() ?? 'ASC'];
    const field = Object.hasOwn(fields, name) ? fields[name] : undefined;
    if (field === undefined) throw sort.refusal('field', `must be one of ${Object.keys(fields).join(', ')}`);
    if (direction !== 'ASC' && direction !== 'DESC') throw sort.refusal('order', 'must be ASC or DESC');
    return { field, isDescending: direction === 'DESC' };
  });
}
