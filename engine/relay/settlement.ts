/**
 * Stores the outcome of delivery attempts: the outbox row is deleted, rescheduled or poisoned. Every kind of pass uses it,
 * and it batches the writes of many deliveries.
 *
 * E1 A failed attempt is rescheduled with backoff and jitter. Retries are unlimited unless the operator set an attempt
 *    ceiling; the attempt that reaches it poisons the row.
 * E2 If a method resolves, its write is durable. If it rejects, nothing changed, and the row is due again at its `visible_at`.
 * E3 The request of a call with `q:retry` is not poisoned. Its instance is told of the failure, and that turn deletes the row.
 * E4 A call's own `retry` replaces the operator's delays, and its last attempt ends the delivery too. A handler of the call may take
 *    that failure, unless the service has answered and the answer was unusable: the model would take that for work not done.
 */
import { backoffDelayMs } from '../../base/backoff.ts';
import { EngineError } from '../../base/engine-error.ts';
import { newId } from '../../base/new-id.ts';
import { redactSecrets } from '../../base/redact-secrets.ts';
import type { Settings } from '../../config/settings.ts';
import { backoffMs } from '../../definitions/model/backoff.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import type { Delivery } from '../ports/transport.ts';
import { isOutage } from '../scheduler/refusal.ts';
import {
  countCurrentAttempts,
  grantDeliveryAttempt,
  poisonDeliveries,
  rescheduleDeliveries,
  type DeliveryAttempt,
  type Poisoning,
  type Reschedule,
} from '../store/outbox/delivery.ts';
import { deleteOutboxRows } from '../store/outbox/outbox.ts';
import type { Log, Meter } from '../telemetry/observe.ts';
import type { LoopbackPort } from '../turns/ports.ts';
import { Batcher } from './batcher.ts';
import { FailureLog } from './failure-log.ts';

/** One statement settles at most this many rows. It is a guess, far above the number of requests in flight. */
const MAX_BATCH = 500;

/** Takes sensitive values out of a delivery's error before it is stored. */
export interface ErrorHiding {
  hiddenError(delivery: Delivery, error: string): Promise<string>;
}

export interface SettlementOptions {
  readonly secrets?: ErrorHiding | undefined;
  readonly transport: string;
  readonly runner: StatementRunner;
  readonly retry: Settings['outbox']['retry'];
  readonly loopback: LoopbackPort;
  readonly random: () => number;
  /** The source of jitter for a call's `retry`, where 0.5 means none. Default: `random`. */
  readonly callJitter?: () => number;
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

  constructor(options: SettlementOptions) {
    this.#options = options;
    const { runner, transport, log } = options;
    this.#failureLog = new FailureLog(transport, log);
    this.#deletions = this.#batcher((items) =>
      deleteOutboxRows(
        runner,
        items.map(({ id }) => id),
      ),
    );
    this.#reschedules = this.#batcher<Reschedule>((items) => rescheduleDeliveries(runner, items));
    this.#poisonings = this.#batcher<Poisoning>((items) => this.#writePoisonings(items));
  }

  async delivered(delivery: Delivery): Promise<void> {
    await this.#deletions.submit(delivery);
    this.#count('sutra_outbox_delivered_total');
  }

  /**
   * Reschedules a failed delivery, or poisons it at the attempt ceiling (E1). `retryAfterMs` is the delay that the receiver asked
   * for. It counts only up to the longest backoff, so that a receiver cannot postpone a delivery indefinitely.
   * @param mayBeHandled the call's handler may take the failure (E4)
   */
  async failed(
    delivery: Delivery,
    error: string,
    retryAfterMs: number | null = null,
    mayBeHandled = false,
  ): Promise<void> {
    const { retry, random, wakeIn } = this.#options;
    const { attempt, retry: own = null } = delivery;
    const maxAttempts = Math.min(retry.maxAttempts ?? Infinity, own?.maxAttempts ?? Infinity);
    if (attempt >= maxAttempts) {
      const last = Math.min(attempt, own?.maxAttempts ?? Infinity);
      const ceiling = `attempt ${String(last)} of at most ${String(maxAttempts)} failed: ${error}`;
      return this.poisoned(delivery, 'SUTRA.OUTBOX.ATTEMPTS_EXHAUSTED', ceiling, mayBeHandled);
    }
    const scheduledMs =
      own === null
        ? backoffDelayMs(retry, attempt, random)
        : backoffMs(own, attempt, this.#options.callJitter?.() ?? random());
    const longestMs = Math.max(retry.maxDelayMs, own?.maxMs ?? 0);
    const delayMs = Math.max(scheduledMs, Math.min(retryAfterMs ?? 0, longestMs));
    const hidden = await this.#hidden(delivery, error);
    await this.#reschedules.submit({ id: delivery.id, attempt: delivery.attempt, delayMs, error: hidden });
    this.#count('sutra_outbox_retried_total');
    this.#failureLog.note(delivery, hidden);
    wakeIn(delayMs);
  }

  /** Reschedules a delivery that this replica could not try. That uses none of the attempts of a call's `retry`. */
  async untried(delivery: Delivery, error: string): Promise<void> {
    if (delivery.retry)
      await grantDeliveryAttempt(this.#options.runner, delivery.id, delivery.retry.maxAttempts);
    await this.failed({ ...delivery, retry: null }, error);
  }

  /** Gives a delivery up and raises an incident under `code`, unless its call's own retry policy or handler takes over (E3, E4). */
  async poisoned(delivery: Delivery, code: string, error: string, mayBeHandled = false): Promise<void> {
    const { id, attempt, expectsAnswer } = delivery;
    const hidden = await this.#hidden(delivery, error);
    if (expectsAnswer) {
      const { loopback } = this.#options;
      const terminal = mayBeHandled && delivery.retry ? ({ isTerminal: true } as const) : {};
      const failure = {
        code,
        message: redactSecrets(error),
        shownMessage: redactSecrets(hidden),
        ...terminal,
      };
      if (await loopback.failFromOutbox(delivery, failure)) return;
    }
    await this.#poisonings.submit({ id, attempt, code, error: hidden, incidentId: newId() });
  }

  /** Credentials are redacted first, because one may no longer be recognised once a word beside it is hidden. */
  async #hidden(delivery: Delivery, error: string): Promise<string> {
    return (await this.#options.secrets?.hiddenError(delivery, redactSecrets(error))) ?? error;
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
