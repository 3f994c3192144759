/** A release is named by a SHA-256 digest, written as container registries write it. */
export function isReleaseDigest(text: string): boolean {
  return /^sha256:[0-9a-f]{64}$/.test(text);
}

/** Error messages describe a valid digest with these words. */
export const DIGEST_FORM = '"sha256:" and 64 lower-case hexadecimal digits';
