/**
 * Applies the process, version and tenant filters of a topic in a poll.
 *
 * Tasks are claimed by channel, so a filter cannot select single tasks. It is evaluated before the claim, against the live
 * definitions that can send to the topic:
 *
 * - If all of them match, the poll runs as if it had no filter.
 * - If none matches, the poll runs without this topic, and still waits for the requested time.
 * - If only some match, the poll is refused. Locking and unlocking the other tasks would keep them from their workers.
 *
 * T1 A task that does not match never reaches the client. If its deployment became live during the poll, it is unlocked at once.
 */
import { quoteText } from '../../../../base/quote-text.ts';
import { TurnBudget } from '../../../../definitions/feel.ts';
import type { FlowNode, ProcessDefinition, SendDefinition } from '../../../../definitions/model/model.ts';
import { isInScope, type Scope } from '../../../../engine/ports/scope.ts';
import type { CompatTask } from '../../../../engine/store/camunda/tasks.ts';
import type { Services } from '../../services.ts';
import { liveDefinitions } from '../shared/live-definitions.ts';
import type { CamundaFields } from './camunda-request.ts';
import { definitionIdOf } from './engine-ids.ts';
import { inAll, tenantsOf } from './engine-queries.ts';

/** The origin of a task, or of a definition that can create one. */
type TaskOrigin = Pick<CompatTask, 'tenant' | 'version' | 'deploymentId' | 'processId'>;

/** A task must match each field that is not null. */
export interface TopicFilter {
  readonly tenants: readonly string[] | null;
  readonly definitionIds: readonly string[] | null;
  readonly processIds: readonly string[] | null;
  readonly version: string | null;
}

/** These filters depend on the instance and not on the task's origin, so they cannot be decided before the claim. */
const OF_INSTANCES = ['businessKey', 'processVariables'] as const;

export const TOPIC_FILTERS = [
  ...OF_INSTANCES,
  'processDefinitionId',
  'processDefinitionIdIn',
  'processDefinitionKey',
  'processDefinitionKeyIn',
  'processDefinitionVersionTag',
  'tenantIdIn',
  'withoutTenantId',
] as const;

/** Returns null if the topic has no filter. @throws EngineError SUTRA.COMPAT.REQUEST_INVALID for a filter that cannot be applied */
export function readTopicFilter(fields: CamundaFields): TopicFilter | null {
  for (const name of OF_INSTANCES) {
    if (isNothing(fields.raw(name))) continue;
    throw fields.refuse(
      name,
      'is not supported: workers choose by topic, and the tasks of a topic are not told apart by what their instances hold',
    );
  }
  const filter: TopicFilter = {
    tenants: tenantsOf(fields, listOf(fields, 'tenantIdIn')),
    definitionIds: either(fields, 'processDefinitionId', 'processDefinitionIdIn'),
    processIds: either(fields, 'processDefinitionKey', 'processDefinitionKeyIn'),
    version: optionalText(fields, 'processDefinitionVersionTag'),
  };
  return Object.values(filter).every((part) => part === null) ? null : filter;
}

/** A version tag matches that of the process, or the version label of its package. */
export function isMatch(
  filter: TopicFilter | null,
  origin: TaskOrigin,
  process: ProcessDefinition | undefined,
): boolean {
  if (filter === null) return true;
  const { tenants, definitionIds, processIds, version } = filter;
  return (
    (tenants === null || tenants.includes(origin.tenant)) &&
    (definitionIds === null || definitionIds.includes(definitionIdOf(origin, origin))) &&
    (processIds === null || processIds.includes(origin.processId)) &&
    (version === null || version === process?.versionTag || version === origin.version)
  );
}

/** Returns the topics whose filter matches no live definition. @throws SUTRA.COMPAT.REQUEST_INVALID if only some match */
export async function findUnmatchedTopics(
  services: Services,
  topics: readonly { topicName: string; fields: CamundaFields; filter: TopicFilter | null }[],
  scope: Scope,
): Promise<ReadonlySet<string>> {
  const unmatched = new Set<string>();
  const filtered = topics.filter(({ filter }) => filter !== null);
  if (filtered.length === 0) return unmatched;
  const definitions = await liveDefinitions(services, null);
  for (const { topicName, fields, filter } of filtered) {
    const origins = definitions
      .filter(({ deployment: { tenant, module } }) =>
        isInScope(scope, { tenant, module, channel: topicName }),
      )
      .filter(({ process }) => canSendTo(process, topicName))
      .map(({ process, deployment: { id, tenant, version } }) => ({
        process,
        tenant,
        version,
        deploymentId: id,
        processId: process.id,
      }));
    const others = origins.filter((origin) => !isMatch(filter, origin, origin.process));
    if (others.length === origins.length) unmatched.add(topicName);
    else if (others[0] !== undefined) {
      const other = definitionIdOf(others[0], others[0]);
      throw fields.refuse(
        'topicName',
        `${quoteText(topicName)} has tasks that this topic's filters leave out (of ${other}): workers choose by topic here, so give them a topic of their own`,
      );
    }
  }
  return unmatched;
}

/** Whether a task or event of the process may send to the channel, because it names the channel or computes one at run time. */
function canSendTo(process: ProcessDefinition, channel: string): boolean {
  for (const node of process.nodes.values()) {
    for (const target of targetsOf(node)) if (target === null || target === channel) return true;
  }
  return false;
}

/** Returns the channels that a node sends to. An entry is null if the channel is known only at run time. */
function targetsOf(node: FlowNode): readonly (string | null)[] {
  switch (node.kind) {
    case 'serviceTask':
    case 'businessRuleTask':
      if (node.job?.type) return [null];
      return node.implementation.kind === 'channel' ? [node.implementation.channel] : [];
    case 'sendTask':
      return [targetOf(node.send)];
    case 'intermediateThrowEvent':
    case 'endEvent':
      return node.results.flatMap((result) => (result.kind === 'message' ? [targetOf(result.send)] : []));
    default:
      return [];
  }
}

function targetOf({ channel, destination }: SendDefinition): string | null {
  if (channel !== null || destination === null || destination.names.length > 0) return channel;
  const value = destination.evaluate(() => undefined, new TurnBudget(0));
  return typeof value === 'string' ? value : null;
}

function either(fields: CamundaFields, name: string, listName: string): readonly string[] | null {
  return inAll(optionalText(fields, name), listOf(fields, listName));
}

/** Reads an optional filter. Clients send an empty string or list for a filter that they do not use. */
function optionalText(fields: CamundaFields, name: string): string | null {
  return isNothing(fields.raw(name)) ? null : fields.text(name);
}

function listOf(fields: CamundaFields, name: string): readonly string[] | null {
  return isNothing(fields.raw(name)) ? null : fields.texts(name);
}

/** Clients send one of these values for a filter that they do not use. */
function isNothing(value: unknown): boolean {
  if (value === null || value === false || value === '') return true;
  return typeof value === 'object' && Object.keys(value).length === 0;
}
