/**
 * openapi-generator gives a Java method the type of its route's first successful answer, and reads every other one as that type.
 * If they differ, the method throws after the request has taken effect.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { anyDatabase } from '../../../support/database.ts';
import { TestEngine } from '../../../support/engine.ts';

const PACKAGE = {
  'package.yaml': "labels: { tenant: acme, module: shop, version: '1' }",
  'channels.yaml': `channels:
  - { name: stored, transport: http, bind: POST /stored, ack-mode: on-persist }
  - { name: held, transport: http, bind: POST /held, ack-mode: on-complete }
  - { name: slack, transport: http, bind: POST /slack, ack-mode: on-persist, auth: { kind: slack, reference: "env:SLACK" } }`,
  'flows/order.yaml': 'steps: [{ start: stored }, { user-task: Check }]',
  'flows/held.yaml': 'steps: [{ start: held }]',
  'flows/slack.yaml': 'steps: [{ start: slack }]',
};

/** Lists the schemas of an operation's successful answers that have a body, in the order of their statuses. */
function successesOf({ responses }, { components }) {
  return Object.entries(responses)
    .filter(([status]) => status.startsWith('2') && status !== '204')
    .map(([status, { content }]) => {
      const [{ schema }] = Object.values(content);
      return { status, schema: components.schemas[schema?.$ref?.split('/').at(-1)] ?? schema };
    });
}

/** Gives one line for each way in which a later answer may not fit the type of the first. An answer without a schema has no type. */
function misfits(document): string[] {
  const operations = Object.values(document.paths).flatMap((methods) => Object.values(methods));
  return operations.flatMap((operation) => {
    const [{ schema: first } = {}, ...others] = successesOf(operation, document);
    return others.flatMap(({ status, schema }) => {
      if (first === undefined || isDeepStrictEqual(schema, first)) return [];
      const place = `${operation.operationId} ${status}`;
      if (first.properties === undefined || schema?.properties === undefined) return [`${place} differs`];
      const formOf = (field) => ({ ...field, description: null, 'x-extensible-enum': null });
      const unread = Object.keys(schema.properties).filter(
        (name) => !isDeepStrictEqual(formOf(schema.properties[name]), formOf(first.properties[name])),
      );
      const lacking = first.required.filter((name) => !schema.required.includes(name));
      return [
        ...unread.map((name) => `${place}: the type cannot read ${name}`),
        ...lacking.map((name) => `${place} may lack ${name}`),
      ];
    });
  });
}

function assertReadable(document, path: string, { status, body }): void {
  const ajv = new Ajv2020({ strict: false, validateFormats: false });
  const [{ schema }] = successesOf(document.paths[path].post, document);
  assert.equal(status, 202);
  assert.ok(ajv.validate({ components: document.components, ...schema }, body), ajv.errorsText());
}

describe('a generated Java client', () => {
  let engine: TestEngine, document, channels;
  const cancel = () => engine.post('/sutra/operations', { action: 'cancel', filter: { processId: 'order' } });
  before(async () => {
    const env = { SUTRA_SECRETS_ALLOW: 'env:SLACK', SLACK: 'the signing secret' };
    engine = await TestEngine.start({ database: await anyDatabase()[0].open(), env });
    const id = await engine.deploy(PACKAGE);
    document = (await engine.get('/openapi.json')).body;
    channels = (await engine.get(`/sutra/deployments/${id}/openapi?format=json`)).body;
  });
  after(() => engine.stop());

  it("reads every successful answer of the engine's routes", async () => {
    // Other routes answer with `Operation` too, so only the real answer can show these two.
    assert.deepEqual(misfits(document), [
      'startOperation 202 may lack isDryRun',
      'startOperation 202 may lack isCut',
    ]);
    await engine.post('/stored', {});
    const begun = await cancel();
    assertReadable(document, '/sutra/operations', begun);
    assert.deepEqual([begun.body.isDryRun, begun.body.isCut, begun.body.matched], [false, false, 1]);
  });

  it("reads every successful answer of a deployment's channels, and a later release's fields", async () => {
    assert.deepEqual(misfits(channels), []);
    assertReadable(channels, '/stored', await engine.post('/stored', {}));
    // Slack takes only 200, so its channel gives that in every `ack-mode`.
    assert.deepEqual(
      Object.values(channels.paths).map(({ post }) => successesOf(post, channels)[0].status),
      ['202', '200', '200'],
    );
    for (const name of ['Receipt', 'Problem'])
      assert.equal(channels.components.schemas[name].additionalProperties, true, name);
  });
});
