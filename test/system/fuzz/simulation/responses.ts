/** The responses with which an API says what a worker says with its report. Source: docs/reference/http-channel.md. */
import { ENDINGS, type Ending } from './endings.ts';
import type { Ledger } from './ledger.ts';
import type { Attempt, Report } from './world.ts';

/** With the status null, the API breaks the connection. */
const STATUSES = new Map<Ending, readonly (number | null)[]>([
  [ENDINGS.complete, [200, 201, 200, 203]],
  [ENDINGS.omit, [200]],
  [ENDINGS['warn-off'], [200]],
  [ENDINGS.decline, [402]],
  [ENDINGS.fail, [503, 408, 425]],
  [ENDINGS.throttle, [429, 503]],
  [ENDINGS.doubt, [500, 502, 504, 524]],
  [ENDINGS['hang-up'], [null]],
  [ENDINGS['give-up'], [400, 409, 404]],
]);

/** After an attempt in doubt, a 409 means "in progress". */
const STATUSES_IN_DOUBT = new Map<Ending, readonly number[]>([
  [ENDINGS.doubt, [409]],
  [ENDINGS['give-up'], [400, 404]],
]);

/** Returns the fields that a portable call adds to its report, or null if an API cannot end the attempt so. */
export function responseOf(ending: Ending, attempt: Attempt, ledger: Ledger): Partial<Report> | null {
  const { steps, accounts, reports } = ledger;
  const isUndo = attempt.channel.startsWith('undo-');
  const { isConnector } = steps.get(attempt.channel.replace('undo-', ''))?.step ?? {};
  const isInDoubt = accounts.isInDoubt(attempt.taskId);
  const statuses = (isInDoubt && STATUSES_IN_DOUBT.get(ending)) || STATUSES.get(ending);
  if (statuses === undefined || (ending === ENDINGS.decline && !isConnector)) return null;
  if (isUndo && ending === ENDINGS.complete && reports.length % 2 === 0) return { status: 204, result: {} };
  return { status: statuses[reports.length % statuses.length] };
}
