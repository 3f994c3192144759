/** A message as the core receives it. */
import type { CompiledExpression } from '../../../definitions/feel.ts';
import type { Context, Value } from '../../../definitions/values/value.ts';

/** A decoded, validated message. */
export interface InboundMessage {
  readonly payload: Value;
  /** Header names in lower case. Reserved `sutra-park-*` headers never get here. */
  readonly headers: Readonly<Record<string, string>>;
  /** CloudEvent attributes, or an empty context. */
  readonly event: Context;
  readonly messageType: string | null;
  /** Under which it is recorded, for the history; null: under none. Absent: nobody has said. */
  readonly dedupKey?: DedupKey | null;
  readonly scoped?: ScopedResult;
  /** The payload is a worker's variables by name, and cannot be one value. */
  readonly isNamed?: true;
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
