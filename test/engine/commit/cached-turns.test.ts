/** B5 of `batch.ts`: whatever happened to remembered rows behind a replica's back, it answers as if it had read them. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { PAUSE_MS } from '../../../engine/commit/read/row-cache.ts';
import { query } from '../../channels/pull/parked-tasks.ts';
import { testDatabases } from '../../support/database.ts';
import { TestEngine, type Answer, type TaskAnswer } from '../../support/engine.ts';
import { call, flows, packageFiles, start } from '../../support/packages.ts';

/** What the call of each process has inside. */
const calls = {
  plain: '',
  // A longer timeout begins at an estimated time (new-project.test.ts).
  timeout: '<q:timeout duration="PT9S"/>',
  stamped: '<q:param name="at" expression="now()"/>',
};

const files = packageFiles({
  channels: Object.keys(calls)
    .map(
      (name) =>
        `  - { name: ${name}, transport: http, bind: "POST /channels/${name}", ack-mode: on-persist }`,
    )
    .concat('  - { name: work, transport: pull }')
    .join('\n'),
  processes: Object.fromEntries(
    Object.entries(calls).map(([name, inside]) => [
      name,
      `${start(name)}${call('ask', 'work', inside)}<endEvent id="end"/>${flows('start -> ask', 'ask -> end')}`,
    ]),
  ),
});

/** Held, so that no later test fetches it. */
const setTask = (assignment: string): string =>
  `UPDATE external_task SET held = true, ${assignment} WHERE instance_id = $1::uuid`;

/** What happened, as SQL over the instance's id and the key that the worker saw, and the verdict on the completion that follows. */
const changes: readonly (readonly [what: string, sql: string, verdict: string])[] = [
  ['the lock has run out', setTask('visible_at = now()'), 'LOCK_LOST'],
  ['another worker has the lock', setTask(`lock_owner = 'other'`), 'LOCK_HELD'],
  ['the worker has a later lock', setTask(`lock_token_hash = sha256('later')`), 'LOCK_HELD'],
  ['the task is gone', 'DELETE FROM external_task WHERE instance_id = $1::uuid', 'NOT_FOUND'],
  ['the task has another policy', setTask(`policy = policy || '{"isInDoubt": true}'`), 'ACCEPTED'],
  ['the task has other retries', setTask('retries = 77'), 'ACCEPTED'],
  ['the task is of another element', setTask(`element_id = 'renamed'`), 'ACCEPTED'],
  ['the task is of another deployment', setTask(`deployment_id = 'unknown'`), 'COMPLETION_REJECTED'],
  [
    'a result is recorded',
    `INSERT INTO inbox (tenant, module, channel, dedup_key, instance_id)
     SELECT tenant, module, channel, $2, instance_id FROM external_task WHERE instance_id = $1::uuid`,
    'DUPLICATE',
  ],
];

const verdictOf = ({ status, body }: Answer): string | undefined =>
  status === 200 ? body.outcome : body.code.split('.').at(-1);

for (const target of testDatabases()) {
  describe(`turns from remembered rows on ${target.name}`, { timeout: 120_000 }, () => {
    let engine: TestEngine;
    let releaseLockLoop;
    before(async () => {
      const database = await target.open();
      // The loop for expired locks waits, because it would race the completions that must find such a lock first.
      const released = new Promise((resolve) => (releaseLockLoop = resolve));
      const run = database.run.bind(database);
      database.run = (statement, ...more) =>
        statement.name.startsWith('due_lost_locks')
          ? released.then(() => run(statement, ...more))
          : run(statement, ...more);
      engine = await TestEngine.start({ database });
      await engine.deploy(files);
    });
    after(() => {
      releaseLockLoop();
      return engine.stop();
    });

    async function batches(rows: 'read' | 'remembered' | 'outdated'): Promise<number> {
      const text = (await engine.get('/metrics')).body as unknown as string;
      return Number(new RegExp(`^sutra_batches_total{rows="${rows}"} (\\d+)$`, 'm').exec(text)?.[1] ?? 0);
    }

    async function order(name: keyof typeof calls = 'plain'): Promise<TaskAnswer> {
      await engine.post(`/channels/${name}`, { note: 'as sent' });
      return engine.fetchTask('work');
    }

    const sql = <Row>(text: string, task: TaskAnswer): Promise<Row[]> =>
      query<Row>(engine.engine.database, text, [
        task.instanceId,
        ...(text.includes('$2') ? [task.idempotencyKey] : []),
      ]);

    /** Fails unless the request began with a wrong guess; leaves the engine guessing again. */
    async function guessedWrongly(request: () => Promise<Answer>): Promise<Answer> {
      const count = await batches('outdated');
      const answer = await request();
      assert.equal(await batches('outdated'), count + 1);
      await sleep(PAUSE_MS + 5);
      return answer;
    }

    it('carry an order without reading, and its history has the times of the row', async () => {
      const task = await order();
      const [row] = await sql<{ locked_at: Date; created_at: Date }>(
        'SELECT locked_at, created_at FROM external_task WHERE instance_id = $1::uuid',
        task,
      );
      assert.equal(verdictOf(await engine.complete(task, {})), 'ACCEPTED');
      assert.deepEqual([await batches('remembered'), await batches('read')], [2, 0]);
      const [told] = await sql<{ detail: unknown }>(
        `SELECT entries::jsonb -> 0 -> 'detail' AS detail FROM history WHERE instance_id = $1::uuid AND turn = 2`,
        task,
      );
      assert.deepEqual(told?.detail, {
        ...{ taskId: task.id, channel: 'work', workerId: 'worker-1', attempts: 1 },
        ...{ parkedAt: row?.created_at.toISOString(), lockedAt: row?.locked_at.toISOString() },
      });
    });

    for (const [name, time] of [
      ['timeout', `deadline - interval '9 seconds'`],
      ['stamped', `(convert_from(body, 'UTF8')::jsonb ->> 'at')::timestamptz`],
    ] as const) {
      it(`have the time of their transaction, expected or not: ${name}`, async () => {
        await sleep(PAUSE_MS + 5);
        for (const task of [await order(name), await order(name)]) {
          const text = `SELECT ${time} = date_trunc('milliseconds', created_at) AS is_same FROM external_task WHERE instance_id = $1::uuid`;
          assert.deepEqual(await sql(text, task), [{ is_same: true }]);
          await engine.complete(task, {});
        }
      });
    }

    for (const [what, change, verdict] of changes) {
      it(`say ${verdict} when ${what}`, async () => {
        const task = await order();
        await sql(change, task);
        assert.equal(verdictOf(await guessedWrongly(() => engine.complete(task, {}))), verdict);
        const { status } = await engine.instance(task.instanceId);
        assert.equal(status, verdict === 'ACCEPTED' ? 'completed' : 'running');
      });
    }

    it('find the one among several whose lock has run out', async () => {
      const [kept, lost] = [await order(), await order()];
      await sql(setTask('visible_at = now()'), lost);
      const tasks = [kept, lost].map(({ id, lockToken }) => ({ id, lockToken, result: {} }));
      await guessedWrongly(() =>
        engine.post('/sutra/external-tasks/complete', { workerId: 'worker-1', tasks }),
      );
      assert.equal((await engine.instance(kept.instanceId)).status, 'completed');
      assert.equal((await engine.instance(lost.instanceId)).status, 'running');
    });

    it('refuse nobody from memory: the worker that has the lock now completes', async () => {
      const task = await order();
      await sql(setTask(`lock_owner = 'other'`), task);
      const answer = await guessedWrongly(() => engine.complete(task, {}, { workerId: 'other' }));
      assert.equal(verdictOf(answer), 'ACCEPTED');
    });

    it('lose no change of the instance, even one that was no turn', async () => {
      const task = await order();
      await sql(
        `UPDATE instance SET snapshot = replace(snapshot, 'as sent', 'mended') WHERE id = $1::uuid`,
        task,
      );
      await guessedWrongly(() => engine.complete(task, { score: 1 }));
      const { variables } = await engine.instance(task.instanceId);
      assert.deepEqual(variables, { payload: { note: 'mended' }, score: 1 });
    });

    it('start nothing for a duplicate, and hand nothing of it to a fetch that waits', async () => {
      const send = (): Promise<Answer> => engine.post('/channels/plain', {}, { 'idempotency-key': 'once' });
      const { instanceId } = (await send()).body;
      await engine.complete(await engine.fetchTask('work'), {});
      const fetched = engine.fetchTasks('work', { asyncResponseTimeout: 'PT1S' });
      assert.deepEqual((await guessedWrongly(send)).body, { instanceId, duplicate: true });
      assert.deepEqual(await fetched, []);
    });

    // The embedded database has one connection.
    for (const rows of target.name === 'embedded'
      ? []
      : ['instance WHERE id', 'external_task WHERE instance_id']) {
      it(`do not wait in the database for a row that is locked elsewhere: ${rows}`, async () => {
        const task = await order();
        const count = await batches('outdated');
        const { completed } = await engine.engine.database.transaction(async (other) => {
          await other.run({ name: '', text: `SELECT FROM ${rows} = $1::uuid FOR UPDATE` }, [task.instanceId]);
          const underWay = { completed: engine.complete(task, {}) };
          while ((await batches('outdated')) === count) await sleep(10);
          return underWay;
        });
        assert.equal(verdictOf(await completed), 'ACCEPTED');
        await sleep(PAUSE_MS + 5);
      });
    }
  });
}
