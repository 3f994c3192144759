/** Takes JSON Schemas apart for a comparison: it follows references, and multiplies out `allOf`, `anyOf` and `oneOf`. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { isObject } from '../../../base/plain-data.ts';
import { resolutionIn } from '../../../base/schema-references.ts';
import { comparableText, originalOf } from '../../data/formats/exact-keywords.ts';
import { isFeelNumber, toDecimal } from '../../data/values/number.ts';
import { listIn, type SchemaObject } from '../expressions/schema-types.ts';

/** A schema, or a piece of one, with the document that its references point into. That is null for a result of `AppliedSchemas`. */
export interface Part<Schema = unknown> {
  readonly schema: Schema;
  readonly root: unknown;
}

/** One alternative of a schema. A value has the shape if it satisfies the own keywords of all these parts. */
export type Shape = readonly Part<SchemaObject>[];

/** Every JSON value has exactly one of these kinds. */
export const KINDS = ['object', 'array', 'string', 'integer', 'fraction', 'boolean', 'null'] as const;
export type Kind = (typeof KINDS)[number];

export const ANY_KEY = '*';

/** This key marks the schema of a field that a step fills from an optional one. The step sends null if that is missing. */
export const PASSED_ON = 'sutra:passed-on';

/** One unit is one visit of a keyword or a field. The bound is a guess at a fifth of a second. */
const MAX_WORK = 500_000;
const MAX_DEPTH = 100;

export class TooComplex extends Error {}

export function documentOf(schema: unknown): Part {
  const exact = originalOf(schema);
  return { schema: exact, root: exact };
}

export class SchemaShapes {
  #work = 0;
  readonly #ids = new Map<unknown, number>();
  readonly #equal = new Map<object, Set<object>>();

  /** Returns the target of the part's `$ref`, or undefined if it has none that can be followed. */
  referredBy({ schema, root }: Part<SchemaObject>): unknown {
    return resolutionIn(root, schema)?.schema;
  }

  /** @throws TooComplex */
  spend(units: number, depth = 0): void {
    this.#work += units;
    if (this.#work > MAX_WORK || depth > MAX_DEPTH) throw new TooComplex();
  }

  /** Returns a key that is the same for lists of the very same schemas. */
  keyOf(...lists: readonly (readonly Part[])[]): string {
    const idOf = ({ schema }: Part): number => getOrAdd(this.#ids, schema, () => this.#ids.size);
    return lists.map((parts) => parts.map(idOf).join()).join(' ');
  }

  includeAll(given: readonly Part[], wanted: readonly Part[]): boolean {
    return wanted.every((part) => given.some((other) => this.areEqual(other, part)));
  }

  /** Lists the shapes of the values that satisfy all the parts. */
  of(parts: readonly Part[], depth = 0): readonly Shape[] {
    return this.#product(parts.map((part) => this.#ofPart(part, depth)));
  }

  #ofPart({ schema, root }: Part, depth: number): readonly Shape[] {
    this.spend(1, depth);
    if (!isObject(schema)) return schema === false ? [] : [[]];
    const inner = (each: unknown): readonly Shape[] => this.#ofPart({ schema: each, root }, depth + 1);
    const choices = ['anyOf', 'oneOf'].filter((keyword) => keyword in schema);
    return this.#product([
      [[{ schema, root }]],
      inner(this.referredBy({ schema, root })),
      ...listIn(schema, 'allOf').map(inner),
      ...choices.map((keyword) => listIn(schema, keyword).flatMap(inner)),
    ]);
  }

  #product(factors: readonly (readonly Shape[])[]): readonly Shape[] {
    const join = (one: Shape, other: Shape): Shape => {
      this.spend(1 + one.length + other.length);
      return [...one, ...other];
    };
    return factors.reduce(
      (shapes, factor) => shapes.flatMap((one) => factor.map((other) => join(one, other))),
      [[]],
    );
  }

  /** Tells whether two parts have the same text, and so has everything that they refer to. */
  areEqual(first: Part, second: Part): boolean {
    const seen = new Map<object, Set<object>>();
    // A reference that cannot be followed may mean any part of the document.
    const targetOf = (schema: SchemaObject, key: string, { root }: Part): unknown =>
      (key === '$ref' ? this.referredBy({ schema, root }) : undefined) ?? root;
    const pairs: (readonly [unknown, unknown])[] = [[first.schema, second.schema]];
    for (const [one, other] of pairs) {
      if (!isContainer(one) || !isContainer(other)) {
        if (one === other || (isFeelNumber(one) && isFeelNumber(other) && toDecimal(one).eq(other))) continue;
        return false;
      }
      if (seen.get(one)?.has(other) === true || this.#equal.get(one)?.has(other) === true) continue;
      getOrAdd(seen, one, () => new Set()).add(other);
      const keys = Object.keys(one);
      this.spend(keys.length);
      if (keys.length !== Object.keys(other).length || Array.isArray(one) !== Array.isArray(other))
        return false;
      for (const key of keys) {
        if (!Object.hasOwn(other, key)) return false;
        pairs.push([one[key], other[key]]);
        if (/^\$(?:ref|dynamicRef|recursiveRef)$/.test(key))
          pairs.push([targetOf(one, key, first), targetOf(other, key, second)]);
      }
    }
    for (const [one, others] of seen) this.#equal.set(one, others);
    return true;
  }

  /** Tells whether no value can satisfy two branches of a `oneOf`, because of their types or of a field that tells them apart. */
  areExclusive({ schema, root }: Part<SchemaObject>): boolean {
    const branches = listIn(schema, 'oneOf').flatMap((each) => this.of([{ schema: each, root }]));
    this.spend(branches.length ** 2);
    return branches.every((one, index) =>
      branches.slice(index + 1).every((other) => this.#areApart(one, other)),
    );
  }

  #areApart(one: Shape, other: Shape): boolean {
    const shared = kindsOf(one).filter((kind) => kindsOf(other).includes(kind));
    if (shared.length === 0 || valuesOf([...one, ...other])?.size === 0) return true;
    if (shared.some((kind) => kind !== 'object')) return false;
    const both = [...one, ...other];
    return [...requiredIn(both)].some((name) =>
      this.of(fieldOf(both, name)).every((shape) => valuesOf(shape)?.size === 0),
    );
  }
}

function isContainer(value: unknown): value is SchemaObject {
  return typeof value === 'object' && value !== null && !isFeelNumber(value);
}

export function kindOfValue(value: unknown): Kind {
  if (value === null) return 'null';
  if (isFeelNumber(value)) return toDecimal(value).isInteger() ? 'integer' : 'fraction';
  if (typeof value === 'object') return Array.isArray(value) ? 'array' : 'object';
  return typeof value === 'boolean' ? 'boolean' : 'string';
}

export function kindsOf(shape: Shape): readonly Kind[] {
  const values = valuesOf(shape);
  const listed = new Set(values === null ? KINDS : [...values.values()].map(kindOfValue));
  return KINDS.filter((kind) => listed.has(kind) && shape.every(({ schema }) => allowsKind(schema, kind)));
}

function allowsKind({ type, nullable }: SchemaObject, kind: Kind): boolean {
  if (type === undefined || (kind === 'null' && nullable === true)) return true;
  const names: readonly unknown[] = [type].flat();
  return names.includes(kind) || (names.includes('number') && (kind === 'integer' || kind === 'fraction'));
}

type Values = ReadonlyMap<string, unknown>;

const knownValues = new WeakMap<Shape, Values | null>();

/** Returns the values that `enum` and `const` leave, by their JSON, or null if the shape has neither keyword. */
export function valuesOf(shape: Shape): Values | null {
  return getOrAdd(knownValues, shape, () => {
    const lists = shape.flatMap(({ schema }) => [
      ...('const' in schema ? [[schema['const']]] : []),
      ...('enum' in schema ? [listIn(schema, 'enum')] : []),
    ]);
    const [first, ...rest] = lists.map(
      (list) => new Map(list.map((value) => [comparableText(value), value])),
    );
    return first === undefined
      ? null
      : new Map([...first].filter(([text]) => rest.every((each) => each.has(text))));
  });
}

export function requiredIn(shape: Shape): ReadonlySet<string> {
  return new Set(shape.flatMap(({ schema }) => listIn(schema, 'required').map(String)));
}

/** Returns the names of the fields that the shape describes or requires. */
export function namesIn(shape: Shape): ReadonlySet<string> {
  return new Set([
    ...shape.flatMap(({ schema }) => Object.keys(mapIn(schema, 'properties'))),
    ...requiredIn(shape),
  ]);
}

export function mapIn(schema: SchemaObject, keyword: string): SchemaObject {
  const map = schema[keyword];
  return isObject(map) ? map : {};
}

/** Returns the schemas that apply to a field. The name null stands for any field that the shape does not name. */
export function fieldOf(shape: Shape, name: string | null): readonly Part[] {
  const isIn = (schema: SchemaObject): boolean =>
    name !== null && Object.hasOwn(mapIn(schema, 'properties'), name);
  const isEvaluated = shape.some(({ schema }) => isIn(schema) || 'additionalProperties' in schema);
  return shape.flatMap(({ schema, root }) => {
    if (name !== null && isIn(schema)) return [{ schema: mapIn(schema, 'properties')[name], root }];
    // No pattern is run here, so it is not known whether `additionalProperties` applies.
    if ('patternProperties' in schema) return [];
    // `AppliedSchemas` leaves `unevaluatedProperties` only where its meaning is not known.
    const rest =
      schema[isEvaluated || root === null ? 'additionalProperties' : 'unevaluatedProperties'] ?? true;
    return rest === true ? [] : [{ schema: rest, root }];
  });
}

export function isForbidden(parts: readonly Part[]): boolean {
  return parts.some(({ schema }) => schema === false);
}

export function isTuple(schema: SchemaObject): boolean {
  return 'prefixItems' in schema || Array.isArray(schema['items']);
}

/** Returns the schemas that apply to every item of a list. */
export function itemsOf(shape: Shape): readonly Part[] {
  return shape.flatMap(({ schema, root }) =>
    'items' in schema && !isTuple(schema) ? [{ schema: schema['items'], root }] : [],
  );
}
