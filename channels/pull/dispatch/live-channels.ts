/** Which live deployments (active and draining) declare which channels: what a fetch may look at. One that computes job types counts for every name. */
import { ANY_JOB_TYPE } from '../../../definitions/model/vendor-model.ts';
import type { ChannelEndpoint } from '../../../engine/ports/transport.ts';
import type { LivePair } from '../../../engine/store/tasks/fetch.ts';

const none: readonly string[] = [];

export class LiveChannels {
  #deployments: ReadonlyMap<string, readonly string[]> = new Map();

  /** Replaces the whole set. Answers the channels that gained a deployment: they may have tasks to fetch. */
  bind(endpoints: readonly Pick<ChannelEndpoint, 'name' | 'deploymentId'>[]): ReadonlySet<string> {
    const next = new Map<string, string[]>();
    const gained = new Set<string>();
    for (const { name, deploymentId } of endpoints) {
      const ids = next.get(name) ?? [];
      if (ids.includes(deploymentId)) {
        continue;
      }
      next.set(name, [...ids, deploymentId]);
      if (!this.deploymentsOf(name).includes(deploymentId)) {
        gained.add(name);
      }
    }
    const ofAnyName = next.get(ANY_JOB_TYPE);
    if (ofAnyName !== undefined) {
      for (const [name, ids] of next) next.set(name, [...new Set([...ids, ...ofAnyName])]);
    }
    this.#deployments = next;
    return gained;
  }

  names(): Iterable<string> {
    return this.#deployments.keys();
  }

  deploymentsOf(channel: string): readonly string[] {
    return this.#deployments.get(channel) ?? this.#deployments.get(ANY_JOB_TYPE) ?? none;
  }

  pairsOf(channels: Iterable<string>): LivePair[] {
    const pairs: LivePair[] = [];
    for (const channel of channels) {
      for (const deploymentId of this.deploymentsOf(channel)) {
        pairs.push({ channel, deploymentId });
      }
    }
    return pairs;
  }
}
