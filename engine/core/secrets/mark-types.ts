/** The forms in which marks are stored and passed on. The ports name them, so this file imports nothing. */

export interface Mark {
  /** The declared name from which the value came, `REDACTED` or `UNKNOWN`. It is null if only some fields are marked. */
  readonly cause: string | null;
  /** The author shows the value. A request that holds it still counts as holding a secret. */
  readonly isShown?: true;
  /** These fields have marks of their own. Any other has the mark of the whole. */
  readonly fields?: readonly (readonly [key: string, mark: Mark])[];
}

/** The marks of a message or request. They travel with it, because it may outlive its instance. */
export interface Secrets {
  /** These declared names are keys in the body. */
  readonly names: readonly string[];
  readonly body?: Mark;
  /** The cause for which the headers and the attributes of a CloudEvent are hidden. */
  readonly headers?: string;
}

export interface RequestSecrets extends Secrets {
  /** The request holds this secret, so its errors, progress notes and published values are hidden. */
  readonly texts?: string;
}
