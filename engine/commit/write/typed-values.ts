/** The values at a searchable path with their types, as reports and searches by range see them. */
import { parseInstant } from '../../../base/iso8601.ts';
import { isFeelNumber } from '../../../definitions/data/values/number.ts';
import { leafText, someLeafAt, type Leaf } from '../../../definitions/data/values/value-path.ts';
import { Temporal } from '../../../definitions/data/values/value.ts';
import { pointOf } from '../../../definitions/feel/temporal/date-time.ts';
import { fieldsFromText } from '../../../definitions/feel/temporal/parse.ts';
import { DAY_MS } from '../../../definitions/model/time/local-time.ts';
import type { Scope } from '../../core/state/snapshot.ts';
import type { ScopedValue, TypedValue } from '../../store/searchable/searchable-values.ts';

/**
 * Lists the values at the path. Equal items of a list count each. A called process or a sub-process often has a copy of a
 * variable, so a value counts only as often as the scope with the most of them has it.
 * @param scopes the instance's own scope comes first
 */
export function typedValuesAt(
  scopes: readonly Pick<Scope, 'variables'>[],
  path: string,
): readonly ScopedValue[] {
  const values: ScopedValue[] = [];
  const listedCounts = new Map<string, number>();
  for (const [index, { variables }] of scopes.entries()) {
    const counts = new Map<string, number>();
    someLeafAt(variables, path, (leaf) => {
      const key = `${typeOf(leaf)} ${leafText(leaf)}`;
      const count = (counts.get(key) ?? 0) + 1;
      counts.set(key, count);
      if (count > (listedCounts.get(key) ?? 0)) {
        listedCounts.set(key, count);
        values.push({ ...typedValueOf(leaf), isInner: index > 0 });
      }
      return false;
    });
  }
  return values;
}

function typeOf(leaf: Leaf): string {
  if (leaf instanceof Temporal) return leaf.kind;
  return isFeelNumber(leaf) ? 'number' : typeof leaf;
}

const NO_VALUE: TypedValue = { text: null, number: null, time: null, boolean: null };

function typedValueOf(leaf: Leaf): TypedValue {
  if (typeof leaf === 'boolean') return { ...NO_VALUE, boolean: leaf };
  if (isFeelNumber(leaf)) return { ...NO_VALUE, number: leafText(leaf) };
  return { ...NO_VALUE, text: leafText(leaf), time: timeOf(leaf) };
}

const ISO_TIME = /^(\d{4}-\d\d-\d\d)(?:T(\d\d:\d\d)(?:(:\d\d)(?:\.(\d+))?)?(Z|[+-]\d\d:\d\d))?$/;

/**
 * Returns the instant that a value names, as in `2026-03-01T09:30:00.000000Z`, so that such strings sort like their instants.
 * A date, and a FEEL date and time without a zone, count as UTC. Returns null for other values, and outside the years 1 to 9999.
 */
export function timeOf(leaf: Leaf): string | null {
  if (leaf instanceof Temporal) return timeOfTemporal(leaf);
  const match = typeof leaf === 'string' ? ISO_TIME.exec(leaf) : null;
  if (match === null) return null;
  const [, date = '', time = '00:00', seconds = '', fraction = '', offset = 'Z'] = match;
  const instant = parseInstant(`${date}T${time}${seconds}${offset}`);
  return instant.ok ? sortableTime(instant.ms, fraction) : null;
}

function timeOfTemporal({ kind, text }: Temporal): string | null {
  const fields = fieldsFromText(kind, text);
  if (fields?.kind === 'date') return sortableTime(fields.day * DAY_MS, '');
  if (fields?.kind !== 'date-time') return null;
  const { day, nanos } = pointOf(fields);
  return sortableTime(day * DAY_MS + Math.floor(nanos / 1e9) * 1_000, String(nanos % 1e9).padStart(9, '0'));
}

/** PostgreSQL keeps six digits of a second's fraction. */
function sortableTime(secondMs: number, fraction: string): string | null {
  const second = new Date(secondMs);
  const year = second.getUTCFullYear();
  if (!(year >= 1 && year <= 9_999)) return null;
  return `${second.toISOString().slice(0, 19)}.${fraction.slice(0, 6).padEnd(6, '0')}Z`;
}
