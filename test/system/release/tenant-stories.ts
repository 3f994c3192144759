/** Release 0.7.0 is the first to store a removed tenant, a portal, a rate for each second, and the keys that a whole package shares. */
import assert from 'node:assert/strict';
import { eventually } from '../../support/eventually.ts';
import { inEdition, packageOf, type Json, type Story } from './story.ts';

const REMOVED_PACKAGE = packageOf({
  name: 'removed',
  steps: ' [{ call: removed }]',
  files: { 'package.yaml': "edition: 5\nlabels: { tenant: gone, module: removed, version: '1.0.0' }" },
});

const stories: readonly Story[] = [
  {
    name: 'removed',
    begin: async (client) => {
      await client.deploy(REMOVED_PACKAGE);
      await client.start();
      const { id, lockToken } = await client.fetch();
      const { operationId } = await client.post('/admin/tenants/gone/remove', { confirm: 'gone' });
      await eventually(async () => (await client.get(`/sutra/operations/${operationId}`)).state === 'done');
      return { task: { id, lockToken } };
    },
    finish: async (client, { task }) => {
      await assert.rejects(client.deploy(REMOVED_PACKAGE), /SUTRA\.TENANT\.REMOVED/);
      await assert.rejects(client.report('complete', task, { result: 1 }), /SUTRA\.TENANT\.REMOVED/);
      await client.post('/admin/tenants/gone/admit');
      await client.deploy(REMOVED_PACKAGE);
    },
  },
  {
    name: 'portal',
    begin: async (client) => {
      const grants = [{ role: 'operator', tenant: 'acme' }];
      const { id } = await client.post('/admin/principals', { name: 'portal', grants, actsForUsers: true });
      return { principalId: id };
    },
    finish: async (client, { principalId }) =>
      assert.equal((await client.get(`/admin/principals/${principalId}`)).actsForUsers, true),
  },
  {
    name: 'shared-keys',
    files: {
      'package.yaml': `${inEdition(5, 'shared-keys')['package.yaml']}\naudit: true`,
      'channels.yaml': `defaults: { task: { effect: idempotent } }
channels: [{ name: shared-keys, transport: pull, task: { service: metered } }]
services: { metered: { per-second: 50 } }`,
    },
    steps: `
  - call: shared-keys
  - { call: shared-keys, id: second }
  - set: { hour: '=date and time(date and time("2027-01-01T09:00:00Z"), "Europe/Berlin").hour' }`,
    begin: async (client) => {
      const id = await client.start();
      await client.work();
      return { id };
    },
    finish: async (client, { id }) => {
      assert.equal((await client.get('/admin/services/metered/policy')).rateLimitPerSecond, 50);
      assert.equal((await client.work()).effect, 'idempotent');
      const { entries } = await client.get(`/sutra/instances/${id}/history`);
      assert.ok(entries.some(({ event }: Json) => event === 'resultRecorded'));
    },
    variables: { hour: 10 },
  },
];

export const tenantStories = stories.map((story) => ({ ...story, format: 7 }));
