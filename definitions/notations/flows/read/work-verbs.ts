/** Verbs that do one thing: call, send, decide, set and the like, and those that end a path. */
import { shown } from '../../../data/xml/shown.ts';
import type { Written } from '../../../data/xml/source-text.ts';
import { channelNameProblem } from '../../bpmn/q-values.ts';
import { TEMPLATE_NAME } from '../../templates/template-directory.ts';
import { form, optional, required } from '../../yaml/forms.ts';
import { mapped } from '../../yaml/kinds.ts';
import { flag } from '../../yaml/scalars.ts';
import type { FlowStep, Pair } from '../flow.ts';
import { code, duration, expression, name, path, readString, variable, type Kind } from './kinds.ts';
import { list, pairs, shortOr } from './lists.ts';
import {
  aliases,
  callFields,
  message,
  messageFields,
  messageOf,
  messageRules,
  renderedReply,
  reply,
  replyFields,
  replyOf,
  requestFields,
  resultRules,
  source,
} from './messages.ts';
import { retry } from './retry.ts';
import { undoable, undoField } from './try-verb.ts';
import { scalarValue } from './values.ts';
import { formVerb, verb } from './verb.ts';

/** A channel, or `registered:` and the name of a function. */
const target: Kind<Written> = {
  what: 'the name of a channel, or registered:<function>',
  schema: { type: 'string', pattern: '^\\S+$', maxLength: 300 },
  read: (value) => {
    const text = readString(value, target.what);
    if (text === null) return null;
    const called = /^registered:(.*)$/s.exec(text.text)?.[1];
    if (called?.trim() === '') return value.invalid(`${value.what}: ${shown(text.text)} names no function`);
    const problem = channelNameProblem(called ?? text.text);
    return problem === null ? text : value.invalid(`${value.what}: ${shown(text.text)} ${problem}`);
  },
};

const throws = list(
  form({
    code: required(code, 'The code of the BPMN error.'),
    when: required(expression, 'A condition on the answer and the variables.'),
  }),
  'item',
);

const requestInput: Kind<readonly Pair[] | 'none'> = {
  what: callFields.input.kind.what,
  schema: { anyOf: [callFields.input.kind.schema, { enum: ['none'] }] },
  read: (value, reader) => (value.scalar === 'none' ? 'none' : callFields.input.kind.read(value, reader)),
};

export const call = verb({
  verb: 'call',
  about: 'Sends a request on a channel and waits for the answer, or calls the function registered:<name>.',
  value: target,
  options: {
    ...callFields,
    input: optional(requestInput, 'The input, by name, or none. Default: all visible variables.'),
    ...requestFields,
    timeout: optional(
      duration,
      'After this time, the call fails with the error SUTRA.CALL.TIMEOUT. If its channel has an effect and it has no undo steps, its outcome is settled first.',
    ),
    retry: optional(
      retry,
      'How often, and after which delays, the call is tried when its worker or its HTTP request fails.',
    ),
    alias: optional(
      aliases,
      'Correlation keys for an answer that comes as a separate message, and lacks the key of the request.',
    ),
    response: optional(source, 'The channel of the answer, if it is not that of the request.'),
    throws: optional(
      throws,
      'Turns some answers into errors, as in `[{ code: SOLD_OUT, when: =stock.count = 0 }]`.',
    ),
    compensate: undoField,
  },
  rules: resultRules,
  build: (base, to, options) =>
    undoable(
      {
        ...base,
        verb: 'call',
        target: to,
        input: options.input === 'none' ? [] : (options.input ?? []),
        ...(options.input === 'none' && { hasNoInput: true }),
        output: options.output,
        ...(options.merge === true && { isMerged: true }),
        headers: options.headers ?? [],
        timeout: options.timeout,
        retry: options.retry,
        aliases: options.alias ?? [],
        response: options.response,
        throws: options.throws ?? [],
      },
      options.compensate,
    ),
});

export const send = formVerb({
  verb: 'send',
  about: 'Sends a message on a channel and does not wait.',
  main: 'channel',
  fields: { ...messageFields, compensate: undoField },
  rules: messageRules,
  build: (base, values) => undoable({ ...base, verb: 'send', message: messageOf(values) }, values.compensate),
});

export const replyVerb = formVerb({
  verb: 'reply',
  about: 'Answers the sender of the message that this branch received. The value is the body, or a mapping.',
  main: 'body',
  fields: replyFields,
  build: (base, values) => ({ ...base, verb: 'reply', reply: replyOf(values) }),
});

export const signal = verb({
  verb: 'signal',
  about: 'Sends a signal to every instance that waits for it.',
  value: name,
  options: { body: optional(scalarValue, 'The payload.'), compensate: undoField },
  build: (base, thrown, options) =>
    undoable({ ...base, verb: 'signal', signal: thrown, body: options.body }, options.compensate),
});

export const escalate = verb({
  verb: 'escalate',
  about: 'Throws an escalation with this code, for the `on-escalation` of an enclosing `try`.',
  value: code,
  options: {},
  build: (base, thrown) => ({ ...base, verb: 'escalate', code: thrown }),
});

export const compensate = verb({
  verb: 'compensate',
  about: 'Undoes finished steps. Write `all`, or the id of the step or block to undo.',
  value: name,
  options: {},
  build: (base, undone) => ({ ...base, verb: 'compensate', target: undone.text === 'all' ? null : undone }),
});

export const decide = verb({
  verb: 'decide',
  about: 'Evaluates the decision in rules/ that has this id or name.',
  value: name,
  options: { ...callFields, compensate: undoField },
  rules: resultRules,
  build: (base, decision, { input, output, merge, compensate: undo }) =>
    undoable(
      {
        ...base,
        verb: 'decide',
        decision,
        input: input ?? [],
        output,
        ...(merge === true && { isMerged: true }),
      },
      undo,
    ),
});

const template: Kind<Written> = mapped(name, (file, value) =>
  TEMPLATE_NAME.test(file.text)
    ? file
    : value.invalid(`${value.what}: ${shown(file.text)} does not end in .hbs or .xsl`),
);

export const render = verb({
  verb: 'render',
  about: 'Renders a file of templates/ into the variable responseBody.',
  value: template,
  options: {
    input: optional(
      pairs('a mapping of names to values', name),
      'Values that the template sees besides the variables.',
    ),
    output: optional(variable, 'Another variable that takes the text.'),
    reply: optional(renderedReply, 'Sends the text as the answer to the message that this branch received.'),
    send: optional(message, 'Sends the text on a channel.'),
  },
  build: (base, file, options) => ({
    ...base,
    verb: 'render',
    template: file,
    input: options.input ?? [],
    output: options.output,
    reply: options.reply === false ? null : options.reply,
    message: options.send,
  }),
});

export const set = verb({
  verb: 'set',
  about:
    'Writes variables or their properties, one after another, as in `{ total: =net + tax, order.isPriced: true }`.',
  value: mapped(pairs('a mapping of variables to values', path), (assignments, value) =>
    assignments.length > 0 ? assignments : value.error('SUTRA.FLOWS.EMPTY', `${value.what} sets nothing`),
  ),
  options: { compensate: undoField },
  build: (base, assignments, options) => undoable({ ...base, verb: 'set', assignments }, options.compensate),
});

/** A process, or FEEL that gives its id. */
const process: Kind<Written> = {
  what: 'the id of a process, or FEEL that begins with =',
  schema: { type: 'string', minLength: 1 },
  read: (value, reader) => {
    const isFeel = value.scalarKind === 'text' && value.written?.text.trimStart().startsWith('=') === true;
    return (isFeel ? expression : name).read(value, reader);
  },
};

const flowOutput = shortOr<Pick<FlowStep, 'output' | 'resultVariable'>>(
  mapped(variable, (resultVariable) => ({ output: [], resultVariable })),
  mapped(pairs('a mapping of variables to values', name), (output) => ({ output })),
);

export const flow = verb({
  verb: 'flow',
  about: 'Runs another process and waits for it. The value is its id, or an expression after =.',
  value: process,
  options: {
    input: optional(
      pairs('a mapping of variables to values', name),
      'The variables of the called process. Without it, a flow that declares `inputs` gets none, and any other gets all visible variables.',
    ),
    output: optional(
      flowOutput,
      'The variable that takes the result of the called flow, or a mapping of expressions that read its variables. Default: none.',
    ),
    merge: optional(
      flag,
      'Whether each field of the result becomes a variable of the caller. A flow without `result` gives all its variables. Use it instead of `output`.',
    ),
    compensate: undoField,
  },
  rules: resultRules,
  build: (base, called, { input, output, merge, compensate: undo }) =>
    undoable(
      {
        ...base,
        verb: 'flow',
        process: called,
        input: input ?? [],
        ...(output ?? { output: [] }),
        ...(merge === true && { isMerged: true }),
      },
      undo,
    ),
});

export const fail = verb({
  verb: 'fail',
  about: 'Throws a BPMN error with this code, for the `on-error` of an enclosing `try`.',
  value: code,
  options: {},
  build: (base, thrown) => ({ ...base, verb: 'fail', code: thrown }),
});

const endFields = {
  reply: optional(reply, 'Answers the sender of the message that this branch received.'),
  send: optional(message, 'A message that is sent at the end.'),
  terminate: optional(flag, 'Whether the instance gets the status terminated.'),
} as const;

export const end = formVerb({
  verb: 'end',
  about: 'Ends the flow. The value names the outcome, as in `end: rejected`.',
  main: 'name',
  fields: endFields,
  build: (base, values) => ({
    ...base,
    verb: 'end',
    isTerminating: values.terminate === true,
    message: values.send,
    reply: values.reply,
  }),
});
