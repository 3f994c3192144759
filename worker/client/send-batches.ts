/**
 * Joins the messages that a client sends to one path at the same moment into one request. Each gets the answer that it would
 * get alone, and the caller repeats each by itself. A job counts as a message to `JOBS_PATH`.
 *
 * A batch is answered as a whole. So messages are joined only for a path that has answered at its commit, and has never held
 * a request for a reply. If a batch is refused as such, by a proxy or for a channel with its own `auth`, its messages are sent one by one.
 * The engine also hands back a message whose instance is locked, and a batch with a trace that is not that of each message.
 *
 * A list has batches of its own. Its messages share their trace and signal, and the caller waits for all of them and limits their
 * size, so they are joined from the start, on any path.
 *
 * Only `send` makes the request of a single message, because a tracer reads its caller's async context.
 */
import type { HttpAnswer, HttpCall, HttpCaller, NoAnswer } from '../http/http-call.ts';
import { isUnknownToEngine } from '../http/older-engine.ts';
import { isObject, objectOf } from '../task.ts';
import { monotonicNow } from '../timing.ts';
import { SUBMISSION_HEADER } from './new-key.ts';
import { activeTraceHeaders, type TraceHeaders } from './trace-headers.ts';

type Answer = HttpAnswer | NoAnswer;

interface Message {
  readonly request: HttpCall;
  readonly trace: TraceHeaders | undefined;
  /** Takes null if the message must be sent alone. */
  readonly resolve: (answer: Answer | null) => void;
}

export const JOBS_PATH = '/sutra/jobs';
const JOB_BATCH_PATH = `${JOBS_PATH}/batch`;
const MESSAGE_BATCH_PATH = '/sutra/messages/batch';
/** The engine takes no larger batch. */
export const MAX_MESSAGES = 100;
/** A full batch of such bodies is usually below 1 MB, which is nginx's default limit. */
const MAX_BODY_LENGTH = 8_192;
export const MAX_BATCH_LENGTH = MAX_MESSAGES * MAX_BODY_LENGTH;
/** HTTP trims or refuses some other keys, and a key must be the same in a batch as in a header. */
const PLAIN_KEY = /^[!-~]{1,255}$/;
/** A batch carries only these headers of a trace. */
const TRACE_HEADER = /^(?:traceparent|tracestate|baggage): [ -~]{0,1024}$/;
/** After a refusal, a batch is tried again this much later, because the channel or the proxy may have changed. The time is a guess. */
const PAUSE_MS = 60_000;
/** A call that gets one of these statuses may succeed later. */
export const PASSING_STATUSES: readonly number[] = [408, 429, 502, 503, 504];

const { setImmediate: defer = queueMicrotask } = globalThis as { setImmediate?: (run: () => void) => void };

export class SendBatches {
  readonly #http: HttpCaller;
  readonly #baseUrl: string;
  readonly #isOfList: boolean;
  readonly #waiting = new Map<string, Message[]>();
  /** Each path that has accepted a message may get batches from this time on, in monotonic milliseconds. */
  readonly #batchesFrom = new Map([[JOBS_PATH, 0]]);

  constructor(http: HttpCaller, baseUrl: string, owner: 'client' | 'list') {
    this.#http = http;
    this.#baseUrl = baseUrl;
    this.#isOfList = owner === 'list';
  }

  async send(path: string, request: HttpCall): Promise<Answer> {
    if (path.includes('?') || !fitsBatch(request, this.#isOfList)) return this.#http.call(request);
    const isBatched = monotonicNow() >= (this.#batchesFrom.get(path) ?? (this.#isOfList ? 0 : Infinity));
    const answer = (isBatched ? await this.#join(path, request) : null) ?? (await this.#http.call(request));
    if (answer.kind === 'none' || this.#isOfList || path === JOBS_PATH) return answer;
    const wasHeld = answer.status === 200 || (answer.status === 202 && answer.headers.has('location'));
    if (wasHeld) this.#batchesFrom.set(path, Infinity);
    // Every channel answers a buffered message at once, so that answer says nothing about the next.
    else if (answer.status === 202 && !this.#batchesFrom.has(path) && !('buffered' in objectOf(answer.text)))
      this.#batchesFrom.set(path, 0);
    return answer;
  }

  #join(path: string, request: HttpCall): Promise<Answer | null> {
    const trace = this.#isOfList ? undefined : activeTraceHeaders();
    if (!Object.entries(trace ?? {}).every((header) => TRACE_HEADER.test(header.join(': '))))
      return Promise.resolve(null);
    // The items of a chunk come without a pause, so a list waits for no timer, which a user's test may have faked.
    if (this.#waiting.size === 0 && this.#isOfList) void Promise.resolve().then(() => this.#flush());
    else if (this.#waiting.size === 0) defer(() => this.#flush());
    const messages = this.#waiting.get(path) ?? [];
    this.#waiting.set(path, messages);
    return new Promise((resolve) => messages.push({ request, trace, resolve }));
  }

  #flush(): void {
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const [path, messages] of waiting) {
      while (messages.length > 0) void this.#sendTogether(path, messages.splice(0, MAX_MESSAGES));
    }
  }

  async #sendTogether(path: string, messages: readonly Message[]): Promise<void> {
    const answers = await this.#postBatch(path, messages);
    messages.forEach(({ resolve }, index) => resolve(answers[index] ?? null));
  }

  /** A message without an answer must be sent alone. */
  async #postBatch(path: string, batch: readonly Message[]): Promise<readonly (Answer | null)[]> {
    const [first] = batch;
    if (first === undefined || batch.length === 1) return [];
    const messages = batch.map(({ request: { headers, body }, trace }) => ({
      idempotencyKey: headers?.['idempotency-key'],
      submissionId: headers?.[SUBMISSION_HEADER],
      body,
      trace,
    }));
    const isOfJobs = path === JOBS_PATH;
    const answer = await this.#http.call({
      ...first.request,
      url: `${this.#baseUrl}${isOfJobs ? JOB_BATCH_PATH : MESSAGE_BATCH_PATH}`,
      headers: this.#isOfList ? {} : { prefer: 'send-alone' },
      body: JSON.stringify(isOfJobs ? { jobs: messages } : { path, messages }),
    });
    if (answer.kind === 'none' || PASSING_STATUSES.includes(answer.status)) return batch.map(() => answer);
    const body = objectOf(answer.text);
    if (isBatchUnknown(body)) return batch.map(() => answer);
    const { answers } = body;
    if (Array.isArray(answers) && answers.length === batch.length && answers.every(isObject))
      return answers.map((entry) => (isHandedBack(entry) ? null : readAnswer(entry, answer)));
    this.#batchesFrom.set(path, Math.max(this.#batchesFrom.get(path) ?? 0, monotonicNow() + PAUSE_MS));
    return [];
  }
}

/** Says whether the engine does not know a batch's route or one of its fields. An unknown channel has the same code, but names its own path. */
export function isBatchUnknown(problem: Readonly<Record<string, unknown>>): boolean {
  if (!isUnknownToEngine(problem)) return false;
  const detail = String(problem['detail']);
  const namesRoute = [JOB_BATCH_PATH, MESSAGE_BATCH_PATH].some((path) => detail.includes(`${path}"`));
  return namesRoute || /^field "(?:jobs|messages)\[/.test(detail);
}

function fitsBatch({ body, signal, headers = {} }: HttpCall, isOfList: boolean): boolean {
  const ownCount = SUBMISSION_HEADER in headers ? 2 : 1;
  const hasOnlyKey =
    Object.keys(headers).length === ownCount && PLAIN_KEY.test(headers['idempotency-key'] ?? '');
  if (!hasOnlyKey || typeof body !== 'string') return false;
  return isOfList || (signal === undefined && body.length <= MAX_BODY_LENGTH);
}

function isHandedBack({ status, body }: Readonly<Record<string, unknown>>): boolean {
  return status === 503 && objectOf(String(body))['code'] === 'SUTRA.INTAKE.INSTANCE_BUSY';
}

function readAnswer(
  { status, headers, body }: Readonly<Record<string, unknown>>,
  batch: HttpAnswer,
): HttpAnswer {
  const get = (name: string): string | null => {
    const value = isObject(headers) ? headers[name] : null;
    return typeof value === 'string' ? value : null;
  };
  return {
    ...batch,
    status: Number(status),
    headers: { get, has: (name) => get(name) !== null },
    text: String(body),
  };
}
