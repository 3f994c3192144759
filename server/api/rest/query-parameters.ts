/** The zod schemas of query parameters. One that is absent reaches the handler as null, an integer as its default. */
import { z } from 'zod';
import { EngineError } from '../../../base/engine-error.ts';
import { normalizeInstant } from '../../../base/iso8601.ts';
import { isUuid } from '../../../base/new-id.ts';
import type { FilterValues, ListFilters } from '../../../base/operate/list-filters.ts';
import { isValuePath, PATH_RULE } from '../../../definitions/data/values/value-path.ts';
import { type Scope, theOnly } from '../../../engine/ports/scope.ts';
import {
  MAX_CURSOR_CHARACTERS,
  MAX_SCANNED_ROWS,
  type PageRequest,
} from '../../../engine/store/queries/list.ts';
import { orNull, refuse } from './request-fields.ts';

const MAX_CHARACTERS = 1_000;
const INSTANT = /^(\d{4}-\d{2}-\d{2})T\d{2}:\d{2}(?::\d{2}(?:\.\d{1,9})?)?(?:Z|[+-]\d{2}:\d{2})$/;

interface Kind<Value> {
  /** Returns undefined if the string is not a valid value. `wanted` then describes one. */
  readonly read: (given: string) => Value | undefined;
  readonly wanted: string;
  readonly maxLength?: number;
}

function parameter<Value>({ read, wanted, maxLength = MAX_CHARACTERS }: Kind<Value>): z.ZodType<Value> {
  return z.unknown().transform((given, context) => {
    const no = (reason: string): never => refuse(context, { reason });
    if (Array.isArray(given)) return no('is given more than once');
    if (typeof given !== 'string') return no(given === undefined ? 'is missing' : 'is not a string');
    if (given === '') return no('is empty; leave it out instead');
    if (given.length > maxLength) return no(`is longer than ${maxLength} characters`);
    // PostgreSQL has no text with this character, so nothing stored can match it.
    if (given.includes('\u0000')) return no('contains the character U+0000');
    return read(given) ?? no(`is ${JSON.stringify(given.slice(0, 100))}; use ${wanted}`);
  });
}

export function requiredText(description: string, maxLength = MAX_CHARACTERS): z.ZodType<string> {
  const kind = { read: (given: string) => given, wanted: 'a string', maxLength };
  return parameter(kind).meta({ description, type: 'string', minLength: 1, maxLength });
}

export function text(description: string, maxLength = MAX_CHARACTERS): z.ZodType<string | null> {
  return orNull(requiredText(description, maxLength));
}

/** Returns the tenant that the query names, or else the caller's only one. @throws EngineError SUTRA.HTTP.QUERY_INVALID */
export function tenantOf(scope: Scope, given: string | null): string {
  const tenant = given ?? theOnly(scope, 'tenant');
  if (tenant === null)
    throw new EngineError('SUTRA.HTTP.QUERY_INVALID', 'query parameter "tenant" is missing', {
      attributes: { parameter: 'tenant' },
    });
  return tenant;
}

export function uuid(description: string): z.ZodType<string | null> {
  const read = (given: string): string | undefined => (isUuid(given) ? given.toLowerCase() : undefined);
  return orNull(parameter({ read, wanted: 'a UUID' })).meta({ description, type: 'string', format: 'uuid' });
}

/** The schema of a comma-separated list of UUIDs, long enough for the ids of one full page. */
function uuids(description: string): z.ZodType<readonly string[] | null> {
  const read = (given: string): string[] | undefined => {
    const ids = given.toLowerCase().split(',');
    return ids.every(isUuid) ? ids : undefined;
  };
  const maxLength = 200 * 37;
  return orNull(parameter({ read, wanted: 'UUIDs with commas between them', maxLength })).meta({
    description,
    type: 'string',
    maxLength,
  });
}

export function valuePath(description: string): z.ZodType<string | null> {
  const read = (given: string): string | undefined => (isValuePath(given) ? given : undefined);
  return orNull(parameter({ read, wanted: PATH_RULE })).meta({ description, type: 'string' });
}

export function choice<Value extends string>(
  values: readonly Value[],
  description: string,
): z.ZodType<Value | null> {
  const read = (given: string): Value | undefined => values.find((value) => value === given);
  return orNull(parameter({ read, wanted: values.join(', ') })).meta({
    description,
    type: 'string',
    enum: values,
  });
}

/** Reads a list that is separated by commas. */
export function choices(values: readonly string[], description: string): z.ZodType<readonly string[] | null> {
  const read = (given: string): readonly string[] | undefined =>
    given.split(',').every((each) => values.includes(each)) ? given.split(',') : undefined;
  return orNull(parameter({ read, wanted: `some of ${values.join(', ')}` })).meta({
    description,
    type: 'string',
  });
}

export function flag(description: string): z.ZodType<boolean | null> {
  const read = (given: string): boolean | undefined =>
    given === 'true' || given === 'false' ? given === 'true' : undefined;
  return orNull(parameter({ read, wanted: 'true or false' })).meta({ description, type: 'boolean' });
}

export function instant(description: string): z.ZodType<Date | null> {
  const kind = { read: readInstant, wanted: 'an instant with an offset, such as 2026-03-01T10:00:00Z' };
  return orNull(parameter(kind)).meta({ description, type: 'string', format: 'date-time' });
}

function readInstant(given: string): Date | undefined {
  const normalized = normalizeInstant(given) ?? given;
  const date = INSTANT.exec(normalized)?.[1];
  const value = new Date(normalized);
  if (date === undefined || Number.isNaN(value.getTime())) return undefined;
  // JavaScript turns 30 February into 1 March; the date alone must survive the round trip.
  return new Date(`${date}T00:00:00Z`).toISOString().startsWith(date) ? value : undefined;
}

export function integer(
  bounds: { minimum: number; maximum: number; default: number },
  description: string,
): z.ZodType<number> {
  const { minimum, maximum } = bounds;
  const read = (given: string): number | undefined =>
    /^-?\d{1,15}$/.test(given) && Number(given) >= minimum && Number(given) <= maximum
      ? Number(given)
      : undefined;
  return parameter({ read, wanted: `an integer from ${minimum} to ${maximum}` })
    .default(bounds.default)
    .meta({ description, type: 'integer', ...bounds });
}

/** The paging of every list. */
export function paging(defaultLimit = 50): { limit: z.ZodType<number>; cursor: z.ZodType<string | null> } {
  return {
    limit: integer({ minimum: 1, maximum: 200, default: defaultLimit }, 'How many rows a page has at most.'),
    cursor: text('`nextCursor` of the page before.', MAX_CURSOR_CHARACTERS),
  };
}

/** The paging of a list whose table can be too large to be read for one page. */
export function largePaging(): ReturnType<typeof paging> & { partial: z.ZodType<boolean | null> } {
  const meaning = `With \`true\`, a page may end after about ${MAX_SCANNED_ROWS} rows have been looked at. It can then be short or empty, and only a \`nextCursor\` of null ends the list.`;
  return { ...paging(), partial: flag(meaning) };
}

/** Splits the query of a list with `largePaging` into its filter and its page. */
export function splitPage<Query extends PageRequest & { readonly partial: boolean | null }>({
  limit,
  cursor,
  partial,
  ...filter
}: Query): [Omit<Query, 'limit' | 'cursor' | 'partial'>, PageRequest] {
  return [filter, { limit, cursor, maxScannedRows: partial === true ? MAX_SCANNED_ROWS : null }];
}

const PARAMETER_OF_TYPE = { text, uuid, uuids, instant, flag, path: valuePath };

type FilterParameters<Filters extends ListFilters> = {
  readonly [Name in keyof Filters]: z.ZodType<FilterValues<Filters>[Name] | null>;
};

/** The parameters for the filters of a list in `base/operate/list-filters.ts`. */
export function filters<Filters extends ListFilters>(list: Filters): FilterParameters<Filters> {
  const parameters = Object.entries(list).map(([name, { type, meaning, opposite }]) => {
    const description = opposite === undefined ? meaning : `${meaning} With \`false\`, only the others.`;
    return [
      name,
      typeof type === 'string' ? PARAMETER_OF_TYPE[type](description) : choice(type, description),
    ];
  });
  return Object.fromEntries(parameters) as FilterParameters<Filters>;
}
