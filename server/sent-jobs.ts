/**
 * Carries out `sutra_enqueue`, `sutra_move_job` and `sutra_cancel_job`. They take the same fields as the requests over HTTP.
 *
 * - A job gets a run of its own, as from the SDKs. Its row is deleted by a later commit, and its key, or else the row's id, makes
 *   the first safe to repeat.
 * - Jobs that are taken together reach the job writer in their order, and share its commits.
 * - A move, a cancellation and a second replacement of one key wait for the rows before them, which may have to be tried again.
 */
import { EngineError } from '../base/engine-error.ts';
import { parseExactJson } from '../definitions/data/values/exact-json.ts';
import type { ReplayedLetter, SentJob } from '../engine/intake/dead-letters.ts';
import { takeWithinRate } from '../engine/intake/sent-messages.ts';
import type { Scope } from '../engine/ports/scope.ts';
import type { JobChange } from '../engine/runs/job-change.ts';
import { storedKeyOf } from '../engine/runs/job-key.ts';
import { MAX_BATCH_JOBS } from '../engine/runs/job-writer.ts';
import type { JobRequest, SingleJob } from '../engine/runs/runs.ts';
import { replaceKeyOf } from '../engine/store/runs/debounce.ts';
import { deleteSent, type SentRow } from '../engine/store/send-queue.ts';
import type { SentOutcome, SentPort } from '../engine/turns/ports.ts';
import { requireJson } from './api/http/json-body.ts';
import { isJsonObject } from './api/http/parse-request.ts';
import type { RestBody } from './api/rest/rest-route.ts';
import { sentChanges, type WantedChange } from './api/rest/runs/job-changes.ts';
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
    const keys = new Set<string>();
    for (const row of rows) {
      try {
        const checked = await this.#check(row);
        if (!('job' in checked)) {
          if (jobs.length === 0) return [await this.#change(row.id, checked)];
          break;
        }
        const { debounce = null } = checked.job;
        if (debounce !== null) {
          const key = storedKeyOf(row, debounce.key);
          if (replaceKeyOf(debounce) !== null && keys.has(key)) break;
          keys.add(key);
        }
        jobs.push(checked);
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
    const checked = await this.#check(sent);
    // The application may have replaced or cancelled the key's job since.
    if (!('job' in checked) || replaceKeyOf(checked.job.debounce) !== null)
      throw new EngineError(
        'SUTRA.RUN.OUTDATED',
        'a replacement, move or cancellation cannot be replayed; make it again',
      );
    const { runId, isDuplicate } = await this.#addJob({
      ...checked,
      job: { ...checked.job, isReplay: true },
    });
    return { instanceId: runId, isDuplicate };
  }

  /** The transaction has had no answer, so the log says when a change came too late. */
  async #change(rowId: string, change: JobChange): Promise<SentOutcome> {
    const { runs, database, log } = this.#services;
    const { outcome, job, isDuplicate } = await runs.change(change);
    if (outcome === 'BEGUN' && job !== null && !isDuplicate) {
      const { tenant, module, channel } = change;
      log.warn('job.change-too-late', { tenant, module, channel, runId: job.runId, stepId: job.id });
    }
    return (await deleteSent(database, [rowId])).length > 0 ? 'done' : 'gone';
  }

  /** Checks a job before any is added, so that later jobs do not overtake one whose refusal may be temporary. */
  async #check({ id, tenant, module, channel, body }: SentJob): Promise<CheckedJob | JobChange> {
    const { settings, runs, runChannels } = this.#services;
    const limit = settings.codec.maxPayloadBytes;
    if (body.length > limit) {
      const message = `The job has ${body.length} bytes; sutra.codec.max-payload-bytes is ${limit}.`;
      throw new EngineError('SUTRA.CODEC.PAYLOAD_TOO_LARGE', message, { attributes: { limit } });
    }
    const given = requireJson(parseExactJson(body));
    const change = changeIn(given);
    if (change !== null)
      return {
        tenant,
        module,
        channel,
        ...change,
        idempotencyKey: change.idempotencyKey ?? id,
        isQueued: true,
      };
    const job = this.#body.parse(given);
    if (job.after !== null) throw fieldInvalid('after', 'cannot be used: the job has a run of its own');
    if (job.channel !== channel) throw fieldInvalid('channel', 'is not that of the dead letter');
    const { served } = await runChannels.forNewJob({ tenant, module, channel }, this.#reachOf(tenant));
    runs.check(served, job.input, job.priority);
    return { tenant, module, job: { ...job, idempotencyKey: job.idempotencyKey ?? id, isQueued: true } };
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

/** Returns null unless the row has exactly the form that `sutra_move_job` or `sutra_cancel_job` gives it. */
function changeIn(given: unknown): WantedChange | null {
  if (!isJsonObject(given) || given['input'] !== null || Object.keys(given).length !== 3) return null;
  const action = (['move', 'cancel'] as const).find((name) => isJsonObject(given[name]));
  return action === undefined ? null : sentChanges[action].parse(given[action]);
}

function fieldInvalid(field: string, reason: string): EngineError {
  return new EngineError('SUTRA.HTTP.FIELD_INVALID', `${field} ${reason}`, { attributes: { field } });
}
