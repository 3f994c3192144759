import { RetryableError, type CheckedHandlers } from 'sutra-engine/worker';
import type { Charge, Mail, Types } from './generated/types.ts';

/** The bank could not be reached, so it has charged nothing. */
export class BankUnreachable extends Error {}

/** The handlers call these external services. A test passes fakes. */
export interface Services {
  /** Resolves with the payment's id, or with null if the card is declined. Rejects with `BankUnreachable`, or with any other error if the card may have been charged. */
  charge(charge: Charge, idempotencyKey: string): Promise<string | null>;
  mail(mail: Mail): Promise<void>;
}

export function createHandlers(services: Services): Required<CheckedHandlers<Types>> {
  return {
    charge: async (task, { BpmnError }) => {
      // An error here is retried, as channels.yaml says. A BpmnError is an answer, which the flow catches.
      // The compiler checks its code against the channel's `errors`.
      const paymentId = await services.charge(task.body, task.idempotencyKey).catch((error: unknown) => {
        // A failure that states no outcome counts as unknown, so a cancellation after it would need a person.
        if (!(error instanceof BankUnreachable)) throw error;
        throw new RetryableError(error.message, { outcome: 'not_started' });
      });
      if (paymentId === null) throw new BpmnError('CARD_DECLINED');
      return { paymentId };
    },
    mail: (task) => services.mail(task.body),
  };
}
