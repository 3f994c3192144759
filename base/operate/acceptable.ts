export const MEANING_CHANGED = 'SUTRA.DEPLOYMENT.MEANING_CHANGED';

/** A finding with one of these codes refuses a deployment, unless that deployment accepts the code. */
export const ACCEPTABLE_CODES = [MEANING_CHANGED] as const;

export type AcceptableCode = (typeof ACCEPTABLE_CODES)[number];

export function isAcceptable(code: string): code is AcceptableCode {
  return ACCEPTABLE_CODES.some((each) => each === code);
}
