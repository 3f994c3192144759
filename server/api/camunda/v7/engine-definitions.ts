/** The `process-definition` routes: list deployed processes and start them. */
import { quoteText } from '../../../../base/quote-text.ts';
import type { Context } from '../../../../definitions/data/values/value.ts';
import type { ProcessDefinition } from '../../../../definitions/model/model.ts';
import { withSentTimes } from '../../../../definitions/model/time/sent-times.ts';
import { SCOPE_SUFFIX } from '../../../../definitions/vendors/zeebe/listener-scope.ts';
import type { Scope } from '../../../../engine/ports/scope.ts';
import { afterCommit } from '../../../../engine/store/driver/connection-errors.ts';
import { jsonAnswer, type Answer } from '../../http/answer.ts';
import { requesterOf } from '../../http/requester.ts';
import type { Services } from '../../services.ts';
import { notFound, type CamundaCall } from '../shared/camunda-route.ts';
import { idempotencyHeaderOf } from '../shared/idempotency-header.ts';
import { readInstanceState } from '../shared/instance-reading.ts';
import { isLike, MAX_PATTERN_CHARACTERS } from '../shared/like.ts';
import {
  latestDefinitions,
  liveDefinitions,
  type LiveDefinition,
  type StartableDefinition,
} from '../shared/live-definitions.ts';
import { instructionsOf, startingAt } from '../shared/start-instructions.ts';
import { BUSINESS_KEY, businessKeyOf, withBusinessKey } from './business-key.ts';
import { bodyFields, CamundaFields } from './camunda-request.ts';
import { definitionView } from './definition-view.ts';
import { definitionIdOf, hrefOf, NO_TENANT, parseDefinitionId, type DefinitionKey } from './engine-ids.ts';
import { tenantsOf, TENANT_PARAMETERS, listRoutes, type SortKeys } from './engine-queries.ts';
import { instanceView } from './instance-view.ts';
import { route } from './protocol.ts';
import { readVariables, writeVariables } from './variables.ts';

/** These are the ways in which a path can name a definition. */
const PATHS = [
  'process-definition/{id}',
  'process-definition/key/{key}',
  'process-definition/key/{key}/tenant-id/{tenantId}',
];

async function findLive(services: Services, { params, scope }: CamundaCall): Promise<LiveDefinition> {
  const { id, key = '', tenantId } = params;
  const live = await liveDefinitions(services, scope);
  if (id === undefined) {
    const latest = live.filter(({ process, isLatest }) => isLatest && process.id === key);
    return ofTenant(latest, key, tenantId);
  }
  const wanted = parseDefinitionId(id);
  const found = live.find((definition) => isOf(definition, wanted));
  if (found !== undefined) return found;
  throw notFound(`No matching definition with id ${id.slice(0, 200)}`);
}

async function findStartable(services: Services, call: CamundaCall): Promise<StartableDefinition> {
  const { id, key = '', tenantId } = call.params;
  if (id === undefined) return ofTenant(await latestDefinitions(services, key, call.scope), key, tenantId);
  const wanted = parseDefinitionId(id);
  const latest = wanted === null ? [] : await latestDefinitions(services, wanted.processId, call.scope);
  const found = latest.find((definition) => isOf(definition, wanted));
  if (found !== undefined) return found;
  const { process, deployment } = await findLive(services, call);
  throw notFound(
    `The deployment ${deployment.id} starts no more instances of ${process.id}: a later version is active`,
  );
}

function isOf({ process, deployment }: StartableDefinition, wanted: DefinitionKey | null): boolean {
  return process.id === wanted?.processId && deployment.id === wanted.deploymentId;
}

/** Picks the tenant's definition. If no tenant is given, it picks the default tenant's, or else the only one. */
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
  'processDefinitionId',
  'processDefinitionIdIn',
  'key',
  'keysIn',
  'name',
  'deploymentId',
  'version',
  'versionTag',
  'keyLike',
  'nameLike',
  'versionTagLike',
  'withoutVersionTag',
  'latestVersion',
  'active',
  'suspended',
  ...TENANT_PARAMETERS,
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
  // A definition is never suspended in this engine.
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

const SORT_KEYS: SortKeys<LiveDefinition> = {
  id: (definition) => definitionView(definition).id,
  key: ({ process }) => process.id,
  name: ({ process }) => process.name ?? '',
  version: ({ versionNumber }) => versionNumber,
  versionTag: ({ process, deployment }) => process.versionTag ?? deployment.version,
  deploymentId: ({ deployment }) => deployment.id,
  deployTime: ({ deployment }) => deployment.deployedAt.getTime(),
  tenantId: ({ deployment }) => deployment.tenant,
};

const START_FIELDS = [
  'variables',
  'businessKey',
  'caseInstanceId',
  'startInstructions',
  'skipCustomListeners',
  'skipIoMappings',
  'withVariablesInReturn',
];

async function start(services: Services, request: CamundaCall<CamundaFields>): Promise<Answer> {
  const { process, model, deployment } = await findStartable(services, request);
  const fields = request.body;
  refuseUnsupported(fields);
  const instructions = readStartInstructions(fields, process);
  // Camunda 7 itself ignores the flag in a start without instructions.
  const asksToSkip = fields.flag('skipCustomListeners') === true && instructions.elementIds.length > 0;
  const { scope, ...placed } = startingAt(request, instructions.elementIds);
  const variables = withBusinessKey(
    { ...readVariables(fields.raw('variables') ?? {}, 'variables'), ...instructions.variables },
    businessKeyOf(fields),
  );
  const { tenant, module } = deployment;
  const wanted = { processId: process.id, tenant, module, ...placed };
  const { instanceId } = await services.starts.startProcess(
    wanted,
    variables,
    idempotencyHeaderOf(request.headers),
    scope,
    requesterOf(request),
  );
  if (asksToSkip) warnOfListeners(services, process, instanceId);
  const reading = await afterCommit(readInstanceState(services, instanceId));
  const definitionId = definitionIdOf({ processId: process.id, deploymentId: deployment.id }, model.identity);
  const businessKey = variables[BUSINESS_KEY] ?? null;
  const view = {
    ...instanceView({
      id: instanceId,
      definitionId,
      definitionKey: process.id,
      tenant,
      businessKey: typeof businessKey === 'string' ? businessKey : null,
      // An instance that has been deleted already must have ended, with a retention of zero.
      isEnded: reading === undefined || reading.summary.endedAt !== null,
    }),
    links: [{ method: 'GET', href: hrefOf(request, `process-instance/${instanceId}`), rel: 'self' }],
    ...(request.body.flag('withVariablesInReturn') === true
      ? { variables: writeVariables(withSentTimes(process.rules, reading?.realVariables ?? variables)) }
      : {}),
  };
  return jsonAnswer(200, view);
}

const INSTRUCTION_FIELDS = ['type', 'activityId', 'transitionId', 'variables'];

/** Reads the start elements, and merges the variables of all instructions. A variable with the field `local` is refused. */
function readStartInstructions(
  fields: CamundaFields,
  process: ProcessDefinition,
): { readonly elementIds: readonly string[]; readonly variables: Context } {
  const elementIds: string[] = [];
  let variables: Context = {};
  const given = instructionsOf(fields.raw('startInstructions'), (why) =>
    fields.refuse('startInstructions', why),
  );
  for (const [index, entry] of given.entries()) {
    const place = `startInstructions[${index}].`;
    const instruction = new CamundaFields(entry, INSTRUCTION_FIELDS, place);
    elementIds.push(elementOf(instruction, process, fields));
    variables = { ...variables, ...readVariables(instruction.raw('variables'), `${place}variables`) };
  }
  return { elementIds, variables };
}

/** The flow node or sequence flow at which the instruction's token begins. */
export function elementOf(
  instruction: CamundaFields,
  process: ProcessDefinition,
  request: CamundaFields,
): string {
  const type = instruction.text('type');
  if (type !== 'startBeforeActivity' && type !== 'startAfterActivity' && type !== 'startTransition')
    throw instruction.refuse('type', 'must be startBeforeActivity, startAfterActivity or startTransition');
  const field = type === 'startTransition' ? 'transitionId' : 'activityId';
  const id = instruction.text(field);
  if (id === null) throw instruction.refuse(field, 'is missing');
  const { first, last } = spanWithListeners(process, id);
  if (type === 'startBeforeActivity' && request.flag('skipCustomListeners') !== true) return first;
  const outgoing = type === 'startAfterActivity' ? process.nodes.get(last)?.outgoing : undefined;
  if (outgoing === undefined) return id;
  const [flowId] = outgoing;
  if (flowId !== undefined && outgoing.length === 1) return flowId;
  throw instruction.refuse(
    field,
    `${quoteText(id)} has ${outgoing.length} outgoing sequence flows, and needs one`,
  );
}

/**
 * Returns the first and the last node that stand for an activity, whose listeners are tasks before and after it.
 * A process of another dialect starts at the activity itself.
 */
function spanWithListeners(
  { nodes, marks }: ProcessDefinition,
  id: string,
): { readonly first: string; readonly last: string } {
  if (marks === undefined) return { first: id, last: id };
  const outer = nodes.has(id + SCOPE_SUFFIX) ? id + SCOPE_SUFFIX : id;
  let last = outer;
  for (let number = 1; nodes.has(`${outer}.after.${number}`); number += 1) last = `${outer}.after.${number}`;
  return { first: nodes.has(`${outer}.before.1`) ? `${outer}.before.1` : outer, last };
}

/** Matches the id of a task that stands for an execution listener (definitions/vendors/listener-tasks.ts). */
const LISTENER_TASK_ID = /\.(?:before|after|take)\.\d+$/;

/** Logs that `skipCustomListeners` was not honoured, if the process has listeners. The flag is not refused, so that Camunda's programs keep working. */
export function warnOfListeners({ log }: Services, process: ProcessDefinition, instanceId: string): void {
  const hasListeners = [...process.nodes.values()].some(
    (node) => LISTENER_TASK_ID.test(node.id) || (node.kind === 'userTask' && node.listeners !== undefined),
  );
  if (hasListeners) log.warn('compat.listeners-not-skipped', { instanceId, processId: process.id });
}

function refuseUnsupported(fields: CamundaFields): void {
  if (fields.text('caseInstanceId') !== null) {
    throw fields.refuse('caseInstanceId', 'is not supported: there are no cases');
  }
  if (fields.flag('skipIoMappings') === true) {
    throw fields.refuse('skipIoMappings', 'is not supported: mappings are part of the model');
  }
}

const access = { grant: 'deployments:read', checksScope: true } as const;

export const definitionRoutes = [
  ...listRoutes('process-definition', FILTERS, matching, SORT_KEYS, definitionView),
  ...PATHS.flatMap((path) => [
    route('GET', path, access, async (services, call) =>
      jsonAnswer(200, definitionView(await findLive(services, call))),
    ),
    route('GET', `${path}/xml`, access, async (services, call) =>
      jsonAnswer(200, xmlView(await findLive(services, call))),
    ),
    route(
      'POST',
      `${path}/start`,
      { ...access, grant: 'messages:send', body: bodyFields(START_FIELDS) },
      start,
    ),
  ]),
];
