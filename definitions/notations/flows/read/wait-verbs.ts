/** `wait`, for one thing or for the first of several, and `start`, which is read with the same fields. */
import { optional, readForm, type FieldValues } from '../../yaml/forms.ts';
import { mapped } from '../../yaml/kinds.ts';
import type { Schema } from '../../yaml/schema.ts';
import type { YamlMapping, YamlValue } from '../../yaml/value.ts';
import { REQUEST_KEYS, type Start, type WaitFirstStep } from '../flow.ts';
import { choice, expression, name, stepsOrNone, variable, type Kind, type StepsReader } from './kinds.ts';
import { list, oneOrMore } from './lists.ts';
import { triggerFields, triggerOf, triggerRules, waitFields } from './triggers.ts';
import { undoable, undoField } from './try-verb.ts';
import {
  BASE_KEYS,
  baseOf,
  formVerb,
  formVerbSchema,
  joinedForm,
  stepSchema,
  withBase,
  type VerbRow,
} from './verb.ts';

type Alternative = WaitFirstStep['alternatives'][number];

const alternativeForm = {
  fields: {
    ...waitFields,
    steps: optional(stepsOrNone, 'The steps that run if this entry of the list comes first.'),
  },
  rules: triggerRules,
} as const;

const alternative: Kind<Alternative> = {
  what: 'a mapping of channel, timer, signal or condition',
  schema: withBase(alternativeForm),
  read: (value, reader) => {
    const mapping = value.mapping(value.what);
    if (mapping === null) return value.mustBe(alternative.what);
    const base = baseOf(mapping, reader);
    const values = readForm(mapping, alternativeForm, reader, BASE_KEYS);
    const trigger = values === null ? null : triggerOf(values, mapping);
    return values === null || trigger === null ? null : { ...base, trigger, steps: values.steps ?? [] };
  },
};

const alternatives = list(alternative, 'item', 2);

const waitOne = formVerb({
  verb: 'wait',
  about:
    'Waits for a message on a channel, a timer, a signal or a condition, or for the first of a list of them.',
  main: 'channel',
  fields: { ...waitFields, compensate: undoField },
  rules: triggerRules,
  build: (base, values, step) => {
    const trigger = triggerOf(values, step);
    return trigger === null ? null : undoable({ ...base, verb: 'wait', trigger }, values.compensate);
  },
});

const waitFirst = stepSchema('wait', waitOne.about, alternatives.schema, {}, {});

export const wait: VerbRow = {
  ...waitOne,
  schema: { anyOf: [waitOne.schema, waitFirst] },
  read: (step, value, reader) => {
    if (!value.isList) return waitOne.read(step, value, reader);
    const base = baseOf(step, reader);
    step.refuseUnknownKeys(['wait', 'id', 'name'], (key) =>
      key === 'compensate'
        ? 'put the wait into a try that has compensate'
        : 'it belongs to one of the things in the list',
    );
    const read = alternatives.read(value, reader);
    return read === null ? null : { ...base, verb: 'wait-first', alternatives: read };
  },
};

const groups = mapped(oneOrMore(name, 'name'), (names) =>
  names[0] === undefined ? null : { ...names[0], text: names.map(({ text }) => text).join(', ') },
);

const requestFields = {
  form: optional(name, 'The id of a form in forms/, which a person fills in to start the process.'),
  'candidate-groups': optional(
    groups,
    'The groups whose members may start the process. Default: only operators.',
  ),
  'started-by': optional(
    variable,
    "The variable that takes that person's name. It is null after any other start.",
  ),
} as const;

function requestOf(values: FieldValues<typeof requestFields>): Pick<Start, 'request'> {
  const settings = Object.entries(REQUEST_KEYS).map(([attribute, key]) => [attribute, values[key]] as const);
  return settings.every(([, value]) => value === null) ? {} : { request: Object.fromEntries(settings) };
}

/** A start has the fields of a trigger, and those that say when it starts no instance. */
const startForm = {
  fields: {
    ...triggerFields,
    ...requestFields,
    'dedup-key': optional(expression, 'A second message with the same key starts nothing.'),
    overlap: optional(
      choice('allow', 'skip'),
      'With `skip`, the timer starts no instance while the one that it started before still runs. Default: `allow`.',
    ),
  },
  rules: triggerRules,
} as const;

/** This is the form of a start by the process's id. */
const bareStartForm = { fields: { alias: triggerFields.alias, ...requestFields }, rules: {} } as const;

function readStart(mapping: YamlMapping, reader: StepsReader): Start | null {
  const base = startBase(mapping, reader);
  const values = readForm(mapping, startForm, reader, BASE_KEYS);
  const trigger = values === null ? null : triggerOf(values, mapping, values['dedup-key']);
  if (values === null || trigger === null) return null;
  const { overlap } = values;
  const start = { ...base, trigger, aliases: [], ...requestOf(values) };
  if (overlap === null) return start;
  if (trigger.kind === 'timer') return { ...start, trigger: { overlap, ...trigger } };
  const message = `"overlap" of ${mapping.what} applies only to a timer; remove it`;
  mapping.error('SUTRA.FLOWS.KEY_UNKNOWN', message, overlap.place());
  return null;
}

function readBareStart(mapping: YamlMapping, reader: StepsReader): Start | null {
  const base = startBase(mapping, reader);
  const values = readForm(mapping, bareStartForm, reader, BASE_KEYS);
  return values === null
    ? null
    : { ...base, trigger: null, aliases: values.alias ?? [], ...requestOf(values) };
}

function startBase(mapping: YamlMapping, reader: StepsReader): Omit<Start, 'trigger' | 'aliases'> {
  const { isIdGiven: _, ...base } = baseOf(mapping, reader);
  return base;
}

const startItem: Kind<Start> = {
  what: 'a mapping of channel, timer, signal or condition',
  schema: withBase(startForm),
  read: (value, reader) => {
    const mapping = value.mapping(value.what);
    return mapping === null ? value.mustBe(startItem.what) : readStart(mapping, reader);
  },
};

const startItems = list(startItem, 'item');

const START_ABOUT =
  'Starts an instance on a message, a timer, a signal or a condition, or on any of a list of them. It must be the first step.';

export const startSchema: Schema = {
  anyOf: [
    formVerbSchema('start', START_ABOUT, 'channel', triggerFields.channel.kind.schema, startForm, true),
    stepSchema('start', START_ABOUT, withBase(bareStartForm), bareStartForm.fields, {}),
    stepSchema('start', START_ABOUT, startItems.schema, {}, {}),
  ],
};

/** Reads the starts of a `start` step. Returns null after reporting an error. */
export function readStarts(
  step: YamlMapping,
  value: YamlValue,
  reader: StepsReader,
): readonly Start[] | null {
  if (!value.isList) {
    const all = joinedForm(step.without('start'), value, 'channel', triggerRules);
    const isOnlyRequest =
      Object.values(REQUEST_KEYS).some((key) => value.hasKey(key)) &&
      !triggerRules.oneOf.some((key) => value.hasKey(key));
    const read = value.isNothing || isOnlyRequest ? readBareStart : readStart;
    const start = all === null ? null : read(all, reader);
    return start === null ? null : [start];
  }
  step.refuseUnknownKeys(['start'], () => 'it belongs to one of the things in the list');
  return startItems.read(value, reader);
}
