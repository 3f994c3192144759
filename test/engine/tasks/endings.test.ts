/** Door × ending × terms × repetition. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { anyDatabase } from '../../support/database.ts';
import { eventually } from '../../support/eventually.ts';
import { doors, shown } from './doors.ts';
import { everyDoor, TERMS } from './scene.ts';

const CONFLICT = 'COMPLETION_CONFLICT';
const thrice = (answer) => [answer, answer, answer];

/**
 * By ending: the report, what happens before it, and what is expected. That is the answers to the report, to the same
 * report again and to another result, and then the answer to a heartbeat.
 */
const endings = {
  'a result': { verb: 'complete', expected: () => ['ok', 'ok', CONFLICT, 'NOT_FOUND done'] },
  'a result after a failure with a code': {
    verb: 'complete',
    isSecondAttempt: true,
    expected: () => ['ok', 'ok', CONFLICT, 'NOT_FOUND done'],
  },
  'a BPMN error': {
    verb: 'bpmnError',
    expected: ({ terms }) =>
      terms === 'step'
        ? ['COMPLETION_REJECTED', 'COMPLETION_REJECTED', 'ok', 'NOT_FOUND done']
        : ['ok', 'ok', CONFLICT, 'NOT_FOUND done'],
  },
  'a failure': {
    verb: 'fail',
    expected: ({ hasReceipt, stale }) => ['ok', ...(hasReceipt ? ['ok', CONFLICT] : [stale, stale]), stale],
  },
  'a failure with a code': {
    verb: 'failWithCode',
    expected: ({ hasReceipt, stale }) => ['ok', 'ok', hasReceipt ? CONFLICT : stale, stale],
  },
  'an unlock': { verb: 'unlock', expected: () => ['ok', ...thrice('LOCK_LOST lost')] },
  'a lost lock': { verb: 'complete', before: lose, expected: ({ stale }) => [...thrice(stale), stale] },
  'a cancellation': { verb: 'complete', before: ({ cancel }) => cancel(), expected: afterCancellation },
  'a cancellation after a failure with a code': {
    verb: 'complete',
    isSecondAttempt: true,
    before: ({ cancel }) => cancel(),
    expected: afterCancellation,
  },
};

function afterCancellation({ terms, hasReceipt }) {
  const refusal = terms === 'step' ? 'TERMINAL cancelled' : 'WITHDRAWN cancelled';
  return [...(hasReceipt && terms !== 'step' ? ['ok', 'ok', CONFLICT] : thrice(refusal)), refusal];
}

async function lose({ stage, task, terms }) {
  await stage.call(task, 'extend-lock', { lockDuration: 'PT0.001S', ...task.lock });
  const settled = terms === 'once' ? 'TERMINAL exhausted' : 'LOCK_LOST lost';
  await eventually(async () => shown((await heartbeat(stage, task)).body) === settled);
}

const heartbeat = (stage, task) => stage.call(task, 'progress', { progress: 1, ...task.lock });

/** A conflict has the task's reason too. Only our own API shows reasons. */
function atDoor({ hasReason }, expected) {
  const last = expected.at(-1);
  const reports = expected.slice(0, -1).map((answer) => {
    if (hasReason !== true) return answer.split(' ')[0];
    return answer === CONFLICT ? `${answer} ${last.split(' ')[1]}` : answer;
  });
  return [...reports, last];
}

for (const target of anyDatabase()) {
  describe(`the ends of an attempt on ${target.name}`, { concurrency: 4 }, () => {
    const scene = everyDoor(target);
    for (const doorName of Object.keys(doors)) {
      for (const terms of Object.keys(TERMS)) {
        it(`through ${doorName}, for a task that is ${terms}`, async () => {
          const { stage, door, start } = await scene.open(doorName, terms);
          const hasReceipt = door.hasToken === true;
          const stale = terms === 'once' ? 'TERMINAL exhausted' : 'LOCK_LOST lost';
          const [answers, wanted] = [{}, {}];
          for (const [name, { verb, before, isSecondAttempt, expected }] of Object.entries(endings)) {
            if (!door[verb]) continue;
            const cancel = await start();
            if (isSecondAttempt) {
              const first = await door.take();
              await stage.fail(first, 'failed', { code: 'BUSY', completionId: 'c', ...first.lock });
            }
            const task = await door.take();
            await before?.({ stage, task, terms, cancel });
            answers[name] = [
              await door[verb](task, 'one'),
              await door[verb](task, 'one'),
              await door.complete(task, 'another'),
              shown((await heartbeat(stage, task)).body),
            ];
            wanted[name] = atDoor(door, expected({ terms, hasReceipt, stale }));
            await cancel();
          }
          assert.deepEqual(answers, wanted);
        });
      }
    }
  });
}
