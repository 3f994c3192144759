import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, beforeEach, test } from 'node:test';
import { createTestEngine } from 'sutra-engine/testing';
import { RetryableError } from 'sutra-engine/worker';
import type { Types } from '../src/generated/types.ts';
import { createHandlers, type Output } from '../src/handlers.ts';
import { scriptedReply, type Model } from '../src/model.ts';

const atOnce: Model = async (conversation, { onToken }) => {
  const reply = scriptedReply(conversation);
  onToken(reply.text);
  return reply;
};

let model: Model;
let refunds: string[];
beforeEach(() => {
  model = atOnce;
  refunds = [];
});

const engine = await createTestEngine<Types>({
  packages: [new URL('../workflow', import.meta.url)],
  handlers: createHandlers((...given) => model(...given), {
    describeOrder: async (orderId) => (orderId === 'A-9' ? 'A note\0 with half an emoji \ud83d.' : 'A lamp.'),
    refund: async (orderId) => void refunds.push(orderId),
  }),
});
after(engine.stop);
const { client } = engine;

async function ask(chatId: string, text: string): Promise<string> {
  return (await client.send('/channels/chats', { chatId, text })).instanceId!;
}

/** Lets the chat end, and returns the model's texts as the page shows them: without those of failed attempts. */
async function answersOf(instanceId: string): Promise<string[]> {
  await engine.advance('P2D');
  const answers = new Map<string, string>();
  for await (const event of client.follow<Output>(instanceId)) {
    if (event.type !== 'published' && event.type !== 'attemptFailed') continue;
    const key = `${event.taskId} ${event.attempt}`;
    if (event.type !== 'published') answers.delete(key);
    else if (typeof event.value === 'string') answers.set(key, (answers.get(key) ?? '') + event.value);
  }
  return [...answers.values()];
}

test('a refund waits for its approval, and a message that comes meanwhile is answered afterwards', async () => {
  const id = await ask('refund', 'Please refund A-1');
  await client.send('/channels/follow-ups', { chatId: 'refund', text: 'Where is A-2?' });
  assert.deepEqual(refunds, []);
  await engine.completeUserTask('approve', { approved: true });
  assert.deepEqual(refunds, ['A-1']);
  assert.deepEqual(await answersOf(id), [
    'Let me look up A-1.',
    'A lamp. I will ask for a refund.',
    'Order A-1 is refunded. Is there anything else?',
    'Let me look up A-2.',
    'A lamp. Is there anything else?',
  ]);
});

test('a denied refund is not paid, and the model is told', async () => {
  const id = await ask('denied', 'Please refund A-1');
  await engine.completeUserTask('approve', { approved: false });
  assert.match((await answersOf(id))[2], /has denied the refund/);
  assert.deepEqual(refunds, []);
});

test('a model that never answers is asked five times, and the chat goes on', async () => {
  const id = await ask('budget', 'Check A-1 again and again');
  await client.send('/channels/follow-ups', { chatId: 'budget', text: 'Just once, please' });
  const lookUps = Array(6).fill('Let me look up A-1.');
  assert.deepEqual(await answersOf(id), [...lookUps, 'A lamp. Is there anything else?']);
});

test('a rate limit uses no attempt, and the text of a failed attempt is dropped', async () => {
  const errors = [1, 2, 3, 4].map(() => new RetryableError('429', { retryAfter: 60, usesAttempt: false }));
  errors.push(new RetryableError('the connection broke'));
  model = async (conversation, options) => {
    const error = errors.shift();
    if (error === undefined) return atOnce(conversation, options);
    options.onToken('Half an ans');
    throw error;
  };
  assert.deepEqual(await answersOf(await ask('limited', 'Hello')), ['Which order is this about? Try A-1.']);
});

test("broken text in a tool's output does not stop the chat", async () => {
  const answers = await answersOf(await ask('broken', 'Where is A-9?'));
  assert.match(answers[1], /^A note\ufffd with half an emoji \ufffd\./);
});

test('cancelling stops the model in mid-answer', async () => {
  const started = new Promise<AbortSignal>((resolve) => {
    model = async (_, { signal }) => {
      resolve(signal);
      await once(signal, 'abort');
      throw signal.reason;
    };
  });
  const asking = ask('cancelled', 'Tell me a story');
  const signal = await started;
  const [{ id }] = (await client.findInstances('cancelled')).instances;
  await client.cancelInstance(id);
  assert.equal(signal.reason.why, 'cancelled');
  assert.equal((await client.getInstance(await asking)).status, 'terminated');
});
