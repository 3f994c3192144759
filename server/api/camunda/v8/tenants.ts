/** Maps tenants. Camunda 8's `<default>` is our tenant `default`, in both directions. Other names are unchanged. */
import { invalidRequest } from './request-body.ts';

const DEFAULT_THERE = '<default>';
const DEFAULT_HERE = 'default';

export function tenantIdOf(tenant: string): string {
  return tenant === DEFAULT_HERE ? DEFAULT_THERE : tenant;
}

/** @throws SUTRA.COMPAT.REQUEST_INVALID */
export function tenantOf(field: string, tenantId: string): string {
  if (tenantId === DEFAULT_THERE) return DEFAULT_HERE;
  if (tenantId === DEFAULT_HERE) {
    throw invalidRequest(field, `${field} default is written ${DEFAULT_THERE}`);
  }
  return tenantId;
}

/** As in Camunda, a request without a tenant is for `<default>`. */
export function tenantOfRequest(tenantId: string | null): string {
  return tenantId === null ? DEFAULT_HERE : tenantOf('tenantId', tenantId);
}
