/** The messages that release 0.8.0 has buffered keep their times, and are delivered or become dead letters. It needs build-release.sh. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { postgresqlOnly } from '../../support/database.ts';
import { eventually } from '../../support/eventually.ts';
import { MixedReplicas } from './mixed-replicas.ts';
import { hasRelease, releases } from './release-build.ts';
import { Client, inEdition, type Json } from './story.ts';

const inbound = (name: string, more = '') =>
  `  - { name: ${name}, transport: http, bind: POST /${name}, ack-mode: on-persist, ${more} }`;
const begin = (channel: string) =>
  `{ start: ${channel}, variable: opened, alias: { ref: { expression: =opened.ref, unique: true } } }`;
const KEYED = 'variable: got, alias: { ref: =got.ref }';
const WORK = '{ call: mail, input: none }';

const FILES = {
  'package.yaml': inEdition(6, 'mail')['package.yaml'],
  'channels.yaml': [
    'channels:',
    ...['hires', 'carts'].map((name) => inbound(name)),
    ...['returns', 'items', 'checkouts'].map((name) => inbound(name, 'buffer: PT1H')),
    '  - { name: mail, transport: pull }',
  ].join('\n'),
  'flows/hire.yaml': `steps:
  - ${begin('hires')}
  - ${WORK}
  - wait:
      - { channel: returns, ${KEYED}, steps: [end: in time] }
      - { timer: { at: =opened.due }, steps: [end: overdue] }`,
  'flows/cart.yaml': `steps:
  - ${begin('carts')}
  - set: { seen: [] }
  - ${WORK}
  - repeat: { while: =true }
    steps:
      - wait:
          - { channel: items, ${KEYED}, steps: [{ id: add, set: { seen: '=append(seen, got.n)' } }] }
          - { channel: checkouts, ${KEYED}, steps: [break: null] }`,
};

for (const target of postgresqlOnly())
  for (const release of releases.filter(({ format, version }) => format === 8 && hasRelease(version)))
    describe(`the buffered messages of release ${release.version}`, { timeout: 300_000 }, () => {
      const replicas = new MixedReplicas(release);
      const ids: Record<string, string> = {};
      let client: Client;
      const ended = (id: string): Promise<Json> =>
        eventually(async () => {
          const instance = await client.instance(id);
          return instance.status === 'completed' && instance;
        });

      before(async () => {
        await replicas.create(target);
        const old = await replicas.startOld({});
        client = new Client(old.url, 'mail', null);
        await client.deploy(FILES);
        const due = new Date(Date.now() + 5_000).toISOString();
        ids.hire = (await client.post('/hires', { ref: 'H', due })).instanceId;
        for (const n of [1, 2]) await client.post('/returns', { ref: 'H', n });
        ids.cart = (await client.post('/carts', { ref: 'C' })).instanceId;
        for (const n of [1, 2, 3]) await client.post('/items', { ref: 'C', n });
        await client.post('/checkouts', { ref: 'C' });
        await old.process.kill('SIGTERM');
        await eventually(async () => (await replicas.sql(`SELECT WHERE now() > '${due}'`)).length > 0);
        client = new Client((await replicas.startNew({})).url, 'mail', null);
        await client.work();
        await client.work();
      });
      after(() => replicas.stop());

      it('let a return that came in time win over the deadline, and keep its copy', async () => {
        const { ends, variables } = await ended(ids.hire);
        assert.deepEqual([ends, variables.got.n], [['end-in-time'], 1]);
        const { deadLetters } = await client.get('/admin/dead-letters');
        const { messages } = await client.get('/admin/buffered-messages?channel=returns');
        assert.ok(deadLetters.length + messages.length > 0);
      });

      it('reach a loop that has not chosen its queue, in their order across channels', async () =>
        assert.deepEqual((await ended(ids.cart)).variables.seen, [1, 2, 3]));
    });
