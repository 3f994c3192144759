/**
 * Carries the marks of the engine's own message in a reserved header, so that they stay with it in the buffer and the dead letters.
 * The header is added when the message arrives, so no outbox row or remote service has it, and it is taken off every other message.
 */
import type { Secrets } from '../core/secrets/mark-types.ts';
import { CLEAN, flattened } from '../core/secrets/mark.ts';
import type { InboundMessage } from '../core/state/inbound-message.ts';

export const MARKS_HEADER = 'sutra-park-marks';

type Headers = Readonly<Record<string, string>>;

export function marksHeader(secrets: Secrets | null | undefined): Headers {
  if (!secrets) return {};
  const { names, body, headers } = secrets;
  return { [MARKS_HEADER]: JSON.stringify({ names, body, headers }) };
}

export function sentMarksOf(headers: Headers): Secrets | undefined {
  const json = headers[MARKS_HEADER];
  return json === undefined ? undefined : (JSON.parse(json) as Secrets);
}

export function withSentMarks(message: InboundMessage, headers: Headers): InboundMessage {
  const secrets = sentMarksOf(headers);
  return secrets === undefined ? message : { ...message, secrets };
}

/** An outside sender could otherwise declare its own message clean. */
export function withoutSentMarks<Message extends { readonly headers: Headers }>(message: Message): Message {
  if (!(MARKS_HEADER in message.headers)) return message;
  const { [MARKS_HEADER]: _marks, ...headers } = message.headers;
  return { ...message, headers };
}

/** Returns a secret that the body or the headers hold, or null. */
export function secretHeldBy(secrets: Secrets | undefined): string | null {
  if (secrets === undefined) return null;
  const { names, body = CLEAN, headers } = secrets;
  return names[0] ?? flattened(body, undefined, new Set()).cause ?? headers ?? null;
}
