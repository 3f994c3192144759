/** Refuses requests for a tenant or channel outside the caller's grants. A refusal does not reveal whether either exists. */
import { EngineError } from '../../base/engine-error.ts';
import { quoteText } from '../../base/quote-text.ts';
import { covers, hasChannel, isInScope, type Place, type Scope } from '../ports/scope.ts';

/** @throws EngineError SUTRA.AUTH.FORBIDDEN */
export function requireChannel(scope: Scope, channel: string): void {
  if (!hasChannel(scope, channel)) throw forbidden(`the channel ${quoteText(channel)}`, { channel });
}

/** @throws EngineError SUTRA.AUTH.FORBIDDEN */
export function requirePlace(scope: Scope, place: Place): void {
  if (isInScope(scope, place)) return;
  const { tenant, module, channel = null } = place;
  const ofChannel = channel === null ? '' : `the channel ${quoteText(channel)} of `;
  throw forbidden(`${ofChannel}the module ${tenant}/${module}`, { tenant, module });
}

/**
 * Guards the things that all modules of a tenant share: signals, data stores, and Camunda's uploads and publications.
 * @param channel a grant for this channel in every module is enough
 * @throws EngineError SUTRA.TENANT.NOT_FOUND without any grant in the tenant, else SUTRA.AUTH.FORBIDDEN
 */
export function requireWholeTenant(scope: Scope, tenant: string, channel?: string): void {
  if (covers(scope, { tenant, module: null, channels: channel === undefined ? null : [channel] })) return;
  requireTenant(scope, tenant);
  if (channel !== undefined) requireChannel(scope, channel);
  throw forbidden(`every module of the tenant ${quoteText(tenant)}, which this request concerns`, { tenant });
}

/** @throws EngineError SUTRA.TENANT.NOT_FOUND without any grant in the tenant */
export function requireTenant(scope: Scope, tenant: string): void {
  if (scope === null || scope.some((entry) => (entry.tenant ?? tenant) === tenant)) return;
  throw new EngineError('SUTRA.TENANT.NOT_FOUND', `the caller has no tenant ${quoteText(tenant)}`, {
    attributes: { tenant },
  });
}

function forbidden(what: string, attributes: Readonly<Record<string, string>>): EngineError {
  return new EngineError('SUTRA.AUTH.FORBIDDEN', `the caller's grants do not cover ${what}`, { attributes });
}
