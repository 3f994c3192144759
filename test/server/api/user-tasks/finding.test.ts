/** A clerk finds a task by its title, and sees the tasks that they have completed. The titles are encrypted. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { ok, rows, sweeper } from '../../../features/erasure/people.ts';
import { testDatabases } from '../../../support/database.ts';
import { keysEnv } from '../../../support/encryption.ts';
import { principalWith, startSecured } from '../../../support/principals.ts';
import { act, idsOf, list, open, outcomeOf, packageOf, TASKS } from './fixture.ts';

const FILES = {
  'flows/ask.yaml': `steps: [{ user-task: Answer, title: =title, candidate-users: '=if users = null then "others" else users' }]`,
  'flows/many.yaml': 'steps: [{ for-each: title, in: =titles, steps: [{ user-task: Sign, title: =title }] }]',
  'flows/card.yaml': `variables: { card: { sensitive: true } }
steps: [{ user-task: Check, title: '="Check " + card' }, { set: { card: =null } }]`,
};

for (const target of testDatabases()) {
  describe(`finding user tasks on ${target.name}`, () => {
    let admin;
    before(async () => {
      admin = await startSecured({ database: await target.open(), env: keysEnv('k1') });
      for (const tenant of ['acme', 'zeta'])
        await admin.deploy(
          packageOf(
            'people',
            { 'flows/ask.yaml': FILES['flows/ask.yaml'], 'flows/many.yaml': FILES['flows/many.yaml'] },
            { tenant },
          ),
        );
      await admin.deploy(packageOf('cards', { 'flows/card.yaml': FILES['flows/card.yaml'] }));
    });
    after(() => admin.stop());
    const namesOf = (tasks) => tasks.map(({ name }) => name);
    const completed = (caller, query = 'mine=true') => list(caller, `completed=true&${query}`);

    it('finds any part of a title in any case, beside a search by value', async () => {
      const titles = ['Prüfe Straße 7', 'Refund 100%', 'İzmir ΟΔΟΣ'];
      for (const title of titles) await open(admin, 'ask', { title, region: title.length });
      const found = async (text, more = '') =>
        namesOf(await list(admin, `title=${encodeURIComponent(text)}${more}`));
      for (const [text, index] of [
        ['ÜFE STRASSE', 0],
        ['pru\u0308fe', 0],
        ['%', 1],
        ['izmir οδοσ', 2],
      ])
        assert.deepEqual(await found(text), [titles[index]], text);
      assert.deepEqual([await found('_'), await found('e', '&variable=region&value=11')], [[], [titles[1]]]);
    });

    it('pages through matches that lie far apart', async () => {
      const titles = Array.from({ length: 1_001 }, (_, n) => (n % 250 === 0 ? `Rare ${n}` : 'Usual'));
      await open(admin, 'many', { titles });
      const pages = [];
      for (let cursor = ''; cursor !== null;) {
        const page = await ok(admin, 'GET', `${TASKS}?title=rare&limit=2${cursor && `&cursor=${cursor}`}`);
        pages.push(namesOf(page.userTasks));
        cursor = page.nextCursor;
      }
      assert.deepEqual(
        pages.map(({ length }) => length),
        [2, 2, 1],
      );
      assert.deepEqual(pages.flat().sort(), titles.filter((title) => title !== 'Usual').sort());
    });

    it('neither finds nor lists a title that came from a secret, even after its variable has changed', async () => {
      const task = await open(admin, 'card', { card: '4111222233334444' });
      const texts = ['check', '41112', 'withheld'];
      assert.equal(task.name, '[withheld]');
      for (const text of texts) assert.deepEqual(await list(admin, `title=${text}`), []);
      assert.equal(await outcomeOf(act(admin, task, 'complete')), 200);
      assert.deepEqual(namesOf(await completed(admin, `ids=${task.id}`)), ['[withheld]']);
      for (const text of texts) assert.deepEqual(await completed(admin, `title=${text}`), []);
    });

    it('shows a clerk what they have completed, until the instance is erased or purged', async () => {
      const [ann, bob, viewer, stranger] = await Promise.all(
        ['user', 'user', 'viewer', 'user'].map((role, n) =>
          principalWith(admin, [{ role, tenant: n === 2 ? 'zeta' : 'acme' }]),
        ),
      );
      const users = [ann.name, bob.name];
      const tasks = [];
      for (const title of ['First bill', 'Second bill', 'Third bill', 'Cancelled bill'])
        tasks.push(await open(admin, 'ask', { title, users }));
      for (const [index, clerk] of [ann, ann, bob].entries())
        assert.equal(await outcomeOf(act(clerk, tasks[index], 'complete')), 200);
      await ok(admin, 'POST', `/sutra/instances/${tasks[3].instanceId}/cancel`);

      assert.deepEqual(idsOf(await completed(ann)), [tasks[1].id, tasks[0].id]);
      assert.deepEqual(namesOf(await completed(ann, 'title=FIRST')), ['First bill']);
      assert.deepEqual(
        [await completed(stranger, 'title=bill'), await completed(viewer, 'title=bill')],
        [[], []],
      );
      assert.deepEqual(namesOf(await completed(admin, `completedBy=${users[1]}`)), ['Third bill']);
      assert.doesNotMatch(JSON.stringify(await rows(admin, 'ended_user_task')), / bill/);

      await ok(admin, 'POST', `/admin/instances/${tasks[0].instanceId}/erase`, {});
      assert.deepEqual(idsOf(await completed(ann)), [tasks[1].id]);
      await sweeper(admin, { SUTRA_INSTANCE_RETENTION: 'PT0.001S' }).sweep();
      assert.deepEqual(await rows(admin, 'ended_user_task'), []);
    });
  });
}
