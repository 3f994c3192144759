/** Checks the value of one field by the rules of form-js. Source: form-js, Validator. */
import { readNumberLiteral } from '../../definitions/data/values/number-literal.ts';
import { toText } from '../../definitions/data/values/number-text.ts';
import { compare, isFeelNumber, toDecimal, type FeelNumber } from '../../definitions/data/values/number.ts';
import { toPlainJson } from '../../definitions/data/values/plain-json.ts';
import { isContext, ownProperty, type Context, type Value } from '../../definitions/data/values/value.ts';
import { boundedCheck } from './bounded-check.ts';

/** Gives a property of a component, which may be FEEL after `=`. */
export type Resolve = (property: Value | undefined) => Value;

const FORMATS: ReadonlyMap<Value, string> = new Map([
  ['email', String.raw`^[^\s@]+@[^\s@]+$`],
  ['phone', String.raw`\d`],
]);

export function isBlank(value: Value): boolean {
  return value === null || value === '';
}

/** Returns whether a browser may submit `value` for a field that shows `shown` and was not edited. */
export function isShownValue(value: Value, shown: Value): boolean {
  if (isBlank(value) || (shown === null && (value === false || (Array.isArray(value) && value.length === 0))))
    return true;
  if (Array.isArray(value))
    return (
      Array.isArray(shown) &&
      (value as readonly Value[]).every((item, index) =>
        isShownValue(item, (shown as readonly Value[])[index] ?? null),
      )
    );
  if (!isContext(value)) return displayText(value) === displayText(shown);
  return Object.entries(value).every(([name, inner]) =>
    isShownValue(inner, (isContext(shown) ? ownProperty(shown, name) : null) ?? null),
  );
}

function displayText(value: Value): string {
  return isFeelNumber(value) ? toText(value) : toPlainJson(value).replace(/^"|"$/g, '');
}

/** Returns why the value is invalid, as the rest of a sentence. @param options the values of a choice, or null to allow any */
export function valueError(
  field: Context,
  value: Value,
  options: readonly Value[] | null,
  resolve: Resolve,
): string | null {
  const rules = isContext(field['validate']) ? field['validate'] : {};
  const isEmpty =
    isBlank(value) ||
    (field['type'] === 'checkbox' && value === false) ||
    (Array.isArray(value) && value.length === 0);
  if (isEmpty && rules['required'] === true) return 'is required';
  if (isBlank(value)) return null;
  const isOption = (one: Value): boolean =>
    options?.some((option) => toPlainJson(option) === toPlainJson(one)) ?? true;
  switch (field['type']) {
    case 'number':
      return numberError(field, value, resolve(rules['min']), resolve(rules['max']));
    case 'textfield':
    case 'textarea':
    case 'datetime':
      return typeof value === 'string' ? textError(value, rules, resolve) : 'must be a string';
    case 'checkbox':
      return typeof value === 'boolean' ? null : 'must be true or false';
    case 'select':
    case 'radio':
      return isOption(value) ? null : 'must be one of the options';
    case 'checklist':
    case 'taglist':
      return Array.isArray(value) && (value as readonly Value[]).every(isOption)
        ? null
        : 'must be a list of the options';
    default:
      return null;
  }
}

function numberError(
  { serializeToString, decimalDigits }: Context,
  value: Value,
  min: Value,
  max: Value,
): string | null {
  const number = serializeToString === true || isFeelNumber(value) ? numberOf(value) : null;
  if (number === null) return 'must be a number';
  const [least, most] = [numberOf(min), numberOf(max)];
  if (least !== null && compare(number, least) < 0) return `must be at least ${toText(least)}`;
  if (most !== null && compare(number, most) > 0) return `must be at most ${toText(most)}`;
  if (typeof decimalDigits !== 'number' || toDecimal(number).decimalPlaces() <= decimalDigits) return null;
  return decimalDigits === 0 ? 'must be a whole number' : `must have at most ${decimalDigits} decimal places`;
}

function numberOf(value: Value): FeelNumber | null {
  if (isFeelNumber(value)) return value;
  return typeof value === 'string' && /^-?(?:0|[1-9]\d{0,99})(?:\.\d{1,100})?$/.test(value)
    ? readNumberLiteral(value)
    : null;
}

function textError(text: string, rules: Context, resolve: Resolve): string | null {
  const [least, most] = [numberOf(resolve(rules['minLength'])), numberOf(resolve(rules['maxLength']))];
  const { length } = text.trim();
  if (least !== null && compare(length, least) < 0) return `must have at least ${toText(least)} characters`;
  if (most !== null && compare(length, most) > 0) return `must have at most ${toText(most)} characters`;
  const format = rules['validationType'] ?? null;
  const pattern = FORMATS.get(format) ?? rules['pattern'];
  if (typeof pattern !== 'string') return null;
  const matches = boundedCheck({ pattern }, () => new RegExp(pattern).test(text))(text, text.length);
  if (matches === true) return null;
  return typeof format === 'string' && FORMATS.has(format)
    ? `is no valid ${format}`
    : `must match the pattern ${pattern}`;
}
