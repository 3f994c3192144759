import { sha256 } from '../sha256.ts';

/** A `bind` may hold a secret, so a delivery remembers only a digest of the one that it was sent to. */
export function addressDigestOf(bind: string): string {
  return sha256(URL.canParse(bind) ? new URL(bind).href : bind).toString('hex', 0, 8);
}
