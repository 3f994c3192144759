/**
 * Gives a message the form that its channel and content type ask for. This happens in the turn, so that a value which has
 * no such form fails its element and not the commit.
 */
import { hasBehaviour } from '../../../definitions/edition.ts';
import { FormatError } from '../../../definitions/formats/format-error.ts';
import { formatOf } from '../../../definitions/formats/media-format.ts';
import { defaultCsvOptions, type CsvOptions } from '../../../definitions/formats/read-csv.ts';
import { writeCsv } from '../../../definitions/formats/write-csv.ts';
import { writeXmlValue } from '../../../definitions/formats/xml-value.ts';
import type { ChannelDefinition, CloudEventDefinition } from '../../../definitions/model/package-model.ts';
import type { Value } from '../../../definitions/values/value.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import { computeOver, connectorRequest, type OutgoingMessage } from './connector-request.ts';
import { headerValue } from './evaluate.ts';

const CONTENT_TYPES: Readonly<Record<string, string>> = {
  csv: 'text/csv; charset=utf-8',
  xml: 'application/xml; charset=utf-8',
};

/** @param given its content type is null unless the step names one @throws ElementFailure */
export function outgoingMessage(
  step: Step,
  scope: LiveScope,
  channel: ChannelDefinition | undefined,
  given: OutgoingMessage,
): OutgoingMessage {
  const own = CONTENT_TYPES[channel?.codec ?? ''];
  let message = own === undefined || given.contentType !== null ? given : { ...given, contentType: own };
  if (channel?.cloudEvent !== undefined)
    message = { ...message, headers: eventHeaders(step, channel.cloudEvent, given) };
  if (channel?.connector !== undefined) message = connectorRequest(step, channel.connector, message);
  const body = writtenBody(scope, message.contentType, message.body, channel?.csv);
  return body === message.body ? message : { ...message, body };
}

/** The text of a CSV or XML body. A string is that text already, and other types are left to the codec. @throws ElementFailure */
export function writtenBody(
  { graph }: LiveScope,
  contentType: string | null,
  body: Value,
  csv: CsvOptions = defaultCsvOptions,
): Value {
  const format = formatOf(contentType);
  if (format === null || typeof body === 'string') return body;
  if (body === null) return '';
  try {
    return format === 'csv' ? writeCsv(body, csv) : writeXmlValue(body);
  } catch (error) {
    if (!(error instanceof FormatError)) throw error;
    if (!hasBehaviour(graph.process, 'strict-formats')) return body;
    throw new ElementFailure(
      'SUTRA.CORE.BODY_UNWRITABLE',
      `the body cannot be written as ${format.toUpperCase()}: ${error.message}`,
    );
  }
}

/** The step's own `ce-*` headers win. */
function eventHeaders(
  step: Step,
  { attributes }: CloudEventDefinition,
  { headers, body }: OutgoingMessage,
): Record<string, string> {
  const compute = computeOver(step, body);
  const all = new Map(Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value]));
  for (const [name, part] of attributes) {
    const value = all.get(`ce-${name}`) ?? compute(part);
    const isAbsent = value === null || value === '';
    if (!isAbsent) all.set(`ce-${name}`, headerValue(`ce-${name}`, value));
    else if (name === 'type' || name === 'source' || name === 'id')
      throw new ElementFailure('SUTRA.CORE.HEADER_VALUE_INVALID', `the ${name} of the CloudEvent is empty`);
  }
  return Object.fromEntries(all);
}
