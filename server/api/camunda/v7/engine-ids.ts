/**
 * Maps Camunda 7's ids, tenants and dates to ours.
 *
 * | Camunda 7               | Sutra                                                         |
 * |-------------------------|---------------------------------------------------------------|
 * | process instance id     | the instance's id; also that of its only execution            |
 * | process definition key  | the id of the process                                         |
 * | process definition id   | `<process id>:<version label of the package>:<deployment id>` |
 * | deployment id           | the deployment's id                                           |
 * | no tenant               | the tenant `default`                                          |
 */
import type { PackageIdentity } from '../../../../definitions/model/package-model.ts';
import type { Call } from '../../http/route.ts';

export const PREFIX = '/engine-rest';

/** The tenant of deployments that name none. Camunda's clients see its resources as having no tenant. */
export const NO_TENANT = 'default';

/** Camunda's clients see the default tenant as null. */
export function tenantIdOf(tenant: string): string | null {
  return tenant === NO_TENANT ? null : tenant;
}

export interface DefinitionKey {
  readonly processId: string;
  readonly deploymentId: string;
}

/** Joins a definition's id with colons. This is unambiguous, because neither a process id nor a version label can contain one. */
export function definitionIdOf(
  { processId, deploymentId }: DefinitionKey,
  { version }: Pick<PackageIdentity, 'version'>,
): string {
  return `${processId}:${version}:${deploymentId}`;
}

/** Returns null if the string is not the id of a process definition. */
export function parseDefinitionId(id: string): (DefinitionKey & { readonly version: string }) | null {
  const [processId = '', version = '', deploymentId = '', ...rest] = id.split(':');
  if (rest.length > 0 || processId === '' || version === '' || !/^dep-[0-9a-f]{24}$/.test(deploymentId))
    return null;
  return { processId, version, deploymentId };
}

/** Formats a date like `2026-03-01T10:00:00.000+0000`, because the clients' parsers do not accept `Z`. */
export function camundaDate(at: Date): string {
  return at.toISOString().replace('Z', '+0000');
}

/** Makes a URL for a path below the prefix, with the address by which the client has reached this server. */
export function hrefOf({ baseUrl = '' }: Pick<Call, 'baseUrl'>, path: string): string {
  return `${baseUrl}${PREFIX}/${path}`;
}
