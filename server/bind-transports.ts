/** Tells each transport which of its channels are live. */
import { EMPTY_SUCCESS, statusRuleOf } from '../definitions/model/connector.ts';
import type { ChannelDefinition, PackageModel, TaskPolicy } from '../definitions/model/package-model.ts';
import { isGated, MAX_HTTP_TIMEOUT_MS, withoutVersion } from '../definitions/model/service-policy.ts';
import { transportKindOf } from '../definitions/notations/channels/transports.ts';
import { buildRoutingTable, routeOf, type LiveDeployment } from '../engine/deployments/routing.ts';
import type { ServiceCatalog } from '../engine/deployments/service-catalog.ts';
import type { ChannelEndpoint, Transport } from '../engine/ports/transport.ts';

export function bindTransports(
  transports: readonly Transport[],
  deployments: readonly LiveDeployment[],
  registeredNames: readonly string[],
  services: ServiceCatalog,
): void {
  for (const transport of transports) {
    transport.bind(
      deployments.flatMap((deployment) =>
        endpointsOf(deployment, transport.name, registeredNames, services).map((endpoint) =>
          withoutIdleBinding(endpoint, deployment, deployments),
        ),
      ),
    );
  }
}

/** A replaced version needs no new messages from its exchange, unless its instances wait for them. Its queue is still emptied. */
function withoutIdleBinding(
  endpoint: ChannelEndpoint,
  own: LiveDeployment,
  deployments: readonly LiveDeployment[],
): ChannelEndpoint {
  const { tenant, module, name, broker } = endpoint;
  if (own.state === 'active' || broker?.target !== null || broker.exchange === null) return endpoint;
  const isReplaced = deployments.some(
    ({ state, model: { identity } }) =>
      state === 'active' && identity.tenant === tenant && identity.module === module,
  );
  return isReplaced && routeOf(buildRoutingTable([own]), tenant, module, name)?.hasWaits === false
    ? { ...endpoint, broker: { ...broker, exchange: null, routingKey: null } }
    : endpoint;
}

/** A transport with workers also gets the channels on which registered functions wait. */
function endpointsOf(
  deployment: LiveDeployment,
  transport: string,
  registeredNames: readonly string[],
  services: ServiceCatalog,
): ChannelEndpoint[] {
  const { tenant, module, version } = deployment.model.identity;
  const base = { deploymentId: deployment.id, tenant, module, version };
  const declared = [...deployment.model.channels.values()]
    .filter((channel) => channel.transport === transport)
    .map((channel) => {
      // A copy of the channel would read its schemas, and so compile a draining version.
      const { name, direction, bind, ackMode, payloadCapBytes, auth, task, connector, cloudEvent, broker } =
        channel;
      return {
        name,
        direction,
        bind,
        ackMode,
        payloadCapBytes,
        auth,
        handshake: channel.handshake,
        query: channel.query,
        answersAtWait: channel.answersAtWait,
        codec: channel.codec,
        keyHeader: channel.keyHeader,
        unresolved: channel.unresolved,
        ...(channel.variables && { variables: channel.variables }),
        timeoutMs: channel.timeoutMs ?? serviceTimeoutOf(deployment.model, channel, services),
        service: channel.service,
        maxConcurrentRequests: channel.maxConcurrentRequests,
        tls: channel.tls,
        ...(task === null ? {} : { task: workerRulesOf(task) }),
        ...sharingOf(deployment.model, channel, services),
        ...base,
        ...(channel.eventMode === 'none' && { ignoresEvents: true }),
        ...(cloudEvent && { cloudEvent }),
        ...(broker && { broker }),
        ...(connector && {
          connector: {
            isAnyHost: connector.isAnyHost,
            ruleOf: (status: number) => statusRuleOf(connector, status).kind,
            // A model's own connector hands every status to the model.
            namesStatus: (status: number) => connector.isOfModel ?? connector.statuses.has(String(status)),
            waitsIfEmpty: connector.statuses.has(EMPTY_SUCCESS),
          },
        }),
      };
    });
  if (transportKindOf({ transport })?.hasWorkers !== true) return declared;
  const fixed = { direction: 'both', ackMode: 'on-persist', payloadCapBytes: null, auth: null } as const;
  const registered = registeredNames.map((name) => `registered:${name}`);
  return [...declared, ...registered.map((name) => ({ name, bind: name, ...fixed, ...base }))];
}

/** A service's timeout may be meant for its workers too, and so be longer than a request can take. */
function serviceTimeoutOf(
  model: PackageModel,
  channel: ChannelDefinition,
  services: ServiceCatalog,
): number | undefined {
  if (channel.service === undefined) return undefined;
  const timeoutMs = services.ofChannel(model, channel)?.policy.timeoutMs ?? null;
  return timeoutMs === null ? undefined : Math.min(timeoutMs, MAX_HTTP_TIMEOUT_MS);
}

function sharingOf(
  model: PackageModel,
  channel: ChannelDefinition,
  services: ServiceCatalog,
): Pick<ChannelEndpoint, 'gate' | 'isFair' | 'keyLimit'> {
  const { fairnessKey, keyLimit } = channel.task ?? {};
  const fairness = fairnessKey === undefined ? {} : ({ isFair: true } as const);
  const service = services.ofChannel(model, channel);
  if (service === undefined || ((keyLimit ?? channel.service) === undefined && !isGated(service)))
    return fairness;
  const { id, tenant, module, name, policy } = service;
  const hasLimit = (policy.maxConcurrent ?? keyLimit?.maxConcurrent ?? null) !== null;
  const gate = { id, tenant, module, name, hasLimit, hasCircuit: policy.circuit !== null };
  const perKey = keyLimit && { keyLimit: { scope: `${id} ${withoutVersion(channel.name)}`, ...keyLimit } };
  return { gate, ...fairness, ...perKey };
}

function workerRulesOf({
  release,
  credentials,
  contract,
  stickyMs,
}: TaskPolicy): NonNullable<ChannelEndpoint['task']> {
  return {
    release: release ?? null,
    effect: contract?.terms.effect ?? null,
    credentials: credentials ?? new Map(),
    ...(stickyMs === undefined ? {} : { stickyMs }),
  };
}
