/** Finds in a history the calls that got no response. An entry of an error or of a response by alias names no key. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { isKeyOfCall, keyOfAttempt } from '../keys/public-key.ts';

export interface CallsOfElement {
  readonly calledProcessId: string | null;
  readonly elementId: string;
  readonly channels: Set<string>;
  /** The deployments that migrations have left since the element's first call. */
  readonly formerIds: Set<string>;
  /** The keys that no response has named, by the key of their call's first attempt. */
  readonly attempts: Map<string, string[]>;
  /** This many responses have named none of the keys. */
  unnamedCount: number;
  hasResponse: boolean;
  /** Each error that has ended a call. The status is null if the history withholds the error's message. */
  readonly errors: { readonly code: string; readonly status: string | null }[];
  lastEvent: string;
}

const STATUS_OF_TEXT = /^the service answered (\d{3})$/;

/** Returns the message of the error that a channel maps a status to. A migration reads the status from it. */
export function textOfStatus(status: number): string {
  return `the service answered ${status}`;
}

export function errorOf(code: unknown, message: unknown): CallsOfElement['errors'][number] {
  return { code: String(code), status: STATUS_OF_TEXT.exec(String(message))?.[1] ?? null };
}

export function noteCallEntry(
  calls: Map<string, CallsOfElement>,
  { calledProcessId, elementId }: Pick<CallsOfElement, 'calledProcessId' | 'elementId'>,
  event: string,
  detail: Readonly<Record<string, unknown>>,
): void {
  const placeOf = (id: string): string => `${calledProcessId ?? ''} ${id}`;
  const place = placeOf(elementId);
  const key = String(detail['idempotencyKey'] ?? detail['key']);
  const isCall = event === 'sent' && isKeyOfCall(key);
  if (isCall && !calls.has(place)) {
    const counts = { unnamedCount: 0, hasResponse: false, errors: [], lastEvent: event };
    const versions = { channels: new Set<string>(), formerIds: new Set<string>() };
    calls.set(place, { calledProcessId, elementId, ...versions, attempts: new Map(), ...counts });
  }
  const own = calls.get(place);
  if (own === undefined) return;
  if (isCall) {
    own.channels.add(String(detail['channel']));
    getOrAdd(own.attempts, keyOfAttempt(key, 1), () => []).push(key);
  }
  own.hasResponse ||= event === 'messageReceived';
  if (event === 'messageReceived' && !own.attempts.delete(keyOfAttempt(key, 1))) own.unnamedCount += 1;
  // A model may also throw an error at a response that has been counted already.
  if (event === 'errorThrown' && own.lastEvent !== 'messageReceived')
    own.errors.push(errorOf(detail['code'], detail['message']));
  own.lastEvent = event;
  // The response to a pending call comes under the id that a migration has given to its element.
  const newId = String(detail['to']);
  if (event !== 'elementMigrated' || calls.has(placeOf(newId))) return;
  calls.delete(place);
  calls.set(placeOf(newId), { ...own, elementId: newId });
}
