/**
 * Generates the ids of rows. They are UUIDs of version 7, so that new rows go to the end of an index (RFC 9562 §5.7). Within a
 * process new ids always rise, even in one millisecond or when the clock goes back.
 */
import { v7 } from 'uuid';
import { databaseNowMs } from './database-time.ts';
import { drawRandom } from './random-bytes.ts';
import { sha256 } from './sha256.ts';

const RANDOM_BYTES = 16;
let lastMs = -Infinity;
/** A 32-bit counter within the millisecond. It starts at a random value below 2^31, which leaves room to count up. */
let sequence = 0;

export function newId(): string {
  const random = drawRandom(RANDOM_BYTES);
  const nowMs = databaseNowMs();
  if (nowMs > lastMs) {
    lastMs = nowMs;
    sequence = random.readUInt32BE(0) >>> 1;
  } else {
    sequence += 1;
  }
  return v7({ random, msecs: lastMs, seq: sequence });
}

const HASH_DIGITS = 10;

type Facts = readonly (string | number | null)[];

/**
 * Derives an id, so that the same facts give the same one again. It has a time, a counter of 32 bits and a hash of 40 bits. Stable
 * keys begin with such ids, so neither the layout nor the hash may ever change.
 * @param counter orders the ids of one millisecond. Default: more bits of the hash.
 */
export function derivedId(atMs: number, facts: Facts, counter?: number): string {
  const hash = hashOf(facts);
  const time = Math.floor(atMs).toString(16).padStart(12, '0');
  const count = counter === undefined ? hash.slice(-8) : (counter >>> 0).toString(16).padStart(8, '0');
  const tail = count.slice(6) + hash.slice(0, HASH_DIGITS);
  return `${time.slice(0, 8)}-${time.slice(8)}-7${count.slice(0, 3)}-8${count.slice(3, 6)}-${tail}`;
}

/** Derives an id with the time and the counter of `id`, so that it sorts as that one does. */
export function idNextTo(id: string, facts: Facts): string {
  return id.slice(0, -HASH_DIGITS) + hashOf([id, ...facts]).slice(0, HASH_DIGITS);
}

function hashOf(facts: Facts): string {
  return sha256(JSON.stringify(facts)).toString('hex');
}

/** Returns the time with which the id begins, in milliseconds. */
export function timeOfId(id: string): number {
  return Number.parseInt(id.slice(0, 8) + id.slice(9, 13), 16);
}

/** Accepts every UUID version, in upper or lower case. */
export function isUuid(text: string): boolean {
  return /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/i.test(text);
}

const VERSION_AT = 14;
const NOTICE_VERSION = '6';

/**
 * Marks the ids of an incident's notice and of everything that it causes: instances, their sends and signals, and dead letters.
 * An incident under such an id sends no notice, so that notices cannot cause each other.
 *
 * The mark is the UUID's version: 6 in place of 7. Validators accept it, and 8 already marks called instances. A column would not
 * do, because a send may fail after its instance has been deleted.
 */
export function asNoticeId(id: string): string {
  return id.slice(0, VERSION_AT) + NOTICE_VERSION + id.slice(VERSION_AT + 1);
}

export function isNoticeId(id: string | null | undefined): boolean {
  return id?.[VERSION_AT] === NOTICE_VERSION;
}

/** Returns the id with the mark, if its cause has it. */
export function markedLike(causeId: string | null | undefined, id: string): string {
  return isNoticeId(causeId) ? asNoticeId(id) : id;
}

/** Builds the SQL of `isNoticeId` for an expression of type text. */
export const isNoticeIdSql = (id: string): string =>
  `substr(${id}, ${VERSION_AT + 1}, 1) = '${NOTICE_VERSION}'`;
