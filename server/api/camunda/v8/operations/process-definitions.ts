/** Camunda 8's `process-definitions` resource. It has every version that was ever deployed. */
import { getOrAdd } from '../../../../../base/get-or-add.ts';
import type { Scope } from '../../../../../engine/ports/scope.ts';
import { listDefinitionVersions } from '../../../../../engine/store/camunda/versions.ts';
import type { DeploymentRow } from '../../../../../engine/store/queries/deployments.ts';
import { bytesAnswer, noContent, type Answer } from '../../../http/answer.ts';
import type { Services } from '../../../services.ts';
import type { CamundaCall } from '../../shared/camunda-route.ts';
import { inMemory, isIn } from '../../shared/lists/listing.ts';
import { allDeployments, liveDefinitions, versionNumberOf } from '../../shared/live-definitions.ts';
import { answerOf, type Owner } from '../answers.ts';
import { definitionsIn, nameOf, processOfKey, resourceNameOf } from '../definitions.ts';
import { route } from '../protocol.ts';
import { byTenant, byText, key, search, searchBody, type Resource } from '../search.ts';
import { tenantIdOf } from '../tenants.ts';

interface Summary {
  readonly processDefinitionKey: string;
  readonly processDefinitionId: string;
  readonly name: string;
  readonly versionTag: string | null;
  readonly resourceName: string;
  /** This is undefined unless the package records its versions. */
  readonly recordedVersion: number | undefined;
}

interface FoundDefinition extends Summary, Owner {
  /** The ids sort in the order of deployment. */
  readonly id: string;
  readonly tenant: string;
  /** The version has leading zeros, because a cursor holds only text. */
  readonly version: string;
  readonly isLatest: boolean;
  /** All versions of a process count as deleted once it has no active one. */
  readonly isDeleted: boolean;
}

/** Each server's summaries, by the deployment's id and the count of repairs. A retired package would have to be compiled again. */
const summaries = new WeakMap<Services, Map<string, readonly Summary[]>>();

async function summariesOf(services: Services, deploymentId: string): Promise<readonly Summary[]> {
  const known = getOrAdd(summaries, services, () => new Map<string, readonly Summary[]>());
  const key = `${deploymentId} ${services.deployments.revisionCount()}`;
  const model = known.has(key) ? null : await services.deployments.model(deploymentId);
  if (model === null) return known.get(key) ?? [];
  return getOrAdd(known, key, () =>
    definitionsIn(model, 0).map(({ processDefinitionKey, processDefinitionId }) => {
      const process = model.processes.get(processDefinitionId);
      return {
        processDefinitionKey,
        processDefinitionId,
        name: process?.name ?? processDefinitionId,
        versionTag: process?.versionTag ?? null,
        resourceName: resourceNameOf(process?.place.file ?? ''),
        recordedVersion: model.versions?.get(nameOf('process', processDefinitionId))?.number,
      };
    }),
  );
}

async function definitionsOf(
  services: Services,
  scope: Scope,
  isWanted: (deployment: DeploymentRow) => boolean,
): Promise<readonly FoundDefinition[]> {
  const latest = new Map<string, string>();
  for (const { isLatest, deployment, process } of await liveDefinitions(services, scope))
    if (isLatest) latest.set(`${deployment.tenant} ${process.id}`, deployment.id);
  const rows = new Map<string, FoundDefinition>();
  const deployments = (await allDeployments(services.database, scope)).filter(isWanted);
  for (const { id, tenant, deployedAt } of deployments) {
    for (const summary of await summariesOf(services, id)) {
      const latestId = latest.get(`${tenant} ${summary.processDefinitionId}`);
      // Several deployments can have one version. The oldest comes last, and gives it its place in the order.
      const newer = rows.get(summary.processDefinitionKey);
      rows.set(summary.processDefinitionKey, {
        id: `${deployedAt.getTime()}:${summary.processDefinitionKey}`,
        deploymentId: newer?.deploymentId ?? id,
        rootId: null,
        tenant,
        version: sortable(summary.recordedVersion ?? (await versionNumberOf(services, id))),
        isLatest: latestId === id || newer?.isLatest === true,
        isDeleted: latestId === undefined,
        ...summary,
      });
    }
  }
  return withDeletions(services, [...rows.values()]);
}

async function withDeletions(
  { database }: Services,
  rows: readonly FoundDefinition[],
): Promise<readonly FoundDefinition[]> {
  const earlier = rows.filter(({ isLatest }) => !isLatest);
  if (earlier.length === 0) return rows;
  const nameIn = (row: FoundDefinition): string => nameOf('process', row.processDefinitionId);
  const tenants = new Set(earlier.map(({ tenant }) => tenant));
  const stored = await listDefinitionVersions(database, [...tenants], [...new Set(earlier.map(nameIn))]);
  const deleted = new Set(
    stored.flatMap(({ name, deploymentIds, isDeleted }) =>
      isDeleted ? deploymentIds.map((id) => `${id} ${name}`) : [],
    ),
  );
  return rows.map((row) =>
    deleted.has(`${row.deploymentId} ${nameIn(row)}`) ? { ...row, isDeleted: true } : row,
  );
}

function sortable(version: number): string {
  return String(version).padStart(10, '0');
}

const stateOf = ({ isDeleted }: FoundDefinition): string => (isDeleted ? 'DELETED' : 'ACTIVE');

const resource: Resource<FoundDefinition> = {
  listing: inMemory((services, { scope, criteria }) => {
    // The connector runtime polls for the latest versions, which needs no retired package.
    const wantsLatest = criteria.some((each) => 'field' in each && each.field === 'isLatest');
    return definitionsOf(services, scope, ({ state }) => !wantsLatest || state === 'active');
  }),
  idShape: /^\d+:\d+$/,
  filters: {
    processDefinitionKey: key('processDefinitionKey', (longKey) => longKey),
    processDefinitionId: byText((row) => row.processDefinitionId),
    name: byText((row) => row.name),
    resourceName: byText((row) => row.resourceName),
    versionTag: byText((row) => row.versionTag),
    state: byText(stateOf),
    version: (filter, name) => [isIn('version', sortable(filter.integer(name)))],
    isLatestVersion: (filter, name) =>
      filter.optionalBoolean(name) === true ? [isIn('isLatest', true)] : [],
    tenantId: byTenant,
  },
  orders: {
    processDefinitionKey: 'id',
    processDefinitionId: 'processDefinitionId',
    name: 'name',
    resourceName: 'resourceName',
    version: 'version',
    versionTag: 'versionTag',
    tenantId: 'tenant',
  },
  view: definitionView,
};

const PATH = 'process-definitions/{processDefinitionKey}';
const access = { grant: 'deployments:read', checksScope: true, showsNoPayloads: true } as const;

export const processDefinitionRoutes = [
  route('POST', 'process-definitions/search', { ...access, body: searchBody(resource) }, (services, call) => {
    const asksForState = Object.hasOwn(Object(call.body.raw('filter')) as object, 'state');
    return search(resource, services, call, ...(asksForState ? [] : [isIn('isDeleted', false)]));
  }),
  route('GET', PATH, access, getDefinition),
  route('GET', `${PATH}/xml`, access, getXml),
];

async function getDefinition(services: Services, call: CamundaCall): Promise<Answer> {
  const { model, processId } = await processOfKey(
    services,
    call.params['processDefinitionKey'] ?? '',
    call.scope,
  );
  const rows = await definitionsOf(services, call.scope, ({ id }) => id === model.deploymentId);
  const row = rows.find(({ processDefinitionId }) => processDefinitionId === processId);
  if (row === undefined) throw new Error(`the deployment ${model.deploymentId} has a model and no row`);
  return answerOf(services, call, row, definitionView(row));
}

/** A flow has no XML, for which Camunda's answer is 204. */
async function getXml(services: Services, { params, scope }: CamundaCall): Promise<Answer> {
  const { model, processId } = await processOfKey(services, params['processDefinitionKey'] ?? '', scope);
  const file = model.files.find(({ path }) => path === model.processes.get(processId)?.place.file);
  return file?.path.endsWith('.bpmn') === true
    ? bytesAnswer(200, 'text/xml; charset=utf-8', file.content)
    : noContent;
}

function definitionView(row: FoundDefinition): object {
  const { processDefinitionKey, processDefinitionId, name, resourceName } = row;
  return {
    processDefinitionKey,
    processDefinitionId,
    name,
    resourceName,
    version: Number(row.version),
    versionTag: row.versionTag ?? undefined,
    tenantId: tenantIdOf(row.tenant),
    state: stateOf(row),
    hasStartForm: false,
  };
}
