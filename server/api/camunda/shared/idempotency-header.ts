/** Reads a request's `Idempotency-Key`. Camunda's clients do not send one, but it is honoured if a caller does. */
import type { IncomingHttpHeaders } from 'node:http';
import { EngineError } from '../../../../base/engine-error.ts';

const MAX_CHARACTERS = 255;

/** Returns the request's idempotency key, or null if it has none. @throws EngineError SUTRA.COMPAT.REQUEST_INVALID */
export function idempotencyHeaderOf(headers: IncomingHttpHeaders): string | null {
  const header = headers['idempotency-key'];
  if (header === undefined) return null;
  if (
    typeof header === 'string' &&
    header.trim() !== '' &&
    Buffer.from(header, 'latin1').toString().length <= MAX_CHARACTERS
  )
    return header;
  throw new EngineError(
    'SUTRA.COMPAT.REQUEST_INVALID',
    `the header Idempotency-Key must have 1 to ${String(MAX_CHARACTERS)} characters`,
  );
}
