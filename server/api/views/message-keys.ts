/** The keys of a message that no instance has taken. No variable holds its values yet, so only the model can tell what is sensitive. */
import { summaryOf } from '../../../engine/deployments/version-summary.ts';
import { type SensitiveDeps } from '../../../engine/intake/instance-secrets.ts';
import type { Scope } from '../../../engine/ports/scope.ts';
import { modelsHiddenFrom } from './sensitive-data.ts';

interface Place {
  readonly tenant: string;
  readonly module: string | null;
}

/** Returns a function that shows a message's key as the caller may see it. */
export function messageKeyView(
  deps: SensitiveDeps,
  administered: Scope,
): (place: Place, key: string | null) => string | null {
  return ({ tenant, module }, key) =>
    key !== null &&
    modelsHiddenFrom(deps, administered, tenant, module).some(
      (model) => model === null || summaryOf(model).hasSensitiveKey,
    )
      ? '[withheld]'
      : key;
}
