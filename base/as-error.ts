import { types } from 'node:util';

/** Unlike `instanceof`, this also recognises the errors of Node's own modules inside a sandbox such as Jest's. */
export function isError(thrown: unknown): thrown is Error {
  return thrown instanceof Error || types.isNativeError(thrown);
}

/** Returns a thrown value as an `Error`. A value of another type becomes the message of a new one. */
export function asError(thrown: unknown): Error {
  return isError(thrown) ? thrown : new Error(String(thrown));
}
