/** A principal behind one credential. All requests with that credential share it, so its scopes are worked out once. */
import { setMaxListeners } from 'node:events';
import { EngineError } from '../../../base/engine-error.ts';
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { RoleGrant } from '../../../config/roles.ts';
import type { Scope } from '../../../engine/ports/scope.ts';
import type { Authority, Principal, Session } from '../http/access.ts';
import { grantRows, holds, type Grant } from '../http/grants.ts';

export class PrincipalSession implements Session {
  readonly principal: Principal;
  readonly authority: Authority | null;
  readonly #scopes = new Map<Grant, Scope>();
  /** Each open connection shares one AbortSignal, because making one for each request is too costly. */
  readonly #signals = new Map<AbortSignal, { readonly signal: AbortSignal; readonly abort: () => void }>();
  #hasEnded = false;

  constructor(principal: Principal, authority: Authority | null = null) {
    this.principal = principal;
    this.authority = authority;
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  authorize(grant: Grant): void {
    if (this.scope(grant)?.length === 0) throw forbidden(this.principal, grant);
  }

  scope(grant: Grant): Scope {
    let scope = this.#scopes.get(grant);
    if (scope === undefined) {
      scope = scopeOf(this.principal.grants, grant);
      this.#scopes.set(grant, scope);
    }
    return scope;
  }

  signalWith(disconnected: AbortSignal): AbortSignal {
    if (this.#hasEnded || disconnected.aborted) return AbortSignal.abort();
    return getOrAdd(this.#signals, disconnected, () => {
      const controller = new AbortController();
      setMaxListeners(0, controller.signal);
      const abort = (): void => {
        this.#signals.delete(disconnected);
        disconnected.removeEventListener('abort', abort);
        controller.abort();
      };
      disconnected.addEventListener('abort', abort);
      return { signal: controller.signal, abort };
    }).signal;
  }

  /** Wakes every request that waits with this credential. */
  end(): void {
    this.#hasEnded = true;
    for (const { abort } of this.#signals.values()) abort();
  }
}

function scopeOf(grants: readonly RoleGrant[], grant: Grant): Scope {
  const { roles, isGlobal } = grantRows[grant];
  if (roles === 'all') return null;
  const entries = grants
    .filter(({ role }) => holds(role, grant))
    .map(({ tenant, module, channels }) => ({ tenant, module, channels }));
  if (entries.some(({ tenant, module, channels }) => (tenant ?? module ?? channels) === null)) return null;
  return isGlobal === true ? [] : entries;
}

function forbidden({ name }: Principal, grant: Grant): EngineError {
  const { roles, isGlobal } = grantRows[grant];
  const needed = [...(roles === 'all' ? [] : roles), 'admin'];
  const where = isGlobal === true ? ' for all tenants' : '';
  return new EngineError(
    'SUTRA.AUTH.FORBIDDEN',
    `${name} needs the role ${needed.join(' or ')}${where} for this`,
    {
      attributes: { principal: name, roles: needed },
    },
  );
}
