/** HTTP channels at the gates of their services, on two replicas and a real server. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { after, before, describe, test } from 'node:test';
import { testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

for (const target of testDatabases()) {
  describe(`HTTP channels of a service on ${target.name}`, { timeout: 120_000 }, () => {
    let database, replicas, server;
    const requests = [];
    before(async () => {
      database = await target.open();
      replicas = [await TestEngine.start({ database }), await TestEngine.start({ database })];
      server = createServer((request, response) => {
        const end = () => response.writeHead(200, { 'content-type': 'application/json' }).end('{}');
        requests.push({ path: request.url, end });
        if (!request.url.endsWith('/held')) end();
      });
      await once(server.listen(0, '127.0.0.1'), 'listening');
    });
    after(async () => {
      server.closeAllConnections();
      server.close();
      await Promise.all(replicas.map((replica) => replica.stop()));
      await database.close();
    });

    /** Deploys a module with a flow for each of its channels. `free` names no service, and `held` gets no answer. */
    async function stage(module, policy) {
      const bind = (name) => `http://127.0.0.1:${server.address().port}/${module}/${name}`;
      const channels = [
        { name: 'quick', transport: 'http', bind: bind('quick'), service: 'bank' },
        { name: 'held', transport: 'http', bind: bind('held'), service: 'bank', timeout: 'PT5M' },
        { name: 'free', transport: 'http', bind: bind('free') },
        { name: `${module}-work`, transport: 'pull', task: { service: 'bank' } },
      ];
      const flows = channels.map(({ name }) => [
        `flows/${name}.yaml`,
        `steps: [{ call: ${name}, retry: 1 }]`,
      ]);
      await replicas[0].deploy({
        'package.yaml': `labels: { tenant: test, module: ${module}, version: '1' }`,
        'channels.yaml': JSON.stringify({ channels, services: { bank: policy } }),
        ...Object.fromEntries(flows),
      });
      const service = async (at = replicas[1]) =>
        (await at.get(`/sutra/services?module=${module}`)).body.services[0];
      await service();
      return {
        service,
        seen: (name) => requests.filter(({ path }) => path === `/${module}/${name}`),
        admin: (below) => replicas[1].post(`/admin/services/bank/${below}?module=${module}`, {}),
        rows: async () =>
          (await replicas[0].get('/sutra/deliveries')).body.deliveries.filter((row) => row.module === module),
        start: async (flow, count = 1) => {
          for (let index = 0; index < count; index += 1) {
            const started = await replicas[index % 2].post(
              `/sutra/processes/${flow}/start?module=${module}`,
              {},
            );
            assert.ok(started.status < 300, JSON.stringify(started.body));
          }
        },
      };
    }

    test('a pause holds requests back unharmed and no other channel, and the rate then spreads them', async () => {
      const it = await stage('paced', { 'per-second': 10 });
      await it.admin('pause');
      await it.start('quick', 8);
      await it.start('free');
      await eventually(async () => (await it.rows()).length === 8 && it.seen('free').length === 1);
      assert.ok((await it.rows()).every(({ attempts, lastError }) => attempts === 0 && lastError === null));
      assert.deepEqual([it.seen('quick'), (await it.service()).status], [[], 'paused']);
      const [{ instanceId, heldBy }] = await it.rows();
      assert.deepEqual(heldBy, {
        service: 'bank',
        status: 'paused',
        explanation: 'An operator has paused it.',
      });
      assert.deepEqual((await replicas[1].instance(instanceId)).deliveries[0].heldBy, heldBy);
      const resumedAt = performance.now();
      await it.admin('resume');
      await eventually(() => it.seen('quick').length === 8);
      assert.ok(performance.now() - resumedAt >= 700);
    });

    test('requests and tasks share the slots, and the slot of a dead replica comes back', async () => {
      const it = await stage('narrow', { 'max-concurrent': 2 });
      await it.start('narrow-work', 2);
      const task = await replicas[0].fetchTask('narrow-work');
      await it.start('held', 3);
      await eventually(() => it.seen('held').length === 1);
      const { status, activeLocks } = await it.service();
      assert.deepEqual([status, activeLocks], ['at-capacity', 2]);
      const holds = (await it.rows()).map(({ attempts, heldBy }) => `${attempts} ${heldBy?.status}`);
      assert.deepEqual(holds.sort(), ['0 at-capacity', '0 at-capacity', '1 undefined']);
      assert.deepEqual(await replicas[1].fetchTasks('narrow-work', { asyncResponseTimeout: 'PT0S' }), []);
      await replicas[0].complete(task, {});
      await eventually(() => it.seen('held').length === 2);
      it.seen('held')[0].end();
      await eventually(() => it.seen('held').length === 3);

      // A replica that dies leaves its claims to run out. The one attempt of each call is then spent.
      await database.knex.raw(`UPDATE outbox SET visible_at = now() WHERE module = 'narrow'`);
      await replicas[1].fetchTask('narrow-work', { asyncResponseTimeout: 'PT30S' });
      await eventually(async () => (await it.rows()).every(({ state }) => state === 'poisoned'));
      assert.match(
        (await it.rows())[0].lastError,
        /attempt 1 of at most 1 failed, and the request may have had its effect: its outcome was lost/,
      );
      assert.equal((await it.rows())[0].attempts, 1);
      assert.equal(it.seen('held').length, 3);
    });
  });
}
