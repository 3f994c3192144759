/**
 * Writes the audit log. The pipeline passes every route and every refusal through here.
 *
 * U1 The entry is committed before the handler runs. A change cannot happen without its entry, even in a crash.
 * U2 An entry cannot be erased, so it holds no payload: only the path, the names of the query's parameters, ids from the answer,
 *    what a route's `auditDetail` selects (such as the reason for a reveal), and the user for whom a portal has acted.
 * U3 A refusal is answered whether or not its entry can be written.
 */
import { EngineError } from '../../../base/engine-error.ts';
import { newId } from '../../../base/new-id.ts';
import { WakeLoop } from '../../../base/wake-loop.ts';
import { within } from '../../../base/within.ts';
import { theOnly, type Scope } from '../../../engine/ports/scope.ts';
import type { Service } from '../../../engine/ports/service.ts';
import { errorLabel, isOutage } from '../../../engine/scheduler/refusal.ts';
import { sealLinks } from '../../../engine/store/audit/chain.ts';
import { closeAuditEntry, openAuditEntry, type AuditOutcome } from '../../../engine/store/audit/entries.ts';
import type { Owner } from '../../../engine/store/audit/owners.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import { silentLog, type Log } from '../../../engine/telemetry/observe.ts';
import { problemOf } from '../errors/problem.ts';
import { holds, type Principal } from '../http/access.ts';
import type { Answer } from '../http/answer.ts';
import type { Parts } from '../http/concerns.ts';
import type { Exchange } from '../http/exchange.ts';
import { grantRows } from '../http/grants.ts';
import type { Call, Route } from '../http/route.ts';
import type { Denial } from '../http/run-route.ts';
import { answeredIds, isPlainParameter, ownersOf, placeOf } from './concerned.ts';
import { isRecorded } from './is-recorded.ts';
import { RefusalBudget } from './refusal-budget.ts';

const MAX_TARGET_CHARACTERS = 2_000;
/** The recorded path of a refused request is cut to this length, because anybody can send any path. */
const MAX_REFUSED_TARGET_CHARACTERS = 200;
/** The response to a refused request waits at most this long for its audit entry to be written. */
const REFUSAL_WAIT_MS = 1_000;
/** This long after a write, new entries are sealed into the hash chain, and unrecorded refusals get a summary entry. */
const SETTLE_MS = 2_000;

type Target = Pick<Exchange, 'path' | 'query'>;

export interface AuditLogOptions {
  readonly database: Database;
  readonly log: Log;
  /** The actor who is recorded for an admin route while authentication is off. It is null if those routes are open. */
  readonly keyHolder: Principal | null;
  readonly hasReads: boolean;
  /** Returns the tenants of the live deployments. */
  readonly liveTenants: () => readonly string[];
}

export class AuditLog implements Service {
  readonly #options: AuditLogOptions;
  readonly #users = new WeakMap<Call, { readonly user: string }>();
  readonly #budget = new RefusalBudget();
  /** Calls that have an entry, and need no second one if their handler refuses them. */
  readonly #recorded = new WeakSet<Call>();
  /** The log has warned of the daily work of these administrators. */
  readonly #warnedIds = new Set<string>();
  readonly #loop: WakeLoop;

  constructor(options: AuditLogOptions) {
    this.#options = options;
    this.#loop = new WakeLoop({
      pass: async () => {
        await this.#sumUpRefusals();
        return (await sealLinks(options.database)) ? 0 : null;
      },
      onFailure: (error, failures) => {
        if (failures === 1 && !isOutage(error))
          options.log.warn('audit.seal-failed', { cause: errorLabel(error) });
      },
      random: Math.random,
    });
  }

  start(): Promise<void> {
    return this.#loop.start();
  }

  async stop(): Promise<void> {
    await this.#loop.stop();
    await this.#sumUpRefusals().catch((error: unknown) => {
      this.#options.log.warn('audit.refusals-lost', { cause: errorLabel(error) });
    });
  }

  /** Adds the user for whom the caller acts to the request's entry. Only the handler can tell who that is. */
  noteUser(call: Call, user: string): void {
    this.#users.set(call, { user });
  }

  /** Records that the caller is about to see a secret that a user task names. Only the handler can tell that. */
  async recordTaskSecret(
    { caller, scope }: Call,
    task: Owner & { readonly id: string; readonly instanceId: string },
    secret: string,
  ): Promise<void> {
    const target = `/sutra/user-tasks/${task.id}`;
    const request = { id: newId(), actor: caller.principal, action: 'SECRET_SHOWN', target };
    const detail = { instanceId: task.instanceId, hiddenBy: secret };
    const outcome = { place: placeOf(scope, [task]), status: 200, code: null, detail };
    await openAuditEntry(this.#options.database, request, outcome);
    this.#loop.wakeIn(SETTLE_MS);
  }

  /** Runs the route's handler, and records the request if it belongs in the audit log. */
  handle(route: Route, call: Call, exchange: Target): Promise<Answer> {
    const isWanted = isRecorded(route, call, this.#options.hasReads);
    return isWanted ? this.#record(route, call, exchange) : route.handle(call);
  }

  /** Records the error if it is a 401 or a 403. Never rejects. */
  async denied(
    { action, path, params, concerns, address, principal, call }: Denial,
    error: unknown,
  ): Promise<void> {
    if (!(error instanceof EngineError) || (call !== undefined && this.#recorded.has(call))) return;
    const { status, code } = problemOf(error, silentLog).problem;
    if (status !== 401 && status !== 403) return;
    this.#loop.wakeIn(SETTLE_MS);
    if (!this.#budget.take(principal)) return;
    const { database } = this.#options;
    const write = async (): Promise<void> => {
      const place = placeOf(scopeOf(principal), await ownersOf(database, concerns, { params }));
      const target = path.slice(0, MAX_REFUSED_TARGET_CHARACTERS);
      const request = { id: newId(), actor: principal, action, target };
      await openAuditEntry(database, request, { place, status, code, detail: { address } });
    };
    const written = write().catch(() => this.#budget.leaveOut({ actor: principal, count: 1 }));
    await within(
      REFUSAL_WAIT_MS,
      written.then(() => this.#loop.wakeIn(SETTLE_MS)),
      null,
    );
  }

  async #sumUpRefusals(): Promise<void> {
    const counts = [...this.#budget.takeLeftOut()];
    try {
      for (let next = counts[0]; next !== undefined; counts.shift(), next = counts[0]) {
        const { actor, count } = next;
        await openAuditEntry(
          this.#options.database,
          { id: newId(), actor, action: 'REFUSED', target: '*' },
          { place: placeOf(scopeOf(actor), []), status: 403, code: null, detail: { leftOutCount: count } },
        );
      }
    } finally {
      for (const unwritten of counts) this.#budget.leaveOut(unwritten);
    }
  }

  async #record(route: Route, call: Call, { path, query }: Target): Promise<Answer> {
    const { database, keyHolder } = this.#options;
    this.#warnOfDailyWork(route, call);
    const id = newId();
    const actor = call.caller.principal ?? (holds(call.caller, 'admin') ? keyHolder : null);
    // A query that no schema checks, such as that of a channel's path, may hold a sender's secret.
    const parameters = new URLSearchParams(route.query === null ? '' : query);
    const target = targetOf(route, path, parameters).slice(0, MAX_TARGET_CHARACTERS);
    const detail = route.auditDetail?.(call) ?? {};
    // The owners are read before the handler runs, because it may delete the rows that the ids name.
    const owners = await this.#ownersOf(route, call, {
      params: call.params,
      query: Object.fromEntries(parameters),
      body: call.sentBody,
    });
    const place = placeOf(call.scope, owners);
    const request = { id, actor, action: `${route.method} ${route.path}`, target };
    await openAuditEntry(database, request, { place, status: null, code: null, detail });
    this.#recorded.add(call);
    let answer: Answer;
    try {
      answer = await route.handle(call);
    } catch (error) {
      const { status, code } = problemOf(error, silentLog).problem;
      // If the database is unavailable, the outcome is unknown, and a second wait for it would only delay the response.
      if (code !== 'SUTRA.PERSISTENCE_UNAVAILABLE')
        await this.#close(id, { place, status, code, detail: { ...this.#users.get(call) } });
      throw error;
    }
    const { status } = answer;
    const later = owners.length > 0 ? owners : await this.#ownersIn(answer, route, call);
    await this.#close(id, {
      place: placeOf(call.scope, later),
      status,
      code: null,
      detail: { ...answeredIds(route.concerns, jsonOf(answer)), ...this.#users.get(call) },
    });
    return answer;
  }

  /** A token may be that of a person, who is meant to be recorded. A key with the role `admin` costs as much as the admin key. */
  #warnOfDailyWork(route: Route, call: Call): void {
    const { principal, authority } = call.caller;
    const { audit } = grantRows[route.grant];
    if (typeof audit !== 'object' || principal === null || authority?.kind === 'token') return;
    if (this.#warnedIds.has(principal.id) || route.isAudited === true || route.isRepair?.(call) === true)
      return;
    if (!principal.grants.some(({ role }) => role === 'admin')) return;
    this.#warnedIds.add(principal.id);
    this.#options.log.warn('auth.admin-key-in-daily-use', {
      principal: principal.name,
      action: `${route.method} ${route.path}`,
      notice:
        'Each message, job and result that is sent with an admin key is written to the audit log, which costs the database ' +
        `about ten times as much. Give the program a key with only the role ${audit.except} (docs/security.md)`,
    });
  }

  #ownersOf({ concerns }: Route, { scope }: Call, parts: Parts): Promise<readonly Owner[]> {
    const isKnown = theOnly(scope, 'tenant') !== null && theOnly(scope, 'module') !== null;
    return ownersOf(this.#options.database, concerns, isKnown ? {} : parts);
  }

  /** Finds the affected tenants and modules in the response, for a request that named none. It never rejects. */
  async #ownersIn(answer: Answer, route: Route, call: Call): Promise<readonly Owner[]> {
    const parts = { answer: jsonOf(answer), answerHeaders: answer.headers };
    const owners = await this.#ownersOf(route, call, parts).catch(() => []);
    if (owners.length > 0 || route.grant === 'admin') return owners;
    // If there is only one live tenant, a request that names no tenant concerns that one.
    const [tenant, ...others] = new Set(this.#options.liveTenants());
    return tenant === undefined || others.length > 0 ? [] : [{ tenant, module: null }];
  }

  /** Stores the outcome in the audit entry. A failure is only logged, because the change has already happened. */
  async #close(id: string, outcome: AuditOutcome): Promise<void> {
    const { database, log } = this.#options;
    await closeAuditEntry(database, id, outcome).catch((error: unknown) => {
      log.warn('audit.outcome-lost', { entryId: id, status: outcome.status, cause: errorLabel(error) });
    });
    this.#loop.wakeIn(SETTLE_MS);
  }
}

/** Returns the tenants and modules in which the principal has any role. */
function scopeOf(principal: Principal | null): Scope {
  return principal?.grants ?? null;
}

function targetOf({ concerns }: Route, path: string, parameters: URLSearchParams): string {
  const shown = [...parameters].map(([name, value]) =>
    isPlainParameter(concerns, name, value)
      ? `${encodeURIComponent(name)}=${encodeURIComponent(value)}`
      : encodeURIComponent(name),
  );
  return shown.length === 0 ? path : `${path}?${shown.join('&')}`;
}

function jsonOf({ body }: Answer): unknown {
  return body.kind === 'json' ? body.value : null;
}
