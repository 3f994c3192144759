/** The `deployment` routes: upload models and list deployments. */
import { decodeField, type FormPart } from '../../../../../base/http/multipart.ts';
import type { Scope } from '../../../../../engine/ports/scope.ts';
import { afterCommit } from '../../../../../engine/store/driver/connection-errors.ts';
import {
  isDeploymentId,
  listNumberedDeployments,
  readDeployment,
  type DeploymentRow,
} from '../../../../../engine/store/queries/deployments.ts';
import { jsonAnswer, type Answer } from '../../../http/answer.ts';
import type { Services } from '../../../services.ts';
import { formParts, notFound, type CamundaCall } from '../../shared/camunda-route.ts';
import { deployUpload, type DeployedUpload } from '../../shared/deploy-upload.ts';
import { allDeployments, liveDefinitions } from '../../shared/live-definitions.ts';
import type { UploadedFile } from '../../shared/package-of-files.ts';
import { requestInvalid, type CamundaFields } from '../camunda-request.ts';
import { decisionViews, definitionView, type DefinitionView } from '../definition-view.ts';
import { camundaDate, hrefOf, tenantIdOf, NO_TENANT } from '../engine-ids.ts';
import { tenantsOf, TENANT_PARAMETERS, listRoutes, type SortKeys } from '../engine-queries.ts';
import { route } from '../protocol.ts';

const FIELDS = [
  'deployment-name',
  'enable-duplicate-filtering',
  'deploy-changed-only',
  'deployment-source',
  'deployment-activation-time',
  'tenant-id',
] as const;
type Field = (typeof FIELDS)[number];

/** This is a guess at the longest name that a package needs. */
const MAX_FIELD_CHARACTERS = 255;

async function create(services: Services, request: CamundaCall<readonly FormPart[]>): Promise<Answer> {
  const fields = new UploadFields(request.body);
  request.releaseBody();
  const name = fields.text('deployment-name');
  if (fields.text('deployment-activation-time') !== null) {
    throw requestInvalid(
      'deployment-activation-time',
      'is not supported: a deployment is active when it is stored',
    );
  }
  const tenant = fields.text('tenant-id') ?? NO_TENANT;
  const upload = await deployUpload(
    services,
    { files: fields.files, tenant, deploymentName: name, dialect: 'camunda7' },
    request.scope,
  );
  return jsonAnswer(200, await afterCommit(createdView(services, request, upload, fields)));
}

async function createdView(
  services: Services,
  request: CamundaCall,
  upload: DeployedUpload,
  fields: UploadFields,
): Promise<Record<string, unknown>> {
  const { deployed, model, paths } = upload;
  const row = await requireDeployment(services, deployed.deploymentId);
  const definitions = (await liveDefinitions(services, request.scope)).filter(
    ({ deployment, process }) => deployment.id === row.id && paths.has(process.place.file ?? ''),
  );
  const number = (await listNumberedDeployments(services.database)).find(
    ({ id }) => id === row.id,
  )?.versionNumber;
  const decisions = decisionViews(model, paths, number ?? 1);
  // As in Camunda, files that the duplicate filter finds unchanged do not count as deployed by this request.
  const isNothingNew = fields.isFiltering && !deployed.isNew;
  const byId = (views: readonly DefinitionView[]): object | null =>
    isNothingNew || views.length === 0 ? null : Object.fromEntries(views.map((view) => [view.id, view]));
  const warnings = [
    ...upload.warnings,
    ...deployed.warnings.map(({ code, message }) => `${code}: ${message}`),
  ];
  return {
    links: [{ method: 'GET', href: hrefOf(request, `deployment/${row.id}`), rel: 'self' }],
    ...deploymentView(row),
    name: fields.text('deployment-name') ?? row.module,
    source: fields.text('deployment-source'),
    deployedProcessDefinitions: byId(definitions.map((definition) => definitionView(definition))),
    deployedCaseDefinitions: null,
    deployedDecisionDefinitions: byId(decisions),
    deployedDecisionRequirementsDefinitions: null,
    // Camunda's answer has no such field, and its clients ignore it.
    ...(warnings.length === 0 ? {} : { warnings }),
  };
}

/** Shows the module as the deployment's name, because the name that the client gave is not stored. */
function deploymentView({ id, module, deployedAt, tenant }: DeploymentRow): Record<string, unknown> {
  return {
    id,
    name: module,
    source: null,
    deploymentTime: camundaDate(deployedAt),
    tenantId: tenantIdOf(tenant),
  };
}

const FILTERS = ['id', 'name', ...TENANT_PARAMETERS];

async function matching(
  { database }: Services,
  fields: CamundaFields,
  scope: Scope,
): Promise<readonly DeploymentRow[]> {
  const [id, name, tenants] = [fields.text('id'), fields.text('name'), tenantsOf(fields)];
  return (await allDeployments(database, scope)).filter(
    (row) =>
      (id === null || row.id === id) &&
      (name === null || row.module === name) &&
      (tenants === null || tenants.includes(row.tenant)),
  );
}

const SORT_KEYS: SortKeys<DeploymentRow> = {
  id: (row) => row.id,
  name: (row) => row.module,
  deploymentTime: (row) => row.deployedAt.getTime(),
  tenantId: (row) => row.tenant,
};

async function get(services: Services, request: CamundaCall): Promise<Answer> {
  const { id = '' } = request.params;
  const row = await requireDeployment(services, id);
  const links = [{ method: 'GET', href: hrefOf(request, `deployment/${id}`), rel: 'self' }];
  return jsonAnswer(200, { links, ...deploymentView(row) });
}

async function requireDeployment({ database }: Services, id: string): Promise<DeploymentRow> {
  const row = isDeploymentId(id) ? await readDeployment(database, id) : null;
  if (row !== null) return row;
  throw notFound(`Deployment with id '${id.slice(0, 100)}' does not exist`);
}

/** The fields and the files of an upload. */
class UploadFields {
  readonly files: UploadedFile[] = [];
  readonly isFiltering: boolean;
  readonly #texts = new Map<Field, string>();

  constructor(parts: readonly FormPart[]) {
    for (const part of parts) {
      const field = FIELDS.find((name) => name === part.name);
      if (field !== undefined) this.#take(field, part);
      else if (part.fileName === null || part.fileName === '') {
        throw requestInvalid(
          part.name.slice(0, 100),
          'is neither a field of a deployment nor a file: it has no file name',
        );
      } else this.files.push({ fileName: part.fileName, content: part.content });
    }
    this.isFiltering = this.#flag('enable-duplicate-filtering') || this.#flag('deploy-changed-only');
  }

  /** Returns null for a field that is absent or empty, because forms send unused fields empty. */
  text(field: Field): string | null {
    return this.#texts.get(field) ?? null;
  }

  #flag(field: Field): boolean {
    const text = this.text(field);
    if (text === null || text.toLowerCase() === 'false') return false;
    if (text.toLowerCase() === 'true') return true;
    throw requestInvalid(field, 'must be true or false');
  }

  #take(field: Field, part: FormPart): void {
    if (this.#texts.has(field)) throw requestInvalid(field, 'is given more than once');
    const text = decodeField(part).trim();
    if (text.length > MAX_FIELD_CHARACTERS) {
      throw requestInvalid(field, `has more than ${String(MAX_FIELD_CHARACTERS)} characters`);
    }
    if (text !== '') this.#texts.set(field, text);
  }
}

export const deploymentRoutes = [
  route('POST', 'deployment/create', { grant: 'deploy', body: formParts }, create),
  ...listRoutes('deployment', FILTERS, matching, SORT_KEYS, deploymentView),
  route('GET', 'deployment/{id}', { grant: 'deployments:read' }, get),
];
