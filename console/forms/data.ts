/** Reads and writes the plain data that form-js holds, by the paths of a form's fields. */
import { isObject } from '../../base/plain-data.ts';

export type Data = Record<string, unknown>;
export type Path = readonly (string | number)[];

export interface Component {
  type?: string;
  key?: string;
  path?: string;
  text?: string;
  isRepeating?: boolean;
  disabled?: boolean;
  serializeToString?: boolean;
  components?: readonly Component[];
}

export function isList({ type, isRepeating }: Component): boolean {
  return type === 'dynamiclist' && isRepeating === true;
}

export function isSame(one: unknown, other: unknown): boolean {
  return JSON.stringify(one) === JSON.stringify(other);
}

export function valueAt(data: unknown, path: Path): unknown {
  return path.reduce<unknown>(
    (value, name) =>
      typeof value === 'object' && value !== null && Object.hasOwn(value, name)
        ? (value as Data)[name]
        : undefined,
    data,
  );
}

export function setAt(data: Data, [name = '', ...rest]: Path, value: unknown): void {
  if (name === '__proto__') throw new Error('A form cannot have a field named __proto__.');
  if (rest.length === 0) data[name] = value;
  else {
    if (typeof valueAt(data, [name]) !== 'object' || data[name] === null) data[name] = {};
    setAt(data[name] as Data, rest, value);
  }
}

export function mapLeaves(value: unknown, change: (leaf: unknown) => unknown): unknown {
  if (Array.isArray(value)) return value.map((part) => mapLeaves(part, change));
  // Only plain objects are entered. A long number has no prototype, and a FEEL date is an instance of a class.
  if (!isObject(value) || Object.getPrototypeOf(value) !== Object.prototype) return change(value);
  return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, mapLeaves(part, change)]));
}

/** Returns the fields and lists of a form or of one row, each with its path relative to that container. */
export function fieldsOf(
  { components = [] }: Component,
  around: Path = [],
): { field: Component; path: Path }[] {
  return components.flatMap((field) => {
    const key = field.key ?? field.path ?? '';
    const path = key === '' ? around : [...around, ...key.split('.')];
    if (field.components !== undefined && !isList(field)) return fieldsOf(field, path);
    return key === '' || field.type === 'button' ? [] : [{ field, path }];
  });
}
