import { EngineError } from '../../base/engine-error.ts';

/** Whether the error refuses a deployment, an instance or a value that a newer release stored. */
export function isOfNewerRelease(error: unknown): error is EngineError {
  const code = error instanceof EngineError ? error.code : null;
  return code === 'SUTRA.DEPLOYMENT.EDITION_UNKNOWN' || code === 'SUTRA.CODEC.FORMAT_UNKNOWN';
}
