// Written by `sutra types` from the schemas of a package. Do not edit it.

/** All messages so far */
export interface Conversation {
  messages: {
    role: "user" | "assistant" | "tool";
    text: string;
    tool?: {
      name: "find-order" | "refund";
      orderId: string;
    } | null;
  }[];
}

/** The order to look up */
export interface FindOrder {
  orderId: string;
}

/** A message from the customer */
export interface Message {
  chatId: string;
  text: string;
}

/** The order to refund */
export interface Refund {
  orderId: string;
}

/** The model's text, and the tool that it wants to use */
export interface Reply {
  text: string;
  tool: {
    name: "find-order" | "refund";
    orderId: string;
  } | null;
}

/** What a tool tells the model */
export interface ToolResult {
  text: string;
}

export interface Types {
  tasks: {
    "think": { input: Conversation; result: Reply };
    "find-order": { input: FindOrder; result: ToolResult };
    "refund": { input: Refund; result: ToolResult };
  };
  messages: {
    "/channels/chats": Message;
    "/channels/follow-ups": Message;
  };
  inbound: {
    "chats": Message;
    "follow-ups": Message;
  };
  variables: {
    "chat": {
      "message"?: Message;
      "messages"?: unknown[] | null;
      "loopCounter"?: number;
      "reply"?: Reply;
      "result"?: ToolResult | { "text": string | null } | null;
      "approved"?: boolean | null;
    };
  };
  starts: Record<never, never>;
  userTasks: {
    "approve": { "approved": boolean };
  };
  signals: Record<never, never>;
  modules: {
    "acme/agent": { tenant: "acme"; module: "agent" };
  };
}
