/**
 * `examples/payment` while its engine and its worker are killed, each time just after the bank has acted and before the
 * worker knows. The bank charges whenever it is asked. The warehouse deduplicates by the idempotency key.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { test } from 'node:test';
import { projectDir, sutra } from '../../support/command.ts';
import { anyDatabase } from '../../support/database.ts';
import { EngineProcess, freePort } from '../../support/engine-process.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { killCount } from '../../support/kill-count.ts';
import { SHORT_GRACE } from '../../support/locks.ts';
import { programArguments } from '../../support/program.ts';

const ORDERS_A_ROUND = 6;

class Targets {
  /** By idempotency key: the attempts that asked. */
  charges = new Map();
  reservations = new Map();
  /** Called for each request before it is answered. */
  beforeAnswer: (channel) => Promise<unknown> | void = () => {};

  #server = createServer((request, response) => {
    json(request)
      .then(async ({ channel, attempts, idempotencyKey: key }) => {
        const book = channel.startsWith('charge') ? this.charges : this.reservations;
        book.set(key, [...(book.get(key) ?? []), attempts]);
        await this.beforeAnswer(channel);
        response.end(JSON.stringify({ id: key }));
      })
      .catch(() => response.destroy());
  });

  async start() {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return `http://127.0.0.1:${this.#server.address().port}`;
  }

  stop() {
    this.#server.close().closeAllConnections();
  }
}

for (const target of anyDatabase()) {
  test(
    `no charge happens twice under kills of engine and worker on ${target.name}`,
    { timeout: 600_000 },
    async (t) => {
      const database = await target.create();
      const engine = new EngineProcess(await freePort(), { ...database.env, ...SHORT_GRACE });
      const api = new TestEngine(engine, null);
      const targets = new Targets();
      const targetUrl = await targets.start();
      let worker = null;
      const startWorker = (lockDuration = 'PT2S') => {
        const program = programArguments(new URL('./once-worker.ts', import.meta.url));
        worker = spawn(process.execPath, [...program, engine.url, targetUrl, lockDuration], {
          stdio: 'ignore',
        });
      };
      const killWorker = async () => {
        const killed = worker;
        worker = null;
        if (killed?.kill('SIGKILL')) await once(killed, 'exit');
      };
      t.after(async () => {
        await Promise.all([killWorker(), engine.kill()]);
        targets.stop();
        await database.drop();
      });
      const cli = async (...args) => {
        const { code, stdout, stderr } = await sutra([...args, '--url', engine.url]);
        assert.equal(code, 0, stderr);
        return `${stdout}${stderr}`;
      };
      const tasks = async (query) => (await api.get(`/sutra/external-tasks?limit=200&${query}`)).body.tasks;
      await engine.start();
      await cli('deploy', `${projectDir}examples/payment`);

      const ids = [];
      const kills = [
        ['charge', killWorker],
        ['reserve', killWorker],
        ['charge', () => engine.kill()],
        ['charge', () => Promise.all([killWorker(), engine.kill()])],
      ];
      for (let round = 0; round < killCount(kills.length); round += 1) {
        const [name, kill] = kills[round % kills.length];
        let killing = null as Promise<unknown> | null;
        targets.beforeAnswer = () => {};
        await killWorker();
        for (let count = 0; count < ORDERS_A_ROUND; count += 1)
          ids.push(
            (await api.post('/channels/payments', { id: `order-${ids.length}`, amount: 5, card: '4242' }))
              .body.instanceId,
          );
        targets.beforeAnswer = (channel) => (channel.startsWith(name) ? (killing ??= kill()) : undefined);
        startWorker();
        await eventually(() => killing !== null);
        await killing;
        if (engine.pid === undefined) await engine.start();
        // With a dead worker, nobody polls while its locks expire.
        await eventually(async () => (await tasks('locked=true')).length === 0);
      }
      if (worker === null) startWorker();
      const isAtRest = async () =>
        (await api.get('/sutra/instances?status=running')).body.instances.length === 0;
      await eventually(isAtRest);
      await killWorker();

      // What a person does: look each terminal charge up at the bank.
      const terminal = await tasks('state=failed');
      const paid = terminal.filter(({ idempotencyKey }) => targets.charges.has(idempotencyKey));
      assert.ok(paid.length >= 2, `${paid.length} charges had an unknown outcome`);
      assert.equal((await sutra(['task', 'retry', '--all', '--url', engine.url])).code, 1);
      assert.equal((await tasks('state=failed')).length, terminal.length);
      const [first] = paid;
      assert.match(await cli('instance', 'show', first.instanceId), new RegExp(`task resolve ${first.id}`));
      assert.match(await cli('instance', 'attempts', first.instanceId), /charge@1\.0\.0 +1 +(lost|failed)/);
      await cli(
        'task',
        'resolve',
        first.id,
        '--result',
        JSON.stringify({ id: first.idempotencyKey }),
        '--reason',
        'paid',
      );
      for (const { id, idempotencyKey } of paid.slice(1))
        await api.post(`/admin/external-tasks/${id}/resolve`, { result: { id: idempotencyKey } });
      for (const { id } of await tasks('state=failed')) await cli('task', 'retry', id);
      // Nobody resolves a charge whose lock is lost from here on.
      startWorker('PT5M');

      for (const id of ids) {
        const { variables } = await eventually(async () => {
          const instance = await api.instance(id);
          return instance.status === 'completed' && instance;
        });
        assert.equal(targets.charges.get(variables.payment.id).length, 1);
        assert.ok(targets.reservations.has(variables.reservation.id));
      }
      assert.deepEqual([targets.charges.size, targets.reservations.size], [ids.length, ids.length]);
      assert.ok(
        [...targets.reservations.values()].some((attempts) => attempts.length > 1),
        'a reservation was repeated under its key',
      );
      assert.match(
        await cli('instance', 'block', first.instanceId, '--reason', 'audit'),
        /blocked since .*: audit/,
      );
    },
  );
}
