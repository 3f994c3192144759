/** Checks what a request says about itself, apart from the content of its body. */
import { EngineError } from '../../base/engine-error.ts';
import { isUuid } from '../../base/new-id.ts';
import type { ChannelDefinition } from '../../definitions/model/package-model.ts';
import { SUBMISSION_HEADER } from '../store/instances/submissions.ts';

/** @throws EngineError SUTRA.CODEC.PAYLOAD_TOO_LARGE */
export function checkBodySize(channel: ChannelDefinition, { length }: Uint8Array, maxBytes: number): void {
  const limit = Math.min(channel.payloadCapBytes ?? Infinity, maxBytes);
  if (length <= limit) return;
  throw new EngineError(
    'SUTRA.CODEC.PAYLOAD_TOO_LARGE',
    `The body has ${String(length)} bytes; channel ${channel.name} takes at most ${String(limit)}.`,
    { attributes: { limit } },
  );
}

/** @throws EngineError SUTRA.INBOUND.DEDUP_KEY_INVALID */
export function submissionIdOf(headers: Readonly<Record<string, unknown>>): string | undefined {
  const id = headers[SUBMISSION_HEADER];
  if (id === undefined || (typeof id === 'string' && isUuid(id))) return id;
  throw new EngineError('SUTRA.INBOUND.DEDUP_KEY_INVALID', 'The header Sutra-Submission-Id must be a UUID.');
}
