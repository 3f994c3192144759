/**
 * Finds the ways in which a value of one JSON Schema may fail another.
 *
 * S1 If there is no mismatch, every given value satisfies the wanted schema. One assumption is made: a value has no field that only
 *    the wanted schema names. Otherwise every new optional field would be a mismatch.
 * S2 A keyword that is not understood must be the same on both sides, or the mismatch is `unknown`.
 * S3 The work is bounded, and no pattern is run.
 */
import { isObject } from '../../../base/plain-data.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { comparableText } from '../../data/formats/exact-keywords.ts';
import type { SchemaObject } from '../expressions/schema-types.ts';
import {
  AppliedSchemas,
  describingField,
  describingItems,
  mayName,
  schemasOfValue,
} from './applied-schemas.ts';
import { movedFields } from './moved-fields.ts';
import { changedGroups, changedSurroundings } from './opaque-keywords.ts';
import {
  ANY_KEY,
  fieldOf,
  isForbidden,
  itemsOf,
  kindOfValue,
  KINDS,
  kindsOf,
  namesIn,
  PASSED_ON,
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
   * or `replaced` if its type differs too. An optional field that is given in another object has `moved`, which counts
   * as a refusal, because its value is lost.
   */
  readonly kind: 'invalid' | 'extra' | 'absent' | 'renamed' | 'replaced' | 'moved' | 'unknown';
  /** `ANY_KEY` stands for the items of a list, and for the fields that have no name in the schema. */
  readonly path: readonly string[];
  /** This continues a sentence whose subject is the value at the path. */
  readonly text: string;
}

export { ANY_KEY };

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

/** A place in the given value. */
interface Position {
  readonly depth: number;
  /** These given schemas may describe the place, if only under a condition. S1 assumes nothing about a field that they name. */
  readonly schemas: readonly SchemaObject[];
}

/** All comparisons of one instance share one bound on their work. */
export class SchemaComparison {
  readonly #shapes = new SchemaShapes();
  readonly #applied = new AppliedSchemas(this.#shapes);
  readonly #known = new Map<string, readonly Mismatch[] | 'pending' | 'assumed'>();

  /** @param given the value satisfies all of these */
  compare(given: readonly Part[], wanted: Part): readonly Mismatch[] {
    this.#known.clear();
    const applied = this.#applied;
    try {
      const [sources, targets] = [given.map((part) => applied.of(part)), [applied.of(wanted)]];
      const found = this.#compare(
        sources,
        targets,
        0,
        sources.map(({ schema }) => schema),
      );
      const refused = new Set(found.filter((each) => !isAccepted(each)).map(({ path }) => path.join()));
      const moved = movedFields(this.#shapes, sources, targets)
        .filter(({ to }) => !to.some((_, index) => refused.has(to.slice(0, index + 1).join())))
        .map(({ from, to }) =>
          mismatch('moved', `is missing (there is ${quoteText(from.join('.'))} instead)`, ...to),
        );
      return [...found, ...moved];
    } catch (error) {
      if (error instanceof TooComplex)
        return [mismatch('unknown', 'has a schema that is too large or too deep')];
      throw error;
    }
  }

  #compare(
    given: readonly Part[],
    wanted: readonly Part[],
    depth: number,
    describing: readonly unknown[],
  ): readonly Mismatch[] {
    this.#shapes.spend(1 + given.length * wanted.length + describing.length, depth);
    const key = this.#shapes.keyOf(
      given,
      wanted,
      describing.map((schema) => ({ schema, root: null })),
    );
    const known = this.#known.get(key);
    if (typeof known === 'object') return known;
    // A schema that contains itself fits there if it fits everywhere else.
    this.#known.set(key, known === undefined ? 'pending' : 'assumed');
    if (known !== undefined || this.#shapes.includeAll(given, wanted)) return [];
    const targets = this.#shapes.of(wanted);
    const shapes = this.#shapes.of(given).filter((shape) => kindsOf(shape).length > 0);
    const position = { depth: depth + 1, schemas: this.#applied.beside(describing) };
    const found = shapes.flatMap((shape) =>
      this.#compareShape(shape, targets, position, shapes.length === 1),
    );
    const distinct = [...new Map(found.map((each) => [JSON.stringify(each), each])).values()];
    if (this.#known.get(key) === 'assumed' && !distinct.every(isAccepted)) this.#forgetFits();
    this.#known.set(key, distinct);
    return distinct;
  }

  /** A result may rest on the assumption that a schema fits, which has proved wrong. */
  #forgetFits(): void {
    this.#shapes.spend(this.#known.size);
    for (const [key, found] of this.#known)
      if (typeof found === 'object' && found.every(isAccepted)) this.#known.delete(key);
  }

  #compareShape(
    shape: Shape,
    targets: readonly Shape[],
    position: Position,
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
        : [...values.values()].map((value) => this.#variantOf(shape, value));
    const isUntyped = kinds.length === KINDS.length && namesIn(shape).size === 0;
    if (wrong.length > 0 && isUntyped)
      return [mismatch('unknown', `has no known type, and must be ${inWords(allowed)}`)];
    const found = variants
      .filter(({ kind }) => kinds.includes(kind))
      .flatMap((variant) => {
        const candidates = targets.filter((_, index) => targetKinds[index]?.includes(variant.kind));
        return nearest(candidates.map((target) => this.#compareVariant(variant, target, position)));
      });
    if (wrong.length === 0) return found;
    const verb = isOnly && wrong.length === kinds.length ? 'is' : 'may be';
    const actual = wrong.join() === 'fraction' && allowed.includes('integer') ? 'a fraction' : inWords(wrong);
    return [mismatch('invalid', `${verb} ${actual}, and must be ${inWords(allowed)}`), ...found];
  }

  #variantOf(shape: Shape, value: unknown): Variant {
    const members = schemasOfValue(value).map((schema) => ({ schema, root: null }));
    return { shape: [...shape, ...members], kind: kindOfValue(value), value };
  }

  #compareVariant(given: Variant, wanted: Shape, position: Position): readonly Mismatch[] {
    this.#shapes.spend(1 + given.shape.length * wanted.length);
    const changed = wanted.flatMap((part) => [
      ...changedGroups(this.#shapes, given, part),
      ...changedSurroundings(this.#shapes, given, part),
    ]);
    const own = [
      ...unlistedValues(given, wanted),
      ...brokenLimits(given, wanted).map((limit) => mismatch('invalid', `may break "${limit}"`)),
      ...changed.map((keyword) => mismatch('unknown', `differs in the keyword "${keyword}"`)),
    ];
    if (given.kind === 'object') return [...own, ...this.#compareFields(given.shape, wanted, position)];
    if (given.kind !== 'array') return own;
    const ofItems = this.#compare(
      itemsOf(given.shape),
      itemsOf(wanted),
      position.depth,
      describingItems(position.schemas),
    );
    return [...own, ...this.#below(ANY_KEY, ofItems)];
  }

  #compareFields(given: Shape, wanted: Shape, { depth, schemas }: Position): readonly Mismatch[] {
    const [givenNames, wantedNames] = [namesIn(given), namesIn(wanted)];
    this.#shapes.spend(
      (givenNames.size + wantedNames.size) * (given.length + wanted.length + schemas.length),
    );
    const compareField = (name: string | null): readonly Mismatch[] =>
      this.#compare(fieldOf(given, name), fieldOf(wanted, name), depth, describingField(schemas, name));
    const present = new Set([...givenNames].filter((name) => !isForbidden(fieldOf(given, name))));
    const others = fieldOf(given, null);
    const isMap = others.length > 0 && !isForbidden(others);
    const compared = new Set([...present, ...(isMap ? wantedNames : [])]);
    const hasPatterns = wanted.some(({ schema }) => 'patternProperties' in schema);
    const ofFields = [...compared].flatMap((name) => {
      if (isForbidden(fieldOf(wanted, name))) return [mismatch('extra', 'is not allowed', name)];
      if (hasPatterns && !wantedNames.has(name))
        return [mismatch('unknown', 'depends on "patternProperties"', name)];
      return this.#below(name, compareField(name));
    });
    const ofUndeclared = [...wantedNames]
      .filter((name) => !compared.has(name) && schemas.some((schema) => mayName(schema, name)))
      .filter((name) => !compareField(name).every(isAccepted))
      .map((name) => mismatch('unknown', 'is described only under a condition or by a pattern', name));
    const rest = fieldOf(wanted, null);
    const ofOthers =
      isForbidden(rest) && !isForbidden(others)
        ? [mismatch('extra', 'may have further fields, which are not allowed')]
        : this.#below(ANY_KEY, compareField(null));
    return [
      ...this.#lackingFields(given, present, wanted),
      ...ofFields,
      ...ofUndeclared,
      ...this.#newlyRequired(given, wanted),
      ...ofOthers,
    ];
  }

  /** A step always sends a field that it spells out, but has no value for it if it passes on an optional one. */
  #newlyRequired(given: Shape, wanted: Shape): readonly Mismatch[] {
    const parts = given.map((part) => ({ part, required: requiredIn([part]) }));
    const isPassedOn = (shape: Shape, name: string): boolean =>
      fieldOf(shape, name).some(({ schema }) => isObject(schema) && PASSED_ON in schema);
    return [...requiredIn(wanted)]
      .filter((name) => isPassedOn(given, name))
      .filter((name) => parts.every(({ part, required }) => !required.has(name) || isPassedOn([part], name)))
      .filter((name) => !this.#shapes.of(fieldOf(wanted, name)).flatMap(kindsOf).includes('null'))
      .map((name) => mismatch('invalid', 'is required, and the step passes on an optional value', name));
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

function inWords(kinds: readonly Kind[]): string {
  const named = kinds.filter((kind) => kind !== 'integer' || !kinds.includes('fraction'));
  return named.map((kind) => KIND_WORDS[kind]).join(' or ') || 'left out';
}
