/** Reads the JSON of a form. */
import { quoteText } from '../../../base/quote-text.ts';
import { defaultJsonLimits, parseExactJsonFile } from '../../data/values/exact-json.ts';
import { isContext, type Context, type Value } from '../../data/values/value.ts';

export const MAX_FORM_BYTES = 1_048_576;

/** Parses a form-js schema. Returns an error message if it is invalid. */
export function parseForm(content: Uint8Array): Context | string {
  const schema = parseObject(content);
  return typeof schema === 'string' ? schema : (componentsProblem(schema['components']) ?? schema);
}

export function parseObject(content: Uint8Array): Context | string {
  if (content.length > MAX_FORM_BYTES)
    return `it has ${content.length} bytes, and the limit is ${MAX_FORM_BYTES}`;
  const parsed = parseExactJsonFile(content, { ...defaultJsonLimits, numbers: 'doubles' });
  if (!parsed.ok) return parsed.message;
  const value = parsed.value as Value;
  return isContext(value) ? value : 'it must be a JSON object';
}

function componentsProblem(components: Value | undefined): string | null {
  if (!Array.isArray(components)) return '"components" must be a list';
  for (const component of components as readonly Value[]) {
    if (!isContext(component) || typeof component['type'] !== 'string')
      return 'each component must be an object with a "type"';
    const { components: inner, validate } = component;
    const pattern = isContext(validate) ? validate['pattern'] : undefined;
    if (typeof pattern === 'string' && !isPattern(pattern))
      return `the pattern ${quoteText(pattern)} is no regular expression`;
    const problem = inner === undefined ? null : componentsProblem(inner);
    if (problem !== null) return problem;
  }
  return null;
}

function isPattern(pattern: string): boolean {
  try {
    return new RegExp(pattern).source !== '';
  } catch {
    return false;
  }
}
