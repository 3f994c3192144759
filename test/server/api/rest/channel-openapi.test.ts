/** The OpenAPI document of a deployment, held against what its channels really take and answer. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { parse } from 'yaml';
import { anyDatabase } from '../../../support/database.ts';
import { principalWith, startSecured } from '../../../support/principals.ts';

const order = {
  $id: 'https://example.com/order',
  type: 'object',
  required: ['lines'],
  properties: { lines: { type: 'array', items: { $ref: '#/$defs/line' } }, on: { $ref: '#' } },
  $defs: { line: { type: 'object', required: ['sku'] } },
};
const anchored = { properties: { n: { $ref: '#n' } }, $defs: { n: { $anchor: 'n', type: 'number' } } };

const files = {
  'package.yaml': 'labels: { tenant: acme, module: shop, version: 1.2.0 }',
  'channels.yaml': `channels:
  - { name: orders, transport: http, bind: POST /orders, ack-mode: on-persist, schema: order }
  - { name: events, transport: http, bind: POST /events, schema: event }
  - name: hook
    transport: http
    bind: POST /hook
    codec: xml
    dedup-key: payload.id
    auth: { kind: api-key, name: X-Hook-Key, reference: "env:HOOK_SECRET" }
  - { name: mail, transport: http, bind: "https://mail.example.com/send" }
  - { name: work, transport: pull }`,
  'schemas/order/default.json': JSON.stringify(order),
  'schemas/event/made.json': JSON.stringify(anchored),
  'schemas/event/gone.json': 'false',
  'flows/order.yaml': 'steps: [{ start: orders }, { call: work }]',
  'flows/event.yaml': 'steps: [{ start: events }]',
  'flows/hook.yaml': 'steps: [{ start: hook }]',
};

for (const target of anyDatabase()) {
  describe(`the OpenAPI document of a deployment, on ${target.name}`, () => {
    let admin, path, document;
    before(async () => {
      const env = {
        SUTRA_SECRETS_ALLOW: 'env:HOOK_SECRET',
        HOOK_SECRET: 'x',
        SUTRA_OUTBOUND_ALLOW: 'mail.example.com',
      };
      admin = await startSecured({ database: await target.open(), env });
      path = `/sutra/deployments/${await admin.deploy(files)}/openapi`;
      document = (await admin.get(`${path}?format=json`)).body;
    });
    after(() => admin.stop());

    it('is the same in YAML and JSON, and has only the incoming HTTP channels', async () => {
      const { headers, body } = await admin.get(path);
      assert.equal(headers.get('content-type'), 'application/yaml');
      for (const version of ['1.1', '1.2']) assert.deepEqual(parse(body, { version }), document);
      assert.deepEqual(
        [document.openapi, document.info.title, document.info.version],
        ['3.1.0', 'acme/shop', '1.2.0'],
      );
      assert.deepEqual(Object.keys(document.paths), ['/orders', '/events', '/hook']);
      assert.doesNotMatch(body, /HOOK_SECRET|mail\.example/);
    });

    it('accepts the bodies that the channel accepts, and describes its answers', async () => {
      const ajv = new Ajv2020({ strict: false, validateFormats: false }).addSchema(document, 'api');
      for (const [channel, body, status] of [
        ['orders', { lines: [{ sku: 1 }] }, 202],
        ['orders', { lines: [{}] }, 422],
        ['orders', { lines: [], on: {} }, 422],
        ['events', { n: 1 }, 200],
        ['events', { n: 'one' }, 422],
      ] as const) {
        const operation = `api#/paths/~1${channel}/post`;
        const answer = await admin.post(`/${channel}`, body, { 'message-type': 'made' });
        assert.equal(answer.status, status);
        assert.equal(
          ajv.validate(`${operation}/requestBody/content/application~1json/schema`, body),
          status < 300,
        );
        const { responses } = document.paths[`/${channel}`].post;
        const [{ schema = {} }] = Object.values((responses[status] ?? responses.default).content);
        assert.ok(
          ajv.validate(`api${schema.$ref ?? '#/components/schemas/Receipt'}`, answer.body),
          ajv.errorsText(),
        );
      }
      assert.deepEqual(
        [200 in document.paths['/orders'].post.responses, 200 in document.paths['/events'].post.responses],
        [false, true],
      );
    });

    it("names each channel's credentials, media type and headers", () => {
      const { paths, components } = document;
      const schemeOf = (each) => components.securitySchemes[Object.keys(paths[each].post.security[0])[0]];
      assert.deepEqual([schemeOf('/orders').scheme, schemeOf('/hook').name], ['bearer', 'x-hook-key']);
      assert.deepEqual(Object.keys(paths['/hook'].post.requestBody.content), ['application/xml']);
      assert.deepEqual(
        paths['/hook'].post.parameters.map(({ name }) => name),
        ['Message-Type'],
      );
      const type = paths['/events'].post.parameters.at(-1);
      assert.deepEqual([type.required, type.schema.enum.toSorted()], [true, ['gone', 'made']]);
    });

    it('is 404 for an unknown deployment and for another tenant, and 400 for another format', async () => {
      const stranger = await principalWith(admin, [{ role: 'viewer', tenant: 'zeta' }]);
      assert.equal((await admin.get(`/sutra/deployments/dep-${'0'.repeat(24)}/openapi`)).status, 404);
      assert.equal((await stranger.get(path)).status, 404);
      assert.equal((await admin.get(`${path}?format=xml`)).status, 400);
    });
  });
}
