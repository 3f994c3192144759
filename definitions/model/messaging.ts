/** These types describe how an element receives, correlates, sends and answers messages: the model's `q:` vocabulary. */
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
  /** If the payload is a context, each of its properties becomes a variable, in place of `variable`. */
  readonly mergesPayload: boolean;
  readonly messageType:
    | { readonly kind: 'exact'; readonly value: string }
    | {
        readonly kind: 'pattern';
        readonly pattern: string;
        /** This tests a type against the pattern as a regular expression. It is absent if the pattern is not one. */
        readonly matches?: (type: string) => boolean;
        /** If this is false, `*` is no wildcard in the pattern. */
        readonly hasWildcards?: boolean;
      }
    | { readonly kind: 'any' };
  readonly dedupKey: CompiledExpression | null;
  readonly ack: 'on-persist' | 'on-complete' | null;
  readonly dataClass: string | null;
  /**
   * With true, the wait takes a stream: every message that came while it was closed. With false, it takes none of those. If this
   * is absent, it takes one message that came before the instance first waited for that channel and key.
   */
  readonly queue?: boolean;
  /** The file does not say `queue`, but relies on its channel's buffer. Only a stored package may. */
  readonly isQueueImplied?: true;
  readonly rules?: MessageRules;
  readonly place: Place;
}

/** Keeps the alias table's index entries (at most 3 bytes a unit) far below PostgreSQL's limit of 2,704 bytes. */
export const MAX_ALIAS_LENGTH = 512;

export const MAX_DEDUP_KEY_LENGTH = 255;

/**
 * `q:alias` is a named correlation key. The expression is evaluated over the instance's scope to register a value. It is also
 * evaluated over `{payload, header, event}` of a message to find the instance, unless there is a `messageExpression`.
 */
export interface AliasDefinition {
  readonly name: string;
  readonly expression: CompiledExpression;
  /** This expression gives the key of a message. If it is null, `expression` does. */
  readonly messageExpression: CompiledExpression | null;
  readonly isUnique: boolean;
  readonly onConflict: 'reject' | 'correlate';
  /** A message may go to every instance that matches, not just to one. */
  readonly isMulti: boolean;
  readonly place: Place;
}

/**
 * Lists the variables that an alias reads from an arriving message, although no message has them.
 * @param variable the wait's name for the payload
 */
export function namesBeyondMessage(
  { expression, messageExpression }: AliasDefinition,
  variable: string,
): readonly string[] {
  // A wait that inherits the start event's alias has no expression, and reads the payload by that event's name.
  if (expression.tree.kind === 'null') return [];
  return (messageExpression ?? expression).names.filter(
    (name) => ![variable, 'payload', 'header', 'event'].includes(name),
  );
}

/** Tells whether an arriving message can give the alias a value. */
export function isComputedFromMessage(alias: AliasDefinition, variable: string): boolean {
  const { length } = namesBeyondMessage(alias, variable);
  return length === 0 || length < (alias.messageExpression ?? alias.expression).names.length;
}

export interface HeaderDefinition {
  readonly name: string;
  readonly value: CompiledExpression;
}

/** `q:send`: exactly one of `channel` and `destination` is set. */
export interface SendDefinition {
  /** The model names this address itself, and `channel` is added to the package for it. */
  readonly url?: string;
  /** A body that is a string is sent unchanged, and not as a JSON string. */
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
  /** A body that is a string is sent unchanged, and not as a JSON string. */
  readonly isVerbatim?: true;
  readonly contentType: string | null;
  readonly body: CompiledExpression | null;
  readonly headers: readonly HeaderDefinition[];
  /** The body is a template's text, parsed as JSON when the step runs. So lint cannot know its type. */
  readonly isParsedText?: true;
  /** The body must satisfy the schema of this folder under `schemas/`. */
  readonly schemaName?: string;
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
  /** Each of these decisions returns the list of its matching rules' outputs (dmn/file-decisions.ts). */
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

/** This is the implementation of a task that renders a template. */
export interface Rendering {
  readonly kind: 'template';
  readonly template: CompiledExpression;
  /** With `variables`, the template gives a context. */
  readonly gives: 'text' | 'variables';
  readonly send: SendDefinition | null;
  /** The rendered text is the task's reply. */
  readonly isReply: boolean;
}

/** Returns the schema folder that `urn:<folder>` names, with `:` between nested folders. Returns null for any other string. */
export function schemaNameOf(urn: string): string | null {
  return /^urn:(?!sutra:)([A-Za-z0-9][\w.-]{0,99}(?::[A-Za-z0-9][\w.-]{0,99}){0,18})$/.exec(urn)?.[1] ?? null;
}
