/**
 * Stores the outcome of delivery attempts: the outbox row is deleted, rescheduled or poisoned. Every kind of pass uses it,
 * and it batches the writes of many deliveries.
 *
 * E1 `attempt-outcome.ts` decides whether a failed attempt is rescheduled or poisoned.
 * E2 If a method resolves, its write is durable. If it rejects, nothing changed, and the row is due again at its `visible_at`.
 * E3 The request of a call with `q:retry` is not poisoned. Its instance is told of the failure, and that turn deletes the row.
 * E4 A handler may take the last failure of a call that has a `retry` of its own, in place of an incident.
 */
import { EngineError } from '../../base/engine-error.ts';
import { newId } from '../../base/new-id.ts';
import { redactSecrets } from '../../base/redact-secrets.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import type { TextHiding } from '../ports/text-hiding.ts';
import type { Delivery, DeliveryFailure } from '../ports/transport.ts';
import { isOutage } from '../scheduler/refusal.ts';
import {
  countCurrentAttempts,
  poisonDeliveries,
  rescheduleDeliveries,
  type DeliveryAttempt,
  type FailedAttempt,
  type Poisoning,
  type Reschedule,
} from '../store/outbox/delivery.ts';
import { clearDeliveryDoubt } from '../store/outbox/doubt.ts';
import { deleteOutboxRows } from '../store/outbox/outbox.ts';
import { shownDeliveryError } from '../store/tasks/hidden-errors.ts';
import type { Log, Meter } from '../telemetry/observe.ts';
import type { LoopbackPort } from '../turns/ports.ts';
import { afterFailure, outcomeOf, type GivingUp, type RetryRules } from './attempt-outcome.ts';
import { Batcher } from './batcher.ts';
import { FailureLog } from './failure-log.ts';

/** One statement settles at most this many rows. It is a guess, far above the number of requests in flight. */
const MAX_BATCH = 500;

export interface SettlementOptions extends RetryRules {
  readonly secrets?: TextHiding | undefined;
  readonly transport: string;
  readonly runner: StatementRunner;
  readonly loopback: LoopbackPort;
  readonly meter: Meter;
  readonly log: Log;
  /** Asks for another pass after a delay. */
  readonly wakeIn: (delayMs: number) => void;
}

export class Settlement {
  readonly #options: SettlementOptions;
  readonly #deletions: Batcher<DeliveryAttempt>;
  readonly #reschedules: Batcher<Reschedule>;
  readonly #poisonings: Batcher<Poisoning>;
  readonly #failureLog: FailureLog;
  readonly #maybeKept = new WeakSet<DeliveryAttempt>();

  constructor(options: SettlementOptions) {
    this.#options = options;
    const { runner, transport, log } = options;
    this.#failureLog = new FailureLog(transport, log);
    this.#deletions = this.#batcher((items) => this.#writeDeletions(items));
    this.#reschedules = this.#batcher<Reschedule>((items) => rescheduleDeliveries(runner, items));
    this.#poisonings = this.#batcher<Poisoning>((items) => this.#writePoisonings(items));
  }

  async delivered(delivery: Delivery): Promise<void> {
    await this.#deletions.submit(delivery);
    this.#count('sutra_outbox_delivered_total');
  }

  /** Stores that the service has taken a call's request without answering it. The turn that tells the call deletes the row. */
  async accepted(delivery: Delivery, status: number): Promise<void> {
    if (!(await this.#options.loopback.acceptFromOutbox(delivery, status))) return this.delivered(delivery);
    this.#count('sutra_outbox_delivered_total');
  }

  /** Tells whether the row of a successful delivery may still exist, because it had been poisoned. */
  mayHaveKept(delivery: Delivery): boolean {
    return this.#maybeKept.has(delivery);
  }

  /** Stores an attempt that has brought no usable response (E1). */
  async failed(delivery: Delivery, failure: DeliveryFailure): Promise<void> {
    const { id, attempt } = delivery;
    const next = afterFailure(delivery, failure, this.#options);
    if (failure.isConclusive === true && (delivery.doubtMs ?? null) !== null)
      await clearDeliveryDoubt(this.#options.runner, id, attempt);
    const ended = { id, attempt, isUnknown: outcomeOf(delivery, failure) === 'unknown' };
    if (next.kind === 'give-up')
      return this.#giveUp(delivery, next, { ...ended, isFree: failure.isWithheld === true });
    const { delayMs, isFree } = next;
    const { error, shownError = error } = await this.#errorsOf(delivery, failure.error);
    await this.#reschedules.submit({ ...ended, isFree, delayMs, error });
    this.#count('sutra_outbox_retried_total');
    this.#failureLog.note(delivery, shownError);
    this.#options.wakeIn(delayMs);
  }

  /** Raises an incident, unless the call's own retry policy or handler takes over (E3, E4). */
  async #giveUp(
    delivery: Delivery,
    { code, error, mayBeHandled, isInDoubt }: GivingUp,
    ended: Omit<FailedAttempt, 'error'>,
  ): Promise<void> {
    if (delivery.expectsAnswer) {
      const failure = {
        code,
        message: redactSecrets(error),
        ...(mayBeHandled && delivery.retry && { isTerminal: true as const }),
        ...(isInDoubt && { isInDoubt }),
      };
      if (await this.#options.loopback.failFromOutbox(delivery, failure)) return;
    }
    const errors = await this.#errorsOf(delivery, error);
    await this.#poisonings.submit({ ...ended, ...errors, code, incidentId: newId() });
  }

  /** No query can tell that the row of an earlier release hides its error, so such a row gets it as readers do. */
  async #errorsOf(delivery: Delivery, error: string): Promise<Pick<Poisoning, 'error' | 'shownError'>> {
    const cause = delivery.secrets?.texts ?? (await this.#options.secrets?.hiddenBy(delivery)) ?? null;
    if (cause === null) return { error };
    const shownError = shownDeliveryError(error, cause);
    return { error: delivery.secrets ? error : shownError, shownError };
  }

  /**
   * Makes a batcher whose writes skip locked rows. A batch that may have skipped one fails and is written again row by row,
   * so that only the locked row is refused as busy.
   * @param writeRows returns how many rows it changed, and must be safe to repeat
   */
  #batcher<Item extends DeliveryAttempt>(
    writeRows: (items: readonly Item[]) => Promise<number>,
  ): Batcher<Item> {
    const write = async (items: readonly Item[]): Promise<void> => {
      if ((await writeRows(items)) === items.length) return;
      if ((await countCurrentAttempts(this.#options.runner, items)) > 0)
        throw new EngineError('SUTRA.INTAKE.INSTANCE_BUSY', 'Another transaction has locked the delivery.');
    };
    return new Batcher({ write, maxItems: MAX_BATCH, isCommonFailure: isOutage });
  }

  async #writeDeletions(items: readonly DeliveryAttempt[]): Promise<number> {
    const ids = items.map(({ id }) => id);
    const count = await deleteOutboxRows(this.#options.runner, ids);
    if (count < items.length) for (const item of items) this.#maybeKept.add(item);
    return count;
  }

  async #writePoisonings(items: readonly Poisoning[]): Promise<number> {
    const poisonedIds = new Set(await poisonDeliveries(this.#options.runner, items));
    for (const { id, attempt, code } of items) {
      if (!poisonedIds.has(id)) continue;
      this.#count('sutra_outbox_poisoned_total');
      const { transport, log } = this.#options;
      log.error('outbox.delivery-poisoned', { transport, deliveryId: id, attempt, code });
    }
    return poisonedIds.size;
  }

  #count(name: string): void {
    this.#options.meter.add(name, 1, { transport: this.#options.transport });
  }
}
