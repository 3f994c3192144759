/**
 * Adds the jobs of `sutra_enqueue`. They have the same fields as the jobs that come over HTTP.
 *
 * - A job gets a run of its own, as from the SDKs. Its row is deleted by a later commit, and its key, or else the row's id, makes
 *   the first safe to repeat.
 * - Jobs that are taken together reach the job writer in their order, and share its commits.
 */
import { EngineError } from '../base/engine-error.ts';
import { parseExactJson } from '../definitions/data/values/exact-json.ts';
import type { ReplayedLetter, SentJob } from '../engine/intake/dead-letters.ts';
import { takeWithinRate } from '../engine/intake/sent-messages.ts';
import type { Scope } from '../engine/ports/scope.ts';
import { MAX_BATCH_JOBS } from '../engine/runs/job-writer.ts';
import type { JobRequest, SingleJob } from '../engine/runs/runs.ts';
import { deleteSent, type SentRow } from '../engine/store/send-queue.ts';
import type { SentOutcome, SentPort } from '../engine/turns/ports.ts';
import { requireJson } from './api/http/json-body.ts';
import type { RestBody } from './api/rest/rest-route.ts';
import { jobBody } from './api/rest/runs/job-fields.ts';
import type { Services } from './api/services.ts';

interface CheckedJob extends Pick<SentJob, 'tenant' | 'module'> {
  readonly job: JobRequest;
}

export class SentJobs implements SentPort {
  readonly #services: Services;
  readonly #body: RestBody<JobRequest>;

  constructor(services: Services) {
    this.#services = services;
    this.#body = jobBody(services.tasks.limits);
  }

  take(rows: readonly SentRow[]): Promise<readonly SentOutcome[]> {
    const [tenant, together] = [rows[0]?.tenant ?? '', rows.slice(0, MAX_BATCH_JOBS)];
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
    const results = await Promise.allSettled(jobs.map((job) => this.#addJob(job)));
    const addedIds = rows.filter((_, index) => results[index]?.status === 'fulfilled').map(({ id }) => id);
    const deletedIds = new Set(await deleteSent(this.#services.database, addedIds));
    return results.map((result, index) => {
      if (result.status === 'rejected') return { error: result.reason as unknown };
      return deletedIds.has(rows[index]?.id ?? '') ? 'done' : 'gone';
    });
  }

  /** Adds the job of a dead letter that is replayed. @throws EngineError of the refusal */
  async add(sent: SentJob): Promise<ReplayedLetter> {
    const { runId, isDuplicate } = await this.#addJob(await this.#check(sent));
    return { instanceId: runId, isDuplicate };
  }

  /** Checks a job before any is added, so that later jobs do not overtake one whose refusal may be temporary. */
  async #check({ id, tenant, module, channel, body }: SentJob): Promise<CheckedJob> {
    const { settings, runs, runChannels } = this.#services;
    const limit = settings.codec.maxPayloadBytes;
    if (body.length > limit) {
      const message = `The job has ${body.length} bytes; sutra.codec.max-payload-bytes is ${limit}.`;
      throw new EngineError('SUTRA.CODEC.PAYLOAD_TOO_LARGE', message, { attributes: { limit } });
    }
    const job = this.#body.parse(requireJson(parseExactJson(body)));
    if (job.after !== null) throw fieldInvalid('after', 'cannot be used: the job has a run of its own');
    if (job.channel !== channel) throw fieldInvalid('channel', 'is not that of the dead letter');
    const { served } = await runChannels.forNewJob({ tenant, module, channel }, this.#reachOf(tenant));
    runs.check(served, job.input, job.priority);
    return { tenant, module, job: { ...job, idempotencyKey: job.idempotencyKey ?? id } };
  }

  /** The database has checked the sender's grant. */
  #addJob({ job, ...place }: CheckedJob): Promise<SingleJob> {
    return this.#services.runs.enqueueSingle(place, job, this.#reachOf(place.tenant));
  }

  /** A database role has no scope. Under authentication, another tenant's package must neither refuse its job nor be named. */
  #reachOf(tenant: string): Scope {
    return this.#services.settings.auth.mode === 'required'
      ? [{ tenant, module: null, channels: null }]
      : null;
  }
}

function fieldInvalid(field: string, reason: string): EngineError {
  return new EngineError('SUTRA.HTTP.FIELD_INVALID', `${field} ${reason}`, { attributes: { field } });
}
