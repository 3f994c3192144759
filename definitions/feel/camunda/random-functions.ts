/**
 * `uuid()` and `random number()` without a random source.
 *
 * A turn may be repeated and must give the same results, so each value is a hash of a seed that the turn hands out once.
 * The values are unique and evenly spread, but anyone who knows the seed can compute them: they are not secret.
 */
import { createHash } from 'node:crypto';
import { nullary, type Builtin } from '../builtins/define.ts';
import type { Run } from '../runtime.ts';

/** A guess: a hash of a short text takes a few microseconds. */
const HASH_UNITS = 150;

function nextBytes({ meter }: Pick<Run, 'meter'>): Buffer {
  meter.spend(HASH_UNITS);
  return createHash('sha256').update(meter.nextSeed()).digest();
}

/** Returns a UUID formatted as version 4 (RFC 9562), because Camunda gives that version and receivers may check for it. */
export function uuid(run: Pick<Run, 'meter'>): string {
  const bytes = nextBytes(run);
  bytes.writeUInt8((bytes.readUInt8(6) & 0x0f) | 0x40, 6);
  bytes.writeUInt8((bytes.readUInt8(8) & 0x3f) | 0x80, 8);
  return bytes.toString('hex', 0, 16).replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

export const randomFunctions: readonly Builtin[] = [
  nullary('uuid', uuid),
  nullary('random number', (run) => Number(nextBytes(run).readBigUInt64BE() % 10n ** 15n) / 1e15),
];
