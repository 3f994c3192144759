/** Works out how an attempt ended from the engine's answer to its report. */
import { NonRetryableError, WithdrawnError } from '../errors.ts';
import { isObject } from '../task.ts';
import type { Report } from './outcome.ts';
import type { Loss } from './refusals.ts';

/** The engine's durable record of a reported outcome. */
export interface Receipt {
  readonly taskId: string;
  /** The generation is the number of the attempt. */
  readonly generation: number;
  readonly completionId: string | null;
  /** The time is in RFC 3339. */
  readonly acceptedAt: string;
  readonly status: 'completed' | 'failed' | 'ignored' | 'rejected';
  readonly outputHash?: string | null;
  /** This code says why a result was not accepted. */
  readonly reasonCode?: string;
  /** The instance is blocked, so the engine did not compare this report with the first. */
  readonly unavailable?: true;
}

export type RunEnd =
  | {
      readonly kind: 'completed';
      readonly status: 'COMPLETED' | 'BPMN_ERROR';
      readonly outcome: 'ACCEPTED' | 'DUPLICATE';
      readonly receipt?: Receipt;
    }
  | {
      readonly kind: 'failed';
      readonly error: unknown;
      /** The status is `UNKNOWN` if an answer was lost, and later answers show only that this attempt is over. */
      readonly status: 'PENDING' | 'TERMINAL' | 'UNKNOWN';
      /** The task has this many retries left. The number is null if the status is `UNKNOWN`. */
      readonly retries: number | null;
      readonly receipt?: Receipt;
    }
  | ({ readonly kind: 'lost'; readonly receipt?: Receipt } & Loss);

export function endOf(report: Report, body: Readonly<Record<string, unknown>>): RunEnd {
  const receipt = isReceipt(body['receipt']) ? body['receipt'] : null;
  const kept = receipt === null ? {} : { receipt };
  if (receipt?.status === 'ignored') {
    const reason = new WithdrawnError('the task was not wanted any more; its outcome is recorded as ignored');
    return { kind: 'lost', reason, code: 'SUTRA.EXTERNAL_TASK.WITHDRAWN', receipt };
  }
  if (report.call === 'failure') {
    const retries = typeof body['retries'] === 'number' ? body['retries'] : null;
    const status = body['status'] === 'TERMINAL' ? 'TERMINAL' : 'PENDING';
    return { kind: 'failed', error: report.error, status, retries, ...kept };
  }
  if (receipt !== null && receipt.status !== 'completed') {
    const error = new NonRetryableError(
      `the engine did not accept the result: ${receipt.reasonCode ?? receipt.status}`,
    );
    return { kind: 'failed', error, status: 'TERMINAL', retries: 0, receipt };
  }
  return {
    kind: 'completed',
    status: report.call === 'bpmn-error' ? 'BPMN_ERROR' : 'COMPLETED',
    outcome: body['outcome'] === 'DUPLICATE' ? 'DUPLICATE' : 'ACCEPTED',
    ...kept,
  };
}

function isReceipt(value: unknown): value is Receipt {
  return isObject(value) && typeof value['status'] === 'string';
}
