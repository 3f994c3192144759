/** The text form of a limit for each tenant: `1000` for all, `acme=5000` for one, `acme=none` to exempt it. */

/** Plain data, because settings are sent to other processes. */
export interface TenantLimit {
  /** This applies to a tenant without an entry. Null means that there is no limit. */
  readonly fallback: number | null;
  readonly byTenant: Readonly<Record<string, number | null>>;
}

export const TENANT_LIMIT_FORM = 'a number from 1 to 999999999, `tenant=number` or `tenant=none`';

const ENTRY = /^(?:[A-Za-z0-9._-]{1,63}=(?:[1-9]\d{0,8}|none)|[1-9]\d{0,8})$/;

export function isTenantLimitEntry(text: string): boolean {
  return ENTRY.test(text);
}

/** Splits an entry into its tenant and its limit. The tenant is empty if the entry applies to all tenants. */
function partsOf(entry: string): readonly [tenant: string, limit: number | null] {
  const at = entry.indexOf('=');
  const amount = entry.slice(at + 1);
  return [entry.slice(0, Math.max(at, 0)), amount === 'none' ? null : Number(amount)];
}

/** Returns null if no tenant has a limit. */
export function parseTenantLimit(entries: readonly string[] | null): TenantLimit | null {
  if (entries === null || entries.length === 0) return null;
  const { '': fallback = null, ...byTenant } = Object.fromEntries(entries.map(partsOf));
  return { fallback, byTenant };
}

/** Says how the entries contradict each other, or returns null. */
export function repeatedTenant(entries: readonly string[] | null): string | null {
  const tenants = entries?.map((entry) => partsOf(entry)[0]) ?? [];
  const twice = tenants.find((tenant, at) => tenants.indexOf(tenant) < at);
  return twice === undefined
    ? null
    : `has two limits for ${twice === '' ? 'all tenants' : `tenant ${twice}`}`;
}

/** Returns null if the tenant has no limit. */
export function limitOf({ fallback, byTenant }: TenantLimit, tenant: string): number | null {
  return Object.hasOwn(byTenant, tenant) ? (byTenant[tenant] ?? null) : fallback;
}
