/**
 * Reports a bug, such as an impossible state of the core or of a compiled model. The turn fails with an internal error and is
 * never retried.
 */
export class InvariantError extends Error {
  constructor(message: string) {
    super(message);
    this.name = 'InvariantError';
  }
}

/** Ends a switch over a union, so that the compiler reports a missing case. */
export function assertNever(value: never): never {
  throw new InvariantError(`unexpected ${JSON.stringify(value)}`);
}
