/** Release 0.8.0 has stored payloads, decisions and published values without marks. It needs build-release.sh. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { postgresqlOnly } from '../../support/database.ts';
import { MixedReplicas } from './mixed-replicas.ts';
import { hasRelease, releases } from './release-build.ts';

/** A worker writes the card in groups, which 0.8.0 did not recognise. */
const CARD = '4000056655665556';
const GROUPED = '4000 0566 5566 5556';

const RULES = `<definitions xmlns="https://www.omg.org/spec/DMN/20230324/MODEL/" id="rules" name="Rules" namespace="urn:test">
  <inputData id="number" name="number"/>
  <decision id="risk" name="Risk"><informationRequirement><requiredInput href="#number"/></informationRequirement>
    <literalExpression><text>number</text></literalExpression></decision></definitions>`;

function packageOf(name, sensitive) {
  const steps = [
    { call: name, input: { card: '=card' }, output: 'paid' },
    { decide: 'risk', input: { number: '=paid.number' }, output: 'risk' },
    { call: name, id: 'again', input: { number: '=paid.number' } },
  ];
  return {
    'package.yaml': `edition: 6\nlabels: { tenant: main, module: ${name}, version: '1' }`,
    'channels.yaml': `channels: [{ name: ${name}, transport: pull }]`,
    'rules/risk.dmn': RULES,
    [`flows/${name}.yaml`]: JSON.stringify({ variables: { card: { sensitive } }, audit: true, steps }),
  };
}

/** Runs an instance to its second call, and returns the paths that may show the worker's answer. */
async function play(replica, name) {
  const variables = { card: CARD, order: 'ORD-1' };
  const { instanceId } = (await replica.post(`/sutra/processes/${name}/start`, { variables })).body;
  const task = await replica.fetchTask(name);
  const { id, lockToken } = task;
  const values = [GROUPED];
  await replica.post(`/sutra/external-tasks/${id}/publish`, { workerId: 'worker-1', lockToken, values });
  await replica.complete(task, { number: GROUPED });
  const open = await replica.fetchTask(name);
  return [
    ...['', '/history', '/decisions'].map((rest) => `/sutra/instances/${instanceId}${rest}`),
    `/sutra/events/${instanceId}?wait=false`,
    `/sutra/external-tasks/${open.id}`,
  ];
}

async function showing(replica, paths, text) {
  const answers = await Promise.all(paths.map((path) => replica.get(path)));
  assert.ok(answers.every(({ status }) => status === 200));
  return paths.filter((_, index) => JSON.stringify(answers[index].body).includes(text));
}

if (hasRelease('0.8.0'))
  for (const target of postgresqlOnly())
    it('withholds the data of an instance with secrets that 0.8.0 has begun, and of no other', async (t) => {
      const release = releases.find(({ version }) => version === '0.8.0');
      const replicas = await new MixedReplicas(release).create(target);
      t.after(() => replicas.stop());
      const old = await replicas.startOld();
      await old.deploy(packageOf('secret', true));
      await old.deploy(packageOf('plain', false));
      const secret = await play(old, 'secret');
      const plain = await play(old, 'plain');
      assert.deepEqual(await showing(old, secret, GROUPED), secret);

      const engine = await replicas.upgradeFrom(old);
      assert.deepEqual(await showing(engine, secret, GROUPED), []);
      assert.deepEqual(await showing(engine, plain, GROUPED), plain);
      const { variables, unlistedBy } = (await engine.get(secret[0])).body;
      assert.deepEqual([variables, unlistedBy], [{}, '*']);

      const fresh = await play(engine, 'secret');
      assert.deepEqual(await showing(engine, fresh, GROUPED), []);
      assert.deepEqual((await engine.get(fresh[0])).body.variables, { order: 'ORD-1' });

      await replicas.sql('DELETE FROM instance');
      assert.deepEqual(await showing(engine, secret.slice(1, 3), GROUPED), []);
    });
