/**
 * Waits for the reply to a message across the engine's holds.
 *
 * Once the engine has accepted the message, each further request names that receipt, and the engine then never takes it as new.
 */
import { CallError, ReplyTimeoutError } from '../errors.ts';
import type { HttpAnswer } from '../http/http-call.ts';
import { monotonicNow, sleep } from '../timing.ts';
import type { ClientCall, ClientCaller } from './client-caller.ts';
import type { Sent } from './client-types.ts';
import { newKey, SUBMISSION_HEADER } from './new-key.ts';
import { PASSING_STATUSES } from './send-batches.ts';

/** Some requests are answered at once, as by a replica that stops. The next then begins this long after the last one began. */
const FIRST_INTERVAL_MS = 20;
const MAX_INTERVAL_MS = 1_000;

export interface AwaitedMessage<Reply> {
  readonly call: ClientCall;
  readonly idempotencyKey: string;
  readonly timeout: string;
  readonly timeoutMs: number;
  readonly read: (answer: HttpAnswer) => Sent<Reply> & { readonly messageId?: string };
}

/** @throws ReplyTimeoutError, CallError, or the signal's reason */
export async function awaitReply<Reply>(
  caller: ClientCaller,
  { call, idempotencyKey, timeout, timeoutMs, read }: AwaitedMessage<Reply>,
): Promise<Sent<Reply>> {
  const waitsUntil = monotonicNow() + timeoutMs;
  const submissionId = call.hasGeneratedKey === true ? idempotencyKey : newKey();
  const headers: Record<string, string> = { [SUBMISSION_HEADER]: submissionId, ...call.headers };
  let duplicate: boolean | undefined;
  let instanceId: string | null = null;
  const timedOut = (cause?: unknown): ReplyTimeoutError =>
    new ReplyTimeoutError(
      timeout,
      { isAccepted: duplicate !== undefined, instanceId, idempotencyKey },
      cause,
    );

  for (let intervalMs = FIRST_INTERVAL_MS; ; intervalMs = Math.min(intervalMs * 2, MAX_INTERVAL_MS)) {
    const nextAt = monotonicNow() + intervalMs;
    const answer = await caller.call({ ...call, headers, waitsUntil }).catch((error: unknown) => {
      throw isOutage(error) ? timedOut(error) : error;
    });
    const sent = read(answer);
    duplicate ??= sent.duplicate;
    instanceId = sent.instanceId;
    const isOpen =
      instanceId === null || (sent.status === 'running' && !answer.headers.has('sutra-no-reply'));
    const receipt = instanceId ?? sent.messageId;
    if (!isOpen || receipt === undefined) return { ...sent, duplicate };
    if (monotonicNow() >= waitsUntil) throw timedOut();
    headers['sutra-accepted-as'] = receipt;
    await sleep(Math.min(nextAt, waitsUntil) - monotonicNow(), call.signal ?? new AbortController().signal);
  }
}

/** The caller gives up on such an error only when the time is over. */
function isOutage(error: unknown): boolean {
  return error instanceof CallError && (error.status === null || PASSING_STATUSES.includes(error.status));
}
