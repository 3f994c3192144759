/** Defines the rows of the verb table. Each has a verb, the type of its value, and its options. */
import { shown } from '../../../data/xml/shown.ts';
import type { Written } from '../../../data/xml/source-text.ts';
import {
  formSchema,
  optional,
  readForm,
  type FieldValues,
  type Fields,
  type Form,
  type FormRules,
} from '../../yaml/forms.ts';
import { described, type NamedSchema, type Schema } from '../../yaml/schema.ts';
import type { YamlMapping, YamlValue } from '../../yaml/value.ts';
import type { Step } from '../flow.ts';
import { PendingId } from '../step-ids.ts';
import { id, intended, name, writtenFlag, type Kind, type StepsReader } from './kinds.ts';

export type StepBase = Pick<Step, 'id' | 'isIdGiven' | 'name' | 'place' | 'audit' | 'intended'>;

export interface VerbRow {
  /** The verb's description in the JSON Schema, which editors show. */
  readonly about: string;
  /** Keys that may stand beside the verb, without `id` and `name`. */
  readonly optionKeys: readonly string[];
  /** The JSON Schema of the whole step. */
  readonly schema: Schema;
  /** Returns null after reporting an error. */
  readonly read: (step: YamlMapping, value: YamlValue, reader: StepsReader) => Step | null;
}

/** Every step has these fields, and so do the alternatives of a wait and the handlers. */
export const baseFields = {
  id: optional(
    id,
    'The id by which running instances know the step. Default: derived from its name or content.',
  ),
  name: optional(name, 'A display name.'),
  audit: optional(writtenFlag, 'Whether the history records the payloads of this step.'),
  intended: optional(intended, 'The errors of lint that you mean, at this step and inside it.'),
} as const;

export const BASE_KEYS: readonly string[] = Object.keys(baseFields);

/** The id and the name that are written in a mapping. */
export function baseOf(mapping: YamlMapping, reader: StepsReader): StepBase {
  const given = readOptional(mapping, 'id', id, reader);
  const audit = readOptional(mapping, 'audit', writtenFlag, reader);
  const marks = readOptional(mapping, 'intended', intended, reader);
  const blankKeys = mapping.entries
    .filter(
      ({ key, value }) =>
        KEYS_WITH_DEFAULTS.includes(key.text) && (value.isEmptyMapping || value.scalar === false),
    )
    .map(({ key }) => key);
  return {
    id: given ?? new PendingId(mapping.place),
    isIdGiven: given !== null,
    name: readOptional(mapping, 'name', name, reader),
    place: mapping.place,
    ...(audit === null ? {} : { audit }),
    ...(marks === null ? {} : { intended: marks }),
    ...(blankKeys.length > 0 && { blankKeys }),
  };
}

/** An author may try to turn off the defaults of these keys (checks/misleading-keys.ts). */
const KEYS_WITH_DEFAULTS = ['input', 'terminate'];

function readOptional<Value>(
  mapping: YamlMapping,
  key: string,
  kind: Kind<Value>,
  reader: StepsReader,
): Value | null {
  const value = mapping.get(key);
  return value === null ? null : kind.read(value, reader);
}

export interface VerbDraft<Value, Of extends Fields<StepsReader>> {
  readonly verb: string;
  readonly about: string;
  readonly value: Kind<Value>;
  readonly options: Of;
  readonly rules?: FormRules;
  readonly build: (base: StepBase, value: Value, options: FieldValues<Of>, step: YamlMapping) => Step | null;
}

/** A verb that has one value, and options beside it. */
export function verb<Value, const Of extends Fields<StepsReader>>(draft: VerbDraft<Value, Of>): VerbRow {
  const { about, value: kind, options, rules = {}, build } = draft;
  return {
    about,
    optionKeys: Object.keys(options),
    schema: stepSchema(draft.verb, about, kind.schema, options, rules),
    read: (step, value, reader) => {
      const base = baseOf(step, reader);
      const read = kind.read(value, reader);
      const beside = readForm(step, { fields: options, rules }, reader, [draft.verb, ...BASE_KEYS]);
      return read === null || beside === null ? null : build(base, read, beside, step);
    },
  };
}

export interface FormVerbDraft<Of extends Fields<StepsReader>> {
  readonly verb: string;
  readonly about: string;
  /** The field that the verb's value sets if it is not a mapping. `name` stands for the step's name. */
  readonly main: (keyof Of & string) | 'name';
  readonly fields: Of;
  readonly rules?: FormRules;
  readonly build: (base: StepBase, values: FieldValues<Of>, step: YamlMapping) => Step | null;
}

/**
 * Defines a verb whose value is either its main field or a mapping of its fields. Fields may also be written beside the verb,
 * except those in `oneOf`, which say what the verb acts on.
 */
export function formVerb<const Of extends Fields<StepsReader>>(draft: FormVerbDraft<Of>): VerbRow {
  const { verb: key, about, main, fields, rules = {}, build } = draft;
  const form = { fields, rules };
  const mainKind = Object.hasOwn(fields, main) ? fields[main].kind : name;
  return {
    about,
    optionKeys: Object.keys(besideFields(form, main)),
    schema: formVerbSchema(key, about, main, mainKind.schema, form),
    read: (step, value, reader) => {
      const all = joinedForm(step.without(key), value, main, rules);
      if (all === null) return null;
      const base = baseOf(all, reader);
      const values = readForm(all, form, reader, BASE_KEYS);
      return values === null ? null : build(base, values, all);
    },
  };
}

function besideFields({ fields, rules }: Form<Fields>, main: string): Fields {
  const underOnly = [main, ...(rules.oneOf ?? [])];
  return Object.fromEntries(Object.entries(fields).filter(([key]) => !underOnly.includes(key)));
}

/** Returns the schema of a step whose fields may stand under the verb or beside it. */
export function formVerbSchema(
  verbKey: string,
  about: string,
  main: string,
  mainSchema: Schema | NamedSchema,
  form: Form<Fields>,
  isNothingAllowed = form.rules.oneOf === undefined,
): Schema {
  const under = withBase(form);
  const nothing = isNothingAllowed ? [{ type: 'null' }] : [];
  const value = { anyOf: [mainSchema, under, ...nothing] };
  return stepSchema(verbKey, about, value, besideFields(form, main), {});
}

/** Joins the keys under the verb and beside it into one mapping. Returns null after reporting an error. */
export function joinedForm(
  beside: YamlMapping,
  value: YamlValue,
  main: string,
  { oneOf = [] }: FormRules,
): YamlMapping | null {
  const misplaced = beside.entries.filter(({ key }) => oneOf.includes(key.text));
  for (const { key } of misplaced) {
    const message = `${shown(key.text)} stands under the verb: ${beside.what}: { ${key.text}: … }`;
    beside.error('SUTRA.FLOWS.KEY_UNKNOWN', message, key.place());
  }
  if (misplaced.length > 0) return null;
  const under = value.mapping(beside.what);
  if (under !== null) return beside.and(under.entries);
  if (value.isNothing) return beside;
  if (value.isList) return value.mustBe('text, or a mapping of keys');
  const key: Written = { text: main, place: value.place, inside: value.place };
  return beside.and([{ key, keyValue: value, value: value.renamed(`${main} of ${beside.what}`) }]);
}

/** Returns the schema of a mapping that has these fields and the base fields. */
export function withBase({ fields, rules }: Form<Fields>): Schema {
  return formSchema({ fields: { ...baseFields, ...fields }, rules });
}

export function stepSchema(
  verbKey: string,
  about: string,
  value: Schema | Kind<unknown>['schema'],
  options: Fields,
  rules: FormRules,
): Schema {
  const schema = formSchema({ fields: options, rules });
  return {
    ...schema,
    properties: {
      [verbKey]: described(value, about),
      id: described(baseFields.id.kind.schema, baseFields.id.about),
      name: described(baseFields.name.kind.schema, baseFields.name.about),
      audit: described(baseFields.audit.kind.schema, baseFields.audit.about),
      intended: described(baseFields.intended.kind.schema, baseFields.intended.about),
      ...Object(schema['properties']),
    },
    required: [verbKey, ...requiredOf(options)],
  };
}

function requiredOf(options: Fields): readonly string[] {
  return Object.entries(options).flatMap(([key, { isRequired }]) => (isRequired ? [key] : []));
}
