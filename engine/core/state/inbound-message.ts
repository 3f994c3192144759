/** A message as the core receives it. */
import type { Context, Value } from '../../../definitions/data/values/value.ts';
import type { CompiledExpression } from '../../../definitions/feel.ts';

/** A decoded message. */
export interface InboundMessage {
  readonly payload: Value;
  /** Header names in lower case. Reserved `sutra-park-*` headers never get here. */
  readonly headers: Readonly<Record<string, string>>;
  /** CloudEvent attributes, or an empty context. */
  readonly event: Context;
  readonly messageType: string | null;
  /** The type of a message that an XSD has read is also known by these names, which have its namespace. */
  readonly qualifiedTypes?: readonly string[] | undefined;
  /** Under which it is recorded, for the history; null: under none. Absent: nobody has said. */
  readonly dedupKey?: DedupKey | null;
  readonly scoped?: ScopedResult;
  /** The payload is a worker's variables by name, and cannot be one value. */
  readonly isNamed?: true;
  /** This is absent if the codec has found no issue and nothing reads the body's text. */
  readonly check?: MessageCheck;
}

export interface MessageCheck {
  readonly issues?: readonly Issue[];
  /** The body could not be decoded, so the payload is null. */
  readonly isUnreadable?: true;
  /** The body as it came. */
  readonly text?: string;
}

/** The issues that are kept of one message. */
export const MAX_ISSUES = 20;

/** One thing that is wrong with a message. Only a rule of the package can put a part of the payload into it. */
export interface Issue {
  readonly code: string;
  readonly severity: 'ERROR' | 'WARNING';
  /** Into the payload, as a JSON Pointer. */
  readonly path: string;
  readonly message: string;
  readonly value: Value;
}

/** The two parts of a Camunda 7 worker's result. The payload has both, for processes that do not tell them apart. */
export interface ScopedResult {
  readonly variables: Context;
  readonly local: Context;
}

export interface DedupKey {
  readonly text: string;
  /** That worked it out; null: the sender gave it. */
  readonly expression: CompiledExpression | null;
}
