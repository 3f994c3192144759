/** The `process-definition` routes: list deployed processes and start them. */
import type { Context } from '../../../../definitions/values/value.ts';
import type { Scope } from '../../../../engine/ports/scope.ts';
import { afterCommit } from '../../../../engine/store/driver/connection-errors.ts';
import { jsonAnswer, type Answer } from '../../http/answer.ts';
import { requesterOf } from '../../http/requester.ts';
import type { Route } from '../../http/route.ts';
import type { Services } from '../../services.ts';
import { notFound, type CamundaCall, type PathParams } from '../shared/camunda-route.ts';
import { idempotencyHeaderOf } from '../shared/idempotency-header.ts';
import { readInstanceStates } from '../shared/instance-reading.ts';
import {
  latestDefinitions,
  liveDefinitions,
  type LiveDefinition,
  type StartableDefinition,
} from '../shared/live-definitions.ts';
import { BUSINESS_KEY, businessKeyOf, withBusinessKey } from './business-key.ts';
import { bodyFields, queryFields, type CamundaFields } from './camunda-request.ts';
import { definitionView, shownVersionTag } from './definition-view.ts';
import { definitionIdOf, hrefOf, NO_TENANT, parseDefinitionId, type DefinitionKey } from './engine-ids.ts';
import {
  pageOf,
  PAGE_PARAMETERS,
  SORT_PARAMETERS,
  sorted,
  tenantsOf,
  TENANT_PARAMETERS,
} from './engine-queries.ts';
import { instanceView } from './instance-view.ts';
import { route } from './protocol.ts';
import { isLike, MAX_PATTERN_CHARACTERS } from './variable-conditions.ts';
import { readVariables, writeVariables } from './variables.ts';

type Finder<Found> = (services: Services, params: PathParams, scope: Scope) => Promise<Found>;

interface Finders {
  readonly show: Finder<LiveDefinition>;
  readonly start: Finder<StartableDefinition>;
}

const byId: Finders = { show: showById, start: startableById };
const byKey: Finders = { show: showByKey, start: startableByKey };

/** How a path names a definition. */
const PATHS: Readonly<Record<string, Finders>> = {
  'process-definition/{id}': byId,
  'process-definition/key/{key}': byKey,
  'process-definition/key/{key}/tenant-id/{tenantId}': byKey,
};

export function definitionRoutes(services: Services): readonly Route[] {
  const [grant, checksScope] = ['deployments:read', true] as const;
  const found = Object.entries(PATHS).flatMap(([path, finders]) => [
    route('GET', path, { grant, checksScope }, async ({ params, scope }) =>
      jsonAnswer(200, definitionView(await finders.show(services, params, scope))),
    ),
    route('GET', `${path}/xml`, { grant, checksScope }, async ({ params, scope }) =>
      jsonAnswer(200, xmlView(await finders.show(services, params, scope))),
    ),
    route(
      'POST',
      `${path}/start`,
      { grant: 'messages:send', checksScope, body: bodyFields(START_FIELDS) },
      async (call) => start(services, call, await finders.start(services, call.params, call.scope)),
    ),
  ]);
  const listQuery = queryFields([...FILTERS, ...PAGE_PARAMETERS, ...SORT_PARAMETERS]);
  return [
    route('GET', 'process-definition', { grant, query: listQuery }, ({ query, scope }) =>
      list(services, query, scope),
    ),
    route(
      'GET',
      'process-definition/count',
      { grant, query: queryFields(FILTERS) },
      async ({ query, scope }) => jsonAnswer(200, { count: (await matching(services, query, scope)).length }),
    ),
    ...found,
  ];
}

async function showById(services: Services, { id = '' }: PathParams, scope: Scope): Promise<LiveDefinition> {
  const wanted = parseDefinitionId(id);
  const found = (await liveDefinitions(services, scope)).find((definition) => isOf(definition, wanted));
  if (found !== undefined) return found;
  throw idUnknown(id);
}

async function showByKey(
  services: Services,
  { key = '', tenantId }: PathParams,
  scope: Scope,
): Promise<LiveDefinition> {
  const latest = (await liveDefinitions(services, scope)).filter(
    ({ process, isLatest }) => isLatest && process.id === key,
  );
  return ofTenant(latest, key, tenantId);
}

async function startableById(
  services: Services,
  { id = '' }: PathParams,
  scope: Scope,
): Promise<StartableDefinition> {
  const wanted = parseDefinitionId(id);
  const latest = wanted === null ? [] : await latestDefinitions(services, wanted.processId, scope);
  const found = latest.find((definition) => isOf(definition, wanted));
  if (found !== undefined) return found;
  const { process, deployment } = await showById(services, { id }, scope);
  throw notFound(
    `The deployment ${deployment.id} starts no more instances of ${process.id}: a later version is active`,
  );
}

async function startableByKey(
  services: Services,
  { key = '', tenantId }: PathParams,
  scope: Scope,
): Promise<StartableDefinition> {
  return ofTenant(await latestDefinitions(services, key, scope), key, tenantId);
}

function isOf({ process, deployment }: StartableDefinition, wanted: DefinitionKey | null): boolean {
  return process.id === wanted?.processId && deployment.id === wanted.deploymentId;
}

function idUnknown(id: string): Error {
  return notFound(`No matching definition with id ${id.slice(0, 200)}`);
}

/** Without a tenant: that of the definitions that have none; else the only tenant that there is. */
function ofTenant<Definition extends StartableDefinition>(
  latest: readonly Definition[],
  key: string,
  tenantId: string | undefined,
): Definition {
  const of = (tenant: string): Definition | undefined =>
    latest.find(({ deployment }) => deployment.tenant === tenant);
  const found =
    tenantId === undefined ? (of(NO_TENANT) ?? (latest.length === 1 ? latest[0] : undefined)) : of(tenantId);
  if (found !== undefined) return found;
  const shown = key.slice(0, 200);
  throw notFound(
    tenantId === undefined
      ? `No matching process definition with key: ${shown} and no tenant-id`
      : `No matching process definition with key: ${shown} and tenant-id: ${tenantId.slice(0, 200)}`,
  );
}

function xmlView({ process, model, ...rest }: LiveDefinition): Record<string, unknown> {
  const file = model.files.find(({ path }) => path === process.place.file);
  if (file === undefined || !file.path.endsWith('.bpmn')) {
    throw notFound(`the process ${process.id} has no BPMN file of its own`);
  }
  const { id } = definitionView({ process, model, ...rest });
  return { id, bpmn20Xml: new TextDecoder().decode(file.content) };
}

const FILTERS = [
  ...[
    'processDefinitionId',
    'processDefinitionIdIn',
    'key',
    'keysIn',
    'name',
    'deploymentId',
    'version',
    'versionTag',
  ],
  ...['keyLike', 'nameLike', 'versionTagLike', 'withoutVersionTag'],
  ...['latestVersion', 'active', 'suspended', ...TENANT_PARAMETERS],
];

async function matching(
  services: Services,
  fields: CamundaFields,
  scope: Scope,
): Promise<readonly LiveDefinition[]> {
  const ids = fields.texts('processDefinitionIdIn');
  const keys = fields.texts('keysIn');
  const tenants = tenantsOf(fields);
  const version = fields.integer('version', { min: 1, max: Number.MAX_SAFE_INTEGER });
  const isLatestOnly = fields.flag('latestVersion') === true;
  // Nothing is suspended here.
  if (fields.flag('suspended') === true) return [];
  const equal = (name: string, value: string): boolean => (fields.text(name) ?? value) === value;
  const like = (name: string, value: string | null): boolean => {
    const pattern = fields.text(name, MAX_PATTERN_CHARACTERS);
    return pattern === null || (value !== null && isLike(value, pattern));
  };
  return (await liveDefinitions(services, scope)).filter((definition) => {
    const { process, deployment } = definition;
    const { id, key, name, deploymentId } = definitionView(definition);
    const versionTag = process.versionTag ?? deployment.version;
    return (
      equal('processDefinitionId', id) &&
      (ids === null || ids.includes(id)) &&
      equal('key', key) &&
      (keys === null || keys.includes(key)) &&
      equal('name', String(name)) &&
      equal('deploymentId', String(deploymentId)) &&
      (equal('versionTag', versionTag) || equal('versionTag', deployment.version)) &&
      like('versionTagLike', versionTag) &&
      (fields.flag('withoutVersionTag') !== true || process.versionTag === undefined) &&
      like('keyLike', key) &&
      like('nameLike', process.name) &&
      (version === null || definition.versionNumber === version) &&
      (!isLatestOnly || definition.isLatest) &&
      (tenants === null || tenants.includes(definition.deployment.tenant))
    );
  });
}

async function list(services: Services, fields: CamundaFields, scope: Scope): Promise<Answer> {
  const definitions = sorted(fields, await matching(services, fields, scope), {
    id: (definition) => definitionView(definition).id,
    key: ({ process }) => process.id,
    name: ({ process }) => process.name ?? '',
    version: ({ versionNumber }) => versionNumber,
    versionTag: ({ process, deployment }) => shownVersionTag(process) ?? deployment.version,
    deploymentId: ({ deployment }) => deployment.id,
    deployTime: ({ deployment }) => deployment.deployedAt.getTime(),
    tenantId: ({ deployment }) => deployment.tenant,
  });
  return jsonAnswer(200, pageOf(fields, definitions).map(definitionView));
}

const START_FIELDS = [
  ...[
    'variables',
    'businessKey',
    'caseInstanceId',
    'startInstructions',
    'skipCustomListeners',
    'skipIoMappings',
  ],
  'withVariablesInReturn',
];

async function start(
  services: Services,
  request: CamundaCall<CamundaFields>,
  definition: StartableDefinition,
): Promise<Answer> {
  const fields = request.body;
  refuseUnsupported(fields);
  const variables = withBusinessKey(
    readVariables(fields.raw('variables') ?? {}, 'variables'),
    businessKeyOf(fields),
  );
  const { process, deployment } = definition;
  const wanted = { processId: process.id, tenant: deployment.tenant, module: deployment.module };
  const { instanceId } = await services.starts.startProcess(
    wanted,
    variables,
    idempotencyHeaderOf(request.headers),
    request.scope,
    requesterOf(request),
  );
  const view = await afterCommit(startedView(services, request, { definition, instanceId, variables }));
  return jsonAnswer(200, view);
}

interface Started {
  readonly definition: StartableDefinition;
  readonly instanceId: string;
  readonly variables: Context;
}

async function startedView(
  services: Services,
  request: CamundaCall<CamundaFields>,
  { definition, instanceId, variables }: Started,
): Promise<Record<string, unknown>> {
  const [reading] = await readInstanceStates(services, [instanceId]);
  const { process, model, deployment } = definition;
  const { tenant } = deployment;
  const definitionId = definitionIdOf({ processId: process.id, deploymentId: deployment.id }, model.identity);
  const businessKey = variables[BUSINESS_KEY] ?? null;
  return {
    ...instanceView({
      id: instanceId,
      definitionId,
      definitionKey: process.id,
      tenant,
      businessKey: typeof businessKey === 'string' ? businessKey : null,
      // One that has gone already was kept for no time at all.
      isEnded: reading === undefined || reading.summary.endedAt !== null,
    }),
    links: [{ method: 'GET', href: hrefOf(request, `process-instance/${instanceId}`), rel: 'self' }],
    ...(request.body.flag('withVariablesInReturn') === true
      ? { variables: writeVariables(reading?.variables ?? variables) }
      : {}),
  };
}

function refuseUnsupported(fields: CamundaFields): void {
  const instructions = fields.raw('startInstructions');
  if (Array.isArray(instructions) ? instructions.length > 0 : instructions !== null) {
    throw fields.refuse('startInstructions', 'is not supported: an instance begins at its start event');
  }
  if (fields.text('caseInstanceId') !== null) {
    throw fields.refuse('caseInstanceId', 'is not supported: there are no cases');
  }
  // There are no listeners to skip, so that is so anyway.
  fields.flag('skipCustomListeners');
  if (fields.flag('skipIoMappings') === true) {
    throw fields.refuse('skipIoMappings', 'is not supported: mappings are part of the model');
  }
}
