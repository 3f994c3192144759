/** How an element takes, finds, sends and answers messages: the q: vocabulary of the process model. */
import type { Place } from '../../base/engine-error.ts';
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
    | { readonly kind: 'pattern'; readonly pattern: string }
    | { readonly kind: 'any' };
  readonly dedupKey: CompiledExpression | null;
  readonly ack: 'on-persist' | 'on-complete' | null;
  readonly dataClass: string | null;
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
  readonly contentType: string | null;
  readonly body: CompiledExpression | null;
  readonly headers: readonly HeaderDefinition[];
  /** It has the attribute `continue`, which only lint reads. */
  readonly hasContinue?: true;
  readonly place: Place;
}

export interface ParamDefinition {
  readonly name: string;
  readonly expression: CompiledExpression;
}
