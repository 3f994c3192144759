/**
 * Schedules: jobs that are added at the times of a cron expression. See docs/reference/jobs.md.
 *
 * S1 An occurrence is one commit, under the lock of the schedule's row: it adds a finished run with its job, and moves the
 *    row to the next time. So no kill and no second replica can lose or double it.
 * S2 Times that passed unnoticed are one occurrence, as they are for a timer.
 * S3 A schedule moves on even if its job is refused. Its row keeps the code.
 * S4 An occurrence and a run for a given time both record the time's key under that lock (`deployments/timers/given-times.ts`).
 * S5 A schedule stays in its module, where its name finds it. Each of its jobs goes where its author's job would go at that time.
 */
import { EngineError } from '../../base/engine-error.ts';
import { newId } from '../../base/new-id.ts';
import { quoteText } from '../../base/quote-text.ts';
import { parseExactJson } from '../../definitions/data/values/exact-json.ts';
import { toPlainJson } from '../../definitions/data/values/plain-json.ts';
import type { Value } from '../../definitions/data/values/value.ts';
import { nextCronTime } from '../../definitions/model/time/cron-times.ts';
import { parseCron, type Cron } from '../../definitions/model/time/cron.ts';
import { isZoneName } from '../../definitions/model/time/local-time.ts';
import { allAnswered } from '../commit/write/write.ts';
import {
  admitTime,
  missedTimes,
  type GivenTime,
  type MissedTimes,
  type Timer,
} from '../deployments/timers/given-times.ts';
import { isInScope, type Scope } from '../ports/scope.ts';
import type { Parking } from '../ports/transport.ts';
import type { Transaction } from '../store/driver/database.ts';
import { findInboxRows, insertInboxRows, type InboxKey } from '../store/instances/inbox.ts';
import { insertJobs } from '../store/runs/jobs.ts';
import { insertRuns, type RunHead } from '../store/runs/runs.ts';
import {
  countOtherSchedules,
  lockNamedSchedule,
  lockSchedule,
  moveSchedule,
  noteScheduleRun,
  pauseSchedule,
  putSchedule,
  readDueSchedule,
  resumeSchedule,
  type DueSchedule,
  type ScheduleName,
  type ShownSchedule,
  type StoredSchedule,
} from '../store/runs/schedules.ts';
import { timeKey } from '../store/triggers/past-times.ts';
import type { ChannelAddress } from './channel-package.ts';
import { runCodes } from './codes.ts';
import { delayRefusal } from './job-ceilings.ts';
import { jobTask, type JobTask } from './job-task.ts';
import { jobOf } from './job-writer.ts';
import type { JobWarning } from './refusals.ts';
import type { NewJobChannel } from './run-channels.ts';
import { newRunHead, type Runs, type RunsOptions } from './runs.ts';

/** One module may have this many schedules. The number is a guess. */
export const MAX_SCHEDULES = 10_000;

export interface ScheduleRequest extends Omit<StoredSchedule, 'input' | 'timeZone'> {
  readonly input: Value;
  /** Without a zone here, the one in the expression counts, or else UTC. */
  readonly timeZone: string | null;
}

export interface SchedulesOptions extends RunsOptions {
  readonly runs: Pick<Runs, 'check'>;
  /** Counts a job against its tenant's messages per minute. */
  readonly rate: { take(tenant: string): void } | null;
  /** Tells the scheduler that a schedule is due at `atMs`, by the database's clock. */
  readonly due: (atMs: number) => void;
}

export interface ResumedSchedule {
  readonly wasPaused: boolean;
  readonly nextAt: Date | null;
  readonly missed: MissedTimes | null;
}

interface ScheduledJob {
  readonly run: RunHead;
  readonly task: JobTask;
}

const ELSEWHERE = 'SUTRA.RUN.CHANNEL_ELSEWHERE';

export class Schedules {
  readonly #options: SchedulesOptions;

  constructor(options: SchedulesOptions) {
    this.#options = options;
  }

  /** Creates or replaces a schedule. The caller checks the scope of the request. @throws EngineError SUTRA.SCHEDULE.*, SUTRA.RUN.* */
  async put(
    request: ScheduleRequest,
    scope: Scope,
  ): Promise<ShownSchedule & { readonly isNew: boolean; readonly warnings: readonly JobWarning[] }> {
    const { database, ceilings, runs, due } = this.#options;
    const { tenant, module, name, input } = request;
    const cron = cronOf(request);
    const terms = { reach: scope, ...request.terms };
    const { served, warnings } = await this.#channelOf({ ...request, terms });
    const order = runs.check(served, input, request.terms.priority);
    const id = newId();
    const job = { input, idempotencyKey: name, maxAttempts: null, ...request.terms, ...order };
    const refusal = delayRefusal(ceilings, jobTask(this.#options, served, { id, name }, job), job);
    if (refusal !== null) throw refusal;
    const { count, nowMs } = await countOtherSchedules(database, request);
    if (count >= MAX_SCHEDULES) {
      const message = `the module ${tenant}/${module} has ${MAX_SCHEDULES} schedules, which is the limit`;
      throw new EngineError('SUTRA.SCHEDULE.TOO_MANY', message, { attributes: { limit: MAX_SCHEDULES } });
    }
    const dueAtMs = nextCronTime(cron, nowMs);
    if (dueAtMs === null) throw invalid(`${quoteText(request.cron)} matches no time in the future`);
    const row = { id, dueAtMs, ...request, terms, timeZone: cron.zone, input: toPlainJson(input) };
    const stored = await putSchedule(database, row, scope);
    if (stored === null) {
      const message = `the schedule ${quoteText(name)} exists, on a channel that the caller's grants do not cover`;
      throw new EngineError('SUTRA.SCHEDULE.NAME_TAKEN', message, { attributes: { name } });
    }
    if (stored.nextAt !== null) due(stored.nextAt.getTime());
    return { isNew: stored.id === id, warnings, ...stored };
  }

  /** Adds the job of a schedule that is due (S1). `gone`: it is not due any more. `busy`: it is being changed. */
  async fire(id: string): Promise<'done' | 'gone' | 'busy'> {
    const { database, log } = this.#options;
    const schedule = await readDueSchedule(database, id);
    if (schedule === null) return 'gone';
    const { tenant, module, name, overlap } = schedule;
    const job = await this.#jobOf(schedule).catch(refusalCode);
    const key = timerOf(schedule).keyOf(schedule.dueAt.getTime());
    const parkings: Parking[] = [];
    let outcome: string | null = null;
    let openRunId: string | null = null;
    try {
      outcome = await database.transaction(async (transaction) => {
        const [locked, earlierId] = await Promise.all([
          lockSchedule(transaction, id, schedule.revision),
          runOf(transaction, key),
        ]);
        if (locked === null) return null;
        openRunId = locked.lastRunId;
        const due = overlap === 'skip' && locked.isLastOpen ? 'SKIPPED' : job;
        const runId = earlierId ?? (typeof due === 'string' ? null : due.run.id);
        const result = earlierId === null && typeof due === 'string' ? due : 'ENQUEUED';
        const nextAtMs = nextCronTime(cronOf(schedule), Math.max(locked.nowMs, schedule.dueAt.getTime()));
        const writes =
          earlierId !== null || typeof due === 'string' ? [] : this.#add(transaction, due, key, parkings);
        writes.push(moveSchedule(transaction, id, nextAtMs, result, runId));
        transaction.commitBehind();
        await allAnswered(writes);
        return result;
      });
    } finally {
      for (const parking of parkings) parking.settled(outcome !== null);
    }
    if (outcome === 'SKIPPED') log.info('schedule.skipped', { tenant, module, name, openRunId });
    else if (outcome === job) log.error('schedule.refused', { tenant, module, name, code: outcome });
    return outcome === null ? 'busy' : 'done';
  }

  /** @throws EngineError SUTRA.SCHEDULE.NOT_FOUND */
  async pause(name: ScheduleName, scope: Scope): Promise<{ readonly pausedAt: Date }> {
    return found(name, await pauseSchedule(this.#options.database, name, scope));
  }

  /** Goes on with the next time. A repeated call reports the same missed times. @throws EngineError SUTRA.SCHEDULE.NOT_FOUND */
  async resume(name: ScheduleName, scope: Scope): Promise<ResumedSchedule> {
    const { database, due } = this.#options;
    const { schedule, wasPaused } = await database.transaction(async (transaction) => {
      const locked = found(name, await lockNamedSchedule(transaction, name, scope));
      const { id, now, pausedAt, resumedAt } = locked;
      if (pausedAt === null || resumedAt !== null) return { schedule: locked, wasPaused: false };
      const nextAtMs = nextCronTime(cronOf(locked), now.getTime());
      await resumeSchedule(transaction, id, now.getTime(), nextAtMs);
      const dueAt = nextAtMs === null ? null : new Date(nextAtMs);
      return { schedule: { ...locked, dueAt, resumedAt: now }, wasPaused: true };
    });
    const { dueAt: nextAt, pausedAt, resumedAt } = schedule;
    if (nextAt !== null) due(nextAt.getTime());
    const missed = await missedTimes(database, [timerOf(schedule)], pausedAt && { pausedAt, resumedAt });
    return { wasPaused, nextAt, missed };
  }

  /** Adds the job of one of the schedule's times, unless that time has run (S4). @throws EngineError SUTRA.SCHEDULE.*, SUTRA.RUN.* */
  async runAt(
    name: ScheduleName,
    given: GivenTime,
    scope: Scope,
  ): Promise<{ readonly runId: string; readonly isDuplicate: boolean }> {
    const { database, rate } = this.#options;
    const schedule = found(name, await lockNamedSchedule(database, name, scope));
    const timer = timerOf(schedule);
    const admission = await admitTime(database, timer, given);
    if ('earlierId' in admission) return { runId: admission.earlierId, isDuplicate: true };
    // The caller may reach fewer modules than the schedule's author, and must neither use the others nor learn their names.
    const job = await this.#jobOf({ ...schedule, dueAt: new Date(given.atMs) }).catch((error: unknown) => {
      throw refusalCode(error) === ELSEWHERE ? elsewhere(schedule) : error;
    });
    const { run } = job;
    if (!isInScope(scope, { ...run, channel: schedule.channel })) throw elsewhere(schedule);
    rate?.take(run.tenant);
    const key = timer.keyOf(given.atMs);
    const parkings: Parking[] = [];
    let isCommitted = false;
    try {
      const runId = await database.transaction(async (transaction) => {
        const locked = found(name, await lockNamedSchedule(transaction, name, scope));
        const earlierId = await runOf(transaction, key);
        if (earlierId !== null) return earlierId;
        // Only a later statement sees the job of a firing for which the lock has waited.
        const last = await lockSchedule(transaction, locked.id, locked.revision);
        if (locked.overlap === 'skip' && last?.isLastOpen === true) throw stillRunning(name, last.lastRunId);
        const nextAtMs = nextCronTime(cronOf(locked), locked.now.getTime());
        await allAnswered([
          ...this.#add(transaction, job, key, parkings),
          locked.dueAt?.getTime() === given.atMs
            ? moveSchedule(transaction, locked.id, nextAtMs, 'ENQUEUED', run.id)
            : noteScheduleRun(transaction, locked.id, run.id),
        ]);
        return run.id;
      });
      isCommitted = true;
      return { runId, isDuplicate: runId !== run.id };
    } finally {
      for (const parking of parkings) parking.settled(isCommitted);
    }
  }

  /** Finds the channel of a schedule's next job (S5). */
  async #channelOf({
    tenant,
    module,
    channel,
    terms,
  }: Pick<StoredSchedule, keyof ChannelAddress | 'terms'>): Promise<
    NewJobChannel & { address: ChannelAddress }
  > {
    const { channels } = this.#options;
    const { reach = [{ tenant, module: null, channels: null }] } = terms;
    const { named = { tenant: unlessDefault(tenant), module: unlessDefault(module) } } = terms;
    const own = { tenant, module, channel };
    const address = (await channels.place({ ...named, channel }, own, reach)) ?? own;
    const found = await channels.forNewJob(address, reach);
    if (found.refusal !== null) throw found.refusal;
    return { address, ...found };
  }

  async #jobOf(schedule: DueSchedule): Promise<ScheduledJob> {
    const { name } = schedule;
    const { retry, timeoutMs, priority } = schedule.terms;
    const input = inputOfSchedule(schedule);
    const { served, address } = await this.#channelOf(schedule);
    const run = newRunHead({ tenant: address.tenant, module: address.module, name });
    const order = this.#options.runs.check(served, input, priority);
    const at = schedule.dueAt.toISOString();
    const wishes = { input, idempotencyKey: `${name} ${at}`, maxAttempts: null, retry, timeoutMs, ...order };
    return { run, task: { ...jobTask(this.#options, served, run, wishes), headers: { 'scheduled-at': at } } };
  }

  #add(
    transaction: Transaction,
    { run, task }: ScheduledJob,
    key: InboxKey,
    parkings: Parking[],
  ): Promise<unknown>[] {
    const job = jobOf(task, { position: 1, after: null, start: 'now' });
    const row = { head: run, keys: null, storedKey: null, isOfSingleJob: true };
    const writes = [
      insertRuns(transaction, [row]),
      insertJobs(transaction, [job], []),
      insertInboxRows(transaction, [{ ...key, instanceId: run.id, reply: null }]),
    ];
    const parking = this.#options.sink.park(transaction, [task], new Set());
    parkings.push(parking);
    return [...writes, parking.written];
  }
}

function timerOf(schedule: StoredSchedule): Timer {
  const { tenant, module, name } = schedule;
  const owner = { tenant, module, kind: 'schedule', name } as const;
  const cron = cronOf(schedule);
  return {
    owner,
    keyOf: (atMs) => timeKey(owner, atMs),
    timeAfter: (afterMs) => nextCronTime(cron, afterMs),
  };
}

async function runOf(transaction: Transaction, key: InboxKey): Promise<string | null> {
  return (await findInboxRows(transaction, [key], [])).rows[0]?.instanceId ?? null;
}

function found<Row>({ tenant, module, name }: ScheduleName, row: Row | null): Row {
  if (row !== null) return row;
  const message = `the module ${tenant}/${module} has no schedule ${quoteText(name)}`;
  throw new EngineError('SUTRA.SCHEDULE.NOT_FOUND', message, { attributes: { name } });
}

function unlessDefault(label: string): string | null {
  return label === 'default' ? null : label;
}

function elsewhere({ name, channel }: StoredSchedule): EngineError {
  const message = `the channel of the schedule ${quoteText(name)} is declared in another module; set the schedule there`;
  return new EngineError(ELSEWHERE, message, { attributes: { channel } });
}

function stillRunning({ name }: ScheduleName, runId: string | null): EngineError {
  const message = `the schedule ${quoteText(name)} has overlap: skip, and the job of run ${runId ?? ''} is still open`;
  return new EngineError('SUTRA.SCHEDULE.STILL_RUNNING', message, { attributes: { name, runId } });
}

export function inputOfSchedule({ id, input }: Pick<DueSchedule, 'id' | 'input'>): Value {
  const parsed = parseExactJson(Buffer.from(input));
  if (!parsed.ok) throw new TypeError(`the input of schedule ${id} is not JSON`);
  return parsed.value as Value;
}

/** Returns the code with which a job was refused. Any other error is rethrown, so that the occurrence is tried again. */
function refusalCode(error: unknown): string {
  if (error instanceof EngineError && Object.hasOwn(runCodes, error.code)) return error.code;
  throw error;
}

/** @throws EngineError SUTRA.SCHEDULE.INVALID */
function cronOf({
  cron: text,
  timeZone,
}: Pick<ScheduleRequest, 'cron' | 'timeZone'>): Cron & { zone: string } {
  const cron = parseCron(text, null);
  if (typeof cron === 'string') throw invalid(cron);
  if (timeZone !== null && !isZoneName(timeZone))
    throw invalid(
      `${quoteText(timeZone)} is not a known time zone; write an IANA name such as Europe/Berlin`,
    );
  const zone = String(cron.zone ?? timeZone ?? 'UTC');
  if (zone !== (timeZone ?? zone)) throw invalid('cron and timeZone name different time zones');
  return { ...cron, zone };
}

function invalid(message: string): EngineError {
  return new EngineError('SUTRA.SCHEDULE.INVALID', message);
}
