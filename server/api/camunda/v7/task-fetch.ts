/**
 * `POST external-task/fetchAndLock`: the task service's fetch, with Camunda's request and response fields.
 *
 * F1 A poll without `asyncResponseTimeout` is answered at once. Any other ends by that timeout.
 * F2 A task that does not reach the client is unlocked.
 */
import { traceOf } from '../../../../base/http/trace-context.ts';
import { simplifyTerms } from '../../../../channels/pull/dispatch/channel-terms.ts';
import type { LockedTask } from '../../../../channels/pull/dispatch/claim-plan.ts';
import { parseExactJson } from '../../../../definitions/data/values/exact-json.ts';
import { isContext, type Context, type Value } from '../../../../definitions/data/values/value.ts';
import { CODE_HEADER } from '../../../../definitions/model/vendor-model.ts';
import { requireChannel } from '../../../../engine/deployments/scope-checks.ts';
import { businessKeysOf } from '../../../../engine/store/camunda/instances.ts';
import { readTaskErrors } from '../../../../engine/store/camunda/tasks.ts';
import { wholeBody } from '../../../../engine/store/tasks/bodies.ts';
import type { ChannelTerms } from '../../../../engine/store/tasks/fetch.ts';
import { tasksFor, tokenRequired, type CallerTasks } from '../../caller-tasks.ts';
import { jsonAnswer, type Answer } from '../../http/answer.ts';
import { bodyFormOf } from '../../http/media-type.ts';
import type { Services } from '../../services.ts';
import { refuseRemovedNames } from '../../tenants/refuse-removed.ts';
import { shiftLoopCounter } from '../../views/loop-variables.ts';
import type { CamundaCall } from '../shared/camunda-route.ts';
import { clientIdOfTask } from '../shared/instance-ids.ts';
import { requiredFields, type CamundaFields } from './camunda-request.ts';
import { route } from './protocol.ts';
import { FETCH_FIELDS, readTopicFetch, type TopicFetchRequest } from './task-fetch-request.ts';
import { findUnmatchedTopics, isMatch } from './task-filters.ts';
import { hasLoopCounter, localVariablesOf, taskModels, type TaskModel } from './task-model.ts';
import { taskView } from './task-view.ts';
import { writeVariables } from './variables.ts';

export const fetchRoute = route(
  'POST',
  'external-task/fetchAndLock',
  { grant: 'tasks:work', isHot: true, isAudited: false, body: requiredFields(FETCH_FIELDS) },
  fetchAndLock,
);

/** Refuses the request if lock tokens are required. Camunda 7 workers cannot send one, so they could never use their lock. */
export function refuseIfTokenRequired({ settings }: Services): void {
  if (!settings.externalTask.requiresLockToken) return;
  throw tokenRequired('the Camunda 7 API has no lock tokens, so its workers cannot take tasks');
}

async function fetchAndLock(services: Services, call: CamundaCall<CamundaFields>): Promise<Answer> {
  const request = readTopicFetch(call.body, services.tasks.limits);
  refuseIfTokenRequired(services);
  const { workerId, maxTasks, waitMs, topics } = request;
  for (const { topicName } of topics) requireChannel(call.scope, topicName);
  if (topics.every(({ filter }) => filter?.tenants))
    refuseRemovedNames(
      services.deployments.removed,
      call.scope,
      topics.flatMap(({ filter }) => filter?.tenants ?? []),
    );
  const unmatched = await findUnmatchedTopics(services, topics, call.scope);
  const terms = new Map<string, ChannelTerms | null>();
  for (const { topicName, lockDurationMs } of topics) {
    if (!unmatched.has(topicName)) terms.set(topicName, { lockDurationMs, maxTasks: null });
  }
  const demand = {
    workerId,
    waitMs,
    channels: [...terms.keys()],
    ...simplifyTerms(terms, { maxTasks, lockDurationMs: null }),
  };
  call.releaseBody();
  const own = tasksFor(services, call);
  const { tasks, release } = await own.fetch(demand, call.signal);
  try {
    const modelOf = await taskModels(services, tasks);
    const matching = await unlockOthers(own, request, tasks, modelOf);
    return {
      undelivered: release,
      ...jsonAnswer(200, await lockedViews(services, request, matching, modelOf)),
    };
  } catch (error) {
    await release();
    throw error;
  }
}

/** Unlocks and leaves out the tasks that match no filter. Their definition became live while the poll waited. */
async function unlockOthers(
  own: CallerTasks,
  { workerId, topics }: TopicFetchRequest,
  tasks: readonly LockedTask[],
  modelOf: (task: LockedTask) => TaskModel,
): Promise<readonly LockedTask[]> {
  const filters = new Map(topics.map(({ topicName, filter }) => [topicName, filter]));
  const others = tasks.filter(
    (task) => !isMatch(filters.get(task.channel) ?? null, task, modelOf(task).process),
  );
  if (others.length === 0) return tasks;
  await Promise.all(
    others.map(({ id, lockToken }) => own.unlock({ taskId: id, workerId, lockToken }, { isUnstarted: true })),
  );
  return tasks.filter((task) => !others.includes(task));
}

async function lockedViews(
  services: Services,
  { workerId, topics }: TopicFetchRequest,
  tasks: readonly LockedTask[],
  modelOf: (task: LockedTask) => TaskModel,
): Promise<readonly unknown[]> {
  if (tasks.length === 0) return [];
  const [keys, reports] = await Promise.all([
    businessKeysOf(services.database, [...new Set(tasks.map(clientIdOfTask))], 'value'),
    readTaskErrors(
      services.database,
      tasks.map(({ id }) => id),
    ),
  ]);
  const topicsByName = new Map(topics.map((topic) => [topic.topicName, topic]));
  return tasks.map((task) => {
    const {
      lastError = null,
      lastErrorDetails = null,
      hasChosenRetries = false,
      isCalled = false,
    } = reports.get(task.id) ?? {};
    const locked = { lockOwner: workerId, isHeld: false, lastError, hasChosenRetries };
    const [model, topic] = [modelOf(task), topicsByName.get(task.channel)];
    const sent = variablesOf(task);
    const all = hasLoopCounter(model, task.elementId, isCalled) ? shiftLoopCounter(sent, -1) : sent;
    const variables =
      topic?.wantsLocalVariables === true ? localVariablesOf(model, task.elementId, all) : all;
    const properties = topic?.wantsProperties === true ? model.process?.extensionProperties : undefined;
    const code = task.headers[CODE_HEADER];
    const deserialises = topic?.wantsDeserialised === true;
    return {
      ...taskView({ ...task, ...locked }, model, keys.get(clientIdOfTask(task))),
      errorDetails: lastErrorDetails,
      variables: writeVariables(variables, topic?.variables, deserialises),
      // Trace headers travel here, because Camunda's clients pass only these properties and the variables to a handler.
      extensionProperties: {
        ...traceOf(task.headers),
        ...(code !== undefined && { [CODE_HEADER]: code }),
        ...properties?.get(task.elementId),
      },
    };
  });
}

/** A body that is no JSON object has no variables. */
function variablesOf({ contentType, body }: Pick<LockedTask, 'contentType' | 'body'>): Context {
  if (bodyFormOf(contentType) !== 'json') return {};
  const parsed = parseExactJson(wholeBody(body));
  const value = parsed.ok ? (parsed.value as Value) : null;
  return isContext(value) ? value : {};
}
