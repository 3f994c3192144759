/** The flows of the guide's section "A process for each customer" do what it says. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { compilePackage } from '../../../definitions/package/package.ts';
import { lintPackage } from '../../../definitions/package/report/lint.ts';
import { createTestEngine } from '../../../server/testing/create-test-engine.ts';
import { read } from './page-blocks.ts';

const FILES = [
  ...read('docs/messages-and-people.md').matchAll(/\*\*`customers\/(\S+)`\*\*\n\n```\w+\n(.*?)```/gs),
].map(([, path, text]) => ({ path, text }));

const compile = (from = '', to = '') =>
  compilePackage(FILES.map(({ path, text }) => ({ path, content: Buffer.from(text.replace(from, to)) })));

describe('a process for each customer', () => {
  let folder, engine;
  const indexed = [];
  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'sutra-customers-'));
    for (const { path, text } of FILES) {
      mkdirSync(dirname(join(folder, path)), { recursive: true });
      writeFileSync(join(folder, path), text);
    }
    const handlers = { index: ({ body }) => void indexed.push(body.revision), build: () => ({}) };
    engine = await createTestEngine({ packages: [folder], handlers });
  });
  after(async () => {
    await engine?.stop();
    rmSync(folder, { recursive: true });
  });

  const send = (channel, body, idempotencyKey?) =>
    engine.client.send(`/channels/${channel}`, body, { idempotencyKey });

  it('has no findings, and refuses a schema that it lacks', async () => {
    assert.deepEqual(await lintPackage(folder), []);
    assert.match(compile('urn:balance', 'urn:none').findings[0].message, /reply needs one JSON Schema/);
    assert.match(compile('urn:balance', 'balance').findings[0].message, /write urn:<folder/);
  });

  it('delivers or starts, and answers each request once', async () => {
    const totals = [];
    for (const [customer, points, key] of [
      ['A', 5, 'a'],
      ['B', 1, 'b'],
      ['A', 10, 'c'],
      ['A', 1, 'd'],
      ['A', 10, 'c'],
    ])
      totals.push((await send('points', { customer, points }, key)).reply.total);
    assert.deepEqual(totals, [5, 1, 15, 16, 15]);
  });

  it('sends no reply that breaks its schema, and answers a buffered request after the repair', async () => {
    const { instanceId } = await send('points', { customer: 'C', points: 1 });
    const set = (total) =>
      engine.request('POST', `/sutra/instances/${instanceId}/variables`, { variables: { total } });
    await set('text');
    await assert.rejects(send('points', { customer: 'C', points: '!' }, 'e'), {
      code: 'SUTRA.CORE.REPLY_INVALID',
    });
    assert.equal((await send('points', { customer: 'C', points: 2 }, 'f')).instanceId, null);
    await set(7);
    await engine.request('POST', `/admin/instances/${instanceId}/retry`, {});
    assert.deepEqual((await send('points', { customer: 'C', points: '!' }, 'e')).reply, { total: 7 });
    assert.deepEqual((await send('points', { customer: 'C', points: 2 }, 'f')).reply, { total: 9 });
  });

  it('debounces, and loses no edit that comes during the call', async () => {
    await engine.hold('index');
    for (const revision of [1, 2, 3]) {
      await send('edits', { document: 'D', revision });
      await engine.advance('PT20S');
    }
    assert.equal(engine.held.length, 0);
    await engine.advance('PT10S');
    await send('edits', { document: 'D', revision: 4 });
    await engine.hold();
    await engine.held[0].run();
    await engine.advance('PT30S');
    assert.deepEqual(indexed, [3, 4]);
  });

  it('cancels a build on a newer push', async () => {
    await engine.hold('build');
    const { instanceId } = await send('pushes', { branch: 'main', commit: 'old' });
    await send('pushes', { branch: 'main', commit: 'new' });
    assert.deepEqual(
      engine.held.map(({ task }) => task.body.commit),
      ['old', 'new'],
    );
    await engine.held[0].complete();
    assert.equal((await engine.client.getInstance(instanceId)).status, 'running');
    await engine.held.at(-1).complete();
    assert.equal((await engine.client.getInstance(instanceId)).status, 'completed');
  });
});
