/** Reads the values of a flow, such as inputs and bodies. Only `=` begins an expression there, and any other string is text. */
import { getOrAdd } from '../../../../base/get-or-add.ts';
import { joined, stringLiteral, type Written } from '../../../data/xml/source-text.ts';
import type { YamlFile } from '../../yaml/reader.ts';
import { NamedSchema } from '../../yaml/schema.ts';
import type { YamlValue } from '../../yaml/value.ts';
import { checkExpression, expression, isOfOtherEngine, type Kind } from './kinds.ts';

const texts = new WeakMap<YamlFile, Written[]>();

/** Lists the texts that have been read as values of the file. */
export function textsIn(file: YamlFile): Written[] {
  return getOrAdd(texts, file, () => []);
}

/** Reads a scalar, and gives the FEEL that means the same. */
export const scalarValue: Kind<Written> = {
  what: 'a text, a number, or an expression after =',
  schema: new NamedSchema('value', {
    description: 'FEEL after "=". Any other string is text.',
    type: ['string', 'number', 'boolean'],
  }),
  read: (value, reader) => {
    const { scalar, written } = value;
    if (typeof scalar !== 'string' || written === null) return expression.read(value, reader);
    if (scalar.trimStart().startsWith('=') || isOfOtherEngine(scalar)) return expression.read(value, reader);
    textsIn(value.file).push(written);
    // A block scalar keeps its line breaks, which `written` has lost.
    const literal = stringLiteral({ ...written, text: scalar });
    return checked(value, joined(written, ['=', literal]));
  },
};

const PART = { $ref: '#/definitions/constant' };

const CONSTANT_SCHEMA = new NamedSchema('constant', {
  description: 'A number, a boolean, null, or a list or mapping of these.',
  type: ['number', 'boolean', 'null', 'array', 'object'],
  items: PART,
  additionalProperties: PART,
});

/** Also reads a value that YAML has already parsed, such as `[]` or `{ days: 30 }`. */
export const anyValue: Kind<Written> = {
  what: scalarValue.what,
  schema: { anyOf: [scalarValue.schema, CONSTANT_SCHEMA] },
  read: (value, reader) => {
    const text = value.scalarKind === null ? constantText(value) : null;
    if (text === null) return scalarValue.read(value, reader);
    return checked(value, { text: `=${text}`, place: value.place, inside: value.place });
  },
};

function checked(value: YamlValue, written: Written): Written | null {
  return checkExpression(value, written) ? written : null;
}

/** Returns null if the value holds a string. Such a list or mapping is written as one expression. */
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
