/**
 * The vocabulary of flows as a table: the reader reads by it, and docs/flow.schema.json is made of it.
 *
 * Q1 A flow that uses a verb or key outside this table is refused.
 */
import { form, optional, required } from '../../yaml/forms.ts';
import { mapped } from '../../yaml/kinds.ts';
import { flag } from '../../yaml/scalars.ts';
import type { FlowInput, FlowVariable, Verb } from '../flow.ts';
import { byFlag, readVariableFlags } from '../variable-flags.ts';
import { field, id, intended, name, topSteps, variable, writtenFlag, type Kind } from './kinds.ts';
import { entriesOf, list, pairs, shortOr, spaced } from './lists.ts';
import { breakVerb, choose, forEach, next, parallel, repeat, rethrow } from './part-verbs.ts';
import { onMessage, tryVerb } from './try-verb.ts';
import { userTask } from './user-task-verb.ts';
import type { VerbRow } from './verb.ts';
import { wait } from './wait-verbs.ts';
import {
  call,
  compensate,
  decide,
  end,
  escalate,
  fail,
  flow,
  render,
  replyVerb,
  send,
  set,
  signal,
} from './work-verbs.ts';

/** These are the verbs that authors write. Only the tree has a separate verb for a wait with alternatives. */
export type FlowVerb = Exclude<Verb, 'wait-first'>;

const rows: Readonly<Record<FlowVerb, VerbRow>> = {
  call,
  send,
  wait,
  choose,
  parallel,
  'for-each': forEach,
  repeat,
  break: breakVerb,
  next,
  decide,
  render,
  'user-task': userTask,
  set,
  try: tryVerb,
  compensate,
  flow,
  reply: replyVerb,
  signal,
  escalate,
  end,
  fail,
  rethrow,
};

export const verbRows: ReadonlyMap<string, VerbRow> = new Map(Object.entries(rows));

const variableSettings = shortOr<Omit<FlowVariable, 'name'>>(
  mapped(name, (type) => ({ type })),
  mapped(
    form({
      type: optional(name, 'It has no effect, and gets a warning.'),
      ...byFlag('key', ({ about }) => optional(flag, about)),
      shows: optional(list(field, 'field'), 'The fields that are shown even if the value is hidden.'),
    }),
    (values) => {
      const shows = spaced(values.shows ?? []);
      return { type: values.type, ...readVariableFlags(({ key }) => values[key]), ...(shows && { shows }) };
    },
  ),
);

const variables: Kind<readonly FlowVariable[]> = mapped(
  entriesOf('a mapping of variables to types or settings', variable, variableSettings),
  (entries) => entries.map(([variableName, settings]) => ({ name: variableName, ...settings })),
);

const inputSettings = shortOr<Omit<FlowInput, 'name'>>(
  mapped(name, (type) => ({ type, isOptional: false })),
  mapped(
    form({
      type: required(name, 'A FEEL type such as number or list<string>, or urn:<folder of schemas/>.'),
      optional: optional(flag, 'Whether the input may be null or left out.'),
    }),
    (values) => ({ type: values.type, isOptional: values.optional === true }),
  ),
);

const inputs: Kind<readonly FlowInput[]> = mapped(
  entriesOf('a mapping of variables to types or settings', variable, inputSettings),
  (entries) => entries.map(([inputName, settings]) => ({ name: inputName, ...settings })),
);

/** The top-level keys of a flow's file. */
export const flowForm = {
  fields: {
    id: optional(id, "The id of the process. Default: the file's name without its extension."),
    name: optional(name, 'A display name.'),
    audit: optional(
      writtenFlag,
      'Whether the history records the payloads of all steps, unless a step turns that off.',
    ),
    intended: optional(intended, 'The errors of lint that you mean, anywhere in the flow.'),
    inputs: optional(
      inputs,
      'The variables that the flow takes, each with its type, as in `amount: number`. It gets no others. A caller can undo the steps of a flow only if it has this key.',
    ),
    result: optional(
      pairs('a mapping of names to values', name),
      'The value that the flow returns, as in `{ paymentId: =payment.id }`. It needs `inputs`.',
    ),
    variables: optional(
      variables,
      'Declared variables, by name. They start as null. An entry with only `sensitive` or `shows` declares no variable.',
    ),
    steps: required(topSteps, 'The steps, which run from top to bottom.'),
    'on-message': optional(onMessage, 'Handles the messages that come at any time while the flow runs.'),
  },
  rules: {},
} as const;
