/**
 * Finds the ways in which a value of one JSON Schema may fail another.
 *
 * S1 If there is no mismatch, every given value satisfies the wanted schema. One assumption is made: a value has no field that only
 *    the wanted schema names. Otherwise every new optional field would be a mismatch.
 * S2 A keyword that is not understood must be the same on both sides, or the mismatch is `unknown`.
 * S3 The work is bounded, and no pattern is run.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { comparableText } from '../../data/formats/exact-keywords.ts';
import type { SchemaObject } from '../expressions/schema-types.ts';
import {
  fieldOf,
  isTuple,
  itemsOf,
  kindOfValue,
  KINDS,
  kindsOf,
  namesIn,
  requiredIn,
  SchemaShapes,
  TooComplex,
  valuesOf,
  type Kind,
  type Part,
  type Shape,
} from './schema-shapes.ts';
import { brokenLimits, type Variant } from './value-limits.ts';

export interface Mismatch {
  /**
   * The wanted schema refuses an `invalid` value and an `extra` field. It accepts the other known kinds, although a reader may not:
   * an optional field that is always `absent`, and one that seems to be given under another name, and so is `renamed`,
   * or `replaced` if its type differs too.
   */
  readonly kind: 'invalid' | 'extra' | 'absent' | 'renamed' | 'replaced' | 'unknown';
  /** `ANY_KEY` stands for the items of a list, and for the fields that have no name in the schema. */
  readonly path: readonly string[];
  /** This continues a sentence whose subject is the value at the path. */
  readonly text: string;
  /** A mismatch that release 0.7.0 did not report has the edition from which it counts. */
  readonly countsFrom?: number;
}

export const ANY_KEY = '*';

/** The keywords of each group have a meaning together, which is not compared (S2). The first one makes the group apply. */
const OPAQUE: readonly (readonly [kinds: readonly Kind[], keyword: string, ...others: string[]])[] = [
  [KINDS, 'not'],
  [KINDS, 'if', 'then', 'else'],
  [KINDS, 'oneOf'],
  [KINDS, '$ref'],
  [KINDS, '$dynamicRef'],
  [KINDS, '$recursiveRef'],
  [
    ['string', 'integer', 'fraction'],
    'format',
    'formatMinimum',
    'formatMaximum',
    'formatExclusiveMinimum',
    'formatExclusiveMaximum',
  ],
  [['string'], 'pattern'],
  [['array'], 'prefixItems', 'items'],
  [['array'], 'items', 'additionalItems'],
  [['array'], 'contains', 'minContains', 'maxContains'],
  [['array'], 'unevaluatedItems', 'prefixItems', 'items', 'allOf'],
  [['object'], 'patternProperties', 'additionalProperties'],
  [['object'], 'propertyNames'],
  [['object'], 'dependencies'],
  [['object'], 'dependentRequired'],
  [['object'], 'dependentSchemas'],
];

const KIND_WORDS: Readonly<Record<Kind, string>> = {
  object: 'an object',
  array: 'a list',
  string: 'a string',
  integer: 'an integer',
  fraction: 'a number',
  boolean: 'a boolean',
  null: 'null',
};

export function mismatch(kind: Mismatch['kind'], text: string, ...path: readonly string[]): Mismatch {
  return { kind, path, text };
}

/** All comparisons of one instance share one bound on their work. */
export class SchemaComparison {
  readonly #shapes: SchemaShapes;
  readonly #ids = new Map<unknown, number>();
  readonly #known = new Map<string, readonly Mismatch[]>();

  /** @param followsAll without it, a reference that is no JSON Pointer is a keyword that is not understood */
  constructor(followsAll = true) {
    this.#shapes = new SchemaShapes(followsAll);
  }

  /** @param given the value satisfies all of these */
  compare(given: readonly Part[], wanted: Part): readonly Mismatch[] {
    this.#known.clear();
    try {
      return this.#compare(given, [wanted], 0);
    } catch (error) {
      if (error instanceof TooComplex)
        return [mismatch('unknown', 'has a schema that is too large or too deep')];
      throw error;
    }
  }

  #compare(given: readonly Part[], wanted: readonly Part[], depth: number): readonly Mismatch[] {
    this.#shapes.spend(1 + given.length * wanted.length, depth);
    const idOf = ({ schema }: Part): number => getOrAdd(this.#ids, schema, () => this.#ids.size);
    const key = `${given.map(idOf).join()} ${wanted.map(idOf).join()}`;
    const known = this.#known.get(key);
    if (known !== undefined) return known;
    // A schema that contains itself fits there if it fits everywhere else.
    this.#known.set(key, []);
    if (wanted.every((part) => given.some((other) => this.#shapes.areEqual(other, part)))) return [];
    const targets = this.#shapes.of(wanted);
    const shapes = this.#shapes.of(given).filter((shape) => kindsOf(shape).length > 0);
    const found = shapes.flatMap((shape) =>
      this.#compareShape(shape, targets, depth + 1, shapes.length === 1),
    );
    const distinct = [...new Map(found.map((each) => [JSON.stringify(each), each])).values()];
    this.#known.set(key, distinct);
    return distinct;
  }

  #compareShape(
    shape: Shape,
    targets: readonly Shape[],
    depth: number,
    isOnly: boolean,
  ): readonly Mismatch[] {
    const values = valuesOf(shape);
    for (const each of [shape, ...targets]) this.#shapes.spend(valuesOf(each)?.size ?? 1);
    const kinds = kindsOf(shape);
    const targetKinds = targets.map(kindsOf);
    const allowed = KINDS.filter((kind) => targetKinds.some((each) => each.includes(kind)));
    const wrong = kinds.filter((kind) => !allowed.includes(kind));
    const variants: readonly Variant[] =
      values === null
        ? kinds.map((kind) => ({ shape, kind }))
        : [...values.values()].map((value) => ({ shape, kind: kindOfValue(value), value }));
    const isUntyped = kinds.length === KINDS.length && namesIn(shape).size === 0;
    if (wrong.length > 0 && isUntyped)
      return [mismatch('unknown', `has no known type, and must be ${inWords(allowed)}`)];
    const found = variants
      .filter(({ kind }) => kinds.includes(kind))
      .flatMap((variant) => {
        const candidates = targets.filter((_, index) => targetKinds[index]?.includes(variant.kind));
        return nearest(candidates.map((target) => this.#compareVariant(variant, target, depth)));
      });
    if (wrong.length === 0) return found;
    const verb = isOnly && wrong.length === kinds.length ? 'is' : 'may be';
    const actual = wrong.join() === 'fraction' && allowed.includes('integer') ? 'a fraction' : inWords(wrong);
    return [mismatch('invalid', `${verb} ${actual}, and must be ${inWords(allowed)}`), ...found];
  }

  #compareVariant(given: Variant, wanted: Shape, depth: number): readonly Mismatch[] {
    this.#shapes.spend(1 + given.shape.length * wanted.length);
    const own = [
      ...unlistedValues(given, wanted),
      ...brokenLimits(given, wanted).map((limit) => mismatch('invalid', `may break "${limit}"`)),
      ...wanted.flatMap((part) => this.#opaqueChanges(given, part)),
    ];
    if (given.kind === 'object') return [...own, ...this.#compareFields(given.shape, wanted, depth)];
    if (given.kind !== 'array') return own;
    return [...own, ...this.#below(ANY_KEY, this.#compare(itemsOf(given.shape), itemsOf(wanted), depth))];
  }

  #opaqueChanges({ shape, kind }: Variant, wanted: Part<SchemaObject>): readonly Mismatch[] {
    return OPAQUE.flatMap(([kinds, keyword, ...others]) => {
      if (!kinds.includes(kind) || !(keyword in wanted.schema) || this.#isUnderstood(keyword, wanted))
        return [];
      const groupOf = ({ schema, root }: Part<SchemaObject>): Part => ({
        schema: Object.fromEntries([keyword, ...others].map((each) => [each, schema[each]])),
        root,
      });
      const isKept = shape.some((part) => this.#shapes.areEqual(groupOf(part), groupOf(wanted)));
      return isKept ? [] : [mismatch('unknown', `differs in the keyword "${keyword}"`)];
    });
  }

  #isUnderstood(keyword: string, part: Part<SchemaObject>): boolean {
    if (keyword === '$ref') return this.#shapes.referredBy(part) !== undefined;
    if (keyword === 'items') return !isTuple(part.schema);
    return keyword === 'oneOf' && this.#shapes.areExclusive(part);
  }

  #compareFields(given: Shape, wanted: Shape, depth: number): readonly Mismatch[] {
    const [givenNames, wantedNames] = [namesIn(given), namesIn(wanted)];
    this.#shapes.spend((givenNames.size + wantedNames.size) * (given.length + wanted.length));
    const present = new Set([...givenNames].filter((name) => !isForbidden(fieldOf(given, name))));
    const others = fieldOf(given, null);
    const isMap = others.length > 0 && !isForbidden(others);
    const compared = new Set([...present, ...(isMap ? wantedNames : [])]);
    const hasPatterns = wanted.some(({ schema }) => 'patternProperties' in schema);
    const ofFields = [...compared].flatMap((name) => {
      const target = fieldOf(wanted, name);
      if (isForbidden(target)) return [mismatch('extra', 'is not allowed', name)];
      if (hasPatterns && !wantedNames.has(name))
        return [mismatch('unknown', 'depends on "patternProperties"', name)];
      return this.#below(name, this.#compare(fieldOf(given, name), target, depth));
    });
    const rest = fieldOf(wanted, null);
    const ofOthers =
      isForbidden(rest) && !isForbidden(others)
        ? [mismatch('extra', 'may have further fields, which are not allowed')]
        : this.#below(ANY_KEY, this.#compare(others, rest, depth));
    return [...this.#lackingFields(given, present, wanted), ...ofFields, ...ofOthers];
  }

  #lackingFields(given: Shape, present: ReadonlySet<string>, wanted: Shape): readonly Mismatch[] {
    const [certain, required] = [requiredIn(given), requiredIn(wanted)];
    const [givenNames, wantedNames] = [namesIn(given), namesIn(wanted)];
    const listsFields = given.some(({ schema }) => 'properties' in schema);
    const kindsAt = (shape: Shape, name: string): readonly Kind[] =>
      this.#shapes
        .of(fieldOf(shape, name))
        .flatMap(kindsOf)
        .filter((kind) => kind !== 'null');
    const unwanted = [...present].filter((name) => !wantedNames.has(name));
    return [...wantedNames].flatMap((name) => {
      if (certain.has(name)) return [];
      if (present.has(name) || !listsFields)
        return required.has(name) ? [mismatch('invalid', 'is required, and may be missing', name)] : [];
      const twin = givenNames.has(name)
        ? undefined
        : unwanted.find((other) =>
            kindsAt(given, other).some((kind) => kindsAt(wanted, name).includes(kind)),
          );
      const hint = twin === undefined ? '' : ` (there is ${quoteText(twin)} instead)`;
      if (required.has(name)) return [mismatch('invalid', `is required, and missing${hint}`, name)];
      const [other] = unwanted;
      if (twin === undefined && other !== undefined && !givenNames.has(name))
        return [mismatch('replaced', `is missing (there is ${quoteText(other)}, of another type)`, name)];
      return [mismatch(twin === undefined ? 'absent' : 'renamed', `is missing${hint}`, name)];
    });
  }

  #below(key: string, mismatches: readonly Mismatch[]): readonly Mismatch[] {
    this.#shapes.spend(mismatches.reduce((sum, { path }) => sum + path.length + 1, 0));
    return mismatches.map((each) => ({ ...each, path: [key, ...each.path] }));
  }
}

/** Tells whether the wanted schema accepts the value in spite of the mismatch. */
export function isAccepted({ kind }: Mismatch): boolean {
  return kind === 'absent' || kind === 'renamed' || kind === 'replaced';
}

/** A value needs to fit only one alternative, so the one with the fewest mismatches is reported. */
function nearest(alternatives: readonly (readonly Mismatch[])[]): readonly Mismatch[] {
  const refusalsIn = (found: readonly Mismatch[]): number => found.filter((each) => !isAccepted(each)).length;
  return (
    alternatives.toSorted(
      (one, other) => refusalsIn(one) - refusalsIn(other) || one.length - other.length,
    )[0] ?? []
  );
}

function unlistedValues({ kind, value }: Variant, wanted: Shape): readonly Mismatch[] {
  const allowed = valuesOf(wanted);
  if (allowed === null || kind === 'null') return [];
  if (value === undefined && kind !== 'boolean')
    return [mismatch('invalid', 'may have a value that is not listed')];
  return (value === undefined ? [true, false] : [value])
    .filter((each) => !allowed.has(comparableText(each)))
    .map((each) => mismatch('invalid', `may be ${shownValue(each)}, which is not allowed`));
}

function shownValue(value: unknown): string {
  const kind = kindOfValue(value);
  if (kind === 'object' || kind === 'array') return KIND_WORDS[kind];
  return typeof value === 'string' ? quoteText(value) : comparableText(value);
}

function isForbidden(parts: readonly Part[]): boolean {
  return parts.some(({ schema }) => schema === false);
}

function inWords(kinds: readonly Kind[]): string {
  const named = kinds.filter((kind) => kind !== 'integer' || !kinds.includes('fraction'));
  return named.map((kind) => KIND_WORDS[kind]).join(' or ') || 'left out';
}
