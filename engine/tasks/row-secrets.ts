/** Tells from the row of a task or a delivery what readers may not see of its request, and of all that comes back. */
import type { PackageModel } from '../../definitions/model/package-model.ts';
import type { RequestSecrets } from '../core/secrets/mark-types.ts';
import { WITHHELD_TEXT, withheldText, type TextKind } from '../core/secrets/masking.ts';
import { isNamedCode } from '../core/secrets/named-codes.ts';
import { hasSecrets } from '../deployments/version-summary.ts';
import { ALL_HIDDEN, FORMER_KEYS } from '../store/tasks/hidden-errors.ts';

/** A row's policy, or a row that a query has given its `secrets`. */
export interface WithSecrets {
  readonly secrets?: RequestSecrets | null | undefined;
  readonly contract?: { readonly isStep?: true };
}

/**
 * Returns null if the request has no marks. A row of a release before 0.9.0 has none stored, so all of it is hidden if it may hold a secret.
 * @param model is that of the row's deployment, and is absent if that cannot be read
 */
export function secretsOfRow(
  policy: WithSecrets,
  model: PackageModel | null | undefined,
): RequestSecrets | null {
  if (policy.secrets) return policy.secrets;
  // A job has no variables.
  if (policy.contract?.isStep === true) return null;
  const mayHoldSecret = FORMER_KEYS.some((key) => key in policy) || !model || hasSecrets({ model });
  return mayHoldSecret ? ALL_HIDDEN : null;
}

/** Says why a task's texts are hidden. Its model names the codes that are shown all the same. */
export interface Hiding {
  readonly cause: string;
  readonly model: PackageModel | null;
}

export function hidingOf(policy: WithSecrets, model: PackageModel | undefined): Hiding | undefined {
  const cause = secretsOfRow(policy, model)?.texts;
  return cause === undefined ? undefined : { cause, model: model ?? null };
}

export function shownText(text: string, hiding: Hiding | undefined, kind?: TextKind): string {
  return hiding === undefined ? text : withheldText(hiding.cause, kind);
}

export function shownCode(code: string, hiding: Hiding | undefined): string {
  return hiding === undefined || isNamedCode(code, [hiding.model]) ? code : WITHHELD_TEXT;
}
