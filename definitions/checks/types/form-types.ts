/** Finds the variables that the form of a user task writes, by the rules of engine/codec/form-check.ts. */
import { isContext, type Context, type Value } from '../../data/values/value.ts';
import { anyType, listOf, simple, type StaticType } from '../../feel/check/static-type.ts';
import type { UserTask } from '../../model/model.ts';
import { findForm, type Form, type Forms } from '../../model/user-task.ts';
import { typeOfSchema } from '../expressions/schema-types.ts';
import { declared, emptyContext, withField, type Field } from './known.ts';

/** A write without a variable sets these fields. If it is open, it may set any other variable too. */
export interface Fields {
  readonly fields: readonly Field[];
  readonly isOpen: boolean;
}

type FormParts = { readonly forms: Forms };

/** A row with more columns gets no type, because adding a column copies the type of the row. */
const MAX_COLUMNS = 200;

export function formOf({ details }: UserTask, forms: Forms): Pick<Form, 'schema' | 'jsonSchema'> | null {
  const key = details?.formId ?? details?.settings.find(([name]) => name === 'formKey')?.[1];
  const form = typeof key === 'string' ? findForm(forms, key) : null;
  const schema = details?.inlineForm ?? form?.schema;
  return schema === undefined ? null : { schema, jsonSchema: form?.jsonSchema ?? null };
}

/** Lists the variables without which the engine refuses every completion of the task. */
export function requiredNamesOf(task: UserTask, forms: Forms): readonly Value[] {
  const form = formOf(task, forms);
  if (form === null) return [];
  if (form.jsonSchema === null) return requiredIn(form.schema, null);
  const { required } = form.jsonSchema;
  return Array.isArray(required) ? (required as readonly Value[]) : [];
}

/** @param variable the variable that holds the container's fields, or null if they are variables themselves */
function requiredIn({ components = [] }: Context, variable: string | null): readonly string[] {
  return (components as readonly Context[]).flatMap((component) => {
    const { type, validate, conditional, readonly, disabled, key = component['path'] } = component;
    const hide = isContext(conditional) ? conditional['hide'] : undefined;
    // An expression may hide or lock the field.
    if ([hide, readonly, disabled].some(Boolean) || type === 'dynamiclist' || type === 'expression')
      return [];
    const name = variable ?? (typeof key === 'string' && key !== '' ? (key.split('.')[0] ?? null) : null);
    if ('components' in component) return requiredIn(component, name);
    return name !== null && isContext(validate) && validate['required'] === true ? [name] : [];
  });
}

export function fieldsOfTask(task: UserTask, parts: FormParts): Fields {
  const form = formOf(task, parts.forms);
  if (form === null) return { fields: [], isOpen: task.writesOnlyFields !== true };
  const { schema, jsonSchema } = form;
  const isOpen = task.listeners !== undefined;
  if (jsonSchema === null) return { fields: fieldsOfComponents(schema, []), isOpen };
  return {
    fields: fieldsOfSchema(jsonSchema, typeOfSchema(jsonSchema, 'full'), []),
    isOpen: isOpen || allowsOthers(jsonSchema),
  };
}

/** Returns the type of the variable that takes the task's `output`. */
export function typeOfSubmission(task: UserTask, parts: FormParts): StaticType {
  const { fields, isOpen } = fieldsOfTask(task, parts);
  if (fields.length === 0 || fields.length > MAX_COLUMNS) return anyType;
  // A nested object also has the properties that the form does not show.
  const entries = new Map(
    fields.map(({ path: [name = '', ...inner], value }) => [name, inner.length === 0 ? value.type : anyType]),
  );
  const required = requiredNamesOf(task, parts.forms).filter((name) => typeof name === 'string');
  return { kind: 'context', entries, required, others: isOpen ? 'possible' : 'impossible' };
}

function allowsOthers(schema: Context): boolean {
  return (schema['additionalProperties'] ?? false) !== false;
}

/** A nested object keeps the properties that the form does not show, so each of its properties is a field. */
function fieldsOfSchema(schema: Value, type: StaticType, path: readonly string[]): readonly Field[] {
  if (isContext(schema) && schema['readOnly'] === true) return [];
  if (!isContext(schema) || !isContext(schema['properties']) || (path.length > 0 && allowsOthers(schema)))
    return [{ path, value: declared(type) }];
  return Object.entries(schema['properties']).flatMap(([name, property]) => {
    const entry = type.kind === 'context' ? type.entries.get(name) : undefined;
    return fieldsOfSchema(property, entry ?? anyType, [...path, name]);
  });
}

function fieldsOfComponents({ components = [] }: Context, around: readonly string[]): readonly Field[] {
  return (components as readonly Context[]).flatMap((component) => {
    const { type, key = component['path'] } = component;
    const path = typeof key === 'string' && key !== '' ? [...around, ...key.split('.')] : around;
    if ('components' in component && type !== 'dynamiclist') return fieldsOfComponents(component, path);
    const isReadOnly =
      type !== 'expression' && (component['readonly'] === true || component['disabled'] === true);
    if (path === around || type === 'button' || isReadOnly) return [];
    return [{ path, value: declared(typeOfComponent(component)) }];
  });
}

function typeOfComponent(component: Context): StaticType {
  switch (component['type']) {
    case 'number':
      return component['serializeToString'] === true ? anyType : simple('number');
    case 'textfield':
    case 'textarea':
    case 'datetime':
      return simple('string');
    case 'checkbox':
      return simple('boolean');
    case 'select':
    case 'radio':
      return typeOfOptions(component);
    case 'checklist':
    case 'taglist':
      return listOf(typeOfOptions(component));
    case 'dynamiclist': {
      const columns = fieldsOfComponents(component, []);
      if (columns.length > MAX_COLUMNS) return listOf(anyType);
      return listOf(
        columns.reduce<StaticType>((row, { path, value }) => withField(row, path, value.type), emptyContext),
      );
    }
    default:
      return anyType;
  }
}

function typeOfOptions({ values, valuesKey, valuesExpression }: Context): StaticType {
  if (!Array.isArray(values) || valuesKey !== undefined || valuesExpression !== undefined) return anyType;
  const options = (values as readonly Value[]).map((option) =>
    isContext(option) ? option['value'] : option,
  );
  return options.length > 0 && options.every((option) => typeof option === 'string')
    ? { kind: 'string', values: options }
    : anyType;
}
