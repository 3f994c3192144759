/**
 * The row of a task or a delivery has its last error as it was reported, because flows and Camunda 7 workers get it back. The
 * row's policy says whether readers may see it. Every copy of the error, such as an incident's message, is stored as they get it.
 */
import type { RequestSecrets } from '../../core/secrets/mark-types.ts';
import { UNKNOWN } from '../../core/secrets/mark.ts';
import { withheldText } from '../../core/secrets/masking.ts';
import type { OpenRows } from '../encryption/open-rows.ts';

/** Returns the marks of a request that may hold the secret anywhere. */
export function hiddenWhole(cause: string): RequestSecrets {
  return { names: [], body: { cause }, headers: cause, texts: cause };
}

export const ALL_HIDDEN: RequestSecrets = hiddenWhole(UNKNOWN);

/** A release before 0.9.0 has set one of these keys in the policy of a request that may hold a secret. */
export const FORMER_KEYS = ['hasSecrets', 'hidden', 'quotedCount'] as const;

/** Builds SQL for the marks of a request. They are null if its policy says nothing about secrets. */
export const storedSecrets = (policy = 'policy'): string =>
  `COALESCE(${policy} -> 'secrets', CASE WHEN COALESCE(${FORMER_KEYS.map((key) => `${policy} -> '${key}'`).join(', ')}) IS NOT NULL
    THEN '${JSON.stringify(ALL_HIDDEN)}'::jsonb END)`;

/** Builds SQL for the cause for which a request's errors and notes are hidden, or null. */
export const textsHiddenBy = (policy = 'policy'): string => `(${storedSecrets(policy)} ->> 'texts')`;

export const HIDDEN_ERROR = `${textsHiddenBy()} AS "hiddenBy"`;

/** The engine begins the error of a refused request with these words (channels/http/responses.ts). */
const STATUS = /^the [a-z ]+ answered \d{3}\b/;

/** Returns a delivery's error as readers get it. They keep the HTTP status. */
export function shownDeliveryError(error: string, hiddenBy: string | null): string {
  if (hiddenBy === null) return error;
  const [status] = STATUS.exec(error) ?? [];
  return status === undefined ? withheldText(hiddenBy) : `${status}: ${withheldText(hiddenBy)}`;
}

interface WithTexts {
  lastError: string | null;
  lastErrorDetails?: string | null;
  /** This is JSON. */
  progress?: string | null;
  hiddenBy?: string | null;
}

/** Makes `open` also hide the texts of tasks that were selected with `HIDDEN_ERROR`, and remove that column. */
export function hidingErrors<Row extends WithTexts>(open: OpenRows<Row>): OpenRows<Row> {
  return hiding(open, (row, cause) => {
    const text = withheldText(cause);
    if (row.lastError !== null) row.lastError = text;
    if (typeof row.lastErrorDetails === 'string') row.lastErrorDetails = text;
    if (typeof row.progress === 'string') row.progress = JSON.stringify(withheldText(cause, 'note'));
  });
}

/** This works like `hidingErrors`, for deliveries. */
export function hidingDeliveryErrors<Row extends WithTexts>(open: OpenRows<Row>): OpenRows<Row> {
  return hiding(open, (row, cause) => {
    if (row.lastError !== null) row.lastError = shownDeliveryError(row.lastError, cause);
  });
}

function hiding<Row extends WithTexts>(
  open: OpenRows<Row>,
  hide: (row: WithTexts, cause: string) => void,
): OpenRows<Row> {
  return (cipher, rows) => {
    for (const row of open(cipher, rows)) {
      if (typeof row.hiddenBy === 'string') hide(row, row.hiddenBy);
      delete row.hiddenBy;
    }
    return rows;
  };
}
