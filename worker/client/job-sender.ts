/** Adds the jobs of a client, each to a given run or with a run of its own. */
import { logToConsole, warnOnce } from '../warn-once.ts';
import { jobFields, keyedBy, placeOf } from './call-options.ts';
import type { ClientCall, ClientCaller } from './client-caller.ts';
import type { Enqueued, EnqueueOptions } from './client-types.ts';
import { firstOutcome, newKey } from './new-key.ts';
import { JOBS_PATH } from './send-batches.ts';

export interface PreparedJob {
  readonly channel: string;
  readonly options: EnqueueOptions;
  /** The body of the job's request. */
  readonly text: string;
}

type Sending = Pick<ClientCall, 'signal' | 'list' | 'mayShareKey'>;

export class JobSender {
  readonly #caller: ClientCaller;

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
    return { channel, options, text: this.#caller.stringify(fields) };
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
      ? this.#addWithOwnRun(job.text, sending)
      : this.#addToRun(runId, job.text, sending));
    printWarnings(added);
    return mayShareKey ? added : firstOutcome(added, idempotencyKey);
  }

  #addWithOwnRun(text: string, sending: Sending): Promise<Enqueued> {
    return this.#caller.json<Enqueued>({
      method: 'POST',
      path: JOBS_PATH,
      // The engine takes the header's key if the body has none.
      headers: { 'idempotency-key': newKey() },
      text,
      mayJoinBatch: true,
      ...sending,
    });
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
