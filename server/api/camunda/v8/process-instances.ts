/** `GET /v2/process-instances/{key}` and its cancellation. */
import { EngineError } from '../../../../base/engine-error.ts';
import type { CalledInstanceRow } from '../../../../engine/store/queries/called-instances.ts';
import { countLiveInstances } from '../../../../engine/store/queries/compat-instances.ts';
import { readInstanceStanding, type InstanceStanding } from '../../../../engine/store/queries/compat-jobs.ts';
import { jsonAnswer, type Answer } from '../../http/answer.ts';
import type { Services } from '../../services.ts';
import { notFound, type CamundaCall, type PathParams } from '../shared/camunda-route.ts';
import { calledAmong } from '../shared/instance-ids.ts';
import { definitionOf } from './definitions.ts';
import { idOf, keyOf } from './keys.ts';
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
  const [called] = await calledAmong(services.database, [instanceId]);
  const standing = await (called === undefined
    ? readInstanceStanding(services.database, instanceId)
    : standingOf(services, called));
  if (standing === null) throw noInstance(params);
  const { deploymentId, processId, status, createdAt, endedAt, hasIncident } = standing;
  const definition = await definitionOf(services, standing);
  const name = (await services.deployments.model(deploymentId))?.processes.get(processId)?.name ?? processId;
  return jsonAnswer(200, {
    processInstanceKey: params['processInstanceKey'],
    ...(called && {
      parentProcessInstanceKey: keyOf(called.parentId),
      rootProcessInstanceKey: keyOf(called.instanceId),
    }),
    ...definition,
    processDefinitionName: name,
    state: STATES[status],
    startDate: createdAt.toISOString(),
    ...(endedAt === null ? {} : { endDate: endedAt.toISOString() }),
    hasIncident,
    tags: [],
  });
}

async function standingOf({ database }: Services, called: CalledInstanceRow): Promise<InstanceStanding> {
  const count = await countLiveInstances(database, { scope: null, ids: [called.id], hasIncident: true });
  return { ...called, failureCode: null, hasIncident: count > 0 };
}

/** As in Camunda 8, only a root can be cancelled. */
async function cancelInstance(
  services: Services,
  { caller, params, body }: CamundaCall<RequestBody>,
): Promise<void> {
  const reference = body.optionalReference('operationReference');
  const [called] = await calledAmong(services.database, [instanceIdOf(params)]);
  if (called?.endedAt === null) {
    const message = `Process instance ${keyOf(called.id)} was created by a parent process instance; cancel the root process instance ${keyOf(called.instanceId)} instead.`;
    throw new EngineError('SUTRA.COMPAT.NOT_ROOT', message);
  }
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
