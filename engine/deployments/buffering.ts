/** Finds the channels that can hold buffered messages. A commit schedules buffer checks only for these channels. */
import { getOrAdd } from '../../base/get-or-add.ts';
import { startPointsOf, type AliasDefinition } from '../../definitions/model/model.ts';
import type { ChannelDefinition } from '../../definitions/model/package-model.ts';
import { ANY_MESSAGE } from '../../definitions/model/vendor-model.ts';
import type { LiveDeployment } from './routing.ts';
import { summaryOf } from './version-summary.ts';

export interface BufferingChannel {
  /** The modules in which a live deployment declares a `buffer`, or the active one has a start that correlates. */
  readonly buffered: Set<string>;
  /** The modules in which a Camunda 8 model catches the message. */
  readonly published: Set<string>;
}

export interface TenantBuffering {
  readonly channels: Map<string, BufferingChannel>;
  /** This maps a process id to the buffering channels that start the process. */
  readonly starts: Map<string, Set<string>>;
}

/** The keys are tenants. The map is empty if no channel buffers. */
export type Buffering = ReadonlyMap<string, TenantBuffering>;

const known = new WeakMap<readonly LiveDeployment[], Buffering>();

/** The result is cached for each set of live deployments. */
export function bufferingOf(deployments: readonly LiveDeployment[]): Buffering {
  const found = known.get(deployments);
  if (found !== undefined) return found;
  const tenants = new Map<string, TenantBuffering>();
  for (const deployment of deployments) addDeployment(tenants, deployment);
  known.set(deployments, tenants);
  return tenants;
}

/** Looks up the channel of that name, together with the modules that compute the names of their messages. */
export function bufferingChannel(
  tenant: TenantBuffering | undefined,
  name: string,
): BufferingChannel | undefined {
  const named = tenant?.channels.get(name);
  const computed = tenant?.channels.get(ANY_MESSAGE);
  if (named === undefined || computed === undefined) return named ?? computed;
  return { buffered: named.buffered, published: new Set([...named.published, ...computed.published]) };
}

/** Whether a start gives its message to the instance that holds its unique key (`on-conflict: correlate`). */
export function correlates({ aliases }: { readonly aliases: readonly AliasDefinition[] }): boolean {
  return aliases.some(({ isUnique, onConflict }) => isUnique && onConflict === 'correlate');
}

/** Whether an instance of these deployments may have a mailbox. */
export function mayQueue(deployments: readonly LiveDeployment[]): boolean {
  return deployments.some(({ model }) => summaryOf(model).caughtChannels.length > 0);
}

function correlatingChannels({ model, state }: LiveDeployment): readonly string[] {
  if (state !== 'active') return [];
  return [...model.processes.values()]
    .flatMap(startPointsOf)
    .flatMap(({ event }) => (event.kind === 'message' && correlates(event) ? event.source.channel : []));
}

function addDeployment(tenants: Map<string, TenantBuffering>, deployment: LiveDeployment): void {
  const { model } = deployment;
  const correlating = correlatingChannels(deployment);
  const isBuffered = ({ name, bufferMs }: ChannelDefinition): boolean =>
    bufferMs !== undefined || correlating.includes(name);
  const buffering = [...model.channels.values()].filter(
    (channel) => isBuffered(channel) || channel.takesPublications === true,
  );
  if (buffering.length === 0) return;
  const { tenant, module } = model.identity;
  const { channels, starts } = getOrAdd(tenants, tenant, () => ({ channels: new Map(), starts: new Map() }));
  for (const channel of buffering) {
    const modules = getOrAdd(channels, channel.name, () => ({
      buffered: new Set<string>(),
      published: new Set<string>(),
    }));
    if (isBuffered(channel)) modules.buffered.add(module);
    if (channel.takesPublications === true) modules.published.add(module);
  }
  for (const { processId, channel } of summaryOf(model).messageStarts)
    if (buffering.some(({ name }) => name === channel))
      getOrAdd(starts, processId, () => new Set()).add(channel);
}
