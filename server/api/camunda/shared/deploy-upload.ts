/**
 * Deploys what a client of another system uploads. There a process of a newer deployment takes the place of the older
 * one, whatever the deployments are called; here a package takes the place of those of its module.
 *
 * L1 After an upload no process of it is in another active package of the tenant: packages that have no process which
 *    the upload has not are drained, and an upload that shares a process with another kind of package is refused.
 * L2 A crash between the two leaves both active; uploading again ends it.
 */
import { EngineError } from '../../../../base/engine-error.ts';
import { quoteText } from '../../../../base/quote-text.ts';
import type { PackageModel } from '../../../../definitions/model/package-model.ts';
import type { Deployed } from '../../../../engine/deployments/deployer.ts';
import { listLiveDeployments } from '../../../../engine/store/deployments.ts';
import type { CompatCode } from '../../errors/camunda-codes.ts';
import type { Services } from '../../services.ts';
import { packageOfFiles, type LeftOutFile, type PackageRequest } from './package-of-files.ts';

export interface DeployedUpload {
  readonly deployed: Deployed;
  readonly model: PackageModel;
  readonly leftOut: readonly LeftOutFile[];
}

type DeployServices = Pick<Services, 'database' | 'deployments' | 'log'>;

/** @throws EngineError SUTRA.COMPAT.UPLOAD_REFUSED, SUTRA.COMPAT.PROCESS_SHARED, SUTRA.DEPLOYMENT.* */
export async function deployUpload(
  services: DeployServices,
  request: PackageRequest,
): Promise<DeployedUpload> {
  const { files, folderName, model: compiled, leftOut } = packageOfFiles(request);
  const superseded = compiled === null ? [] : await supersededBy(services, compiled);
  const deployed = await services.deployments.deploy(files, folderName);
  for (const id of superseded) await drain(services, id, deployed.deploymentId);
  const model = compiled ?? (await services.deployments.model(deployed.deploymentId));
  if (model === null)
    throw new Error(`the deployment ${deployed.deploymentId} was stored and cannot be read`);
  return { deployed, model, leftOut };
}

/** The active deployments of other modules that the upload leaves nothing to start. @throws EngineError (L1) */
async function supersededBy(
  services: DeployServices,
  { identity, processes }: PackageModel,
): Promise<readonly string[]> {
  const superseded: string[] = [];
  for (const { id, tenant, module, state } of await listLiveDeployments(services.database)) {
    if (state !== 'active' || tenant !== identity.tenant || module === identity.module) continue;
    const others = [...((await services.deployments.model(id))?.processes.keys() ?? [])];
    const shared = others.filter((processId) => processes.has(processId));
    if (shared.length === 0) continue;
    if (shared.length < others.length) throw processShared(shared, others, module);
    superseded.push(id);
  }
  return superseded;
}

async function drain(services: DeployServices, deploymentId: string, supersededBy: string): Promise<void> {
  try {
    await services.deployments.drain(deploymentId);
    services.log.info('compat.superseded', { deploymentId, supersededBy });
  } catch (error) {
    // Another upload was faster, or it has retired meanwhile: it starts nothing either way.
    if (!(error instanceof EngineError) || error.code !== 'SUTRA.DEPLOYMENT.NOT_FOUND') throw error;
  }
}

function processShared(shared: readonly string[], others: readonly string[], module: string): EngineError {
  const code: CompatCode = 'SUTRA.COMPAT.PROCESS_SHARED';
  const rest = others.filter((id) => !shared.includes(id));
  const list = (ids: readonly string[]): string => ids.slice(0, 5).map(quoteText).join(', ');
  return new EngineError(
    code,
    `the process ${list(shared)} of the upload is already in the module ${quoteText(module)}, which also has ${list(rest)}; upload them together`,
    { attributes: { module, shared, missing: rest } },
  );
}
