/** One engine with every API, authentication and encryption, and tasks on each kind of terms. */
import { once } from 'node:events';
import { after, before } from 'node:test';
import { HandMadeStream } from '../../channels/pull/streams/scene.ts';
import { Stage } from '../../features/contracts/stage.ts';
import { startSecured } from '../../support/principals.ts';
import { TestRun } from '../runs/run-calls.ts';
import { ALL_APIS, doors, JOB } from './doors.ts';

const TASK = { retries: 3, 'retry-timeout': 'PT0S' };
export const TERMS = {
  plain: TASK,
  contract: { ...TASK, effect: 'idempotent' },
  once: { ...TASK, effect: 'once' },
  step: TASK,
};

export function everyDoor(target, { env = {}, registered } = {}) {
  const streams = [];
  const scene = {
    engine: null,
    async open(doorName, terms) {
      const { engine } = scene;
      const stage = await Stage.deploy(engine, { [JOB]: TERMS[terms] }, [{ call: `$${JOB}` }]);
      return {
        stage,
        door: await doors[doorName](stage, (asked) => scene.stream(asked), terms),
        start: () => start(stage, terms),
      };
    },
    async stream(registration) {
      const stream = new HandMadeStream(scene.engine, { headers: scene.engine.headers });
      streams.push(stream);
      await once(stream.socket, 'open');
      stream.send({ type: 'register', version: 1 }, { slots: 2, ...registration });
      await stream.next('registered');
      return stream;
    },
  };
  before(async () => {
    scene.engine = await startSecured({
      database: await target.open(),
      env: { ...ALL_APIS, ...env },
      registered,
    });
  });
  after(() => {
    for (const { socket } of streams) socket.terminate();
    return scene.engine.stop();
  });
  return scene;
}

/** Makes a task. Answers what cancels it. */
async function start(stage, terms) {
  if (terms !== 'step') {
    const id = await stage.start();
    return () => stage.engine.post(`/sutra/instances/${id}/cancel`, { abandon: true });
  }
  const run = await TestRun.create(stage.engine, { tenant: 'acme', module: stage.module });
  await run.add(stage.channel(JOB));
  return () => run.post('cancel');
}
