/**
 * Reads a JSON Schema as the FEEL type of the values that satisfy it.
 *
 * A type never says more than the schema, so a part that is not read (`if`, an external reference) may be anything. Formats are
 * ignored: a date in JSON is a string. An undeclared property is impossible if `additionalProperties` is false, and unlikely if
 * that keyword is absent. Each schema is read once, even if it refers to itself.
 *
 * A full reading also takes `enum`, `required`, `anyOf` and `oneOf`, and treats a schema with `properties` as an object's.
 * Only the basic reading gives errors. A mistake that only the full one shows is a warning.
 *
 * Source: JSON Schema, draft 2020-12.
 */
import { isObject } from '../../../base/plain-data.ts';
import { referredBy } from '../../../base/schema-references.ts';
import {
  anyType,
  listOf,
  membersOf,
  openContext,
  simple,
  unionOf,
  type ContextType,
  type StaticType,
  type Choice,
  type NumberLimits,
} from '../../feel/check/static-type.ts';

export type SchemaObject = Readonly<Record<string, unknown>>;

/** These keywords may add properties or restrict a value. An object's type stays open if its schema has one of them. */
const otherKeywords = [
  'anyOf',
  'oneOf',
  'if',
  'then',
  'else',
  'dependentSchemas',
  'unevaluatedProperties',
  '$dynamicRef',
  '$recursiveRef',
];
/** A schema that is nested more deeply has the type `any`. */
const MAX_DEPTH = 50;
/** After this many properties have been merged for `allOf` and `$ref`, further combined schemas have the type `any`. */
const MAX_COMBINED = 100_000;

export type SchemaReading = 'basic' | 'full';

export function typeOfSchema(schema: unknown, reading: SchemaReading = 'basic'): StaticType {
  return new SchemaReader(schema, reading).typeOf(schema, 0);
}

/**
 * Returns the type of the messages that a folder of schemas accepts (engine/codec/validate.ts).
 * @param messageType null for messages of any type
 */
export function payloadTypeOf(
  folder: ReadonlyMap<string, unknown>,
  messageType: string | null,
  reading: SchemaReading = 'basic',
): StaticType {
  const typeOf = (schema: unknown): StaticType => typeOfSchema(schema, reading);
  const ofType = messageType === null ? undefined : folder.get(messageType);
  if (ofType !== undefined) return typeOf(ofType);
  const otherwise = folder.get('default');
  if (messageType !== null && otherwise !== undefined) return typeOf(otherwise);
  return unionOf([...folder.values()].map(typeOf));
}

class SchemaReader {
  readonly #root: unknown;
  /** A schema is `pending` while it is being read, unless it is already known to describe an object. */
  readonly #known = new Map<SchemaObject, StaticType | 'pending'>();
  readonly #isFull: boolean;
  /** These schemas have been read, and allow null. */
  readonly #nullable = new Set<unknown>();
  #combinedCount = 0;

  constructor(root: unknown, reading: SchemaReading) {
    this.#isFull = reading === 'full';
    this.#root = root;
  }

  typeOf(schema: unknown, depth: number): StaticType {
    if (!isObject(schema) || depth > MAX_DEPTH) return anyType;
    const known = this.#known.get(schema);
    if (known !== undefined) return known === 'pending' ? anyType : known;
    this.#known.set(schema, 'pending');
    const type = this.#read(schema, depth);
    this.#known.set(schema, type);
    if (this.#isFull && this.#allowsNull(schema)) this.#nullable.add(schema);
    return type;
  }

  #allowsNull(schema: SchemaObject): boolean {
    if (schema['nullable'] === true || typeNamesOf(schema)?.includes('null') === true) return true;
    const parts = [...alternativesOf(schema), ...listIn(schema, 'allOf'), referredBy(this.#root, schema)];
    return parts.some((part) => this.#nullable.has(part));
  }

  #read(schema: SchemaObject, depth: number): StaticType {
    const parts = [
      this.#own(schema, depth),
      ...listIn(schema, 'allOf').map((part) => this.typeOf(part, depth + 1)),
      ...(Object.hasOwn(schema, '$ref') ? [this.typeOf(referredBy(this.#root, schema), depth + 1)] : []),
    ];
    const type = parts.length === 1 ? (parts[0] ?? anyType) : this.#combined(parts);
    if (this.#isFull && type.kind === 'any')
      return unionOf(alternativesOf(schema).map((part) => this.typeOf(part, depth + 1)));
    const isOpen = otherKeywords.some((keyword) => Object.hasOwn(schema, keyword));
    return isOpen && type.kind === 'context' ? opened(type) : type;
  }

  #combined(parts: readonly StaticType[]): StaticType {
    for (const type of parts) {
      if (type.kind === 'context') this.#combinedCount += type.entries.size;
    }
    return this.#combinedCount > MAX_COMBINED ? anyType : parts.reduce(intersectionOf);
  }

  /** Reads the keywords `type`, `enum`, `const`, `properties` and `items`. */
  #own(schema: SchemaObject, depth: number): StaticType {
    const names = typeNamesOf(schema) ?? (this.#isFull && isObject(schema['properties']) ? ['object'] : null);
    if (names === null) return anyType;
    // An object's type is recorded before its properties are read, because they may refer to it.
    const entries = new Map<string, StaticType>();
    const required = listIn(schema, 'required').filter((name) => typeof name === 'string');
    const requiredNames = new Set(required);
    const nullable: string[] = [];
    const optional: string[] = [];
    const object: ContextType = {
      kind: 'context',
      entries,
      others: othersOf(schema),
      required,
      nullable,
      optional,
      titles: titlesOf(schema),
    };
    const isAlone = names.length === 1 && !hasParts(schema);
    if (isAlone && names[0] === 'object') this.#known.set(schema, object);
    const properties = schema['properties'];
    if (names.includes('object') && isObject(properties)) {
      for (const [name, property] of Object.entries(properties)) {
        entries.set(name, this.typeOf(property, depth + 1));
        if (this.#nullable.has(property)) nullable.push(name);
        if (this.#nullable.has(property) || !requiredNames.has(name)) optional.push(name);
      }
    }
    return unionOf(names.map((name) => (name === 'object' ? object : this.#named(name, schema, depth))));
  }

  #named(name: string, schema: SchemaObject, depth: number): StaticType {
    switch (name) {
      case 'boolean':
      case 'null':
        return simple(name);
      case 'string':
        return this.#withChoices('string', schema);
      case 'number':
      case 'integer':
        return this.#withChoices('number', schema, { isInteger: name === 'integer', test: boundsOf(schema) });
      case 'array': {
        const element = Object.hasOwn(schema, 'prefixItems')
          ? anyType
          : this.typeOf(schema['items'], depth + 1);
        const least = schema['minItems'];
        return typeof least === 'number' && least > 0
          ? { kind: 'list', element, hasItems: true }
          : listOf(element);
      }
      default:
        return anyType;
    }
  }

  #withChoices(kind: 'string' | 'number', schema: SchemaObject, limits?: NumberLimits): StaticType {
    const listed = Object.hasOwn(schema, 'const') ? [schema['const']] : listIn(schema, 'enum');
    const values = listed.filter((value): value is Choice => typeof value === kind);
    if (!this.#isFull) return simple(kind);
    return values.length > 0 ? { kind, values } : { kind, ...(limits && { limits }) };
  }
}

function titlesOf({ properties }: SchemaObject): NonNullable<ContextType['titles']> {
  return Object.entries(isObject(properties) ? properties : {}).flatMap(([name, property]) =>
    isObject(property) && typeof property['title'] === 'string' ? [[name, property['title']] as const] : [],
  );
}

function boundsOf({ minimum, exclusiveMinimum, maximum, exclusiveMaximum }: SchemaObject): string | null {
  const [low, high] = [
    [minimum, exclusiveMinimum],
    [maximum, exclusiveMaximum],
  ].map((both) => both.find((bound) => typeof bound === 'number'));
  if (low === undefined) return high === undefined ? null : `${high === maximum ? '<=' : '<'} ${high}`;
  if (high === undefined) return `${low === minimum ? '>=' : '>'} ${low}`;
  return `${low === minimum ? '[' : '('}${low}..${high}${high === maximum ? ']' : ')'}`;
}

export function listIn(schema: SchemaObject, keyword: string): readonly unknown[] {
  const list = schema[keyword];
  return Array.isArray(list) ? list : [];
}

function alternativesOf(schema: SchemaObject): readonly unknown[] {
  return [...listIn(schema, 'anyOf'), ...listIn(schema, 'oneOf')];
}

function hasParts(schema: SchemaObject): boolean {
  return ['allOf', '$ref', ...otherKeywords].some((keyword) => Object.hasOwn(schema, keyword));
}

/** Returns the names of the JSON types that the schema allows, or null if it allows all. */
function typeNamesOf(schema: SchemaObject): readonly string[] | null {
  const { type } = schema;
  if (typeof type === 'string') return [type];
  if (Array.isArray(type)) return type.filter((name) => typeof name === 'string');
  if (Object.hasOwn(schema, 'const')) return [typeNameOf(schema['const'])];
  const values = schema['enum'];
  return Array.isArray(values) ? [...new Set(values.map(typeNameOf))] : null;
}

/** A number that no double holds is an object with its own prototype. */
function typeNameOf(value: unknown): string {
  if (value === null) return 'null';
  if (Array.isArray(value)) return 'array';
  if (typeof value !== 'object') return typeof value;
  return Object.getPrototypeOf(value) === Object.prototype ? 'object' : 'number';
}

function othersOf(schema: SchemaObject): ContextType['others'] {
  const additional = schema['additionalProperties'];
  if (Object.hasOwn(schema, 'patternProperties')) return 'possible';
  if (additional === false) return 'impossible';
  const isSpokenOf = additional !== undefined || !isObject(schema['properties']);
  return isSpokenOf ? 'possible' : 'unlikely';
}

/** Allows further properties unless they are forbidden, because a keyword that is not read may declare or require them. */
function opened(type: ContextType): ContextType {
  return { ...type, optional: [], others: type.others === 'impossible' ? 'impossible' : 'possible' };
}

/** If no value can have both types the result is `any`, because no value will come. */
function intersectionOf(one: StaticType, other: StaticType): StaticType {
  if (one.kind === 'any' || one === other) return other;
  if (other.kind === 'any') return one;
  const both = membersOf(one).flatMap((member) => {
    const match = membersOf(other).find(({ kind }) => kind === member.kind);
    if (match === undefined) return [];
    return member.kind === 'context' && match.kind === 'context' ? [bothContexts(member, match)] : [member];
  });
  return unionOf(both);
}

const degrees = ['impossible', 'possible', 'unlikely'] as const;

function bothContexts(one: ContextType, other: ContextType): ContextType {
  const entries = new Map<string, StaticType>();
  for (const [name, type] of one.entries) {
    const twin = other.entries.get(name);
    if (twin !== undefined || other.others !== 'impossible') {
      entries.set(name, twin === undefined || twin.kind === 'any' ? type : sameOrAny(type, twin));
    }
  }
  for (const [name, type] of other.entries) {
    if (!one.entries.has(name) && one.others !== 'impossible') entries.set(name, type);
  }
  const others = degrees.find((degree) => one.others === degree || other.others === degree);
  const required = new Set([...(one.required ?? []), ...(other.required ?? [])]);
  const optional = [...new Set([...(one.optional ?? []), ...(other.optional ?? [])])].filter(
    (name) => !required.has(name),
  );
  return {
    kind: 'context',
    entries,
    others: others ?? openContext.others,
    required: [...required],
    titles: [...new Map([...(one.titles ?? []), ...(other.titles ?? [])])],
    optional,
  };
}

/** A property that two schemas declare differently has no known type. */
function sameOrAny(type: StaticType, twin: StaticType): StaticType {
  return type.kind === 'any' ? twin : type.kind === twin.kind && twin.kind !== 'union' ? type : anyType;
}
