/** The route that withholds the texts in which an earlier release may have left a short secret. */
import { EngineError } from '../../../base/engine-error.ts';
import { hasTenant } from '../../../engine/store/removal/preview.ts';
import { forgetOldTexts, listOldTexts } from '../../../engine/store/tasks/old-texts.ts';
import { jsonAnswer } from '../http/answer.ts';
import { paging } from '../rest/query-parameters.ts';
import { dryRun, flag, object } from '../rest/request-fields.ts';
import { defineRoute, jsonBody, jsonDoc, OPTIONAL, type RestRoute } from '../rest/rest-route.ts';
import { ofTenant, requireAllTenants } from './removal-routes.ts';
import { withholdOldTexts, type Counts } from './withhold-old-texts.ts';

const request = object({
  dryRun: dryRun.describe('Nothing is withheld; the answer counts what would be.'),
  deletedInstances: flag.describe(
    'Also reach the histories of deleted instances. Those may be of any tenant and package.',
  ),
});

export const oldTextsRoute: RestRoute = defineRoute({
  ...ofTenant,
  path: '/admin/tenants/{tenant}/withhold-old-texts',
  operationId: 'withholdOldTexts',
  summary:
    'Permanently withholds the errors and published values of ended work in which an upgrade may have left a short secret. Repeat it with each `nextCursor`.',
  query: { cursor: paging().cursor },
  body: jsonBody('WithholdOldTextsRequest', request, OPTIONAL),
  answers: { 200: jsonDoc('A part is done.', 'WithheldTexts') },
  codes: ['SUTRA.TENANT.NOT_FOUND'],
  auditDetail: ({ body: { dryRun: isDryRun, deletedInstances } }) =>
    isDryRun ? { isDryRun } : { event: 'OLD_TEXTS_WITHHELD', deletedInstances },
  handle: async ({ scope, params: { tenant }, query, body }, services) => {
    const { database } = services;
    // The answer counts the histories of deleted instances, which may be those of other tenants.
    requireAllTenants(scope, 'withholding old texts');
    if (!(await hasTenant(database, tenant)).isKnown)
      throw new EngineError('SUTRA.TENANT.NOT_FOUND', `there is no tenant "${tenant}"`, {
        attributes: { tenant },
      });
    const answer = { tenant, isDryRun: body.dryRun };
    const old = (await listOldTexts(database)).find((each) => each.tenant === tenant);
    if (old === undefined) return jsonAnswer(200, { ...answer, rowCount: 0, warnings: [], nextCursor: null });
    const { counts, nextCursor } = await withholdOldTexts(services, old, { ...body, ...query });
    const warnings = nextCursor === null ? warningsOf(counts) : [];
    if (nextCursor === null && warnings.length === 0 && !body.dryRun)
      await forgetOldTexts(database, tenant, old.writtenBefore);
    return jsonAnswer(200, { ...answer, rowCount: counts.withheld, warnings, nextCursor });
  },
});

function warningsOf({ early, deleted, failed }: Counts): readonly string[] {
  return [
    early > 0 && 'the backfill request-secrets has not ended yet; run this again afterwards',
    failed > 0 &&
      `instances that are still failed with an old error keep showing it (${failed}); retry or cancel them, and run this again`,
    deleted > 0 &&
      `the histories of deleted instances keep their old errors (rows: ${deleted}), because their tenant and package are unknown; --deleted-instances withholds them all`,
  ].filter((warning) => warning !== false);
}
