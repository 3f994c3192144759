/** Reads a message by a folder of `schemas/` that has XSD files or lists its formats. */
import { EngineError } from '../../base/engine-error.ts';
import { formatOf } from '../../definitions/data/formats/media-format.ts';
import type { Value } from '../../definitions/data/values/value.ts';
import type { XsdCodec, XsdMessage } from '../../definitions/data/xsd/xsd-codec.ts';
import type { CodecFolder } from '../../definitions/model/package-model.ts';
import { MAX_ISSUES, type InboundMessage } from '../core/state/inbound-message.ts';
import { codecFor, decodeBody, mediaType, type DecodedChannel } from './codec.ts';
import { asCodecErrors, xmlText } from './text-formats.ts';

type Format = CodecFolder['formats'][number];

/** A body without a content type is of the folder's first format. @throws EngineError SUTRA.INBOUND.CAPABILITY_MISMATCH */
export function formatIn(
  { name }: DecodedChannel,
  { formats }: CodecFolder,
  contentType: string | null,
): Format {
  const named = formatOf(contentType) ?? codecFor({ name, codec: null, schemaName: null }, contentType);
  const format = formats.find((each) => each === named || mediaType(contentType) === null);
  if (format !== undefined) return format;
  throw new EngineError(
    'SUTRA.INBOUND.CAPABILITY_MISMATCH',
    `Channel ${name} takes ${formats.map((each) => `application/${each}`).join(', ')}, and not ${mediaType(contentType) ?? ''}.`,
    { attributes: { channel: name, contentType: mediaType(contentType) } },
  );
}

export type Content = Pick<InboundMessage, 'payload' | 'messageType' | 'qualifiedTypes' | 'check'>;

/** @throws EngineError SUTRA.CODEC.* */
export function decodeByXsd(
  channel: DecodedChannel,
  xsd: XsdCodec,
  format: Format,
  contentType: string | null,
  body: Uint8Array,
): Content {
  if (format !== 'xml')
    return valueByXsd(channel, xsd, decodeBody({ ...channel, codec: format }, contentType, body));
  return contentOf(
    asCodecErrors(channel, 'XML', () => xsd.readXml(xmlText(body, contentType, channel.charset), MAX_ISSUES)),
  );
}

/** @param value a string of XML, or a value that was decoded from JSON or YAML @throws EngineError SUTRA.CODEC.* */
export function valueByXsd(channel: DecodedChannel, xsd: XsdCodec, value: Value): Content {
  const read = (): XsdMessage =>
    typeof value === 'string' ? xsd.readXml(value, MAX_ISSUES) : xsd.readValue(value, MAX_ISSUES);
  return contentOf(asCodecErrors(channel, 'a message of its schema', read));
}

function contentOf({ violations, ...content }: XsdMessage): Content {
  if (violations.length === 0) return content;
  const code = 'SUTRA.PARSE.XSD.SCHEMA_VIOLATION';
  const issues = violations.map(({ path, message }) => ({
    code,
    severity: 'ERROR' as const,
    path,
    message,
    value: null,
  }));
  return { check: { issues }, ...content };
}
