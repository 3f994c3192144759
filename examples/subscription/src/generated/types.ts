// Written by `sutra types` from the schemas of a package. Do not edit it.

/** A customer has cancelled */
export interface Cancellation {
  /** That of the signup */
  id: string;
}

/** One month to charge */
export interface Charge {
  subscription: string;

  /** The first is 1 */
  month: number;
  cents: number;
}

/** A mail to send */
export interface Mail {
  to: string;
  template: "reminder" | "cancelled" | "rejected" | "declined";
  subscription: string;
}

/** A charge that the bank has taken */
export interface Payment {
  paymentId: string;
}

/** A customer has subscribed */
export interface Signup {
  id: string;
  email: string;

  /** The price of a month */
  cents: number;
}

export interface Types {
  tasks: {
    "charge": { input: Charge; result: Payment; errors: "CARD_DECLINED" };
    "mail": { input: Mail; result: unknown };
  };
  messages: {
    "/webhooks/signups": Signup;
    "/webhooks/cancellations": Cancellation;
  };
  inbound: {
    "signups": Signup;
    "cancellations": Cancellation;
  };
  variables: {
    "subscription": {
      "signup"?: Signup;
      "cancellation"?: Cancellation;
      "outcome"?: "cancelled" | "rejected" | "declined";
      "since"?: unknown;
      "paidMonths"?: number | null;
      "loopCounter"?: number;
      "payment"?: Payment;
      "approved"?: boolean | null;
    };
  };
  starts: Record<never, never>;
  userTasks: {
    "approve": { "approved": boolean };
  };
  signals: Record<never, never>;
  modules: {
    "acme/subscription": { tenant: "acme"; module: "subscription" };
  };
}
