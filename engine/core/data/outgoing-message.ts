/**
 * Gives a message the form that its channel and content type ask for. This happens in the turn, so that a value which has
 * no such form fails its element and not the commit.
 */
import { TARGET_HEADER, TYPED_ATTRIBUTES_HEADER } from '../../../base/broker-address.ts';
import { encodeIn, namedCharset, withCharset } from '../../../base/http/charset.ts';
import { attributeProblem, isExtension } from '../../../definitions/data/formats/event-attributes.ts';
import { FormatError } from '../../../definitions/data/formats/format-error.ts';
import { formatOf, xmlEncodingOf } from '../../../definitions/data/formats/media-format.ts';
import type { CsvOptions } from '../../../definitions/data/formats/read-csv.ts';
import { writeBody } from '../../../definitions/data/formats/write-body.ts';
import { isContext, type Value } from '../../../definitions/data/values/value.ts';
import { withOffsets } from '../../../definitions/feel/temporal/offsets.ts';
import { verbatim } from '../../../definitions/model/original-body.ts';
import type {
  ChannelDefinition,
  CloudEventDefinition,
  ComputedTarget,
} from '../../../definitions/model/package-model.ts';
import { transportKindOf } from '../../../definitions/notations/channels/transports.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import {
  authorAt,
  computeOver,
  connectorRequest,
  type Author,
  type OutgoingMessage,
} from './connector-request.ts';
import { headerText, headerValue, kindOf } from './evaluate.ts';

type Content = Pick<OutgoingMessage, 'contentType' | 'body'>;

/** @param given the message as the step built it. Its content type is null unless the step names one @throws ElementFailure */
export function outgoingMessage(
  step: Step,
  scope: LiveScope,
  channel: ChannelDefinition | undefined,
  given: OutgoingMessage,
): OutgoingMessage {
  return messageOn(channel, given, authorAt(step, scope));
}

/** Does the work of `outgoingMessage` for any author. @throws ElementFailure */
export function messageOn(
  channel: ChannelDefinition | undefined,
  given: OutgoingMessage,
  author: Author,
): OutgoingMessage {
  const own = given.contentType === null && channel !== undefined ? contentTypeOf(channel, given.body) : null;
  let message = own === null ? given : { ...given, contentType: own };
  if (channel?.cloudEvent !== undefined)
    message = {
      ...message,
      headers: eventHeaders(author, channel.cloudEvent, given),
    };
  if (channel?.connector !== undefined)
    message = connectorRequest(author, channel.connector, message, channel);
  if (channel?.computedTarget !== undefined) {
    const target = targetOf(author, channel.computedTarget, given.body);
    message = { ...message, headers: { ...message.headers, [TARGET_HEADER]: target } };
  }
  // The channel's expressions have seen the zones, so that they can compute with them.
  const body = author.sent(message.body);
  if (body !== message.body) message = { ...message, body };
  const content = serialiseBody(message, channel, channel?.csv);
  return content === message ? message : { ...message, ...content };
}

/** Keeps a string body from being sent as a quoted JSON string. A channel with its own format supplies the content type. */
export function verbatimOn(channel: ChannelDefinition | undefined, { contentType, body }: Content): Content {
  return verbatim({
    contentType: contentType ?? (channel === undefined ? null : contentTypeOf(channel, body)),
    body,
  });
}

/** Serialises a reply that names a content type, with the charset and CSV options of the channel that received the request. @throws ElementFailure */
export function replyContent({ before, context }: Step, given: Content): Content {
  if (given.contentType === null) return given;
  const channel =
    before.replyTo === null ? undefined : context.channels?.outgoingOf?.(before.replyTo.channel);
  const csv = channel?.csv;
  // The channel's CSV columns describe the request. A reply with other fields gets its own columns and header row.
  const isOfRequest = (row: Value): boolean =>
    isContext(row) && Object.keys(row).every((name) => csv?.columns?.names.includes(name));
  const isSameTable = Array.isArray(given.body) ? given.body.every(isOfRequest) : isOfRequest(given.body);
  return serialiseBody(
    given,
    channel,
    !csv || isSameTable ? csv : { ...csv, columns: null, hasHeader: true },
  );
}

function contentTypeOf({ codec, csv, charset = 'utf-8' }: ChannelDefinition, body: Value): string | null {
  if (codec === 'csv')
    return `text/csv; charset=${charset}${csv?.hasHeader === false ? '; header=absent' : ''}`;
  if (codec === 'xml') return `application/xml; charset=${ownCharset(body) ?? charset}`;
  return codec === 'form' ? 'application/x-www-form-urlencoded' : null;
}

/** Finds the charset of a body that is XML already. */
function ownCharset(body: Value): string | null {
  return typeof body === 'string' ? (xmlEncodingOf(body)?.toLowerCase() ?? null) : null;
}

/** Serialises the body for its content type. @throws ElementFailure if the body cannot be written in that format */
function serialiseBody(
  given: Content,
  channel: ChannelDefinition | undefined,
  csv: CsvOptions | undefined,
): Content {
  if (given.contentType === null || given.contentType === 'application/json') return given;
  const format = formatOf(given.contentType);
  const isText = format === null ? /^text\//i.test(given.contentType) : format !== 'multipart';
  const declared = format === 'xml' ? ownCharset(given.body) : null;
  const wanted = declared === 'utf-8' ? null : (declared ?? channel?.charset);
  const contentType = isText ? withCharset(given.contentType, wanted) : given.contentType;
  try {
    const body = writeBody(contentType, given.body, csv);
    const charset = namedCharset(contentType);
    // Text that its charset cannot hold is usually sent as UTF-8. That is wrong for a file, or if the channel or XML fixes the charset.
    const isFixed =
      channel?.charset !== undefined ||
      declared !== null ||
      transportKindOf(channel)?.broker?.place === 'folder';
    const isChecked = isFixed && charset !== null && charset !== 'utf-8';
    if (isChecked && typeof body === 'string' && encodeIn(body, charset) === null)
      throw new FormatError(`it has a character that ${charset} lacks`);
    return { contentType, body };
  } catch (error) {
    if (!(error instanceof FormatError)) throw error;
    const name = format === 'csv' || format === 'xml' ? format.toUpperCase() : given.contentType;
    throw new ElementFailure(
      'SUTRA.CORE.BODY_UNWRITABLE',
      `the body cannot be written as ${name}: ${error.message}`,
    );
  }
}

/** Evaluates a channel's computed destination over the body. @throws ElementFailure if it is not a valid destination */
function targetOf(author: Author, { expression, problemWith }: ComputedTarget, body: Value): string {
  const value = author.sent(computeOver(author, body)(expression));
  const text = headerText(value);
  const problem =
    text === null ? `it is ${value === null ? 'null' : `a ${kindOf(value)}`}` : problemWith(text);
  if (text !== null && problem === null) return text;
  throw new ElementFailure(
    'SUTRA.CORE.TARGET_INVALID',
    `\`${expression.text}\` does not say where the message goes: ${problem ?? ''}`,
  );
}

/**
 * Adds the channel's CloudEvent attributes as `ce-*` headers. A header that the step sets itself takes precedence.
 * @throws ElementFailure if the event breaks the specification
 */
function eventHeaders(
  author: Author,
  { attributes, typedConstants }: CloudEventDefinition,
  { headers, body }: OutgoingMessage,
): Record<string, string> {
  const compute = computeOver(author, body);
  const all = new Map(Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value]));
  const typedNames: string[] = [];
  for (const [name, part] of attributes) {
    const value = all.get(`ce-${name}`) ?? typedConstants?.get(name) ?? compute(part);
    const isAbsent = value === null || value === '';
    if (!isAbsent) all.set(`ce-${name}`, headerValue(`ce-${name}`, withOffsets(value)));
    else if (name === 'type' || name === 'source' || name === 'id')
      throw new ElementFailure('SUTRA.CORE.HEADER_VALUE_INVALID', `the ${name} of the CloudEvent is empty`);
    if (isExtension(name) && hasOwnType(value)) typedNames.push(name);
  }
  for (const [header, text] of all) {
    const problem = header.startsWith('ce-') ? attributeProblem(header.slice(3), text) : null;
    if (problem !== null)
      throw new ElementFailure('SUTRA.CORE.HEADER_VALUE_INVALID', `the CloudEvent is invalid: ${problem}`);
  }
  if (typedNames.length > 0) all.set(TYPED_ATTRIBUTES_HEADER, typedNames.join());
  return Object.fromEntries(all);
}

/** CloudEvents has booleans and integers of 32 bits. Any other number is sent as text. */
function hasOwnType(value: Value): boolean {
  return typeof value === 'boolean' || (typeof value === 'number' && (value | 0) === value);
}
