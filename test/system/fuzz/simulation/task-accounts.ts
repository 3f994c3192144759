/** Rule 4: the attempts, delays, keys and locks of tasks. Each method throws a `FuzzFailure` if what it notes breaks the rule. */
import { getOrAdd } from '../../../../base/get-or-add.ts';
import { demand } from '../fuzz-failure.ts';
import { isOfEdition5, isOfEdition6, type PlacedStep, type Plan } from './plan.ts';
import type { Attempt, Report, View } from './world.ts';

/** Jitter may shorten a delay to this share. */
const LEAST_DELAY_SHARE = 0.8;

/** On replicas a request takes time, and the engine may have read its clock at any moment of it. */
export interface Period {
  readonly fromMs: number;
  readonly toMs: number;
}

interface Account {
  readonly key: string;
  attemptsLeft: number;
  failureCount: number;
  notBeforeMs: number;
  /** This is the last attempt, unless it has an accepted report. */
  holder: Attempt | null;
  lockEnd: Period;
  isDeclined?: boolean;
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
    const fresh = { key, attemptsLeft: attempts, failureCount: 0, notBeforeMs: 0, holder: null };
    const account = getOrAdd(this.#accounts, taskId, () => fresh);
    demand(account.key === key, 'rule 4: key', `${task} came back with another key`);
    demand(
      getOrAdd(this.#taskIdsByKey, key, () => taskId) === taskId,
      'rule 4: key',
      `${task} has the key of another`,
    );
    if (account.holder !== null) {
      demand(during.toMs >= account.lockEnd.fromMs, 'rule 4: two holders', `${task} was still locked`);
      if (spendsLostLocks || effect === 'once') this.failed(attempt, account.lockEnd.fromMs, {});
    }
    demand(account.attemptsLeft > 0, 'rule 4: attempts', `${task} had no attempt left`);
    demand(during.toMs >= account.notBeforeMs, 'rule 4: delay', `${task} came back too soon`);
    account.holder = attempt;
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
    account.isDeclined = report.kind === 'bpmn-error';
    if (report.kind === 'failure') this.failed(attempt, during.fromMs, report);
    else if (report.kind === 'unlock') account.notBeforeMs = during.fromMs + (report.delayMs ?? 0);
    else account.attemptsLeft = 0;
  }

  failed(
    { taskId, channel }: Attempt,
    atMs: number,
    { outcome = 'unknown', retryAfterMs = 0, isFinal = false },
  ): void {
    const account = this.#accounts.get(taskId);
    const { effect, delayMs } = this.optionsOf(channel);
    const isLast = isFinal || (effect === 'once' && outcome === 'unknown');
    account.attemptsLeft = isLast ? 0 : account.attemptsLeft - 1;
    account.notBeforeMs =
      atMs + Math.max(retryAfterMs, LEAST_DELAY_SHARE * delayMs * 2 ** account.failureCount);
    account.failureCount += 1;
    account.holder = null;
  }

  /** An operator gives the task one more attempt. It has no account if the answer to its only fetch was lost. */
  retried(taskId: string): void {
    Object.assign(this.#accounts.get(taskId) ?? {}, { attemptsLeft: 1, notBeforeMs: 0, holder: null });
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
      const { attemptsLeft, holder, lockEnd } = this.#accounts.get(id);
      const { spendsLostLocks, effect } = this.optionsOf(channel);
      const isLost = holder !== null && nowMs >= lockEnd.fromMs;
      const isSpent =
        attemptsLeft === 0 || (isLost && (effect === 'once' || (spendsLostLocks && attemptsLeft === 1)));
      demand(
        isSpent,
        'rule 4: attempts left',
        `a task of ${channel} has ended with ${attemptsLeft} attempts left`,
      );
    }
  }

  /** Source: the table of defaults in docs/failures.md. Before edition 5, any task option makes a job's lost locks free. */
  optionsOf(channel: string) {
    const job = this.#plan.jobs.find(({ id }) => id === channel);
    const { options, attempts } = job ?? this.#steps.get(channel)?.step ?? {};
    const isSpending =
      isOfEdition6(this.#plan) || (job !== undefined && (options === undefined || isOfEdition5(this.#plan)));
    return {
      ...options,
      attempts: attempts ?? options?.retry?.attempts ?? (job === undefined ? 3 : 5),
      delayMs: 1000 * Number(options?.retry?.delay.match(/^PT(\d+)S$/)[1] ?? 0),
      spendsLostLocks: (options?.['lost-lock'] ?? (isSpending ? 'spends' : 'free')) === 'spends',
    };
  }

  /** The timeout of a call may cut its lock short. */
  #lock({ taskId, channel }: Attempt, { fromMs, toMs }: Period, lockMs: number): void {
    const leastMs = this.#steps.get(channel)?.step.hasTimeout ? 0 : lockMs;
    this.#accounts.get(taskId).lockEnd = { fromMs: fromMs + leastMs, toMs: toMs + lockMs };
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

  #isInterrupted(key: string): boolean {
    return this.#view?.interruptedCalls?.some(({ idempotencyKey }) => idempotencyKey === key) === true;
  }
}
