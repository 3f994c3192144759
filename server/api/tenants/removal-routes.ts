/** The routes that remove a tenant from the database, and admit its name again. */
import { EngineError } from '../../../base/engine-error.ts';
import { LABEL, LABEL_RULE } from '../../../definitions/package/identity.ts';
import type { Scope } from '../../../engine/ports/scope.ts';
import { afterCommit } from '../../../engine/store/driver/connection-errors.ts';
import { WHAT_STAYS } from '../../../engine/store/removal/plan.ts';
import { countTenant, hasTenant, listGrantees } from '../../../engine/store/removal/preview.ts';
import { admitTenant, readRemovedTenant, stopTenant } from '../../../engine/store/removal/removed-tenants.ts';
import { clearQueues } from '../../../engine/store/removal/steps.ts';
import { jsonAnswer } from '../http/answer.ts';
import * as about from '../rest/concerns.ts';
import { ownerOf } from '../rest/operations/request.ts';
import { pathParameter } from '../rest/path-parameters.ts';
import { dryRun, object, orNull, text } from '../rest/request-fields.ts';
import {
  defineRoute,
  fieldRefusal,
  jsonBody,
  jsonDoc,
  OPTIONAL,
  type RestRoute,
} from '../rest/rest-route.ts';
import { inboundPathsOf } from './inbound-paths.ts';

export const ofTenant = {
  method: 'POST',
  concerns: about.tenant,
  grant: 'admin',
  checksScope: true,
  tag: 'admin',
  params: { tenant: pathParameter((given) => LABEL.test(given), `a tenant: ${LABEL_RULE}`) },
} as const;

const removalRequest = object({
  confirm: orNull(text(63)).describe("The tenant's name once more. Only a dry run needs none."),
  dryRun: dryRun.describe('Nothing is removed; the answer counts what would be.'),
});

export const removalRoutes: readonly RestRoute[] = [
  defineRoute({
    ...ofTenant,
    path: '/admin/tenants/{tenant}/remove',
    concerns: about.tenantRemoval,
    operationId: 'removeTenant',
    summary:
      "Stops a tenant's work permanently, and deletes all that it has in this database. It cannot be cancelled.",
    body: jsonBody('RemoveTenantRequest', removalRequest, OPTIONAL),
    answers: {
      200: jsonDoc('A dry run: what would be removed.', 'TenantRemoval'),
      202: jsonDoc('Its work is stopped, and the operation deletes the rest.', 'TenantRemoval'),
    },
    codes: ['SUTRA.TENANT.NOT_FOUND', 'SUTRA.TENANT.BUSY'],
    auditDetail: ({ body }) => (body.dryRun ? { isDryRun: true } : { event: 'TENANT_REMOVED' }),
    handle: async ({ caller, scope, params: { tenant }, body }, services) => {
      const { database } = services;
      requireAllTenants(scope);
      if (body.confirm !== tenant && !(body.dryRun && body.confirm === null))
        throw fieldRefusal({ field: 'confirm', reason: `must repeat the tenant's name, "${tenant}"` });
      const server = database.address ?? 'the embedded database';
      if (!(await hasTenant(database, tenant)).isKnown)
        throw new EngineError('SUTRA.TENANT.NOT_FOUND', `${server} has no tenant "${tenant}"`, {
          attributes: { tenant },
        });
      const answer = { tenant, isDryRun: body.dryRun, server, stays: WHAT_STAYS };
      if (body.dryRun) {
        const operationId = (await readRemovedTenant(database, tenant))?.operationId ?? null;
        return jsonAnswer(200, { ...answer, operationId, counts: await countTenant(database, tenant) });
      }
      const models = services.deployments.live().map(({ model }) => model);
      const operationId = await stopTenant(database, tenant, inboundPathsOf(models, tenant), ownerOf(caller));
      await services.deployments.published();
      await afterCommit(clearQueues(database, operationId)).finally(() => services.operations.wake());
      return jsonAnswer(202, { ...answer, operationId });
    },
  }),
  defineRoute({
    ...ofTenant,
    path: '/admin/tenants/{tenant}/admit',
    concerns: about.tenantRemoval,
    operationId: 'admitTenant',
    summary: 'Lets the name of a removed tenant be used again, once its rows are deleted.',
    answers: { 200: jsonDoc('Admitted.', 'TenantAdmission') },
    codes: ['SUTRA.TENANT.NOT_REMOVED', 'SUTRA.TENANT.NOT_EMPTY'],
    auditDetail: () => ({ event: 'TENANT_ADMITTED' }),
    handle: async ({ scope, params: { tenant } }, { database, deployments }) => {
      requireAllTenants(scope);
      const grantees = await listGrantees(database, tenant);
      await admitTenant(database, tenant);
      await deployments.published();
      const warnings = grantees.map(
        ({ kind, name }) => `the grants of the ${kind} ${name} hold again for "${tenant}"`,
      );
      return jsonAnswer(200, { tenant, warnings });
    },
  }),
];

export function requireAllTenants(scope: Scope, action = 'removing or admitting a tenant'): void {
  if (scope !== null)
    throw new EngineError('SUTRA.AUTH.FORBIDDEN', `${action} needs the role admin for all tenants`);
}
