/**
 * Applies `sutra.tenants.max-messages-per-minute`: a token bucket for each tenant, kept as the time at which it is full again.
 *
 * M1 A message is admitted or refused from memory, without a statement.
 * M2 A replica adds what it has admitted to the tenant's row within `SHARE_MS`, and learns what the others have. What they
 *    admit beyond the limit in between is a debt, which delays later messages. So the rate holds for all replicas together.
 * M3 A message for which the engine has no room is given back, or the retries of a broker would use up the allowance.
 */
import { EngineError } from '../../../base/engine-error.ts';
import { WakeLoop } from '../../../base/wake-loop.ts';
import { limitOf, type TenantLimit } from '../../../config/tenant-limits.ts';
import { LABEL } from '../../../definitions/package/identity.ts';
import type { Service } from '../../ports/service.ts';
import { errorLabel, isLackOfRoom, isOutage } from '../../scheduler/refusal.ts';
import type { Database } from '../../store/driver/database.ts';
import { spendAllowances } from '../../store/tenant-use.ts';
import type { Log, Meter } from '../../telemetry/observe.ts';

/** A replica writes its usage to the database within this time. It is a guess, well below the one second that a bucket holds. */
const SHARE_MS = 200;
/** A tenant may send this many messages at once, unless its limit is lower. It is a guess at a batch that barely delays others. */
const MIN_BURST = 100;

export interface LimitDeps {
  readonly database: Database;
  readonly meter: Meter;
  readonly log: Log;
}

interface Bucket {
  readonly limit: number;
  /** Each message uses this much of the bucket: one minute divided by the limit. */
  readonly costMs: number;
  /** The bucket is full again at this time of `performance.now()`. */
  fullAt: number;
  /** The number of admitted messages that are not yet recorded in the database for other replicas. */
  unsharedCount: number;
}

export class MessageRate implements Service {
  readonly #limit: TenantLimit;
  readonly #deps: LimitDeps;
  readonly #buckets = new Map<string, Bucket>();
  readonly #loop: WakeLoop;

  constructor(limit: TenantLimit, deps: LimitDeps) {
    this.#limit = limit;
    this.#deps = deps;
    this.#loop = new WakeLoop({
      pass: () => this.#share(),
      onFailure: (error, failures) => {
        if (failures === 1 && !isOutage(error))
          deps.log.warn('tenants.rate-not-shared', { cause: errorLabel(error) });
      },
    });
  }

  start(): Promise<void> {
    return this.#loop.start();
  }

  stop(): Promise<void> {
    return this.#loop.stop();
  }

  /** Refuses if the tenant has used up its rate, without counting a message. @throws EngineError SUTRA.TENANT.RATE_EXCEEDED */
  check(tenant: string): void {
    const bucket = this.#buckets.get(tenant);
    if (bucket === undefined) return;
    const { limit, costMs, fullAt } = bucket;
    // The burst covers at least one second of messages, so that a sender who obeys Retry-After gets the whole rate.
    const burst = Math.min(limit, Math.max(MIN_BURST, Math.ceil(limit / 60)));
    const retryAfterMs = Math.round(fullAt - performance.now() - (burst - 1) * costMs);
    if (retryAfterMs <= 0) return;
    this.#deps.meter.add('sutra_tenant_refusals_total', 1, { limit: 'messages-per-minute' });
    const ceiling = 'sutra.tenants.max-messages-per-minute';
    throw new EngineError(
      'SUTRA.TENANT.RATE_EXCEEDED',
      `Tenant ${tenant} sends faster than the ${limit} messages a minute that ${ceiling} allows.`,
      { attributes: { ceiling, tenant, limit, retryAfterMs } },
    );
  }

  /** Counts one message. @throws EngineError as `check`; it is then not counted */
  take(tenant: string): void {
    this.check(tenant);
    this.#spend(tenant, 1);
  }

  /** Refunds a message that was counted but not taken, because its sender has to repeat it. */
  giveBack(tenant: string): void {
    this.#spend(tenant, -1);
  }

  /** Counts one message and runs `deliver`. The message is refunded if the engine has no room (M3). */
  async around<Result>(tenant: string, deliver: () => Promise<Result>): Promise<Result> {
    this.take(tenant);
    try {
      return await deliver();
    } catch (error) {
      if (isLackOfRoom(error)) this.giveBack(tenant);
      throw error;
    }
  }

  #spend(tenant: string, count: number): void {
    let bucket = this.#buckets.get(tenant);
    if (bucket === undefined) {
      const limit = limitOf(this.#limit, tenant);
      // An invalid tenant name gets no bucket.
      if (limit === null || !LABEL.test(tenant)) return;
      bucket = { limit, costMs: 60_000 / limit, fullAt: 0, unsharedCount: 0 };
      this.#buckets.set(tenant, bucket);
    }
    bucket.fullAt = Math.max(bucket.fullAt, performance.now()) + count * bucket.costMs;
    bucket.unsharedCount += count;
    this.#loop.wakeIn(SHARE_MS);
  }

  /** If the statement fails, the other replicas never learn of these messages. */
  async #share(): Promise<null> {
    const spent = new Map<string, number>();
    for (const [tenant, bucket] of this.#buckets) {
      if (bucket.unsharedCount !== 0) spent.set(tenant, bucket.unsharedCount * bucket.costMs);
      else if (bucket.fullAt < performance.now()) this.#buckets.delete(tenant);
      bucket.unsharedCount = 0;
    }
    if (spent.size === 0) return null;
    const rows = await spendAllowances(this.#deps.database, [...spent.keys()], [...spent.values()]);
    for (const { tenant, fullInMs } of rows) {
      const bucket = this.#buckets.get(tenant);
      if (bucket !== undefined)
        bucket.fullAt = performance.now() + fullInMs + bucket.unsharedCount * bucket.costMs;
    }
    return null;
  }
}
