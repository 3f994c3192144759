/** Refuses a package that names a secret or a destination which the operator has not allowed, and reports the secrets that are missing. */
import { EngineError, type Finding } from '../../base/engine-error.ts';
import { referencesOf } from '../../base/http/channel-auth.ts';
import { quoteText } from '../../base/quote-text.ts';
import { authSecret, type PackageAccess } from '../../config/package-access.ts';
import type { ChannelDefinition, PackageModel } from '../../definitions/model/package-model.ts';
import { transportKindOf } from '../../definitions/notations/channels/transports.ts';
import type { DeploymentCode } from './codes.ts';

/** @throws EngineError SUTRA.DEPLOYMENT.SECRET_FORBIDDEN or DESTINATION_FORBIDDEN, with all refusals as findings */
export function checkAccess({ identity, channels }: PackageModel, access: PackageAccess): void {
  const findings: Finding[] = [];
  for (const channel of channels.values()) {
    const refuse = (code: DeploymentCode, reason: string): void => {
      findings.push({
        code,
        severity: 'error',
        message: `Channel ${channel.name}: ${reason}.`,
        place: channel.place,
      });
    };
    for (const reference of referencesIn(channel)) {
      const found = access.secret(identity, reference);
      if (!found.ok && found.isForbidden) refuse('SUTRA.DEPLOYMENT.SECRET_FORBIDDEN', found.message);
    }
    // A computed host is checked at run time, when its value is known.
    if (channel.connector?.isOfModel === true && channel.connector.isAnyHost) continue;
    const isElsewhere = transportKindOf(channel)?.isRemote === true && channel.unresolved === undefined;
    for (const url of isElsewhere ? [channel.bind, channel.auth?.client?.tokenUrl ?? ''] : []) {
      const reason = URL.canParse(url) ? access.destinationRefusal(identity, new URL(url)) : null;
      if (reason !== null) refuse('SUTRA.DEPLOYMENT.DESTINATION_FORBIDDEN', reason);
    }
  }
  const [first] = findings;
  if (first === undefined) return;
  throw new EngineError(first.code, first.message, { attributes: { findings }, place: first.place });
}

/** Warns of the secrets that this replica lacks. It says nothing of one that the package may not use. */
export function missingSecrets(
  { identity, channels }: PackageModel,
  access: PackageAccess,
): readonly Finding[] {
  const code: DeploymentCode = 'SUTRA.DEPLOYMENT.SECRET_MISSING';
  return [...channels.values()].flatMap(({ name, auth, handshake, broker, tls, task, place }) => {
    const secrets = [
      ...(auth === null || auth.reference === '' ? [] : [authSecret(access, identity, auth)]),
      ...(handshake?.token === undefined ? [] : [access.secret(identity, handshake.token.reference)]),
      ...Object.values(broker?.tls ?? tls ?? {}).map((reference) => access.secret(identity, reference)),
    ];
    const reasons = [
      ...secrets.flatMap((found) => (found.ok || found.isForbidden ? [] : found.message)),
      ...[...(task?.credentials?.values() ?? [])].flatMap(
        (handle) => access.handleProblem(identity, handle) ?? [],
      ),
    ];
    return reasons.map((reason): Finding => {
      const message = `Channel ${quoteText(name)} lacks a secret on this replica: ${reason}. Set it on every replica.`;
      return { code, severity: 'warning', message, place };
    });
  });
}

function referencesIn({
  auth,
  handshake,
  broker,
  tls,
  variables = [],
}: ChannelDefinition): readonly string[] {
  return [
    ...(auth === null ? [] : referencesOf(auth)),
    ...(handshake?.token === undefined ? [] : [handshake.token.reference]),
    ...Object.values(broker?.tls ?? tls ?? {}),
    ...variables.map((name) => `env:${name}`),
  ];
}
