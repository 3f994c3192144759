/** Builds q: extension elements from the options of steps. */
import type { XmlElement } from '../../../data/xml/document.ts';
import type { Written } from '../../../data/xml/source-text.ts';
import type { PlaceSource } from '../../../data/xml/translated-document.ts';
import type { ElementMaker } from '../../bpmn/element-maker.ts';
import type {
  Audit,
  Intended,
  Flow,
  FlowAlias,
  FlowMessage,
  FlowReply,
  FlowRetry,
  FlowSource,
  FlowTaskRetry,
  FlowVariable,
  Pair,
} from '../flow.ts';
import { byFlag } from '../variable-flags.ts';
import { flag, generated } from './context.ts';

export function signatureOf(make: ElementMaker, { inputs, result, place }: Flow): readonly XmlElement[] {
  const declared = inputs?.map(({ name, type, isOptional }) =>
    make.q('input', name, { name, type, optional: flag(isOptional, name.place) }),
  );
  const fields = result?.map(({ name, value }) => make.q('field', name, { name, expression: value }));
  return [
    ...(declared === undefined ? [] : [make.q('inputs', generated(place), {}, declared)]),
    ...(fields === undefined ? [] : [make.q('result', result?.[0]?.name ?? generated(place), {}, fields)]),
  ];
}

export function variablesOf(make: ElementMaker, variables: readonly FlowVariable[]): readonly XmlElement[] {
  const [first] = variables;
  if (first === undefined) return [];
  const each = variables.map(({ name, type, shows = null, ...flags }) =>
    make.q('variable', name, {
      name,
      type,
      shows,
      ...byFlag('attribute', ({ field }) =>
        field in flags ? generated(name.place, String(flags[field])) : null,
      ),
    }),
  );
  return [make.q('variables', first.name, {}, each)];
}

export function auditOf(make: ElementMaker, audit: Audit | undefined): readonly XmlElement[] {
  return audit === undefined ? [] : [make.q('audit', audit, { payload: audit })];
}

export function intendedOf(make: ElementMaker, intended: Intended = []): readonly XmlElement[] {
  return intended.map((finding) => make.q('intended', finding, { finding }));
}

export function sourceOf(make: ElementMaker, source: FlowSource): XmlElement {
  const { channel, variable, isMerged, type, typePattern, dedupKey, validators, redactors, onValidation } =
    source;
  const rules = [
    validators &&
      make.q(
        'validators',
        channel,
        {},
        validators.map((file) => make.q('complexValidator', file, { source: file })),
      ),
    redactors &&
      make.q(
        'redactors',
        channel,
        {},
        redactors.map((ref) => make.q('redactor', ref, { ref })),
      ),
    onValidation && make.q('onValidation', onValidation.mode, onValidation),
  ];
  const attributes = {
    channel,
    name: variable,
    merge: flag(isMerged, channel.place),
    messageTypeValue: type,
    messageTypePattern: typePattern,
    dedupKey,
    queue: source.queue === undefined ? null : generated(channel.place, String(source.queue)),
  };
  return make.q(
    'source',
    channel,
    attributes,
    rules.filter((each) => each !== undefined),
  );
}

export function aliasesOf(make: ElementMaker, aliases: readonly FlowAlias[]): readonly XmlElement[] {
  return aliases.map(({ name, expression, message, isUnique, onConflict, isMulti }) =>
    make.q('alias', name, {
      name,
      expression,
      message,
      unique: flag(isUnique, name.place),
      onConflict,
      multi: flag(isMulti, name.place),
    }),
  );
}

export function sendOf(make: ElementMaker, message: FlowMessage, place: PlaceSource): XmlElement {
  const { channel, destination, contentType, body, headers } = message;
  const own = { channel, destination, contentType, body };
  return make.q('send', channel ?? destination ?? generated(place), own, headersOf(make, headers));
}

export function replyOf(make: ElementMaker, reply: FlowReply, place: PlaceSource): XmlElement {
  const { contentType, body, headers, isContinued, schema = null } = reply;
  const own = {
    contentType,
    body,
    schema,
    continue: isContinued === null ? null : generated(place, String(isContinued)),
  };
  return make.q('reply', body ?? generated(place), own, headersOf(make, headers));
}

export function headersOf(make: ElementMaker, headers: readonly Pair[]): readonly XmlElement[] {
  return headers.map(({ name, value }) => make.q('header', name, { name, value }));
}

export function paramsOf(make: ElementMaker, input: readonly Pair[]): readonly XmlElement[] {
  return input.map(({ name, value }) => make.q('param', name, { name, expression: value }));
}

/** Builds `q:output` for the variable that receives a result. Without one, the result's properties become variables. */
export function outputOf(make: ElementMaker, variable: Written | null): readonly XmlElement[] {
  return variable === null ? [] : [make.q('output', variable, { variable })];
}

export function retryOf(make: ElementMaker, retry: FlowRetry | FlowTaskRetry | null): readonly XmlElement[] {
  if (retry === null) return [];
  if ('settings' in retry) {
    const { 'max-delay': maxDelay, ...others } = retry.settings;
    return [make.q('retry', generated(retry.place), { ...others, maxDelay })];
  }
  const { place, maxAttempts, initialDelay, backoffCoefficient, maxDelay, nonRetryableCodes } = retry;
  const own = { maxAttempts, initialDelay, backoffCoefficient, maxDelay, nonRetryableCodes };
  return [make.q('retry', generated(place), own)];
}

/** Names the variables in which a handler gets the code and the message that it caught. */
export function caughtOf(
  make: ElementMaker,
  code: Written | null,
  message: Written | null,
): readonly XmlElement[] {
  const first = code ?? message;
  return first === null ? [] : [make.q('caught', first, { code, message })];
}
