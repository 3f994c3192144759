/** Release 0.7.0 has stored short secrets in the texts of tasks and deliveries. It needs build-release.sh. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { it } from 'node:test';
import { UNKNOWN } from '../../../engine/core/secrets/mark.ts';
import { withheldText } from '../../../engine/core/secrets/masking.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { eventually } from '../../support/eventually.ts';
import { listen } from '../../support/lines.ts';
import { MixedReplicas } from './mixed-replicas.ts';
import { hasRelease, releases } from './release-build.ts';

const person = { code: 'q83920' };
const QUOTE = 'G-q83920 of ACCOUNT-17 is wrong';
const FLOW = `
variables: { person: { sensitive: true }, account: { sensitive: true } }
steps:
  - parallel:
      - [{ call: work, input: { person: =person } }]
      - [{ call: peer, input: { person: =person } }]`;

if (hasRelease('0.7.0'))
  for (const target of postgresqlOnly())
    it('hides the secrets that 0.7.0 has stored before the upgrade', async (t) => {
      const replicas = await new MixedReplicas(releases.find(({ version }) => version === '0.7.0')).create(
        target,
      );
      t.after(() => replicas.stop());
      const port = await listen(
        t,
        createServer((_, response) => response.writeHead(400).end(QUOTE)),
      );
      const old = await replicas.startOld(keysEnv('first'));
      await old.deploy({
        'package.yaml': "edition: 5\nlabels: { tenant: main, module: codes, version: '1' }",
        'channels.yaml': `channels:
          - { name: work, transport: pull, task: { effect: idempotent } }
          - { name: peer, transport: http, bind: 'http://127.0.0.1:${port}/' }`,
        'flows/codes.yaml': FLOW,
      });

      async function quoteOnOld() {
        const variables = { person, account: 'ACCOUNT-17' };
        const { instanceId } = (await old.post('/sutra/processes/codes/start', { variables })).body;
        const { id, lockToken } = await old.fetchTask('work');
        for (const [kind, body] of Object.entries({
          progress: { progress: QUOTE },
          publish: { values: [QUOTE, { note: QUOTE }, 'nothing'] },
          failure: { errorMessage: QUOTE, errorDetails: QUOTE, code: 'E-q83920', retryable: false },
        }))
          await old.post(`/sutra/external-tasks/${id}/${kind}`, { workerId: 'worker-1', lockToken, ...body });
        const incidents = `/sutra/incidents?instanceId=${instanceId}`;
        await eventually(async () => (await old.get(incidents)).body.incidents.length === 2);
        await old.post(`/sutra/instances/${instanceId}/variables`, {
          variables: { person: null, account: null },
        });
        const paths = [
          ...['', '/history', '/attempts'].map((rest) => `/sutra/instances/${instanceId}${rest}`),
          `/sutra/events/${instanceId}?wait=false`,
          `/sutra/external-tasks/${id}`,
          incidents,
        ];
        return async (replica = old) =>
          JSON.stringify(await Promise.all(paths.map(async (path) => (await replica.get(path)).body)));
      }

      const read = await quoteOnOld();
      assert.match(await read(), /G-q83920 of \[withheld\] is wrong/);
      const engine = await replicas.upgradeFrom(old, keysEnv('first'));
      const shown = await read(engine);
      assert.deepEqual(shown.match(/.{0,120}(?:q83920|ACCOUNT-17|is wrong)/g), null);
      for (const field of ['lastErrorDetails', 'errorMessage', 'message'])
        assert.ok(shown.includes(`"${field}":"[withheld]`), field);
    });

if (hasRelease('0.7.0'))
  for (const target of postgresqlOnly())
    it('withholds the message of a BPMN error that 0.7.0 has kept, if the package has secrets', async (t) => {
      const replicas = await new MixedReplicas(releases.find(({ version }) => version === '0.7.0')).create(
        target,
      );
      t.after(() => replicas.stop());
      const old = await replicas.startOld();
      const ids = {};
      for (const [name, sensitive] of Object.entries({ secret: true, plain: false })) {
        const tell = { call: name, id: 'tell', input: { why: '=why' } };
        const ask = {
          try: [{ call: name, input: { person: '=person' } }],
          'on-error': { 'message-variable': 'why', steps: [tell] },
        };
        const fail = [{ call: name, id: 'other', input: 'none' }];
        await old.deploy({
          'package.yaml': `edition: 5\nlabels: { tenant: main, module: ${name}, version: '1' }`,
          'channels.yaml': `channels: [{ name: ${name}, transport: pull, task: { effect: idempotent } }]`,
          [`flows/${name}.yaml`]: JSON.stringify({
            variables: { person: { sensitive } },
            steps: [{ parallel: [[ask], fail] }],
          }),
        });
        const { instanceId } = (await old.post(`/sutra/processes/${name}/start`, { variables: { person } }))
          .body;
        const tasks = [await old.fetchTask(name), await old.fetchTask(name)];
        await old.post(`/sutra/instances/${instanceId}/variables`, { variables: { person: null } });
        // Nothing catches the first error, so the instance fails and keeps the second.
        for (const isOther of [true, false]) {
          const { id, lockToken } = tasks.find(({ elementId }) => (elementId === 'other') === isOther);
          const error = { errorCode: 'NO', errorMessage: isOther ? 'no' : QUOTE };
          await old.post(`/sutra/external-tasks/${id}/bpmn-error`, {
            workerId: 'worker-1',
            lockToken,
            ...error,
          });
        }
        ids[name] = instanceId;
      }

      const engine = await replicas.upgradeFrom(old);
      for (const [name, shown] of Object.entries({ secret: withheldText(UNKNOWN), plain: QUOTE })) {
        assert.equal((await engine.post(`/admin/instances/${ids[name]}/retry`, {})).status, 200);
        const { entries } = (await engine.get(`/sutra/instances/${ids[name]}/history`)).body;
        assert.ok(entries.some(({ event }) => event === 'outcomeKept'));
        assert.equal(entries.findLast(({ event }) => event === 'errorThrown').detail.message, shown);
        const tasks = [await engine.fetchTask(name), await engine.fetchTask(name)];
        assert.deepEqual(tasks.find(({ elementId }) => elementId === 'tell').body, { why: QUOTE });
      }
    });

if (hasRelease('0.7.0'))
  for (const target of postgresqlOnly())
    it('hides the code of a failure that 0.7.0 has stored, and still gives it to the handler', async (t) => {
      const replicas = await new MixedReplicas(releases.find(({ version }) => version === '0.7.0')).create(
        target,
      );
      t.after(() => replicas.stop());
      const old = await replicas.startOld();
      const handler = {
        code: 'SUTRA.EXTERNAL_TASK.TERMINAL',
        'code-variable': 'why',
        steps: [{ call: 'work', id: 'tell', input: { why: '=why' } }],
      };
      const ask = { try: [{ call: 'work', input: { person: '=person' }, retry: 2 }], 'on-error': handler };
      await old.deploy({
        'package.yaml': "edition: 5\nlabels: { tenant: main, module: codes, version: '1' }",
        'channels.yaml': 'channels: [{ name: work, transport: pull, task: { lost-lock: spends } }]',
        'flows/codes.yaml': JSON.stringify({
          variables: { person: { sensitive: true } },
          steps: [{ parallel: [[ask], [{ call: 'work', id: 'other', input: 'none' }]] }],
        }),
      });
      const { instanceId } = (await old.post('/sutra/processes/codes/start', { variables: { person } })).body;
      const fetchBoth = async (replica) => [await replica.fetchTask('work'), await replica.fetchTask('work')];
      const tasks = await fetchBoth(old);
      const report = (isOther, kind, body) => {
        const { id, lockToken } = tasks.find(({ elementId }) => (elementId === 'other') === isOther);
        return old.post(`/sutra/external-tasks/${id}/${kind}`, {
          workerId: 'worker-1',
          lockToken,
          ...body,
        });
      };
      // The instance fails, so its handler waits for the repair.
      await report(true, 'bpmn-error', { errorCode: 'NO' });
      await report(false, 'failure', {
        errorMessage: 'no',
        code: 'E-q83920',
        outcome: 'failed',
        retryable: false,
      });
      const engine = await replicas.upgradeFrom(old);
      const attempts = JSON.stringify((await engine.get(`/sutra/instances/${instanceId}/attempts`)).body);
      assert.match(attempts, /"code":"\[withheld\]/);
      assert.doesNotMatch(attempts, /q83920/);

      assert.equal((await engine.post(`/admin/instances/${instanceId}/retry`, {})).status, 200);
      const told = (await fetchBoth(engine)).find(({ elementId }) => elementId === 'tell');
      assert.deepEqual(told.body, { why: 'E-q83920' });
    });

if (hasRelease('0.8.0'))
  for (const target of postgresqlOnly())
    it('goes on adding up a sensitive variable that the iterations of 0.8.0 shared', async (t) => {
      const release = releases.find(({ version }) => version === '0.8.0');
      const replicas = await new MixedReplicas(release).create(target);
      t.after(() => replicas.stop());
      const old = await replicas.startOld();
      await old.deploy({
        'package.yaml': "edition: 6\nlabels: { tenant: main, module: sums, version: '1' }",
        'channels.yaml': 'channels: [{ name: work, transport: pull, task: { effect: idempotent } }]',
        'flows/sums.yaml': `
inputs: { amounts: list<number> }
variables: { total: { sensitive: true } }
steps:
  - for-each: amount
    in: =amounts
    one-by-one: true
    steps:
      - set: { total: '=(if total = null then 0 else total) + amount' }
      - { call: work, id: each, input: { total: =total } }
  - { call: work, id: last, input: { total: =total } }`,
      });
      const start = (replica) =>
        replica.post('/sutra/processes/sums/start', { variables: { amounts: [1, 20] } });
      await start(old);
      const engine = await replicas.upgradeFrom(old);
      const totals = [];
      while (totals.length < 6) {
        if (totals.length === 3) await start(engine);
        const task = await engine.fetchTask('work');
        totals.push(task.body.total);
        await engine.complete(task, {});
      }
      assert.deepEqual(totals, [1, 21, 21, 1, 21, 21]);
    });
