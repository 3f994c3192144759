/** Applies `sutra.tenants.max-waiting-fetches`. A fetch takes memory of one replica, so each replica counts its own. */
import { EngineError } from '../../../base/engine-error.ts';
import { limitOf, type TenantLimit } from '../../../config/tenant-limits.ts';
import { theOnly, type Scope } from '../../ports/scope.ts';
import type { Meter } from '../../telemetry/observe.ts';

export class FetchPlaces {
  readonly #limit: TenantLimit;
  readonly #meter: Meter;
  readonly #takenCounts = new Map<string, number>();

  constructor(limit: TenantLimit, meter: Meter) {
    this.#limit = limit;
    this.#meter = meter;
  }

  /**
   * Counts a waiting fetch, and returns the function that releases it. A worker for several tenants is not counted, because one
   * full tenant would block it for all. @throws EngineError SUTRA.TENANT.FETCHES_FULL
   */
  take(scope: Scope): () => void {
    const tenant = theOnly(scope, 'tenant');
    const limit = tenant === null ? null : limitOf(this.#limit, tenant);
    if (tenant === null || limit === null) return () => {};
    const add = (count: number): void =>
      void this.#takenCounts.set(tenant, (this.#takenCounts.get(tenant) ?? 0) + count);
    if ((this.#takenCounts.get(tenant) ?? 0) < limit) {
      add(1);
      return () => add(-1);
    }
    this.#meter.add('sutra_tenant_refusals_total', 1, { limit: 'waiting-fetches' });
    const ceiling = 'sutra.tenants.max-waiting-fetches';
    throw new EngineError(
      'SUTRA.TENANT.FETCHES_FULL',
      `Tenant ${tenant} has ${limit} fetches and streams on this replica, as many as ${ceiling} allows.`,
      { attributes: { ceiling, tenant, limit } },
    );
  }
}
