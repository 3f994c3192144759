import { setTimeout as sleep } from 'node:timers/promises';
import type { Conversation, Reply } from './generated/types.ts';

/** A model calls `onToken` for each piece of its text, and stops when the signal aborts. */
export type Model = (
  conversation: Conversation,
  options: { readonly onToken: (token: string) => void; readonly signal: AbortSignal },
) => Promise<Reply>;

/**
 * This is the place for a real provider. The stand-in only matches words, and types its reply at 25 words a second.
 *
 * When your provider answers 429, throw `new RetryableError('rate limited', { retryAfter, usesAttempt: false })`.
 */
export const askModel: Model = async (conversation, { onToken, signal }) => {
  const reply = scriptedReply(conversation);
  for (const token of reply.text.split(/(?<= )/)) {
    await sleep(40, null, { signal });
    onToken(token);
  }
  return reply;
};

export function scriptedReply({ messages }: Conversation): Reply {
  const asked = messages.findLastIndex(({ role }) => role === 'user');
  const question = messages[asked].text;
  const results = messages.slice(asked).filter(({ role }) => role === 'tool');
  const orderId = messages
    .flatMap(({ role, text }) => (role === 'user' ? (text.match(/A-\d+/g) ?? []) : []))
    .at(-1);
  if (/story/i.test(question)) return { text: STORY, tool: null };
  if (orderId === undefined) return { text: 'Which order is this about? Try A-1.', tool: null };
  if (results.length === 0 || /again and again/i.test(question))
    return { text: `Let me look up ${orderId}.`, tool: { name: 'find-order', orderId } };
  if (results.length === 1 && /refund/i.test(question) && !results[0].text.includes('no order'))
    return { text: `${results[0].text} I will ask for a refund.`, tool: { name: 'refund', orderId } };
  return { text: `${results[results.length - 1].text} Is there anything else?`, tool: null };
}

const STORY = `${Array.from({ length: 12 }, (_, day) => `On day ${day + 1} the parcel went one town further.`).join(' ')} Then it arrived.`;
