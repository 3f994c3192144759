/**
 * A form declares the keys of a mapping, each with its kind and its sentence. The checks, the JSON Schemas for editors
 * and the tables of the reference all come from it.
 *
 * R1 Each key is read only by its field. An unknown key is refused, with its place or the closest known key as a suggestion.
 * R2 A form reports all its errors before it returns null.
 * R3 An invalid value reads as absent. It is never defaulted silently, because a file with an error is refused.
 */
import type { Unsupported } from '../original-words.ts';
import { placesUnder, type KeyPlace } from './key-places.ts';
import { mapped, type Kind } from './kinds.ts';
import { described, type Schema } from './schema.ts';
import type { YamlMapping, YamlValue } from './value.ts';

export interface Field<Value, IsRequired extends boolean = boolean, Context = never> {
  readonly kind: Kind<Value, Context>;
  readonly isRequired: IsRequired;
  /** Editors and the reference show this sentence. */
  readonly about: string;
  readonly isUnlisted?: true;
}

export type Fields<Context = never> = Readonly<Record<string, Field<unknown, boolean, Context>>>;

/** These are the values of a form's fields. An optional field that is absent is null. */
export type FieldValues<Of extends Fields> = {
  readonly [Key in keyof Of]: Of[Key] extends Field<infer Value, infer IsRequired>
    ? IsRequired extends true
      ? Value
      : Value | null
    : never;
};

/** In a mapping with errors, a required field can be null too. */
export type PartialValues<Of extends Fields> = { readonly [Key in keyof Of]: FieldValues<Of>[Key] | null };

type ContextOf<Of extends Fields> =
  Of[keyof Of] extends Field<unknown, boolean, infer Context> ? Context : never;

export function required<Value, Context>(
  kind: Kind<Value, Context>,
  about: string,
): Field<Value, true, Context> {
  return { kind, isRequired: true, about };
}

export function optional<Value, Context>(
  kind: Kind<Value, Context>,
  about: string,
): Field<Value, false, Context> {
  return { kind, isRequired: false, about };
}

/** Declares a key that is accepted, but that no editor, reference page or error message offers. */
export function unlisted<Value, Context>(kind: Kind<Value, Context>): Field<Value, false, Context> {
  return { kind, isRequired: false, about: '', isUnlisted: true };
}

export interface FormRules {
  /** Exactly one of these keys must be there. */
  readonly oneOf?: readonly string[];
  /** At least one of these keys must be there. */
  readonly anyOf?: readonly string[];
  /** Pairs of keys that must not be used together. */
  readonly exclusive?: readonly (readonly [string, string])[];
  /** This has advice for keys that authors easily confuse with others. */
  readonly hints?: Readonly<Record<string, string>>;
  /** Explains a key of the original package format. */
  readonly unsupported?: Unsupported | undefined;
  /** The other keys depend on this one, so they are not checked while it is invalid. */
  readonly decidedBy?: string;
  /** Any other key is allowed, with a value of this schema. The form's user reads those keys. */
  readonly others?: Kind<unknown>['schema'];
  /** Names the mapping in messages. */
  readonly describe?: (value: YamlValue) => string;
}

export interface Form<Of extends Fields> {
  readonly fields: Of;
  readonly rules: FormRules;
}

/** A mapping with the values that a form has read from it. Rules over several keys are checked on it. */
export type Filled<Of extends Fields, Values = FieldValues<Of>> = YamlMapping<keyof Of & string> & {
  readonly values: Values;
};

/** Reads all fields, also of a mapping that lacks a required one. Keys that are `readElsewhere` are left alone. */
export function fillForm<Context, const Of extends Fields<Context>>(
  mapping: YamlMapping,
  form: Form<Of>,
  context: Context,
  readElsewhere: readonly string[] = [],
): Filled<Of, PartialValues<Of>> & { readonly isWhole: boolean } {
  const { file } = mapping;
  const meant = refuseUnknownKeys(mapping, form, readElsewhere);
  let isWhole = keepsRules(mapping, form.rules, meant);
  const read = Object.entries(form.fields).map(([key, { kind, isRequired }]) => {
    const value = mapping.get(key);
    if (isRequired && !meant.has(key)) mapping.need(key, kind.what);
    const found =
      value &&
      file.within(
        () => placesIn(mapping, form, key),
        () => kind.read(value, context),
      );
    if (found === null && isRequired) isWhole = false;
    return [key, found] as const;
  });
  const values = Object.fromEntries(read) as PartialValues<Of>;
  return Object.assign(mapping, { values, isWhole });
}

/** Returns the values of a form's fields, or null unless the mapping has all that the form requires. */
export function readForm<Context, const Of extends Fields<Context>>(
  mapping: YamlMapping,
  form: Form<Of>,
  context: Context,
  readElsewhere: readonly string[] = [],
): FieldValues<Of> | null {
  const { values, isWhole } = fillForm(mapping, form, context, readElsewhere);
  return isWhole ? (values as FieldValues<Of>) : null;
}

/** Reports the keys that the form does not have. Returns the keys that were probably meant. */
function refuseUnknownKeys(
  mapping: YamlMapping,
  form: Form<Fields>,
  readElsewhere: readonly string[],
): ReadonlySet<string> {
  const { file } = mapping;
  const { hints = {}, unsupported, others } = form.rules;
  if (others !== undefined) return new Set();
  const advice = new Map(Object.entries(hints));
  const known = Object.entries(form.fields)
    .filter(([key, { isUnlisted }]) => isUnlisted !== true || mapping.has(key))
    .map(([key]) => key);
  return mapping.refuseUnknownKeys(
    [...known, ...readElsewhere],
    (key) => advice.get(key) ?? file.format.hintFor?.(key, known) ?? null,
    () => [...placesIn(mapping, form), ...file.placesAround(mapping.what)],
    unsupported,
  );
}

/** Lists the places in a form for a wrong key of the mapping itself, or for one that stands under the key `from`. */
function placesIn({ file, what }: YamlMapping, { fields }: Form<Fields>, from?: string): readonly KeyPlace[] {
  // Outside flows, a mapping that is named by one word stands under that key.
  const prefix = file.format.isGuiding !== true && /^\w+$/.test(what) ? `${what}.` : '';
  const others = Object.entries(fields).filter(([key]) => key !== from);
  const under = others.flatMap(([key, { kind }]) => placesUnder(prefix + key, kind.schema));
  return from === undefined ? under : [[`directly in ${what}`, Object.keys(fields)], ...under];
}

function keepsRules(
  mapping: YamlMapping,
  { oneOf = [], anyOf = [], exclusive = [] }: FormRules,
  meant: ReadonlySet<string>,
): boolean {
  const { keyMissing } = mapping.file.format;
  const present = oneOf.filter((key) => mapping.has(key));
  if (oneOf.length > 0 && present.length === 0 && !oneOf.some((key) => meant.has(key))) {
    mapping.error(keyMissing, `${mapping.what} needs one of the keys ${oneOf.join(', ')}`);
  }
  if (present.length > 1) tooMany(mapping, present);
  const hasAny = anyOf.length === 0 || anyOf.some((key) => mapping.has(key));
  if (!hasAny && !anyOf.some((key) => meant.has(key))) {
    mapping.error(keyMissing, `${mapping.what} needs at least one of the keys ${anyOf.join(', ')}`);
  }
  const both = exclusive.filter((pair) => pair.every((key) => mapping.has(key)));
  both.forEach((pair) => tooMany(mapping, pair));
  return hasAny && both.length === 0 && (oneOf.length === 0 || present.length === 1);
}

function tooMany(mapping: YamlMapping, keys: readonly string[]): void {
  const second = mapping.entries.filter(({ key }) => keys.includes(key.text))[1];
  const message = `${mapping.what} has ${keys.join(' and ')}, of which one excludes the other; keep one`;
  mapping.error(mapping.file.format.valueInvalid, message, second?.key.place());
}

/** Creates the reader of a mapping with the given fields, for a user that checks further rules on it. */
export function filledForm<const Of extends Fields>(
  fields: Of,
  rules: FormRules = {},
): Kind<Filled<Of>, ContextOf<Of>> {
  const what = `a mapping of ${Object.keys(fields).join(', ')}`;
  const { decidedBy = '', describe } = rules;
  return {
    what,
    schema: formSchema({ fields, rules }),
    read: (value, context) => {
      const mapping = value.mapping(describe?.(value));
      if (mapping === null)
        return value.mustBe(value.file.format.isGuiding === true ? what : 'a mapping of keys');
      const deciding = mapping.get(decidedBy);
      if (deciding !== null && fields[decidedBy]?.kind.read(deciding, context as never) === null) return null;
      const filled = fillForm(mapping, { fields, rules }, context as never);
      return filled.isWhole ? (filled as Filled<Of, unknown> as Filled<Of>) : null;
    },
  };
}

/** Creates the reader of a mapping with the given fields, which gives only their values. */
export function form<const Of extends Fields>(
  fields: Of,
  rules: FormRules = {},
): Kind<FieldValues<Of>, ContextOf<Of>> & Form<Of> {
  return { fields, rules, ...mapped(filledForm(fields, rules), ({ values }) => values) };
}

/** Returns the JSON Schema of a form, for editors. */
export function formSchema({ fields, rules }: Form<Fields>): Schema {
  const { oneOf = [], anyOf = [], exclusive = [], others = false } = rules;
  const requiredKeys = Object.entries(fields).flatMap(([key, { isRequired }]) => (isRequired ? [key] : []));
  const all = [
    ...(anyOf.length === 0 ? [] : [{ anyOf: anyOf.map((key) => ({ required: [key] })) }]),
    ...exclusive.map((pair) => ({ not: { required: pair } })),
  ];
  const properties: Record<string, unknown> = {};
  // Editors check the keys that match a pattern, but do not suggest them.
  const patternProperties: Record<string, unknown> = {};
  for (const [key, { kind, about, isUnlisted }] of Object.entries(fields)) {
    if (isUnlisted) patternProperties[`^${key}$`] = kind.schema;
    else properties[key] = described(kind.schema, about);
  }
  return {
    type: 'object',
    properties,
    ...(Object.keys(patternProperties).length === 0 ? {} : { patternProperties }),
    ...(requiredKeys.length === 0 ? {} : { required: requiredKeys }),
    ...(oneOf.length === 0 ? {} : { oneOf: oneOf.map((key) => ({ required: [key] })) }),
    ...(all.length === 0 ? {} : { allOf: all }),
    additionalProperties: others,
  };
}

/** Leaves out the properties that are null, for the optional members of a model. */
export function withoutNulls<Of extends object>(values: Of): { [Key in keyof Of]?: NonNullable<Of[Key]> } {
  return Object.fromEntries(Object.entries(values).filter(([, value]) => value !== null)) as never;
}
