/** A message as the core receives it. */
import type { Context, Value } from '../../../definitions/data/values/value.ts';
import type { CompiledExpression } from '../../../definitions/feel.ts';
import type { Secrets } from '../secrets/mark-types.ts';

export interface InboundMessage {
  readonly payload: Value;
  /** Header names in lower case. Reserved `sutra-park-*` headers never get here. */
  readonly headers: Readonly<Record<string, string>>;
  /** CloudEvent attributes, or an empty context. A channel's query parameters are under `query`. */
  readonly event: Context;
  readonly messageType: string | null;
  /** The namespace-qualified names of the message's type, if the message was read with an XSD. */
  readonly qualifiedTypes?: readonly string[] | undefined;
  /** The message's dedup key, for the history. It is null if the message has none, and absent if the caller did not say. */
  readonly dedupKey?: DedupKey | null;
  /** If the sender waits for a reply, this names its request. A repetition of the message has the same id. */
  readonly requestId?: string;
  readonly scoped?: ScopedResult;
  /** A message of the engine's own has the marks of its sender. One that a token has taken has those that it got on arrival. */
  readonly secrets?: Secrets;
  /** The task was completed without a result, so the payload is its own request, and `secrets` has the marks of that. */
  readonly isEcho?: true;
  /** Set if the payload is a map of a worker's variables, and must not be taken as one result value. */
  readonly isNamed?: true;
  /** The codec's validation result. It is absent if the codec found no issue and nothing reads the raw body. */
  readonly check?: MessageCheck;
  /** A failed step has not kept these transient parts of its answer. `isError` says whether one of its `throws` was true for it. */
  readonly lost?: { readonly names: readonly string[]; readonly isError: boolean };
}

export interface MessageCheck {
  readonly issues?: readonly Issue[];
  /** The body could not be decoded, so the payload is null. */
  readonly isUnreadable?: true;
  /** The raw body, before it was parsed. */
  readonly text?: string;
}

/** At most this many validation issues are kept for one message. */
export const MAX_ISSUES = 20;

/** One thing that is wrong with a message. Only a rule of the package can put a part of the payload into it. */
export interface Issue {
  readonly code: string;
  readonly severity: 'ERROR' | 'WARNING';
  /** The place of the issue in the payload, as a JSON Pointer. */
  readonly path: string;
  readonly message: string;
  readonly value: Value;
}

/** The two parts of a worker's result that has local variables. The payload has both, for processes that do not tell them apart. */
export interface ScopedResult {
  readonly variables: Context;
  readonly local: Context;
}

export interface DedupKey {
  readonly text: string;
  /** The expression that computed the dedup key, or null if the sender supplied the key. */
  readonly expression: CompiledExpression | null;
}
