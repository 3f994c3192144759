/** The cause of what a redactor hides. Readers get this text in its place. */
export const REDACTED = '[REDACTED]';

/** Each process of a package that declares a sensitive name or has a redactor has this. */
export interface PackageSecrets {
  /** The names that any process of the package declares sensitive. */
  readonly names: readonly string[];
  /** Maps each variable of this process that the model derives from a secret, and each store that may hold one as `store:<name>`, to that secret. */
  readonly derived: ReadonlyMap<string, string>;
}
