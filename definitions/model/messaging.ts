/** How an element takes, finds, sends and answers messages: the q: vocabulary of the process model. */
import type { Place } from '../../base/engine-error.ts';
import type { Decision } from '../dmn/decisions.ts';
import type { CompiledExpression } from '../feel.ts';

/** `q:source`: messages on `channel` arrive here. */
export interface SourceDefinition {
  readonly channel: string;
  /** Gives the name of the message when the wait begins; `channel` is then `ANY_MESSAGE`. */
  readonly computedName?: CompiledExpression;
  /** The variable that receives the message's payload. Default `payload`. */
  readonly variable: string;
  /** A payload that is a context becomes variables, property by property, instead. */
  readonly mergesPayload: boolean;
  readonly messageType:
    | { readonly kind: 'exact'; readonly value: string }
    | {
        readonly kind: 'pattern';
        readonly pattern: string;
        /** The pattern as a regular expression. Absent: it is none. */
        readonly matches?: (type: string) => boolean;
        /** If this is false, `*` is no wildcard in the pattern. */
        readonly hasWildcards?: boolean;
      }
    | { readonly kind: 'any' };
  readonly dedupKey: CompiledExpression | null;
  readonly ack: 'on-persist' | 'on-complete' | null;
  readonly dataClass: string | null;
  readonly rules?: MessageRules;
  readonly place: Place;
}

/**
 * `q:alias`: an author's named correlation key. The expression is evaluated over the instance's
 * scope to register a value, and over `{payload, header, event}` of a message to find it, unless there is another
 * one for that.
 */
export interface AliasDefinition {
  readonly name: string;
  readonly expression: CompiledExpression;
  /** Over a message; null: `expression` too. */
  readonly messageExpression: CompiledExpression | null;
  readonly isUnique: boolean;
  readonly onConflict: 'reject' | 'correlate';
  /** A message may go to every instance that matches, not just to one. */
  readonly isMulti: boolean;
  readonly place: Place;
}

export interface HeaderDefinition {
  readonly name: string;
  readonly value: CompiledExpression;
}

/** `q:send`: exactly one of `channel` and `destination` is set. */
export interface SendDefinition {
  /** The model names this address itself, and `channel` is added to the package for it. */
  readonly url?: string;
  /** A body that is a text is sent as it stands, and not as a JSON string. */
  readonly isVerbatim?: true;
  readonly channel: string | null;
  /** A FEEL expression that yields the name of the channel. */
  readonly destination: CompiledExpression | null;
  readonly contentType: string | null;
  readonly body: CompiledExpression | null;
  readonly headers: readonly HeaderDefinition[];
  readonly place: Place;
}

/** `q:reply`: the answer to the held HTTP request that started the instance. */
export interface ReplyDefinition {
  /** A body that is a text is sent as it stands, and not as a JSON string. */
  readonly isVerbatim?: true;
  readonly contentType: string | null;
  readonly body: CompiledExpression | null;
  readonly headers: readonly HeaderDefinition[];
  /** The reply has the attribute `continue`, which only lint reads. */
  readonly hasContinue?: true;
  readonly place: Place;
}

export interface ParamDefinition {
  readonly name: string;
  readonly expression: CompiledExpression;
}

/** These rules validate a message, and hide parts of it, when it comes to an element. */
export interface MessageRules {
  /** Each gives the list of its hits (dmn/file-decisions.ts). */
  readonly validators: readonly Decision[];
  /** Templates that give JSON Pointers, one in each line. */
  readonly redactors: readonly CompiledExpression[];
  /** This comes from `q:onValidation`. With null, an invalid message is refused as its channel would refuse it. */
  readonly mode: 'route' | 'reject' | 'error' | null;
  readonly errorCode: string | null;
}

/** The variables that describe the last message. */
export const MESSAGE_VARIABLES = ['validation', 'event', 'sourceXml'] as const;

export type MessageVariable = (typeof MESSAGE_VARIABLES)[number];

/** The sensitive variable that holds what redactors hide. */
export const REDACTED_VALUES = 'redactedValues';

/** This is the implementation of a task that renders a template. */
export interface Rendering {
  readonly kind: 'template';
  readonly template: CompiledExpression;
  /** `variables`: the template gives a context. */
  readonly gives: 'text' | 'variables';
  readonly send: SendDefinition | null;
  /** The reply of the task is the text. */
  readonly isReply: boolean;
}
