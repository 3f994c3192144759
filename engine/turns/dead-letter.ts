/** Decides which refusals become dead letters, and what is stored for them. */
import type { EngineError } from '../../base/engine-error.ts';
import { markedLike, newId } from '../../base/new-id.ts';
import { redactSecrets } from '../../base/redact-secrets.ts';
import type { TurnBudget } from '../../definitions/feel.ts';
import { dedupKeyOf, headerKeyOf, idempotencyKeyOf } from '../codec/dedup.ts';
import { marksHeader, secretHeldBy, sentMarksOf } from '../codec/sender-marks.ts';
import type { MessageReader } from '../codec/thread/message-reader.ts';
import { withheldText } from '../core/secrets/masking.ts';
import type { ChannelRoute } from '../deployments/routing.ts';
import type { InboundDelivery } from '../ports/transport.ts';
import type { DeadLetterWrite } from '../store/dead-letters.ts';
import { wholeMs } from '../store/triggers/past-times.ts';
import { startsOf } from './message-targets.ts';
import type { SignalSettlement, StartTimerSettlement } from './turn.ts';

/** Tells whether a refusal is permanent. The engine's own failure never is, so that it loses no start or signal. */
export function isPermanentRefusal(error: EngineError): boolean {
  return error.attributes['retryable'] === false && error.code !== 'SUTRA.INTAKE.TURN_FAILED';
}

/** A channel would repeat these refusals for any sender. A body that is too large to read is also too large to keep. */
const refusedByChannel = /^SUTRA\.(?:CODEC|INBOUND)\./;

/** Tells whether a refused message becomes a dead letter, if its channel keeps them. */
export function isPermanentMessageRefusal(error: EngineError): boolean {
  if (error.attributes['retryable'] !== undefined) return isPermanentRefusal(error);
  return refusedByChannel.test(error.code) && error.code !== 'SUTRA.CODEC.PAYLOAD_TOO_LARGE';
}

/** None of the engine's own error messages should be longer than this. It is a guess. */
const maxReasonLength = 2_000;

/** Returns the message of a refusal as readers get it. It may quote the body, so it is hidden if the sender's marks hold a secret. */
export function shownRefusal({ message }: EngineError, headers: InboundDelivery['headers']): string {
  const secret = secretHeldBy(sentMarksOf(headers));
  return secret === null ? message : withheldText(secret, 'reason');
}

/** Code and message of the refusal, as PostgreSQL can store them. */
export function reasonOf(
  error: EngineError,
  headers: InboundDelivery['headers'],
): {
  readonly code: string;
  readonly message: string;
} {
  const { code } = error;
  const text = redactSecrets(shownRefusal(error, headers)).slice(0, maxReasonLength);
  return { code, message: text.toWellFormed().replaceAll('\u0000', '\uFFFD') };
}

export function messageLetter(
  { tenant, module, channel, headers, contentType, body }: InboundDelivery,
  messageKey: string | null,
  error: EngineError,
): DeadLetterWrite {
  return {
    id: newId(),
    kind: 'message',
    tenant,
    module,
    channel,
    messageKey,
    signalName: null,
    start: null,
    headers,
    contentType,
    body,
    ...reasonOf(error, headers),
  };
}

/** Returns null for a signal to an instance that no longer waits for it, which needs no dead letter. */
export function startLetter(
  settles: SignalSettlement | StartTimerSettlement,
  error: EngineError,
): DeadLetterWrite | null {
  const start = settles.kind === 'signal' ? settles.start : settles;
  if (start === null) return null;
  const { tenant, module, deploymentId, processId, startEventId, trigger } = start;
  const { name, payload } = 'payload' in start ? start : { name: null, payload: '' };
  const marks = marksHeader('payload' in start ? start.secrets : null);
  return {
    id: markedLike('causeId' in start ? start.causeId : null, newId()),
    kind: settles.kind === 'signal' ? 'signal' : 'timer',
    tenant,
    module,
    channel: null,
    messageKey: null,
    signalName: name,
    start: { deploymentId, processId, startEventId, trigger },
    // The replay records this time as run.
    headers:
      settles.kind === 'startTimer' && settles.dueAtMs > settles.begunAtMs
        ? { 'scheduled-at': new Date(wholeMs(settles.dueAtMs)).toISOString() }
        : marks,
    contentType: null,
    body: Buffer.from(payload, 'utf8'),
    ...reasonOf(error, marks),
  };
}

/**
 * Returns the key by which repetitions of a refused message are recognised, or null. It is the dedup key that the message
 * would have had, or the part of it that can be read without the body.
 */
export async function keyOfRefused(
  route: ChannelRoute,
  delivery: InboundDelivery,
  reader: MessageReader,
  budget: TurnBudget,
): Promise<string | null> {
  const { channel, starts } = route;
  // The body is decoded a second time only if the key may come from an expression or a CloudEvent.
  const isEvent =
    channel.eventMode !== undefined ||
    'ce-id' in delivery.headers ||
    /cloudevents/i.test(delivery.contentType ?? '');
  const isNeeded =
    isEvent || channel.dedupKey !== null || starts.some(({ source }) => source.dedupKey !== null);
  const message = isNeeded ? await reader.read(undefined, channel, delivery).catch(() => null) : null;
  const known =
    message &&
    orNull(() => dedupKeyOf(channel, startsOf(route, message)[0]?.source ?? null, message, budget));
  return known ?? orNull(() => headerKeyOf(route.channel, delivery.headers)) ?? eventKeyOf(delivery);
}

/** Returns the dedup key of a CloudEvent in binary mode. */
function eventKeyOf({ headers }: InboundDelivery): string | null {
  const { 'ce-id': id, 'ce-source': source } = headers;
  if (id === undefined || id.trim() === '') return null;
  return orNull(() => idempotencyKeyOf(source === undefined ? id : `${source} ${id}`));
}

function orNull(key: () => string | null): string | null {
  try {
    return key();
  } catch {
    return null;
  }
}
