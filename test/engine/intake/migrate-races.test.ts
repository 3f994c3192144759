/** A migration and a completion of the same instance at the same moment: whichever comes first, both end well. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { OPEN_AUDIT_ENTRY } from '../../../engine/store/audit/entries.ts';
import { READ_OWNERS } from '../../../engine/store/audit/owners.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import { allDatabases } from '../../support/database.ts';
import { TestEngine, type Answer, type TaskAnswer } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { call, flows, packageFiles } from '../../support/packages.ts';
import { parked, rowsOf } from './stored-rows.ts';

/** The call's element and the variable that takes its answer are both named `field`. */
const version = (number: string, field: string): Record<string, string> =>
  packageFiles({
    version: number,
    channels: '  - { name: work, transport: pull }',
    processes: {
      order: `<startEvent id="start"/>${call(field, 'work', `<q:output variable="${field}"/>`)}<userTask id="read"/>${flows(`start -> ${field}`, `${field} -> read`)}`,
      bystander:
        '<startEvent id="start"/><endEvent id="end"/><sequenceFlow id="f" sourceRef="start" targetRef="end"/>',
    },
  });
const old = version('1.0.0', 'score');
const renewed = version('2.0.0', 'rate');
const either = { score: 1, rate: 1 };

for (const target of allDatabases()) {
  describe(`a migration beside a completion on ${target.name}`, { timeout: 120_000 }, () => {
    let engine: TestEngine;
    let database: Database;
    let from = '';
    let to = '';
    before(async () => {
      database = await target.open();
      // A command waits for its audit entry, and would so never reach its queue while a test holds the only connection.
      const run = database.run.bind(database);
      const ofAudit = [READ_OWNERS, OPEN_AUDIT_ENTRY];
      database.run = (statement, values) => {
        const rows = run(statement, values);
        return target.name === 'embedded' && ofAudit.includes(statement) ? Promise.resolve([]) : rows;
      };
      engine = await TestEngine.start({ database });
      from = await engine.deploy(old);
      to = await engine.deploy(renewed);
      // The old one starts instances again.
      assert.equal(await engine.deploy(old), from);
    });
    after(() => engine.stop());

    /** An instance whose task a worker has. */
    const begin = async (): Promise<TaskAnswer> => {
      const { body } = await engine.post('/sutra/processes/order/start', {});
      await parked(database, body.instanceId, 1);
      const task = await engine.fetchTask('work');
      assert.equal(task.instanceId, body.instanceId);
      return task;
    };
    const migrate = ({ instanceId }: TaskAnswer): Promise<Answer> =>
      engine.post(`/admin/instances/${instanceId}/migrate`, {
        deploymentId: to,
        elements: { score: 'rate' },
      });
    const endedWell = async (
      { instanceId }: TaskAnswer,
      migrated: Answer,
      completed: Answer,
    ): Promise<void> => {
      assert.equal(migrated.status, 200, JSON.stringify(migrated.body));
      assert.equal(completed.body.outcome, 'ACCEPTED', JSON.stringify(completed.body));
      const { tokens, deploymentId } = await engine.instance(instanceId);
      assert.deepEqual([tokens.map(({ elementId }) => elementId), deploymentId], [['read'], to]);
      assert.deepEqual(await rowsOf(database, 'external_task', { instance_id: instanceId }), []);
    };

    it('ends well, many times over and in either order', async () => {
      const tasks: TaskAnswer[] = [];
      for (let number = 0; number < 24; number += 1) tasks.push(await begin());
      const answers = tasks.map((task, index) => {
        const [migrated, completed] =
          index % 2 === 0
            ? [migrate(task), engine.complete(task, either)]
            : [engine.complete(task, either), migrate(task)].reverse();
        return [task, migrated, completed] as const;
      });
      for (const [task, migrated, completed] of answers) {
        assert.ok(migrated !== undefined && completed !== undefined);
        await endedWell(task, await migrated, await completed);
      }
    });

    // There one commit is under way at a time, so what comes meanwhile is in the next one together.
    if (target.name === 'embedded') {
      const inFlight = async (count: number): Promise<void> => {
        const wanted = new RegExp(`^sutra_turns_in_flight ${String(count)}$`, 'm');
        const metrics = async () => (await engine.get('/metrics')).body as unknown as string;
        await eventually(async () => wanted.test(await metrics()), `${count} turns are under way`);
      };
      /** Sends one after the other while a commit is under way. */
      const inOneCommit = async (
        ...sends: readonly (() => Promise<Answer>)[]
      ): Promise<readonly Answer[]> => {
        const sent: Promise<Answer>[] = [];
        await database.transaction(async () => {
          const first = engine.post('/sutra/processes/bystander/start', {});
          for (const send of [() => first, ...sends]) {
            sent.push(send());
            await inFlight(sent.length);
          }
        });
        const [, ...answers] = await Promise.all(sent);
        return answers;
      };

      it('in one commit: the new model takes what is completed after the migration', async () => {
        const task = await begin();
        const answers = await inOneCommit(
          () => migrate(task),
          () => engine.complete(task, { rate: 1 }),
        );
        const [migrated, completed] = answers;
        assert.ok(migrated !== undefined && completed !== undefined);
        await endedWell(task, migrated, completed);
        assert.deepEqual((await engine.instance(task.instanceId)).variables, { rate: { rate: 1 } });
      });

      it('in one commit: the old model takes what is completed before it', async () => {
        const task = await begin();
        const answers = await inOneCommit(
          () => engine.complete(task, { score: 1 }),
          () => migrate(task),
        );
        const [completed, migrated] = answers;
        assert.ok(migrated !== undefined && completed !== undefined);
        await endedWell(task, migrated, completed);
        assert.deepEqual((await engine.instance(task.instanceId)).variables, { score: { score: 1 } });
      });

      it('in one commit: what is started, or sent, and migrated belongs to the new model', async () => {
        const task = await begin();
        const { instanceId } = task;
        const back = { deploymentId: from, elements: { rate: 'score' } };
        const answers = await inOneCommit(
          () => migrate(task),
          () => engine.post(`/admin/instances/${instanceId}/move`, { moves: [{ from: 'rate', to: 'rate' }] }),
          () => engine.post(`/admin/instances/${instanceId}/migrate`, back),
        );
        for (const { status, body } of answers) assert.equal(status, 200, JSON.stringify(body));
        const [row] = await parked(database, instanceId, 1);
        assert.deepEqual(
          [row?.['deployment_id'], row?.['element_id'], row?.['version']],
          [from, 'score', '1.0.0'],
        );
        assert.notEqual(row?.['id'], task.id);
      });
    } else {
      it('waits for a completion that has the task, and is done then', async () => {
        const task = await begin();
        const migrated = await database.transaction(async (connection) => {
          await connection.run(
            { name: 'test_hold_task', text: 'SELECT id FROM external_task WHERE id = $1::uuid FOR UPDATE' },
            [task.id],
          );
          const answer = migrate(task);
          const blocked = `SELECT count(*)::integer AS count FROM pg_stat_activity
            WHERE datname = current_database() AND wait_event_type = 'Lock'`;
          const waits = { name: 'test_blocked', text: blocked };
          while ((await database.run<{ count: number }>(waits, []))[0]?.count !== 1);
          return { answer };
        });
        await endedWell(task, await migrated.answer, await engine.complete(task, { rate: 1 }));
      });
    }
  });
}
