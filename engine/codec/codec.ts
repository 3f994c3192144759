/**
 * Converts between bytes and values, by the channel's codec or the content type.
 *
 * A payload is refused if a number cannot be kept exactly, or if it has text that PostgreSQL cannot store (NUL, lone surrogates).
 * Nothing is repaired.
 */
import { isUtf8 } from 'node:buffer';
import { EngineError } from '../../base/engine-error.ts';
import { encodeText, toUtf8, withCharset } from '../../base/http/charset.ts';
import { FormatError } from '../../definitions/data/formats/format-error.ts';
import { formatOf } from '../../definitions/data/formats/media-format.ts';
import { multipartBody } from '../../definitions/data/formats/write-body.ts';
import { defaultJsonLimits, parseExactJson } from '../../definitions/data/values/exact-json.ts';
import { toPlainJson, toPlainJsonBytes } from '../../definitions/data/values/plain-json.ts';
import { isContext, type Context, type Value } from '../../definitions/data/values/value.ts';
import type { ChannelDefinition, Codec } from '../../definitions/model/package-model.ts';
import { decodeTextFormat } from './text-formats.ts';
import { yamlToJson } from './yaml-body.ts';

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: false });
const BODY_LIMITS = { ...defaultJsonLimits, isOnlyCopy: true, isImmutable: true };

/** These settings of a channel decide how its bodies are read. */
export type DecodedChannel = Pick<
  ChannelDefinition,
  'name' | 'codec' | 'schemaName' | 'schemas' | 'csv' | 'charset' | 'eventMode' | 'folder'
> &
  Partial<Pick<ChannelDefinition, 'auth' | 'query'>>;

/** Returns the media type without parameters, in lower case. */
export function mediaType(contentType: string | null): string | null {
  if (contentType === null || contentType === 'application/json') return contentType;
  const end = contentType.indexOf(';');
  const type = (end < 0 ? contentType : contentType.slice(0, end)).trim().toLowerCase();
  return type === '' ? null : type;
}

export function isJsonType(type: string | null): boolean {
  return type !== null && (type === 'application/json' || type.endsWith('+json'));
}

/** Returns null if neither the channel nor the content type names a codec. */
export function codecFor(channel: DecodedChannel, contentType: string | null): Codec | null {
  if (channel.codec !== null) return channel.codec;
  if (channel.schemaName !== null) return 'json';
  const type = mediaType(contentType);
  if (type === null || isJsonType(type)) return 'json';
  if (type === 'application/yaml' || type === 'application/x-yaml' || type === 'text/yaml') return 'yaml';
  if (type.startsWith('text/')) return 'text';
  return type === 'application/octet-stream' ? 'bytes' : null;
}

/** Looks at the body as well as the content type, because `curl -d` labels even JSON as a form. */
function isForm(contentType: string | null, body: Uint8Array): boolean {
  if (mediaType(contentType) === 'multipart/form-data') return true;
  return (
    formatOf(contentType) === 'form' &&
    /^(?!\s*[{["<])[^=]+=/.test(Buffer.from(body.subarray(0, 1_000)).toString('latin1'))
  );
}

/** @throws EngineError SUTRA.CODEC.CONTENT_TYPE_UNSUPPORTED */
export function codecOf(channel: DecodedChannel, contentType: string | null, body: Uint8Array): Codec {
  if (channel.codec === null && isForm(contentType, body)) return 'form';
  if (channel.codec === 'form' && isJsonType(mediaType(contentType))) return 'json';
  const codec = codecFor(channel, contentType);
  if (codec !== null) return codec;
  const type = mediaType(contentType) ?? '';
  throw new EngineError(
    'SUTRA.CODEC.CONTENT_TYPE_UNSUPPORTED',
    `Channel ${channel.name} has no codec for content type ${type}; send application/json, a form with fields, text/*, application/yaml or application/octet-stream, or set codec: in channels.yaml.`,
    { attributes: { channel: channel.name, contentType: type } },
  );
}

/** @throws EngineError SUTRA.CODEC.* if the codec cannot read the body */
export function decodeBody(
  channel: DecodedChannel,
  contentType: string | null,
  given: Uint8Array,
  messageType: string | null = null,
): Value {
  const codec = codecOf(channel, contentType, given);
  if (codec === 'csv' || codec === 'xml' || codec === 'form') {
    const value = decodeTextFormat(codec, channel, messageType, contentType, given);
    return codec === 'form' ? withoutWrapping(channel, value) : value;
  }
  if (codec === 'bytes') return Buffer.from(given).toString('base64');
  // JSON is UTF-8 by its standard, whatever the channel's other bodies are.
  const isOwnCharset =
    channel.charset !== undefined && !(codec === 'json' && isUtf8(given) && !given.includes(0));
  const body = inUtf8(
    given,
    isOwnCharset ? withCharset(contentType ?? 'text/plain', channel.charset) : contentType,
    channel.name,
  );
  if (codec === 'json') {
    // An empty body is a valid message without a payload.
    if (body.length === 0) return null;
    return decodeJson(body, `the body on channel ${channel.name}`);
  }
  const text = decodeText(body, channel.name);
  if (codec === 'text') return text;
  return decodeJson(Buffer.from(yamlToJson(text, channel.name)), `the body on channel ${channel.name}`);
}

/** Slack's interactions, and GitHub's webhooks as forms, are JSON in the one field `payload`. */
function withoutWrapping({ name, auth }: DecodedChannel, form: Value): Value {
  if ((auth?.kind !== 'slack' && auth?.kind !== 'github') || !isContext(form)) return form;
  const { payload, ...others } = form;
  if (typeof payload !== 'string' || Object.keys(others).length > 0) return form;
  return decodeJson(Buffer.from(payload), `the field payload on channel ${name}`);
}

function inUtf8(body: Uint8Array, contentType: string | null, channel: string): Uint8Array {
  const read = toUtf8(body, contentType);
  if (read.ok) return read.bytes;
  const code = read.isUnknown ? 'SUTRA.CODEC.CONTENT_TYPE_UNSUPPORTED' : 'SUTRA.CODEC.PAYLOAD_INVALID';
  throw new EngineError(code, `The body on channel ${channel} ${read.reason}.`, { attributes: { channel } });
}

/** Decodes a JSON object of variables. @throws EngineError SUTRA.CODEC.* if `json` is not an object */
export function decodeVariables(json: Uint8Array): Context {
  const value = decodeJson(json, 'the variables');
  if (isContext(value)) return value;
  throw new EngineError('SUTRA.CODEC.PAYLOAD_INVALID', 'The variables are no JSON object.');
}

function decodeJson(body: Uint8Array, what: string): Value {
  const parsed = parseExactJson(body, BODY_LIMITS);
  if (parsed.ok) return parsed.value as Value;
  throw new EngineError(parsed.code, `Cannot read ${what}: ${parsed.message}`);
}

function decodeText(body: Uint8Array, channel: string): string {
  let text: string;
  try {
    text = utf8.decode(body);
  } catch (cause) {
    throw new EngineError(
      'SUTRA.CODEC.PAYLOAD_INVALID',
      `The body on channel ${channel} is not UTF-8, and its content type names no other charset.`,
      {
        cause,
      },
    );
  }
  if (text.includes('\u0000')) {
    throw new EngineError(
      'SUTRA.CODEC.PAYLOAD_INVALID',
      `The body on channel ${channel} contains a NUL character.`,
    );
  }
  return text;
}

/** Writes a value as a delivery's body: JSON, the text itself for a text type, or the parts of a multipart form. */
export function encodeBody(
  contentType: string | null,
  value: Value,
): { contentType: string; body: Uint8Array } {
  if (contentType === null || contentType === 'application/json')
    return { contentType: 'application/json', body: toPlainJsonBytes(value) };
  const type = mediaType(contentType);
  if (type === 'multipart/form-data' && typeof value !== 'string') {
    try {
      return multipartBody(contentType, value);
    } catch (error) {
      // The turn has refused such a value, but an outbox row that release 0.1.0 stored may hold one.
      if (!(error instanceof FormatError)) throw error;
    }
  }
  if (type === null || isJsonType(type) || typeof value !== 'string')
    return encodeText(toPlainJson(value), contentType);
  if (type === 'application/octet-stream') return { contentType, body: Buffer.from(value, 'base64') };
  return encodeText(value, contentType);
}
