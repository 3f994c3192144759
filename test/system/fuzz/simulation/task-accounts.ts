/** Rule 4: the attempts, delays, keys and locks of tasks. Each method throws a `FuzzFailure` if what it notes breaks the rule. */
import { getOrAdd } from '../../../../base/get-or-add.ts';
import { loadSettings } from '../../../../config/load.ts';
import { demand } from '../fuzz-failure.ts';
import { guardOf, undoEffectOf } from './outcomes/guards.ts';
import { KEY_LIFETIME_MS, type PlacedStep, type Plan } from './plan.ts';
import type { Attempt, Report, View } from './world.ts';

/** Jitter may shorten a delay to this share. */
const LEAST_DELAY_SHARE = 0.8;

/** The default of `sutra.external-task.max-attempts`: a task is out of attempts when so many locks in a row have expired. */
export const MAX_LOST_LOCKS = loadSettings({ env: {}, cwd: import.meta.dirname }).settings.externalTask
  .maxAttempts;

/** The setting `outage-grace` of the replicas that get outages. A lock that is not extended gets three graces. */
export const GRACE_MS = 120_000;
const MAX_GRACES = 3;

/** On replicas a request takes time, and the engine may have read its clock at any moment of it. */
export interface Period {
  readonly fromMs: number;
  readonly toMs: number;
}

interface Account {
  readonly key: string;
  attemptsLeft: number;
  failureCount: number;
  /** So many locks have expired since the last accepted report or repair. */
  lostLockCount: number;
  notBeforeMs: number;
  /** This is the last attempt, unless it has an accepted report. */
  holder: Attempt | null;
  lockEnd: Period;
  graceCount: number;
  isDeclined?: boolean;
  beganAtMs: number;
  /** The first attempt that may have had its effect began at this time. */
  doubtSinceMs?: number;
}

export class TaskAccounts {
  readonly #plan: Plan;
  readonly #steps: ReadonlyMap<string, PlacedStep>;
  readonly #accounts = new Map<string, Account>();
  readonly #taskIdsByKey = new Map<string, string>();
  /** These attempts were refused since the last view, although their locks were valid. */
  #refused: Attempt[] = [];
  #view: View | undefined;

  constructor(plan: Plan, steps: ReadonlyMap<string, PlacedStep>) {
    this.#plan = plan;
    this.#steps = steps;
  }

  handedOut(attempt: Attempt, during: Period, lockMs: number): void {
    const { taskId, channel, idempotencyKey: key } = attempt;
    const { attempts, spendsLostLocks, effect } = this.optionsOf(channel);
    const task = `a task of ${channel}`;
    const fresh = {
      key,
      attemptsLeft: attempts,
      failureCount: 0,
      lostLockCount: 0,
      notBeforeMs: 0,
      holder: null,
    };
    const account = getOrAdd(this.#accounts, taskId, () => fresh);
    demand(account.key === key, 'rule 4: key', `${task} came back with another key`);
    const firstId = getOrAdd(this.#taskIdsByKey, key, () => taskId);
    // An operator's retry repeats a call that has timed out under its key.
    const isRepeated =
      this.#steps.get(channel)?.step.hasTimeout && !this.#view?.tasks.some(({ id }) => id === firstId);
    demand(firstId === taskId || isRepeated, 'rule 4: key', `${task} has the key of another`);
    if (account.holder !== null) {
      demand(during.toMs >= account.lockEnd.fromMs, 'rule 4: two holders', `${task} was still locked`);
      if (!account.holder.isProbe) account.lostLockCount += 1;
      if (spendsLostLocks || effect === 'once') this.failed(account.holder, account.lockEnd.fromMs, {});
    }
    demand(account.attemptsLeft > 0, 'rule 4: attempts', `${task} had no attempt left`);
    demand(
      account.lostLockCount < MAX_LOST_LOCKS,
      'rule 4: lost locks',
      `${task} has killed too many workers`,
    );
    demand(during.toMs >= account.notBeforeMs, 'rule 4: delay', `${task} came back too soon`);
    demand(
      !this.#hasKeyExpired(attempt, during.fromMs),
      'rule 9: expired key',
      `${task} was repeated in doubt`,
    );
    account.holder = attempt;
    account.beganAtMs = during.fromMs;
    this.#lock(attempt, during, lockMs);
  }

  extended(attempt: Attempt, isAccepted: boolean, during: Period, lockMs: number): void {
    this.#judgeLock(attempt, isAccepted, during);
    if (isAccepted) this.#lock(attempt, during, lockMs);
  }

  reported(attempt: Attempt, report: Report, isAccepted: boolean, during: Period): void {
    const account = this.#accounts.get(attempt.taskId);
    // Two BPMN errors of a story are equal, so the engine may take the second for a repetition.
    if (report.kind === 'bpmn-error' && account.isDeclined) return;
    if (report.flaw === 'invalid' && this.optionsOf(attempt.channel)['bad-result'] !== 'terminal')
      demand(
        !isAccepted,
        'rule 1: invalid result',
        `${attempt.channel} took a result that lacks a required field`,
      );
    else this.#judgeLock(attempt, isAccepted, during);
    if (!isAccepted) {
      // A grace period takes the place of the lock.
      if (account.holder === attempt) account.lockEnd = { fromMs: 0, toMs: Infinity };
      return;
    }
    account.holder = null;
    account.lostLockCount = 0;
    account.isDeclined = report.kind === 'bpmn-error';
    if (report.kind === 'failure') this.failed(attempt, during.fromMs, report);
    else if (report.kind === 'unlock') account.notBeforeMs = during.fromMs + (report.delayMs ?? 0);
    else account.attemptsLeft = 0;
  }

  failed(
    { taskId, channel, isProbe }: Attempt,
    atMs: number,
    { outcome = 'unknown', retryAfterMs = 0, isFinal = false },
  ): void {
    const account = this.#accounts.get(taskId);
    const { effect, delayMs, multiplier } = this.optionsOf(channel);
    const isLast = isFinal || (effect === 'once' && outcome === 'unknown');
    account.attemptsLeft = isLast ? 0 : account.attemptsLeft - (isProbe ? 0 : 1);
    if (outcome === 'unknown') account.doubtSinceMs ??= account.beganAtMs;
    account.notBeforeMs =
      atMs + Math.max(retryAfterMs, LEAST_DELAY_SHARE * delayMs * multiplier ** account.failureCount);
    account.failureCount += 1;
    account.holder = null;
  }

  /** An operator gives the task more attempts. It has no account if the answer to its only fetch was lost. */
  retried({ id, channel }: View['tasks'][number], attemptsLeft: number, nowMs: number): void {
    const account = this.#accounts.get(id) ?? {};
    if (account.holder) account.doubtSinceMs ??= account.beganAtMs;
    Object.assign(account, {
      attemptsLeft,
      lostLockCount: 0,
      notBeforeMs: 0,
      holder: null,
    });
    const isWarned = ({ subjectId, code }) => subjectId === id && code === 'SUTRA.OUTBOX.KEY_EXPIRED';
    if (this.optionsOf(channel).effect === 'once') account.doubtSinceMs = undefined;
    else if (this.#view?.incidents.some(isWarned)) account.doubtSinceMs = nowMs;
  }

  isInDoubt(taskId: string): boolean {
    return this.#accounts.get(taskId)?.doubtSinceMs !== undefined;
  }

  /** Whether the attempt is sure to have its lock still. */
  hasLock(attempt: Attempt, nowMs: number): boolean {
    const { holder, lockEnd } = this.#accounts.get(attempt.taskId) ?? {};
    return holder === attempt && nowMs < lockEnd.fromMs;
  }

  /** Whether the channel's workers must send their lock tokens. */
  needsToken(channel: string): boolean {
    return ['once', 'idempotent'].includes(this.optionsOf(channel).effect);
  }

  /** An outage extends the locks that were valid when it began. Those of interrupted calls have a limit of their own. */
  suffered({ fromMs, toMs }: Period): void {
    const graceEndMs = toMs + GRACE_MS;
    for (const account of this.#accounts.values()) {
      const { holder, lockEnd, graceCount, key } = account;
      if (holder === null || lockEnd.toMs <= fromMs || lockEnd.toMs >= graceEndMs || graceCount >= MAX_GRACES)
        continue;
      const isSure = lockEnd.fromMs === lockEnd.toMs && !this.#isInterrupted(key);
      account.lockEnd = { fromMs: isSure ? graceEndMs : lockEnd.fromMs, toMs: graceEndMs };
      account.graceCount += Number(isSure);
    }
  }

  /** Whether the attempt may lose its lock in a period that ends at this time. */
  mayLose({ taskId }: Attempt, untilMs: number, isOutage: boolean): boolean {
    const { lockEnd, graceCount } = this.#accounts.get(taskId);
    return lockEnd.toMs <= untilMs && !(isOutage && graceCount < MAX_GRACES);
  }

  /** Where the clock stands still, a lock ends exactly when its account says. */
  checkLocks({ tasks }: View, nowMs: number): void {
    for (const { id, channel, state, idempotencyKey, lockExpiresAt } of tasks) {
      const { holder = null, lockEnd } = this.#accounts.get(id) ?? {};
      if (holder === null || this.#isInterrupted(idempotencyKey)) continue;
      const leftMs = state === 'open' && lockExpiresAt ? Date.parse(lockExpiresAt) - nowMs : 0;
      const message = `the lock of ${channel} has ${leftMs} ms left`;
      demand(leftMs >= lockEnd.fromMs - nowMs, 'rule 4: lock too short', message);
      demand(leftMs <= Math.max(lockEnd.toMs - nowMs, 0), 'rule 4: lock too long', message);
    }
  }

  /** A block ends the locks on all tasks of the instance. */
  blocked({ tasks }: View): void {
    for (const { id, channel } of tasks)
      if (channel !== 'job') Object.assign(this.#accounts.get(id) ?? {}, { holder: null });
  }

  /** The holder of a lock is refused only if its task has gone, or its instance has failed. */
  saw(view: View): void {
    const hasFailed = [view, this.#view].some((each) => each?.status === 'failed');
    for (const { taskId, channel } of this.#refused.splice(0))
      demand(
        hasFailed || !view.tasks.some(({ id }) => id === taskId),
        'rule 4: holder refused',
        `a worker of ${channel} was refused under a valid lock`,
      );
    this.#view = view;
  }

  /** A task gets all its attempts. This can be judged only if no answer to a fetch is ever lost. */
  checkSpent({ tasks }: View, nowMs: number): void {
    for (const { id, channel, state, idempotencyKey } of tasks) {
      if (state !== 'failed' || this.#isInterrupted(idempotencyKey)) continue;
      const { attemptsLeft, lostLockCount, holder, lockEnd } = this.#accounts.get(id);
      const { spendsLostLocks, effect } = this.optionsOf(channel);
      const isLost = holder !== null && nowMs >= lockEnd.fromMs;
      const isSpent =
        attemptsLeft === 0 ||
        this.#steps.get(channel)?.step.hasTimeout ||
        this.#hasKeyExpired({ taskId: id, channel }, nowMs) ||
        (isLost && lostLockCount + 1 >= MAX_LOST_LOCKS) ||
        (isLost && (effect === 'once' || (spendsLostLocks && attemptsLeft === 1)));
      demand(
        isSpent,
        'rule 4: attempts left',
        `a task of ${channel} has ended with ${attemptsLeft} attempts left`,
      );
    }
  }

  /** Source: the table of defaults in docs/failures.md. */
  optionsOf(channel: string) {
    const job = this.#plan.jobs.find(({ id }) => id === channel);
    const { options, attempts } = job ?? this.#steps.get(channel)?.step ?? {};
    const undone = channel.startsWith('undo-') && this.#steps.get(channel.replace('undo-', ''));
    return {
      ...(undone && { effect: undoEffectOf(this.#plan, undone) }),
      ...options,
      attempts: attempts ?? options?.retry?.attempts ?? (job === undefined ? 3 : 5),
      delayMs: 1000 * Number(options?.retry?.delay.match(/^PT(\d+)S$/)[1] ?? 0),
      multiplier: options?.retry?.multiplier ?? 2,
      spendsLostLocks: (options?.['lost-lock'] ?? (job === undefined ? 'free' : 'spends')) === 'spends',
    };
  }

  /** The timeout of a call may cut its lock short, unless its channel guards it. */
  #lock({ taskId, channel }: Attempt, { fromMs, toMs }: Period, lockMs: number): void {
    const placed = this.#steps.get(channel);
    const leastMs = placed?.step.hasTimeout && guardOf(this.#plan, placed) !== 'channel' ? 0 : lockMs;
    const lockEnd = { fromMs: fromMs + leastMs, toMs: toMs + lockMs };
    Object.assign(this.#accounts.get(taskId), { lockEnd, graceCount: 0 });
  }

  /** The last holder of an interrupted call is heard for as long as the task exists. */
  #judgeLock(attempt: Attempt, isAccepted: boolean, during: Period): void {
    const { holder, lockEnd, key } = this.#accounts.get(attempt.taskId);
    const isStale = holder !== attempt || (during.fromMs > lockEnd.toMs && !this.#isInterrupted(key));
    demand(
      !(isAccepted && isStale),
      'rule 4: stale lock',
      `a worker of ${attempt.channel} was heard without its lock`,
    );
    if (!isAccepted && !isStale && during.toMs < lockEnd.fromMs) this.#refused.push(attempt);
  }

  #hasKeyExpired({ taskId, channel }: Pick<Attempt, 'taskId' | 'channel'>, nowMs: number): boolean {
    const { doubtSinceMs, holder, beganAtMs } = this.#accounts.get(taskId);
    const sinceMs = doubtSinceMs ?? (holder === null ? nowMs : beganAtMs);
    return this.#steps.get(channel)?.step.hasShortKeys === true && nowMs - sinceMs >= KEY_LIFETIME_MS;
  }

  #isInterrupted(key: string): boolean {
    return this.#view?.interruptedCalls?.some(({ idempotencyKey }) => idempotencyKey === key) === true;
  }
}
