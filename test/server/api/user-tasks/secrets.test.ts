/** A form is a person's input: it works with real values, shows its secrets to the completer alone, and marks the answer. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { keyOf } from '../../../../server/api/camunda/v8/keys.ts';
import { anyDatabase } from '../../../support/database.ts';
import { principalWith, startSecured } from '../../../support/principals.ts';
import { act, list, open, outcomeOf, packageOf, TASKS } from './fixture.ts';

const formOf = (...components: object[]): string => JSON.stringify({ type: 'default', components });
const DECLARED = 'variables: { salary: { sensitive: true }, homeTown: { sensitive: true } }';
const ask = (form: string, more = ''): string =>
  `{ user-task: Ask, candidate-groups: staff, form: ${form}${more} }`;
const flowOf = (...steps: string[]): string => `${DECLARED}\nsteps: [${steps.join(', ')}]`;
const BOOK = '{ call: book, input: { amount: =raise.newSalary } }';
const FILES = {
  'channels.yaml': 'channels: [{ name: book, transport: pull }]',
  'forms/raise.form': formOf(
    { type: 'number', key: 'percent', validate: { max: '=salary / 1000' } },
    { type: 'expression', key: 'newSalary', expression: '=salary * (100 + percent) / 100' },
  ),
  'forms/office.form': formOf({ type: 'select', key: 'office', valuesKey: 'offices' }),
  'forms/parts.form': formOf(
    { type: 'text', text: 'From {{ person.town }}{{#if isRich}}!{{/if}}' },
    { type: 'dynamiclist', path: 'staff', components: [{ type: 'number', key: 'salary', readonly: true }] },
  ),
  'forms/note.form': formOf({ type: 'textfield', key: 'file.note' }),
  'forms/old.form': formOf(
    ...['name', 'salary', 'double', 'former', 'papers.homeTown', 'papers.note'].map((key) => ({
      type: 'textfield',
      key,
    })),
  ),
  'flows/raise.yaml': flowOf(ask('raise', ', excluded-users: eve, output: raise'), BOOK),
  'flows/plain-raise.yaml': flowOf(ask('raise', ', output: raise'), BOOK),
  'flows/move.yaml': flowOf(`{ set: { offices: '=["Berlin", "Lisbon", "Oslo"]' } }`, ask('office')),
  'flows/parts.yaml': flowOf(
    `{ set: { person: '={ town: homeTown, pay: salary, age: 40 }', isRich: =salary > 5 } }`,
    ask('parts'),
  ),
  'flows/texts.yaml': flowOf(
    ask('office', `, title: '="Move from " + homeTown', description: '="Earns " + string(salary)'`),
  ),
  'flows/note.yaml': flowOf(`{ set: { file: '={ pay: salary }' } }`, ask('note', ', output: filed')),
  'flows/old.yaml': flowOf(
    '{ set: { double: =salary * 2 } }',
    ask('old', `, title: '="Ask " + name', description: '="Earns " + string(double)'`),
  ),
};
const SALARY = { salary: 84_000 };

for (const target of anyDatabase()) {
  describe(`secrets in user tasks on ${target.name}`, () => {
    let admin, database, ann, bob, eve, viewer;
    before(async () => {
      database = await target.open();
      const env = { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true' };
      admin = await startSecured({ database, env });
      await admin.deploy(packageOf('people', FILES));
      const clerk = (name: string) => principalWith(admin, [{ role: 'user' }], { name, groups: ['staff'] });
      [ann, bob, eve] = [await clerk('ann'), await clerk('bob'), await clerk('eve')];
      viewer = await principalWith(admin, [{ role: 'viewer' }]);
    });
    after(() => admin.stop());
    const read = async (caller, { id }) => (await caller.get(`${TASKS}/${id}`)).body;
    const complete = (caller, task, variables: object) =>
      outcomeOf(act(caller, task, 'complete', { variables }));
    const instanceOf = async ({ instanceId }) => (await viewer.get(`/sutra/instances/${instanceId}`)).body;
    const readsOf = async ({ id }) =>
      (await admin.get(`/admin/audit?target=${id}`)).body.entries.filter(
        ({ action }) => action === 'SECRET_SHOWN',
      );
    async function booked(): Promise<unknown> {
      const fetch = { workerId: 'w', channels: ['book'], maxTasks: 1, asyncResponseTimeout: 'PT5S' };
      return (await admin.post('/sutra/external-tasks/fetch-and-lock', fetch)).body.tasks[0].body;
    }

    const completions = {
      'the native API': ({ id }) => ann.post(`${TASKS}/${id}/complete`, { variables: { percent: 10 } }),
      "an operator's command": ({ instanceId, tokenId }) =>
        admin.post(`/sutra/instances/${instanceId}/user-tasks/${tokenId}/complete`, {
          variables: { percent: 10 },
        }),
      'Camunda 7': ({ id }) =>
        ann.post(`/engine-rest/task/${id}/complete`, { variables: { percent: { value: 10 } } }),
      'Camunda 8': ({ id }) =>
        ann.post(`/v2/user-tasks/${keyOf(id)}/completion`, { variables: { percent: 10 } }),
    };
    for (const [way, send] of Object.entries(completions))
      it(`computes a field from the real secret, and hides the answer: ${way}`, async () => {
        const task = await open(admin, 'plain-raise', SALARY);
        assert.ok((await send(task)).status < 300);
        assert.deepEqual(await booked(), { amount: 92_400 });
        assert.equal((await instanceOf(task)).hiddenBy.raise, 'salary');
      });

    it('offers and takes an option that equals a secret, and shows that answer', async () => {
      const task = await open(admin, 'move', { homeTown: 'Berlin' });
      assert.deepEqual((await read(ann, task)).variables, { offices: ['Berlin', 'Lisbon', 'Oslo'] });
      assert.equal(await complete(ann, task, { office: 'Berlin' }), 200);
      assert.equal((await instanceOf(task)).variables.office, 'Berlin');
      assert.deepEqual(await readsOf(task), []);
    });

    it('shows a named secret to those who could complete the task now, and records who saw it', async () => {
      const task = await open(admin, 'raise', { ...SALARY, homeTown: 'Leipzig' });
      const salaryFor = async (caller) => (await read(caller, task)).variables.salary;
      assert.deepEqual([await salaryFor(viewer), await salaryFor(eve)], [undefined, undefined]);
      assert.deepEqual(await readsOf(task), []);
      const { variables, hiddenVariables, summary } = await read(bob, task);
      assert.deepEqual([variables, hiddenVariables, summary.facts], [SALARY, ['homeTown'], []]);
      await act(ann, task, 'claim');
      assert.deepEqual([await salaryFor(bob), await salaryFor(ann)], [undefined, 84_000]);
      const reads = await readsOf(task);
      assert.deepEqual(reads.map(({ actor }) => actor.name).toSorted(), ['ann', 'bob']);
      assert.deepEqual(reads[0].detail, { instanceId: task.instanceId, hiddenBy: 'salary' });
      assert.deepEqual(await list(ann, `ids=${task.id}&value=84000`), []);
    });

    it("shows it through Camunda's APIs by the same rule", async () => {
      const task = await open(admin, 'raise', SALARY);
      for (const [caller, isShown] of [
        [viewer, false],
        [ann, true],
      ])
        for (const { body } of [
          await caller.get(`/engine-rest/task/${task.id}/form-variables`),
          await caller.get(`/engine-rest/task/${task.id}/variables/salary`),
          await caller.post(`/v2/user-tasks/${keyOf(task.id)}/variables/search`, {}),
        ])
          assert.equal(JSON.stringify(body).includes('84000'), isShown);
      assert.equal((await readsOf(task)).length, 3);
    });

    it('tells the errors of such a form only to those who could complete it', async () => {
      const task = await open(admin, 'raise', SALARY);
      const tooMuch = { percent: 85 };
      assert.equal(await complete(eve, task, tooMuch), 'SUTRA.USER_TASK.USER_EXCLUDED');
      await act(ann, task, 'claim');
      assert.equal(await complete(bob, task, tooMuch), 'SUTRA.USER_TASK.ALREADY_ASSIGNED');
      assert.match((await act(ann, task, 'complete', { variables: tooMuch })).body.detail, /at most 84/);
    });

    it('shows only the parts that fields and templates name', async () => {
      const staff = [{ name: 'Jo', salary: 7, homeTown: 'Ulm' }];
      const task = await open(admin, 'parts', { ...SALARY, homeTown: 'Leipzig', staff });
      assert.deepEqual((await read(ann, task)).variables, {
        person: { town: 'Leipzig', pay: { withheld: 'salary' }, age: 40 },
        isRich: true,
        staff: [{ name: 'Jo', salary: 7, homeTown: { withheld: 'homeTown' } }],
      });
      assert.doesNotMatch(JSON.stringify((await read(viewer, task)).variables), /Leipzig|isRich|:7/);
    });

    it('shows a title and a description that came from a secret only when the completer opens the task', async () => {
      const task = await open(admin, 'texts', { ...SALARY, homeTown: 'Leipzig', offices: ['Oslo'] });
      const textsIn = ({ name, description }) => [name, description];
      assert.equal((await list(ann, `ids=${task.id}`))[0].name, '[withheld]');
      assert.deepEqual(await database.knex('user_task').where({ id: task.id }).pluck('title'), [
        '[withheld]',
      ]);
      for (const path of [`${TASKS}/${task.id}`, `/engine-rest/task/${task.id}`]) {
        assert.deepEqual(textsIn((await viewer.get(path)).body), ['[withheld]', '[withheld]']);
        assert.deepEqual(textsIn((await ann.get(path)).body), ['Move from Leipzig', 'Earns 84000']);
      }
      const nameFor = async (caller) => (await caller.get(`/v2/user-tasks/${keyOf(task.id)}`)).body.name;
      assert.deepEqual([await nameFor(viewer), await nameFor(ann)], ['[withheld]', 'Move from Leipzig']);
      assert.equal(await complete(ann, task, { office: 'Oslo' }), 200);
      assert.equal((await instanceOf(task)).hiddenBy.office, 'homeTown');
    });

    it('hides an output that takes the unseen rest of a marked variable', async () => {
      const task = await open(admin, 'note', SALARY);
      assert.equal(await complete(ann, task, { file: { note: 'seen' } }), 200);
      assert.equal((await instanceOf(task)).hiddenBy.filed, 'salary');
    });

    it('lets a clerk do a task of an earlier release, without the names that its model calls secret', async () => {
      const papers = { homeTown: 'Leipzig', note: 'urgent', copy: 'Leipzig' };
      const task = await open(admin, 'old', { ...SALARY, name: 'Jo', former: 'x', other: 'y', papers });
      const row = () => database.knex('instance').where({ id: task.instanceId });
      const [text] = await row().pluck('snapshot');
      const formerNames = { variables: [{ processId: 'old', name: 'former', isComputed: false }] };
      const { marks: _, ...snapshot } = JSON.parse(text.replace(/,"descriptionHiddenBy":"\w+"/, ''));
      await row().update({ snapshot: JSON.stringify({ ...snapshot, formerNames }) });

      const sightOf = async (caller) => {
        const { name, description, variables, summary } = await read(caller, task);
        return [name, description, variables, summary.facts];
      };
      const shown = { name: 'Jo', papers: { homeTown: { withheld: 'homeTown' }, note: 'urgent' } };
      assert.deepEqual(await sightOf(ann), ['Ask Jo', '[withheld]', shown, []]);
      assert.deepEqual(await sightOf(viewer), ['[withheld]', '[withheld]', {}, []]);
      assert.deepEqual((await read(ann, task)).hiddenVariables, ['salary', 'double', 'former']);
      assert.deepEqual(await list(ann, `ids=${task.id}&title=Jo`), []);
      assert.equal(await complete(ann, task, { name: 'Joe' }), 200);
    });

    it('hides a title whose variable a migration has made sensitive', async () => {
      const steps = `steps: [{ user-task: Ask, title: '="Ask " + name', candidate-groups: staff }]`;
      await admin.deploy(packageOf('later', { 'flows/later.yaml': steps }));
      const task = await open(admin, 'later', { name: 'Jo' });
      assert.equal(task.name, 'Ask Jo');
      const files = { 'flows/later.yaml': `variables: { name: { sensitive: true } }\n${steps}` };
      await admin.deploy(packageOf('later', files, { version: '2.0.0' }));
      const { deploymentId } = await open(admin, 'later', { name: 'Al' });
      const migration = admin.post(`/admin/instances/${task.instanceId}/migrate`, { deploymentId });
      assert.equal(await outcomeOf(migration), 200);
      assert.equal((await list(viewer, `ids=${task.id}`))[0].name, '[withheld]');
      assert.equal((await read(ann, task)).name, 'Ask Jo');
    });
  });
}
