/** Several approvers: `output` keeps their answers apart, and `excluded-users` makes them different people. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { historySentence } from '../../../../history/history-sentences.ts';
import { keyOf } from '../../../../server/api/camunda/v8/keys.ts';
import { testDatabases } from '../../../support/database.ts';
import { principalWith, startSecured } from '../../../support/principals.ts';
import { act, idsOf, list, open, outcomeOf, TASKS } from './fixture.ts';

const EXCLUDED = 'SUTRA.USER_TASK.USER_EXCLUDED';
const FILES = {
  'package.yaml': `labels: { tenant: acme, module: approvals, version: '1' }`,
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
    let database, admin, ann, bob, olga, portal;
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
      portal = await principalWith(admin, [{ role: 'operator', tenant: 'acme' }], {
        name: 'portal',
        actsForUsers: true,
      });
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

    const voteFor = (caller, task, user) =>
      act(caller, task, 'complete', { variables: { approved: true }, user });
    const nextOf = async ({ instanceId }) => (await list(admin, `instanceId=${instanceId}`))[0];

    test('a portal records and excludes the person, by every API, and the history and the audit log name both', async () => {
      const variables = { approved: true };
      const ways = [
        (task) => voteFor(portal, task, 'ann'),
        async ({ id }) => {
          await portal.post(`/engine-rest/task/${id}/claim`, { userId: 'ann' });
          return portal.post(`/engine-rest/task/${id}/complete`, {
            variables: { approved: { value: true } },
          });
        },
        async ({ id }) => {
          await portal.post(`/v2/user-tasks/${keyOf(id)}/assignment`, { assignee: 'ann' });
          return portal.post(`/v2/user-tasks/${keyOf(id)}/completion`, { variables });
        },
      ];
      for (const complete of ways) {
        const first = await open(admin, 'twice');
        assert.ok((await complete(first)).status < 300);
        const [entry] = (await admin.get('/admin/audit?limit=1')).body.entries;
        assert.match(JSON.stringify(entry), /"portal"/);
        assert.equal(entry.detail.user, 'ann');
        const second = await nextOf(first);
        assert.equal(await vote(ann, second, true), EXCLUDED);
        assert.equal(await outcomeOf(voteFor(portal, second, 'ann')), EXCLUDED);
        assert.equal(await outcomeOf(voteFor(portal, second, 'bob')), 200);
        assert.equal((await variablesOf(first)).reviewer, 'ann');
        const { entries } = (await admin.get(`/sutra/instances/${first.instanceId}/history`)).body;
        assert.deepEqual(
          entries
            .filter(({ event }) => event === 'userTaskCompleted')
            .map(({ event, detail }) => historySentence(event, detail).text),
          ['submitted by ann through portal', 'submitted by bob through portal'],
        );
        assert.equal((await list(ann, `completedBy=ann&instanceId=${first.instanceId}`)).length, 1);
      }
    });

    test('a portal must name the person if the task records them', async () => {
      const task = await open(admin, 'twice');
      for (const path of [
        `${TASKS}/${task.id}/complete`,
        `/sutra/instances/${task.instanceId}/user-tasks/${task.tokenId}/complete`,
      ])
        assert.equal(
          await outcomeOf(portal.post(path, { variables: { approved: true } })),
          'SUTRA.USER_TASK.USER_REQUIRED',
        );
    });

    test("a person is excluded under the portal's name for them and under their sign-in's, but a namesake is not", async () => {
      const user = [{ role: 'user', tenant: 'acme' }];
      const carol = await principalWith(admin, user, {
        name: 'Carol C',
        subject: 'carol',
        groups: ['sales'],
      });
      const namesake = (name) => principalWith(admin, user, { name, groups: ['sales'] });
      const [kim, otherKim] = [await namesake('kim'), await namesake('Kim')];
      for (const [[first, firstName], [second, secondName], outcome] of [
        [[ann], [portal, 'Ann'], EXCLUDED],
        [[portal, 'ANN'], [ann], EXCLUDED],
        [[portal, 'Dave@Example.com'], [portal, 'oidc:dave@example.com'], EXCLUDED],
        [[carol], [portal, 'Carol'], EXCLUDED],
        [[kim], [otherKim], 200],
        [[portal, 'carol'], [carol], EXCLUDED],
        [[carol], [portal, 'oidc:carol'], EXCLUDED],
        [[portal, 'dave'], [portal, 'oidc:dave'], EXCLUDED],
        [[portal, 'oidc:dave'], [portal, 'dave'], EXCLUDED],
        [[ann], [portal, 'oidc:ann'], EXCLUDED],
        [[portal, 'dave'], [carol], 200],
      ]) {
        const task = await open(admin, 'twice');
        assert.equal(await outcomeOf(voteFor(first, task, firstName)), 200);
        assert.equal(
          await outcomeOf(voteFor(second, await nextOf(task), secondName)),
          outcome,
          `${firstName}, ${secondName}`,
        );
      }
    });

    test('an operator gains no second vote by naming somebody, and the refusals name the option', async () => {
      const otto = await principalWith(admin, [{ role: 'operator', tenant: 'acme' }], { name: 'otto' });
      const first = await open(admin, 'twice');
      const unrecorded = await voteFor(otto, first, 'ann');
      assert.deepEqual([unrecorded.status, unrecorded.body.code], [403, 'SUTRA.AUTH.FORBIDDEN']);
      assert.match(unrecorded.body.detail, /would record otto and not the named user.*actsForUsers/);
      assert.equal(await outcomeOf(voteFor(otto, first)), 200);
      assert.equal((await variablesOf(first)).reviewer, 'otto');
      const { status, body } = await voteFor(otto, await nextOf(first), 'bob');
      assert.deepEqual([status, body.code], [403, EXCLUDED]);
      assert.match(body.detail, /"otto" is excluded .* lacks actsForUsers/);
      assert.doesNotMatch((await voteFor(otto, await nextOf(first))).body.detail, /actsForUsers/);
    });

    test('only an administrator gives the option, which needs the role operator and ends when it is taken away', async () => {
      const change = (caller, { id }, actsForUsers) =>
        caller.call('PATCH', `/admin/principals/${id}`, { actsForUsers });
      assert.equal((await change(olga, olga, true)).status, 403);
      assert.equal((await change(admin, bob, true)).body.actsForUsers, true);
      const task = await open(admin, 'twice');
      assert.equal(await outcomeOf(voteFor(bob, task, 'ann')), 'SUTRA.AUTH.FORBIDDEN');
      await act(ann, task, 'claim');
      assert.equal(await outcomeOf(voteFor(bob, task)), 'SUTRA.USER_TASK.ALREADY_ASSIGNED');
      assert.equal(await outcomeOf(voteFor(bob, await open(admin, 'twice'))), 200);
      assert.equal((await change(admin, portal, false)).body.actsForUsers, undefined);
      assert.equal(await outcomeOf(voteFor(portal, task, 'ann')), 'SUTRA.AUTH.FORBIDDEN');
      assert.equal(await outcomeOf(voteFor(portal, task)), 200);
      assert.equal((await variablesOf(task)).reviewer, 'portal');
    });
  });
}
