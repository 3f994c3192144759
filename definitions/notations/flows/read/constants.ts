/** Reads a value that YAML has already parsed, such as `[]` or `{ days: 30 }`, as the FEEL that means the same. */
import { stringLiteral, type Written } from '../../../data/xml/source-text.ts';
import { NamedSchema } from '../../yaml/schema.ts';
import type { YamlValue } from '../../yaml/value.ts';
import { checkExpression, expression, type Kind } from './kinds.ts';

const PART = { $ref: '#/definitions/constant' };

const CONSTANT_SCHEMA = new NamedSchema('constant', {
  description: 'A number, a boolean, null, or a list or mapping of these.',
  type: ['number', 'boolean', 'null', 'array', 'object'],
  items: PART,
  additionalProperties: PART,
});

export const expressionOrConstant: Kind<Written> = {
  what: expression.what,
  schema: { anyOf: [expression.schema, CONSTANT_SCHEMA] },
  read: (value, reader) => {
    const text = value.scalarKind === null ? constantText(value) : null;
    if (text === null) return expression.read(value, reader);
    const written = { text: `=${text}`, place: value.place, inside: value.place };
    return checkExpression(value, written) ? written : null;
  },
};

/** Returns null if the value holds a text, which could mean a string as well as a variable. */
function constantText(value: YamlValue): string | null {
  if (value.isNothing) return value.source === 'null' ? 'null' : null;
  if (value.scalarKind === 'text') return null;
  if (value.scalarKind !== null) return value.written?.text ?? null;
  const items = value.items(() => value.what)?.map(constantText);
  if (items !== undefined) return items.includes(null) ? null : `[${items.join(', ')}]`;
  const entries = value.mapping()?.entries.map((entry) => {
    const text = constantText(entry.value);
    return text === null ? null : `${stringLiteral(entry.key).text}: ${text}`;
  });
  return entries === undefined || entries.includes(null) ? null : `{${entries.join(', ')}}`;
}
