/** `wait`, for one thing or for the first of several, and `start`, which is read with the same fields. */
import { optional, readForm } from '../../yaml/forms.ts';
import type { Schema } from '../../yaml/schema.ts';
import type { YamlMapping, YamlValue } from '../../yaml/value.ts';
import type { Start, WaitFirstStep } from '../flow.ts';
import { choice, expression, stepsOrNone, type Kind, type StepsReader } from './kinds.ts';
import { list } from './lists.ts';
import { triggerFields, triggerOf, triggerRules } from './triggers.ts';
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
    ...triggerFields,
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
  fields: { ...triggerFields, compensate: undoField },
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

/** A start has the fields of a trigger, and those that say when it starts no instance. */
const startForm = {
  fields: {
    ...triggerFields,
    'dedup-key': optional(expression, 'A second message with the same key starts nothing.'),
    overlap: optional(
      choice('allow', 'skip'),
      'With `skip`, the timer starts no instance while the one that it started before still runs. Default: `allow`.',
    ),
  },
  rules: triggerRules,
} as const;

/** This is the form of a start by the process's id. */
const bareStartForm = { fields: { alias: triggerFields.alias }, rules: {} } as const;

function readStart(mapping: YamlMapping, reader: StepsReader): Start | null {
  const base = startBase(mapping, reader);
  const values = readForm(mapping, startForm, reader, BASE_KEYS);
  const trigger = values === null ? null : triggerOf(values, mapping, values['dedup-key']);
  if (values === null || trigger === null) return null;
  const { overlap } = values;
  if (overlap === null) return { ...base, trigger, aliases: [] };
  if (trigger.kind === 'timer') return { ...base, trigger: { overlap, ...trigger }, aliases: [] };
  const message = `"overlap" of ${mapping.what} applies only to a timer; remove it`;
  mapping.error('SUTRA.FLOWS.KEY_UNKNOWN', message, overlap.place());
  return null;
}

function readBareStart(mapping: YamlMapping, reader: StepsReader): Start | null {
  const base = startBase(mapping, reader);
  const values = readForm(mapping, bareStartForm, reader, BASE_KEYS);
  return values === null ? null : { ...base, trigger: null, aliases: values.alias ?? [] };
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
    const read = value.isNothing ? readBareStart : readStart;
    const start = all === null ? null : read(all, reader);
    return start === null ? null : [start];
  }
  step.refuseUnknownKeys(['start'], () => 'it belongs to one of the things in the list');
  return startItems.read(value, reader);
}
