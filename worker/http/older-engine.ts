/** Recognises an engine that is older than the SDK. The SDK then tries no other way, and says what to do. */

const ADVICE = 'If the address is right, the engine is older than this SDK: upgrade the engine';
const UNKNOWN_CODES: readonly unknown[] = [
  'SUTRA.HTTP.ROUTE_UNKNOWN',
  'SUTRA.HTTP.METHOD_NOT_ALLOWED',
  'SUTRA.HTTP.FIELD_UNKNOWN',
];
/** These codes also stand for a wrong value, and only the detail of a released engine tells the two apart. */
const INVALID_CODES: readonly unknown[] = ['SUTRA.HTTP.QUERY_INVALID', 'SUTRA.EXTERNAL_TASK.REQUEST_INVALID'];
const UNKNOWN_NAME = /^(?:field|query parameter) "[^"]*" is unknown\b/;

/** Says whether the engine has refused a request because it does not know its route, its method, a field or a query parameter. */
export function isUnknownToEngine({
  code,
  detail,
}: {
  readonly code?: unknown;
  readonly detail?: unknown;
}): boolean {
  return UNKNOWN_CODES.includes(code) || (INVALID_CODES.includes(code) && UNKNOWN_NAME.test(String(detail)));
}

export function withUpgradeAdvice(message: string): string {
  return `${message}. ${ADVICE}`;
}

export function hasUpgradeAdvice(message: string): boolean {
  return message.endsWith(ADVICE);
}
