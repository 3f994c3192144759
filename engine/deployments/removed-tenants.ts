/** This replica's copy of the removed tenants. It serves to refuse early and by name; the database refuses whatever gets past it. */
import type { Scope } from '../ports/scope.ts';
import { tenantRemoved } from '../store/driver/connection-errors.ts';
import type { Database } from '../store/driver/database.ts';
import { tenantsOf } from '../store/queries/scope.ts';
import { listRemovedTenants, type RemovedTenant } from '../store/removal/removed-tenants.ts';

/** @param hasSplit whether a tenant has newly moved to the other side of a split */
type RemovalListener = (hasSplit: boolean) => void;

/** A warning names at most so many tenants, because it travels in a header. */
const MAX_NAMED = 10;

export class RemovedTenants {
  readonly #database: Database;
  readonly #listeners: RemovalListener[] = [];
  #signature = '';
  #isDeleting = false;
  #names: ReadonlyMap<string, RemovedTenant> = new Map();
  #paths: ReadonlyMap<string, RemovedTenant> = new Map();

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

  /** Returns the removed tenant that had an HTTP channel at this path. */
  ofPath(path: string): RemovedTenant | undefined {
    return this.#paths.get(path);
  }

  /**
   * Returns a warning for a worker whose grants name tenants that have left, or null. A worker of all tenants hears only of
   * those that have moved, because their work goes on elsewhere.
   */
  warningFor(scope: Scope): string | null {
    if (this.isEmpty) return null;
    const granted = tenantsOf(scope);
    const left = [...this.#names.values()].filter(
      ({ tenant, hasMoved }) => granted?.includes(tenant) ?? hasMoved,
    );
    if (left.length === 0) return null;
    const names = left.slice(0, MAX_NAMED).map(({ tenant }) => tenant);
    const list = `${names.join(', ')}${left.length > MAX_NAMED ? ` and ${left.length - MAX_NAMED} more` : ''}`;
    const [code, advice] = left.some(({ hasMoved }) => hasMoved)
      ? [
          'SUTRA.TENANT.MOVED',
          'Run a second one against the other side of the split, and give each a key for its own tenants',
        ]
      : ['SUTRA.TENANT.REMOVED', 'Its key still has grants for removed tenants'];
    return `${code}: this worker gets no tasks of ${list} here. ${advice}`;
  }

  /** @throws EngineError SUTRA.TENANT.REMOVED, SUTRA.TENANT.MOVED */
  refuse(tenant: string): void {
    const removed = this.#names.get(tenant);
    if (removed !== undefined) throw tenantRemoved(tenant, removed.hasMoved);
  }

  /** @throws EngineError SUTRA.TENANT.REMOVED if the scope reaches into a removed tenant */
  refuseAnyIn(scope: Scope): void {
    for (const tenant of tenantsOf(scope) ?? this.#names.keys()) this.refuse(tenant);
  }

  onChange(listener: RemovalListener): void {
    this.#listeners.push(listener);
  }

  /** Reads the tenants again if the removals that the registry's poll has seen are others than before. */
  async polled(removalIds: readonly string[]): Promise<void> {
    if (signatureOf(removalIds) === this.#signature) return;
    const rows = await listRemovedTenants(this.#database);
    const hasSplit = rows.some(({ tenant, hasMoved }) => hasMoved && !this.has(tenant));
    this.#names = new Map(rows.map((row) => [row.tenant, row]));
    this.#paths = new Map(rows.flatMap((row) => row.paths.map((path) => [path, row] as const)));
    this.#isDeleting = rows.some(({ isEmpty }) => !isEmpty);
    // These rows may be newer than the poll's, and an admission may bring the poll's back.
    this.#signature = signatureOf(
      rows.map(({ operationId, isEmpty }) => `${operationId} ${String(isEmpty)}`),
    );
    for (const listener of this.#listeners) listener(hasSplit);
  }
}

function signatureOf(removalIds: readonly string[]): string {
  return removalIds.toSorted().join();
}
