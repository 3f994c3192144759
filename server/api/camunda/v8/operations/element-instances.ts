/**
 * Camunda 8's `element-instances` resource. The active ones are read from the instance, and the ended ones from its history.
 * `active-element-instances.ts` says which ids they have.
 */
import { getOrAdd } from '../../../../../base/get-or-add.ts';
import type { FlowNode } from '../../../../../definitions/model/model.ts';
import { MAX_RUNS } from '../../../../../engine/core/semantics/loops.ts';
import type { FoundInstance } from '../../../../../engine/store/camunda/search.ts';
import { listUserTasks } from '../../../../../engine/store/queries/user-tasks.ts';
import { findReceipts } from '../../../../../engine/store/tasks/receipts.ts';
import type { Services } from '../../../services.ts';
import { notFound } from '../../shared/camunda-route.ts';
import { activitiesOf, type FoundActivity } from '../../shared/lists/activity-history.ts';
import {
  exists,
  findOne,
  insideInstances,
  isIn,
  openIncidentsOf,
  type Criterion,
  type Reader,
} from '../../shared/lists/listing.ts';
import { answerOf } from '../answers.ts';
import { definitionOf } from '../definitions.ts';
import { innerIdOf, innerKeyOf, keyOf } from '../keys.ts';
import { route } from '../protocol.ts';
import {
  byDefinitionKey,
  byTenant,
  byText,
  is,
  key,
  search,
  searchBody,
  textTest,
  time,
  type Resource,
} from '../search.ts';
import { longKeyOf } from '../short-keys.ts';
import { activeIdsOf, EVERY_TASK, idOfToken, instanceIdAround } from './active-element-instances.ts';

interface FoundElement extends FoundInstance {
  /** All ids that name the element instance. The first is shown. `id` only orders the rows. */
  readonly ids: readonly string[];
  readonly elementId: string;
  readonly elementName: string;
  readonly type: string;
  readonly state: 'ACTIVE' | 'COMPLETED' | 'TERMINATED';
  readonly enteredAt: Date;
  readonly leftAt: Date | null;
  readonly incidentId: string | null;
}

/** No token has a number this high. Above it are those of visits that name no token, and of elements that have no visit. */
const UNNAMED = 2 ** 40;

const TYPES: Readonly<Record<string, string>> = {
  event: 'EVENT_SUB_PROCESS',
  adHoc: 'AD_HOC_SUB_PROCESS',
  complexGateway: 'UNKNOWN',
};

function factsOf(node: FlowNode, isLoop: boolean): Pick<FoundElement, 'elementId' | 'elementName' | 'type'> {
  const named = TYPES[node.kind === 'subProcess' ? node.variant.kind : node.kind];
  const type = isLoop ? 'MULTI_INSTANCE_BODY' : (named ?? node.kind.replace(/[A-Z]/g, '_$&').toUpperCase());
  return { elementId: node.id, elementName: node.name ?? node.id, type };
}

const elementInstances = insideInstances<FoundElement>(async (instance, reader) => {
  const visits = await activitiesOf(instance, reader);
  const active = instance.endedAt === null ? await activeRows(instance, visits, reader) : [];
  return [...(await endedRows(instance, visits, reader)), ...active].sort((one, other) =>
    one.id < other.id ? -1 : 1,
  );
});

async function endedRows(
  instance: FoundInstance,
  visits: readonly FoundActivity[],
  { services }: Reader,
): Promise<FoundElement[]> {
  const { id, rootId: instanceId, callId } = instance;
  const filter = { instanceId, callId, outcomes: ['completed', 'canceled'] } as const;
  const page = { order: 'created', limit: MAX_RUNS, cursor: null } as const;
  const hasUserTasks = visits.some(({ node }) => node.kind === 'userTask');
  const tasks = hasUserTasks ? (await listUserTasks(services.database, EVERY_TASK, filter, page)).rows : [];
  const userTaskIds = new Map<unknown, string>(tasks.map((task) => [task.tokenId, task.id]));
  return visits
    .filter(({ leftAt }) => leftAt !== null)
    .map(({ node, isLoop, task, report, occurrence, enteredAt, leftAt, isCanceled }) => {
      const taskId =
        userTaskIds.get(report?.['tokenId'] ?? task.tokenId) ?? task.userTaskId ?? report?.['taskId'];
      return {
        ...instance,
        ...factsOf(node, isLoop),
        id: idOfToken(id, occurrence),
        ids: [
          ...(typeof taskId === 'string' ? [taskId] : []),
          idOfToken(id, task.tokenId ?? UNNAMED + occurrence),
        ],
        state: isCanceled ? 'TERMINATED' : 'COMPLETED',
        enteredAt,
        leftAt,
        incidentId: null,
      };
    });
}

/** Each active element takes its time from the open visit of its token, or else from the earliest one that names no token. */
async function activeRows(
  instance: FoundInstance,
  visits: readonly FoundActivity[],
  reader: Reader,
): Promise<FoundElement[]> {
  const open = new Map<number | string, FoundActivity[]>();
  for (const visit of visits)
    if (visit.leftAt === null) getOrAdd(open, visit.task.tokenId ?? visit.node.id, () => []).push(visit);
  const incidents = instance.hasIncident ? await openIncidentsOf(reader, instance.id) : [];
  const incidentIds = new Map(incidents.map(({ id, subjectId, elementId }) => [subjectId ?? elementId, id]));
  const reading = await reader.read(instance.id);
  return [...(await activeIdsOf(instance, reader))].flatMap(([element, ids]): FoundElement[] => {
    const node = reading?.process?.nodes.get(element.elementId);
    if (reading === undefined || node === undefined) return [];
    const visit = (open.get(element.tokenId) ?? open.get(node.id))?.shift();
    return [
      {
        ...instance,
        ...factsOf(node, element.isLoop),
        id: idOfToken(instance.id, visit?.occurrence ?? UNNAMED + element.tokenId),
        ids,
        state: 'ACTIVE',
        enteredAt: visit?.enteredAt ?? reading.summary.updatedAt,
        leftAt: null,
        incidentId: [...ids, ...element.failedAt].map((each) => incidentIds.get(each)).find(Boolean) ?? null,
      },
    ];
  });
}

/** Finds the element instance of a key, and reads only the instance around it. An ended task leads to its root. */
async function byKey(services: Services, given: string): Promise<readonly Criterion<FoundElement>[]> {
  const { database } = services;
  const id = innerIdOf(await longKeyOf(database, given));
  if (id === null) return [isIn('instanceId')];
  const isNamed = { holds: ({ ids }: FoundElement) => ids.includes(id) };
  const instanceId = await instanceIdAround(services, id);
  if (instanceId !== id) return [isIn('instanceId', instanceId), isNamed];
  const filter = { ids: [id], outcomes: ['completed', 'canceled'] } as const;
  const { rows } = await listUserTasks(database, EVERY_TASK, filter, {
    order: 'created',
    limit: 1,
    cursor: null,
  });
  return [isIn('rootId', (rows[0] ?? (await findReceipts(database, [id]))[0])?.instanceId ?? ''), isNamed];
}

const resource: Resource<FoundElement> = {
  listing: elementInstances,
  idShape: /^[-0-9a-f]{36}:[0-9a-f]{16}$/,
  filters: {
    elementInstanceKey: (filter, name, services) => byKey(services, filter.text(name)),
    processInstanceKey: key('instanceId'),
    processDefinitionId: is('processId'),
    processDefinitionKey: byDefinitionKey,
    elementId: byText((row) => row.elementId),
    elementName: byText((row) => row.elementName),
    type: byText((row) => row.type),
    state: (filter, name) => {
      const states = ['ACTIVE', 'COMPLETED', 'TERMINATED'].filter(textTest(filter, name));
      return [isIn('state', ...states), ...(states.join() === 'ACTIVE' ? [exists('endedAt', false)] : [])];
    },
    hasIncident: (filter, name) =>
      filter.optionalBoolean(name) === true
        ? [isIn('hasIncident', true), exists('incidentId', true)]
        : [exists('incidentId', false)],
    incidentKey: key('incidentId'),
    startDate: time('enteredAt'),
    endDate: time('leftAt'),
    tenantId: byTenant,
  },
  orders: {
    elementInstanceKey: 'id',
    processInstanceKey: 'instanceId',
    processDefinitionId: 'processId',
    elementId: 'elementId',
    elementName: 'elementName',
    type: 'type',
    state: 'state',
    startDate: 'enteredAt',
    endDate: 'leftAt',
    tenantId: 'tenant',
  },
  view: elementView,
};

export const elementInstanceRoutes = [
  route('POST', 'element-instances/search', { grant: 'read', body: searchBody(resource) }, (services, call) =>
    search(resource, services, call),
  ),
  route(
    'GET',
    'element-instances/{elementInstanceKey}',
    { grant: 'read', checksScope: true },
    async (services, call) => {
      const { elementInstanceKey = '' } = call.params;
      const found = await findOne(
        elementInstances,
        services,
        call.scope,
        ...(await byKey(services, elementInstanceKey)),
      );
      if (found !== null) return answerOf(services, call, found, await elementView(found, services));
      throw notFound(
        `Expected to find an element instance with key ${elementInstanceKey.slice(0, 70)}, but none was found.`,
      );
    },
  ),
];

async function elementView(row: FoundElement, services: Services): Promise<object> {
  const { processDefinitionVersion: _, ...definition } = await definitionOf(services, row);
  const { ids, elementId, elementName, type, state, incidentId } = row;
  return {
    elementInstanceKey: innerKeyOf(ids[0] ?? row.id),
    processInstanceKey: keyOf(row.instanceId),
    rootProcessInstanceKey: keyOf(row.rootId),
    ...definition,
    elementId,
    elementName,
    type,
    state,
    startDate: row.enteredAt.toISOString(),
    endDate: row.leftAt?.toISOString(),
    hasIncident: incidentId !== null,
    incidentKey: incidentId === null ? undefined : keyOf(incidentId),
  };
}
