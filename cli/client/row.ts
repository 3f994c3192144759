/**
 * A row is a JSON object from the engine. Its readers return null or an empty value for a missing or mistyped field, because
 * the answer comes from another program and many of its fields are optional.
 */
import { isObject } from '../../base/plain-data.ts';
import { isFeelNumber } from '../../definitions/data/values/number.ts';

export type Row = Readonly<Record<string, unknown>>;

export function stringField(row: Row, name: string): string | null {
  const value = row[name];
  return typeof value === 'string' ? value : null;
}

/** Answers are parsed exactly, so a number with many digits, such as a third, arrives as a decimal. */
export function numberOf(row: Row, name: string): number | null {
  const value = row[name];
  return isFeelNumber(value) ? Number(value) : null;
}

export function stringListField(row: Row, name: string): readonly string[] {
  const value = row[name];
  return Array.isArray(value) ? value.filter((item) => typeof item === 'string') : [];
}

export function rowOf(row: Row, name: string): Row | null {
  const value = row[name];
  return isObject(value) ? value : null;
}

export function rowsOf(row: Row, name: string): readonly Row[] {
  const value = row[name];
  return Array.isArray(value) ? value.filter(isObject) : [];
}

/** Formats a string, number or boolean field for display. Any other field gives an empty string. */
export function shown(row: Row, name: string): string {
  const value = row[name];
  return typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean'
    ? String(value)
    : '';
}
