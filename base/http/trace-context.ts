/** A position in a distributed trace, as the two headers that carry it. Source: W3C Trace Context, section 3. */

export type TraceContext = {
  /** The header always has version 00. */
  readonly traceparent: string;
  readonly tracestate?: string;
};

/** A later version may append fields. Version ff, and ids of only zeros, are invalid. */
const TRACEPARENT =
  /^(?!ff|00.{54})[0-9a-f]{2}(-(?!0{32})[0-9a-f]{32}-(?!0{16})[0-9a-f]{16}-[0-9a-f]{2})(?:-|$)/;

/** The length that the specification asks to pass on. The state is stored with the instance and with all that it sends. */
export const MAX_TRACESTATE_CHARACTERS = 512;

/** Returns null if the context is missing or malformed, as the specification demands. Header names must be in lower case. */
export function traceOf({ traceparent, tracestate }: Readonly<Record<string, unknown>>): TraceContext | null {
  const fields = typeof traceparent === 'string' ? TRACEPARENT.exec(traceparent)?.[1] : undefined;
  if (fields === undefined) return null;
  const isKept =
    typeof tracestate === 'string' &&
    tracestate.length <= MAX_TRACESTATE_CHARACTERS &&
    /^[\x20-\x7e]+$/.test(tracestate);
  return isKept ? { traceparent: `00${fields}`, tracestate } : { traceparent: `00${fields}` };
}

export function partsOf({ traceparent }: TraceContext): {
  traceId: string;
  spanId: string;
  traceFlags: number;
} {
  const [, traceId = '', spanId = '', flags = ''] = traceparent.split('-');
  return { traceId, spanId, traceFlags: Number.parseInt(flags, 16) };
}
