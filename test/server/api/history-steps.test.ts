/** Somebody who was not there reads how an instance went, with one line for each step that its author wrote. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { failTask } from '../../console/claims.ts';
import { exampleFiles, work } from '../../console/shop.ts';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { flows, packageFiles } from '../../support/packages.ts';
import { linesOf, stepsOf, submit } from '../../support/step-lines.ts';

for (const target of anyDatabase()) {
  describe(`the steps of a history on ${target.name}`, () => {
    let engine, database;
    before(async () => {
      database = await target.open();
      engine = await TestEngine.start({ database });
    });
    after(() => engine.stop());

    const deploy = (module, steps, { keys = 'audit: true', version = 1, ...more } = {}) =>
      engine.deploy({
        'package.yaml': `${keys}\nlabels: { tenant: t, module: ${module}, version: '${version}' }`,
        'channels.yaml': `channels: [{ name: ${module}, transport: pull }]`,
        'flows/p.yaml': `steps:\n${steps}`,
        ...more,
      });
    const start = async (module, variables = {}) => {
      const { status, body } = await engine.post(`/sutra/processes/p/start?module=${module}`, { variables });
      assert.ok(status < 300, JSON.stringify(body));
      return body.instanceId;
    };
    const command = async (id, verb, body = {}) => {
      const answer = await engine.post(`/admin/instances/${id}/${verb}`, body);
      assert.equal(answer.status, 200, JSON.stringify(answer.body));
    };
    /** Moves all that has happened an hour into the past. */
    const age = (id) =>
      database.knex.raw(`UPDATE history SET at = at - interval '1 hour' WHERE instance_id = ?`, [id]);

    it('tells who rejected the claim of the examples, and what was undone', async () => {
      await engine.deploy(exampleFiles('claim'));
      const claim = { id: 'C-1', claimant: 'cy', account: 'A-1', amount: 90000 };
      const id = (await engine.post('/channels/claims', claim)).body.instanceId;
      await work(engine, 'reserve', { id: 'R-1' });
      await submit(engine, id, 'ann', { approved: true });
      await submit(engine, id, 'bob', { approved: false });
      for (const channel of ['release', 'mail']) await work(engine, channel);
      const lines = await linesOf(engine, id);
      assert.deepEqual(
        lines.filter((line) => /^approve|submitted|choose|thrown|caught|undo/.test(line)),
        [
          'approve | interrupted by the error REJECTED',
          'Review a claim › Decide the claim | iteration 1 | submitted by ann | verdict = {"approved":true}',
          'Approve a claim › choose | iteration 1 | took “otherwise” instead of “not review.approved”',
          'Review a claim › Decide the claim | iteration 2 | submitted by bob | verdict = {"approved":false}',
          'Approve a claim › choose | iteration 2 | took “not review.approved”',
          'Approve a claim › REJECTED | iteration 2 | BPMN error REJECTED thrown',
          'any error | caught REJECTED',
          'undo all | done',
          'release | undo step | completed by worker worker-1',
        ],
      );
    });

    for (const keys of ['audit: true', ''])
      it(`gives each overlapping call its own input and result, with "${keys}"`, async () => {
        const module = `calls${keys.length}`;
        const call = `{ call: ${module}, id: price, input: { sku: =sku }, output: price, audit: true }`;
        await deploy(module, `  - { for-each: sku, in: '=["a", "b", "c"]', steps: [${call}] }`, { keys });
        const id = await start(module);
        const tasks = await engine.fetchTasks(module, { maxTasks: 3 });
        for (const task of tasks.toSorted((one, other) => other.body.sku.localeCompare(one.body.sku)))
          await engine.complete(task, { of: task.body.sku });
        const steps = (await stepsOf(engine, id)).filter(({ name }) => name.startsWith('price'));
        assert.deepEqual(
          steps.map(({ notes, input, result }) => [notes, input.sku, result.of]),
          ['a', 'b', 'c'].map((sku, index) => [
            keys ? [`iteration ${index + 1}: sku = "${sku}"`] : [],
            sku,
            sku,
          ]),
        );
      });

    it('ties an approval inside a called flow to its item, whichever comes first', async () => {
      await deploy(
        'nested',
        `  - { for-each: who, in: '=["x", "y"]', steps: [{ flow: ask, input: { about: =who } }] }`,
        {
          'flows/ask.yaml':
            'inputs: { about: string }\nsteps: [{ user-task: Check, title: =about, output: answer }]',
        },
      );
      const id = await start('nested');
      for (const title of ['y', 'x']) {
        const { userTasks } = (await engine.get(`/sutra/user-tasks?instanceId=${id}`)).body;
        await submit(
          engine,
          id,
          `for-${title}`,
          { ok: true },
          userTasks.findIndex((task) => task.name === title),
        );
      }
      assert.deepEqual(await linesOf(engine, id), [
        'instance of p started',
        'for each who | 2 iterations',
        'ask | iteration 1: who = "x" | done',
        'ask › Check | iteration 1: who = "x" | submitted by for-x | answer = {"ok":true}',
        'ask | iteration 2: who = "y" | done',
        'ask › Check | iteration 2: who = "y" | submitted by for-y | answer = {"ok":true}',
        'instance completed',
      ]);
    });

    it('tells of a failure and its retry in the line of the step', async () => {
      await deploy(
        'retry',
        `  - { set: { n: =order.n } }\n  - { choose: [{ when: =n > 1, steps: [{ call: retry, input: none }] }] }`,
      );
      const id = await start('retry', { order: {} });
      const stuck = await linesOf(engine, id);
      await engine.post(`/sutra/instances/${id}/variables`, { variables: { n: 2 } });
      await command(id, 'retry');
      await failTask(engine, await engine.fetchTask('retry'), 1);
      await work(engine, 'retry');
      assert.equal(stuck.at(-1), 'n > 1? | FAILED: SUTRA.CORE.CONDITION_NOT_BOOLEAN');
      assert.deepEqual((await linesOf(engine, id)).slice(2, -1), [
        'n > 1? | FAILED: SUTRA.CORE.CONDITION_NOT_BOOLEAN; run again by an operator; took “yes”',
        'an operator said setVariables',
        'variables written from outside: n | n = 2',
        'an operator said retry',
        'retry | completed by worker worker-1, attempt 2, after a failure: The bank is closed.',
      ]);
    });

    it('gives every kind of wait a bar of its length, also while it lasts', async () => {
      await deploy(
        'waits',
        `  - { wait: { timer: P1D } }
  - wait: [{ timer: P2D }, { signal: go }]
  - try: [{ user-task: Look }]
    on-timeout: { after: P3D, steps: [{ end: late }] }`,
      );
      const id = await start('waits');
      const hours = async () =>
        (await stepsOf(engine, id))
          .filter(({ bar }) => bar.spans.length > 0)
          .map(({ name, text, bar }) => [
            name,
            text,
            bar.spans[0].phase,
            Math.round((bar.toMs - bar.fromMs) / 3_600_000),
          ]);
      const pass = async () => {
        await age(id);
        const timer = (await engine.instance(id)).waits.find(({ kind }) => kind === 'timer');
        await engine.post(`/sutra/instances/${id}/timers/${timer.id}/fire`, {});
      };
      await pass();
      await age(id);
      const open = await hours();
      await pass();
      await pass();
      assert.deepEqual(open, [
        ['1 day', 'timer fired', 'event', 1],
        ['whichever comes first', 'waits', 'event', 1],
      ]);
      assert.deepEqual(await hours(), [
        ['1 day', 'timer fired', 'event', 1],
        ['whichever comes first', 'took “2 days”', 'event', 2],
        ['2 days', 'timer fired', 'event', 2],
        ['Look', 'interrupted', 'person', 1],
      ]);
      assert.deepEqual(
        (await linesOf(engine, id)).filter((line) => /^after|^late/.test(line)),
        ['after 3 days | timer fired', 'late | done'],
      );
    });

    it('uses the words of the version in which each step ran', async () => {
      const oldId = await deploy(
        'moving',
        `  - { id: first, name: Old first, set: { a: 1 } }\n  - { id: ask, user-task: Old question }`,
        { keys: '' },
      );
      const id = await start('moving');
      const deploymentId = await deploy(
        'moving',
        `  - { id: check, user-task: New question }\n  - { id: first, name: New last, set: { a: 2 } }`,
        { version: 2 },
      );
      await command(id, 'migrate', { deploymentId, elements: { ask: 'check' } });
      await submit(engine, id, 'ann', {});
      assert.deepEqual(await linesOf(engine, id), [
        'instance of p started',
        'Old first | done',
        'New question | submitted by ann',
        'an operator said migrate',
        `migrated from deployment ${oldId} to ${deploymentId}`,
        'New last | done | a = 2',
        'instance completed',
      ]);
    });

    it('ends the open steps of a cancelled instance', async () => {
      await deploy('gone', `  - { for-each: n, in: '=[1, 2]', steps: [{ user-task: Look }] }`);
      const id = await start('gone');
      await engine.post(`/sutra/instances/${id}/cancel`, { reason: 'a duplicate' });
      assert.deepEqual(await linesOf(engine, id), [
        'instance of p started',
        'for each n | 2 iterations; interrupted',
        'Look | iteration 1: n = 1 | interrupted',
        'Look | iteration 2: n = 2 | interrupted',
        'an operator said cancel: a duplicate',
        'cancelled: a duplicate',
        'instance terminated',
      ]);
    });

    it('records a bounded number of values in one turn, and no large ones', async () => {
      await deploy(
        'long',
        `  - { set: { big: =text } }\n  - { for-each: n, in: '=for i in 1..500 return i', steps: [{ set: { m: =n } }] }`,
      );
      const id = await start('long', { text: 'x'.repeat(5_000) });
      const steps = await stepsOf(engine, id);
      assert.deepEqual(steps[1].result, { big: { omitted: true } });
      const inside = steps.filter(({ name }) => name === 'set m');
      assert.deepEqual(
        [inside.length, inside[0].notes, inside[499].notes, inside[499].result],
        [500, ['iteration 1: n = 1'], ['iteration 500'], undefined],
      );
    });

    it('tells a BPMN process with a looped task, a script and a choice', async () => {
      const loop = `<multiInstanceLoopCharacteristics><extensionElements><q:loop collection="[7, 8]" item="n"/></extensionElements></multiInstanceLoopCharacteristics>`;
      const files = packageFiles({
        module: 'drawn',
        channels: '  - { name: drawn, transport: pull }',
        processes: {
          p: `<startEvent id="s"/><serviceTask id="t" name="Weigh" implementation="channel:drawn">${loop}</serviceTask>
<scriptTask id="sum" name="Add up"><script>{ total: 15 }</script></scriptTask><exclusiveGateway id="g" name="Heavy?" default="no"/>
<sequenceFlow id="yes" sourceRef="g" targetRef="heavy"><conditionExpression>total > 10</conditionExpression></sequenceFlow>
<sequenceFlow id="no" sourceRef="g" targetRef="e"/><endEvent id="heavy" name="Too heavy"/><endEvent id="e"/>${flows('s -> t', 't -> sum', 'sum -> g')}`,
        },
      });
      await engine.deploy({ ...files, 'package.yaml': `audit: true\n${files['package.yaml']}` });
      const id = await start('drawn');
      for (const task of (await engine.fetchTasks('drawn', { maxTasks: 2 })).toReversed())
        await engine.complete(task, { kg: task.body.n });
      assert.deepEqual(await linesOf(engine, id), [
        'instance of p started',
        'Weigh | 2 iterations',
        'Weigh | iteration 1: n = 7 | completed by worker worker-1 | kg = 7',
        'Weigh | iteration 2: n = 8 | completed by worker worker-1 | kg = 8',
        'Add up | done | total = 15',
        'Heavy? | took “total > 10”',
        'Too heavy | done',
        'instance completed',
      ]);
    });
  });
}
