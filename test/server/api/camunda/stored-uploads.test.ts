/** An application uploads its models at every start, and must find the deployment that is stored for them. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { packageIdOf } from '../../../../definitions/package/package.ts';
import { insertDeployment } from '../../../../engine/store/deployments.ts';
import { versionOf } from '../../../../server/api/camunda/shared/active-packages.ts';
import { anyDatabase } from '../../../support/database.ts';
import { TestEngine } from '../../../support/engine.ts';
import { clientOf, eight, element, external, job, seven } from './small-models.ts';
import { CamundaRest } from './v7/engine-rest.ts';
import { requestsTo } from './v8/requests.ts';

const ENV = { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true' };
const REFUSED = ' camunda:skipExpression="${skip}"';

const plain = { 'plain.bpmn': seven('plain', 'a', external('a')) };
const stated = { 'stated.bpmn': seven('stated', 'b', external('b')) };
const ofEight = { 'eight.bpmn': eight('eight', 'c', job('c')) };
const skipping = (id) => ({ [`${id}.bpmn`]: seven(id, 'u', element('userTask', 'u', REFUSED)) });
const beside = (topic) => ({ 'beside.bpmn': seven('beside', topic, external(topic)) });

/** Stores an upload with these keys in its `package.yaml`. A file with the refused attribute runs without it. */
async function store(database, module, texts, keys = {}) {
  const models = Object.entries(texts).map(([name, text]) => ({
    path: `bpmn/${name}`,
    content: Buffer.from(text),
  }));
  const labels = { tenant: 'default', module, version: versionOf(models) };
  const files = [
    ...models,
    { path: 'package.yaml', content: Buffer.from(JSON.stringify({ ...keys, labels })) },
  ];
  const id = packageIdOf(files);
  await insertDeployment(database, { id, ...labels, files });
  if (!files.some(({ content }) => content.includes(REFUSED))) return;
  await database.knex('runnable_file').insert(
    files.map(({ path, content }) => ({
      deployment_id: id,
      path,
      content: Buffer.from(content.toString().replace(REFUSED, '')),
    })),
  );
}

for (const target of anyDatabase()) {
  describe(`stored uploads on ${target.name}`, () => {
    let engine, database, camunda7;
    before(async () => {
      database = await target.open();
      await store(database, 'plain', plain);
      await store(database, 'stated', stated, { dialect: 'camunda7' });
      await store(database, 'eight', ofEight);
      await store(database, 'alone', skipping('alone'));
      await store(database, 'joint', { ...skipping('joint'), ...beside('first') });
      engine = await TestEngine.start({ database, env: ENV });
      camunda7 = new CamundaRest(engine);
    });
    after(() => engine.stop());

    const statesOf = (module) =>
      database.knex('deployment').where({ module }).orderBy('state').pluck('state');

    test('are found although a new upload would get another package.yaml', async () => {
      await camunda7.deploy(plain);
      await camunda7.deploy(stated);
      await requestsTo(engine).upload(ofEight);
      for (const module of ['plain', 'stated', 'eight']) assert.deepEqual(await statesOf(module), ['active']);
    });

    test('are found by their original files, which a new upload may not have', async () => {
      await camunda7.deploy(skipping('alone'));
      await requestsTo(engine).upload(skipping('alone'));
      assert.deepEqual(await statesOf('alone'), ['active']);
      assert.equal((await camunda7.upload(skipping('fresh'), {})).status, 400);
    });

    test('are found by each of their files, and carry a rewritten one over', async () => {
      await camunda7.deploy(skipping('joint'));
      await camunda7.deploy(beside('first'));
      assert.deepEqual(await statesOf('joint'), ['active']);
      await camunda7.deploy(beside('second'));
      const client = clientOf(engine);
      await client.start('joint');
      await client.start('beside');
      assert.equal((await client.take('second')).length, 1);
    });

    test('are found if they have a file without an executable process', async () => {
      const sketch = seven('sketch', 'd', external('d')).replace(
        'isExecutable="true"',
        'isExecutable="false"',
      );
      const files = { 'drawn.bpmn': seven('drawn', 'e', external('e')), 'sketch.bpmn': sketch };
      await camunda7.deploy(files);
      await camunda7.deploy(files);
      assert.deepEqual(await statesOf('drawn'), ['active']);
    });
  });
}
