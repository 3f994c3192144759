/** Takes in what the relay brings: a message on a `local` channel, or a remote service's response. */
import { withKey } from '../codec/dedup.ts';
import { marksHeader } from '../codec/sender-marks.ts';
import type { MessageReader } from '../codec/thread/message-reader.ts';
import { withPublicKey } from '../core/keys/public-key.ts';
import type { InboundMessage } from '../core/state/stimulus.ts';
import type { DeploymentRegistry } from '../deployments/registry.ts';
import type { ChannelRoute } from '../deployments/routing.ts';
import type { Delivery, InboundDelivery, RemoteResponse } from '../ports/transport.ts';
import { secretsOfRow } from '../tasks/row-secrets.ts';
import { instanceTarget, keptIfFailed } from '../turns/turn-answers.ts';
import { turnFor, type InstanceTarget, type TurnRequest } from '../turns/turn.ts';
import { connectorStimulus, plainAnswerOf } from './connector-answer.ts';
import type { PublicationDeps } from './publications.ts';

interface ResponseDeps extends Pick<PublicationDeps, 'decode' | 'budget'> {
  readonly deployments: DeploymentRegistry;
  readonly reader: MessageReader;
}

/** Without a response, the request itself arrives, with the marks of its sender. */
export async function relayedDelivery(
  deployments: DeploymentRegistry,
  delivery: Delivery,
  response: RemoteResponse | null,
): Promise<InboundDelivery> {
  const { tenant, module, channel, idempotencyKey, deploymentId } = withPublicKey(delivery);
  const { headers, contentType, body } = response ?? delivery;
  const marks = response === null ? secretsOfRow(delivery, await deployments.lazyModel(deploymentId)) : null;
  const all = { ...headers, ...marksHeader(marks), 'idempotency-key': idempotencyKey };
  return { tenant, module, channel, headers: all, contentType, body };
}

/** A response may reach only the call that sent the request. */
export async function responseTurn(
  deps: ResponseDeps,
  route: ChannelRoute,
  inbound: InboundDelivery,
  delivery: Delivery,
  answer: RemoteResponse,
): Promise<TurnRequest> {
  const { tenant, module, channel, idempotencyKey, instanceId } = withPublicKey(delivery);
  // The response is read by the deployment that made the connector's request.
  const { deploymentId } = delivery;
  const own = deps.deployments.loadedModel(deploymentId)?.channels.get(channel);
  const decode = (): Promise<InboundMessage> => deps.decode(route, inbound);
  const stimulus: InstanceTarget['stimulus'] =
    own?.connector === undefined
      ? {
          kind: 'message',
          channel,
          key: delivery.idempotencyKey,
          aliases: [],
          message: withKey(await plainAnswerOf(route.channel, answer, decode), idempotencyKey),
        }
      : await connectorStimulus(
          own.connector,
          delivery,
          answer,
          (settings) =>
            settings === undefined
              ? deps.decode({ ...route, channel: own, deploymentId }, inbound)
              : deps.reader.read(undefined, settings, inbound),
          deps.budget(),
        );
  const dedup = { tenant, module, channel, dedupKey: idempotencyKey };
  return { ...turnFor(keptIfFailed(instanceTarget(instanceId, stimulus))), dedup };
}
