/** This replica's copy of the removed tenants. It serves to refuse early and by name; the database refuses whatever gets past it. */
import type { Scope } from '../ports/scope.ts';
import { tenantRemoved } from '../store/driver/connection-errors.ts';
import type { Database } from '../store/driver/database.ts';
import { tenantsOf } from '../store/queries/scope.ts';
import { listRemovedTenants } from '../store/removal/removed-tenants.ts';

export class RemovedTenants {
  readonly #database: Database;
  readonly #listeners: (() => void)[] = [];
  #signature = '';
  #isDeleting = false;
  #names: ReadonlySet<string> = new Set();
  #paths: ReadonlySet<string> = new Set();

  constructor(database: Database) {
    this.#database = database;
  }

  get isEmpty(): boolean {
    return this.#names.size === 0;
  }

  /** Whether a removed tenant still has rows. Its packages are no longer live, although its instances may be. */
  get isDeleting(): boolean {
    return this.#isDeleting;
  }

  has(tenant: string): boolean {
    return this.#names.has(tenant);
  }

  /** Whether a removed tenant had an HTTP channel at this path. */
  hasPath(path: string): boolean {
    return this.#paths.has(path);
  }

  /** @throws EngineError SUTRA.TENANT.REMOVED */
  refuse(tenant: string): void {
    if (this.has(tenant)) throw tenantRemoved(tenant);
  }

  /** @throws EngineError SUTRA.TENANT.REMOVED if the scope reaches into a removed tenant */
  refuseAnyIn(scope: Scope): void {
    for (const tenant of tenantsOf(scope) ?? this.#names) this.refuse(tenant);
  }

  onChange(listener: () => void): void {
    this.#listeners.push(listener);
  }

  /** Reads the tenants again if the removals that the registry's poll has seen are others than before. */
  async polled(removalIds: readonly string[]): Promise<void> {
    if (signatureOf(removalIds) === this.#signature) return;
    const rows = await listRemovedTenants(this.#database);
    this.#names = new Set(rows.map(({ tenant }) => tenant));
    this.#paths = new Set(rows.flatMap(({ paths }) => paths));
    this.#isDeleting = rows.some(({ isEmpty }) => !isEmpty);
    // These rows may be newer than the poll's, and an admission may bring the poll's back.
    this.#signature = signatureOf(
      rows.map(({ operationId, isEmpty }) => `${operationId} ${String(isEmpty)}`),
    );
    for (const listener of this.#listeners) listener();
  }
}

function signatureOf(removalIds: readonly string[]): string {
  return removalIds.toSorted().join();
}
