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
  #names: ReadonlyMap<string, StoredPrincipal> = new Map();
  #ids: ReadonlyMap<string, StoredPrincipal> = new Map();
  #hasPortal = false;
  /** The names of the principals that differ from another only in their capitals. */
  #lookalikeNames: ReadonlySet<string> = new Set();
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

  /**
   * Returns the other names under which this person may be recorded. A portal may know them as `ann`, while they sign in
   * as `oidc:ann`, or as the principal that is linked to the subject `ann`. Without a portal, a person has only one name.
   */
  otherNamesOf(name: string): readonly string[] {
    if (!this.#hasPortal) return [];
    const bare = this.#names.has(name) ? this.#names.get(name)?.subject : name.replace(/^oidc:/, '');
    if (bare === null || bare === undefined) return [];
    const linkedName = (this.#subjects.get(bare) ?? this.#subjects.get(bare.toLowerCase()))?.name;
    // Two principals are two people.
    const spellings = this.#names.has(bare) && bare !== linkedName ? [] : [bare, `oidc:${bare}`];
    return [...spellings, linkedName ?? name].filter((each) => each !== name);
  }

  /** A portal may pass on a name as the person typed it, so `Ann` is `ann`, unless these are two principals. */
  ignoresCaseOf(name: string): boolean {
    return this.#hasPortal && !this.#lookalikeNames.has(name);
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
    this.#names = new Map(principals.map((principal) => [principal.name, principal]));
    this.#ids = new Map(principals.map((principal) => [principal.id, principal]));
    this.#hasPortal = principals.some(({ actsForUsers }) => actsForUsers);
    this.#lookalikeNames = lookalikesAmong(this.#names.keys());
  }
}

function lookalikesAmong(names: Iterable<string>): ReadonlySet<string> {
  const firstSpellings = new Map<string, string>();
  const found = new Set<string>();
  for (const name of names) {
    const first = firstSpellings.get(name.toLowerCase());
    if (first === undefined) firstSpellings.set(name.toLowerCase(), name);
    else found.add(first).add(name);
  }
  return found;
}
