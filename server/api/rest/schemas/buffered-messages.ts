/** JSON Schemas of the answers about buffered and queued messages. */
import { count, instant, listOf, object, orNull, page, text, uuid, type Schema } from './parts.ts';

export const bufferedMessageSchemas: Readonly<Record<string, Schema>> = {
  BufferedMessage: object({
    id: uuid,
    tenant: text,
    module: { ...orNull(text), description: 'Null for a Camunda 8 publication, which is for every module.' },
    channel: text,
    correlationKeys: {
      ...listOf(text),
      description: 'Its alias values, and the instance whose send it answers.',
    },
    dedupKey: orNull(text),
    receivedBy: { ...listOf(text), description: 'The processes that have received a Camunda 8 publication.' },
    contentType: orNull(text),
    bodyBytes: count,
    createdAt: instant,
    expiresAt: { ...orNull(instant), description: 'Null for a message that an instance has queued.' },
    instanceId: { ...orNull(uuid), description: 'The instance that has queued the message.' },
  }),
  BufferedMessagePage: page('messages', 'BufferedMessage'),
  DiscardMessageAnswer: object({ messageId: uuid, status: { const: 'DISCARDED' } }),
};
