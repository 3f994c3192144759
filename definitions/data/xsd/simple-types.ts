/**
 * Reads text as a value of a simple type. Source: XSD 1.0 Part 2.
 *
 * libxml2 decides whether a document is valid, but it does not tell which member of a union a string belongs to. So the facets
 * are also checked here, as far as they can tell a number or a boolean from a string that looks like one.
 */
import { readNumberLiteral } from '../values/number-literal.ts';
import { compare, isFeelNumber, toDecimal, type FeelNumber } from '../values/number.ts';
import type { Value } from '../values/value.ts';

export interface SimpleType {
  readonly kind: 'string' | 'temporal' | 'number' | 'boolean' | 'list' | 'union';
  readonly whiteSpace: string;
  /** A list has its item type here, and a union its members in their order. */
  readonly members: readonly SimpleType[];
  /** A string of this type passes all of these tests, once its white space is normalised. */
  readonly tests: readonly Test[];
  /** An enumeration allows only these texts. */
  readonly choices?: readonly string[] | undefined;
}

type Test = (text: string) => boolean;

/** Maps the name of each facet of one restriction to its values. */
export type Facets = ReadonlyMap<string, readonly string[]>;

export const STRING: SimpleType = { kind: 'string', whiteSpace: 'preserve', members: [], tests: [] };

const NUMBER = /^([-+]?)(?=\.?\d)(\d*)(?:\.(\d*))?([eE][-+]?\d+)?$/;
const DOUBLE = new RegExp(`${NUMBER.source}|^(?:[-+]?INF|NaN)$`);
const BOOLEAN = /^(?:true|false|1|0)$/;
const NAME = /^[\p{L}_]\S*$/u;

const INTEGER_RANGES: ReadonlyMap<string, readonly [min: string | null, max: string | null]> = new Map([
  ['integer', [null, null]],
  ['positiveInteger', ['1', null]],
  ['nonNegativeInteger', ['0', null]],
  ['negativeInteger', [null, '-1']],
  ['nonPositiveInteger', [null, '0']],
  ['long', ['-9223372036854775808', '9223372036854775807']],
  ['int', ['-2147483648', '2147483647']],
  ['short', ['-32768', '32767']],
  ['byte', ['-128', '127']],
  ['unsignedLong', ['0', '18446744073709551615']],
  ['unsignedInt', ['0', '4294967295']],
  ['unsignedShort', ['0', '65535']],
  ['unsignedByte', ['0', '255']],
]);

/** These patterns roughly recognise the built-in types that stay strings. The string types that are not listed are names. */
const TEXT_FORMS: readonly (readonly [types: RegExp, form: RegExp])[] = [
  [/^(?:token|anyURI)$/, /^/],
  [/^NMTOKEN$/, /^[^ +]+$/],
  [/^gYear$/, /^-?\d{4,}(?:Z|[-+]\d\d:\d\d)?$/],
  [/^(?:date|dateTime|time|g[A-Z]\w+)$/, /^-?\d*[-:]\S*$(?<!^-[\d.]+)/],
  [/^duration$/, /^-?P/],
  [/^hexBinary$/, /^(?:[\da-f]{2})*$/i],
  [/^base64Binary$/, /^(?:[\w+/=]{4} ?)*$/],
];

export function builtInType(name: string): SimpleType {
  if (name === 'string' || name === 'anyType' || name === 'anySimpleType') return STRING;
  if (name === 'normalizedString') return { ...STRING, whiteSpace: 'replace' };
  if (name === 'boolean') return atomic('boolean', BOOLEAN);
  if (name === 'float' || name === 'double') return atomic('number', DOUBLE);
  if (name === 'decimal') return atomic('number', /^[-+]?(?:\d+(?:\.\d*)?|\.\d+)$/);
  if (name === 'NMTOKENS') return composedType('list', [builtInType('NMTOKEN')]);
  if (name === 'IDREFS' || name === 'ENTITIES') return composedType('list', [atomic('string', NAME)]);
  const range = INTEGER_RANGES.get(name);
  if (range === undefined)
    return atomic(
      /^(?:date|time|duration|g[A-Z])/.test(name) ? 'temporal' : 'string',
      TEXT_FORMS.find(([types]) => types.test(name))?.[1] ?? NAME,
    );
  const facets = new Map<string, string[]>();
  if (range[0] !== null) facets.set('minInclusive', [range[0]]);
  if (range[1] !== null) facets.set('maxInclusive', [range[1]]);
  return restrictedType(atomic('number', /^[-+]?\d+$/), facets);
}

function atomic(kind: SimpleType['kind'], form: RegExp): SimpleType {
  return { kind, whiteSpace: 'collapse', members: [], tests: [(text) => form.test(text)] };
}

export function composedType(kind: 'list' | 'union', members: readonly SimpleType[]): SimpleType {
  const isOfMember: Test = (text) => members.some((member) => isOfType(text, member));
  if (kind === 'union') return { kind, whiteSpace: 'preserve', members, tests: [isOfMember] };
  return { kind, whiteSpace: 'collapse', members, tests: [(text) => itemsOf(text).every(isOfMember)] };
}

export function restrictedType(base: SimpleType, facets: Facets): SimpleType {
  // Only `enumeration` and `pattern` can repeat, and then one of them must hold.
  const tests = [...facets].map(
    ([name, values]): Test =>
      (text) =>
        values.some((value) => holds(name, value, text, base)),
  );
  const whiteSpace = facets.get('whiteSpace')?.[0]?.trim() ?? base.whiteSpace;
  const choices = facets.get('enumeration')?.map((text) => normalised(text, base)) ?? base.choices;
  return { ...base, whiteSpace, choices, tests: [...base.tests, ...tests] };
}

function holds(facet: string, bound: string, text: string, { kind }: SimpleType): boolean {
  if (facet === 'pattern') return matchesPattern(text, bound);
  const [number, limit] = kind === 'number' ? [numberOf(text), numberOf(bound.trim())] : [];
  if (isFeelNumber(number) && isFeelNumber(limit)) return NUMBER_FACETS[facet]?.(number, limit) ?? true;
  if (facet === 'enumeration') return text === bound;
  const { length } = kind === 'list' ? itemsOf(text) : text;
  if (facet === 'minLength') return length >= Number(bound);
  if (facet === 'maxLength') return length <= Number(bound);
  return facet !== 'length' || length === Number(bound);
}

const NUMBER_FACETS: Readonly<Record<string, (number: FeelNumber, limit: FeelNumber) => boolean>> = {
  enumeration: (number, limit) => compare(number, limit) === 0,
  minInclusive: (number, limit) => compare(number, limit) >= 0,
  minExclusive: (number, limit) => compare(number, limit) > 0,
  maxInclusive: (number, limit) => compare(number, limit) <= 0,
  maxExclusive: (number, limit) => compare(number, limit) < 0,
  totalDigits: (number, limit) => compare(toDecimal(number).precision(true), limit) <= 0,
  fractionDigits: (number, limit) => compare(toDecimal(number).decimalPlaces(), limit) <= 0,
};

/** XSD has these escapes and JavaScript does not. The replacements are right for the characters of numbers and booleans. */
const PATTERN_ESCAPES: Readonly<Record<string, string>> = {
  '\\-': '\\x2d',
  '\\i': '\\p{L}',
  '\\I': '\\P{L}',
  '\\c': '\\S',
  '\\C': '\\s',
  '\\p{IsBasicLatin}': '\\p{ASCII}',
  '^': '\\^',
  $: '\\$',
};

function matchesPattern(text: string, pattern: string): boolean {
  const source = pattern
    .replaceAll(
      /\\p\{Is[\w-]+\}|\\.|\[\^|[$^]/g,
      (part) => PATTERN_ESCAPES[part] ?? (part.startsWith('\\p{') ? '\\P{ASCII}' : part),
    )
    // A class from which another is subtracted becomes a look-ahead.
    .replaceAll(/\[([^[\]]+)-(\[[^[\]]+\])\]/g, '(?:(?!$2)[$1])');
  try {
    return new RegExp(`^(?:${source})$`, 'u').test(text);
  } catch {
    // A union member with an untranslatable pattern is skipped, so that a later member can still read the string as a number.
    return false;
  }
}

function isOfType(text: string, type: SimpleType): boolean {
  const normal = normalised(text, type);
  return type.tests.every((test) => test(normal));
}

function normalised(text: string, { whiteSpace }: SimpleType): string {
  if (whiteSpace === 'preserve') return text;
  return whiteSpace === 'replace' ? text.replaceAll(/[\t\n\r]/g, ' ') : itemsOf(text).join(' ');
}

function itemsOf(text: string): readonly string[] {
  return text.match(/[^ \t\n\r]+/g) ?? [];
}

function numberOf(text: string): FeelNumber | null {
  const [, sign, whole, fraction, exponent = ''] = NUMBER.exec(text) ?? [];
  if (whole === undefined) return null;
  return readNumberLiteral(
    `${sign === '-' ? '-' : ''}${whole.replace(/^0+/, '') || '0'}.${fraction || '0'}${exponent}`,
  );
}

/**
 * Converts a string to its type. A string that is not valid for the type is returned unchanged.
 * @param onInexact is called for a valid number that cannot be kept exactly, which then stays a string too
 */
export function simpleValue(text: string, type: SimpleType, onInexact?: () => void): Value {
  const { kind, members } = type;
  if (kind === 'string' || kind === 'temporal') return normalised(text, type);
  if (kind === 'list') return itemsOf(text).map((item) => simpleValue(item, members[0] ?? STRING, onInexact));
  if (kind === 'union')
    return simpleValue(text, members.find((member) => isOfType(text, member)) ?? STRING, onInexact);
  const trimmed = text.trim();
  if (kind === 'boolean') return BOOLEAN.test(trimmed) ? isTrue(trimmed) : text;
  const number = numberOf(trimmed);
  if (number === null && DOUBLE.test(trimmed)) onInexact?.();
  return number ?? text;
}

export function isTrue(text: string | null | undefined): boolean {
  return /^(?:true|1)$/.test(text?.trim() ?? '');
}
