import { EngineError } from '../../base/engine-error.ts';
import type { DeploymentRegistry } from '../deployments/registry.ts';
import type { ChannelRoute } from '../deployments/routing.ts';
import type { InboundDelivery } from '../ports/transport.ts';

/** @throws EngineError SUTRA.INBOUND.CHANNEL_UNKNOWN, or the refusal of a hold */
export function requireRoute(
  deployments: DeploymentRegistry,
  delivery: InboundDelivery,
  isAnswer: boolean,
): ChannelRoute {
  const { tenant, module, channel } = delivery;
  const route = deployments.route(tenant, module, channel, isAnswer);
  if (route !== undefined) return route;
  const message = `No live deployment of ${tenant}/${module} declares channel ${channel}.`;
  const attributes = { channel, retryable: false };
  throw deployments.holds.orHold(
    new EngineError('SUTRA.INBOUND.CHANNEL_UNKNOWN', message, { attributes }),
    delivery,
  );
}
