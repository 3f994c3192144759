/** The kinds of single value. Flows have their own, which keep the written text for the BPMN that they compile to. */
import type { Place } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { compileExpression, FeelSyntaxError, type CompiledExpression } from '../../feel.ts';
import { checked, mapped, withSchema, type Kind } from './kinds.ts';
import type { Schema } from './schema.ts';
import type { YamlValue } from './value.ts';

function scalar<Value>(
  what: string,
  schema: Schema,
  isOfKind: (found: unknown) => found is Value,
): Kind<Value> {
  return { what, schema, read: (value) => (isOfKind(value.scalar) ? value.scalar : value.mustBe(what)) };
}

export const text = scalar(
  'text (in quotes when it looks like a number)',
  { type: 'string' },
  (found) => typeof found === 'string',
);
export const flag = scalar('true or false', { type: 'boolean' }, (found) => typeof found === 'boolean');
export const anyNumber = scalar('a number', { type: 'number' }, (found) => typeof found === 'number');
const anyInteger = scalar('a whole number', { type: 'integer' }, (found): found is number =>
  Number.isSafeInteger(found),
);

/** The text of an ISO-8601 duration. Its user parses it, because only some allow months. */
export const durationText = withSchema(text, { title: 'duration', pattern: '^P' });

/** The kind of a key that is accepted and has no effect. */
export const anything: Kind<true> = { what: 'any value', schema: {}, read: () => true };

export function number(minimum: number, maximum: number, kind = anyNumber): Kind<number> {
  return checked(withSchema(kind, { minimum, maximum }), (read, { what }) =>
    read >= minimum && read <= maximum ? null : `${what} is ${read}; it must be ${minimum} to ${maximum}`,
  );
}

export function integer(minimum: number, maximum: number): Kind<number> {
  return number(minimum, maximum, anyInteger);
}

/** Creates a reader that accepts only the given words. With `isSecret`, the error does not quote the value. */
export function choice<const Word extends string>(
  allowed: readonly Word[],
  { isSecret = false } = {},
): Kind<Word> {
  return mapped(withSchema(text, { enum: allowed }), (read, value) => {
    const found = allowed.find((word) => word === read);
    const quoted = isSecret ? '' : `is ${quoteText(read)}; it `;
    return found ?? value.invalid(`${value.what} ${quoted}must be one of ${allowed.join(', ')}`);
  });
}

/** Creates the reader of a string that must match a pattern. `message` is the error if it does not. */
export function matching(pattern: RegExp, message: string): Kind<string> {
  return checked(text, (read) => (pattern.test(read) ? null : message));
}

/** Creates the reader of a list of strings, each with its place. `rule` is the error for any other value. */
export function textList(isItem: (item: string) => boolean, rule: string): Kind<ReadonlyMap<string, Place>> {
  return {
    what: 'a list',
    schema: { type: 'array', items: text.schema },
    read: (value) => {
      const items = value.items(() => value.what);
      if (items === null) return value.invalid(rule);
      const places = new Map<string, Place>();
      for (const item of items) {
        if (typeof item.scalar === 'string' && isItem(item.scalar)) places.set(item.scalar, item.place());
        else item.invalid(rule);
      }
      return places;
    },
  };
}

const expressionSource = scalar(
  'a FEEL expression',
  { title: 'expression', type: ['string', 'number'] },
  (found) => typeof found === 'string' || typeof found === 'number',
);

/** A FEEL expression. A plain number, as in `priority: 5`, also counts as one. */
export const expression: Kind<CompiledExpression> = mapped(expressionSource, (source, value) => {
  try {
    return compileExpression(String(source));
  } catch (error) {
    if (!(error instanceof FeelSyntaxError)) throw error;
    const place = value.placeInside(indexOf(String(source), error));
    return value.error(error.code, `${value.what}: ${error.message}`, place);
  }
});

/** Returns the place of the character at `offset` in the expression that was read from this value. */
export function placeInExpression(value: YamlValue, compiled: CompiledExpression, offset: number): Place {
  // Only white space and an equals sign can precede the expression.
  return value.placeInside(String(value.scalar).trimEnd().length - compiled.text.length + offset);
}

/** The index in `source` of the place that the error names. */
export function indexOf(source: string, { line, column }: FeelSyntaxError): number {
  const lines = source.split(/\r\n|\r|\n/);
  const before = lines.slice(0, line - 1).reduce((length, one) => length + one.length + 1, 0);
  return before + column - 1;
}
