/** Finds the places at which two observations differ. */

export interface Change {
  /** The path begins with the aspect, as in `calls.handedOut.0.idempotencyKey`. */
  readonly path: string;
  readonly older: unknown;
  readonly newer: unknown;
}

/** A later release may add fields to its answers, but not to a worker's task or to the users' own data. */
const CLOSED_PATH = /^(?:calls|replies|ends)\b|\.(?:\w*[vV]ariables|body|headers|payload|result|value)\b/;

export function changesBetween(older, newer, path: string): Change[] {
  if (!(older instanceof Object && newer instanceof Object) || Array.isArray(older) !== Array.isArray(newer))
    return older === newer ? [] : [{ path, older, newer }];
  return Object.keys({ ...older, ...newer })
    .filter((key) => key in older || Array.isArray(older) || CLOSED_PATH.test(`${path}.${key}`))
    .flatMap((key) => changesBetween(older[key], newer[key], `${path}.${key}`));
}
