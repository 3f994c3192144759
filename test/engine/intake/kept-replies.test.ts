/** A request to a running instance keeps its reply, also if it was stored first or its sender has left. Payloads are encrypted. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import fc from 'fast-check';
import { sweeper } from '../../features/erasure/people.ts';
import { testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

const ENV = {
  SUTRA_ENCRYPTION_KEYS: 'env:KEYS',
  KEYS: `first:${Buffer.from('0123456789abcdefghijklmnopqrstuv').toString('base64')}`,
};

/** Each request is booked by a worker, and then answered. One with `isSilent` is answered together with the next. */
function wallet(module, more = '') {
  const flow = `steps:
  - start: redeem
    variable: ask
    alias: { customer: { expression: =ask.customer, unique: true, on-conflict: correlate } }
  - set: { points: 100 }
  - repeat: { while: =true }
    steps:
      - { call: book-${module}, input: { points: =ask.points } }
      - { set: { points: =points - ask.points }, id: take }
      - choose:
          - when: =ask.isSilent != true
            steps: [{ reply: '={left: points}' }]
      - choose:
          - when: =points = 0
            steps: [{ end: empty }]
        id: anything-left
      - { wait: redeem, variable: ask, queue: ${module !== 'unbuffered'} }`;
  const buffer = module === 'unbuffered' ? '' : 'buffer: PT1H, ';
  return {
    'package.yaml': `labels: { tenant: test, module: ${module}, version: 1.0.0 }`,
    'channels.yaml': `channels:
  - { name: redeem, transport: http, bind: POST /${module}, ${buffer}${more}dead-letters: true }
  - { name: book-${module}, transport: pull }`,
    'flows/wallet.yaml': flow,
  };
}

for (const target of testDatabases()) {
  describe(`replies to later requests on ${target.name}`, () => {
    /** Senders use `front`, and workers `back`. The embedded database has room for only one replica. */
    let store, front, back;
    before(async () => {
      store = target.name === 'embedded' ? null : await target.create();
      front = await TestEngine.start({ database: await (store ?? target).open(), env: ENV });
      for (const module of ['wallet', 'unbuffered']) await front.deploy(wallet(module));
      back = store === null ? front : await TestEngine.start({ database: await store.open(), env: ENV });
    });
    after(async () => {
      await front.stop();
      if (back !== front) await back?.stop();
      await store?.drop();
    });

    const sql = (text) => back.engine.database.run({ name: '', text }, []);
    const book = async (module) => back.complete(await back.fetchTask(`book-${module}`), {});
    const redeem = (module, customer, points, key?, more?) =>
      front.post(`/${module}`, { customer, points, ...more }, key && { 'idempotency-key': key });
    const buffered = (customer, count) =>
      eventually(async () => {
        const { messages } = (await back.get(`/admin/buffered-messages?correlationKey=${customer}`)).body;
        return messages.length === count && messages;
      });
    const age = async (interval) => {
      await sql(`UPDATE inbox SET received_at = received_at - interval '${interval}'`);
      await sweeper(back, ENV).sweep();
    };
    const keptRows = () => sql(`SELECT reply::text FROM inbox WHERE channel = '/sutra/replies'`);

    /** Starts a wallet with 5 points taken. It is busy until the returned function is called. */
    async function busyWallet(module, customer) {
      const first = redeem(module, customer, 5);
      const task = await back.fetchTask(`book-${module}`);
      return async () => {
        await back.complete(task, {});
        assert.deepEqual((await first).body, { left: 95 });
      };
    }

    /** Sends a request, and returns once it is in the buffer. `answer` resolves when its sender is answered. */
    async function queue(customer, count, ...rest) {
      const answer = redeem('wallet', customer, ...rest);
      await buffered(customer, count);
      return { answer };
    }

    it('gives each repetition its own reply as long as the key lasts', async () => {
      const release = await busyWallet('wallet', 'a');
      const firsts = [await queue('a', 1, 10, 'a1'), await queue('a', 2, 10, 'a2')];
      await release();
      await book('wallet');
      await book('wallet');
      await Promise.all(firsts.map(({ answer }) => answer));
      await age('1 hour');
      assert.deepEqual((await redeem('wallet', 'a', 10, 'a2')).body, { left: 75 });
      assert.deepEqual((await redeem('wallet', 'a', 10, 'a1')).body, { left: 85 });
      const rows = await keptRows();
      assert.equal(rows.length, 2);
      assert.ok(rows.every(({ reply }) => !reply.includes('bodyBase64')));
      await age('1 year');
      assert.deepEqual(await keptRows(), []);
    });

    it('gives each buffered sender of any story its own reply, at once and when it asks again', async () => {
      let storyCount = 0;
      const play = async (amounts) => {
        const module = 'wallet';
        const customer = `story-${(storyCount += 1)}`;
        const ask = (points, index) => redeem(module, customer, points, `${customer} ${index}`);
        const release = await busyWallet(module, customer);
        const firsts = [];
        for (const [index, points] of amounts.entries()) {
          firsts.push(ask(points, index));
          await buffered(customer, index + 1);
        }
        await release();
        let left = 95;
        for (const [index, points] of amounts.entries()) {
          await book(module);
          left -= points;
          const { body } = await firsts[index];
          assert.deepEqual(body, { left });
          assert.deepEqual((await ask(points, index)).body, { left });
        }
      };
      const amounts = fc.array(fc.integer({ min: 1, max: 9 }), { minLength: 1, maxLength: 4 });
      await fc.assert(fc.asyncProperty(amounts, play), { numRuns: 4 });
      await age('1 year');
    });

    it('stores a reply once for all the requests that it answers, and keeps none for one that was taken at once without a key', async () => {
      const release = await busyWallet('wallet', 'b');
      const firsts = [
        await queue('b', 1, 1, 'b1', { isSilent: true }),
        await queue('b', 2, 1, 'b2', { isSilent: true }),
        await queue('b', 3, 3, 'b3'),
      ];
      await release();
      for (let round = 0; round < 3; round += 1) await book('wallet');
      await Promise.all(firsts.map(({ answer }) => answer));
      await Promise.all([redeem('wallet', 'b', 4), book('wallet')]);
      await age('1 hour');
      for (const key of ['b1', 'b2'])
        assert.deepEqual((await redeem('wallet', 'b', 1, key, { isSilent: true })).body, { left: 90 });
      const rows = await keptRows();
      assert.deepEqual([rows.length, rows.filter(({ reply }) => reply !== null).length], [3, 1]);
    });

    it('keeps the reply for a sender that has hung up', async () => {
      const release = await busyWallet('unbuffered', 'c');
      await release();
      const leave = new AbortController();
      const sent = fetch(`${front.url}/unbuffered`, {
        method: 'POST',
        headers: { 'content-type': 'application/json', 'idempotency-key': 'c1' },
        body: JSON.stringify({ customer: 'c', points: 10 }),
        signal: leave.signal,
      });
      const task = await back.fetchTask('book-unbuffered');
      leave.abort();
      await assert.rejects(sent);
      await eventually(async () =>
        /^sutra_requests_held 0$/m.test(await (await fetch(`${front.url}/metrics`)).text()),
      );
      await back.complete(task, {});
      await age('1 hour');
      assert.deepEqual((await redeem('unbuffered', 'c', 10, 'c1')).body, { left: 85 });
    });

    it('keeps the reply to a dead letter that is replayed', async () => {
      const release = await busyWallet('unbuffered', 'd');
      assert.equal((await redeem('unbuffered', 'd', 10, 'd1')).status, 422);
      await release();
      const [{ id }] = (await back.get('/admin/dead-letters')).body.deadLetters;
      assert.equal((await back.post(`/admin/dead-letters/${id}/replay`, {})).status, 200);
      await book('unbuffered');
      assert.deepEqual((await redeem('unbuffered', 'd', 10, 'd1')).body, { left: 85 });
    });

    it("takes a replayed message from SQL for no request, so that the start's sender keeps its reply", async () => {
      await back.deploy({
        'package.yaml': 'labels: { tenant: test, module: approval, version: 1.0.0 }',
        'channels.yaml': `channels:
  - { name: order, transport: http, bind: POST /order }
  - { name: approve, transport: http, bind: POST /approve }`,
        'flows/order.yaml': `steps:
  - { start: order, merge: true }
  - { wait: approve, alias: { ref: { expression: =ref, message: =payload.ref } } }
  - { reply: '={is: "approved"}', id: first }
  - { reply: '={is: "shipped"}', id: second }`,
      });
      await sql(`SELECT sutra_grant(current_user::text, 'message', 'test/approval/approve')`);
      const [{ id }] = await sql(`SELECT sutra_send('approve', '{"ref": 1}', module => 'approval') AS id`);
      const path = `/admin/dead-letters/${id}`;
      await eventually(async () => (await back.get(path)).status === 200);
      assert.deepEqual((await back.get(path)).body.headers, {});
      const ordered = back.post('/order', { ref: 1 });
      await eventually(async () => (await back.post(`${path}/replay`, {})).status === 200);
      assert.deepEqual((await ordered).body, { is: 'approved' });
    });

    it('holds each sender for its own reply, with a key, without one, and as a repetition', async () => {
      const release = await busyWallet('wallet', 'e');
      const keyed = redeem('wallet', 'e', 10, 'e1');
      await buffered('e', 1);
      const [repeated, unkeyed] = [redeem('wallet', 'e', 10, 'e1'), redeem('wallet', 'e', 20)];
      await buffered('e', 2);
      await release();
      await book('wallet');
      await book('wallet');
      const answers = await Promise.all([keyed, repeated, unkeyed]);
      assert.deepEqual(
        answers.map(({ body, headers }) => [body.left, headers.get('sutra-duplicate')]),
        [
          [85, null],
          [85, 'true'],
          [65, null],
        ],
      );
    });

    it('holds a sender whose message starts the next instance', async () => {
      const last = redeem('wallet', 'f', 100);
      const task = await back.fetchTask('book-wallet');
      const next = redeem('wallet', 'f', 1);
      await buffered('f', 1);
      await back.complete(task, {});
      await book('wallet');
      assert.deepEqual([(await last).body, (await next).body], [{ left: 0 }, { left: 99 }]);
    });

    it('keeps no reply for a buffered message from SQL, and ignores that mark from an HTTP sender', async () => {
      const release = await busyWallet('wallet', 'h');
      await sql(`SELECT sutra_grant(current_user::text, 'message', 'test/wallet/redeem')`);
      await sql(`SELECT sutra_send('redeem', '{"customer": "h", "points": 1}', 'h1', module => 'wallet')`);
      await buffered('h', 1);
      const headers = { 'idempotency-key': 'h2', 'sutra-park-unawaited': 'true' };
      const held = front.post('/wallet', { customer: 'h', points: 2 }, headers);
      await buffered('h', 2);
      await release();
      const earlierCount = (await keptRows()).length;
      await book('wallet');
      await book('wallet');
      assert.deepEqual((await held).body, { left: 92 });
      assert.deepEqual((await redeem('wallet', 'h', 2, 'h2')).body, { left: 92 });
      assert.equal((await keptRows()).length, earlierCount + 1);
    });

    it('does not tell a held sender that its message is lost if a new version changes its key', async () => {
      for (const replica of [front, back]) await replica.deploy(wallet('rekeyed'));
      const release = await busyWallet('rekeyed', 'i');
      const held = redeem('rekeyed', 'i', 95, 'i1');
      await buffered('i', 1);
      const next = wallet('rekeyed', 'dedup-key: =string(payload.points), ');
      for (const replica of [front, back]) await replica.deploy(next);
      await release();
      await book('rekeyed');
      const { status, body } = await held;
      assert.deepEqual([status, body.status], [200, 'completed']);
      assert.deepEqual((await redeem('rekeyed', 'i', 95, 'i1')).body, { left: 0 });
    });

    it('tells a held sender that its message was discarded', async () => {
      const release = await busyWallet('wallet', 'g');
      const held = redeem('wallet', 'g', 10, 'g1');
      const [{ id }] = await buffered('g', 1);
      await back.call('DELETE', `/admin/buffered-messages/${id}`);
      const { status, body } = await held;
      assert.deepEqual([status, body.code], [410, 'SUTRA.BUFFER.NOT_TAKEN']);
      await release();
    });
  });

  describe(`a buffered request that nobody takes on ${target.name}`, () => {
    it('gets 202 when its hold ends, and stays buffered', async (t) => {
      const env = { SUTRA_HTTP_MAX_HOLD: 'PT0.1S' };
      const engine = await TestEngine.start({ database: await target.open(), env });
      t.after(() => engine.stop());
      await engine.deploy(wallet('wallet'));
      await engine.post('/wallet', { customer: 'a', points: 1 });
      const { status, body } = await engine.post('/wallet', { customer: 'a', points: 2 });
      assert.deepEqual([status, body.buffered], [202, true]);
      assert.equal((await engine.get('/admin/buffered-messages')).body.messages[0].id, body.messageId);
    });
  });
}
