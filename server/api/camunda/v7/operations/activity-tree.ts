/** `GET process-instance/{id}/activity-instances`. Every step is committed whole, so no token is ever in a transition. */
import { getOrAdd } from '../../../../../base/get-or-add.ts';
import type { FoundIncident } from '../../../../../engine/store/camunda/search.ts';
import { jsonAnswer } from '../../../http/answer.ts';
import { activityInstanceIdOf, type ActiveElement } from '../../shared/active-elements.ts';
import { activityFacts, type ActivityFacts } from '../../shared/activity-types.ts';
import { notFound } from '../../shared/camunda-route.ts';
import { exists, findOne, instances, isIn, openIncidentsOf, Reader } from '../../shared/lists/listing.ts';
import { queryFields } from '../camunda-request.ts';
import { route } from '../protocol.ts';
import { placeOf } from './search.ts';

export const activityTreeRoute = route(
  'GET',
  'process-instance/{id}/activity-instances',
  { grant: 'read', query: queryFields([]) },
  async (services, { params: { id: given = '' }, scope }) => {
    const reader = new Reader(services);
    const instance = await findOne(
      instances,
      services,
      scope,
      isIn('instanceId', given),
      exists('endedAt', false),
    );
    const reading = instance && (await reader.read(instance.id));
    if (!instance || !reading?.process)
      throw notFound(`Process instance with id ${given.slice(0, 100)} does not exist`);
    const { id } = instance;
    const { process } = reading;
    const { processDefinitionId } = await placeOf(services, instance);
    // An incident is matched to an element by its idempotency key, or else by element id. Unmatched incidents go to the process.
    const left = new Map<string | null, FoundIncident[]>();
    for (const incident of await openIncidentsOf(reader, id))
      getOrAdd(left, incident.idempotencyKey ?? incident.elementId, () => []).push(incident);
    const children = new Map<number | null, ActiveElement[]>();
    for (const element of reading.active().elements)
      getOrAdd(children, element.parentTokenId, () => []).push(element);

    const treeOf = (element: ActiveElement | null, facts: ActivityFacts, parentId: string | null): object => {
      const ownId = activityInstanceIdOf(id, element);
      const childActivityInstances = (children.get(element?.tokenId ?? null) ?? []).flatMap((child) => {
        const node = process.nodes.get(child.elementId);
        return node === undefined ? [] : [treeOf(child, activityFacts(node, child.isLoop), ownId)];
      });
      const keys = element === null ? [...left.keys()] : [...element.keys, ...element.failedAt];
      const incidents = keys.flatMap((key) => left.get(key)?.splice(0) ?? []);
      return {
        id: ownId,
        parentActivityInstanceId: parentId,
        ...facts,
        name: facts.activityName,
        processInstanceId: id,
        processDefinitionId,
        childActivityInstances,
        childTransitionInstances: [],
        executionIds: [id],
        incidentIds: incidents.map((incident) => incident.id),
        incidents: incidents.map((incident) => ({ id: incident.id, activityId: incident.elementId })),
      };
    };
    const facts = {
      activityId: processDefinitionId,
      activityName: process.name,
      activityType: 'processDefinition',
    };
    return jsonAnswer(200, treeOf(null, facts, null));
  },
);
