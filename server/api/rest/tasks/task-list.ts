/**
 * Requests that name many tasks: `{"workerId":…,"tasks":[…]}`. Each task has its own answer or problem, in the order of the
 * request, and fails no other. An error of the list itself (too many tasks, one task twice) refuses the whole request.
 */
import { z } from 'zod';
import { InvariantError } from '../../../../base/invariant-error.ts';
import { isUuid } from '../../../../base/new-id.ts';
import type { Limit, Violation } from '../../../../channels/pull/task-limits.ts';
import { InexactJson, parseExactJsonText } from '../../../../definitions/data/values/exact-json.ts';
import type { Log } from '../../../../engine/telemetry/observe.ts';
import { problemOf } from '../../errors/problem.ts';
import { jsonAnswer, type Answer } from '../../http/answer.ts';
import { requireJson } from '../../http/json-body.ts';
import { isJsonObject, parseWith } from '../../http/parse-request.ts';
import { jsonSchemaOf } from '../openapi.ts';
import { list, object, rule } from '../request-fields.ts';
import type { BodyOptions, RestBody } from '../rest-route.ts';
import { taskBody, taskRefusal, workerId } from './task-requests.ts';

export interface TaskList {
  readonly workerId: string;
  readonly tasks: readonly unknown[];
}

/** Defines a body with a list of tasks. `entry` serves only OpenAPI, because `answerEach` parses the entries one by one. */
export function taskListBody(
  name: string,
  entry: z.ZodType,
  limit: Limit,
  options: BodyOptions = {},
): RestBody<TaskList> {
  const tasks = list(z.unknown().meta(jsonSchemaOf(entry)), limit).check(rule(repetitionIn));
  return taskBody(name, object({ workerId, tasks }), {
    isJudgedApart: (path) => path.length === 3 && path[0] === 'tasks',
    ...options,
  });
}

function repetitionIn(entries: readonly unknown[]): Violation | null {
  const seenAt = new Map<string | null, number>();
  for (const [index, taskId] of entries.map(idOf).entries()) {
    const before = seenAt.get(taskId);
    if (taskId !== null && before !== undefined) {
      return {
        reason: `names task ${taskId} twice, as tasks[${before}] and tasks[${index}]`,
        attributes: { taskId },
      };
    }
    seenAt.set(taskId, index);
  }
  return null;
}

/** The id that an entry gives, whatever else is wrong with it. */
function idOf(entry: unknown): string | null {
  const id = isJsonObject(entry) ? entry['id'] : null;
  return typeof id === 'string' && isUuid(id) ? id.toLowerCase() : null;
}

export interface ListCall<Entry, Request, Done> {
  readonly entry: z.ZodType<Entry>;
  /** Converts one entry to a request. An `EngineError` that it throws fails only that task. */
  readonly requestOf: (entry: Entry) => Request;
  /** Runs all valid requests together, and returns their results in the same order. */
  readonly act: (requests: readonly Request[]) => Promise<readonly PromiseSettledResult<Done>[]>;
  readonly viewOf: (done: Done) => unknown;
  /** Called with the error of each invalid entry. */
  readonly refused?: (error: unknown) => void;
}

/** The longest wait that a problem asks for becomes the `Retry-After` of the whole answer. */
export async function answerEach<Entry, Request, Done>(
  entries: readonly unknown[],
  call: ListCall<Entry, Request, Done>,
  log: Log,
): Promise<Answer> {
  const requests: Request[] = [];
  const refusals = entries.map((entry): PromiseRejectedResult | null => {
    try {
      for (const field of isJsonObject(entry) ? Object.values(entry) : [])
        if (field instanceof InexactJson) requireJson(parseExactJsonText(field.text));
      requests.push(call.requestOf(parseWith(call.entry, entry, (error) => taskRefusal(error, 'task'))));
      return null;
    } catch (reason) {
      call.refused?.(reason);
      return { status: 'rejected', reason };
    }
  });
  const outcomes = (requests.length === 0 ? [] : await call.act(requests)).values();
  let retryAfterSeconds = 0;
  const tasks = refusals.map((refusal, index) => {
    const outcome = refusal ?? outcomes.next().value;
    if (outcome === undefined) throw new InvariantError('fewer outcomes than tasks');
    if (outcome.status === 'fulfilled') return call.viewOf(outcome.value);
    const { problem, headers } = problemOf(outcome.reason, log);
    retryAfterSeconds = Math.max(retryAfterSeconds, Number(headers['retry-after'] ?? 0));
    return { taskId: idOf(entries[index]), error: problem };
  });
  return jsonAnswer(
    200,
    { tasks },
    retryAfterSeconds === 0 ? {} : { 'retry-after': String(retryAfterSeconds) },
  );
}
