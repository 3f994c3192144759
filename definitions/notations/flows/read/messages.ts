/** Reads the message settings of a flow: sources, aliases, sends and replies. */
import type { Written } from '../../../data/xml/source-text.ts';
import { form, optional, required, type FieldValues } from '../../yaml/forms.ts';
import { mapped, named } from '../../yaml/kinds.ts';
import { flag } from '../../yaml/scalars.ts';
import type { FlowAlias, FlowMessage, FlowReply, FlowSource } from '../flow.ts';
import {
  channel,
  choice,
  code,
  expression,
  headerName,
  mediaType,
  name,
  schemaUrn,
  variable,
  type Kind,
} from './kinds.ts';
import { entriesOf, list, pairs, shortOr } from './lists.ts';
import { scalarValue } from './values.ts';

const headers = named('headers', pairs('a mapping of headers to values', headerName));

interface AliasSettings {
  readonly expression: Written;
  readonly message: Written | null;
  readonly unique: boolean | null;
  readonly 'on-conflict': Written | null;
  readonly multi: boolean | null;
}

const alias: Kind<AliasSettings> = shortOr<AliasSettings>(
  mapped(expression, (written) => ({
    expression: written,
    message: null,
    unique: null,
    'on-conflict': null,
    multi: null,
  })),
  form({
    expression: required(expression, 'Computes the value from the variables.'),
    message: optional(expression, 'Reads the value from a message. Default: the same expression.'),
    unique: optional(flag, 'Whether only one instance may hold a value.'),
    'on-conflict': optional(
      choice('reject', 'correlate'),
      'If another instance holds the unique value, `reject` refuses the message, and `correlate` gives it to that instance. Default: `reject`.',
    ),
    multi: optional(flag, 'Whether one message reaches every instance that waits with the value.'),
  }),
);

export const aliases: Kind<readonly FlowAlias[]> = named(
  'aliases',
  mapped(entriesOf('a mapping of aliases', name, alias), (entries) =>
    entries.map(([alias, settings]): FlowAlias => ({
      name: alias,
      expression: settings.expression,
      message: settings.message,
      isUnique: settings.unique === true,
      onConflict: settings['on-conflict'],
      isMulti: settings.multi === true,
    })),
  ),
);

type OnValidation = NonNullable<FlowSource['onValidation']>;

const onValidation: Kind<OnValidation> = shortOr<OnValidation>(
  mapped(choice('route', 'reject', 'error'), (mode) => ({ mode, errorCode: null })),
  mapped(form({ error: required(code, 'The code that the sender gets as errorCode.') }), ({ error }) => ({
    mode: { ...error, text: 'error' },
    errorCode: error,
  })),
);

/** These fields choose the messages, and the variables that take them. */
export const sourceFields = {
  variable: optional(variable, 'The variable that takes the payload. Default: payload.'),
  merge: optional(
    flag,
    'Whether each property of the payload becomes a variable of its own. Use it instead of `variable`.',
  ),
  type: optional(name, 'The step takes only messages of this type.'),
  'type-pattern': optional(name, 'A pattern of message types; * stands for any text.'),
  validators: optional(list(name, 'item'), 'Decision models in rules/ that validate the message.'),
  'on-validation': optional(
    onValidation,
    'How an invalid message is handled. With `route`, the flow takes it and finds the problems in the variable `validation`.',
  ),
  redactors: optional(
    list(name, 'item'),
    'Templates in redactors/ that say which parts of the message are hidden from operators.',
  ),
} as const;

export const sourceRules = [
  ['variable', 'merge'],
  ['type', 'type-pattern'],
] as const;

type SourceValues = FieldValues<typeof sourceFields>;

export function sourceOf(from: Written, values: SourceValues, dedupKey: Written | null = null): FlowSource {
  return {
    channel: from,
    variable: values.variable,
    isMerged: values.merge === true,
    type: values.type,
    typePattern: values['type-pattern'],
    dedupKey,
    ...(values.validators !== null && { validators: values.validators }),
    ...(values.redactors !== null && { redactors: values.redactors }),
    ...(values['on-validation'] !== null && { onValidation: values['on-validation'] }),
  };
}

const NO_SOURCE_VALUES: SourceValues = {
  variable: null,
  merge: null,
  type: null,
  'type-pattern': null,
  validators: null,
  'on-validation': null,
  redactors: null,
};

/** Reads a message source: a channel's name, or a mapping with the channel and its options. */
export const source: Kind<FlowSource> = named(
  'source',
  shortOr<FlowSource>(
    mapped(channel, (written) => sourceOf(written, NO_SOURCE_VALUES)),
    mapped(
      form({ channel: required(channel, 'The channel.'), ...sourceFields }, { exclusive: sourceRules }),
      (values) => sourceOf(values.channel, values),
    ),
  ),
);

export const messageFields = {
  channel: optional(channel, 'The channel.'),
  destination: optional(expression, "Computes the channel's name. Use it instead of `channel`."),
  body: optional(scalarValue, 'The payload. Default: all visible variables.'),
  headers: optional(headers, 'Headers of the message.'),
  'content-type': optional(mediaType, 'The media type of the body. Default: application/json.'),
} as const;

export const messageRules = { oneOf: ['channel', 'destination'] } as const;

export function messageOf(values: FieldValues<typeof messageFields>): FlowMessage {
  const { channel: to, destination, body } = values;
  return {
    channel: to,
    destination,
    contentType: values['content-type'],
    body,
    headers: values.headers ?? [],
  };
}

/** Reads an outgoing message: a channel's name, or a mapping of the message's fields. */
export const message: Kind<FlowMessage> = named(
  'message',
  shortOr<FlowMessage>(
    mapped(channel, (to) => ({ channel: to, destination: null, contentType: null, body: null, headers: [] })),
    mapped(form(messageFields, messageRules), messageOf),
  ),
);

export const replyFields = {
  body: optional(scalarValue, 'The payload. Default: null.'),
  headers: optional(headers, 'Headers of the answer.'),
  'content-type': optional(mediaType, 'The media type of the body. Default: application/json.'),
  schema: optional(
    schemaUrn,
    'The folder of schemas/ that the body must satisfy. `sutra types` gives the reply its type.',
  ),
  continue: optional(flag, 'It has no effect, and gets a warning.'),
} as const;

export function replyOf(values: FieldValues<typeof replyFields>): FlowReply {
  return {
    contentType: values['content-type'],
    body: values.body,
    headers: values.headers ?? [],
    isContinued: values.continue,
    ...(values.schema !== null && { schema: values.schema }),
  };
}

/** Reads a reply: its body, or a mapping of its fields. */
export const reply: Kind<FlowReply> = named(
  'reply',
  shortOr<FlowReply>(
    mapped(scalarValue, (body) => ({ contentType: null, body, headers: [], isContinued: null })),
    mapped(form(replyFields), replyOf),
  ),
);

/** The reply of a `render` step is a flag, or a mapping of a reply's fields. */
export const renderedReply: Kind<FlowReply | false> = shortOr<FlowReply | false>(
  mapped(flag, (isWanted) => isWanted && { contentType: null, body: null, headers: [], isContinued: null }),
  mapped(form(replyFields), replyOf),
);

export const callFields = {
  input: optional(
    pairs('a mapping of parameters to values', name),
    'The input, by name. Default: all visible variables.',
  ),
  output: optional(variable, 'The variable that takes the answer. Default: none.'),
  merge: optional(
    flag,
    'Whether each property of the answer becomes a variable of its own. Use it instead of `output`.',
  ),
} as const;

export const resultRules = { exclusive: [['output', 'merge']] } as const;

export const requestFields = { headers: optional(headers, 'Headers of the request.') } as const;
