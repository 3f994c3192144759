/** The interface through which the engine records spans. Components get null instead of a tracer if no exporter is configured. */
import type { TraceContext } from '../../base/http/trace-context.ts';

/** Attributes hold ids, names and codes, and never a payload, a header value or an error message. */
export type SpanAttributes = Readonly<Record<string, string | number | undefined>>;

export interface SpanStart {
  readonly name: string;
  readonly kind: 'internal' | 'consumer' | 'producer' | 'client';
  /** A span without a parent begins a trace. */
  readonly parent: TraceContext | null;
  /** A span of another trace that has caused this one. */
  readonly link?: TraceContext | undefined;
  readonly attributes: SpanAttributes;
  /** The start time in milliseconds since the epoch. Default: now. */
  readonly startedAtMs?: number | undefined;
}

export interface Span {
  /** A child span takes this context as its parent. */
  readonly context: TraceContext;
  /** Ends the span with an error code, or with null on success. A span that is never ended is never exported. */
  end(error: string | null): void;
}

export interface Tracer {
  start(span: SpanStart): Span;
  /** Exports the spans that are left, within the exporter's timeout. Never rejects. */
  stop(): Promise<void>;
}
