/** The refusal of a body names the place of a wrong value, and the keys inside a secret are part of that secret. */
import type { EngineError } from '../../base/engine-error.ts';
import { messageTriggersOf, type ProcessDefinition } from '../../definitions/model/model.ts';
import { REDACTED } from '../../definitions/model/package-secrets.ts';
import type { LiveDeployment } from '../deployments/routing.ts';

export interface LetterAddress {
  readonly tenant: string;
  readonly module: string;
  readonly channel: string | null;
}

const ABOUT_BODY = /^SUTRA\.(?:CODEC\.|INBOUND\.VALIDATION_)/;

/** Returns the secret inside which the refused place may be. */
export function secretOfRefusal(
  { code, message }: EngineError,
  { tenant, module, channel }: LetterAddress,
  live: readonly LiveDeployment[],
): string | undefined {
  if (!ABOUT_BODY.test(code)) return undefined;
  const words = new Set(wordsOf(message));
  const isNamed = (name: string): boolean => wordsOf(name).every((word) => words.has(word));
  return live
    .filter(({ model: { identity } }) => identity.tenant === tenant && identity.module === module)
    .flatMap(({ model }) => [...model.processes.values()])
    .flatMap((process) => [
      ...(process.secrets?.names.filter(isNamed) ?? []),
      ...unnamedSecrets(process, channel),
    ])
    .at(0);
}

function wordsOf(text: string): readonly string[] {
  return text.match(/[\p{L}\p{N}_]+/gu) ?? [];
}

/** Lists the secrets that a refusal would not name: a body that goes whole into a sensitive variable, and what a redactor finds. */
function unnamedSecrets({ secrets, nodes }: ProcessDefinition, channel: string | null): readonly string[] {
  if (secrets === undefined) return [];
  return [...nodes.values()].flatMap(messageTriggersOf).flatMap(({ source }) => {
    if (source.channel !== channel) return [];
    if (!source.mergesPayload && secrets.names.includes(source.variable)) return source.variable;
    return (source.rules?.redactors.length ?? 0) > 0 ? REDACTED : [];
  });
}
