/** `GET /v2/process-instances/{key}` and its cancellation. */
import { readInstanceStanding, type InstanceStanding } from '../../../../engine/store/queries/compat-jobs.ts';
import { jsonAnswer, type Answer } from '../../http/answer.ts';
import type { Services } from '../../services.ts';
import { notFound, type CamundaCall, type PathParams } from '../shared/camunda-route.ts';
import { definitionOf } from './definitions.ts';
import { idOf } from './keys.ts';
import { route, command } from './protocol.ts';
import { optionalBody, type RequestBody } from './request-body.ts';

/** One that has failed can be repaired and go on: there it is active, with an incident. */
const STATES = {
  running: 'ACTIVE',
  failed: 'ACTIVE',
  completed: 'COMPLETED',
  terminated: 'TERMINATED',
} as const satisfies Readonly<Record<InstanceStanding['status'], string>>;

const PATH = 'process-instances/{processInstanceKey}';
const cancellation = optionalBody(['operationReference']);

export const processInstanceRoutes = [
  route('GET', PATH, { grant: 'read' }, getInstance),
  command('POST', `${PATH}/cancellation`, { grant: 'instances:write', body: cancellation }, cancelInstance),
];

async function getInstance(services: Services, { params }: CamundaCall): Promise<Answer> {
  const instanceId = instanceIdOf(params);
  const standing = await readInstanceStanding(services.database, instanceId);
  if (standing === null) throw noInstance(params);
  const { deploymentId, processId, status, createdAt, endedAt, hasIncident } = standing;
  const definition = await definitionOf(services, standing);
  const name = (await services.deployments.model(deploymentId))?.processes.get(processId)?.name ?? processId;
  return jsonAnswer(200, {
    processInstanceKey: params['processInstanceKey'],
    ...definition,
    processDefinitionName: name,
    state: STATES[status],
    startDate: createdAt.toISOString(),
    ...(endedAt === null ? {} : { endDate: endedAt.toISOString() }),
    hasIncident,
    tags: [],
  });
}

async function cancelInstance(
  services: Services,
  { caller, params, body }: CamundaCall<RequestBody>,
): Promise<void> {
  const reference = body.optionalReference('operationReference');
  const reason = `cancelled over /v2${reference === null ? '' : `, operationReference ${reference}`}`;
  await services.instances.by(caller.principal).run(instanceIdOf(params), { kind: 'cancel', reason }, reason);
}

function instanceIdOf(params: PathParams): string {
  const id = idOf(params['processInstanceKey'] ?? '');
  if (id === null) throw noInstance(params);
  return id;
}

function noInstance({ processInstanceKey = '' }: PathParams): Error {
  return notFound(
    `Expected to find a process instance with key ${processInstanceKey.slice(0, 50)}, but none was found.`,
  );
}
