import { replaceUnstorable, type CheckedHandlers } from 'sutra-engine/worker';
import type { Reply, Types } from './generated/types.ts';
import type { Model } from './model.ts';

/** The page shows these values. A string is a token of the model. */
export type Output = string | { readonly question: string } | { readonly tool: NonNullable<Reply['tool']> };

/** The tools call this shop. A test passes a fake. */
export interface Shop {
  describeOrder(orderId: string): Promise<string | null>;
  refund(orderId: string, idempotencyKey: string): Promise<void>;
}

export function createHandlers(model: Model, shop: Shop): Required<CheckedHandlers<Types>> {
  return {
    think: async ({ body }, { publish, signal }) => {
      const show = (output: Output) => void publish(output);
      // Events carry no variables. The question is published, so that a reloaded page can show the whole chat.
      const last = body.messages[body.messages.length - 1];
      if (last.role === 'user') show({ question: last.text });
      const reply = await model(body, { onToken: show, signal });
      if (reply.tool !== null) show({ tool: reply.tool });
      return replaceUnstorable(reply);
    },
    'find-order': async ({ body: { orderId } }) => {
      const text = (await shop.describeOrder(orderId)) ?? `There is no order ${orderId}.`;
      // Text from outside may have a NUL or half an emoji, which the engine would refuse.
      return replaceUnstorable({ text });
    },
    refund: async ({ body: { orderId }, idempotencyKey }) => {
      await shop.refund(orderId, idempotencyKey);
      return { text: `Order ${orderId} is refunded.` };
    },
  };
}
