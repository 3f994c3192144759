/** `GET /v2/process-instances/{key}` and its cancellation. */
import { readInstanceStanding, type InstanceStanding } from '../../../../engine/store/queries/compat-jobs.ts';
import { jsonAnswer, noContent, type Answer } from '../../http/answer.ts';
import type { Route } from '../../http/route.ts';
import type { Services } from '../../services.ts';
import { notFound, type CamundaCall, type PathParams } from '../shared/camunda-route.ts';
import type { Definitions } from './definitions.ts';
import { idOf } from './keys.ts';
import { route } from './protocol.ts';
import { optionalBody, type RequestBody } from './request-body.ts';

/** One that has failed can be repaired and go on: there it is active, with an incident. */
const STATES = {
  running: 'ACTIVE',
  failed: 'ACTIVE',
  completed: 'COMPLETED',
  terminated: 'TERMINATED',
} as const satisfies Readonly<Record<InstanceStanding['status'], string>>;

export function processInstanceRoutes(services: Services, definitions: Definitions): readonly Route[] {
  const path = 'process-instances/{processInstanceKey}';
  const body = optionalBody(['operationReference']);
  return [
    route('GET', path, { grant: 'read' }, ({ params }) => getInstance(services, definitions, params)),
    route('POST', `${path}/cancellation`, { grant: 'instances:write', body }, (call) =>
      cancelInstance(services, call),
    ),
  ];
}

async function getInstance(
  services: Services,
  definitions: Definitions,
  params: PathParams,
): Promise<Answer> {
  const instanceId = instanceIdOf(params);
  const standing = await readInstanceStanding(services.database, instanceId);
  if (standing === null) throw noInstance(params);
  const { deploymentId, processId, status, createdAt, endedAt, hasIncident } = standing;
  const definition = await definitions.of(deploymentId, processId);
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
): Promise<Answer> {
  const reference = body.optionalReference('operationReference');
  const reason = `cancelled over /v2${reference === null ? '' : `, operationReference ${reference}`}`;
  await services.instances.by(caller.principal).run(instanceIdOf(params), { kind: 'cancel', reason }, reason);
  return noContent;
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
