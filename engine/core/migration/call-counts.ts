/** Counts in a history the calls of each element and their answers, so that a rerun can name the calls that got none. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { isKeyOfCall, keyOfAttempt } from '../keys/public-key.ts';

/** The engine's own errors, such as a timeout, are no answers to a call. */
const ENGINE_CODE = /^SUTRA\./;

export interface CallCounts {
  readonly elementId: string;
  /** The calls that no response has named, each by the key of its first attempt. */
  readonly keys: Set<string>;
  /** This many answers have named no key, as an error or a response by alias does. */
  unnamedCount: number;
  lastEvent: string;
}

export function countCallEntry(
  calls: Map<string, CallCounts>,
  { calledProcessId, elementId }: { readonly calledProcessId: string | null; readonly elementId: string },
  event: string,
  detail: Readonly<Record<string, unknown>>,
): void {
  const placeOf = (id: string): string => `${calledProcessId ?? ''} ${id}`;
  const place = placeOf(elementId);
  const key = String(detail['idempotencyKey'] ?? detail['key']);
  if (event === 'sent' && isKeyOfCall(key)) {
    const none = (): CallCounts => ({ elementId, keys: new Set(), unnamedCount: 0, lastEvent: event });
    getOrAdd(calls, place, none).keys.add(keyOfAttempt(key, 1));
  }
  const own = calls.get(place);
  if (own === undefined) return;
  if (event === 'messageReceived' && !own.keys.delete(keyOfAttempt(key, 1))) own.unnamedCount += 1;
  // A model may also throw an error at a response that has been counted already.
  const isError = event === 'errorThrown' && own.lastEvent !== 'messageReceived';
  if (isError && !ENGINE_CODE.test(String(detail['code']))) own.unnamedCount += 1;
  own.lastEvent = event;
  // The response to a pending call comes under the id that a migration has given to its element.
  const newId = String(detail['to']);
  if (event !== 'elementMigrated' || calls.has(placeOf(newId))) return;
  calls.delete(place);
  calls.set(placeOf(newId), { ...own, elementId: newId });
}
