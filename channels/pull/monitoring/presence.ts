/**
 * Notes which workers fetch on this replica, and writes that to the database every few seconds.
 *
 * - A fetch costs one look-up in memory and no statement. Without fetches there is no timer.
 * - A fetch that is still waiting counts as a contact at every write, however long it waits.
 * - Only monitoring depends on this. A failed write is logged, and the next contact repairs it.
 */
import { asError } from '../../../base/as-error.ts';
import { getOrAdd } from '../../../base/get-or-add.ts';
import { sha256 } from '../../../base/sha256.ts';
import { Poll } from '../../../base/wake-loop.ts';
import { theOnly } from '../../../engine/ports/scope.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import {
  forgetPollers,
  notePollers,
  PRESENT_SECONDS,
  type PollerContact,
} from '../../../engine/store/workers/pollers.ts';
import type { Log } from '../../../engine/telemetry/observe.ts';
import { DEFAULT_MAX_WAITING } from '../dispatch/dispatcher.ts';
import type { FetchDemand } from '../dispatch/open-fetch.ts';

/** Contacts are written this often, so other replicas learn of a new worker up to this much later. */
const WRITE_INTERVAL_MS = 5_000;

/** The most channel lists that are noted for one worker id between two writes. The limit keeps the look-up short. */
const MAX_LISTS = 256;

export interface Contact {
  readonly demand: FetchDemand;
  slots: number;
  openCount: number;
  isStreaming: boolean;
}

export class Presence {
  readonly #database: Database;
  readonly #log: Log;
  readonly #byWorker = new Map<string, Contact[]>();
  readonly #poll = new Poll(
    WRITE_INTERVAL_MS,
    () => this.#write(),
    () => this.#byWorker.size > 0,
  );
  #writing: Promise<void> = Promise.resolve();
  #hasNews = false;
  #forgottenAt = performance.now();

  constructor(database: Database, log: Log) {
    this.#database = database;
    this.#log = log;
  }

  /** Notes a fetch. Pass the result to `left` when the fetch is answered. Returns null if there are too many to note. */
  arrived(demand: FetchDemand): Contact | null {
    if (this.#byWorker.size >= DEFAULT_MAX_WAITING && !this.#byWorker.has(demand.workerId)) return null;
    const contacts = getOrAdd(this.#byWorker, demand.workerId, () => []);
    let contact = contacts.find((known) => isSameDemand(known.demand, demand));
    if (contact === undefined) {
      if (contacts.length >= MAX_LISTS) return null;
      contact = { demand, slots: 0, openCount: 0, isStreaming: false };
      contacts.push(contact);
      this.#hasNews = true;
      this.#poll.resume();
    }
    contact.slots = Math.max(contact.slots, demand.maxTasks);
    contact.openCount += 1;
    return contact;
  }

  left(contact: Contact | null): void {
    if (contact !== null) contact.openCount -= 1;
  }

  /** Resolves when the database knows every worker that has fetched here. */
  catchUp(): Promise<void> {
    return this.#hasNews ? this.#write() : this.#writing;
  }

  async stop(): Promise<void> {
    await this.#poll.stop();
    await this.#writing;
  }

  #write(): Promise<void> {
    this.#hasNews = false;
    this.#writing = this.#writing
      .then(async () => {
        const rows = this.#take();
        if (rows.length > 0) await notePollers(this.#database, rows);
        if (performance.now() - this.#forgottenAt < PRESENT_SECONDS * 1_000) return;
        this.#forgottenAt = performance.now();
        await forgetPollers(this.#database);
      })
      .catch((error: unknown) => {
        this.#log.warn('presence.unwritten', { error: asError(error).message });
      });
    return this.#writing;
  }

  /** Returns the rows to write, and forgets the contacts that have no open fetch. */
  #take(): readonly PollerContact[] {
    const rows = new Map<string, PollerContact>();
    for (const [workerId, contacts] of this.#byWorker) {
      for (const row of contacts.map(rowOf)) rows.set(row.id, row);
      const open = contacts.filter(({ openCount }) => openCount > 0);
      if (open.length === 0) this.#byWorker.delete(workerId);
      else this.#byWorker.set(workerId, open);
    }
    return [...rows.values()];
  }
}

/** One worker id has one principal and one release, so its access changes only with a grant, which the next write shows. */
function isSameDemand({ channels }: FetchDemand, other: FetchDemand): boolean {
  return (
    channels.length === other.channels.length &&
    channels.every((name, index) => name === other.channels[index])
  );
}

function rowOf({
  demand: { workerId, access, channels: requested },
  slots,
  isStreaming,
}: Contact): PollerContact {
  const channels = [...new Set(requested)].toSorted();
  return {
    id: sha256(JSON.stringify([workerId, channels, access])).toString('base64url'),
    lockOwner: workerId,
    tenant: theOnly(access.scope, 'tenant'),
    module: theOnly(access.scope, 'module'),
    channels,
    access,
    slots,
    isStreaming,
  };
}
