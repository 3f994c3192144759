/** An answer belongs to the person who gave it. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { anyDatabase } from '../../../support/database.ts';
import { eventually } from '../../../support/eventually.ts';
import { principalWith, startSecured } from '../../../support/principals.ts';
import { act, idsOf, list, open, outcomeOf, packageOf, TASKS } from './fixture.ts';

const objectOf = (required, properties) => ({ type: 'object', required, properties });
const [flag, text] = [{ type: 'boolean', title: 'Pay' }, { type: 'string' }];
const VERDICT = objectOf(['approved'], { approved: flag, reason: text });
const step = (name, form = 'verdict', more = '') =>
  `{ user-task: ${name}, candidate-groups: staff, form: ${form}${more} }`;
const FILES = {
  'forms/verdict.json': JSON.stringify(VERDICT),
  'forms/request.json': JSON.stringify(objectOf(['approved'], { approved: flag, reason: text, city: text })),
  'forms/lines.json': JSON.stringify(objectOf([], { lines: { type: 'array', items: VERDICT } })),
  'flows/twice.yaml': `steps: [${step('A')}, ${step('B')}]`,
  'flows/loop.yaml': `steps: [{ repeat: { until: =not(approved), at-most: 3 }, steps: [${step('A')}] }]`,
  'flows/apart.yaml': `steps: [${step('A', 'verdict', ', output: one')}, ${step('B', 'verdict', ', output: two')}]`,
  'flows/proposed.yaml': `steps: [${step('A')}, { set: { approved: false, reason: '="late"' } }, ${step('B')}]`,
  'flows/revise.yaml': `steps: [${step('A', 'request')}, ${step('B', 'request')}]`,
  'flows/rows.yaml': `steps: [${step('A', 'lines')}, ${step('B', 'lines')}]`,
  'flows/outer.yaml': 'steps: [{ flow: inner, input: { approved: true } }]',
  'flows/inner.yaml': `inputs: { approved: boolean }\nsteps: [${step('A')}]`,
};
const SECRET = {
  'forms/request.json': FILES['forms/request.json'],
  'flows/caller.yaml': 'steps: [{ flow: secret }]',
  'flows/secret.yaml': `variables: { city: { sensitive: true } }\nsteps: [${step('A', 'request')}]`,
  'flows/ballot.yaml': `variables: { vote: { sensitive: true } }\nsteps: [${step('A', 'verdict', ', output: vote')}]`,
  'flows/public.yaml': `steps: [${step('A')}]`,
  'forms/verdict.json': FILES['forms/verdict.json'],
};
const YES = { approved: true, reason: 'The photos match' };

for (const target of anyDatabase()) {
  describe(`answers of user tasks on ${target.name}`, () => {
    let admin, database, ann, bob;
    before(async () => {
      database = await target.open();
      admin = await startSecured({ database, env: { SUTRA_INSTANCE_RETENTION_SWEEP_INTERVAL: 'PT0.2S' } });
      for (const { files, tenant } of [
        { files: FILES, tenant: 'acme' },
        { files: SECRET, tenant: 'bank' },
      ])
        await admin.deploy({
          ...files,
          'package.yaml': `labels: { tenant: ${tenant}, module: cases, version: '1' }`,
        });
      const clerk = (name) => principalWith(admin, [{ role: 'user' }], { name, groups: ['staff'] });
      [ann, bob] = [await clerk('ann'), await clerk('bob')];
    });
    after(() => admin.stop());
    const read = async ({ id }) => (await bob.get(`${TASKS}/${id}`)).body;
    const summaryOf = async (caller, { id }) =>
      (await list(caller, `ids=${id}&completed=true&withSummaries=true`))[0].summary;
    async function answer(task, variables) {
      assert.equal(await outcomeOf(act(ann, task, 'complete', { variables })), 200);
      return (await list(bob, `instanceId=${task.instanceId}`))[0];
    }

    const fields = Object.keys(YES);
    for (const [flow, expected] of Object.entries({
      twice: { answers: fields, data: [] },
      loop: { answers: fields, data: [] },
      revise: { answers: [], data: fields },
      apart: undefined,
      proposed: undefined,
    }))
      it(`tells earlier answers from data in the flow "${flow}"`, async () => {
        const second = await answer(await open(admin, flow), YES);
        assert.deepEqual((await read(second)).earlierEntries, expected);
      });

    it('takes the values of a start and of an input for data', async () => {
      for (const flow of ['twice', 'outer']) {
        const { earlierEntries, labels } = await read(await open(admin, flow, YES));
        assert.deepEqual([earlierEntries, labels], [undefined, { approved: 'Pay' }]);
      }
    });

    it('fills no required answer of a row from the stored row', async () => {
      const second = await answer(await open(admin, 'rows', {}), { lines: [YES] });
      const body = { variables: { lines: [{}] }, rows: { lines: [0] } };
      assert.equal(await outcomeOf(act(bob, second, 'complete', body)), 'SUTRA.USER_TASK.FORM_INVALID');
    });

    it('keeps the case and the answer for their clerk, and not for a colleague', async () => {
      const first = await open(admin, 'twice', { businessKey: 'C-1', amount: 5 });
      await act(bob, await answer(first, YES), 'complete', { variables: { approved: false } });
      assert.deepEqual(await summaryOf(ann, first), {
        businessKey: 'C-1',
        facts: [{ name: 'amount', value: 5 }],
        answer: [
          { name: 'approved', label: 'Pay', value: true },
          { name: 'reason', value: YES.reason },
        ],
      });
      assert.deepEqual(await summaryOf(bob, first), { businessKey: null, facts: [] });
    });

    it('finds a completed task by a value of its summary, and by nothing that its clerk has not seen', async () => {
      const first = await open(admin, 'twice', { businessKey: 'C-2', amount: 7.5 });
      const second = await answer(first, { approved: true, reason: 'seen' });
      await act(bob, second, 'complete', { variables: { approved: true, reason: 'unseen' } });
      const found = async (caller, query) => idsOf(await list(caller, `completed=true&${query}`));
      for (const query of ['value=C-2', 'value=7.50', 'value=7.5&variable=amount'])
        assert.deepEqual(await found(ann, query), [first.id], query);
      assert.deepEqual(await found(ann, 'value=unseen'), []);
      assert.deepEqual(await found(bob, 'value=unseen'), [second.id]);
    });

    it('keeps no task after the retention of its process', async () => {
      const files = packageOf('brief', {
        'forms/verdict.json': FILES['forms/verdict.json'],
        'flows/short.yaml': `steps: [${step('A')}]`,
        'flows/long.yaml': `steps: [${step('A')}]`,
      });
      await admin.deploy({
        ...files,
        'package.yaml': `retention: { short: PT0S }\n${files['package.yaml']}`,
      });
      const [kept, gone] = [await open(admin, 'long'), await open(admin, 'short', { patient: 'Jo' })];
      for (const task of [kept, gone]) await answer(task, YES);
      await eventually(async () => (await admin.get(`/sutra/instances/${gone.instanceId}`)).status === 404);
      assert.deepEqual(await database.knex('ended_user_task').where({ id: gone.id }), []);
      assert.equal((await summaryOf(ann, kept)).answer.length, 2);
    });

    it('shows no summary between the deletion of an instance at its end and the next sweep', async (context) => {
      const brief = await startSecured({
        database: await target.open(),
        env: { SUTRA_INSTANCE_RETENTION: 'PT0S' },
      });
      context.after(() => brief.stop());
      await brief.deploy(
        packageOf('brief', { 'flows/once.yaml': 'steps: [{ user-task: A, assignee: ann }]' }),
      );
      await act(brief, await open(brief, 'once', { patient: 'Jo' }), 'complete');
      assert.doesNotMatch(JSON.stringify(await list(brief, 'completed=true&withSummaries=true')), /"Jo"/);
    });

    it('keeps no answer to a form that names a secret, nor one that goes into a sensitive variable', async () => {
      const reason = 'lives in Llandudno';
      for (const [flow, more] of [
        ['caller', { city: 'Llandudno' }],
        ['ballot', {}],
      ] as const) {
        const task = await open(admin, flow, {}, 'bank');
        await answer(task, { approved: true, reason, ...more });
        assert.deepEqual((await summaryOf(ann, task)).answer, []);
      }
      assert.doesNotMatch(JSON.stringify(await database.knex('ended_user_task')), /Llandudno/);
    });

    it('keeps the answer to another form of the same package', async () => {
      const task = await open(admin, 'public', { city: 'Llandudno' }, 'bank');
      await answer(task, YES);
      const { facts, answer: kept } = await summaryOf(ann, task);
      assert.deepEqual([facts, kept.map(({ value }) => value)], [[], Object.values(YES)]);
    });
  });
}
