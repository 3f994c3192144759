import type { CheckedHandlers } from 'sutra-engine/worker';
import type { Charge, Mail, Types } from './generated/types.ts';

/** The handlers call these external services. A test passes fakes. */
export interface Services {
  /** Resolves with the payment's id, or with null if the card is declined. Rejects when the bank is unavailable. */
  charge(charge: Charge, idempotencyKey: string): Promise<string | null>;
  mail(mail: Mail): Promise<void>;
}

export function createHandlers(services: Services): Required<CheckedHandlers<Types>> {
  return {
    charge: async (task, { BpmnError }) => {
      // An error here is retried, as channels.yaml says. A BpmnError is an answer, which the flow catches.
      // The compiler checks its code against the channel's `errors`.
      const paymentId = await services.charge(task.body, task.idempotencyKey);
      if (paymentId === null) throw new BpmnError('CARD_DECLINED');
      return { paymentId };
    },
    mail: (task) => services.mail(task.body),
  };
}
