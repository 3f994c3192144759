/** Reads the caller's trace context from OpenTelemetry. Its API registers itself globally, so the SDK needs no dependency on it. */

export type TraceHeaders = Record<string, string>;

interface OpenTelemetry {
  readonly context?: { active(): unknown };
  readonly propagation?: { inject(context: unknown, carrier: TraceHeaders, setter: typeof SETTER): void };
}

const API = Symbol.for('opentelemetry.js.api.1');
const SETTER = {
  set(carrier: TraceHeaders, name: string, value: string): void {
    carrier[name] = value;
  },
};

/** Returns the headers that instrumentation would add to a request made now, or undefined without OpenTelemetry. */
export function activeTraceHeaders(): TraceHeaders | undefined {
  const { context, propagation } = (globalThis as { readonly [API]?: OpenTelemetry })[API] ?? {};
  if (context === undefined || propagation === undefined) return undefined;
  const headers: TraceHeaders = {};
  propagation.inject(context.active(), headers, SETTER);
  return headers;
}
