/** What a model declares about a name: how a variable behaves, and what readers see. */

export interface VariableDeclaration {
  readonly name: string;
  readonly type: string | null;
  readonly isTransient: boolean;
  /** The variable's value names a person, whose instances can be erased by it. */
  readonly isSubjectKey?: true;
  /** The declaration does not make the variable outer to loops whose runs have their own (run-scopes.ts). */
  readonly isPerRun?: true;
}

/** This is kept apart from the declarations of variables, so that it cannot change what a process does. */
export interface Visibility {
  /** If true, the name is a secret. If false, the variable is shown even if it came from one. */
  readonly isSensitive?: boolean;
  /** These fields are shown even if the variable came from a secret. */
  readonly shows?: readonly string[];
}
