/**
 * Adds the jobs of a client. A job without a run takes one request, or three if the engine is older than release 0.5.0.
 * Both ways store the same keys, so a job exists once even if its answer is lost and the repeated request meets an older replica.
 */
import { CallError } from '../errors.ts';
import { logToConsole } from '../options.ts';
import { monotonicNow } from '../timing.ts';
import { warnOnce } from '../warn-once.ts';
import { jobFields, keyedBy, placeOf } from './call-options.ts';
import type { ClientCall, ClientCaller } from './client-caller.ts';
import type { Enqueued, EnqueueOptions } from './client-types.ts';
import { firstOutcome, newKey } from './new-key.ts';
import { JOBS_PATH, PAUSE_MS } from './send-batches.ts';

export interface PreparedJob {
  readonly channel: string;
  readonly input: unknown;
  readonly options: EnqueueOptions;
  /** The body of the job's request. */
  readonly text: string;
}

type Sending = Pick<ClientCall, 'signal' | 'list' | 'mayShareKey'>;

/** A proxy that lets only the paths of earlier releases through answers with one of these. */
const PROXY_STATUSES: readonly (number | null)[] = [401, 403, 404, 405];

export class JobSender {
  readonly #caller: ClientCaller;
  /** Jobs take three requests until this time, in monotonic milliseconds. */
  #fallbackUntil = -Infinity;

  constructor(caller: ClientCaller) {
    this.#caller = caller;
  }

  /** @throws if the input cannot be sent */
  prepare(channel: string, input: unknown, options: EnqueueOptions): PreparedJob {
    const fields = { channel, input, ...jobFields(options) };
    const { runId = null, idempotencyKey } = options;
    if (runId === null) Object.assign(fields, placeOf(options, this.#caller.place));
    // The engine derives no key for a job that replaces, and a repeated request must not replace a later job.
    else if (keyedBy(options) !== undefined)
      Object.assign(fields, { idempotencyKey: idempotencyKey ?? newKey() });
    return { channel, input, options, text: this.#caller.stringify(fields) };
  }

  add(job: PreparedJob, sending: Sending): Promise<Enqueued> {
    const keyed = keyedBy(job.options);
    if (keyed === undefined) return this.#add(job, sending);
    return this.#caller.keyOrder.inTurn(job.channel, keyed.key, () => this.#add(job, sending));
  }

  async #add(job: PreparedJob, { signal, list }: Sending): Promise<Enqueued> {
    const { runId = null, idempotencyKey } = job.options;
    // Within a run, the engine derives a key from the job's content, unless the job replaces.
    const mayShareKey =
      idempotencyKey !== undefined || (runId !== null && keyedBy(job.options) === undefined);
    const sending = { signal, list, mayShareKey };
    const added = await (runId === null
      ? this.#addWithOwnRun(job, sending)
      : this.#addToRun(runId, job.text, sending));
    printWarnings(added);
    return mayShareKey ? added : firstOutcome(added, idempotencyKey);
  }

  async #addWithOwnRun(job: PreparedJob, sending: Sending): Promise<Enqueued> {
    // The engine takes the header's key if the body has none.
    const key = newKey();
    if (monotonicNow() >= this.#fallbackUntil) {
      try {
        return await this.#caller.json<Enqueued>({
          method: 'POST',
          path: JOBS_PATH,
          headers: { 'idempotency-key': key },
          text: job.text,
          mayJoinBatch: true,
          ...sending,
        });
      } catch (error) {
        if (!lacksRoute(error)) throw error;
        this.#fallbackUntil = monotonicNow() + PAUSE_MS;
      }
    }
    return this.#addInThreeRequests(job, job.options.idempotencyKey ?? key, sending);
  }

  async #addInThreeRequests(job: PreparedJob, key: string, sending: Sending): Promise<Enqueued> {
    const { channel, input, options } = job;
    const text = this.#caller.stringify({ channel, input, ...jobFields(options), idempotencyKey: key });
    // Jobs of different channels often have the same key, such as an order's id.
    const run = {
      name: channel,
      idempotencyKey: `${channel} ${key}`,
      ...placeOf(options, this.#caller.place),
    };
    const post = { method: 'POST', signal: sending.signal } as const;
    const { id } = await this.#caller.json<{ id: string }>({ path: '/sutra/runs', body: run, ...post });
    const added = await this.#addToRun(id, text, sending);
    await this.#caller.json({ path: `${runPath(id)}/finish`, body: {}, ...post });
    return added;
  }

  async #addToRun(runId: string, text: string, sending: Sending): Promise<Enqueued> {
    const call = { method: 'POST', path: `${runPath(runId)}/steps`, text, ...sending } as const;
    return { runId, ...(await this.#caller.json<Omit<Enqueued, 'runId'>>(call)) };
  }
}

export function runPath(id: string): string {
  return `/sutra/runs/${encodeURIComponent(id)}`;
}

export function printWarnings({ warnings = [] }: Pick<Enqueued, 'warnings'>): void {
  for (const { code, message } of warnings) warnOnce(logToConsole, `${code}: ${message}`);
}

function lacksRoute(error: unknown): boolean {
  if (!(error instanceof CallError)) return false;
  return error.code === null
    ? PROXY_STATUSES.includes(error.status)
    : error.code === 'SUTRA.HTTP.ROUTE_UNKNOWN';
}
