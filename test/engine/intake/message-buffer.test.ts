/** Messages that come before an instance waits for them, on channels with `buffer`. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { bufferPackage } from '../../support/buffer-package.ts';
import { testDatabases } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { TestEngine, type Answer } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

type Fields = Readonly<Record<string, unknown>>;
const fieldsOf = ({ body }: Answer): Fields => body as unknown as Fields;
const rowsOf = (answer: Answer, name: string): readonly Fields[] => fieldsOf(answer)[name] as Fields[];

for (const target of testDatabases()) {
  describe(`the message buffer on ${target.name}`, () => {
    let engine: TestEngine;
    before(async () => {
      const env = { SUTRA_BUFFER_MAX_DURATION: 'PT2H' };
      engine = await TestEngine.start({ database: await target.open(), env });
      await engine.deploy(bufferPackage());
    });
    after(() => engine.stop());

    const begin = async (process: string, body: Fields): Promise<string> => {
      const answer = await engine.post(`/channels/${process}`, body);
      assert.equal(answer.status, 202, JSON.stringify(answer.body));
      return answer.body.instanceId;
    };
    const pay = (ref: string, n = 1, headers = {}): Promise<Answer> =>
      engine.post('/channels/payments', { ref, n }, headers);
    const listed = async (ref: string): Promise<readonly Fields[]> =>
      rowsOf(await engine.get(`/admin/buffered-messages?correlationKey=${ref}`), 'messages');
    const work = async (): Promise<void> => {
      assert.equal((await engine.complete(await engine.fetchTask('work'), {})).status, 200);
    };
    const resultOf = async (id: string, name = 'got'): Promise<unknown> =>
      (await engine.ended(id)).variables[name];

    it('keeps a message until the instance reaches its wait, and says so in the history', async () => {
      const id = await begin('order', { ref: 'a' });
      const early = await pay('a');
      const { messageId } = fieldsOf(early);
      assert.deepEqual(
        [early.status, early.body],
        [202, { instanceId: null, buffered: true, messageId, duplicate: false }],
      );
      const [row] = await listed('a');
      assert.deepEqual([row?.['id'], row?.['channel'], row?.['module']], [messageId, 'payments', 'main']);
      assert.deepEqual([row?.['instanceId'], row?.['expiresAt']], [id, null]);
      await pay('nobody');
      const [{ createdAt, expiresAt }] = await listed('nobody');
      assert.equal(Date.parse(expiresAt) - Date.parse(createdAt), 3_600_000);
      await work();
      assert.deepEqual(await resultOf(id), { ref: 'a', n: 1 });
      assert.deepEqual(await listed('a'), []);
      const { entries } = (await engine.get(`/sutra/instances/${id}/history`)).body;
      assert.deepEqual(entries.find(({ event }) => event === 'messageUnbuffered')?.detail, { messageId });
    });

    it('delivers at once to an instance that waits', async () => {
      const id = await begin('collect', { ref: 'b', wanted: 1 });
      assert.deepEqual((await pay('b')).body, { instanceId: id, duplicate: false });
    });

    it('delivers in the order of arrival, also while later messages keep coming', async () => {
      const numbers = Array.from({ length: 20 }, (_, index) => index);
      for (const n of numbers.slice(0, 10)) await pay('c', n);
      const id = await begin('collect', { ref: 'c', wanted: 20 });
      for (const n of numbers.slice(10)) assert.equal((await pay('c', n)).status, 202);
      assert.deepEqual(await resultOf(id, 'seen'), numbers);
    });

    it('gives each message to one instance only', async () => {
      await pay('d', 1);
      assert.deepEqual(await resultOf(await begin('collect', { ref: 'd', wanted: 1 }), 'seen'), [1]);
      const second = await begin('collect', { ref: 'd', wanted: 1 });
      await pay('d', 2);
      assert.deepEqual(await resultOf(second, 'seen'), [2]);
    });

    it('knows a repetition while the message is buffered, and after it was delivered', async () => {
      const key = { 'idempotency-key': 'payment-e' };
      const answers = (await Promise.all([pay('e', 1, key), pay('e', 1, key)])).map(fieldsOf);
      answers.push(fieldsOf(await pay('e', 1, key)));
      assert.equal(answers.filter(({ duplicate }) => duplicate === false).length, 1);
      assert.equal(new Set(answers.map(({ messageId }) => messageId)).size, 1);
      const id = await begin('collect', { ref: 'e', wanted: 1 });
      await engine.ended(id);
      assert.deepEqual((await pay('e', 1, key)).body, { instanceId: id, duplicate: true });
      assert.deepEqual(await listed('e'), []);
    });

    it('passes over an older message of a type that the wait does not take', async () => {
      await pay('f', 1, { 'message-type': 'charge' });
      await pay('f', 2, { 'message-type': 'refund' });
      assert.deepEqual(await resultOf(await begin('typed', { ref: 'f' })), { ref: 'f', n: 2 });
      assert.equal((await listed('f')).length, 1);
    });

    it('reaches the waits of a parallel multi-instance activity', async () => {
      const refs = ['g1', 'g2', 'g3'];
      for (const ref of refs) await pay(ref);
      assert.equal((await engine.ended(await begin('each', { refs }))).status, 'completed');
    });

    it('keeps a reply that echoes the key of a send', async () => {
      const id = await begin('echo', {});
      const question = (await engine.fetchTask('questions')) as unknown as { idempotencyKey: string };
      const reply = await engine.post(
        '/channels/payments',
        { n: 3 },
        { 'correlation-id': question.idempotencyKey },
      );
      assert.equal(fieldsOf(reply)['buffered'], true);
      await work();
      assert.deepEqual(await resultOf(id), { n: 3 });
    });

    it('keeps a start message for the holder of its unique alias, and starts the next instance when that ends', async () => {
      const id = await begin('batch', { ref: 'h', n: 1 });
      for (const n of [2, 3]) await engine.post('/channels/batch', { ref: 'h', n });
      await work();
      assert.deepEqual(await resultOf(id), { ref: 'h', n: 2 });
      const next = await engine.fetchTask('work');
      assert.equal((await engine.instance(next.instanceId)).variables['n'], 3);
      await engine.post(`/sutra/instances/${next.instanceId}/cancel`, {});
    });

    it('keeps what a process sends on a local channel', async () => {
      await begin('teller', { ref: 'i' });
      await eventually(async () => (await listed('i')).length === 1);
      assert.deepEqual((await engine.get('/sutra/incidents?kind=delivery-poisoned')).body.incidents, []);
      assert.deepEqual(await resultOf(await begin('listener', { ref: 'i' })), { ref: 'i', n: 7 });
    });

    it('keeps a message for a failed instance until it is repaired', async () => {
      const id = await begin('fragile', { ref: 'j', isFine: false });
      assert.equal((await engine.instance(id)).status, 'failed');
      assert.equal(fieldsOf(await pay('j'))['buffered'], true);
      await engine.post(`/sutra/instances/${id}/variables`, { variables: { isFine: true } });
      assert.equal((await engine.post(`/admin/instances/${id}/retry`, {})).status, 200);
      assert.deepEqual(await resultOf(id), { ref: 'j', n: 1 });
    });

    it('refuses as before on a channel without a buffer, and a message without a key', async () => {
      const unbuffered = await engine.post('/channels/unbuffered', { ref: 'k' });
      const keyless = await engine.post('/channels/payments', {});
      for (const { status, body } of [unbuffered, keyless]) {
        assert.deepEqual([status, body.code], [422, 'SUTRA.INBOUND.NOT_CORRELATED']);
      }
    });

    it('does not deliver an expired message, frees its key, and keeps a dead letter that can be replayed', async () => {
      const send = (): Promise<Answer> =>
        engine.post('/channels/brief', { ref: 'l' }, { 'idempotency-key': 'l' });
      await send();
      await eventually(async () => (await listed('l')).length === 0);
      assert.equal((await send()).body.duplicate, false);
      await eventually(async () => (await listed('l')).length === 0);
      const { database } = engine.engine;
      await eventually(
        async () => (await database.run({ name: '', text: 'SELECT FROM buffer_check' }, [])).length === 0,
      );
      const id = await begin('hasty', { ref: 'l' });
      const [letter] = await eventually(async () => {
        const letters = rowsOf(await engine.get('/admin/dead-letters'), 'deadLetters');
        return letters.length === 2 && letters;
      });
      assert.equal(letter?.['code'], 'SUTRA.BUFFER.EXPIRED');
      assert.equal((await engine.instance(id)).status, 'running');
      assert.equal((await engine.post(`/admin/dead-letters/${String(letter['id'])}/replay`, {})).status, 200);
      assert.deepEqual(await resultOf(id), { ref: 'l' });
      const metrics = await (await fetch(`${engine.url}/metrics`)).text();
      assert.match(metrics, /^sutra_buffer_messages_total\{outcome="expired"\} 2$/m);
      assert.match(metrics, /^sutra_buffer_waiting_messages \d+$/m);
    });

    it('does not deliver a message that an operator has discarded', async () => {
      const path = `/admin/buffered-messages/${String(fieldsOf(await pay('o', 1))['messageId'])}`;
      await pay('o', 2);
      assert.equal((await engine.call('DELETE', path)).status, 200);
      assert.equal((await engine.call('DELETE', path)).body.code, 'SUTRA.BUFFER.NOT_FOUND');
      assert.deepEqual(await resultOf(await begin('collect', { ref: 'o', wanted: 1 }), 'seen'), [2]);
    });

    it("refuses a deployment whose buffer is over the operator's ceiling", async () => {
      const files = Object.entries(bufferPackage('9.0.0', 'buffer: PT3H')).map(([path, text]) => ({
        path,
        text,
      }));
      const { status, body } = await engine.post('/admin/deployments', { files });
      assert.equal(status, 422);
      assert.match(JSON.stringify(body), /buffer is PT3H; the operator's ceiling is PT2H/);
    });

    it('makes a dead letter of a message that a later version refuses, and delivers the one behind it', async () => {
      await engine.post('/channels/payments', { ref: 'p', n: 1, filler: 'x'.repeat(200) });
      await pay('p', 2);
      await engine.deploy(bufferPackage('2.0.0', 'buffer: PT1H, payload-cap-bytes: 100'));
      assert.deepEqual(await resultOf(await begin('collect', { ref: 'p', wanted: 1 }), 'seen'), [2]);
      assert.deepEqual(await listed('p'), []);
      const letters = rowsOf(await engine.get('/admin/dead-letters?channel=payments'), 'deadLetters');
      assert.deepEqual(
        letters.map(({ code }) => code),
        ['SUTRA.CODEC.PAYLOAD_TOO_LARGE'],
      );
    });
  });

  it(`keeps accepted messages beyond the limit of dead letters, and refuses new ones, on ${target.name}`, async (test) => {
    const env = { SUTRA_DEAD_LETTER_MAX_COUNT: '1', ...keysEnv('k1') };
    const engine = await TestEngine.start({ database: await target.open(), env });
    test.after(() => engine.stop());
    await engine.deploy(bufferPackage('1.0.0', 'buffer: PT1H, dead-letters: false'));
    const pay = (ref) => engine.post('/channels/payments', { ref });
    for (const ref of ['a', 'b']) assert.equal((await pay(ref)).status, 202);
    await engine.engine.database.knex.raw('UPDATE buffered_message SET expires_at = now()');
    const letters = await eventually(async () => {
      const { deadLetters } = (await engine.get('/admin/dead-letters')).body;
      return deadLetters.length === 2 && deadLetters;
    });
    const { status, body } = await pay('c');
    assert.deepEqual([status, body.attributes.ceiling], [429, 'sutra.dead-letter.max-count']);
    await engine.deploy({
      'package.yaml': "labels: { tenant: other, module: shop, version: '1' }",
      'channels.yaml':
        'channels: [{ name: early, transport: http, bind: POST /early, ack-mode: on-persist, buffer: PT1H }]',
      'flows/open.yaml':
        'steps: [{ wait: early, alias: { ref: { expression: =ref, message: =payload.ref } } }]',
    });
    assert.equal((await engine.post('/early', { ref: 'c' })).body.buffered, true);
    for (const ref of ['a', 'b', 'd']) await engine.post('/channels/collect', { ref, wanted: 1 });
    assert.equal((await pay('d')).status, 202);
    for (const { id } of letters)
      assert.equal((await engine.post(`/admin/dead-letters/${id}/replay`, {})).status, 200);
    assert.equal((await pay('c')).body.buffered, true);
  });
}
