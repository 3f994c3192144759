/** Lists the fields of a form-js schema, so that the engine and the console name an answer in the same words. */
import { isObject } from '../plain-data.ts';

interface Option {
  readonly value?: unknown;
  readonly label?: unknown;
}

interface Component {
  readonly type?: string;
  readonly key?: unknown;
  readonly path?: unknown;
  readonly label?: unknown;
  readonly dateLabel?: unknown;
  readonly readonly?: unknown;
  readonly disabled?: unknown;
  readonly values?: unknown;
  readonly validate?: { readonly required?: unknown };
  readonly components?: readonly Component[];
}

export interface FormField {
  /** The path is dotted, and leaves out the positions of rows. */
  readonly path: string;
  readonly type: string;
  readonly isRequired: boolean;
  /** A label that is computed, or that only repeats the key, is left out. */
  readonly label: string | undefined;
  readonly options: readonly (Option | null)[];
}

export const CHOICE_TYPES: readonly string[] = ['checkbox', 'radio', 'select'];

export function editableFieldsOf({ components = [] }: Component, around = ''): readonly FormField[] {
  return components.flatMap((component) => {
    const { type = '', key = component.path, dateLabel: label = component.label, values } = component;
    if (component.readonly === true || component.disabled === true) return [];
    const path = [around, typeof key === 'string' ? key : ''].filter(Boolean).join('.');
    if (component.components !== undefined) return editableFieldsOf(component, path);
    if (path === around || type === 'button' || type === 'expression') return [];
    const isPlain = typeof label === 'string' && label !== key && !/^$|^=|\{\{/.test(label);
    return {
      path,
      type,
      isRequired: component.validate?.required === true,
      label: isPlain ? label : undefined,
      options: Array.isArray(values) ? values : [],
    };
  });
}

/** Lists the filled fields outside lists. The choices come first, because they are the decision. */
export function answersIn(
  schema: Component,
  variables: unknown,
): readonly (FormField & { value: unknown; choice: string | undefined })[] {
  const rank = ({ type }: FormField): number => Number(!CHOICE_TYPES.includes(type));
  return editableFieldsOf(schema)
    .toSorted((one, other) => rank(one) - rank(other))
    .flatMap((field) => {
      const value = field.path.split('.').reduce(propertyOf, variables) ?? '';
      const label = field.options.find((option) => option?.value === value)?.label;
      return value === '' ? [] : { ...field, value, choice: typeof label === 'string' ? label : undefined };
    });
}

/** Tells whether the path has a value, in any row of the lists on its way. */
export function hasValueAt(data: unknown, path: readonly string[]): boolean {
  const [name, ...rest] = path;
  if (Array.isArray(data)) return data.some((row) => hasValueAt(row, path));
  return name === undefined ? (data ?? '') !== '' : hasValueAt(propertyOf(data, name), rest);
}

/** Returns a copy of the data without the values of these fields. */
export function withoutFields<Data>(data: Data, paths: readonly string[]): Data {
  return paths.reduce<unknown>((rest, path) => without(rest, path.split('.')), data) as Data;
}

function without(data: unknown, path: readonly string[]): unknown {
  const [name = '', ...rest] = path;
  if (Array.isArray(data)) return data.map((row) => without(row, path));
  if (propertyOf(data, name) === undefined) return data;
  const { [name]: value, ...others } = data as Record<string, unknown>;
  return rest.length === 0 ? others : { ...(data as object), [name]: without(value, rest) };
}

function propertyOf(data: unknown, name: string): unknown {
  return isObject(data) && Object.hasOwn(data, name) ? data[name] : undefined;
}
