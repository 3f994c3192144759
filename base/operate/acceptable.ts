export const MEANING_CHANGED = 'SUTRA.DEPLOYMENT.MEANING_CHANGED';

/** A finding with one of these codes refuses a deployment, unless that deployment accepts the code. */
export const ACCEPTABLE_CODES: readonly string[] = [MEANING_CHANGED];

export function isAcceptable(code: string): boolean {
  return ACCEPTABLE_CODES.includes(code);
}
