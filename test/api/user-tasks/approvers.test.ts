/** Several approvers: `output` keeps their answers apart, and `excluded-users` makes them different people. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { keyOf } from '../../../server/api/camunda/v8/keys.ts';
import { testDatabases } from '../../support/database.ts';
import { principalWith, startSecured } from '../../support/principals.ts';
import { act, idsOf, list, open, outcomeOf, TASKS } from './fixture.ts';

const EXCLUDED = 'SUTRA.USER_TASK.USER_EXCLUDED';
const FILES = {
  'package.yaml': `edition: 5\nlabels: { tenant: acme, module: approvals, version: '1' }`,
  'forms/vote.json': JSON.stringify({
    properties: { approved: { type: 'boolean' } },
    required: ['approved'],
  }),
  'flows/votes.yaml': `steps:
  - for-each: voter
    in: =["ann", "bob"]
    collect: { votes: vote }
    steps:
      - { user-task: Vote, assignee: =voter, form: vote, output: vote }`,
  'flows/twice.yaml': `steps:
  - { user-task: Review, candidate-groups: sales, form: vote, output: first, completed-by: reviewer }
  - { user-task: Confirm, candidate-groups: sales, form: vote, output: second, excluded-users: '=[reviewer, "olga"]' }`,
};

for (const target of testDatabases()) {
  describe(`approvers on ${target.name}`, () => {
    let database, admin, ann, bob, olga;
    const vote = (user, task, approved) =>
      outcomeOf(act(user, task, 'complete', { variables: { approved } }));
    const variablesOf = async ({ instanceId }) =>
      (await admin.get(`/sutra/instances/${instanceId}`)).body.variables;
    before(async () => {
      database = await target.open();
      admin = await startSecured({
        database,
        env: { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true' },
      });
      await admin.deploy(FILES);
      const person = (name, role) =>
        principalWith(admin, [{ role, tenant: 'acme' }], { name, groups: ['sales'] });
      [ann, bob, olga] = [
        await person('ann', 'user'),
        await person('bob', 'user'),
        await person('olga', 'operator'),
      ];
    });
    after(async () => {
      await admin.stop();
      await database.close();
    });

    test('"no, yes" on one form is collected as it was given', async () => {
      const task = await open(admin, 'votes', { approved: 'untouched' });
      assert.equal(await vote(ann, (await list(ann, 'mine=true'))[0], false), 200);
      assert.equal(await vote(bob, (await list(bob, 'mine=true'))[0], true), 200);
      assert.deepEqual(await variablesOf(task), {
        approved: 'untouched',
        votes: [{ approved: false }, { approved: true }],
      });
    });

    test('no API gives the task to an excluded user, or lets them complete it', async () => {
      const first = await open(admin, 'twice');
      await vote(ann, first, true);
      const [task] = await list(admin, `instanceId=${first.instanceId}`);
      const [own, v7, v8] = [
        `${TASKS}/${task.id}`,
        `/engine-rest/task/${task.id}`,
        `/v2/user-tasks/${keyOf(task.id)}`,
      ];
      const variables = { approved: true };
      const typed = { approved: { value: true, type: 'Boolean' } };
      for (const [caller, path, body] of [
        [ann, `${own}/claim`, {}],
        [ann, `${own}/complete`, { variables }],
        [ann, `${v7}/claim`, { userId: 'ann' }],
        [ann, `${v7}/complete`, { variables: typed }],
        [ann, `${v7}/submit-form`, { variables: typed }],
        [ann, `${v8}/completion`, { variables }],
        [admin, `${own}/assign`, { assignee: 'ann' }],
        [admin, `${own}/complete`, { variables, user: 'ann' }],
        [admin, `${v7}/assignee`, { userId: 'ann' }],
        [admin, `${v7}/identity-links`, { userId: 'ann', type: 'assignee' }],
        [admin, `${v8}/assignment`, { assignee: 'ann' }],
        [olga, `${own}/complete`, { variables, user: 'bob' }],
        [olga, `/sutra/instances/${task.instanceId}/user-tasks/${task.tokenId}/complete`, { variables }],
      ]) {
        const answer = await caller.post(path, body);
        assert.equal(answer.status, 403, path);
        assert.match(JSON.stringify(answer.body), /is excluded from the task/, path);
      }
      assert.equal(await vote(ann, task, true), EXCLUDED);
      assert.deepEqual(await list(ann, 'mine=true'), []);
      assert.deepEqual(idsOf(await list(bob, 'mine=true')), [task.id]);
      assert.deepEqual((await bob.get(own)).body.excludedUsers, ['ann', 'olga']);
      assert.equal(await vote(bob, task, false), 200);
      assert.deepEqual(await variablesOf(task), {
        first: { approved: true },
        reviewer: 'ann',
        second: { approved: false },
      });
    });
  });
}
