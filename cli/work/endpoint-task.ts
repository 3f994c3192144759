/** Implements `sutra work --http`, which posts each task to an endpoint. */
import { formatDuration } from '../../base/iso8601.ts';
import { outcomeOfAnswer } from './answer-outcome.ts';
import { failed, type Outcome } from './outcome.ts';
import { MAX_HEADERS_BYTES, postTask } from './post-task.ts';
import type { RunTask } from './run-task.ts';

export interface EndpointTaskOptions {
  readonly url: URL;
  /** Null means that there is no time limit. */
  readonly timeoutMs: number | null;
  readonly maxOutputBytes: number;
  /** A task whose request finds no endpoint keeps its attempts. */
  readonly waitsForEndpoint: boolean;
}

/** Errors that prove that the request was not sent. Each request has a new connection. */
const NOT_CONNECTED: ReadonlySet<string> = new Set(['ECONNREFUSED', 'ENOTFOUND', 'EAI_AGAIN']);

export function endpointTask({
  url,
  timeoutMs,
  maxOutputBytes,
  waitsForEndpoint,
}: EndpointTaskOptions): RunTask {
  // The URL's credentials and query are left out, because they may hold a secret.
  const endpoint = `${url.origin}${url.pathname}`;
  return async (task, { signal }): Promise<Outcome> => {
    const timeout = timeoutMs === null ? null : AbortSignal.timeout(timeoutMs);
    const either = timeout === null ? signal : AbortSignal.any([signal, timeout]);
    try {
      const answer = await postTask(task, { url, maxOutputBytes, signal: either });
      if (answer !== null)
        return outcomeOfAnswer(answer, endpoint, Date.parse(answer.headers['date'] ?? '') || Date.now());
      const limit = String(MAX_HEADERS_BYTES);
      return failed(`the task's headers are longer than ${limit} bytes, too long for a request`, {
        isRetryable: false,
        outcome: 'not_started',
      });
    } catch (error) {
      if (timeoutMs !== null && timeout?.aborted === true && !signal.aborted) {
        return failed(`${endpoint} did not answer within ${formatDuration(timeoutMs)}`);
      }
      const reason = error instanceof Error && 'code' in error ? String(error.code) : String(error);
      return failed(
        `${endpoint} did not answer: ${reason}`,
        NOT_CONNECTED.has(reason) ? { outcome: 'not_started', usesAttempt: !waitsForEndpoint } : {},
      );
    }
  };
}
