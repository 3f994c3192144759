/** Every way to migrate lists the changes that do not apply, and each printed command applies its change. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { after, before, describe, it } from 'node:test';
import { sutra } from '../../support/command.ts';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

const review = (group, time) => ({
  try: [{ 'user-task': 'Review', id: 'review', 'candidate-groups': group }],
  'on-timeout': { id: 'deadline', after: time, steps: [{ end: 'expired' }] },
});

for (const target of anyDatabase())
  describe(`the notes of a migration on ${target.name}`, () => {
    let api;
    before(async () => (api = await TestEngine.start({ database: await target.open() })));
    after(() => api.stop());
    const run = (line) => sutra([...line.split(' ').slice(1), '--url', api.url]);
    const deploy = (module, version, steps, files) =>
      api.deploy({
        'package.yaml': JSON.stringify({ labels: { tenant: 'test', module, version } }),
        'channels.yaml': `channels: [{ name: ${module}-work, transport: pull }]`,
        [`flows/${module}.yaml`]: JSON.stringify({ variables: { group: { sensitive: true } }, steps }),
        ...files,
      });
    const start = async (module) =>
      (await api.post(`/sutra/processes/${module}/start`, { variables: { team: { group: 'oncology' } } }))
        .body.instanceId;
    const hoursLeft = async (id) => {
      const { dueAt } = (await api.instance(id)).waits.find(({ kind }) => kind === 'timer');
      return Math.round((Date.parse(dueAt) - Date.now()) / 3_600_000);
    };

    it('name a new step before the place of an import, although a called flow has started since', async () => {
      const [first, added] = ['first', 'added'].map((id) => ({ id, set: { [id]: 1 } }));
      const rest = [{ flow: 'inner', id: 'sub' }, review('clerks', 'P3D')];
      const inner = { 'flows/inner.yaml': 'steps: [{ set: { seen: true } }]' };
      await deploy('imported', '1', [first, ...rest], inner);
      const request = { importId: '1', elements: ['sub'] };
      const { instanceId } = (await api.post('/admin/processes/imported/start', request)).body;
      await deploy('imported', '2', [first, added, ...rest], inner);
      const { stderr } = await run(`sutra instance migrate ${instanceId} --to latest --dry-run`);
      assert.match(stderr, /passed the new step added/);
    });

    it('give no command for a call that may have run under an id which the history lacks', async () => {
      const steps = (id, amount) => [
        { call: 'renamed-work', id, input: { amount } },
        { 'user-task': 'Review', id: 'review' },
      ];
      const migrate = async (id) => (await run(`sutra instance migrate ${id} --to latest`)).stderr;
      await deploy('renamed', '1', steps('charge', 1));
      const migratedId = await start('renamed');
      await api.complete(await api.fetchTask('renamed-work'), {});
      await deploy('renamed', '2', steps('pay', 1));
      await migrate(migratedId);
      const request = { importId: 'renamed', elements: ['review'] };
      const { instanceId: importedId } = (await api.post('/admin/processes/renamed/start', request)).body;
      await deploy('renamed', '3', steps('bill', 2));
      for (const id of [migratedId, importedId])
        assert.match(await migrate(id), /could repeat the effect of bill\n$/);
      await deploy('renamed', '4', steps('bill', 2).toSpliced(1, 0, { id: 'mark', set: { seen: true } }));
      assert.match(await migrate(migratedId), /\n {2}sutra instance move .* --to mark\n$/);
    });

    it('name a new check, a shorter deadline and other approvers', async () => {
      // The model does not show that this is the sensitive group, so the deployment accepts it.
      await deploy('order', '1', [review('=get entries(team)[1].value', 'P3D')]);
      const ids = [await start('order'), await start('order'), await start('order')];
      const check = { call: 'order-work', id: 'check', input: 'none' };
      const deploymentId = await deploy('order', '2', [check, review('seniors', 'PT4H')]);
      const migrate = (words) => run(`sutra instance migrate ${words} --to latest`);
      const { stderr } = await migrate('--process order --dry-run');
      assert.equal(stderr.match(/^note: 3 instances, such as .*\n {2}sutra instance move /gm).length, 3);
      assert.doesNotMatch(stderr, /oncology/);
      const request = { action: 'migrate', filter: {}, deploymentId, dryRun: true, check: 10 };
      const checked = (await api.post('/sutra/operations', request)).body.check;
      assert.deepEqual(
        checked.notes.map(({ count }) => count),
        [3, 3, 3],
      );

      const results = [await migrate(`${ids[0]} --json`), await migrate('--process order --json')].flatMap(
        ({ stdout }) => JSON.parse(stdout).results,
      );
      const apply = (id, wanted) =>
        run(
          results.find(({ instanceId }) => instanceId === id).notes.find(({ kind }) => kind === wanted)
            .command,
        );
      await apply(ids[0], 'stepPassed');
      assert.equal((await api.fetchTask('order-work')).instanceId, ids[0]);
      assert.equal(await hoursLeft(ids[1]), 72);
      await apply(ids[1], 'timerKept');
      assert.equal(await hoursLeft(ids[1]), 4);
      await apply(ids[2], 'userTaskKept');
      const { userTasks } = (await api.get(`/sutra/user-tasks?instanceId=${ids[2]}`)).body;
      assert.deepEqual(userTasks[0].candidateGroups, ['seniors']);
    });

    it('print no move that would discard an approval', async () => {
      const steps = ['first', 'second'].map((id) => ({ 'user-task': id, id }));
      await deploy('loan', '1', steps);
      const id = await start('loan');
      const { userTasks } = (await api.get(`/sutra/user-tasks?instanceId=${id}`)).body;
      await run(`sutra user-task complete ${userTasks[0].id} --user ann`);
      await deploy('loan', '2', [{ call: 'loan-work', input: 'none' }, ...steps]);
      const { stderr } = await run(`sutra instance migrate ${id} --to latest`);
      assert.match(stderr, /could repeat the effect of first\n$/);
    });

    it('name a changed send, and renew the failing request of one flow only', async (t) => {
      const bank = createServer((_, response) => response.writeHead(429, { 'retry-after': '60' }).end());
      await once(bank.listen(0, '127.0.0.1'), 'listening');
      t.after(() => bank.close());
      const channel = (name, path = name) => ({
        name,
        transport: 'http',
        direction: 'outbound',
        bind: `http://127.0.0.1:${bank.address().port}/${path}`,
      });
      const charge = (call, timeout) => ({ call, id: 'charge', input: 'none', timeout });
      const send = (name) => ({ send: name, id: name, body: '=1' });
      const branches = [send('moved'), send('same'), charge('bank', 'PT9H'), { flow: 'fee' }];
      const version = (number) =>
        deploy('bill', number, [{ parallel: branches.map((step) => ({ steps: [step] })) }], {
          'channels.yaml': JSON.stringify({
            channels: [channel('bank'), channel('fees'), channel('same'), channel('moved', number)],
          }),
          'flows/fee.yaml': JSON.stringify({ steps: [charge('fees', `PT${number}H`)] }),
        });
      await version('1');
      const id = await start('bill');
      await version('2');
      await eventually(
        async () => (await api.get('/sutra/deliveries?failing=true')).body.deliveries.length === 4,
      );
      const { notes } = JSON.parse((await run(`sutra instance migrate ${id} --to latest --json`)).stdout)
        .results[0];
      assert.deepEqual(
        notes.map(({ elementId }) => elementId),
        ['charge', 'moved'],
      );
      assert.match((await run(notes[0].command)).stdout, /^1 delivery: 1 done/);
    });

    it('name the options of a pending task', async () => {
      const work = (attempts, timeout) => [{ call: 'pay-work', input: 'none', retry: { attempts }, timeout }];
      await deploy('pay', '1', work(1, 'PT9H'));
      const id = await start('pay');
      await deploy('pay', '2', work(5, 'PT2H'));
      const { stderr } = await run(`sutra instance migrate ${id} --to latest --strict`);
      assert.match(stderr, /keeps its old retry, timeout,/);
      const task = await api.fetchTask('pay-work', { workerId: 'w' });
      await api.post(`/sutra/external-tasks/${task.id}/failure`, {
        workerId: 'w',
        lockToken: task.lockToken,
        errorMessage: 'down',
      });
      assert.doesNotMatch(stderr, /^ {2}sutra/m);
      const retried = await run(/sutra task .* --new-input/.exec(stderr)[0].replace('<id>', id));
      assert.equal(await hoursLeft(id), 2, retried.stderr);
      assert.equal((await api.fetchTask('pay-work')).retries, 5);
    });
  });
