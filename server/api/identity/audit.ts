/**
 * Writes the audit log. The pipeline passes every route through here, and the route's grant decides whether it is
 * recorded, so a new route needs no code for it.
 *
 * U1 The entry is committed before the handler runs. A change cannot happen without its entry, even in a crash.
 * U2 An entry holds no payload: only the path, ids from the answer, and what a route's `audit` function selects.
 * U3 No further grant takes a caller's request out of the log.
 */
import { newId } from '../../../base/new-id.ts';
import { theOnly } from '../../../engine/ports/scope.ts';
import { errorLabel } from '../../../engine/scheduler/refusal.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import { closeAuditEntry, openAuditEntry, type AuditOutcome } from '../../../engine/store/identity/audit.ts';
import { silentLog, type Log } from '../../../engine/telemetry/observe.ts';
import { problemOf } from '../errors/problem.ts';
import type { Caller, Principal } from '../http/access.ts';
import type { Answer } from '../http/answer.ts';
import type { Exchange } from '../http/exchange.ts';
import { grantRows, needsAdminKey } from '../http/grants.ts';
import type { Call, Route } from '../http/route.ts';
import { ADMIN_KEY_PRINCIPAL } from './authenticator.ts';

const MAX_TARGET_CHARACTERS = 2_000;
/** The fields of an answer that say what was changed or created. */
const ID_FIELDS = [
  'id',
  'runId',
  'instanceId',
  'deploymentId',
  'messageId',
  'deploymentKey',
  'processInstanceKey',
];

type Target = Pick<Exchange, 'path' | 'query'>;

export class AuditLog {
  readonly #database: Database;
  readonly #log: Log;
  /** Who passes an admin route while authentication is off. Null: the routes are open. */
  readonly #keyHolder: Principal | null;

  constructor(database: Database, log: Log, hasAdminKey: boolean) {
    this.#database = database;
    this.#log = log;
    this.#keyHolder = hasAdminKey ? ADMIN_KEY_PRINCIPAL : null;
  }

  /** Runs the route's handler. */
  handle(route: Route, call: Call, exchange: Target): Promise<Answer> {
    return isRecorded(route, call) ? this.#record(route, call, exchange) : route.handle(call);
  }

  async #record(route: Route, call: Call, { path, query }: Target): Promise<Answer> {
    const id = newId();
    // A query that no schema checks, such as that of a channel's path, may hold a sender's secret.
    const target = route.query === null || query === '' ? path : `${path}?${query}`;
    await openAuditEntry(this.#database, {
      id,
      actor: call.caller.principal ?? (hasAdminKey(call.caller) ? this.#keyHolder : null),
      tenant: theOnly(call.scope, 'tenant'),
      module: theOnly(call.scope, 'module'),
      action: `${route.method} ${route.path}`,
      target: target.slice(0, MAX_TARGET_CHARACTERS),
      detail: route.auditDetail?.(call) ?? {},
    });
    let answer: Answer;
    try {
      answer = await route.handle(call);
    } catch (error) {
      const { status, code } = problemOf(error, silentLog).problem;
      // The outcome is unknown then, and a second wait for the database would only delay the answer.
      if (code !== 'SUTRA.PERSISTENCE_UNAVAILABLE') await this.#close(id, { status, code, detail: {} });
      throw error;
    }
    await this.#close(id, { status: answer.status, code: null, detail: idsOf(answer) });
    return answer;
  }

  /** The change has happened by now, so the caller gets its answer even if this fails. */
  async #close(id: string, outcome: AuditOutcome): Promise<void> {
    await closeAuditEntry(this.#database, id, outcome).catch((error: unknown) => {
      this.#log.warn('audit.outcome-lost', { entryId: id, status: outcome.status, cause: errorLabel(error) });
    });
  }
}

export function isRecorded(route: Route, call: Call): boolean {
  const { method, grant, isAudited } = route;
  const { principal } = call.caller;
  const { audit, roles } = grantRows[grant];
  if (route.isRepair?.(call) === true) return principal !== null || hasAdminKey(call.caller);
  if (isAudited !== undefined) return isAudited;
  if (audit === undefined || method === 'GET') return false;
  // Without authentication, only the admin key tells a person from a program.
  if (principal === null) return needsAdminKey(grant);
  if (audit === 'always' || roles === 'all') return true;
  return principal.grants.some(
    ({ role }) => role !== audit.except && (role === 'admin' || roles.includes(role)),
  );
}

function hasAdminKey(caller: Caller): boolean {
  try {
    caller.authorize('admin');
    return true;
  } catch {
    return false;
  }
}

function idsOf({ body }: Answer): Record<string, unknown> {
  const fields = body.kind === 'json' ? Object.entries(Object(body.value) as object) : [];
  return Object.fromEntries(
    fields.filter(([name, value]) => ID_FIELDS.includes(name) && typeof value === 'string'),
  );
}
