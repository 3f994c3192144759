/** The engine's present time, so that ages and due dates do not depend on the clock of the browser's machine. */

/** The `Date` header is cut to seconds, and a server may reuse it for another second. */
const TOLERANCE_MS = 2_000;

let offsetMs = 0;

export function engineNowMs(): number {
  return Date.now() + offsetMs;
}

export function noteEngineTime({ headers }: Response, roundTripMs: number): void {
  const aheadMs = engineNowMs() - Date.parse(headers.get('date') ?? '');
  if (aheadMs < 0 || aheadMs > roundTripMs + TOLERANCE_MS) offsetMs -= aheadMs;
}
