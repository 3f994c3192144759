/** Decides which requests the audit log records. It goes by the route's row and the caller's roles. */
import { holds } from '../http/access.ts';
import { grantRows, needsAdminKey } from '../http/grants.ts';
import type { Call, Route } from '../http/route.ts';

/** Whether a request is audited. An extra role never exempts a caller. @param hasReads the setting `sutra.audit.reads` */
export function isRecorded(route: Route, call: Call, hasReads = false): boolean {
  const { method, grant, isAudited } = route;
  const { principal } = call.caller;
  const { audit, roles, showsPayloads } = grantRows[grant];
  if (route.isRepair?.(call) === true) return principal !== null || holds(call.caller, 'admin');
  if (isAudited === true) return true;
  if (audit === undefined || method === 'GET' || isAudited === false) {
    if (!hasReads || showsPayloads !== true || route.showsNoPayloads === true) return false;
    // A worker's fetch is routine work, but an administrator's fetch is audited as a read of payloads.
    if (audit === undefined || audit === 'always') return true;
  }
  // Without authentication, only the admin key tells a person from a program.
  if (principal === null) return needsAdminKey(grant);
  if (audit === 'always' || roles === 'all') return true;
  return principal.grants.some(
    ({ role }) => role !== audit.except && (role === 'admin' || roles.includes(role)),
  );
}
