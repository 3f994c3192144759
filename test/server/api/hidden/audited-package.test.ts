/** What `audit: true` in `package.yaml` records is hidden, encrypted, deleted and erased like the rest of a history. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { work } from '../../../console/shop.ts';
import { CANARY, columnsWithCanary } from '../../../engine/store/encryption/canary.ts';
import { rows, sweeper } from '../../../features/erasure/people.ts';
import { anyDatabase } from '../../../support/database.ts';
import { keysEnv } from '../../../support/encryption.ts';
import { principalWith, startSecured } from '../../../support/principals.ts';
import { linesOf, stepsOf, submit } from '../../../support/step-lines.ts';

const SECRET = 'DE89370400440532013000';

const LOOK_UP = '{ call: bank, id: look-up, input: none, output: iban }';
const CHECK = '{ call: bank, id: check, input: { iban: =iban }, output: checked }';
const WITH_SECRET = 'inputs: {}\nvariables: { iban: { sensitive: true } }\nresult: { note: =checked.note }';

/** In each of these flows a worker quotes the sensitive value under another name, and the flow returns that text. */
const CALLED = {
  'has ended': `${WITH_SECRET}\nsteps: [${LOOK_UP}, ${CHECK}]`,
  'is kept for its undo step': `${WITH_SECRET}\nsteps: [${LOOK_UP}, ${CHECK.replace(/ }$/, ', compensate: [{ call: bank, input: { iban: =iban } }] }')}]`,
  'has returned while its handler runs': `${WITH_SECRET}
steps:
  - ${LOOK_UP}
  - try: [${CHECK}]
    on-timeout: { after: P1D, continue: true, steps: [{ wait: { timer: P9D } }] }`,
};

for (const target of anyDatabase()) {
  describe(`an audited package on ${target.name}`, () => {
    let admin, database;
    let version = 0;
    before(async () => {
      database = await target.open();
      admin = await startSecured({ database, env: keysEnv('one') });
    });
    after(() => admin.stop());

    const start = async (flows, variables = {}) => {
      await admin.deploy({
        'package.yaml': `audit: true\nlabels: { tenant: acme, module: m, version: '${++version}' }`,
        'channels.yaml': 'channels: [{ name: bank, transport: pull }]',
        ...Object.fromEntries(Object.entries(flows).map(([id, text]) => [`flows/${id}.yaml`, text])),
      });
      const { status, body } = await admin.post('/sutra/processes/p/start', { variables });
      assert.ok(status < 300, JSON.stringify(body));
      return body.instanceId;
    };
    const historyOf = async (id, reader = admin) =>
      JSON.stringify((await reader.get(`/sutra/instances/${id}/history`)).body);

    for (const [state, inner] of Object.entries(CALLED))
      it(`does not show the sensitive value of a called flow that ${state}`, async () => {
        const id = await start({
          inner,
          p: `steps:
  - { flow: inner, output: got }
  - { call: bank, id: pause, input: none }
  - { set: { copy: =got.note, plain: ="harmless" } }
  - { for-each: note, in: '=[copy]', steps: [{ call: bank, id: tell, input: { text: =note }, output: told }] }`,
        });
        await work(admin, 'bank', SECRET);
        const timer = (await admin.instance(id)).waits.find(({ purpose }) => purpose === 'event');
        if (timer) await admin.post(`/sutra/instances/${id}/timers/${timer.id}/fire`, {});
        await work(admin, 'bank', { note: `${SECRET} is fine` });
        await work(admin, 'bank');
        const task = await admin.fetchTask('bank');
        assert.equal(task.body.text, `${SECRET} is fine`);
        await admin.complete(task, { echo: task.body.text });
        const history = await historyOf(id);
        assert.ok(history.includes('"tell"'));
        assert.deepEqual(
          (await linesOf(admin, id)).filter((line) => line.includes(SECRET)),
          [],
        );
        assert.ok(!history.includes(SECRET));
      });

    it('withholds items, inputs and computed values that come from a sensitive variable, and no others', async () => {
      const id = await start(
        {
          p: `variables: { pins: { sensitive: true } }
steps:
  - { for-each: pin, in: =pins, steps: [{ flow: inner, input: { code: =pin, why: ="login" }, output: got }] }`,
          inner:
            'inputs: { code: number, why: string }\nresult: { twice: =double }\nsteps: [{ set: { double: =code * 2, n: 1 } }]',
        },
        { pins: [431] },
      );
      const item = 'iteration 1: pin = {"withheld":"pins"}';
      const steps = (await stepsOf(admin, id)).filter(({ notes }) => notes.length > 0);
      assert.deepEqual(
        steps.map(({ notes, input, result }) => [notes, input, result]),
        [
          [[item], { code: { withheld: 'pins' }, why: 'login' }, { got: { twice: { withheld: 'pins' } } }],
          [[item], undefined, { double: { withheld: 'pins' }, n: 1 }],
        ],
      );
    });

    it('records nothing of a flow or a step with audit: false, nor a transient variable', async () => {
      const id = await start({
        p: `variables: { brief: { transient: true } }
steps:
  - { set: { brief: ="unseen", kept: ="seen" } }
  - { flow: inner, input: { a: ="unseen" }, output: got }
  - { user-task: Quiet, audit: false, output: quiet }`,
        inner:
          'audit: false\ninputs: { a: string }\nresult: { b: =a }\nsteps: [{ user-task: Ask, output: answer }]',
      });
      for (const user of ['ann', 'bob']) await submit(admin, id, user, { text: 'unseen' });
      assert.deepEqual((await historyOf(id)).match(/\w*seen/g), ['seen']);
    });

    const approved = async () => {
      const id = await start({
        p: 'steps: [{ flow: inner }]',
        inner: 'inputs: {}\nsteps: [{ user-task: Ask, output: answer }, { set: { copy: =answer } }]',
      });
      await submit(admin, id, 'ann', { reason: CANARY });
      return id;
    };
    const storedTurns = async (id) =>
      (await rows(admin, 'history')).filter((row) => row.instance_id === id).length;

    it('shows a reason to the viewers of its tenant only, and stores it encrypted', async () => {
      const id = await approved();
      const readers = [
        { role: 'viewer', tenant: 'acme' },
        { role: 'viewer', tenant: 'other' },
        { role: 'user', tenant: 'acme' },
      ];
      const principals = await Promise.all(readers.map((grant) => principalWith(admin, [grant])));
      const histories = await Promise.all(principals.map((reader) => historyOf(id, reader)));
      assert.deepEqual(
        histories.map((text) => text.includes(CANARY)),
        [true, false, false],
      );
      assert.ok(
        (await linesOf(principals[0], id)).some((line) => line.startsWith('inner › Ask | submitted by')),
      );
      assert.deepEqual(await columnsWithCanary(database), []);
    });

    it('erases the reason with its instance', async () => {
      const id = await approved();
      assert.equal(await storedTurns(id), 2);
      assert.equal((await admin.post(`/admin/instances/${id}/erase`, {})).status, 200);
      assert.equal(await storedTurns(id), 0);
    });

    it('deletes the reason when the retention of its instance has passed', async () => {
      const id = await approved();
      await sweeper(admin, { SUTRA_INSTANCE_RETENTION: 'P7D' }).sweep();
      assert.equal(await storedTurns(id), 2);
      await database.knex.raw(`UPDATE instance SET ended_at = now() - interval '1 year' WHERE id = ?`, [id]);
      await sweeper(admin, { SUTRA_INSTANCE_RETENTION: 'P7D' }).sweep();
      assert.equal(await storedTurns(id), 0);
    });
  });
}
