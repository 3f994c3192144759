/**
 * `POST /v2/process-instances`: starts a process.
 *
 * P1 An earlier version starts instances only if its package records it (`versions.ts`), and while the process has an active one.
 * P2 With `awaitCompletion`, an error while waiting does not undo the start: the instance is not cancelled.
 */
import { EngineError } from '../../../../base/engine-error.ts';
import type { Context } from '../../../../definitions/data/values/value.ts';
import { withSentTimes } from '../../../../definitions/model/time/sent-times.ts';
import type { Requester } from '../../../../engine/intake/process-starts.ts';
import { isInScope, type Scope } from '../../../../engine/ports/scope.ts';
import { readInstanceStanding } from '../../../../engine/store/camunda/jobs.ts';
import { listDefinitionVersions, type StoredVersion } from '../../../../engine/store/camunda/versions.ts';
import { afterCommit } from '../../../../engine/store/driver/connection-errors.ts';
import { readDeployment } from '../../../../engine/store/queries/deployments.ts';
import { jsonAnswer, type Answer } from '../../http/answer.ts';
import { requesterOf } from '../../http/requester.ts';
import type { Services } from '../../services.ts';
import { notFound, type CamundaCall } from '../shared/camunda-route.ts';
import { readInstanceState } from '../shared/instance-reading.ts';
import { liveDefinitions, type LiveDefinition } from '../shared/live-definitions.ts';
import { instructionsOf, startingAt } from '../shared/start-instructions.ts';
import { present } from './answers.ts';
import { awaitEnd, type AwaitedInstance } from './await-end.ts';
import { definitionOf, nameOf, processOfKey } from './definitions.ts';
import { keyOf } from './keys.ts';
import { route } from './protocol.ts';
import { invalidRequest, requiredBody, RequestBody } from './request-body.ts';
import { tenantOf, tenantOfRequest } from './tenants.ts';

const FIELDS = [
  'processDefinitionId',
  'processDefinitionVersion',
  'processDefinitionKey',
  'variables',
  'tenantId',
  'operationReference',
  'startInstructions',
  'runtimeInstructions',
  'awaitCompletion',
  'fetchVariables',
  'requestTimeout',
  'tags',
];

const LATEST = -1;
const MAX_VARIABLES = 1_000;

interface Wanted {
  readonly processId: string;
  readonly tenant: string;
  /** Null stands for whichever module has the process. */
  readonly module: string | null;
  /** Without it, the active deployment starts the instance. */
  readonly deploymentId?: string;
  readonly scope: Scope;
}

interface Begun {
  readonly instanceId: string;
  readonly deploymentId: string;
  readonly processId: string;
  /** How long the caller waits for the instance's end, or null if it does not wait. */
  readonly waitMs: number | null;
  readonly fetchVariables: readonly string[];
}

export const startProcessRoute = route(
  'POST',
  'process-instances',
  { grant: 'messages:send', body: requiredBody(FIELDS) },
  start,
);

async function start(services: Services, call: CamundaCall<RequestBody>): Promise<Answer> {
  const { instanceId, deploymentId, processId, waitMs, fetchVariables } = await begin(services, call);
  call.releaseBody();
  const owner = { deploymentId, rootId: instanceId };
  const definition = await afterCommit(definitionOf(services, { deploymentId, processId }));
  const view = {
    ...definition,
    processInstanceKey: keyOf(instanceId),
    variables: {},
    tags: [],
    businessId: undefined,
  };
  const [started = {}] = await afterCommit(present(services, call, [[owner, view]]));
  if (waitMs === null) return jsonAnswer(200, started);
  const instance = { instanceId, key: String(started['processInstanceKey']) };
  await afterCommit(awaitEnd(services, instance, waitMs, call.signal));
  return jsonAnswer(200, {
    ...started,
    variables: await afterCommit(resultOf(services, instance, fetchVariables)),
  });
}

/** Starts the instance. It is a separate function so that its variables leave memory while the request awaits the end. */
async function begin(services: Services, call: CamundaCall<RequestBody>): Promise<Begun> {
  const { body, caller, headers } = call;
  const { scope, ...placed } = startingAt(call, elementsOf(body));
  refuseWhatIsNotDone(body);
  const variables = body.variables();
  const waitMs = waitOf(services, body);
  const fetchVariables = body.optionalTexts('fetchVariables', MAX_VARIABLES) ?? [];
  const wanted = body.has('processDefinitionKey')
    ? await byKey(services, body, scope)
    : await byId(services, body, scope);
  const instanceId = await startWanted(
    services,
    { ...wanted, ...placed },
    variables,
    requesterOf({ caller, headers }),
  );
  const deploymentId = await afterCommit(deploymentStarted(services, wanted, instanceId));
  return { instanceId, deploymentId, processId: wanted.processId, waitMs, fetchVariables };
}

function elementsOf(body: RequestBody): readonly string[] {
  return instructionsOf(body.raw('startInstructions'), (why) => body.refusal('startInstructions', why)).map(
    (given, index) => new RequestBody(given, ['elementId'], `startInstructions[${index}]`).text('elementId'),
  );
}

function refuseWhatIsNotDone(body: RequestBody): void {
  body.optionalReference('operationReference');
  body.refuseUnlessEmpty('runtimeInstructions', 'are not supported');
  body.refuseUnlessEmpty('tags', 'are not kept here: put them into a variable');
}

/** Returns how long to wait for the instance's end, or null if the caller does not wait. */
function waitOf({ settings }: Services, body: RequestBody): number | null {
  const requestTimeoutMs = body.optionalInteger('requestTimeout') ?? 0;
  if (body.optionalBoolean('awaitCompletion') !== true) return null;
  const { maxAsyncResponseTimeoutMs } = settings.externalTask;
  if (requestTimeoutMs < 0 || requestTimeoutMs > maxAsyncResponseTimeoutMs) {
    throw body.refusal(
      'requestTimeout',
      `is ${requestTimeoutMs}; from 0 to ${maxAsyncResponseTimeoutMs} are taken, as sutra.external-task.max-async-response-timeout says`,
      requestTimeoutMs < 0
        ? {}
        : { ceiling: 'sutra.external-task.max-async-response-timeout', value: requestTimeoutMs },
    );
  }
  return requestTimeoutMs === 0 ? maxAsyncResponseTimeoutMs : requestTimeoutMs;
}

async function byId(services: Services, body: RequestBody, scope: Scope): Promise<Wanted> {
  const processId = body.text('processDefinitionId');
  const version = body.optionalInteger('processDefinitionVersion') ?? LATEST;
  const tenant = tenantOfRequest(body.optionalText('tenantId'));
  const wanted = { processId, tenant, module: null, scope };
  if (version === LATEST) return wanted;
  const latest = await latestOf(services, wanted);
  // If the process has no active definition, the start itself reports the error.
  if (latest === undefined) return wanted;
  if (latest.model.versions !== undefined) {
    const all = await listDefinitionVersions(services.database, [tenant], [nameOf('process', processId)]);
    return ofVersion(
      services,
      wanted,
      version,
      all.find(({ number }) => number === version),
    );
  }
  if (version === latest.versionNumber) return { ...wanted, module: latest.model.identity.module };
  throw notLatest('processDefinitionVersion', `version ${version}`, latest.versionNumber);
}

async function byKey(services: Services, body: RequestBody, scope: Scope): Promise<Wanted> {
  for (const other of ['processDefinitionId', 'processDefinitionVersion']) {
    if (body.has(other) && body.raw(other) !== LATEST)
      throw body.refusal(other, 'and processDefinitionKey exclude each other');
  }
  const key = body.text('processDefinitionKey');
  const { model, processId, stored } = await processOfKey(services, key, scope);
  const { tenant, module } = model.identity;
  const tenantId = body.optionalText('tenantId');
  if (tenantId !== null && tenantOf('tenantId', tenantId) !== tenant) {
    throw body.refusal('tenantId', `is not that of process definition ${key}`);
  }
  const wanted = { processId, tenant, module, scope };
  const deployment = await readDeployment(services.database, model.deploymentId);
  if (deployment?.state === 'active') return wanted;
  const latest = await latestOf(services, wanted);
  if (stored !== undefined) return ofVersion(services, wanted, stored.number, latest && stored);
  const active = latest?.model.versions?.get(nameOf('process', processId))?.number ?? latest?.versionNumber;
  throw notLatest('processDefinitionKey', key, active ?? null);
}

/** Chooses the newest deployment that has the version, and makes it live. @throws SUTRA.COMPAT.NOT_FOUND */
async function ofVersion(
  { deployments }: Services,
  wanted: Wanted,
  number: number,
  version: StoredVersion | undefined,
): Promise<Wanted> {
  const model = version?.isDeleted === false ? await deployments.model(version.deploymentIds[0] ?? '') : null;
  if (model === null || !isInScope(wanted.scope, model.identity))
    throw notFound(
      `Expected to find version ${number} of process ${wanted.processId}, but no such version was uploaded through this API, or it is deleted.`,
    );
  await deployments.revive(model.deploymentId);
  return { ...wanted, module: model.identity.module, deploymentId: model.deploymentId };
}

async function latestOf(
  services: Services,
  { processId, tenant, scope }: Wanted,
): Promise<LiveDefinition | undefined> {
  return (await liveDefinitions(services, scope)).find(
    ({ process, deployment, isLatest }) =>
      isLatest && process.id === processId && deployment.tenant === tenant,
  );
}

/** If several modules have the process, the one that became active last starts it, as Camunda starts the latest version. */
async function startWanted(
  services: Services,
  wanted: Wanted,
  variables: Context,
  requester: Requester,
): Promise<string> {
  try {
    return (await services.starts.startProcess(wanted, variables, null, wanted.scope, requester)).instanceId;
  } catch (error) {
    if (!(error instanceof EngineError) || error.code !== 'SUTRA.PROCESS.AMBIGUOUS') throw error;
    const module = (await latestOf(services, wanted))?.model.identity.module ?? null;
    return (
      await services.starts.startProcess({ ...wanted, module }, variables, null, wanted.scope, requester)
    ).instanceId;
  }
}

function notLatest(field: string, requested: string, latest: number | null): EngineError {
  const what = latest === null ? 'none of its versions is active' : `the active version is ${latest}`;
  return invalidRequest(
    field,
    `${field}: only the active version starts instances, and ${requested} is not it; ${what}.`,
  );
}

/** Returns the started instance's deployment, or the requested one if the instance has already ended and been deleted. */
async function deploymentStarted(services: Services, wanted: Wanted, instanceId: string): Promise<string> {
  const standing = await readInstanceStanding(services.database, instanceId);
  const deploymentId =
    standing?.deploymentId ?? wanted.deploymentId ?? (await latestOf(services, wanted))?.deployment.id;
  if (deploymentId === undefined)
    throw new Error(`process ${wanted.processId} was started and is not deployed`);
  return deploymentId;
}

/** Returns the variables of an ended instance. @throws SUTRA.COMPAT.NOT_COMPLETED if they are no longer available */
async function resultOf(
  services: Services,
  { instanceId, key }: AwaitedInstance,
  fetchVariables: readonly string[],
): Promise<Context> {
  const reading = await readInstanceState(services, instanceId);
  const variables = withSentTimes(reading?.process?.rules, reading?.realVariables ?? null);
  if (variables === null) {
    throw new EngineError(
      'SUTRA.COMPAT.NOT_COMPLETED',
      `Process instance ${key} has completed, so do not start it again. Its variables are already deleted: raise sutra.instance.retention to receive them.`,
    );
  }
  if (fetchVariables.length === 0) return variables;
  return Object.fromEntries(Object.entries(variables).filter(([name]) => fetchVariables.includes(name)));
}
