/**
 * Parses a Camunda 7 `fetchAndLock` request.
 *
 * Q1 A sort order or filter (task-filters.ts) that we cannot apply exactly is refused, because ignoring it would give a
 *    worker the wrong tasks. Empty values (`null`, `false`, `[]`, `{}`) are accepted: clients send them for unset fields.
 * Q2 A value over a ceiling is refused and never lowered. The error uses the client's field name and milliseconds.
 */
import type { TaskLimits } from '../../../../channels/pull/task-limits.ts';
import { CamundaFields, requestInvalid } from './camunda-request.ts';
import { readTopicFilter, TOPIC_FILTERS, type TopicFilter } from './task-filters.ts';
import { optionalInteger, requiredInteger, requiredText } from './task-request.ts';

export interface TopicRequest {
  readonly topicName: string;
  readonly lockDurationMs: number;
  /** Null asks for all variables. */
  readonly variables: ReadonlySet<string> | null;
  readonly wantsLocalVariables: boolean;
  readonly wantsProperties: boolean;
  readonly wantsDeserialised: boolean;
  /** Null asks for any task of the topic. */
  readonly filter: TopicFilter | null;
  /** The topic's part of the request, so that an error can name its place. */
  readonly fields: CamundaFields;
}

export interface TopicFetchRequest {
  readonly workerId: string;
  readonly maxTasks: number;
  /** How long the fetch waits for a task. With 0 it returns at once. */
  readonly waitMs: number;
  readonly topics: readonly TopicRequest[];
}

const MAX_TOPICS = 100;
export const FETCH_FIELDS = [
  'workerId',
  'maxTasks',
  'usePriority',
  'sorting',
  'asyncResponseTimeout',
  'topics',
] as const;

const FLAGS = ['localVariables', 'includeExtensionProperties', 'deserializeValues'] as const;
const TOPIC_FIELDS = ['topicName', 'lockDuration', 'variables', ...FLAGS, ...TOPIC_FILTERS] as const;

/** @throws EngineError SUTRA.COMPAT.REQUEST_INVALID */
export function readTopicFetch(fields: CamundaFields, limits: TaskLimits): TopicFetchRequest {
  checkOrder(fields);
  const topics = fields.raw('topics');
  if (!Array.isArray(topics) || topics.length === 0 || topics.length > MAX_TOPICS) {
    throw requestInvalid('topics', `must be an array of 1 to ${String(MAX_TOPICS)} topics`);
  }
  const wanted = topics.map((topic: unknown, index) => readTopic(topic, index, limits));
  const names = new Set<string>();
  for (const { topicName } of wanted) {
    if (names.has(topicName)) throw requestInvalid('topics', `has ${topicName} twice`);
    names.add(topicName);
  }
  return {
    workerId: requiredText(fields, 'workerId').trim(),
    maxTasks: requiredInteger(fields, 'maxTasks', limits.maxTasks),
    waitMs: optionalInteger(fields, 'asyncResponseTimeout', limits.wait) ?? 0,
    topics: wanted,
  };
}

function readTopic(topic: unknown, index: number, limits: TaskLimits): TopicRequest {
  const fields = new CamundaFields(topic, TOPIC_FIELDS, `topics[${String(index)}].`);
  // As in Camunda, an empty list asks for no variables, whereas an absent one asks for all.
  const variables = fields.raw('variables') === null ? null : (fields.texts('variables') ?? []);
  return {
    topicName: requiredText(fields, 'topicName'),
    lockDurationMs: requiredInteger(fields, 'lockDuration', limits.lockDuration),
    variables: variables === null ? null : new Set(variables),
    wantsLocalVariables: fields.flag('localVariables') === true,
    wantsProperties: fields.flag('includeExtensionProperties') === true,
    wantsDeserialised: fields.flag('deserializeValues') === true,
    filter: readTopicFilter(fields),
    fields,
  };
}

/** Checks the requested order. Tasks are always handed out by priority, and then oldest first. */
function checkOrder(fields: CamundaFields): void {
  const usesPriority = fields.flag('usePriority') === true;
  const sorting = fields.raw('sorting') ?? [];
  if (!Array.isArray(sorting) || sorting.length > 1)
    throw fields.refuse('sorting', 'must be an array of at most one order');
  if (sorting.length === 0) return;
  const order = new CamundaFields(sorting[0], ['sortBy', 'sortOrder'], 'sorting[0].');
  if (order.text('sortBy') !== 'createTime') throw order.refuse('sortBy', 'must be createTime');
  const isAscending = ['asc', null].includes(order.text('sortOrder'));
  if (isAscending && usesPriority) return;
  throw fields.refuse(
    'sorting',
    'is supported as createTime asc together with usePriority: tasks come by priority, then the oldest first',
  );
}
