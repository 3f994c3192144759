/** Decides whether an operation on many instances is failing as a whole. Both numbers are guesses. */

/** Fewer instances than this say too little. */
export const JUDGED_COUNT = 50;
const MAX_FAILED_SHARE = 0.9;

export function isMostlyFailing(triedCount: number, failedCount: number): boolean {
  return triedCount >= JUDGED_COUNT && failedCount >= MAX_FAILED_SHARE * triedCount;
}
