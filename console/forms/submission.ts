/**
 * Translates a task's variables to the data of form-js, and that data to a completion. form-js alone would round long
 * numbers, leave out a list without rows, keep files in the browser, and forget which row is which.
 */
import { isObject } from '../../base/plain-data.ts';
import { exactTextOf, parseJson } from '../api/json.ts';
import {
  fieldsOf,
  isList,
  isSame,
  mapLeaves,
  setAt,
  valueAt,
  type Component,
  type Data,
  type Path,
} from './data.ts';
import { checkSize, filesOf, toStored, type FileRegistry } from './files.tsx';
import { plainDigits } from './number-field.tsx';

/** Under this key, each row of the form's data has its position in the task's variables. A new row has none. */
const ORIGIN = 'sutra:row';

export interface Prepared {
  data: Data;
  /** This maps each file key in `data` to its files. */
  files: Map<string, File[]>;
  /** These strings in `data` stand for numbers that JavaScript would round. */
  longNumbers: Set<unknown>;
}

export function prepare(schema: Component, variables: Data): Prepared {
  const [files, longNumbers] = [new Map<string, File[]>(), new Set<unknown>()];
  const data = mapLeaves(variables, (leaf) => {
    const text = exactTextOf(leaf);
    if (text === null) return leaf;
    // `parseJson` also keeps a number such as 1.50 as text, although a double can hold its value.
    const digits = plainDigits(text);
    if (Number.isFinite(Number(text)) && plainDigits(Number(text)) === digits) return Number(text);
    longNumbers.add(digits);
    return digits;
  }) as Data;
  const visit = (container: Component, scope: Data): void => {
    for (const { field, path } of fieldsOf(container)) {
      const value = valueAt(scope, path);
      if (field.type === 'filepicker' && value !== undefined) {
        const [key, stored] = [`stored::${files.size}`, filesOf(value)];
        if (stored !== null) files.set(key, stored);
        setAt(scope, path, stored === null ? null : key);
      }
      if (!isList(field) || !Array.isArray(value)) continue;
      for (const [index, row] of value.entries()) {
        if (isObject(row)) visit(field, Object.assign(row, { [ORIGIN]: index }));
      }
    }
  };
  visit(schema, data);
  return { data, files, longNumbers };
}

/** A form at the moment at which the person completes it. */
export interface FilledForm {
  variables: Data;
  hiddenVariables: readonly string[];
  longNumbers: ReadonlySet<unknown>;
  /** `initial` is the data of form-js when the form opened, and `data` is its current data. */
  initial: Data;
  data: Data;
  /** The fields and lists that no condition hides, once for each row. */
  shown: readonly { field: Component; path: Path }[];
  registry: FileRegistry;
}

export interface Submission {
  variables: Data;
  rows?: Record<string, (number | null)[]>;
}

/** @throws Error if the files are too large */
export async function submissionOf(form: FilledForm): Promise<Submission> {
  const { data, registry } = form;
  const variables: Data = {};
  const rows = new Map<string, (number | null)[]>();
  // A list comes before the fields of its rows.
  const sent = form.shown
    .filter(({ field, path }) => field.disabled !== true && !isUnseen(form, field, path))
    .toSorted((one, other) => one.path.length - other.path.length);
  checkSize(
    sent.flatMap(({ field, path }) =>
      field.type === 'filepicker' ? registry.getFiles(valueAt(data, path)) : [],
    ),
  );
  for (const { field, path } of sent) {
    const value = valueAt(data, path);
    if (isList(field)) {
      const list: unknown[] = Array.isArray(value) ? value : [];
      setAt(
        variables,
        path,
        list.map(() => ({})),
      );
      rows.set(path.join('.'), list.map(originOf));
    } else if (field.type === 'filepicker') {
      const files = await Promise.all(registry.getFiles(value).map(toStored));
      setAt(variables, path, files.length === 0 ? null : files);
    } else setAt(variables, path, exactValue(form, field, path));
  }
  return rows.size === 0 ? { variables } : { variables, rows: Object.fromEntries(rows) };
}

function originOf(row: unknown): number | null {
  const origin = valueAt(row, [ORIGIN]);
  return typeof origin === 'number' ? origin : null;
}

/** Returns the original value of a field that the user has not changed, or null if the field is changed or its row is new. */
function untouched({ variables, initial, data }: FilledForm, path: Path): { original: unknown } | null {
  const before = path.map((name, index) =>
    typeof name === 'number' ? (originOf(valueAt(data, path.slice(0, index + 1))) ?? -1) : name,
  );
  if (before.includes(-1) || !isSame(valueAt(initial, before), valueAt(data, path))) return null;
  return { original: valueAt(variables, before) };
}

/**
 * A field that could not show its variable, and that the person has left alone, must not overwrite it. Only a task of an earlier
 * release withholds what its form names.
 */
function isUnseen(form: FilledForm, field: Component, path: Path): boolean {
  const rowIndex = path.findIndex((part) => typeof part === 'number');
  const whole = rowIndex === -1 ? path : path.slice(0, rowIndex);
  const nearest = whole
    .map((_, index) => valueAt(form.variables, whole.slice(0, index + 1)))
    .findLast((each) => each !== undefined);
  if (isWithheld(nearest) || form.hiddenVariables.includes(String(path[0])))
    return isSame(valueAt(form.initial, whole), valueAt(form.data, whole));
  const [left, value] = [untouched(form, path), valueAt(form.data, path)];
  if (left === null) return false;
  if (isList(field)) return isSame(value, []) && !Array.isArray(left.original);
  if (isWithheld(left.original)) return true;
  const isBlank = (each: unknown): boolean => (each ?? '') === '';
  return isBlank(value) && !isBlank(left.original);
}

function isWithheld(value: unknown): boolean {
  return valueAt(value, ['withheld']) !== undefined;
}

function exactValue(form: FilledForm, field: Component, path: Path): unknown {
  const value = valueAt(form.data, path);
  if (field.type === 'number')
    return typeof value === 'string' && field.serializeToString !== true ? parseJson(value) : value;
  if (field.type === 'textarea') return value;
  if (field.type !== 'textfield')
    return mapLeaves(value, (leaf) => (form.longNumbers.has(leaf) ? parseJson(String(leaf)) : leaf));
  // An unchanged string is sent as it was, because a single-line field turns its line breaks into spaces.
  const original = untouched(form, path)?.original;
  return typeof original === 'string' ? original : value;
}
