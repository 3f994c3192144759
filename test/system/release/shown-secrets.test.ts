/** Release 0.8.0 has stored keys, titles and errors with secrets, and no marks. It needs build-release.sh. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { postgresqlOnly } from '../../support/database.ts';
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

const release = releases.find(({ version }) => version === '0.8.0');

if (hasRelease('0.8.0'))
  for (const target of postgresqlOnly())
    it('hides the titles and errors that 0.8.0 has stored, and runs their instances to the end', async (t) => {
      const replicas = await new MixedReplicas(release).create(target);
      t.after(() => replicas.stop());
      const old = await replicas.startOld();
      await old.deploy(packageOf('acme', 5));
      await old.deploy(packageOf('zeta', 6));
      const ids = { acme: await play(old, 'acme'), zeta: await play(old, 'zeta') };
      async function pathsOf(replica, id) {
        const list = `/sutra/user-tasks?instanceId=${id}`;
        const [open] = (await replica.get(list)).body.userTasks;
        const titles = [list, `${list}&completed=true`, `/sutra/user-tasks/${open.id}`];
        return [...titles, `/sutra/external-tasks?instanceId=${id}`, `/sutra/instances/${id}/history`];
      }
      for (const path of await pathsOf(old, ids.acme)) assert.match(await read(old, [path]), SECRETS, path);

      const engine = await replicas.upgradeFrom(old);
      for (const [name, id] of Object.entries(ids)) {
        const paths = await pathsOf(engine, id);
        assert.doesNotMatch(await read(engine, paths), SECRETS);
        assert.deepEqual((await engine.get(`${paths[0]}&title=449876`)).body.userTasks, []);
        const task = await engine.fetchTask(name);
        assert.deepEqual(task.body, { pin: 'k7x' });
        await engine.complete(task, {});
        await engine.post(`${paths[2]}/complete`, { variables: {} });
        assert.equal((await engine.ended(id)).status, 'completed');
        assert.doesNotMatch(await read(engine, [paths[1], paths[4], `/sutra/instances/${id}`]), SECRETS);
      }
    });

const SEARCHES = ['value=449876', 'variable=order&value=ORD-1'];
const KEY_FILTERS = ['key=449876', 'aliasName=ref&aliasValue=449876'];

function keyedPackage(name, sensitive) {
  const alias = { ref: { expression: '=substring(card, 11)', message: '=payload.to' } };
  const inbound = { name, transport: 'http', bind: `POST /${name}`, 'ack-mode': 'on-persist' };
  return {
    'package.yaml': `edition: 6\nlabels: { tenant: ${name}, module: pay, version: '1' }\nsearchable: [order]`,
    'channels.yaml': JSON.stringify({ channels: [inbound] }),
    [`flows/${name}.yaml`]: JSON.stringify({
      variables: { card: { sensitive } },
      steps: [{ wait: { channel: name, alias } }],
    }),
  };
}

if (hasRelease('0.8.0'))
  for (const target of postgresqlOnly())
    it('finds an instance of 0.8.0 by a key that readers do not see, and hides its copy too', async (t) => {
      const replicas = await new MixedReplicas(release).create(target);
      t.after(() => replicas.stop());
      const old = await replicas.startOld();
      const ids = {};
      for (const name of ['secret', 'plain']) {
        await old.deploy(keyedPackage(name, name === 'secret'));
        const variables = { card: '4111222233449876', order: 'ORD-1' };
        ids[name] = (await old.post(`/sutra/processes/${name}/start`, { variables })).body.instanceId;
      }
      // These filters have matched a hidden key before, and a row of that time has no flag.
      for (const query of KEY_FILTERS)
        assert.equal((await old.get(`/sutra/instances?tenant=secret&${query}`)).body.instances.length, 1);

      const engine = await replicas.upgradeFrom(old);
      async function assertShown(name, id, queries) {
        const list = `/sutra/instances?tenant=${name}`;
        const text = await read(engine, [list, `/sutra/instances/${id}`, `/sutra/instances/${id}/history`]);
        for (const value of [SECRETS, /ORD-1/]) assert.equal(value.test(text), name === 'plain', text);
        for (const query of queries) {
          const { instances } = (await engine.get(`${list}&${query}`)).body;
          assert.equal(
            instances.some((each) => each.id === id),
            name === 'plain',
            query,
          );
        }
      }
      for (const [name, id] of Object.entries(ids)) {
        await assertShown(name, id, SEARCHES);
        assert.equal((await engine.post(`/${name}`, { to: '449876' })).body.instanceId, id);
        assert.equal((await engine.ended(id)).status, 'completed');
        const { body } = await engine.post(`/admin/instances/${id}/rerun`, {});
        await assertShown(name, body.rerunAs ?? assert.fail(JSON.stringify(body)), [
          ...SEARCHES,
          ...KEY_FILTERS,
        ]);
      }
    });
