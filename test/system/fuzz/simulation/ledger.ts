/** The ledger is what the world outside the engine knows: what was accepted, what was handed out, and what had an effect. */
import { demand } from '../fuzz-failure.ts';
import { CallAccounts } from './outcomes/call-accounts.ts';
import { allSteps, type PlacedStep, type Plan } from './plan.ts';
import { otherRequester } from './requests.ts';
import { TaskAccounts, type Period } from './task-accounts.ts';
import type { Attempt, Message, Report, Request, View } from './world.ts';

export class Ledger {
  readonly plan: Plan;
  readonly steps: ReadonlyMap<string, PlacedStep>;
  readonly accounts: TaskAccounts;
  readonly calls: CallAccounts;
  /** The attempts whose workers have not ended yet, although their locks may have. */
  readonly held: Attempt[] = [];
  /** HTTP services have accepted these requests, and have yet to respond. */
  readonly unanswered: Request[] = [];
  /** The engine has accepted these inputs, messages and reports. A mark is a value that only its input has. */
  readonly inputs: { readonly stepId: string; readonly mark: string }[] = [];
  readonly messages: Message[] = [];
  readonly reports: { readonly attempt: Attempt; readonly report: Report }[] = [];
  readonly refusedMarks: string[] = [];
  /** The engine has learnt the outcomes of these keys during the current event. */
  readonly settledKeys: string[] = [];
  /** The operator has tried the repairs with these verbs. */
  readonly repairs = new Set<string>();
  /** The story has been in these situations (outcomes/situations.ts). */
  readonly situations = new Set<string>();
  /** The operator has paused the services of these channels. */
  readonly paused = new Set<string>();
  /** The targets of calls recognise a repeated key, so this has one entry for each key. */
  readonly effects = new Map<
    string,
    { readonly channel: string; readonly body?: object; isReported: boolean; result?: object }
  >();
  /** It rises whenever anything but time has moved on. */
  progressCount = 0;
  eventCount = 0;
  readonly #declinedKeys = new Set<string>();
  /** An operator has barred these at the target, which no report of a worker undoes. */
  readonly #barredKeys = new Set<string>();
  #markCount = 0;
  #entryCount = 0;

  constructor(plan: Plan) {
    this.plan = plan;
    this.steps = new Map(allSteps(plan.steps).map((placed) => [placed.step.id, placed]));
    this.accounts = new TaskAccounts(plan, this.steps);
    this.calls = new CallAccounts(plan);
  }

  newMark(): string {
    return `mark-${++this.#markCount}.`;
  }

  /** Call this after each event. */
  saw(view: View): void {
    const { history } = view;
    this.accounts.saw(view);
    // A target takes a key again that the engine sends again.
    for (const { key } of this.calls.saw(view)) {
      this.#barredKeys.delete(key);
      this.#declinedKeys.delete(key);
      this.situations.add('a retry under the same key');
    }
    this.eventCount += 1;
    if (history.length > this.#entryCount) this.progressCount += 1;
    this.#entryCount = history.length;
  }

  accepted(stepId: string, mark: string, message?: Message): void {
    if (this.steps.has(stepId)) this.inputs.push({ stepId, mark });
    if (message !== undefined) this.messages.push(message);
  }

  handedOut(attempt: Attempt, during: Period, lockMs: number): void {
    demand(!this.paused.has(attempt.channel), 'rule 4: paused', `${attempt.channel} has begun an attempt`);
    this.accounts.handedOut(attempt, during, lockMs);
    this.calls.began(attempt);
    this.held.push(attempt);
    this.progressCount += 1;
  }

  /** The worker stops working. Returns false if its target cannot answer so, because it has given the key another answer. */
  letGo(attempt: Attempt, works: boolean, declines: boolean): boolean {
    const { channel, idempotencyKey: key } = attempt;
    const mayDecline = this.steps.has(channel) || (this.plan.isWide && channel.startsWith('undo-'));
    if (declines && (this.effects.has(key) || !mayDecline)) return false;
    this.held.splice(this.held.indexOf(attempt), 1);
    if (works && (this.#declinedKeys.has(key) || this.#barredKeys.has(key))) return false;
    if (declines) this.#declinedKeys.add(key);
    if (works && !this.effects.has(key))
      this.effects.set(key, { channel, body: attempt.body, isReported: false });
    return true;
  }

  reported(attempt: Attempt, report: Report, isAccepted: boolean, during: Period): void {
    const { channel, idempotencyKey: key } = attempt;
    this.accounts.reported(attempt, report, isAccepted, during);
    const isOutcome =
      isAccepted && ['complete', 'bpmn-error'].includes(report.kind) && report.flaw === undefined;
    if (isOutcome) this.settledKeys.push(key);
    else if (report.kind === 'complete') this.refusedMarks.push(report.completionId);
    if (isOutcome && report.kind === 'complete' && this.effects.has(key)) {
      Object.assign(this.effects.get(key), { isReported: true, result: report.result });
      this.accepted(channel, report.completionId);
    }
    if (!isAccepted) {
      // A target that has declined without the engine's knowledge may accept the next attempt.
      this.#declinedKeys.delete(key);
      return;
    }
    this.calls.reported(attempt, report);
    if (report.kind !== 'unlock') this.reports.push({ attempt, report });
  }

  delivered(request: Request): void {
    const { channel, idempotencyKey: key, body } = request;
    if (!this.effects.has(key)) this.effects.set(key, { channel, body, isReported: false });
    this.calls.began(request);
    this.unanswered.push(request);
    this.progressCount += 1;
  }

  responded(request: Request, mark: string, result: object, isAccepted: boolean): void {
    const { channel, idempotencyKey: key } = request;
    this.unanswered.splice(this.unanswered.indexOf(request), 1);
    if (!isAccepted) {
      this.refusedMarks.push(mark);
      return;
    }
    this.settledKeys.push(key);
    this.calls.answered(key, true, mark);
    Object.assign(this.effects.get(key), { isReported: true, result });
    this.accepted(channel, mark);
  }

  /** An operator gives the task more attempts. */
  retried(task: View['tasks'][number], attempts: number, nowMs: number): void {
    this.accounts.retried(task, attempts, nowMs);
    const { channel, idempotencyKey: key } = task;
    this.calls.decided(key);
    if (this.accounts.optionsOf(channel).effect === 'once' && this.mayHaveEffect(key))
      Object.assign(this.calls.get(key) ?? {}, { isWaived: true });
    this.progressCount += 1;
  }

  /** Whether the key has had its effect, or a worker that still runs can give it one. */
  mayHaveEffect(key: string): boolean {
    const isShut = this.#declinedKeys.has(key) || this.#barredKeys.has(key);
    return (
      this.effects.has(key) || (!isShut && this.held.some(({ idempotencyKey }) => idempotencyKey === key))
    );
  }

  /** An operator asks the target whether the key had its effect, and makes sure that it gets none afterwards. */
  lookUp(key: string): boolean {
    if (!this.effects.has(key)) this.#barredKeys.add(key);
    return this.effects.has(key);
  }

  /** Returns the result that an operator finds at the target of a call that has had its effect. */
  resultAtTarget(key: string): object {
    const effect = this.effects.get(key);
    effect.result ??= this.resultOf(effect.channel, this.newMark());
    return { ...effect.result, risk: 1 };
  }

  resultOf(channel: string, mark: string): object {
    return {
      [channel]: mark,
      ...otherRequester(this.plan, 'result'),
      ...(this.plan.isWide && { receipt: mark.replace('mark', 'receipt'), risk: 1 }),
    };
  }
}
