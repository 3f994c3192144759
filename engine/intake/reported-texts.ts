/** Tells the relay and the workers' routes whether the texts that come back about a request are hidden. */
import type { PackageModel } from '../../definitions/model/package-model.ts';
import type { LiveModels } from '../deployments/routing.ts';
import { hasSecrets } from '../deployments/version-summary.ts';
import type { TextHiding } from '../ports/text-hiding.ts';
import { secretsOfRow } from '../tasks/row-secrets.ts';

export interface TextHidingDeployments {
  lazyModel(deploymentId: string): Promise<PackageModel | null>;
  live(): LiveModels;
}

export function textHiding(deployments: TextHidingDeployments): TextHiding {
  return {
    secretDeploymentIds: () =>
      deployments
        .live()
        .filter(hasSecrets)
        .map(({ model }) => model.deploymentId),
    hiddenBy: async ({ secrets, deploymentId }) =>
      (secrets ?? secretsOfRow({}, await deployments.lazyModel(deploymentId)))?.texts ?? null,
  };
}
