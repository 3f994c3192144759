/** Finds the call whose stable key a callback echoes. The rest of the core knows only stored keys. */
import { attemptOf } from '../semantics/call-attempts.ts';
import type { Wait } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import type { Stimulus } from '../state/stimulus.ts';
import { keyOfAttempt, kindOfStableKey, publicKeyOf } from './public-key.ts';

/**
 * Replaces a message's public key by the stored one, if the instance still knows that call.
 * @throws NeedsParts if the call may be in a part that is not loaded
 */
export function withStoredKey<Given extends Stimulus>(step: Step, stimulus: Given): Given {
  const key = stimulus.kind === 'message' ? stimulus.key : null;
  if (key === null || kindOfStableKey(key) !== 'call') return stimulus;
  const first = keyOfAttempt(key, 1);
  const known = [
    ...[...step.waits.values()].flatMap((wait) => attemptOf(wait)?.key ?? []),
    ...(step.interruptedCalls?.all.map((call) => call.idempotencyKey) ?? []),
  ];
  const stored = known.find((each) => publicKeyOf(each).startsWith(first));
  if (stored !== undefined) return { ...stimulus, key: keyOfAttempt(stored, 1) + key.slice(first.length) };
  step.requireParts();
  return stimulus;
}

/** Lists the public keys that a callback can echo to answer one of these waits, if they are stable keys. */
export function stableKeysOf(waits: readonly Wait[]): readonly string[] {
  return waits
    .flatMap((wait) => (wait.kind === 'call' ? publicKeyOf(wait.idempotencyKey) : []))
    .filter((key) => kindOfStableKey(key) !== null);
}
