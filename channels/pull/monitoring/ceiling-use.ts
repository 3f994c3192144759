/**
 * Counts what callers of this replica ask for and use below the ceilings, who is refused, and which stored work has got a
 * ceiling in place of its own value. It adds the counts to the database every few seconds.
 *
 * - A call costs a few look-ups in memory and no statement. Without calls there is no timer.
 * - Memory is bounded by the tenants and principals, not by what callers send.
 * - Only monitoring depends on the counts. Those of a failed write, or of a killed replica's last seconds, are lost.
 */
import { asError } from '../../../base/as-error.ts';
import { databaseNowMs } from '../../../base/database-time.ts';
import { EngineError } from '../../../base/engine-error.ts';
import { getOrAdd } from '../../../base/get-or-add.ts';
import { parseRequestDuration } from '../../../base/iso8601.ts';
import { describeExcess, type Excess, type ExcessOwner } from '../../../base/operate/ceiling-excess.ts';
import { Poll } from '../../../base/wake-loop.ts';
import { isCeilingKey, type CeilingKey } from '../../../config/ceilings.ts';
import { theOnly, type Scope } from '../../../engine/ports/scope.ts';
import type { TaskFacts } from '../../../engine/ports/task-completion.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import { lockOwnerOf } from '../../../engine/store/tasks/lock-owner.ts';
import * as store from '../../../engine/store/workers/ceiling-use.ts';
import type { Log } from '../../../engine/telemetry/observe.ts';
import type { FetchDemand } from '../dispatch/open-fetch.ts';
import { nameViolation } from '../task-limits.ts';

/** Counts are written this often, so other replicas show them up to this much later. */
const WRITE_INTERVAL_MS = 10_000;
const FORGET_INTERVAL_MS = 300_000;
/** The limit is for one tenant between two writes. Further refusals are counted for their principal, without the worker. */
const MAX_REFUSED_WORKERS = 50;
/** Each source of an excess is logged once, until this many have been. */
const MAX_LOGGED_SOURCES = 1_000;

const LOCK = 'sutra.external-task.max-lock-duration';
const WAIT = 'sutra.external-task.max-async-response-timeout';
const RETRY = 'sutra.external-task.max-retry-timeout';

/** All calls are counted for these ceilings. For the other ceilings, only refusals are counted. */
export const MEASURED_CEILINGS: readonly CeilingKey[] = [LOCK, WAIT, RETRY];

export interface Refused {
  readonly scope: Scope;
  readonly principalId: string | null;
  /** The id is taken from the request unchecked, so it may be anything. */
  readonly workerId: unknown;
}

interface Place {
  readonly tenant: string;
  readonly module: string;
  /** The counts of calls, keyed by ceiling, kind and histogram step. */
  readonly steps: Map<number, store.CeilingCount>;
  /** The counts of refusals, keyed by ceiling and caller. */
  readonly refusals: Map<string, store.CeilingCount>;
  /** The counts of excesses, keyed by ceiling and source. */
  readonly excesses: Map<string, store.CeilingCount>;
}

export class CeilingUse {
  readonly #database: Database;
  readonly #log: Log;
  readonly #loggedSources = new Set<string>();
  readonly #places = new Map<string, Place>();
  readonly #poll = new Poll(
    WRITE_INTERVAL_MS,
    () => this.#write(),
    () => this.#places.size > 0,
  );
  #writing: Promise<void> = Promise.resolve();
  #forgottenAt = -Infinity;

  constructor(database: Database, log: Log) {
    this.#database = database;
    this.#log = log;
  }

  fetched(scope: Scope, demand: Omit<FetchDemand, 'access'>, waitedMs: number): void {
    this.lockAsked(scope, demand.lockDurationMs);
    for (const terms of demand.terms?.values() ?? []) this.lockAsked(scope, terms.lockDurationMs);
    this.#count(scope, WAIT, 'asked', demand.waitMs);
    // The wait of a standing fetch's part is not counted, because no worker requested it.
    if (demand.part === undefined) this.#count(scope, WAIT, 'used', Math.min(waitedMs, demand.waitMs));
  }

  /** Counts a requested lock duration. `ms` is null if the worker has left the duration to the channel. */
  lockAsked(scope: Scope, ms: number | null): void {
    if (ms !== null) this.#count(scope, LOCK, 'asked', ms);
  }

  /** Counts the time that an attempt used. `retryTimeoutMs` is the retry delay that a failure has asked for. */
  ended(scope: Scope, { lockedAt, standing }: TaskFacts, retryTimeoutMs: number | null = null): void {
    // A repeated report has no lock time, and is not counted.
    if (lockedAt === undefined || lockedAt === null) return;
    this.#count(scope, LOCK, 'used', Math.max(0, databaseNowMs() - lockedAt.getTime()));
    if (retryTimeoutMs !== null) this.#count(scope, RETRY, 'asked', retryTimeoutMs);
    if (standing?.isTerminal === false) this.#count(scope, RETRY, 'used', standing.delayMs);
  }

  /** Counts the error if it names a ceiling. */
  refused({ scope, principalId, workerId }: Refused, error: unknown): void {
    if (!(error instanceof EngineError)) return;
    const { ceiling: name, value } = error.attributes;
    if (!isCeilingKey(name)) return;
    const { tenant, module, refusals } = this.#placeOf(scope);
    const named = typeof workerId === 'string' && nameViolation(workerId) === null ? workerId.trim() : '';
    const hasRoom =
      refusals.size < MAX_REFUSED_WORKERS || refusals.has(name + lockOwnerOf(named, principalId));
    const caller = lockOwnerOf(hasRoom ? named : '', principalId);
    const first = { name, kind: 'refused', tenant, module, caller, step: 0, count: 0, most: null } as const;
    add(
      getOrAdd(refusals, name + caller, () => first),
      amountOf(value),
    );
  }

  /** Logs and counts that the ceiling has replaced a stored task's delay. */
  lowered(excess: Excess & ExcessOwner): void {
    const { tenant, module, setting: name, source, amount } = excess;
    const { excesses } = this.#placeAt(tenant, module);
    const caller = excesses.size < MAX_REFUSED_WORKERS || excesses.has(name + source) ? source : 'others';
    const first = {
      name,
      kind: 'asked',
      tenant,
      module,
      caller,
      step: stepOf(amount),
      count: 0,
      most: null,
    } as const;
    add(
      getOrAdd(excesses, name + caller, () => first),
      amount,
    );
    const key = `${tenant}/${module} ${source} ${excess.ceiling}`;
    if (this.#loggedSources.has(key)) return;
    if (this.#loggedSources.size >= MAX_LOGGED_SOURCES) this.#loggedSources.clear();
    this.#loggedSources.add(key);
    this.#log.warn('ceiling.exceeded', {
      tenant,
      module,
      setting: name,
      message: `${describeExcess(excess)}; the ceiling applies instead`,
    });
  }

  /** Reads the counts of the last `hours`, after it has written this replica's pending counts. */
  async read(scope: Scope, hours: number): Promise<store.CeilingReading> {
    await this.#write();
    return store.readCeilingUse(this.#database, scope, hours);
  }

  async stop(): Promise<void> {
    await this.#poll.stop();
    await this.#write();
  }

  #count(scope: Scope, name: CeilingKey, kind: 'asked' | 'used', ms: number): void {
    const { tenant, module, steps } = this.#placeOf(scope);
    const amount = Math.round(ms);
    const step = stepOf(amount);
    const key = step * 8 + MEASURED_CEILINGS.indexOf(name) * 2 + Number(kind === 'used');
    add(
      getOrAdd(steps, key, () => ({ name, kind, tenant, module, caller: '', step, count: 0, most: null })),
      amount,
    );
  }

  #placeOf(scope: Scope): Place {
    return this.#placeAt(theOnly(scope, 'tenant') ?? '', theOnly(scope, 'module') ?? '');
  }

  #placeAt(tenant: string, module: string): Place {
    const place = getOrAdd(this.#places, `${tenant}/${module}`, () => ({
      tenant,
      module,
      steps: new Map(),
      refusals: new Map(),
      excesses: new Map(),
    }));
    this.#poll.resume();
    return place;
  }

  #write(): Promise<void> {
    this.#writing = this.#writing
      .then(async () => {
        const counts = [...this.#places.values()].flatMap(({ steps, refusals, excesses }) => [
          ...steps.values(),
          ...refusals.values(),
          ...excesses.values(),
        ]);
        this.#places.clear();
        if (counts.length === 0) return;
        await store.addCeilingUse(this.#database, counts);
        if (performance.now() - this.#forgottenAt < FORGET_INTERVAL_MS) return;
        this.#forgottenAt = performance.now();
        await store.forgetCeilingUse(this.#database);
      })
      .catch((error: unknown) => this.#log.warn('ceiling-use.unwritten', { error: asError(error).message }));
    return this.#writing;
  }
}

function stepOf(amount: number): number {
  return Math.ceil(4 * Math.log2(amount + 1));
}

function add(row: store.CeilingCount, amount: number | null): void {
  row.count += 1;
  if (amount !== null) row.most = Math.max(row.most ?? 0, amount);
}

/** Converts a refused value, which is a number or an ISO 8601 duration, into a count or milliseconds. */
function amountOf(value: unknown): number | null {
  if (typeof value === 'number') return Math.min(value, Number.MAX_SAFE_INTEGER);
  const parsed = typeof value === 'string' ? parseRequestDuration(value) : null;
  return parsed?.ok === true ? parsed.ms : null;
}
