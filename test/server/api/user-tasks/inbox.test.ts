/** Lists, claims and completions of user tasks, on an engine without authentication. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { testDatabases } from '../../../support/database.ts';
import { TestEngine } from '../../../support/engine.ts';
import { eventually } from '../../../support/eventually.ts';
import { act, ASK, idsOf, list, open, outcomeOf, packageOf, storeAsReleased, TASKS } from './fixture.ts';

const FILES = {
  'flows/ask.yaml': ASK,
  'flows/sorted.yaml': ASK,
  'flows/caller.yaml': 'steps:\n  - set: { hidden: 1 }\n  - flow: ask\n    input: { assignee: ="ann" }\n',
  'flows/many.yaml': `steps:
  - for-each: person
    in: =people
    steps:
      - { id: sign, user-task: Sign, assignee: =person }
`,
  'flows/race.yaml': `steps:
  - parallel:
      any:
        - [{ id: left, user-task: Left }]
        - [{ id: right, user-task: Right }]
  - { id: last, user-task: Last }
`,
};

for (const target of testDatabases()) {
  describe(`user tasks on ${target.name}`, () => {
    let stored, engine;
    before(async () => {
      stored = await target.createInProcess();
      engine = await TestEngine.start({ database: await stored.open() });
      await engine.deploy(packageOf('people', FILES));
    });
    after(async () => {
      await engine.stop();
      await stored.drop();
    });
    const ofInstance = ({ instanceId }) => list(engine, `instanceId=${instanceId}&limit=200`);

    test('of many claims at once one wins, and the history says who did what', async () => {
      const task = await open(engine, 'ask', { groups: 'sales' });
      const users = ['a', 'b', 'c', 'd', 'e', 'f'];
      const outcomes = await Promise.all(
        users.map((user) => outcomeOf(act(engine, task, 'claim', { user }))),
      );
      assert.deepEqual(outcomes.toSorted(), [200, ...Array(5).fill('SUTRA.USER_TASK.ALREADY_ASSIGNED')]);
      const winner = users[outcomes.indexOf(200)];
      assert.deepEqual(await ofInstance(task), [{ ...task, assignee: winner }]);

      for (const action of ['unclaim', 'complete'])
        assert.equal(
          await outcomeOf(act(engine, task, action, { user: 'z' })),
          'SUTRA.USER_TASK.ALREADY_ASSIGNED',
        );
      assert.equal((await act(engine, task, 'unclaim', { user: winner })).body.assignee, null);
      assert.equal((await act(engine, task, 'assign', { assignee: 'z' })).body.assignee, 'z');
      const done = await act(engine, task, 'complete', { user: 'z', variables: { isFine: true } });
      assert.equal(done.body.status, 'completed');
      assert.equal((await engine.instance(task.instanceId)).variables.answer.isFine, true);
      assert.equal(await outcomeOf(act(engine, task, 'complete')), 'SUTRA.USER_TASK.NOT_FOUND');

      const { entries } = (await engine.get(`/sutra/instances/${task.instanceId}/history`)).body;
      assert.deepEqual(
        entries
          .filter(({ event }) => event.startsWith('userTask'))
          .map(({ event, detail }) => [event, detail]),
        [
          ['userTaskAssigned', { assignee: winner, user: winner }],
          ['userTaskAssigned', { assignee: null, user: winner }],
          ['userTaskAssigned', { assignee: 'z', user: null }],
          ['userTaskCompleted', { user: 'z' }],
        ],
      );
    });

    test('a list is filtered, ordered and paged', async () => {
      const tasks = [];
      for (const variables of [
        { assignee: 'ann', groups: ['x'], priority: 10, due: '2031-01-01T00:00:00Z' },
        { users: ['bob'], groups: ['x', 'y'] },
        { groups: ['y'], priority: 90, due: '2030-01-01T00:00:00Z' },
        { assignee: 'bob' },
      ])
        tasks.push(await open(engine, 'sorted', variables));
      for (const [query, expected] of Object.entries({
        '': [0, 1, 2, 3],
        'assignee=ann': [0],
        'assigned=false': [1, 2],
        'candidateGroup=x': [0, 1],
        'candidateUser=bob': [1],
        'dueBefore=2030-06-01T00:00:00Z': [2],
        'dueAfter=2030-06-01T00:00:00Z': [0],
        'order=due': [2, 0, 1, 3],
        'order=priority': [2, 1, 3, 0],
        'tenant=other': [],
      })) {
        const found = [];
        for (let cursor = ''; cursor !== null;) {
          const { body } = await engine.get(`${TASKS}?processId=sorted&limit=1&${query}${cursor}`);
          found.push(...body.userTasks);
          cursor = body.nextCursor && `&cursor=${body.nextCursor}`;
        }
        assert.deepEqual(
          found,
          expected.map((index) => tasks[index]),
          query,
        );
      }
    });

    test('bad input is refused, and changes nothing', async () => {
      const task = await open(engine, 'ask');
      for (const query of [
        'mine=true',
        'order=name',
        'dueBefore=soon',
        'assignee=%00',
        'cursor=x',
        'limit=0',
      ])
        assert.equal((await engine.get(`${TASKS}?${query}`)).status, 400, query);
      for (const user of [undefined, '', ' a', 'a\0', '\ud800', 'x'.repeat(256), 7])
        assert.equal((await act(engine, task, 'claim', { user })).status, 400, String(user));
      assert.deepEqual(await ofInstance(task), [task]);
    });

    test('a task leaves the list however it ends', async () => {
      const left = await open(engine, 'race');
      const { instanceId, tokenId } = left;
      assert.equal((await ofInstance(left)).length, 2);
      await engine.post(`/sutra/instances/${instanceId}/user-tasks/${tokenId}/complete`, {});
      assert.deepEqual(
        (await ofInstance(left)).map(({ name }) => name),
        ['Last'],
      );
      await engine.post(`/sutra/instances/${instanceId}/cancel`, { reason: 'test' });
      assert.deepEqual(await ofInstance(left), []);
    });

    test('each run of a wide for-each has its own task', async () => {
      const people = Array.from({ length: 150 }, (_, index) => `p${index}`);
      const { instanceId } = await open(engine, 'many', { people });
      const [task] = await list(engine, 'assignee=p77');
      assert.equal((await engine.get(`${TASKS}/${task.id}`)).body.variables.person, 'p77');
      await act(engine, task, 'assign', { assignee: 'other' });
      assert.deepEqual(idsOf(await list(engine, 'assignee=other')), [task.id]);
      assert.equal(await outcomeOf(act(engine, task, 'complete', { user: 'other' })), 200);
      assert.equal((await ofInstance(task)).length, 149);
      await engine.post(`/sutra/instances/${instanceId}/cancel`, { reason: 'test' });
      assert.deepEqual(await ofInstance(task), []);
    });

    test("a task of a called process names that process, and does not see its caller's variables", async () => {
      const task = await open(engine, 'caller');
      const { processId, variables } = (await engine.get(`${TASKS}/${task.id}`)).body;
      assert.deepEqual(
        [processId, variables],
        ['ask', { assignee: 'ann', users: null, groups: null, due: null, priority: null }],
      );
    });

    /** Deploys version 2 of the module, and moves the task's instance to it. */
    async function migrate(task) {
      const next = { [`flows/${task.processId}.yaml`]: ASK.replace('id: task', 'id: renamed') };
      const deploymentId = await engine.deploy(packageOf(task.module, next, { version: '2.0.0' }));
      const request = { deploymentId, elements: { task: 'renamed' } };
      assert.equal(await outcomeOf(engine.post(`/admin/instances/${task.instanceId}/migrate`, request)), 200);
      return { deploymentId, elementId: 'renamed' };
    }

    test('a migration keeps the id and the assignee', async () => {
      await engine.deploy(packageOf('moving', { 'flows/moving.yaml': ASK }));
      const task = await open(engine, 'moving');
      await act(engine, task, 'claim', { user: 'ann' });
      const changed = await migrate(task);
      assert.deepEqual(await ofInstance(task), [{ ...task, assignee: 'ann', ...changed }]);
    });

    test('tasks whose waits have no settings are listed after a start, and work like others', async () => {
      await engine.deploy(packageOf('old', { 'flows/old.yaml': ASK }));
      for (const assignee of ['ann', 'bob', 'cy']) await open(engine, 'old', { assignee });
      await engine.stop();
      const database = await stored.open();
      await storeAsReleased(database, 'old');
      engine = await TestEngine.start({ database });

      await eventually(async () => (await list(engine, 'module=old')).length === 3, 'the tasks');
      const [ann, bob, cy] = (await list(engine, 'module=old')).sort((a, b) =>
        a.assignee.localeCompare(b.assignee),
      );
      assert.equal(
        await outcomeOf(act(engine, ann, 'claim', { user: 'z' })),
        'SUTRA.USER_TASK.ALREADY_ASSIGNED',
      );
      assert.equal(await outcomeOf(act(engine, ann, 'complete', { user: 'ann' })), 200);
      await act(engine, bob, 'unclaim');
      assert.equal(await outcomeOf(act(engine, bob, 'claim', { user: 'z' })), 200);
      const changed = await migrate(cy);
      assert.deepEqual(await list(engine, 'module=old'), [
        { ...bob, assignee: 'z' },
        { ...cy, ...changed },
      ]);
    });
  });
}
