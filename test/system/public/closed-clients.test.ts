/**
 * Release 0.6.0 described its answers as closed, so a Java worker that was generated from it throws at an unknown field or value.
 * A worker may get one only if a new key, setting or option is in use.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { answerSchemas } from '../../../server/api/rest/schemas/operator.ts';
import { restRoutes } from '../../../server/api/route-table.ts';
import { testDeps } from '../../server/fixture.ts';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { hasRelease, releases } from '../release/release-build.ts';
import { openApiOf } from './release-faces.ts';

/** The fields and values that workers can newly get, each with the key, setting or option that turns it on. */
const OPT_IN: Record<string, string> = {};

const SAGA = {
  'package.yaml': "edition: 5\nlabels: { tenant: acme, module: shop, version: '1' }",
  'channels.yaml': `channels:
  - { name: charge, transport: pull, task: { effect: idempotent, retry: { attempts: 5, delay: PT0.001S } } }
  - { name: refund, transport: pull }`,
  'flows/order.yaml': `steps:
  - { call: charge, input: { n: 1 }, timeout: PT1H, compensate: [{ call: refund, input: { n: 1 } }] }
  - compensate: all`,
};

/** Lists the fields of closed objects and the values of enumerations. */
function membersOf(schema, schemas, place = ''): string[] {
  const name = schema.$ref?.split('/').at(-1);
  if (name !== undefined) return membersOf(schemas[name], schemas, name);
  const fields = Object.entries(schema.additionalProperties === false ? schema.properties : {});
  return [
    ...[schema.enum ?? schema.const ?? []].flat().map((value) => `${place}=${value}`),
    ...[schema.anyOf ?? schema.items ?? []].flat().flatMap((part) => membersOf(part, schemas, place)),
    ...fields.flatMap(([key, part]) => [`${place}.${key}`, ...membersOf(part, schemas, `${place}.${key}`)]),
  ];
}

if (hasRelease('0.6.0'))
  describe('a worker that was generated from 0.6.0', { timeout: 300_000 }, () => {
    let old, engine;
    before(async () => {
      old = await openApiOf(releases.find(({ version }) => version === '0.6.0'));
      engine = await TestEngine.start({ database: await anyDatabase()[0].open() });
    });
    after(() => engine.stop());

    it('knows every field and value that is described for workers, unless it is opt-in', () => {
      const answers = restRoutes(testDeps())
        .filter(({ grant, path }) => grant === 'tasks:work' && path in old.paths)
        .flatMap((route) => Object.values(route.answers));
      const members = (schemas) => new Set(answers.flatMap(({ schema }) => membersOf(schema, schemas)));
      const known = members(old.components.schemas);
      assert.ok(known.has('LockedTask.effect=once'));
      assert.deepEqual(
        [...members(answerSchemas)].filter((member) => !known.has(member)),
        Object.keys(OPT_IN),
      );
    });

    it('can read each answer about a call, an undo step and a job', async () => {
      const ajv = new Ajv2020({ strict: false, validateFormats: false });
      const post = async (call: string, fields, { id, lockToken } = {}, status = 200) => {
        const route = `/sutra/external-tasks/${id === undefined ? '' : '{id}/'}${call}`;
        const answer = await engine.post(route.replace('{id}', id), { workerId: 'w', lockToken, ...fields });
        assert.equal(answer.status, status, JSON.stringify(answer.body));
        const [{ schema }] = Object.values(old.paths[route].post.responses[status].content);
        assert.ok(
          ajv.validate({ components: old.components, ...schema }, answer.body),
          JSON.stringify(ajv.errors),
        );
        return answer.body;
      };
      await engine.deploy(SAGA);
      await engine.post('/sutra/processes/order/start', {});
      await engine.post('/sutra/jobs', {
        channel: 'mail',
        input: 1,
        retry: { attempts: 3, delay: 'PT0.001S' },
      });
      for (const channel of ['charge', 'refund', 'mail']) {
        const take = async () => (await post('fetch-and-lock', { channels: [channel] })).tasks[0];
        await post('unlock', {}, await take());
        await post(
          'failure',
          { errorMessage: 'busy', outcome: 'failed', retryTimeout: 'PT0S' },
          await take(),
        );
        const task = await take();
        await post('extend-lock', { lockDuration: 'PT1M' }, task);
        await post('progress', { progress: 1 }, task);
        await post('publish', { values: [1] }, task);
        await post('complete', { result: 1, completionId: 'c' }, task);
        await post('complete', {
          tasks: [{ id: task.id, lockToken: task.lockToken, result: 1, completionId: 'c' }, {}],
        });
        await post('extend-lock', { lockDuration: 'PT1M' }, task, 404);
      }
    });
  });
