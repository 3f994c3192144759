/** Release 0.7.0 has stored short secrets in the texts of tasks and deliveries that have ended. It needs build-release.sh. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { it } from 'node:test';
import { sutra } from '../../support/command.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { eventually } from '../../support/eventually.ts';
import { listen } from '../../support/lines.ts';
import { MixedReplicas } from './mixed-replicas.ts';
import { hasRelease, releases } from './release-build.ts';

const QUOTE = 'G-q83920 is wrong';
const input = { person: '=person' };
const steps = [
  { try: [{ call: 'work', input }], 'on-error': { code: 'REFUSED', steps: [{ set: { seen: '=true' } }] } },
  {
    id: 'second',
    try: [{ call: 'peer', input }, { escalate: 'LATE' }],
    'on-escalation': { steps: [{ set: { late: '=true' } }] },
  },
  { set: { person: '=null' } },
];

/** Each module has a process and channels of its own name. */
function packageOf(tenant, module, sensitive, port, version = 1) {
  const named = (value) => JSON.stringify(value).replaceAll(/"(work|peer)"/g, `"${tenant}-${module}-$1"`);
  return {
    'package.yaml': `edition: 5\nlabels: { tenant: ${tenant}, module: ${module}, version: '${version}' }`,
    'channels.yaml': named({
      channels: [
        { name: 'work', transport: 'pull', task: { effect: 'idempotent' } },
        { name: 'peer', transport: 'http', bind: `http://127.0.0.1:${port}/` },
      ],
    }),
    [`flows/${tenant}-${module}.yaml`]: named({ variables: { person: { sensitive } }, steps }),
  };
}

/** Runs an instance whose task and delivery fail once. With `until`, it is left with a failed task or an uncaught error. */
async function play(replica, name, until = 'ended') {
  const variables = { person: { code: 'q83920' } };
  const { instanceId } = (await replica.post(`/sutra/processes/${name}/start`, { variables })).body;
  const report = async ({ id, lockToken }, kind, body) => {
    const answer = await replica.post(`/sutra/external-tasks/${id}/${kind}`, {
      workerId: 'worker-1',
      lockToken,
      ...body,
    });
    assert.ok(answer.status < 300, JSON.stringify(answer.body));
  };
  const task = await replica.fetchTask(`${name}-work`);
  await report(task, 'publish', { values: [QUOTE, 'half way'] });
  await report(task, 'failure', { errorMessage: QUOTE, code: 'E-q83920', retryable: false });
  if (until === 'open') return instanceId;
  await replica.post(`/admin/external-tasks/${task.id}/retries`, { retries: 1 });
  const errorCode = until === 'failed' ? 'N-q83920' : 'REFUSED';
  await report(await replica.fetchTask(`${name}-work`), 'bpmn-error', { errorCode, errorMessage: QUOTE });
  if (until === 'failed') return instanceId;
  const poisoned = `/sutra/deliveries?instanceId=${instanceId}&state=poisoned`;
  await eventually(async () => (await replica.get(poisoned)).body.deliveries.length > 0);
  await replica.post(`/admin/deliveries/${(await replica.get(poisoned)).body.deliveries[0].id}/requeue`, {});
  await eventually(async () => (await replica.instance(instanceId)).status === 'completed');
  return instanceId;
}

async function read(replica, id) {
  const paths = [
    ...['', '/history', '/attempts'].map((rest) => `/sutra/instances/${id}${rest}`),
    `/sutra/events/${id}?wait=false`,
    `/sutra/incidents?instanceId=${id}`,
  ];
  const answers = await Promise.all(paths.map((path) => replica.get(path)));
  return JSON.stringify(answers.map(({ status, body }) => (status === 200 ? body : status)));
}

if (hasRelease('0.7.0'))
  for (const target of postgresqlOnly())
    it('warns of the texts that 0.7.0 has stored for ended work, and withholds them on request', async (t) => {
      const replicas = await new MixedReplicas(releases.find(({ version }) => version === '0.7.0')).create(
        target,
      );
      t.after(() => replicas.stop());
      let requestCount = 0;
      const port = await listen(
        t,
        createServer((_, response) =>
          (requestCount += 1) % 2 === 1
            ? response.writeHead(400).end(QUOTE)
            : response.writeHead(200, { 'content-type': 'application/json' }).end('{}'),
        ),
      );
      const env = { ...replicas.store.env, ...keysEnv('first') };
      const old = await replicas.startOld(env);
      for (const [tenant, module] of [
        ['acme', 'codes'],
        ['acme', 'plain'],
        ['zeta', 'codes'],
        ['open', 'plain'],
      ])
        await old.deploy(packageOf(tenant, module, module === 'codes', port));
      const ids = {};
      for (const name of ['acme-codes', 'acme-plain', 'zeta-codes']) ids[name] = await play(old, name);
      const [failedId, openId] = [
        await play(old, 'acme-codes', 'failed'),
        await play(old, 'acme-codes', 'open'),
      ];
      const deletedId = await play(old, 'acme-codes');
      // The retention deletes an instance before its history.
      await replicas.sql(`DELETE FROM instance WHERE id = '${deletedId}'`);
      // One request does not reach so many rows.
      const entries = JSON.stringify([
        { event: 'errorThrown', elementId: 'work', detail: { message: QUOTE } },
      ]);
      await replicas.sql(
        `INSERT INTO history (instance_id, turn, entries) SELECT '${deletedId}', generate_series(100, 700), '${entries}'`,
      );
      const enginesOwn = JSON.stringify([
        { event: 'migrationWarning', elementId: null, detail: { message: 'undo it by hand' } },
        { event: 'failed', elementId: 'work', detail: { code: 'SUTRA.RUNTIME.CODEC.DECODE_FAILED' } },
        { event: 'errorThrown', elementId: 'work', detail: { code: 'REFUSED' } },
      ]);
      await replicas.sql(
        `INSERT INTO history (instance_id, turn, entries) VALUES ('${deletedId}', 99, '${enginesOwn}')`,
      );

      const warnedTenants = async (verb = 'status') =>
        (await sutra(['db', verb], env)).stdout.match(
          /(?<=^warning .* sutra tenant withhold-old-texts )\w+/gm,
        );
      await old.process.kill('SIGTERM');
      assert.deepEqual(await warnedTenants('migrate'), ['acme', 'zeta']);
      const engine = await replicas.startNew(keysEnv('first'));
      const newId = await play(engine, 'acme-codes');
      // A version that is deployed again gets a new time.
      for (const version of [2, 1]) await engine.deploy(packageOf('acme', 'codes', true, port, version));
      const logged = () => engine.log.lines.filter((line) => line.startsWith('warn secrets.old-texts'));
      await eventually(() => logged().length === 2);

      const path = '/admin/tenants/acme/withhold-old-texts';
      const preview = async () => (await engine.post(path, { dryRun: true })).body;
      await eventually(async () => !(await preview()).warnings.some((each) => each.includes('backfill')));
      const untouched = () =>
        Promise.all([ids['acme-plain'], ids['zeta-codes'], newId, openId].map((id) => read(engine, id)));
      const [others, before] = [await untouched(), await read(engine, ids['acme-codes'])];
      assert.match(before, /G-q83920 is wrong/);
      assert.ok(others.every((text) => text.includes(' is wrong')));
      const withhold = (...flags) =>
        sutra(['tenant', 'withhold-old-texts', 'acme', '--url', engine.url, ...flags]);
      const count = /^would withhold old texts of the tenant acme: (\d+)\n$/.exec(
        (await withhold('--dry-run')).stdout,
      )?.[1];
      assert.equal(await read(engine, ids['acme-codes']), before);

      const { stdout, stderr } = await withhold();
      assert.equal(stdout, `withheld old texts of the tenant acme: ${count}\n`);
      assert.match(stderr, /still failed .*\(1\).*\n.*--deleted-instances/);
      const after = await read(engine, ids['acme-codes']);
      assert.equal(after, before.replaceAll(/(?<=")[^"\\]*(?:q83920|half way)[^"\\]*/g, '[withheld]'));
      assert.match(after, /"code":"REFUSED".*"code":"LATE"/);
      assert.match(await read(engine, deletedId), /q83920/);

      await engine.post(`/sutra/instances/${failedId}/cancel`, {});
      assert.ok((await engine.post(path, { dryRun: true, deletedInstances: true })).body.nextCursor);
      assert.equal((await withhold('--deleted-instances')).stderr, '');
      for (const id of [failedId, deletedId]) assert.doesNotMatch(await read(engine, id), /q83920/);
      assert.deepEqual(await untouched(), others);
      assert.deepEqual(await warnedTenants(), ['zeta']);
      assert.equal((await preview()).rowCount, 0);
      assert.deepEqual(await replicas.sql(`SELECT turn FROM history WHERE entries ~ 'withheld|q83920'`), []);
      assert.deepEqual(await replicas.sql('SELECT entries FROM history WHERE turn = 99'), [
        { entries: enginesOwn },
      ]);
      const refusal = await engine.post('/admin/tenants/zeta/withhold-old-texts?cursor=abc', {});
      assert.equal(refusal.body.code, 'SUTRA.OPERATE.CURSOR_INVALID');
    });
