/**
 * Converts between our ids and the long form of Camunda 8's keys, which are decimal strings. No lookup table is needed.
 *
 * | key of                    | value                                                                       |
 * |---------------------------|-----------------------------------------------------------------------------|
 * | job, process instance     | the 128 bits of the UUID                                                    |
 * | variable, scope, element  | as the instance's, then 64 bits of a hash or of a token's number            |
 * | deployment                | the 96 bits of `dep-` and 24 hex digits, then 16 bits that are 0            |
 * | process definition, form… | as the deployment's, ending in the id's position in the sorted list, from 1 |
 *
 * K1 Every id has one key, and `idOf(keyOf(id)) === id`. A string that no id produces is not a key.
 * K2 A key has up to 39 digits, or 58 inside an instance. Most clients cannot read that, so answers have `short-keys.ts`.
 */
const UUID_BITS = 128n;
const INNER_BITS = 64n;
const INDEX_BITS = 16n;
const MAX_INDEX = (1n << INDEX_BITS) - 1n;
const DEPLOYMENT_BITS = 96n;

const DIGITS = /^(?:0|[1-9]\d{0,38})$/;

export function keyOf(uuid: string): string {
  return BigInt(`0x${uuid.replaceAll('-', '')}`).toString();
}

/** Converts a key to its lower-case UUID. Returns null if no UUID has that key. */
export function idOf(key: string): string | null {
  if (!DIGITS.test(key)) return null;
  const bits = BigInt(key);
  if (bits >> UUID_BITS !== 0n) return null;
  const hex = bits.toString(16).padStart(32, '0');
  return [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20)].join('-');
}

/** Returns the key for an instance's id. The id of a variable or a scope adds a colon and 16 hex digits to that. */
export function innerKeyOf(id: string): string {
  return keyOf(id.replace(':', ''));
}

/** Returns null if no id has that key. */
export function innerIdOf(key: string): string | null {
  if (!/^[1-9]\d{39,57}$/.test(key)) return idOf(key);
  const instanceId = idOf(String(BigInt(key) >> INNER_BITS));
  return (
    instanceId &&
    `${instanceId}:${BigInt.asUintN(Number(INNER_BITS), BigInt(key)).toString(16).padStart(16, '0')}`
  );
}

/** A deployment and a definition's position in it, from 1. Index 0 stands for the deployment itself. */
export interface DefinitionPlace {
  readonly deploymentId: string;
  readonly index: number;
}

export function definitionKeyOf({ deploymentId, index }: DefinitionPlace): string {
  const place = BigInt(index);
  if (place > MAX_INDEX) throw new RangeError(`deployment ${deploymentId} has more than 65535 definitions`);
  return ((BigInt(`0x${deploymentId.slice('dep-'.length)}`) << INDEX_BITS) | place).toString();
}

/** Returns null if no deployment can have that key. */
export function definitionPlaceOf(key: string): DefinitionPlace | null {
  if (!DIGITS.test(key)) return null;
  const bits = BigInt(key);
  if (bits >> (DEPLOYMENT_BITS + INDEX_BITS) !== 0n) return null;
  const deployment = bits >> INDEX_BITS;
  return {
    deploymentId: `dep-${deployment.toString(16).padStart(24, '0')}`,
    index: Number(bits & MAX_INDEX),
  };
}

export function deploymentKeyOf(deploymentId: string): string {
  return definitionKeyOf({ deploymentId, index: 0 });
}
