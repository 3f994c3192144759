/** The ledger is what the world outside the engine knows: what was accepted, what was handed out, and what had an effect. */
import { FuzzFailure } from '../fuzz-failure.ts';
import { allSteps, type PlacedStep, type Plan } from './plan.ts';
import type { Attempt, Message, Report, View } from './world.ts';

interface TaskAccount {
  attemptsLeft: number;
  notBeforeMs: number;
  /** The last attempt has no accepted report. */
  isUnreported: boolean;
}

export class Ledger {
  readonly plan: Plan;
  readonly steps: ReadonlyMap<string, PlacedStep>;
  /** The attempts whose workers have not ended yet, although their locks may have. */
  readonly held: Attempt[] = [];
  /** The engine has accepted these inputs, messages and reports. A mark is a value that only its input has. */
  readonly inputs: { readonly stepId: string; readonly mark: string }[] = [];
  readonly messages: Message[] = [];
  readonly reports: { readonly attempt: Attempt; readonly report: Report }[] = [];
  /** The targets of calls recognise a repeated key, so this has one entry for each key. */
  readonly effects = new Map<
    string,
    { readonly channel: string; readonly body?: object; isReported: boolean; result?: object }
  >();
  /** It rises whenever anything but time has moved on. */
  progressCount = 0;
  eventCount = 0;
  readonly #declinedKeys = new Set<string>();
  readonly #accounts = new Map<string, TaskAccount>();
  #markCount = 0;
  #entryCount = 0;

  constructor(plan: Plan) {
    this.plan = plan;
    this.steps = new Map(allSteps(plan.steps).map((placed) => [placed.step.id, placed]));
  }

  newMark(): string {
    return `mark-${++this.#markCount}.`;
  }

  /** Call this after each event. */
  saw({ history }: View): void {
    this.eventCount += 1;
    if (history.length > this.#entryCount) this.progressCount += 1;
    this.#entryCount = history.length;
  }

  accepted(stepId: string, mark: string, message?: Message): void {
    if (this.steps.has(stepId)) this.inputs.push({ stepId, mark });
    if (message !== undefined) this.messages.push(message);
  }

  /** Checks rule 4. @throws FuzzFailure */
  handedOut(attempt: Attempt, nowMs: number): void {
    const { taskId, channel } = attempt;
    const { attempts, spendsLostLocks } = this.#limitsOf(channel);
    const account = this.#accounts.get(taskId) ?? { attemptsLeft: attempts, notBeforeMs: 0 };
    if (account.isUnreported && spendsLostLocks) account.attemptsLeft -= 1;
    if (account.attemptsLeft <= 0)
      throw new FuzzFailure(
        'rule 4: attempts',
        `a task of ${channel} got more than its ${attempts} attempts`,
      );
    if (nowMs < account.notBeforeMs)
      throw new FuzzFailure('rule 4: delay', `a task of ${channel} came back sooner than it was asked to`);
    this.#accounts.set(taskId, { ...account, isUnreported: true });
    this.held.push(attempt);
    this.progressCount += 1;
  }

  /** The worker stops working. Returns false if its target cannot answer so, because it has given the key another answer. */
  letGo(attempt: Attempt, works: boolean, declines: boolean): boolean {
    const { channel, idempotencyKey: key } = attempt;
    const mayDecline = this.steps.has(channel) || (this.plan.isWide && channel.startsWith('undo-'));
    if (declines && (this.effects.has(key) || !mayDecline)) return false;
    this.held.splice(this.held.indexOf(attempt), 1);
    if (works && this.#declinedKeys.has(key)) return false;
    if (declines) this.#declinedKeys.add(key);
    if (works && !this.effects.has(key))
      this.effects.set(key, { channel, body: attempt.body, isReported: false });
    return true;
  }

  reported(attempt: Attempt, report: Report, isAccepted: boolean, atMs: number): void {
    const { taskId, channel, idempotencyKey: key } = attempt;
    if (report.kind === 'complete' && isAccepted) {
      Object.assign(this.effects.get(key), { isReported: true, result: report.result });
      this.accepted(channel, report.completionId);
    }
    if (!isAccepted) {
      // A target that has declined without the engine's knowledge may accept the next attempt.
      this.#declinedKeys.delete(key);
      return;
    }
    if (report.kind !== 'unlock') this.reports.push({ attempt, report });
    if (report.kind === 'failure') this.failed(taskId, atMs + (report.retryAfterMs ?? 0));
    else this.#accounts.get(taskId).isUnreported = false;
  }

  failed(taskId: string, notBeforeMs: number): void {
    const { attemptsLeft } = this.#accounts.get(taskId);
    this.#accounts.set(taskId, { attemptsLeft: attemptsLeft - 1, notBeforeMs, isUnreported: false });
  }

  /** An operator gives the task one more attempt. */
  retried(taskId: string): void {
    this.#accounts.set(taskId, { attemptsLeft: 1, notBeforeMs: 0, isUnreported: false });
    this.progressCount += 1;
  }

  /** An operator asks the target whether the key had its effect, and makes sure that it gets none afterwards. */
  lookUp(key: string): boolean {
    if (!this.effects.has(key)) this.#declinedKeys.add(key);
    return this.effects.has(key);
  }

  /** Returns the result that an operator finds at the target of a call that has had its effect. */
  resultAtTarget(key: string): object {
    const effect = this.effects.get(key);
    return (effect.result ??= this.resultOf(effect.channel, this.newMark()));
  }

  resultOf(channel: string, mark: string): object {
    return { [channel]: mark, ...(this.plan.isWide && { receipt: mark.replace('mark', 'receipt') }) };
  }

  /** Source: the table of defaults in docs/failures.md. Before edition 5, any task option makes a job's lost locks free. */
  #limitsOf(channel: string): { attempts: number; spendsLostLocks: boolean } {
    const job = this.plan.jobs.find(({ id }) => id === channel);
    const options = (job ?? this.steps.get(channel)?.step)?.options;
    const isSpending = job !== undefined && (options === undefined || (this.plan.edition ?? 0) >= 5);
    return {
      attempts: job?.attempts ?? options?.retry?.attempts ?? (job === undefined ? 3 : 5),
      spendsLostLocks: (options?.['lost-lock'] ?? (isSpending ? 'spends' : 'free')) === 'spends',
    };
  }
}
