/** A scope says in which tenants, modules and channels a caller holds a grant. */

/** Null in a field means any. */
export interface ScopeEntry {
  readonly tenant: string | null;
  readonly module: string | null;
  readonly channels: readonly string[] | null;
}

/** A null scope covers everything, because authentication is off or the grant has no limits. An empty list covers nothing. */
export type Scope = readonly ScopeEntry[] | null;

/** The tenant and module that own something. A task or message also has a channel, but an instance or deployment has none. */
export interface Place {
  readonly tenant: string;
  readonly module: string;
  readonly channel?: string | null;
}

/** An entry that lists channels covers only things on those channels, and so no instance or deployment. */
export function isInScope(scope: Scope, { tenant, module, channel = null }: Place): boolean {
  return (
    scope === null ||
    scope.some(
      (entry) =>
        (entry.tenant === null || entry.tenant === tenant) &&
        (entry.module === null || entry.module === module) &&
        (entry.channels === null || (channel !== null && entry.channels.includes(channel))),
    )
  );
}

/** Whether the scope covers a channel of this name in some tenant and module. */
export function hasChannel(scope: Scope, channel: string): boolean {
  return scope === null || scope.some(({ channels }) => channels === null || channels.includes(channel));
}

/** Whether one entry of the scope covers everything that `inner` covers. */
export function covers(scope: Scope, inner: ScopeEntry): boolean {
  return (
    scope === null ||
    scope.some(
      ({ tenant, module, channels }) =>
        (tenant === null || tenant === inner.tenant) &&
        (module === null || module === inner.module) &&
        (channels === null || (inner.channels?.every((name) => channels.includes(name)) ?? false)),
    )
  );
}

/** Widens a scope to all modules and channels of its tenants. */
export function wholeTenants(scope: Scope): Scope {
  return scope?.map(({ tenant }) => ({ tenant, module: null, channels: null })) ?? null;
}

/** Returns the one tenant or module to which a scope is limited, or null if it covers several. */
export function theOnly(scope: Scope, field: 'tenant' | 'module'): string | null {
  const value = scope?.[0]?.[field] ?? null;
  return scope?.every((entry) => entry[field] === value) === true ? value : null;
}
