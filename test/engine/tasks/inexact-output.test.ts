/** Output that is JSON, but that the engine cannot keep exactly. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { anyDatabase } from '../../support/database.ts';
import { doors, JOB, shown } from './doors.ts';
import { everyDoor } from './scene.ts';

const INEXACT = {
  '{"text":"a\\u0000b"}': 'TEXT_INVALID',
  '{"\\u0000":[1,"\\ud800"]}': 'TEXT_INVALID',
  '"\\udc00"': 'TEXT_INVALID',
  '{"a":1,"a":2}': 'KEY_DUPLICATE',
  [`[${'12345'.repeat(8)}]`]: 'NUMBER_INEXACT',
};
const written = (body, output) => JSON.stringify(body).replace('"OUTPUT"', () => output);

for (const target of anyDatabase()) {
  describe(`inexact output on ${target.name}`, () => {
    const scene = everyDoor(target);

    for (const terms of ['plain', 'step']) {
      it(`gets a Weave worker the receipt of a bad result, when its task is ${terms}`, async () => {
        const { stage, door, start } = await scene.open('weave', terms);
        for (const output of Object.keys(INEXACT)) {
          await start();
          const task = await door.take();
          const request = { output: 'OUTPUT', lease: task.proof, completion_id: task.id };
          const forged = { ...request, lease: { ...task.proof, token: '\0' } };
          assert.equal((await door.post('tasks/complete', written(forged, output))).status, 422);
          const { body } = await door.post('tasks/complete', written(request, output));
          assert.equal(body.status, 'failed', output);
          assert.deepEqual((await door.post('tasks/complete', written(request, output))).body, body);
          assert.equal(
            (await stage.task(task)).lastError,
            `its result was refused: SUTRA.CODEC.${INEXACT[output]}`,
          );
        }
      });
    }

    it('is refused alone in a batch', async () => {
      const { stage, start } = await scene.open('batch', 'plain');
      await start();
      const { id } = await stage.take(JOB);
      for (const [output, code] of Object.entries(INEXACT)) {
        await start();
        const tasks = [
          { id, result: 'OUTPUT' },
          { id: (await stage.take(JOB)).id, result: 1 },
        ];
        const { body } = await scene.engine.post(
          '/sutra/external-tasks/complete',
          written({ workerId: 'worker-1', tasks }, output),
        );
        assert.deepEqual(
          [shown(body.tasks[0].error), body.tasks[0].taskId, body.tasks[1].status],
          [code, id, 'COMPLETED'],
        );
      }
    });

    for (const doorName of Object.keys(doors).filter((name) => name !== 'weave')) {
      it(`is refused through ${doorName}, and the worker keeps its lock`, async () => {
        const { door, start } = await scene.open(doorName, 'contract');
        await start();
        const task = await door.take();
        for (const report of [door.complete, door.bpmnError].filter(Boolean))
          for (const text of ['\0', '\ud800'])
            assert.match(await report(task, text), /^(TEXT|REQUEST|FRAME)_INVALID$/);
        assert.equal(await door.complete(task, 'one'), 'ok');
      });
    }
  });
}
