/** A task kills the process of each worker that takes it, and a supervisor starts another. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { describe, it } from 'node:test';
import { stages } from '../../features/contracts/stage.ts';
import { anyDatabase } from '../../support/database.ts';
import { eventually } from '../../support/eventually.ts';
import { programArguments } from '../../support/program.ts';

/** It is above a call's three attempts. The default would cost twenty processes for each test. */
const LIMIT = 4;
const PROGRAM = programArguments(new URL('./dying-worker.ts', import.meta.url));

function supervise(t, stage, transport, luckyAttempt) {
  let child;
  const start = () => {
    const args = [stage.engine.url, transport, stage.channel('a'), String(luckyAttempt)];
    child = spawn(process.execPath, [...PROGRAM, ...args], { stdio: 'ignore' }).once('exit', start);
  };
  start();
  t.after(() => child.off('exit', start).kill('SIGKILL') && once(child, 'exit'));
}

for (const target of anyDatabase()) {
  describe(`a task that kills its workers, on ${target.name}`, () => {
    const deploy = stages(target, { SUTRA_EXTERNAL_TASK_MAX_ATTEMPTS: String(LIMIT) });

    for (const transport of ['poll', 'stream']) {
      it(`reaches a person with its cause, by ${transport}`, async (t) => {
        const stage = await deploy({ a: null });
        const id = await stage.start();
        supervise(t, stage, transport, Infinity);
        const { message } = await eventually(
          async () => (await stage.engine.get(`/sutra/incidents?instanceId=${id}`)).body.incidents[0],
        );
        assert.match(message, /4 times in a row.*crash or hang its workers/);
        assert.equal((await stage.attempts(id)).length, LIMIT);
      });

      it(`gets the attempts that its retry allows beyond the limit, by ${transport}`, async (t) => {
        const stage = await deploy({ a: { retry: LIMIT + 1 } });
        const id = await stage.start();
        supervise(t, stage, transport, LIMIT + 1);
        await eventually(async () => (await stage.status(id)) === 'completed');
        assert.deepEqual((await stage.variables(id)).a, { attempts: LIMIT + 1 });
      });
    }
  });
}
