/** Returns a thrown value as an `Error`. A value of another type becomes the message of a new one. */
export function asError(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : new Error(String(thrown));
}
