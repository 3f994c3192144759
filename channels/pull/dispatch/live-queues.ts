/** The queues of the live deployments (active and draining). A deployment that computes job types has a queue for every name. */
import { ANY_JOB_TYPE } from '../../../definitions/model/vendor-model.ts';
import { isInScope, type Scope } from '../../../engine/ports/scope.ts';
import type { LivePair, QueuePair } from '../../../engine/store/tasks/fetch.ts';
import { partitionOf, queueKey, splitQueueKey, type Queue, type QueueEndpoint } from './queue.ts';

interface ChannelQueues {
  readonly queues: readonly Queue[];
  readonly byDeployment: ReadonlyMap<string, Queue>;
}

export class LiveQueues {
  #byChannel: ReadonlyMap<string, ChannelQueues> = new Map();
  #byKey: ReadonlyMap<string, Queue> = new Map();
  #ofAnyName: readonly QueueEndpoint[] = [];
  #isScoped = false;

  /**
   * Replaces all queues. Returns the keys of the queues that gained a deployment, and so may have tasks to fetch.
   * @param isScoped each module of each tenant gets queues of its own
   */
  bind(endpoints: readonly QueueEndpoint[], isScoped = false): ReadonlySet<string> {
    const byName = new Map<string, QueueEndpoint[]>();
    for (const endpoint of endpoints) {
      if (byName.get(endpoint.name)?.push(endpoint) === undefined) byName.set(endpoint.name, [endpoint]);
    }
    const before = this.#byChannel;
    this.#isScoped = isScoped;
    this.#ofAnyName = byName.get(ANY_JOB_TYPE) ?? [];
    this.#byChannel = new Map([...byName].map(([name, declared]) => [name, this.#group(name, declared)]));
    const queues = [...this.#byChannel.values()].flatMap((ofChannel) => ofChannel.queues);
    this.#byKey = new Map(queues.map((queue) => [queue.key, queue]));
    const hasGained = ({ key, channel, endpoints: members }: Queue): boolean =>
      members.some(({ deploymentId }) => before.get(channel)?.byDeployment.get(deploymentId)?.key !== key);
    return new Set(queues.filter(hasGained).map(({ key }) => key));
  }

  /** The queues of the channels that a deployment declares. */
  declared(): ReadonlyMap<string, Queue> {
    return this.#byKey;
  }

  ofChannel(channel: string): readonly Queue[] {
    return this.#of(channel).queues;
  }

  /** Returns undefined if no live deployment has the queue. */
  get(key: string): Queue | undefined {
    return this.#byKey.get(key) ?? this.ofChannel(splitQueueKey(key)[0]).find((queue) => queue.key === key);
  }

  /** The queue in which a deployment's tasks of a channel wait. */
  ofTask(channel: string, deploymentId: string): Queue | undefined {
    return this.#of(channel).byDeployment.get(deploymentId);
  }

  pairsOf(keys: Iterable<string>): QueuePair[] {
    const pairs: QueuePair[] = [];
    for (const key of keys) {
      const queue = this.get(key);
      if (queue === undefined) continue;
      for (const { deploymentId } of queue.endpoints) {
        pairs.push({ queue: key, channel: queue.channel, deploymentId });
      }
    }
    return pairs;
  }

  /** Works like `pairsOf`, but only for the deployments in `scope`. */
  pairsIn(keys: Iterable<string>, scope: Scope): LivePair[] {
    return [...keys]
      .flatMap((key) => this.get(key) ?? [])
      .flatMap(({ channel, endpoints }) =>
        endpoints
          .filter(({ tenant, module }) => isInScope(scope, { tenant, module, channel }))
          .map(({ deploymentId }) => ({ channel, deploymentId })),
      );
  }

  /** Undeclared names are not cached, because a client can send any name. */
  #of(channel: string): ChannelQueues {
    return this.#byChannel.get(channel) ?? this.#group(channel, []);
  }

  #group(channel: string, declared: readonly QueueEndpoint[]): ChannelQueues {
    const byKey = new Map<string, Queue & { readonly endpoints: QueueEndpoint[] }>();
    const byDeployment = new Map<string, Queue>();
    for (const endpoint of [...declared, ...this.#ofAnyName]) {
      if (byDeployment.has(endpoint.deploymentId)) continue;
      const key = queueKey(channel, partitionOf(endpoint, this.#isScoped));
      const queue = byKey.get(key) ?? { key, channel, endpoints: [] };
      queue.endpoints.push(endpoint);
      byKey.set(key, queue);
      byDeployment.set(endpoint.deploymentId, queue);
    }
    return { queues: [...byKey.values()], byDeployment };
  }
}
