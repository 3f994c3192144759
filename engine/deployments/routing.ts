/**
 * Computes where the messages of each channel go, once for each set of live deployments.
 *
 * R1 Only active deployments start instances. Active and draining deployments both resume theirs.
 * R2 Routes are immutable, so a change of deployments publishes a new table.
 */
import { getOrAdd } from '../../base/get-or-add.ts';
import { takesMessageType } from '../../definitions/model/message-types.ts';
import {
  startPointsOf,
  type AliasDefinition,
  type ProcessDefinition,
  type SourceDefinition,
} from '../../definitions/model/model.ts';
import type { ChannelDefinition, PackageModel } from '../../definitions/model/package-model.ts';
import { ANY_MESSAGE } from '../../definitions/model/vendor-model.ts';
import { takesQualifiedType } from '../core/data/correlation.ts';
import type { InboundMessage } from '../core/state/inbound-message.ts';
import { eventsAfterParallelGateways, type ChannelWait } from './channel-waits.ts';
import { summaryOf } from './version-summary.ts';

export interface LiveDeployment {
  readonly id: string;
  readonly state: 'active' | 'draining';
  /** The model of a draining deployment may be lazy (`lazy-model.ts`). */
  readonly model: PackageModel;
  readonly deployedAt: Date;
  /** This counts the deployments of the module from 1. It is known only while some call is bound to a version or tag. */
  readonly versionNumber?: number | undefined;
  /** The engine made this package for a published contract, or for the channel of a step. It never retires. */
  readonly generatedFor?: 'contract' | 'step' | null;
}

/** A place at which a message starts an instance. */
export interface StartRoute {
  readonly deploymentId: string;
  readonly processId: string;
  /** The id of a start event, an instantiating receive task, or an event after an instantiating gateway. */
  readonly startEventId: string;
  readonly trigger: number;
  readonly source: SourceDefinition;
  readonly aliases: readonly AliasDefinition[];
  /**
   * The message first looks for a waiting instance. After a parallel event-based gateway, another of the gateway's messages may
   * have started one. Source: BPMN 2.0.2 §10.6.6.
   */
  readonly resumesFirst: boolean;
}

/** An alias by which a message on the channel finds a waiting instance. Waits with equal aliases share one entry. */
export interface AliasRoute {
  readonly alias: AliasDefinition;
  /** The alias expression can read the message under this name, the wait's own variable, as well as under `payload`. */
  readonly variable: string;
}

export interface ChannelRoute {
  readonly tenant: string;
  readonly module: string;
  /** The channel as its active deployment declares it, or else the newest draining one. */
  readonly channel: ChannelDefinition;
  /** The deployment that declares `channel`. */
  readonly deploymentId: string;
  /** A message needs the compiled models of these draining deployments, because `channel` or an alias is theirs. */
  readonly drainingIds: readonly string[];
  readonly starts: readonly StartRoute[];
  readonly aliases: readonly AliasRoute[];
  /** Does any live deployment have a wait (a catch, a receive, a call's answer) on this channel? */
  readonly hasWaits: boolean;
  /** Some wait on the channel accepts messages other than the answer to its own call. */
  readonly hasMessageWaits: boolean;
  /** Some call waits for its answer on the channel. */
  readonly hasCallWaits: boolean;
  /** The element ids of the calls whose answer can find them on this channel by an alias. */
  readonly aliasCallIds: ReadonlySet<string>;
}

/** The maps nest by tenant, module and channel, because a key made of all three would be hashed anew for each message. */
export type RoutingTable = ReadonlyMap<string, ReadonlyMap<string, ReadonlyMap<string, ChannelRoute>>>;

function routeKey(tenant: string, module: string, channel: string): string {
  // NUL is a safe separator, because no tenant, module or channel contains it.
  return `${tenant}\0${module}\0${channel}`;
}

interface RouteDraft {
  readonly deployment: LiveDeployment;
  readonly channel: ChannelDefinition;
  readonly starts: StartRoute[];
  readonly aliases: Map<string, { readonly route: AliasRoute; readonly owner: LiveDeployment }>;
  readonly aliasCallIds: Set<string>;
  hasWaits: boolean;
  hasMessageWaits: boolean;
  hasCallWaits: boolean;
}

/** `deployments` must be in order of preference: active before draining, and newer before older. */
export function buildRoutingTable(deployments: readonly LiveDeployment[]): RoutingTable {
  const drafts = new Map<string, RouteDraft>();
  for (const deployment of deployments) {
    const { tenant, module } = deployment.model.identity;
    for (const channel of deployment.model.channels.values()) {
      const key = routeKey(tenant, module, channel.name);
      if (!drafts.has(key)) {
        const isWaitedFor = { hasWaits: false, hasMessageWaits: false, hasCallWaits: false };
        drafts.set(key, {
          deployment,
          channel,
          starts: [],
          aliases: new Map(),
          aliasCallIds: new Set(),
          ...isWaitedFor,
        });
      }
    }
    const draftOf: DraftOf = (channel) => drafts.get(routeKey(tenant, module, channel));
    if (deployment.state === 'active')
      for (const process of deployment.model.processes.values()) addStarts(draftOf, deployment, process);
    for (const wait of summaryOf(deployment.model).waits) addWait(draftOf, deployment, wait);
  }
  const table = new Map<string, Map<string, Map<string, ChannelRoute>>>();
  for (const draft of drafts.values()) {
    const { tenant, module } = draft.deployment.model.identity;
    addComputedWaits(draft, drafts.get(routeKey(tenant, module, ANY_MESSAGE)));
    const aliases = [...draft.aliases.values()];
    const owners = new Set([draft.deployment, ...aliases.map(({ owner }) => owner)]);
    const modules = getOrAdd(table, tenant, () => new Map());
    getOrAdd(modules, module, () => new Map()).set(draft.channel.name, {
      tenant,
      module,
      channel: draft.channel,
      deploymentId: draft.deployment.id,
      drainingIds: [...owners].flatMap(({ id, state }) => (state === 'draining' ? id : [])),
      starts: draft.starts,
      aliases: aliases.map(({ route }) => route),
      hasWaits: draft.hasWaits,
      hasMessageWaits: draft.hasMessageWaits,
      hasCallWaits: draft.hasCallWaits,
      aliasCallIds: draft.aliasCallIds,
    });
  }
  return table;
}

/** Adds the waits with computed message names to a channel's route, because such a name may turn out to be the channel's. */
function addComputedWaits(draft: RouteDraft, computed: RouteDraft | undefined): void {
  if (computed === undefined) return;
  draft.hasWaits = true;
  for (const [key, alias] of computed.aliases) draft.aliases.set(key, alias);
}

/** Returns a channel's route. An undeclared name can only reach the waits whose message names are computed. */
export function routeOf(
  table: RoutingTable,
  tenant: string,
  module: string,
  name: string,
): ChannelRoute | undefined {
  const routes = table.get(tenant)?.get(module);
  const route = routes?.get(name);
  const computed = route === undefined ? routes?.get(ANY_MESSAGE) : undefined;
  return computed === undefined ? route : { ...computed, channel: { ...computed.channel, name } };
}

type DraftOf = (channel: string) => RouteDraft | undefined;

function addStarts(draftOf: DraftOf, deployment: LiveDeployment, process: ProcessDefinition): void {
  const resumable = eventsAfterParallelGateways(process);
  for (const { nodeId, trigger, event } of startPointsOf(process)) {
    if (event.kind !== 'message') continue;
    draftOf(event.source.channel)?.starts.push({
      deploymentId: deployment.id,
      processId: process.id,
      startEventId: nodeId,
      trigger,
      source: event.source,
      aliases: event.aliases,
      resumesFirst: resumable.has(nodeId),
    });
  }
}

function addWait(draftOf: DraftOf, owner: LiveDeployment, wait: ChannelWait): void {
  const draft = draftOf(wait.channel);
  if (draft === undefined) return;
  draft.hasWaits = true;
  if (wait.isCall) draft.hasCallWaits = true;
  if (wait.aliasCallId !== null) draft.aliasCallIds.add(wait.aliasCallId);
  if (!wait.isCall || wait.aliases.length > 0) draft.hasMessageWaits = true;
  for (const route of wait.aliases) getOrAdd(draft.aliases, route.key, () => ({ route, owner }));
}

/**
 * Lists the starts that a message reaches: by its namespace, else by exact type, else by pattern, else the catch-alls.
 */
export function matchStarts(
  route: ChannelRoute,
  { messageType, qualifiedTypes }: InboundMessage,
): readonly StartRoute[] {
  for (const kind of ['exact', 'pattern'] as const) {
    for (const name of qualifiedTypes ?? []) {
      const matching = route.starts.filter(
        ({ source }) => source.messageType.kind === kind && takesQualifiedType(source, name),
      );
      if (matching.length > 0) return matching;
    }
  }
  for (const kind of ['exact', 'pattern', 'any'] as const) {
    const matching = route.starts.filter(
      ({ source }) => source.messageType.kind === kind && takesMessageType(source, messageType),
    );
    if (matching.length > 0) return matching;
  }
  return [];
}

export type LiveModels = readonly Pick<LiveDeployment, 'model'>[];
