/** Says which variables of a scope are hidden, why, and how to see them. The command and the console share these words. */

/** The causes that are not declared names, as engine/core/secrets/mark.ts defines them. */
const REDACTED = '[REDACTED]';
const UNKNOWN = '*';

/** The fields of the instance view, or of one of its scopes, that concern hiding. */
export interface HidingScope {
  readonly variables: Readonly<Record<string, unknown>> | null;
  readonly hiddenBy?: Readonly<Record<string, string>> | undefined;
  readonly unlistedBy?: string | undefined;
}

export interface HiddenVariable {
  readonly name: string;
  /** The view has the variable, with a placeholder for each hidden part. */
  readonly isPartial: boolean;
  readonly reason: string;
}

export const HOW_TO_DECLARE =
  'To show a variable to all readers, declare it with `sensitive: false`, or list its harmless fields in `shows`.';

/** Returns a clause, such as "it comes from the sensitive card". */
export function hiddenReason(cause: string): string {
  if (cause === UNKNOWN)
    return 'the instance began under an earlier release, or has too many secrets to follow';
  return cause === REDACTED ? 'a redactor hides it or its source' : `it comes from the sensitive ${cause}`;
}

/** Returns the cause in the first placeholder that the engine has put into the value, or null. */
export function withheldCauseIn(value: unknown): string | null {
  if (value === REDACTED) return REDACTED;
  if (typeof value !== 'object' || value === null) return null;
  if ('withheld' in value && typeof value.withheld === 'string') return value.withheld;
  for (const inner of Object.values(value)) {
    const cause = withheldCauseIn(inner);
    if (cause !== null) return cause;
  }
  return null;
}

export function hiddenVariablesOf({ variables, hiddenBy }: HidingScope): readonly HiddenVariable[] {
  // An instance without secrets has no `hiddenBy`, and a field called `withheld` is then its own data.
  if (hiddenBy === undefined) return [];
  const whole = Object.entries(hiddenBy).map(([name, cause]) => ({
    name,
    isPartial: false,
    reason: name === cause ? 'it is declared sensitive' : hiddenReason(cause),
  }));
  const partial = Object.entries(variables ?? {}).flatMap(([name, value]) => {
    const cause = withheldCauseIn(value);
    return cause === null ? [] : [{ name, isPartial: true, reason: hiddenReason(cause) }];
  });
  return [...whole, ...partial];
}

/** Returns a sentence about the variables that the scope does not even name, or null if it names all. */
export function unlistedWords({ variables, unlistedBy }: HidingScope): string | null {
  if (unlistedBy === UNKNOWN) return `All variables are withheld, because ${hiddenReason(UNKNOWN)}.`;
  if (variables === null) return 'All variables are withheld, because the engine cannot read the deployment.';
  if (unlistedBy === undefined) return null;
  return `A hidden value was merged, and further variables may be unlisted, because ${hiddenReason(unlistedBy)}.`;
}

/** Returns `unlistedWords` for a scope of the instance, unless the instance's own words say the same. */
export function ownUnlistedWords(scope: HidingScope, instance: HidingScope): string | null {
  const words = unlistedWords(scope);
  return scope !== instance && words === unlistedWords(instance) ? null : words;
}

/** Whether a declaration could show something that the scope hides. */
export function canDeclarationShow(scope: HidingScope): boolean {
  return (scope.unlistedBy ?? UNKNOWN) !== UNKNOWN || hiddenVariablesOf(scope).length > 0;
}

export function hidesAnything(scope: HidingScope): boolean {
  return unlistedWords(scope) !== null || hiddenVariablesOf(scope).length > 0;
}
