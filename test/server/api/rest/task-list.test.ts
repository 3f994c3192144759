import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, test } from 'node:test';
import { z } from 'zod';
import { EngineError } from '../../../../base/engine-error.ts';
import { taskLimits } from '../../../../channels/pull/task-limits.ts';
import { silentLog } from '../../../../engine/telemetry/observe.ts';
import { object } from '../../../../server/api/rest/request-fields.ts';
import { answerEach, taskListBody, type ListCall } from '../../../../server/api/rest/tasks/task-list.ts';
import { taskId } from '../../../../server/api/rest/tasks/task-requests.ts';
import { testSettings } from '../../fixture.ts';

const entry = object({ id: taskId, result: z.string() });
const listBody = taskListBody('List', entry, taskLimits(testSettings.externalTask).maxTasks);
const read = (body: unknown) => listBody.parse(body);

/** Each task's answer, or its id and the code of its problem. */
async function answers(body: unknown, act: ListCall<unknown, string, unknown>['act']): Promise<unknown[]> {
  const { workerId, tasks } = read(body);
  const requestOf = ({ id, result }: z.output<typeof entry>): string => `${workerId}: ${id}: ${result}`;
  const answer = await answerEach(tasks, { entry, requestOf, act, viewOf: (done) => ({ done }) }, silentLog);
  assert.equal(answer.body.kind, 'json');
  const listed = (answer.body.value as { tasks: { taskId?: string; error?: { code: string } }[] }).tasks;
  return listed.map((task) => (task.error === undefined ? task : [task.taskId, task.error.code]));
}

const INVALID = 'SUTRA.EXTERNAL_TASK.REQUEST_INVALID';

describe('a request with many tasks', () => {
  const id = randomUUID();
  const tasks = [{ id, result: 'x' }];
  const table: readonly (readonly [string, unknown, readonly string[]])[] = [
    ['without an object', tasks, ['the body', 'an array']],
    ['without a workerId', { tasks }, ['workerId', 'required']],
    ['with a workerId that is a number', { workerId: 7, tasks }, ['workerId', 'the number 7']],
    ['without tasks', { workerId: 'w' }, ['tasks', 'required']],
    ['with tasks that are no array', { workerId: 'w', tasks: {} }, ['tasks', 'an object', 'an array']],
    ['with no task', { workerId: 'w', tasks: [] }, ['tasks', '0', '1']],
    [
      'with too many tasks',
      { workerId: 'w', tasks: Array.from({ length: 101 }, () => ({ id: randomUUID() })) },
      ['tasks', '101', '100', 'sutra.external-task.max-tasks'],
    ],
    ['with an unknown field', { workerId: 'w', tasks, lockToken: 't' }, ['lockToken', 'tasks']],
    [
      'with one task twice, in whatever spelling',
      { workerId: 'w', tasks: [...tasks, { id: 'x' }, { id: id.toUpperCase(), more: 1 }] },
      ['tasks[0]', 'tasks[2]', id],
    ],
  ];
  for (const [title, body, words] of table) {
    test(`is refused as a whole ${title}`, () => {
      assert.throws(
        () => read(body),
        (error) => {
          assert.ok(error instanceof EngineError, String(error));
          assert.equal(error.code, 'SUTRA.EXTERNAL_TASK.REQUEST_INVALID');
          for (const word of words) assert.ok(error.message.includes(word), error.message);
          return true;
        },
      );
    });
  }

  test('may name two tasks whose ids cannot be read, and then leads to no act', async () => {
    const act = (): Promise<never> => Promise.reject(new Error('there is nothing to do'));
    const listed = await answers({ workerId: 'w', tasks: [{ id: 'x' }, { id: 'x' }, {}, null, []] }, act);
    assert.deepEqual(listed, Array(5).fill([null, INVALID]));
  });

  test('has its answers in its own order, and acts once on what could be read', async () => {
    const [first, second, third] = [randomUUID(), randomUUID(), randomUUID()];
    const given = [{ id: first, result: 'a' }, { id: second }, { id: third.toUpperCase(), result: 'b' }, 7];
    const acts: (readonly string[])[] = [];
    const listed = await answers({ workerId: ' w ', tasks: given }, (requests) => {
      acts.push(requests);
      return Promise.resolve([
        { status: 'rejected', reason: new EngineError('SUTRA.EXTERNAL_TASK.LOCK_LOST', 'no') },
        { status: 'fulfilled', value: 1 },
      ]);
    });
    assert.deepEqual(acts, [[`w: ${first}: a`, `w: ${third}: b`]]);
    assert.deepEqual(listed, [
      [first, 'SUTRA.EXTERNAL_TASK.LOCK_LOST'],
      [second, INVALID],
      { done: 1 },
      [null, INVALID],
    ]);
  });
});
