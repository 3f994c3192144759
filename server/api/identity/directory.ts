/**
 * This replica's copy of all principals and key hashes. It is read at its first use, so it costs nothing while
 * authentication is off.
 *
 * D1 It follows the database by polling, and sooner by a notification.
 * D2 `isFresh` is false once a change could have gone unnoticed for `FRESH_MS`. Callers then refresh before they trust
 *    it, so a replica that is cut off from the database stops accepting keys.
 * D3 Reads never overlap and begin at least `GAP_MS` apart, however many requests ask for one.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { RoleGrant } from '../../../config/roles.ts';
import { errorLabel } from '../../../engine/scheduler/refusal.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import {
  PRINCIPALS_CHANGED,
  readCredentials,
  type PrincipalWithKeys,
} from '../../../engine/store/identity/principals.ts';
import type { Log } from '../../../engine/telemetry/observe.ts';

/** The poll interval and `FRESH_MS` together ensure that a revocation takes effect within 2 s. */
const POLL_MS = 500;
const FRESH_MS = 1_500;
/** The least time between two reads. It limits the load from requests with unknown keys to 40 small queries a second. */
const GAP_MS = 25;

export type StoredPrincipal = PrincipalWithKeys<RoleGrant>;

export interface StoredKey {
  readonly principal: StoredPrincipal;
  readonly expiresAtMs: number | null;
}

export class PrincipalDirectory {
  readonly #database: Database;
  readonly #log: Log;
  readonly #onRead: (hasChanged: boolean) => void;
  #keys: ReadonlyMap<string, StoredKey> = new Map();
  #subjects: ReadonlyMap<string, StoredPrincipal> = new Map();
  #ids: ReadonlyMap<string, StoredPrincipal> = new Map();
  #revision: string | null = null;
  /** The monotonic time at which the last successful read began. */
  #readAt = -Infinity;
  #attemptAt = -Infinity;
  /** The database's time minus the monotonic time. */
  #clockOffsetMs = 0;
  /** Settles when the reads asked for so far are over. Never rejects. */
  #queue: Promise<void> = Promise.resolve();
  /** The queued read that has not begun yet. All callers of `refresh` share it. */
  #next: Promise<void> | null = null;
  #listening: Promise<unknown> | null = null;
  #timer: NodeJS.Timeout | undefined;
  #isFailing = false;
  #isStopped = false;

  constructor(database: Database, log: Log, onRead: (hasChanged: boolean) => void) {
    this.#database = database;
    this.#log = log;
    this.#onRead = onRead;
  }

  get isFresh(): boolean {
    return performance.now() - this.#readAt < FRESH_MS;
  }

  /** The present time by the database's clock. */
  get nowMs(): number {
    return performance.now() + this.#clockOffsetMs;
  }

  get hasKeys(): boolean {
    return this.#keys.size > 0;
  }

  key(digest: string): StoredKey | undefined {
    return this.#keys.get(digest);
  }

  linkedTo(subject: string): StoredPrincipal | undefined {
    return this.#subjects.get(subject);
  }

  withId(id: string): StoredPrincipal | undefined {
    return this.#ids.get(id);
  }

  /** Lists the principals with a grant in the tenant, and the linked ones that have only the grants of their token's groups. */
  membersOf(tenant: string): readonly StoredPrincipal[] {
    return [...this.#ids.values()].filter(({ grants, subject }) =>
      grants.length === 0 ? subject !== null : grants.some((grant) => (grant.tenant ?? tenant) === tenant),
    );
  }

  /** Resolves after a read that began after this call. @throws EngineError SUTRA.PERSISTENCE_UNAVAILABLE */
  refresh(): Promise<void> {
    if (this.#next !== null) return this.#next;
    this.#listening ??= this.#database.listen(PRINCIPALS_CHANGED, () => this.#poll()).catch(() => {});
    const next = this.#queue.then(() => this.#read());
    this.#next = next;
    this.#queue = next.catch((error: unknown) => {
      if (!this.#isFailing) this.#log.warn('principals.read-failed', { cause: errorLabel(error) });
      this.#isFailing = true;
    });
    return next;
  }

  /** Refreshes the directory after a change on this replica, whose very next request must see it. It never rejects. */
  async catchUp(): Promise<void> {
    if (this.#listening === null) return;
    await this.refresh().catch(() => {
      this.#readAt = -Infinity;
    });
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    clearTimeout(this.#timer);
    await Promise.all([this.#queue, this.#listening]);
  }

  #poll(): void {
    // `#queue` logs the failure.
    if (!this.#isStopped) this.refresh().catch(() => {});
  }

  async #read(): Promise<void> {
    const waitMs = this.#attemptAt + GAP_MS - performance.now();
    if (waitMs > 0) await delay(waitMs);
    this.#next = null;
    this.#attemptAt = performance.now();
    clearTimeout(this.#timer);
    if (!this.#isStopped) this.#timer = setTimeout(() => this.#poll(), POLL_MS).unref();
    const { now, revision, principals } = await readCredentials<RoleGrant>(this.#database, this.#revision);
    if (principals !== null) this.#index(principals);
    this.#revision = revision;
    this.#readAt = this.#attemptAt;
    this.#clockOffsetMs = now.getTime() - performance.now();
    this.#isFailing = false;
    this.#onRead(principals !== null);
  }

  #index(principals: readonly StoredPrincipal[]): void {
    const keys = new Map<string, StoredKey>();
    const subjects = new Map<string, StoredPrincipal>();
    for (const principal of principals) {
      if (principal.subject !== null) subjects.set(principal.subject, principal);
      for (const { hash, expiresAtMs } of principal.keys) keys.set(hash, { principal, expiresAtMs });
    }
    this.#keys = keys;
    this.#subjects = subjects;
    this.#ids = new Map(principals.map((principal) => [principal.id, principal]));
  }
}
