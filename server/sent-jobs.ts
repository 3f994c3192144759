/**
 * Adds the jobs of `sutra_enqueue`. Each is parsed and added by the route that adds a step, so both ways take the same fields.
 *
 * J1 A job gets a run of its own, as from the SDKs. Its key, or else its row's id, makes each of the three commits safe to
 *    repeat, and the row goes last.
 * J2 Jobs that are taken together reach the step writer in their order, and share its commits.
 */
import { EngineError } from '../base/engine-error.ts';
import { InvariantError } from '../base/invariant-error.ts';
import { parseExactJson } from '../definitions/data/values/exact-json.ts';
import type { ReplayedLetter, SentJob } from '../engine/intake/dead-letters.ts';
import { takeWithinRate } from '../engine/intake/sent-messages.ts';
import type { StepRequest } from '../engine/runs/runs.ts';
import { deleteSent, type SentRow } from '../engine/store/send-queue.ts';
import type { SentOutcome, SentPort } from '../engine/turns/ports.ts';
import type { Caller } from './api/http/access.ts';
import { requireJson } from './api/http/json-body.ts';
import type { RestRoute } from './api/rest/rest-route.ts';
import { runRoutes } from './api/rest/runs/runs.ts';
import type { Services } from './api/services.ts';

/** Each takes a pooled connection for its run. A guess. */
const MAX_TOGETHER = 32;

/** The database has checked the sender's grant. */
const GRANTED: Caller = { principal: null, authority: null, authorize: () => {}, scope: () => null };

interface CheckedJob extends Pick<SentJob, 'tenant' | 'module'> {
  /** As the route has parsed it. */
  readonly step: StepRequest & { readonly idempotencyKey: string };
}

export class SentJobs implements SentPort {
  readonly #services: Services;
  readonly #route: RestRoute;

  constructor(services: Services) {
    // `take` counts the jobs itself, in their order.
    const route = runRoutes({ ...services, rate: null }).find(
      ({ operationId }) => operationId === 'enqueueStep',
    );
    if (route === undefined) throw new InvariantError('no route adds a step');
    this.#services = services;
    this.#route = route;
  }

  take(rows: readonly SentRow[]): Promise<readonly SentOutcome[]> {
    const [tenant, together] = [rows[0]?.tenant ?? '', rows.slice(0, MAX_TOGETHER)];
    return takeWithinRate(this.#services.rate, tenant, together, (admitted) => this.#take(admitted));
  }

  async #take(rows: readonly SentRow[]): Promise<readonly SentOutcome[]> {
    const jobs: CheckedJob[] = [];
    for (const row of rows) {
      try {
        jobs.push(await this.#check(row));
      } catch (error) {
        if (jobs.length === 0) return [{ error }];
        break;
      }
    }
    let results: readonly PromiseSettledResult<unknown>[];
    try {
      const runs = await Promise.all(jobs.map((job) => this.#runOf(job)));
      results = await Promise.allSettled(jobs.map((job, index) => this.#addStep(runs[index] ?? '', job)));
    } catch (error) {
      return [{ error }];
    }
    const addedIds = rows.filter((_, index) => results[index]?.status === 'fulfilled').map(({ id }) => id);
    const deletedIds = new Set(await deleteSent(this.#services.database, addedIds));
    return results.map((result, index) => {
      if (result.status === 'rejected') return { error: result.reason as unknown };
      return deletedIds.has(rows[index]?.id ?? '') ? 'done' : 'gone';
    });
  }

  /** For the replay of a dead letter. @throws EngineError of the refusal */
  async add(sent: SentJob): Promise<ReplayedLetter> {
    const job = await this.#check(sent);
    const runId = await this.#runOf(job);
    return { instanceId: runId, isDuplicate: await this.#addStep(runId, job) };
  }

  /** Before the run is made, so that a refused job leaves none behind. */
  async #check({ id, tenant, module, channel, body }: SentJob): Promise<CheckedJob> {
    const { settings, runs, runChannels } = this.#services;
    const limit = settings.codec.maxPayloadBytes;
    if (body.length > limit) {
      const message = `The job has ${body.length} bytes; sutra.codec.max-payload-bytes is ${limit}.`;
      throw new EngineError('SUTRA.CODEC.PAYLOAD_TOO_LARGE', message, { attributes: { limit } });
    }
    const step = this.#route.body?.parse(requireJson(parseExactJson(body))) as StepRequest;
    if (step.after !== null) throw fieldInvalid('after', 'cannot be used: the job has a run of its own');
    if (step.channel !== channel) throw fieldInvalid('channel', 'is not that of the dead letter');
    runs.check(await runChannels.forStep({ tenant, module, channel }), step.input, step.priority);
    return { tenant, module, step: { ...step, idempotencyKey: step.idempotencyKey ?? id } };
  }

  async #runOf({ tenant, module, step: { channel, idempotencyKey: key } }: CheckedJob): Promise<string> {
    const { runs } = this.#services;
    const { run } = await runs.create({ tenant, module, name: channel, idempotencyKey: `${channel} ${key}` });
    // Read now, or the step of a run that another replica has made would wait for it, and lose its place (J2).
    return (await runs.head(run.id)).id;
  }

  /** True: the run had the step already. */
  async #addStep(runId: string, { step }: CheckedJob): Promise<boolean> {
    const call = {
      caller: GRANTED,
      scope: null,
      params: { id: runId },
      query: {},
      body: step,
      headers: {},
      signal: new AbortController().signal,
      readBody: () => Promise.resolve(Buffer.alloc(0)),
      releaseBody: () => {},
    };
    const { status } = await this.#route.handle(call, this.#services);
    await this.#services.runs.finish(runId);
    return status === 200;
  }
}

function fieldInvalid(field: string, reason: string): EngineError {
  return new EngineError('SUTRA.HTTP.FIELD_INVALID', `${field} ${reason}`, { attributes: { field } });
}
