/**
 * A task's last error is stored as the worker wrote it, because flows and Camunda 7 workers get it back. The task's policy says
 * which parts of it nobody else may see. Every copy of the error, such as an incident's message, is stored without them.
 */
import { shownText, type HiddenSpans } from '../../core/hiding/hidden-spans.ts';
import type { OpenRows } from '../encryption/open-rows.ts';

export interface HiddenError {
  readonly message: HiddenSpans | null;
  readonly details: HiddenSpans | null;
}

export const HIDDEN_ERROR = `policy -> 'hidden' AS "hiddenError"`;

interface WithError {
  lastError: string | null;
  lastErrorDetails?: string | null;
  hiddenError?: HiddenError | null;
}

/** Makes `open` also hide those parts in rows that were selected with `HIDDEN_ERROR`, and remove that column. */
export function hidingErrors<Row extends WithError>(open: OpenRows<Row>): OpenRows<Row> {
  return (cipher, rows) => {
    for (const row of open(cipher, rows)) {
      const { message, details } = row.hiddenError ?? {};
      delete row.hiddenError;
      row.lastError = shownText(row.lastError, message);
      if (row.lastErrorDetails !== undefined) row.lastErrorDetails = shownText(row.lastErrorDetails, details);
    }
    return rows;
  };
}
