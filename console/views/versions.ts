/** Loads the versions of a module, so that the user can choose one. */
import { withQuery } from '../api/client.ts';
import type { Deployment, Owned, Page } from '../api/responses.ts';
import { useApi } from '../api/use-api.ts';
import { formatRelative } from '../components/format.ts';

export function useVersions(of: Owned | undefined): readonly Deployment[] | undefined {
  const url = of && withQuery('/sutra/deployments', { tenant: of.tenant, module: of.module, limit: 200 });
  return useApi<Page<'deployments', Deployment>>(url ?? null).data?.deployments;
}

export function versionOption({ id, version, state, deployedAt }: Deployment) {
  return [id, `${version}, ${state}, deployed ${formatRelative(deployedAt)}`] as const;
}
