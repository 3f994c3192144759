/**
 * Decides whether a request repeats a job of its run.
 *
 * A key in the body names one job of the run. The header `Idempotency-Key` names one job on each channel, because programs
 * send the same header with all requests of one operation. The first job that has a key is stored under that very text, as
 * are all jobs of release 0.3.0. Another job with the same text is stored under a hash.
 */
import { createHmac, hash } from 'node:crypto';
import { sha256 } from '../../base/sha256.ts';
import { canonicalJson } from '../../definitions/data/values/canonical-json.ts';
import type { Value } from '../../definitions/data/values/value.ts';
import type { Debounce } from '../store/runs/debounce.ts';
import type { KnownJob, JobDependency } from '../store/runs/jobs.ts';
import type { RunHead } from '../store/runs/runs.ts';
import type { ChannelAddress } from './channel-package.ts';
import type { JobSettings } from './job-task.ts';

export interface KeyedRequest extends Pick<JobSettings, 'input' | 'delayMs' | 'runAtMs'> {
  readonly channel: string;
  /** The key of the body. Without it and without `headerKey`, a key is derived from the operation. */
  readonly idempotencyKey: string | null;
  readonly headerKey?: string | null;
  readonly after: JobDependency | null;
  readonly debounce?: Debounce | null;
}

export interface JobKey extends Pick<KnownJob, 'channel' | 'keyChannel' | 'inputHash' | 'askedTime'> {
  readonly given: string;
  /** Release 0.2.0 ignored the header, and stored the job under this derived key. */
  readonly legacy: string | null;
}

export function jobKeyOf(run: RunHead, request: KeyedRequest, headerKey: string | null): JobKey {
  const { channel, input, idempotencyKey, debounce } = request;
  const given = idempotencyKey ?? headerKey;
  if (given === null) {
    const derived = derivedKey(run, request);
    return { channel, given: derived, legacy: null, keyChannel: null, inputHash: null, askedTime: null };
  }
  const keyChannel = idempotencyKey === null ? channel : null;
  return {
    channel,
    given,
    legacy: keyChannel === null ? null : derivedKey(run, request),
    keyChannel,
    inputHash: keyedHash(run, [channel, input]),
    // Stored hashes of the input cover nothing else, so the key of `replace` or `debounce` goes with the time.
    askedTime: askedTimeOf(request) + (debounce ? ` for ${keyedHash(run, debounce.key)}` : ''),
  };
}

/** A delay is compared as a length, so a repeat may come at any time. */
function askedTimeOf({ after, delayMs = null, runAtMs = null }: KeyedRequest): string {
  const time = runAtMs === null ? `in ${delayMs ?? 0}` : `at ${runAtMs}`;
  return after === null ? time : `${time} after ${after.stepId.toLowerCase()} ${after.status}`;
}

/** Returns the key under which a job is stored if a different job already has its key. A derived key needs no other. */
function keyApart({ given, keyChannel, inputHash }: JobKey): string {
  return inputHash === null ? given : sha256(JSON.stringify([keyChannel, given])).toString('hex');
}

/** Lists every key under which the job that a request repeats may be stored. */
export function storedForms(key: JobKey): readonly string[] {
  return [...new Set([key.given, keyApart(key), key.legacy ?? key.given])];
}

/** Returns the job that the request repeats, or else the key under which its own job is to be stored. */
export function findRepeated(key: JobKey, find: (stored: string) => KnownJob | undefined): KnownJob | string {
  const first = find(key.given);
  if (first !== undefined && isSameJob(key, first)) return first;
  const legacy = key.legacy === null ? undefined : find(key.legacy);
  if (legacy?.isLegacy === true) return legacy;
  if (first === undefined) return key.given;
  const apart = keyApart(key);
  return find(apart) ?? apart;
}

/** Names the parts in which a repeat differs. Releases before 0.8.0 stored no time, and those before 0.4.0 only the channel. */
export function differenceOf(key: JobKey, earlier: KnownJob): string | null {
  if (key.inputHash === null) return null;
  if (earlier.inputHash === null ? earlier.channel !== key.channel : earlier.inputHash !== key.inputHash)
    return 'input or channel';
  const isSame = earlier.askedTime === null || earlier.askedTime === key.askedTime;
  return isSame ? null : 'time, or its key of replace or debounce,';
}

function isSameJob(key: JobKey, known: KnownJob): boolean {
  const areBothOfBodies = key.keyChannel === null && known.keyChannel === null;
  return areBothOfBodies || (known.keyChannel ?? known.channel) === key.channel;
}

/** The same operation in the same run has the same key, whatever the order of its input's fields. */
function derivedKey(run: RunHead, request: KeyedRequest): string {
  const { channel, after, input, delayMs = null, runAtMs = null } = request;
  // A job without a time keeps the key that earlier releases derive.
  const time = (delayMs ?? runAtMs) === null ? [] : [delayMs, runAtMs];
  return keyedHash(run, [run.id, channel, after?.stepId ?? null, after?.status ?? null, input, ...time]);
}

/** A plain hash would let a reader confirm a guess at the input. */
function keyedHash({ keySecret }: RunHead, value: Value): string {
  return createHmac('sha256', keySecret).update(canonicalJson(value)).digest('hex');
}

/** Returns the stored form of the key of `debounce` or `replace`, which holds for one channel. */
export function storedKeyOf({ tenant, module, channel }: ChannelAddress, key: string): string {
  return hashOf(tenant, module, channel, key);
}

export function hashOf(...parts: readonly string[]): string {
  return hash('sha256', JSON.stringify(parts));
}
