/**
 * Checks a submission against the form of a user task. A browser checks too, but a request need not come from a browser.
 *
 * - Only editable fields are written. Any other variable is refused, and so is a changed read-only field.
 * - A field with a dotted key changes that property, and keeps the other properties of its variable.
 * - A row of a list keeps the properties that the form does not show, wherever the row has moved.
 */
import { runAtOnce, type Steps } from '../../base/steps.ts';
import { toPlainJson } from '../../definitions/data/values/plain-json.ts';
import { isContext, ownProperty, type Context, type Value } from '../../definitions/data/values/value.ts';
import type { Form } from '../../definitions/model/user-task.ts';
import { checkComponents, type CheckedForm, type FieldError, type FormBase } from './form-components.ts';
import { MAX_FORM_ROWS, originsError, rowsOf, valueAt } from './form-rows.ts';
import { isBlank, isShownValue } from './form-values.ts';
import { compileValidator, type Validator } from './validate.ts';

export function checkForm({ schema, jsonSchema }: Form, submitted: Context, data: FormBase): CheckedForm {
  for (const [field, { length }] of Object.entries(data.origins)) {
    const list = valueAt(submitted, field.split('.'));
    if (Array.isArray(list) && list.length === length && length <= MAX_FORM_ROWS) continue;
    const message = `must be a list of as many rows as "rows" names, and of at most ${MAX_FORM_ROWS}`;
    return { variables: {}, errors: [{ field: field.slice(0, 300), message }] };
  }
  return jsonSchema === null
    ? checkComponents(schema, submitted, data)
    : checkJsonSchema(jsonSchema, submitted, data);
}

const validators = new WeakMap<Context, Validator>();

export function* formValidatorOf(schema: Context): Steps<Validator> {
  const validator = validators.get(schema) ?? (yield* compileValidator(schema));
  validators.set(schema, validator);
  return validator;
}

function checkJsonSchema(schema: Context, submitted: Context, data: FormBase): CheckedForm {
  const errors: FieldError[] = [];
  const { variables, checked } = editable(schema, submitted, data, '', errors);
  const violation = runAtOnce(formValidatorOf(schema))(checked, toPlainJson(checked).length);
  if (violation === 'too-costly') errors.push({ field: '', message: 'takes too long to check' });
  else if (violation !== null) {
    const { path, keyword, message, property = [] } = violation;
    const field = path.split('/').slice(1).concat(property).join('.');
    const isMissing = /^(?:required|dependentRequired|dependencies)$/.test(keyword);
    errors.push({ field, message: isMissing ? 'is required' : message });
  }
  return { variables, errors };
}

interface Edited {
  /** These values are written to the instance. */
  readonly variables: Context;
  /** The schema checks these values. They include read-only properties, but no empty fields, which a browser sends as null or ''. */
  readonly checked: Context;
}

function editable(
  schema: Context,
  submitted: Context,
  data: FormBase,
  prefix: string,
  errors: FieldError[],
): Edited {
  const { shown, stored, origins } = data;
  const properties = contextAt(schema, 'properties');
  const isOpen = (schema['additionalProperties'] ?? false) !== false;
  const [variables, checked] = [new Map<string, Value>(), new Map<string, Value>()];
  for (const name of new Set([...Object.keys(properties), ...Object.keys(submitted)])) {
    const [property, value = null] = [contextAt(properties, name), ownProperty(submitted, name)];
    const field = `${prefix}${name}`;
    const isListed = Object.hasOwn(properties, name);
    if (!isOpen && !isListed) errors.push({ field, message: 'is no field of the form' });
    else if (property['readOnly'] === true || (!isListed && (ownProperty(stored, name) ?? null) !== null)) {
      // An additional property may be new, but must not replace what an earlier step has decided.
      const current = ownProperty(shown, name) ?? null;
      if (!isShownValue(value, current ?? property['default'] ?? null))
        errors.push({
          field,
          message: isListed ? 'is read-only' : 'is no field of the form, and has a value already',
        });
      if (current !== null) checked.set(name, current);
    } else if (isContext(value) && isContext(property['properties'])) {
      const before = contextAt(stored, name);
      const inner = editable(
        property,
        value,
        { shown: contextAt(shown, name), stored: before, origins },
        `${field}.`,
        errors,
      );
      checked.set(name, inner.checked);
      if (Object.keys(inner.variables).length > 0) variables.set(name, { ...before, ...inner.variables });
    } else if (Object.hasOwn(origins, field) && Array.isArray(value)) {
      const rows = editableRows(contextAt(property, 'items'), value, name, data, field, errors);
      variables.set(
        name,
        rows.map((row) => row.variables),
      );
      checked.set(
        name,
        rows.map((row) => row.checked),
      );
    } else if (Object.hasOwn(submitted, name) && !(isBlank(value) && isContext(property['properties']))) {
      variables.set(name, isBlank(value) ? null : value);
      if (!isBlank(value)) checked.set(name, value);
    }
  }
  return { variables: Object.fromEntries(variables), checked: Object.fromEntries(checked) };
}

/** Merges submitted rows with the stored rows that the request names as their origins. Other lists are replaced as a whole. */
function editableRows(
  items: Context,
  rows: Value,
  name: string,
  { shown, stored, origins }: FormBase,
  field: string,
  errors: FieldError[],
): readonly Edited[] {
  const [shownRows, storedRows] = [rowsOf(ownProperty(shown, name)), rowsOf(ownProperty(stored, name))];
  const from = origins[field] ?? [];
  const message = (rows as readonly Value[]).every(isContext)
    ? originsError(from, shownRows.length)
    : 'must be a list of objects';
  if (message !== null) errors.push({ field, message });
  return rowsOf(rows).map((row, index) => {
    const [shownRow = {}, before = {}] = [shownRows[from[index] ?? -1], storedRows[from[index] ?? -1]];
    const { variables, checked } = editable(
      items,
      row,
      { shown: shownRow, stored: before, origins },
      `${field}.${index}.`,
      errors,
    );
    // The schema may require a property that no field can show.
    const kept = Object.entries(before).filter(
      ([key]) => !Object.hasOwn(row, key) && Object.hasOwn(contextAt(items, 'properties'), key),
    );
    return { variables: { ...before, ...variables }, checked: { ...Object.fromEntries(kept), ...checked } };
  });
}

function contextAt(context: Context, name: string): Context {
  const value = ownProperty(context, name);
  return isContext(value) ? value : {};
}
