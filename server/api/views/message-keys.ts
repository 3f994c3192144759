/** Hides the secrets of a message that no instance has taken. Only its module's models and its sender's marks can tell them. */
import { secretHeldBy, sentMarksOf } from '../../../engine/codec/sender-marks.ts';
import { WITHHELD_TEXT } from '../../../engine/core/secrets/masking.ts';
import { hasSecrets, summaryOf } from '../../../engine/deployments/version-summary.ts';
import type { SensitiveDeps } from '../../../engine/intake/instance-secrets.ts';
import { covers, type Scope } from '../../../engine/ports/scope.ts';
import { modelsHiddenFrom } from './sensitive-data.ts';

interface Message {
  readonly tenant: string;
  readonly module: string | null;
  readonly headers: Readonly<Record<string, string>>;
}

export interface MessageSight {
  /** A message may have any shape, so its secrets cannot be found by name. */
  readonly isContentHidden: boolean;
  readonly areKeysHidden: boolean;
  readonly shownKey: (key: string | null) => string | null;
}

/** @param administered the caller sees everything in this scope */
export function sightOf(
  deps: SensitiveDeps,
  administered: Scope,
  { tenant, module, headers }: Message,
): MessageSight {
  const models = modelsHiddenFrom(deps, administered, tenant, module);
  // The sender of a signal or a local message may have had a secret that the message's module does not declare.
  const isMarked =
    !covers(administered, { tenant, module, channels: null }) && secretHeldBy(sentMarksOf(headers)) !== null;
  const areKeysHidden =
    isMarked || models.some((model) => model === null || summaryOf(model).hasSensitiveKey);
  return {
    isContentHidden: isMarked || models.some((model) => model === null || hasSecrets({ model })),
    areKeysHidden,
    shownKey: (key) => (key !== null && areKeysHidden ? WITHHELD_TEXT : key),
  };
}
