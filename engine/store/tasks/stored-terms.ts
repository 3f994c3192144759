/** Reads the terms of a task from its row. A row without any has the default terms: releases before 0.9.0 stored such rows. */
import { DEFAULT_TERMS, type TaskTerms } from '../../../definitions/model/task-contract.ts';

/** SQL for the terms in the column `policy`. A condition on a single term needs no default, because it can test for a stated one. */
export const TASK_TERMS = `COALESCE(policy -> 'contract', '${JSON.stringify(DEFAULT_TERMS)}')`;

export function termsOf(policy: { readonly contract?: TaskTerms }): TaskTerms {
  return policy.contract ?? DEFAULT_TERMS;
}
