/** A job's row leaves out the terms that most jobs have. They would be more than half of the row. */
import { isDeepStrictEqual } from 'node:util';
import type { TaskTerms } from '../../../definitions/model/task-contract.ts';

/** Stored rows depend on these values, so they must never change, even if the defaults do. */
const USUAL_TERMS: Readonly<Record<string, unknown>> = {
  isStep: true,
  effect: null,
  timeoutMs: null,
  lostLock: 'spends',
  badResult: 'terminal',
  onTerminal: 'wait',
  backoff: { maxAttempts: 5, initialMs: 30_000, multiplier: 2, maxMs: 900_000, jitterPercent: 20 },
} satisfies TaskTerms;

/** SQL: all terms of the job `s`, whichever form they are stored in. */
export const JOB_TERMS = `'${JSON.stringify(USUAL_TERMS)}'::jsonb || s.terms`;

export function storedTerms(terms: TaskTerms): Partial<TaskTerms> {
  return Object.fromEntries(
    Object.entries(terms).filter(([key, value]) => !isDeepStrictEqual(value, USUAL_TERMS[key])),
  );
}
