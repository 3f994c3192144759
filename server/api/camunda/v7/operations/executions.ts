/** Executions and their event subscriptions. A live instance is its only execution. */
import { startPointsOf } from '../../../../../definitions/model/model.ts';
import { channelOfMessage } from '../../../../../definitions/model/vendor-model.ts';
import { isInScope } from '../../../../../engine/ports/scope.ts';
import type { FoundInstance } from '../../../../../engine/store/camunda/search.ts';
import type { Services } from '../../../services.ts';
import type { Subscription } from '../../shared/active-elements.ts';
import {
  exists,
  insideInstances,
  instances,
  isIn,
  meets,
  type Listing,
  type Search,
} from '../../shared/lists/listing.ts';
import { tenantIdOf } from '../engine-ids.ts';
import { byDefinition, byVariables, flag, is, queryRoutes, TENANT_FILTERS, type Filter } from './search.ts';

type CaughtEvent = Omit<Subscription, 'waitId'>;

/** The subscription of a start event belongs to no instance. */
interface FoundSubscription extends CaughtEvent {
  readonly id: string;
  readonly tenant: string;
  readonly instanceId: string | null;
}

function isNamed({ eventType, eventName }: CaughtEvent, wanted: string): boolean {
  return eventName === (eventType === 'message' ? channelOfMessage(wanted) : wanted);
}

function subscribedTo(type: Subscription['eventType']): Filter<FoundInstance> {
  return (fields, name) => {
    const wanted = fields.text(name) ?? '';
    return [
      {
        holdsIn: (reading) =>
          reading.active().subscriptions.some((each) => each.eventType === type && isNamed(each, wanted)),
      },
    ];
  };
}

const executions = queryRoutes<FoundInstance>({
  path: 'execution',
  listing: instances,
  always: [exists('endedAt', false)],
  byId: (id) => [isIn('instanceId', id)],
  filters: {
    processInstanceId: is('instanceId'),
    businessKey: is('currentBusinessKey'),
    processDefinitionId: byDefinition,
    processDefinitionKey: is('processId'),
    activityId: (fields, name) => {
      const wanted = fields.text(name);
      return [{ holdsIn: ({ active }) => active().elements.some(({ elementId }) => elementId === wanted) }];
    },
    messageEventSubscriptionName: subscribedTo('message'),
    signalEventSubscriptionName: subscribedTo('signal'),
    variables: byVariables,
    processVariables: byVariables,
    active: flag(isIn('isPaused', false)),
    suspended: flag(isIn('isPaused', true)),
    ...TENANT_FILTERS,
  },
  orders: { instanceId: 'instanceId', definitionKey: 'processId', tenantId: 'tenant' },
  view: ({ id, tenant }) =>
    Promise.resolve({ id, processInstanceId: id, ended: false, tenantId: tenantIdOf(tenant) }),
});

const ofInstances = insideInstances<FoundInstance & CaughtEvent>(async (instance, reader) => {
  const reading = await reader.read(instance.id);
  if (reading === undefined) return [];
  return reading.active().subscriptions.map((each) => ({
    ...instance,
    ...each,
    id: `${instance.id}:${each.waitId}`,
  }));
});

/** The subscriptions of the active deployments' start events that the search matches. */
function ofStartEvents(
  { deployments }: Services,
  { scope, criteria }: Search<FoundSubscription>,
): readonly FoundSubscription[] {
  const rows: FoundSubscription[] = [];
  for (const { state, model } of deployments.live()) {
    if (state !== 'active' || !isInScope(scope, model.identity)) continue;
    for (const [index, { nodeId, event }] of [...model.processes.values()].flatMap(startPointsOf).entries()) {
      const place = {
        id: `${model.deploymentId}:${index}`,
        tenant: model.identity.tenant,
        instanceId: null,
        elementId: nodeId,
      };
      if (event.kind === 'message')
        rows.push({ eventType: event.kind, eventName: event.source.channel, ...place });
      if (event.kind === 'signal') rows.push({ eventType: event.kind, eventName: event.name, ...place });
      if (event.kind === 'conditional') rows.push({ eventType: event.kind, eventName: null, ...place });
    }
  }
  return rows.filter((row) => criteria.every((each) => meets(row, each)));
}

function inLiveInstances(search: Search<FoundSubscription>): Search<FoundInstance & CaughtEvent> {
  return { ...search, criteria: [exists('endedAt', false), ...search.criteria] };
}

/** The subscriptions of start events come first, unless the search is ordered by tenant, which is the only order. */
const allSubscriptions: Listing<FoundSubscription> = {
  find: async (services, search, offset, limit) => {
    const waiting = await ofInstances.find(services, inLiveInstances(search), 0, offset + limit);
    const rows = [...ofStartEvents(services, search), ...waiting];
    for (const { isDescending } of search.orders.slice(0, 1))
      rows.sort(
        (one, other) =>
          (Number(one.tenant > other.tenant) - Number(one.tenant < other.tenant)) * (isDescending ? -1 : 1),
      );
    return rows.slice(offset, offset + limit);
  },
  count: async (services, search, limit) => {
    const { count, isCut } = await ofInstances.count(services, inLiveInstances(search), limit);
    return { count: count + ofStartEvents(services, search).length, isCut };
  },
};

const subscriptions = queryRoutes<FoundSubscription>({
  path: 'event-subscription',
  listing: allSubscriptions,
  isGetOnly: true,
  filters: {
    eventSubscriptionId: is('id'),
    eventName: (fields, name) => {
      const wanted = fields.text(name) ?? '';
      return [{ holds: (row) => isNamed(row, wanted) }];
    },
    eventType: (fields, name) => {
      const type = fields.text(name);
      if (type === 'message' || type === 'signal' || type === 'conditional') return [isIn('eventType', type)];
      throw fields.refuse(name, 'must be message, signal or conditional');
    },
    executionId: is('instanceId'),
    processInstanceId: is('instanceId'),
    activityId: is('elementId'),
    ...TENANT_FILTERS,
  },
  orders: { tenantId: 'tenant' },
  view: ({ id, eventType, eventName, instanceId, elementId, tenant }) =>
    Promise.resolve({
      id,
      eventType,
      eventName,
      executionId: instanceId,
      processInstanceId: instanceId,
      activityId: elementId,
      createdDate: null,
      tenantId: tenantIdOf(tenant),
    }),
});

export const executionRoutes = [...executions, ...subscriptions];
