/**
 * Finds the dedup key of a message. The first of these applies: the start event's expression, the channel's expression, the
 * `Idempotency-Key` header, and the CloudEvent's source and id. Otherwise the message has no key.
 */
import { EngineError } from '../../base/engine-error.ts';
import { newId } from '../../base/new-id.ts';
import { sha256 } from '../../base/sha256.ts';
import type { Value } from '../../definitions/data/values/value.ts';
import type { CompiledExpression, TurnBudget } from '../../definitions/feel.ts';
import { MAX_DEDUP_KEY_LENGTH } from '../../definitions/model/messaging.ts';
import type { SourceDefinition } from '../../definitions/model/model.ts';
import type { ChannelDefinition } from '../../definitions/model/package-model.ts';
import { keyText } from '../core/data/aliases.ts';
import type { InboundMessage } from '../core/state/stimulus.ts';

/** Evaluates over `payload`, `header` and `event` of a message. @throws SUTRA.INBOUND.EXPRESSION_FAILED */
export function evaluateOverMessage(
  expression: CompiledExpression,
  message: InboundMessage,
  payloadName: string,
  budget: TurnBudget,
  what: string,
): Value {
  try {
    return expression.evaluate((name) => {
      if (name === 'payload' || name === payloadName) return message.payload;
      if (name === 'header') return message.headers;
      if (name === 'event') return message.event;
      return undefined;
    }, budget);
  } catch (cause) {
    throw new EngineError(
      'SUTRA.INBOUND.EXPRESSION_FAILED',
      `The ${what} \`${expression.text}\` failed over this message: ${cause instanceof Error ? cause.message : 'unknown'}`,
      { cause },
    );
  }
}

/** @throws EngineError SUTRA.INBOUND.DEDUP_KEY_INVALID, SUTRA.INBOUND.EXPRESSION_FAILED */
export function dedupKeyOf(
  channel: ChannelDefinition,
  start: SourceDefinition | null,
  message: InboundMessage,
  budget: TurnBudget,
): string | null {
  const expression = start?.dedupKey ?? channel.dedupKey;
  if (expression !== null) {
    const value = evaluateOverMessage(
      expression,
      message,
      start?.variable ?? 'payload',
      budget,
      `dedup key of channel ${channel.name}`,
    );
    // An invalid message may lack its key, and the element that receives it decides what becomes of it.
    if (value === null && message.check?.issues !== undefined) return null;
    if (value === null) {
      throw invalid(
        `The dedup key \`${expression.text}\` of channel ${channel.name} is null for this message.`,
      );
    }
    return checkKey(requireKeyText(value, channel.name), `The dedup key \`${expression.text}\``);
  }
  const header = headerKeyOf(channel, message.headers);
  if (header !== null) return header;
  const { source, id } = message.event;
  // A blank id identifies nothing, so it must not make one event the duplicate of another.
  if (typeof id === 'string' && id.trim() !== '') {
    const key = typeof source === 'string' ? `${source} ${id}` : id;
    // A long key is hashed, because CloudEvents limits the length of neither the source nor the id.
    return checkKey(
      key.length > MAX_DEDUP_KEY_LENGTH ? `sha256:${sha256(key).toString('hex')}` : key,
      "The CloudEvent's source and id",
    );
  }
  return null;
}

/**
 * Names the request of a message whose sender waits. The id follows from the dedup key, so that a repetition finds the reply too.
 * Without a key it begins with a dash, which tells the commit that the reply need not be kept.
 */
export function requestIdOf({ name }: Pick<ChannelDefinition, 'name'>, key: string | null): string {
  const hash = sha256(`${name} ${key ?? newId()}`).toString('hex', 0, 8);
  return key === null ? `-${hash}` : hash;
}

/** Returns the message with its dedup key and the key's expression, which the history records. */
export function withKey(
  { payload, headers, event, messageType, qualifiedTypes, check }: InboundMessage,
  text: string | null,
  expression: CompiledExpression | null = null,
): InboundMessage {
  const message = {
    payload,
    headers,
    event,
    messageType,
    qualifiedTypes,
    dedupKey: text === null ? null : { text, expression },
  };
  return check === undefined ? message : { check, ...message };
}

/** Reads the key from the channel's own header, or else `Idempotency-Key`. @throws EngineError SUTRA.INBOUND.DEDUP_KEY_INVALID */
export function headerKeyOf(
  { keyHeader }: ChannelDefinition,
  headers: InboundMessage['headers'],
): string | null {
  return keyHeader !== undefined && Object.hasOwn(headers, keyHeader)
    ? idempotencyKeyOf(headers[keyHeader], keyHeader)
    : idempotencyKeyOf(headers['idempotency-key']);
}

/** Validates the key of an `Idempotency-Key` header. @throws EngineError SUTRA.INBOUND.DEDUP_KEY_INVALID */
export function idempotencyKeyOf(header: string | undefined, name = 'Idempotency-Key'): string | null {
  if (header === undefined) return null;
  // A header arrives with one character for each byte. Its length counts in characters, as that of a key in JSON does.
  const isBytes = header.length > MAX_DEDUP_KEY_LENGTH && !/[\u0100-\uffff]/.test(header);
  checkKey(isBytes ? Buffer.from(header, 'latin1').toString() : header, `The ${name} header`);
  return header;
}

function requireKeyText(value: Value, channel: string): string {
  const text = keyText(value);
  if (text !== null) return text;
  throw invalid(`The dedup key of channel ${channel} must be text, a number or a boolean.`);
}

function checkKey(key: string, what: string): string {
  if (key.length === 0 || key.trim() === '') throw invalid(`${what} is blank.`);
  if (key.length > MAX_DEDUP_KEY_LENGTH) {
    throw invalid(
      `${what} has ${String(key.length)} characters; at most ${String(MAX_DEDUP_KEY_LENGTH)} are allowed.`,
    );
  }
  if (key.includes('\u0000') || !key.isWellFormed()) {
    throw invalid(`${what} contains a NUL character or half of a surrogate pair.`);
  }
  return key;
}

function invalid(message: string): EngineError {
  return new EngineError('SUTRA.INBOUND.DEDUP_KEY_INVALID', message);
}
