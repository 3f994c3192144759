/** The figures of a team, and the reassignment of one person's tasks. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { countTeamTasks } from '../../../../engine/store/team-counts.ts';
import { testDatabases } from '../../../support/database.ts';
import { principalWith, startSecured } from '../../../support/principals.ts';
import { act, ASK, idsOf, list, open, outcomeOf, packageOf } from './fixture.ts';

const [PAST, FUTURE] = ['2020-01-01T00:00:00Z', '2999-01-01T00:00:00Z'];
const NONE = { open: 0, overdue: 0, unassigned: 0, ownerless: 0, inTime: 0, late: 0, withoutDue: 0 };
const CONFIRM = `variables: { pin: { sensitive: true } }
steps: [{ user-task: Sign, title: '="Confirm " + pin', assignee: ann, candidate-users: [ann, bob], excluded-users: bob }]`;

for (const target of testDatabases()) {
  describe(`a team on ${target.name}`, () => {
    let database, admin, ann;
    before(async () => {
      database = await target.open();
      admin = await startSecured({ database, env: { SUTRA_INSTANCE_RETENTION: 'P7D' } });
      ann = await principalWith(admin, [{ role: 'user' }], { name: 'ann', groups: ['sales'] });
      await principalWith(admin, [{ role: 'user' }], { name: 'bob' });
    });
    after(() => admin.stop());

    async function teamOf(tenant) {
      await admin.deploy(packageOf('desk', { 'flows/ask.yaml': ASK }, { tenant }));
      const lead = await principalWith(admin, [{ role: 'operator', tenant }]);
      return {
        lead,
        ask: (variables) => open(admin, 'ask', variables, tenant),
        figures: async (query = '', caller = lead) =>
          (await caller.get(`/sutra/team?tenant=${tenant}${query}`)).body,
        reassign: async (body, caller = lead) =>
          (await caller.post('/sutra/team/reassign', { tenant, from: 'ann', ...body })).body,
      };
    }

    it('counts what the filters list, and keeps tasks without a due time out of the share', async () => {
      const { lead, ask, figures } = await teamOf('counted');
      assert.deepEqual((await figures()).total, NONE);
      await (await teamOf('beside')).ask({ assignee: 'ann', due: PAST });
      const overdue = await ask({ assignee: 'Bob', groups: ['sales', 'legal'], due: PAST });
      await ask({ groups: ['sales'], due: FUTURE });
      const ownerless = await ask({ assignee: 'ann' });
      await act(lead, ownerless, 'unclaim');
      for (const due of [PAST, FUTURE, FUTURE, null])
        await act(ann, await ask({ groups: ['sales'], due }), 'complete');

      const done = { inTime: 2, late: 1, withoutDue: 1 };
      const { total, processes, groups, people } = await figures();
      assert.deepEqual(total, { open: 3, overdue: 1, unassigned: 2, ownerless: 1, ...done });
      assert.deepEqual(processes, [{ module: 'desk', processId: 'ask', ...total }]);
      assert.deepEqual(groups, [
        { ...NONE, name: 'sales', open: 2, overdue: 1, unassigned: 1, ...done },
        { ...NONE, name: 'legal', open: 1, overdue: 1 },
      ]);
      assert.deepEqual(people, [
        { ...NONE, name: 'Bob', isKnown: false, open: 1, overdue: 1 },
        { ...NONE, name: 'ann', isKnown: true, ...done },
      ]);
      assert.deepEqual(idsOf(await list(lead, 'overdue=true')), [overdue.id]);
      assert.deepEqual(idsOf(await list(lead, 'ownerless=true')), [ownerless.id]);
      assert.equal((await list(lead, 'overdue=false')).length, 2);
      assert.equal((await list(lead, 'overdue=true&completed=true')).length, 1);
    });

    it('says where the retention or a limit cuts the figures', async () => {
      const { ask, figures } = await teamOf('cut');
      for (const days of [0, 3, 8]) {
        const task = await ask({ assignee: 'ann' });
        await act(ann, task, 'complete');
        const endedAt = database.knex.raw(`now() - interval '${days} days'`);
        await database.knex('ended_user_task').where({ id: task.id }).update({ ended_at: endedAt });
        await ask({ assignee: `clerk-${days}` });
      }
      for (const [days, ...expected] of [
        [1, 1, 1, false],
        [7, 7, 2, false],
        [30, 7, 2, true],
      ]) {
        const { now, since, total, isPeriodCut } = await figures(`&days=${days}`);
        assert.deepEqual(
          [(Date.parse(now) - Date.parse(since)) / 86_400_000, total.withoutDue, isPeriodCut],
          expected,
        );
      }
      for (const [tasks, rows, isCut] of [
        [3, 4, false],
        [2, 2, true],
      ]) {
        const counted = await countTeamTasks(
          database,
          { scope: null, tenant: 'cut', since: new Date(0) },
          { tasks, rows },
        );
        assert.deepEqual(
          [counted.isOpenCut, counted.isCompletedCut, counted.areRowsCut],
          [isCut, isCut, isCut],
        );
        assert.deepEqual(counted.rows.find(({ kind }) => kind === 'total').counts, {
          ...NONE,
          open: tasks,
          withoutDue: tasks,
        });
      }
    });

    it('keeps to the tenants and modules of the caller, and refuses a request that makes no sense', async () => {
      const [own, other] = [await teamOf('own'), await teamOf('other')];
      await own.ask({ assignee: 'ann' });
      assert.equal((await own.figures('', other.lead)).code, 'SUTRA.TENANT.NOT_FOUND');
      assert.equal((await own.reassign({ to: 'bob' }, other.lead)).code, 'SUTRA.TENANT.NOT_FOUND');
      assert.equal(await outcomeOf(admin.get('/sutra/team?tenant=onw')), 'SUTRA.TENANT.NOT_FOUND');
      assert.match((await other.reassign({ to: 'bob' }, admin)).warnings[0], /No open task/);

      await admin.deploy(packageOf('side', { 'flows/side.yaml': ASK }, { tenant: 'own' }));
      const grant = { role: 'operator', tenant: 'own', module: 'side' };
      assert.deepEqual((await own.figures('', await principalWith(admin, [grant]))).total, NONE);
      const reader = await principalWith(admin, [grant, { role: 'viewer', tenant: 'own' }]);
      assert.equal((await own.reassign({ to: 'bob' }, reader)).notMoved[0].code, 'SUTRA.AUTH.FORBIDDEN');
      for (const body of [{}, { to: '' }, { to: 'ann' }, { to: 'bob', cursor: 'x' }])
        assert.equal((await own.reassign(body)).status, 400, JSON.stringify(body));
      assert.equal((await list(own.lead, 'assignee=ann')).length, 1);
    });

    it('moves what four eyes allow, names the rest without its secrets, and can be repeated', async () => {
      const { lead, ask, reassign } = await teamOf('ill');
      await admin.deploy(packageOf('eyes', { 'flows/confirm.yaml': CONFIRM }, { tenant: 'ill' }));
      const second = await open(admin, 'confirm', { pin: 'secret-4711' }, 'ill');
      const plain = await ask({ assignee: 'ann', groups: ['sales'] });
      await ask({ assignee: 'cem' });
      for (const movedIds of [[plain.id], []]) {
        const answer = await reassign({ to: 'bob' });
        assert.deepEqual([answer.movedIds, answer.warnings], [movedIds, []]);
        assert.deepEqual(
          answer.notMoved.map(({ id, code }) => [id, code]),
          [[second.id, 'SUTRA.USER_TASK.USER_EXCLUDED']],
        );
        assert.doesNotMatch(JSON.stringify(answer), /secret-4711/);
      }
      assert.equal((await reassign({ to: null })).notMoved[0].code, 'SUTRA.USER_TASK.NO_CANDIDATES');
      assert.match((await reassign({ from: 'bob', to: 'Ann' })).warnings[0], /Did you mean "ann"/);
      await reassign({ from: 'Ann', to: null });
      assert.deepEqual(
        (await list(lead)).map(({ assignee }) => assignee),
        ['ann', null, 'cem'],
      );
    });

    it('warns of an assignee whose role is for another module', async () => {
      const { lead, ask, reassign } = await teamOf('split');
      for (const [name, module] of [
        ['desk-clerk', 'desk'],
        ['side-clerk', 'side'],
      ])
        await principalWith(admin, [{ role: 'user', tenant: 'split', module }], { name });
      const task = await ask({ assignee: 'ann' });
      const assign = async (assignee) => (await act(lead, task, 'assign', { assignee })).body.warnings;
      assert.match(
        (await assign('side-clerk'))[0],
        /"side-clerk" has no role for the tasks of the module desk/,
      );
      assert.equal(await assign('desk-clerk'), undefined);
      assert.match((await reassign({ from: 'desk-clerk', to: 'side-clerk' })).warnings[0], /module desk/);
      assert.deepEqual((await reassign({ from: 'side-clerk', to: 'desk-clerk' })).warnings, []);
    });

    it('leaves a task that was passed on or given back after it was listed', async () => {
      const { ask, reassign } = await teamOf('raced');
      await ask({ assignee: 'cem' });
      await ask({ groups: ['sales'] });
      // The list now says what it would have said just before these changes.
      await database.knex('user_task').where({ tenant: 'raced' }).update({ assignee: 'ann' });
      assert.deepEqual(
        (await reassign({ to: 'bob' })).notMoved.map(({ code }) => code),
        ['SUTRA.USER_TASK.ALREADY_ASSIGNED', 'SUTRA.USER_TASK.NOT_ASSIGNED'],
      );
    });

    it('moves each task once while two leads go through the pages', async () => {
      const { lead, reassign } = await teamOf('many');
      await Promise.all(
        Array.from({ length: 101 }, () =>
          lead.post('/sutra/processes/ask/start?tenant=many', { variables: { assignee: 'ann' } }),
        ),
      );
      const moveAll = async (to, cursor = null) => {
        const { movedIds, nextCursor } = await reassign({ to, cursor });
        return nextCursor === null ? movedIds : [...movedIds, ...(await moveAll(to, nextCursor))];
      };
      const [ofBob, ofCem] = await Promise.all([moveAll('bob'), moveAll('cem')]);
      assert.equal(ofBob.length + ofCem.length, 101);
      assert.deepEqual(idsOf(await list(lead, 'assignee=bob&limit=200')), ofBob);
    });
  });
}
