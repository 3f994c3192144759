/** One person has one vote, whatever their names, and two people have two. Assignments know the people of a tenant. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import fc from 'fast-check';
import { importJWK, SignJWT } from 'jose';
import { keyOf } from '../../../../server/api/camunda/v8/keys.ts';
import { sutra } from '../../../support/command.ts';
import { testDatabases } from '../../../support/database.ts';
import { TestEngine } from '../../../support/engine.ts';
import { AUDIENCE, startProvider } from '../../../support/oidc-provider.ts';
import { ADMIN_KEY, principalWith, SignedIn, startSecured } from '../../../support/principals.ts';
import { act, idsOf, list, open, outcomeOf, packageOf, TASKS } from './fixture.ts';

const EXCLUDED = 'SUTRA.USER_TASK.USER_EXCLUDED';
const CONFIRM = '{ user-task: Agree, candidate-groups: [sales, "more:sales"], excluded-users: =reviewer }';
const FLOWS = {
  'flows/twice.yaml': `steps: [{ user-task: Review, candidate-groups: [sales, "more:sales"], completed-by: reviewer }, ${CONFIRM}]`,
  'forms/empty.json': JSON.stringify({ properties: { note: { type: 'string' } } }),
  'flows/ask.yaml': `steps: [{ start: { form: empty, candidate-groups: sales, started-by: reviewer } }, ${CONFIRM}]`,
  // An earlier release has left only the name in a variable, as a start of this flow does.
  'flows/confirm.yaml': `steps: [${CONFIRM}]`,
};

for (const target of testDatabases()) {
  describe(`people on ${target.name}`, () => {
    let database, admin, main, more, portal;
    before(async () => {
      [database, main, more] = await Promise.all([target.open(), startProvider({}), startProvider({})]);
      const env = {
        ...main.env,
        SUTRA_AUTH_OIDC_NAME_CLAIM: 'name',
        SUTRA_AUTH_OIDC_GROUPS_CLAIM: 'groups',
        SUTRA_AUTH_OIDC_MORE_ISSUERS: `more issuer=${more.issuer} audience=${AUDIENCE} groups-claim=groups name-claim=name`,
        SUTRA_AUTH_OIDC_GROUP_GRANTS: 'sales=user:acme, more:sales=user:acme',
        SUTRA_COMPAT_CAMUNDA7: 'true',
        SUTRA_COMPAT_CAMUNDA8: 'true',
      };
      admin = await startSecured({ database, env });
      for (const tenant of ['acme', 'other']) await admin.deploy(packageOf('votes', FLOWS, { tenant }));
      portal = await newPortal();
    });
    after(async () => {
      await Promise.all([admin.stop(), main.stop(), more.stop()]);
      await database.close();
    });

    const newPortal = () =>
      principalWith(admin, [{ role: 'operator', tenant: 'acme' }], { actsForUsers: true });
    const clerk = (name, { tenant = 'acme', role = 'user', ...fields } = {}) =>
      principalWith(admin, [{ role, tenant }], { name, groups: ['sales'], ...fields });
    const token = async (sub, name, { issuer, state } = main) => {
      const jwt = new SignJWT({ iss: issuer, aud: AUDIENCE, sub, name, groups: ['sales'] });
      jwt.setProtectedHeader({ alg: 'ES256', kid: 'first' }).setExpirationTime('1h');
      return new SignedIn(admin, await jwt.sign(await importJWK(state.keys[0])));
    };
    const change = async ({ id }, fields) =>
      assert.equal((await admin.call('PATCH', `/admin/principals/${id}`, fields)).status, 200);
    const remove = ({ id }) => admin.call('DELETE', `/admin/principals/${id}`);
    const vote = (task, caller, user) => outcomeOf(act(caller, task, 'complete', { user }));
    /** Casts the first vote, and returns the task of the second. */
    const reviewed = async (caller, user, tenant = 'acme') => {
      const task = await open(admin, 'twice', {}, tenant);
      assert.equal(await vote(task, caller, user), 200);
      return (await list(admin, `instanceId=${task.instanceId}`))[0];
    };

    test('ann and oidc:ann have one vote by every API, until the remedy makes them two people', async () => {
      const task = await reviewed(await clerk('ann'));
      const other = await token('s-ann', 'ann');
      const [own, v7, v8] = [
        `${TASKS}/${task.id}`,
        `/engine-rest/task/${task.id}`,
        `/v2/user-tasks/${keyOf(task.id)}`,
      ];
      for (const [caller, path, body, method = 'POST'] of [
        [other, `${own}/complete`, {}],
        [other, `${own}/claim`, {}],
        [other, `${v7}/claim`, { userId: 'oidc:ann' }],
        [other, `${v7}/complete`, {}],
        [other, `${v8}/completion`, {}],
        [admin, `${own}/assign`, { assignee: 'oidc:ann' }],
        [admin, v7, { name: 'Confirm', assignee: 'ANN' }, 'PUT'],
        [admin, `${v8}/assignment`, { assignee: 'more:ann' }],
      ]) {
        const answer = await caller.call(method, path, body);
        assert.equal(answer.status, 403, path);
        assert.match(JSON.stringify(answer.body), /cannot tell .* give each a principal/, path);
      }
      await clerk('Ann Other', { subject: 's-ann' });
      assert.equal(await vote(task, other), 200);
    });

    test('two Unicode spellings are one name, and an accent makes another', async () => {
      const task = await reviewed(portal, 'Doe, Zo\u00eb');
      for (const name of ['Doe, Zoe\u0308', 'oidc:DOE, ZO\u00cb', '\uff24oe, Z\u200bo\u00eb'])
        assert.equal(await vote(task, portal, name), EXCLUDED, name);
      assert.equal(await vote(task, portal, 'Doe, Zoe'), 200);
    });

    test('a namesake who is created later, in any tenant, gives nobody a second vote', async () => {
      const eve = await clerk('eve');
      const task = await reviewed(portal, 'EVE');
      const namesake = await clerk('EVE', { tenant: 'other' });
      await reviewed(namesake, undefined, 'other');
      assert.equal(await vote(task, eve), EXCLUDED);
      await change(namesake, { grants: [{ role: 'user', tenant: 'acme' }] });
      assert.equal(await vote(task, eve), EXCLUDED);
    });

    test('a name that an earlier release has stored excludes a principal after its renaming', async () => {
      const olga = await clerk('olga', { role: 'operator' });
      const task = await open(admin, 'confirm', { reviewer: 'olga' });
      await change(olga, { name: 'Mrs O' });
      assert.equal(
        await outcomeOf(
          olga.post(`/sutra/instances/${task.instanceId}/user-tasks/${task.tokenId}/complete`, {}),
        ),
        EXCLUDED,
      );
    });

    test("two subjects with one name are told so, and the one does not get the other's completed tasks", async () => {
      const [one, two] = [await token('s-1', 'sam'), await token('s-2', 'sam')];
      const task = await reviewed(one);
      assert.equal((await list(one, 'mine=true&completed=true')).length, 1);
      assert.deepEqual(await list(two, 'mine=true&completed=true'), []);
      assert.match((await act(two, task, 'complete')).body.detail, /cannot tell/);
    });

    test('a requester cannot approve under a new name claim', async () => {
      const { body } = await (
        await token('s-4', 'rita')
      ).post('/sutra/requests', { processId: 'ask', variables: {} });
      const [task] = await list(admin, `instanceId=${body.instanceId}`);
      assert.equal(await vote(task, await token('s-4', 'margaret')), EXCLUDED);
    });

    test('the pages and the count of an inbox leave out the tasks that exclude the person', async () => {
      const ivy = await clerk('ivy', { tenant: 'other' });
      const tasks = [];
      for (const reviewer of ['IVY', 'oidc:ivy', 'a', 'Ivy', 'b', 'c'])
        tasks.push(await open(admin, 'confirm', { reviewer }, 'other'));
      const query = 'mine=true&processId=confirm&limit=2';
      const { body } = await ivy.get(`${TASKS}?${query}&withCount=true`);
      assert.deepEqual([body.userTasks, body.count], [[tasks[2], tasks[4]], 3]);
      assert.deepEqual(await list(ivy, `${query}&cursor=${body.nextCursor}`), [tasks[5]]);
    });

    test('an assignment warns of an unknown name, and only those who may assign get the people of their tenant', async () => {
      const [bob, gone] = [await clerk('bob'), await clerk('gone')];
      const lead = await clerk('lead', { tenant: 'other', role: 'operator' });
      for (const way of [[gone], [portal, 'guest'], [await token('s-3', 'old')], [await token('s-3', 'new')]])
        await reviewed(...way);
      await remove(gone);
      const task = await open(admin, 'twice');
      const path = '/sutra/people?tenant=acme';
      const { people } = (await portal.get(path)).body;
      const known = ['bob', 'guest', 'oidc:new'];
      for (const assignee of [...known, 'Bob', 'gone', 'lead', 'oidc:old', portal.name]) {
        const { body } = await act(portal, task, 'assign', { assignee });
        assert.equal(body.assignee, assignee);
        assert.equal(body.warnings === undefined, known.includes(assignee), assignee);
        assert.equal(people.includes(assignee), known.includes(assignee), assignee);
      }
      assert.deepEqual((await lead.get(path)).body.people, []);
      assert.equal((await bob.get(path)).status, 403);
      const run = await sutra(['user-task', 'assign', task.id, 'Bob', '--url', admin.url], {
        ENGINE_API_KEY: ADMIN_KEY,
      });
      assert.deepEqual([run.code, run.stdout], [0, 'assigned to Bob\n']);
      assert.match(run.stderr, /warning: "Bob" is not known .* Did you mean "bob"\?/);
    });

    test('without authentication, similar names have one vote, and only they get a warning', async () => {
      const engine = await TestEngine.start({ database: await target.open() });
      try {
        await engine.deploy(packageOf('votes', FLOWS));
        const task = await open(engine, 'confirm', { reviewer: 'ann' });
        assert.equal(await vote(task, engine, 'Ann'), EXCLUDED);
        assert.equal(await vote(task, engine, 'bob'), 200);
        const next = await open(engine, 'twice');
        assert.equal((await act(engine, next, 'assign', { assignee: 'Bob' })).body.warnings.length, 1);
        assert.equal((await act(engine, next, 'assign', { assignee: 'carl' })).body.warnings, undefined);
      } finally {
        await engine.stop();
      }
    });

    // The model never compares spellings. It knows each human, and the traces by which a way of voting reveals them.
    let count = 0;
    const newName = () => `ren\u00e9e-${++count}`;
    const newHuman = async (name) => ({
      name,
      claim: name,
      subject: `subject-${++count}`,
      principal: await clerk(name),
      isLinked: false,
    });
    const linkedTraces = (human) => (human.isLinked ? [human.name, human.principal.id, human.subject] : []);
    const WAYS = {
      key: (human) => [[human.name, human.principal.id, ...linkedTraces(human)], human.principal],
      token: async (human) => [
        [human.claim, human.subject, ...linkedTraces(human)],
        await token(human.subject, human.claim),
      ],
      otherIssuer: async (human) => [
        [human.claim, `more ${human.subject}`],
        await token(`x${human.subject}`, human.claim, more),
      ],
      portal: (human) => [[human.name, human.principal.id, ...linkedTraces(human)], portal, human.name],
      typed: (human) => [[human.name], portal, human.name.toUpperCase().normalize('NFD')],
      bySubject: (human) => [[human.subject], portal, human.subject],
    };
    const CHANGES = {
      link: (human) => {
        human.isLinked = !human.isLinked;
        return change(human.principal, { subject: human.isLinked ? human.subject : null });
      },
      rename: (human) => change(human.principal, { name: (human.name = newName()) }),
      newClaim: (human) => (human.claim = newName()),
      recreate: async (human) => {
        await remove(human.principal);
        Object.assign(human, { principal: await clerk(human.name), isLinked: false });
      },
      newPortal: async () => {
        await remove(portal);
        portal = await newPortal();
      },
      foreignNamesake: ({ name }) =>
        admin.post('/admin/principals', {
          name: name.toUpperCase().normalize('NFD'),
          grants: [{ role: 'user', tenant: 'other' }],
        }),
    };
    const anyWay = fc.constantFrom(...Object.keys(WAYS));
    const anyChanges = fc.array(fc.constantFrom(...Object.keys(CHANGES)), { maxLength: 3 });
    const check = async (task, [, caller, user], outcome) => {
      if (user === undefined)
        assert.deepEqual(
          idsOf(await list(caller, `mine=true&ids=${task.id}`)),
          outcome === 200 ? [task.id] : [],
        );
      assert.equal(await outcomeOf(act(caller, task, 'claim', { user })), outcome);
      assert.equal(await vote(task, caller, user), outcome);
    };

    test('a human who leaves the same trace twice has one vote, and another human has the second', async () => {
      const story = async (earlier, first, between, second) => {
        const humans = [await newHuman(newName()), await newHuman(newName())];
        for (const name of earlier) for (const human of humans) await CHANGES[name](human);
        const [traces, ...voter] = await WAYS[first](humans[0]);
        const task = await reviewed(...voter);
        for (const name of between) for (const human of humans) await CHANGES[name](human);
        for (const way of Object.values(WAYS)) {
          const again = await way(humans[0]);
          if (again[0].some((trace) => traces.includes(trace))) await check(task, again, EXCLUDED);
        }
        await check(task, await WAYS[second](humans[1]), 200);
      };
      const examples = [
        [[], 'token', ['link', 'rename', 'newClaim'], 'key'],
        [['link'], 'key', ['rename', 'recreate', 'newClaim'], 'token'],
        [[], 'typed', ['newPortal', 'foreignNamesake'], 'typed'],
      ];
      await fc.assert(fc.asyncProperty(anyChanges, anyWay, anyChanges, anyWay, story), {
        numRuns: 80,
        examples,
        endOnFailure: true,
      });
    });

    test('two principals, and two subjects of one issuer, have two votes although their names look alike', async () => {
      for (const [first, second] of [
        ['key', 'key'],
        ['key', 'portal'],
        ['portal', 'key'],
        ['token', 'token'],
        ['otherIssuer', 'otherIssuer'],
      ]) {
        const name = newName();
        const [one, two] = [await newHuman(name), await newHuman(name.toUpperCase())];
        const [, ...voter] = await WAYS[first](one);
        await check(await reviewed(...voter), await WAYS[second](two), 200);
      }
    });
  });
}
