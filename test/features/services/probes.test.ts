/** The probes of an open circuit, by a worker and over HTTP, on the virtual clock. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { NonRetryableError } from '../../../worker/index.ts';
import { http, status, useBank } from './bank.ts';

const SERVICE = {
  'max-concurrent': 1,
  circuit: { failures: 2, 'open-for': 'PT4H' },
  retry: { attempts: 3, delay: 'PT1S' },
};

/** The flows `<module>-task` and `<module>-http` each call a service of their own. */
const packageOf = (module) => ({
  'package.yaml': `labels: { tenant: acme, module: ${module}, version: '1' }`,
  'channels.yaml': JSON.stringify({
    channels: [
      { name: `${module}-task`, transport: 'pull', task: { service: 'task', priority: '=payload.rank' } },
      http(`${module}-http`, { service: 'http' }),
    ],
    services: { task: SERVICE, http: SERVICE },
  }),
  ...Object.fromEntries(
    [`${module}-task`, `${module}-http`].map((name) => [
      `flows/${name}.yaml`,
      `inputs: { rank: number }\nsteps: [{ call: ${name}, input: { rank: =rank } }]`,
    ]),
  ),
});

describe('the probes of a circuit', () => {
  let works;
  const work = ({ body }) => {
    if (body.rank < 0) throw new NonRetryableError('the input is wrong');
    if (!works(body)) throw new Error('down');
    return {};
  };
  const bank = useBank([packageOf('now'), packageOf('own')], {
    'now-task': work,
  });

  async function begin(flow, ranks, rule) {
    works = rule;
    bank.answer = ({ body }) => status(works(body) ? 200 : 503);
    const ids = [];
    for (const rank of ranks) ids.push(await bank.run(flow, 'PT5S', { rank }));
    return ids;
  }
  const endsOf = (ids) =>
    Promise.all(
      ids.map(async (id) => ((await bank.incidents(id)).length > 0 ? 'stuck' : (await bank.read(id)).status)),
    );
  const resume = (flow) => {
    const [module, service] = flow.split('-');
    return bank.engine.request('POST', `/admin/services/${service}/resume?module=${module}`);
  };

  for (const kind of ['task', 'http']) {
    const flow = `now-${kind}`;
    it(`use no attempt of a waiting ${kind} call during an outage`, async () => {
      const ids = await begin(flow, [0, 0], () => false);
      await bank.engine.advance('PT20H');
      works = () => true;
      await bank.engine.advance('PT11H');
      assert.deepEqual(await endsOf(ids), ['completed', 'completed']);
    });

    it(`let others pass a ${kind} call that is itself the cause, which then reaches a person`, async () => {
      const ids = await begin(flow, [9, 0], ({ rank }) => rank !== 9);
      await bank.engine.advance('PT11H');
      assert.deepEqual(await endsOf(ids), ['stuck', 'completed']);
      await resume(flow);
    });

    it(`count again after a day, if no other ${kind} call comes`, async () => {
      const ids = await begin(flow, [0], () => false);
      await bank.engine.advance('PT24H');
      assert.deepEqual(await endsOf(ids), ['running']);
      await bank.engine.advance('PT12H');
      assert.deepEqual(await endsOf(ids), ['stuck']);
      await resume(flow);
    });
  }

  it('end a task at once if its worker says that the input is wrong', async () => {
    const ids = await begin('now-task', [0, -1], () => false);
    await bank.engine.advance('PT11H');
    assert.deepEqual(await endsOf(ids), ['running', 'stuck']);
  });

  it('use no attempt of a worker that counts the retries down itself, or whose lock expires', async () => {
    const post = (path, body) => bank.engine.request('POST', path, body);
    const id = await bank.run('own-task', 'PT1S', { rank: 0 });
    const seen = [];
    for (const isLost of [false, false, false, true, false]) {
      const fetch = { workerId: 'w', channels: ['own-task'], maxTasks: 1, lockDuration: 'PT1M' };
      const [task] = (await post('/sutra/external-tasks/fetch-and-lock', fetch)).tasks;
      seen.push(task.retries);
      const failure = { workerId: 'w', errorMessage: 'down', retries: task.retries - 1 };
      if (!isLost) await post(`/sutra/external-tasks/${task.id}/failure`, failure);
      await bank.engine.advance(seen.length === 1 ? 'PT1M' : 'PT6H30M');
    }
    assert.deepEqual([seen, await endsOf([id])], [[3, 2, 1, 1, 1], ['running']]);
  });
});
