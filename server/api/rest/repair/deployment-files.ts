/** Routes that give out the files which a deployment runs, and replace them. Both need the grant to deploy, as files may hold secrets. */
import { REPAIR_CODES } from '../../../../base/operate/acceptable.ts';
import { readDeploymentFiles } from '../../../../engine/store/deployments.ts';
import { jsonAnswer } from '../../http/answer.ts';
import * as about from '../concerns.ts';
import { acceptQuery, packageBody, packageOf } from '../package-upload.ts';
import { deploymentParams } from '../path-parameters.ts';
import { defineRoute, jsonDoc, type RestRoute } from '../rest-route.ts';
import { requireDeployment } from '../routes/deployments.ts';

export const deploymentFileRoutes: readonly RestRoute[] = [
  defineRoute({
    method: 'GET',
    path: '/admin/deployments/{id}/files',
    concerns: about.deployments,
    grant: 'deploy',
    operationId: 'getDeploymentFiles',
    tag: 'admin',
    summary: 'The files that a deployment runs. An upgrade or a repair may have replaced the deployed ones.',
    params: deploymentParams,
    answers: { 200: jsonDoc('The files, in the form that a repair takes.', 'DeploymentFiles') },
    codes: ['SUTRA.DEPLOYMENT.NOT_FOUND'],
    handle: async ({ params }, services) => {
      const { id } = await requireDeployment(services, params.id);
      const files = await readDeploymentFiles(services.database, id);
      return jsonAnswer(200, {
        files: files.map(({ path, content }) => ({ path, base64: Buffer.from(content).toString('base64') })),
      });
    },
  }),
  defineRoute({
    method: 'POST',
    path: '/admin/deployments/{id}/repair',
    concerns: about.deployments,
    grant: 'deploy',
    operationId: 'repairDeployment',
    tag: 'admin',
    summary:
      'Replaces the files that a deployment runs, under the same id. Its held instances go on if they fit.',
    params: deploymentParams,
    query: { accept: acceptQuery(REPAIR_CODES) },
    body: packageBody,
    answers: { 200: jsonDoc('Every replica now loads these files.', 'RepairDeploymentAnswer') },
    codes: [
      'SUTRA.DEPLOYMENT.NOT_FOUND',
      'SUTRA.DEPLOYMENT.REPAIR_REFUSED',
      'SUTRA.DEPLOYMENT.NOT_ACCEPTED',
      'SUTRA.DEPLOYMENT.INVALID',
      'SUTRA.DEPLOYMENT.BIND_CONFLICT',
      'SUTRA.DEPLOYMENT.CONTRACT_CHANGED',
    ],
    handle: async (call, { deployments }) => {
      const { files } = packageOf(call.body, null);
      call.releaseBody();
      const repaired = await deployments.repair(call.params.id, files, call.scope, call.query.accept ?? []);
      return jsonAnswer(200, { ...repaired });
    },
  }),
];
