/** A message may be early, but never late, and an instance takes its events in their order. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { testDatabases } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { keyed, Shop, START, WORK } from './shop.ts';

const LATE = [422, 'SUTRA.INBOUND.NOT_CORRELATED'];
const outcome = ({ status, body }) => [status, body.code];

const PAYMENT = `steps: [${START}, ${WORK}, { wait: pay, ${keyed()} }, { end: paid }]`;
const rounds = (more = '') => `steps:
  - ${START}
  - set: { seen: [] }
  - repeat: { while: =count(seen) < opened.wanted }
    steps: [${WORK}, { wait: pay, ${keyed(more)} }, { id: note, set: { seen: '=append(seen, got.n)' } }]`;
const HIRE = `steps:
  - ${START}
  - ${WORK}
  - wait:
      - { channel: back, ${keyed()} steps: [end: in time] }
      - { timer: { at: =opened.due }, steps: [end: overdue] }`;

for (const target of testDatabases()) {
  describe(`the mailbox, on ${target.name}`, () => {
    let engine;
    before(async () => {
      const env = { ...keysEnv('k1'), SUTRA_BUFFER_MAX_PER_INSTANCE: '30' };
      engine = await TestEngine.start({ database: await target.open(), env });
    });
    after(() => engine.stop());
    const variablesAtEnd = async (id) => (await engine.ended(id)).variables;
    const untilPast = (due) =>
      eventually(
        async () => Date.parse((await engine.get('/health/ready')).headers.get('date')) > Date.parse(due),
        'the due time',
      );

    it('queues an early message without a setting, and refuses one for nobody', async () => {
      const shop = await Shop.open(engine, PAYMENT, { pay: {} });
      const id = await shop.start({ ref: 'A' });
      assert.deepEqual(outcome(await shop.send('pay', { ref: 'B' })), LATE);
      const { status, body } = await shop.send('pay', { ref: 'A', n: 1 });
      assert.deepEqual([status, body.buffered], [202, true]);
      const [{ instanceId, expiresAt }] = await shop.kept();
      assert.deepEqual([instanceId, expiresAt], [id, null]);
      await shop.work();
      assert.equal((await variablesAtEnd(id)).got.n, 1);
      assert.deepEqual(await shop.kept(), []);
    });

    it('refuses a second early copy, but knows a repetition by its key and content', async () => {
      const shop = await Shop.open(engine, PAYMENT, { pay: {} });
      const id = await shop.start({ ref: 'A' });
      const { messageId } = (await shop.send('pay', { ref: 'A', n: 1 }, 'k')).body;
      assert.deepEqual(outcome(await shop.send('pay', { ref: 'A', n: 1 })), LATE);
      const again = (await shop.send('pay', { ref: 'A', n: 1 }, 'k')).body;
      assert.deepEqual([again.messageId, again.duplicate], [messageId, true]);
      const other = await shop.send('pay', { ref: 'A', n: 2 }, 'k');
      assert.match(other.body.detail, /other content/);
      await shop.work();
      await engine.ended(id);
      assert.equal((await shop.send('pay', { ref: 'A', n: 1 }, 'k')).body.duplicate, true);
      assert.match((await shop.send('pay', { ref: 'A', n: 2 }, 'k')).body.detail, /other content/);
    });

    it('has room again for a message once the first is discarded', async () => {
      const shop = await Shop.open(engine, PAYMENT, { pay: {} });
      const id = await shop.start({ ref: 'A' });
      const { messageId } = (await shop.send('pay', { ref: 'A', n: 1 })).body;
      await engine.call('DELETE', `/admin/buffered-messages/${messageId}`);
      assert.equal((await shop.send('pay', { ref: 'A', n: 2 })).status, 202);
      await shop.work();
      assert.equal((await variablesAtEnd(id)).got.n, 2);
    });

    it('lets no double click approve the next round, but takes the first approval early', async () => {
      const shop = await Shop.open(engine, rounds(), { pay: {} });
      const id = await shop.start({ ref: 'A', wanted: 2 });
      assert.equal((await shop.send('pay', { ref: 'A', n: 1 })).status, 202);
      await shop.work();
      const second = await shop.task();
      assert.deepEqual(outcome(await shop.send('pay', { ref: 'A', n: 1 })), LATE);
      await engine.complete(second, {});
      assert.equal((await shop.send('pay', { ref: 'A', n: 2 })).body.instanceId, id);
      assert.deepEqual((await variablesAtEnd(id)).seen, [1, 2]);
    });

    it('gives no later round an approval that came for an open wait, after its deadline', async () => {
      const flow = `steps:
  - ${START}
  - set: { due: =opened.due, approvals: 0 }
  - repeat: { at-most: 2 }
    steps:
      - wait:
          - { channel: pay, ${keyed()} steps: [{ id: count, set: { approvals: =approvals + 1 } }] }
          - { timer: { at: =due }, steps: [{ id: later, set: { due: '="2100-01-01T00:00:00Z"' } }] }`;
      const shop = await Shop.open(engine, flow, { pay: {} });
      const due = new Date(Date.now() + 3_000).toISOString();
      const id = await shop.start({ ref: 'A', due });
      assert.equal((await engine.post(`/admin/instances/${id}/pause`, {})).status, 200);
      await untilPast(due);
      assert.equal((await shop.send('pay', { ref: 'A' })).status, 202);
      await engine.post(`/admin/instances/${id}/resume`, {});
      await shop.untilLetters(1);
      assert.equal((await engine.instance(id)).variables.approvals, 0);
    });

    it('takes no message before its question with queue: false', async () => {
      const shop = await Shop.open(engine, rounds('queue: false'), { pay: {} });
      await shop.start({ ref: 'A', wanted: 1 });
      assert.deepEqual(outcome(await shop.send('pay', { ref: 'A', n: 1 })), LATE);
      await shop.work();
      assert.equal((await shop.send('pay', { ref: 'A', n: 1 })).status, 202);
    });

    it('gives a stream its messages in order, past a discarded one, and makes dead letters of the rest', async () => {
      const shop = await Shop.open(engine, rounds('queue: true'), { pay: {} });
      const id = await shop.start({ ref: 'A', wanted: 3 });
      const ids = [];
      for (let n = 1; n <= 6; n += 1) ids.push((await shop.send('pay', { ref: 'A', n })).body.messageId);
      await engine.call('DELETE', `/admin/buffered-messages/${ids[1]}`);
      for (let count = 0; count < 3; count += 1) await shop.work();
      assert.deepEqual((await variablesAtEnd(id)).seen, [1, 3, 4]);
      const letters = await shop.untilLetters(2);
      assert.deepEqual([...new Set(letters.map(({ code }) => code))], ['SUTRA.BUFFER.UNREACHABLE']);
      assert.deepEqual(await shop.kept(), []);
    });

    it('refuses a message over the ceiling of one instance, and not that of another', async () => {
      const shop = await Shop.open(engine, rounds('queue: true'), { pay: {} });
      for (const ref of ['A', 'B']) await shop.start({ ref, wanted: 99 });
      const answers = await Promise.all(
        Array.from({ length: 31 }, (_, n) => shop.send('pay', { ref: 'A', n })),
      );
      const refused = answers.filter(({ status }) => status !== 202);
      assert.deepEqual(
        refused.map(({ status, body }) => [status, body.attributes.ceiling]),
        [[429, 'sutra.buffer.max-per-instance']],
      );
      assert.equal((await shop.send('pay', { ref: 'B' })).status, 202);
    });

    it('lets a message that came before the deadline win, however late the wait opens', async () => {
      const shop = await Shop.open(engine, HIRE, { back: { buffer: 'PT1H' } });
      const due = new Date(Date.now() + 4_000).toISOString();
      await shop.send('back', { ref: 'before' });
      const ids = [];
      for (const ref of ['before', 'early', 'late']) ids.push(await shop.start({ ref, due }));
      await shop.send('back', { ref: 'early' });
      await untilPast(due);
      assert.equal((await shop.send('back', { ref: 'late' })).status, 202);
      for (const _ of ids) await shop.work();
      const ends = [];
      for (const id of ids) ends.push(...(await engine.ended(id)).ends);
      assert.deepEqual(ends, ['end-in-time', 'end-in-time', 'end-overdue']);
      await shop.untilLetters(1);
    });

    it('lets a timer wait for an older message in the send queue', async () => {
      const shop = await Shop.open(engine, HIRE, { back: {} });
      const sql = (text) => engine.engine.database.run({ name: '', text }, []);
      const due = new Date(Date.now() + 3_000).toISOString();
      const id = await shop.start({ ref: 'A', due });
      await sql(`SELECT sutra_grant(current_user::text, 'message', 'default/${shop.module}/back')`);
      await untilPast(due);
      const task = await shop.task();
      // The row is as an outage leaves it: older than the deadline, and not yet seen by the loop.
      await sql(`INSERT INTO send_queue (id, kind, tenant, module, channel, headers, body, created_at)
        VALUES (gen_random_uuid(), 'message', 'default', '${shop.module}', 'back', '{}', '{"ref":"A"}', '${due}'::timestamptz - interval '1 second')`);
      await engine.complete(task, {});
      assert.deepEqual((await engine.ended(id)).ends, ['end-in-time']);
    });

    it('keeps a buffered message past its expiry once its instance has the key', async () => {
      const shop = await Shop.open(engine, PAYMENT, { pay: { buffer: 'PT1H' } });
      await shop.send('pay', { ref: 'A', n: 1 });
      await shop.send('pay', { ref: 'A', n: 2 });
      const id = await shop.start({ ref: 'A' });
      await shop.untilLetters(1);
      assert.deepEqual(
        (await shop.kept()).map(({ expiresAt }) => expiresAt),
        [null],
      );
      await shop.work();
      assert.equal((await variablesAtEnd(id)).got.n, 1);
    });

    it('queues for a failed instance, and takes the message before a later timer after the repair', async () => {
      const flow = `steps:
  - ${START}
  - parallel:
      - - wait:
            - { channel: back, ${keyed()} steps: [set: { first: message }] }
            - { timer: { at: =opened.due }, steps: [{ id: late, set: { first: timer } }] }
      - - { call: work, input: none, output: answer }
        - choose: [{ when: =answer.isFine, steps: [{ id: fine, set: { fine: true } }] }]`;
      const shop = await Shop.open(engine, flow, { back: {} });
      const due = new Date(Date.now() + 4_000).toISOString();
      const id = await shop.start({ ref: 'A', due });
      await shop.work({ other: 1 });
      assert.equal((await engine.instance(id)).status, 'failed');
      assert.equal((await shop.send('back', { ref: 'A' })).status, 202);
      assert.deepEqual(outcome(await shop.send('back', { ref: 'A' })), LATE);
      await untilPast(due);
      await engine.post(`/sutra/instances/${id}/variables`, { variables: { answer: { isFine: true } } });
      await engine.post(`/admin/instances/${id}/retry`, {});
      const { variables } = await engine.until(id, ({ status }) => status === 'completed');
      assert.equal(variables.first, 'message');
    });

    it('queues for the wait of a flow that is yet to be called', async () => {
      const files = {
        'flows/p.yaml': `steps: [${START}, ${WORK}, { flow: inner, input: { ref: =opened.ref } }]`,
        'flows/inner.yaml': `steps: [{ wait: pay, variable: got, alias: { ref: { expression: =ref, message: =got.ref } } }]`,
      };
      const shop = await Shop.open(engine, files, { pay: {} });
      const id = await shop.start({ ref: 'A' });
      assert.equal((await shop.send('pay', { ref: 'A' })).body.buffered, true);
      await shop.work();
      assert.equal((await engine.ended(id)).status, 'completed');
    });

    it('queues a local message for the instance with its key, and not for its sender', async () => {
      const flow = `steps:
  - ${START}
  - { send: greetings, body: '={ref: opened.friend, from: opened.ref}' }
  - ${WORK}
  - { wait: greetings, ${keyed()} }`;
      const greetings = { transport: 'local', bind: undefined, 'ack-mode': undefined, buffer: 'PT1H' };
      const shop = await Shop.open(engine, flow, { greetings });
      const ids = [await shop.start({ ref: 'A', friend: 'B' }), await shop.start({ ref: 'B', friend: 'A' })];
      await shop.untilQueued(2);
      await shop.work();
      await shop.work();
      const senders = await Promise.all(ids.map(async (id) => (await variablesAtEnd(id)).got.from));
      assert.deepEqual(senders, ['B', 'A']);
    });

    it('keeps its messages through a migration', async () => {
      const shop = await Shop.open(engine, PAYMENT, { pay: {} });
      const id = await shop.start({ ref: 'A' });
      await shop.send('pay', { ref: 'A', n: 1 });
      const next = shop.files(
        { 'flows/p.yaml': PAYMENT.replace('end: paid', 'end: settled') },
        { pay: {} },
        '2',
      );
      const deploymentId = await engine.deploy(next);
      const moved = await engine.post(`/admin/instances/${id}/migrate`, { deploymentId });
      assert.equal(moved.status, 200, JSON.stringify(moved.body));
      await shop.work();
      assert.deepEqual((await engine.ended(id)).ends, ['end-settled']);
    });

    it('refuses a migration to a version that would never take a queued message', async () => {
      const shop = await Shop.open(engine, PAYMENT, { pay: {} });
      const id = await shop.start({ ref: 'A' });
      await shop.send('pay', { ref: 'A' });
      const deploymentId = await engine.deploy(
        shop.files({ 'flows/p.yaml': `steps: [${START}, ${WORK}]` }, {}, '2'),
      );
      const { status, body } = await engine.post(`/admin/instances/${id}/migrate`, { deploymentId });
      assert.equal(status, 409, JSON.stringify(body));
      assert.match(JSON.stringify(body), /would take the queued messages on channel pay/);
      await shop.untilQueued(1);
    });

    it('warns in the preview of a move that passes the wait for a queued message', async () => {
      const shop = await Shop.open(engine, PAYMENT, { pay: {} });
      const id = await shop.start({ ref: 'A' });
      await shop.send('pay', { ref: 'A' });
      const { body } = await engine.post(`/admin/instances/${id}/move`, {
        moves: [{ from: `call-${shop.module}-work`, to: 'end-paid' }],
        dryRun: true,
      });
      assert.match(JSON.stringify(body), /queued messages on channel pay .* become dead letters/);
      await shop.untilQueued(1);
    });

    it('holds a sender for its reply, and tells it if its message is never taken', async () => {
      const flow = `steps: [${START}, ${WORK}, { wait: ask, ${keyed()} }, { reply: '={n: got.n}' }]`;
      const shop = await Shop.open(engine, flow, { ask: { 'ack-mode': 'on-complete' } });
      await shop.start({ ref: 'A' });
      const answered = shop.send('ask', { ref: 'A', n: 7 });
      await shop.untilQueued(1);
      await shop.work();
      assert.deepEqual((await answered).body, { n: 7 });
      const id = await shop.start({ ref: 'B' });
      const refused = shop.send('ask', { ref: 'B' });
      await shop.untilQueued(1);
      await engine.post(`/sutra/instances/${id}/cancel`, {});
      assert.deepEqual(outcome(await refused), [410, 'SUTRA.BUFFER.NOT_TAKEN']);
    });

    it('lets the leftovers of a start that correlates begin the next instance, in their order', async () => {
      const flow = `steps:
  - { start: open, variable: opened, alias: { ref: { expression: =opened.ref, unique: true, on-conflict: correlate } } }
  - { call: work, input: { n: =opened.n } }
  - { wait: open, variable: opened }
  - { id: again, call: work, input: { n: =opened.n } }`;
      const shop = await Shop.open(engine, flow, {});
      for (let n = 1; n <= 6; n += 1) assert.equal((await shop.send('open', { ref: 'A', n })).status, 202);
      const seen = [];
      for (let count = 0; count < 6; count += 1) seen.push((await shop.work()).n);
      assert.deepEqual(seen, [1, 2, 3, 4, 5, 6]);
    });

    it('queues for neither of two instances with the key, but for each paused one that waits for a multi key', async () => {
      const flow = PAYMENT.replace('unique: true', 'multi: true').replace(
        'ref: =got.ref',
        'ref: { expression: =got.ref, multi: true }',
      );
      const shop = await Shop.open(engine, flow, { pay: {} });
      const ids = [await shop.start({ ref: 'A' }), await shop.start({ ref: 'A' })];
      assert.deepEqual(outcome(await shop.send('pay', { ref: 'A' })), LATE);
      for (const _ of ids) await shop.work();
      await engine.post(`/admin/instances/${ids[1]}/pause`, { reason: 'a check' });
      assert.equal((await shop.send('pay', { ref: 'A', n: 1 }, 'k')).status, 202);
      assert.equal((await variablesAtEnd(ids[0])).got.n, 1);
      assert.equal((await shop.untilQueued(1))[0].instanceId, ids[1]);
      await engine.post(`/admin/instances/${ids[1]}/resume`, {});
      assert.equal((await engine.until(ids[1], ({ status }) => status === 'completed')).variables.got.n, 1);
    });
  });
}
