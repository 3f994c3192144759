/**
 * Requests as one caller may make and see them.
 *
 * R1 With `user-tasks:work`, a caller may use the starts that name one of its groups. With `instances:write`, it may use all.
 * R2 A caller makes and sees only its own requests. A portal names the person, and so does anybody while authentication is off.
 */
import { EngineError } from '../../../base/engine-error.ts';
import type { Context } from '../../../definitions/data/values/value.ts';
import type { StartedProcess } from '../../../engine/intake/process-starts.ts';
import {
  onlyRequestStart,
  requestStartsOf,
  type RequestStart,
} from '../../../engine/intake/requests/request-starts.ts';
import { isInScope, type Scope } from '../../../engine/ports/scope.ts';
import {
  listStartRequests,
  readStartRequest,
  requestOwnerOf,
} from '../../../engine/store/instances/start-requests.ts';
import { readInstance } from '../../../engine/store/queries/instances.ts';
import {
  encodeCursor,
  idOfCursor,
  LAST_ID,
  type Page,
  type PageRequest,
} from '../../../engine/store/queries/list.ts';
import { tenantsOf } from '../../../engine/store/queries/scope.ts';
import { requesterOf } from '../http/requester.ts';
import type { Call } from '../http/route.ts';
import { personOf, type Person } from '../identity/person.ts';
import type { Services } from '../services.ts';
import { catchUpWithPackages } from '../views/sensitive-data.ts';
import { checkedFields } from './request-form.ts';
import { readRequestView, type RequestView } from './request-view.ts';

/** A field that is null matches any start. */
export type StartFilter = Readonly<Record<'tenant' | 'module' | 'processId' | 'startEventId', string | null>>;

const LIST = 'list_start_requests';

/** Lists the starts that the caller may use (R1). */
export function startsFor(
  { deployments }: Services,
  { caller }: Call,
  filter: StartFilter,
): readonly RequestStart[] {
  const mayUse = ({ model, candidateGroups }: RequestStart): boolean =>
    isInScope(caller.scope('instances:write'), model.identity) ||
    candidateGroups.some((group) => caller.principal?.groups.includes(group));
  const matches = (field: keyof StartFilter, value: string): boolean => (filter[field] ?? value) === value;
  return deployments
    .live()
    .filter(
      ({ state, model }) => state === 'active' && isInScope(caller.scope('user-tasks:work'), model.identity),
    )
    .filter(
      ({ model: { identity } }) => matches('tenant', identity.tenant) && matches('module', identity.module),
    )
    .flatMap(({ model }) => requestStartsOf(model))
    .filter(({ process, node }) => matches('processId', process.id) && matches('startEventId', node.id))
    .filter(mayUse);
}

export class Requests {
  readonly #services: Services;
  readonly #call: Call;
  readonly #user: string;
  readonly #scope: Scope;

  /** @param user the person whom the caller names. @throws EngineError if that breaks R2 */
  constructor(services: Services, call: Call, user: string | null) {
    const { principal } = call.caller;
    const own = principal?.actsForUsers === true ? undefined : principal?.name;
    const name = user ?? own;
    if (name === undefined)
      throw new EngineError(
        'SUTRA.USER_TASK.USER_REQUIRED',
        'name the person whose request this is, with user',
      );
    if (own !== undefined && name !== own)
      throw new EngineError(
        'SUTRA.AUTH.FORBIDDEN',
        'only a principal with actsForUsers can name another user',
      );
    const isForOther = name !== principal?.name;
    if (principal !== null && isForOther) services.identity.audit.noteUser(call, name);
    this.#services = services;
    this.#call = call;
    this.#user = name;
    this.#scope = call.caller.scope(isForOther ? 'instances:write' : 'user-tasks:work');
  }

  async make(
    filter: StartFilter,
    submitted: Context,
    idempotencyKey: string | null,
  ): Promise<StartedProcess> {
    const [services, call] = [this.#services, this.#call];
    // Another replica may just have deployed the start.
    if (startsFor(services, call, filter).length === 0) await catchUpWithPackages(services);
    const start = onlyRequestStart(
      startsFor(services, call, filter).filter(({ model }) => isInScope(this.#scope, model.identity)),
    );
    const { tenant, module } = start.model.identity;
    // Without authentication, a channel's credentials are all that protects its start.
    if (call.caller.principal === null && start.source !== null)
      services.httpChannel.checkSender({ tenant, module, channel: start.source.channel }, call.headers);
    const fields = checkedFields(start, submitted);
    const [owner = ''] = this.#ownersIn(tenant);
    services.rate?.take(tenant);
    const form = { fields, startedBy: this.#personIn(tenant).name, owner, idempotencyKey };
    await services.identity.people.record(call.caller, tenant, form.startedBy);
    return services.requests.make(start, form, requesterOf(call));
  }

  /** A page is short if some of its requests are no longer in the caller's scope. */
  async list(tenant: string | null, { limit, cursor }: PageRequest): Promise<Page<RequestView['listed']>> {
    const owners = this.#tenants(tenant).flatMap((each) => this.#ownersIn(each));
    const ids = await listStartRequests(
      this.#services.database,
      [...new Set(owners)],
      idOfCursor(LIST, cursor) ?? LAST_ID,
      limit + 1,
    );
    const rows = [];
    // The instances are read one at a time, so that the variables of a whole page are not in the heap together.
    for (const id of ids.slice(0, limit)) {
      const view = await this.read(id);
      if (view !== null) rows.push(view.listed);
    }
    return { rows, nextCursor: ids.length > limit ? encodeCursor(LIST, ids.slice(limit - 1, limit)) : null };
  }

  /** Returns null unless the request is this person's. */
  async read(id: string): Promise<RequestView | null> {
    const { database } = this.#services;
    const request = await readStartRequest(database, id);
    const instance = request && (await readInstance(database, request.instanceId));
    if (request === null || instance === null || !isInScope(this.#scope, instance)) return null;
    if (!this.#ownersIn(instance.tenant).includes(request.owner)) return null;
    return readRequestView(this.#services, request, instance);
  }

  #tenants(named: string | null): readonly string[] {
    const granted = tenantsOf(this.#scope);
    if (named !== null) return granted?.includes(named) === false ? [] : [named];
    return (
      granted ?? [...new Set(this.#services.deployments.live().map(({ model }) => model.identity.tenant))]
    );
  }

  #personIn(tenant: string): Person {
    const { principal } = this.#call.caller;
    const person = principal && personOf(this.#services.identity, principal, tenant, this.#user);
    // Nobody vouches for a name while authentication is off, so no principal inherits its requests.
    return person ?? { name: this.#user, keys: [`unverified:${this.#user}`] };
  }

  #ownersIn(tenant: string): readonly string[] {
    return this.#personIn(tenant).keys.map((key) => requestOwnerOf(tenant, key));
  }
}
