/** Release 0.8.0 has stored titles and errors with secrets that it did not hide under edition 5. It needs build-release.sh. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { sutra } from '../../support/command.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { eventually } from '../../support/eventually.ts';
import { MixedReplicas } from './mixed-replicas.ts';
import { hasRelease, releases } from './release-build.ts';

const SECRETS = /449876|k7x/;
const CUT = '="Card " + substring(card, 11)';

function packageOf(tenant, edition) {
  const call = { call: tenant, input: { pin: '=pin' } };
  const ask = { 'user-task': 'Ask', title: CUT, description: CUT };
  const flow = {
    variables: { card: { sensitive: true }, pin: { sensitive: true } },
    steps: [{ ...call, id: 'ended' }, { ...ask, id: 'done' }, { parallel: [[call], [ask]] }],
  };
  return {
    'package.yaml': `edition: ${edition}\nlabels: { tenant: ${tenant}, module: pay, version: '1' }`,
    'channels.yaml': `channels: [{ name: ${tenant}, transport: pull }]`,
    [`flows/${tenant}.yaml`]: JSON.stringify(flow),
  };
}

/** Leaves a task and a user task that have ended, and one of each that is open. */
async function play(replica, name) {
  const variables = { card: '4111222233449876', pin: 'k7x' };
  const { instanceId } = (await replica.post(`/sutra/processes/${name}/start`, { variables })).body;
  const fail = async (errorMessage) => {
    const { id, lockToken } = await replica.fetchTask(name);
    const report = { workerId: 'worker-1', lockToken, errorMessage, retries: 1, retryTimeout: 'PT0S' };
    await replica.post(`/sutra/external-tasks/${id}/failure`, report);
  };
  await fail('first: k7x is wrong');
  await replica.complete(await replica.fetchTask(name), {});
  const [task] = (await replica.get(`/sutra/user-tasks?instanceId=${instanceId}`)).body.userTasks;
  await replica.post(`/sutra/user-tasks/${task.id}/complete`, { variables: {} });
  await fail('second: k7x is wrong');
  await replica.post(`/sutra/instances/${instanceId}/variables`, { variables: { pin: null } });
  return instanceId;
}

async function read(replica, paths) {
  const answers = await Promise.all(paths.map((path) => replica.get(path)));
  assert.ok(answers.every(({ status }) => status === 200));
  return JSON.stringify(answers.map(({ body }) => body));
}

if (hasRelease('0.8.0'))
  for (const target of postgresqlOnly())
    it('hides the titles and errors that 0.8.0 has shown, and warns of those of ended tasks', async (t) => {
      const release = releases.find(({ version }) => version === '0.8.0');
      const replicas = await new MixedReplicas(release).create(target);
      t.after(() => replicas.stop());
      const old = await replicas.startOld();
      await old.deploy(packageOf('acme', 5));
      await old.deploy(packageOf('zeta', 6));
      const id = await play(old, 'acme');
      const list = `/sutra/user-tasks?instanceId=${id}`;
      const [open] = (await old.get(list)).body.userTasks;
      const titles = [list, `${list}&completed=true`, `/sutra/user-tasks/${open.id}`];
      const tasks = `/sutra/external-tasks?instanceId=${id}`;
      const ended = `/sutra/instances/${id}/history`;
      for (const path of [...titles, tasks, ended]) assert.match(await read(old, [path]), SECRETS, path);

      const engine = await replicas.upgradeFrom(old);
      assert.doesNotMatch(await read(engine, titles), SECRETS);
      assert.deepEqual((await engine.get(`${list}&title=449876`)).body.userTasks, []);
      await eventually(async () => (await replicas.sql('SELECT FROM backfill')).length === 0);
      assert.match(await read(engine, [tasks]), /second: \[withheld\] is wrong/);

      const { stdout } = await sutra(['db', 'status'], replicas.store.env);
      assert.deepEqual(stdout.match(/(?<=withhold-old-texts )\w+/g), ['acme']);
      assert.equal((await engine.post('/admin/tenants/acme/withhold-old-texts', {})).status, 200);
      assert.doesNotMatch(await read(engine, [ended]), SECRETS);
    });
