/**
 * Channels that models use by the names of messages, topics and job types, and that `channels.yaml` does not declare.
 *
 * | used by                      | becomes                                                          |
 * |------------------------------|------------------------------------------------------------------|
 * | a task that workers do       | `pull`                                                           |
 * | an HTTP connector            | `http`, outbound, to the origin of its URL                       |
 * | messages that come in        | `http`, at `POST /channels/<tenant>/<module>/<name>`, `on-persist` |
 * | messages that go out         | `pull`: a worker takes them to whom they are for                 |
 * | messages that do both        | `local`: from process to process of the module                   |
 * | messages with computed names | `local`: only the Camunda APIs can say a message's name          |
 */
import type { Finding } from '../../../base/engine-error.ts';
import { getOrAdd } from '../../../base/get-or-add.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { compileExpression } from '../../feel.ts';
import type { Connector } from '../../model/connector.ts';
import type {
  ChannelDefinition,
  PackageIdentity,
  PackageModel,
  TaskPolicy,
} from '../../model/package-model.ts';
import { PRIORITY_OF_HEADER } from '../../model/task-priority.ts';
import { ANY_JOB_TYPE, ANY_MESSAGE, type ChannelRequest } from '../../model/vendor-model.ts';
import { resolveBind } from './bind.ts';
import type { TaskDefaults } from './task-defaults.ts';
import { http, local, pull, transportKindOf, type TransportKind } from './transports.ts';

/** This policy gives a task the priority that its element has in a file of another engine, if it has one. */
const priorityOfHeader: TaskPolicy = {
  lockDurationMs: null,
  retries: null,
  retryTimeoutMs: null,
  priority: compileExpression(PRIORITY_OF_HEADER),
};

const COMPUTED: ReadonlyMap<string, string> = new Map([
  [
    ANY_JOB_TYPE,
    `A job type is computed, so workers can fetch tasks of this package under any name; the channel "${ANY_JOB_TYPE}" is added for them.`,
  ],
  [
    ANY_MESSAGE,
    `A message name is computed, so this package takes messages of any name from the Camunda APIs; the channel "${ANY_MESSAGE}" is added for them.`,
  ],
]);

type Channels = PackageModel['channels'];

/** The declared channels and the implicit ones, each of these with a finding that says what it is. */
export function addImplicitChannels(
  declared: Channels,
  channelRequests: readonly ChannelRequest[],
  identity: PackageIdentity,
  defaults?: TaskDefaults,
): { readonly channels: Channels; readonly findings: readonly Finding[] } {
  const channels = new Map(declared);
  const findings: Finding[] = [];
  for (const [name, uses] of usesByName(channelRequests)) {
    const [first] = uses;
    findings.push(...mergedNames(name, uses));
    const own = declared.get(name);
    if (own !== undefined && first?.http !== undefined) {
      const message = `The channel ${quoteText(name)} is that of a connector in a model; remove it from channels.yaml, or say connectors: worker.`;
      findings.push({ code: 'SUTRA.DIALECT.VALUE_INVALID', severity: 'error', message, place: first.place });
    }
    if (own !== undefined) channels.set(name, withPublications(withPriority(own, uses), uses));
    if (own !== undefined || first === undefined) continue;
    const plain = implicitChannel(name, uses, first, identity);
    if (first.url !== undefined) {
      channels.set(name, { ...plain, transport: http.name, bind: first.url, direction: 'outbound' });
      continue;
    }
    const channel = first.http === undefined ? plain : { ...plain, ...outboundOf(first.http) };
    channels.set(name, withPublications(withDefaults(channel, uses, defaults), uses));
    if (first.isFunction === true) continue;
    const what =
      channel.transport +
      (channel.connector?.isAnyHost
        ? ' to a computed host, which sutra.outbound.allow must list'
        : transportKindOf(channel)?.isRemote
          ? ` at ${channel.bind}`
          : '');
    findings.push({
      code: 'SUTRA.PACKAGE.CHANNEL_ADDED',
      severity: 'warning',
      message:
        COMPUTED.get(name) ??
        `The channel ${quoteText(name)} is not in channels.yaml and is added as ${what}.`,
      place: first.place,
    });
  }
  return { channels, findings };
}

/** A registered function needs no channel, unless that is to hold the default task options. */
export function functionRequestsOf(processes: PackageModel['processes']): readonly ChannelRequest[] {
  return [...processes.values()]
    .flatMap(({ nodes }) => [...nodes.values()])
    .flatMap((node): ChannelRequest[] => {
      if (!('implementation' in node) || node.implementation.kind !== 'registered') return [];
      return [
        { name: `registered:${node.implementation.name}`, use: 'work', place: node.place, isFunction: true },
      ];
    });
}

function withDefaults(
  channel: ChannelDefinition,
  uses: readonly ChannelRequest[],
  defaults: TaskDefaults | undefined,
): ChannelDefinition {
  if (defaults === undefined || transportKindOf(channel)?.hasWorkers !== true) return channel;
  return withPriority({ ...channel, task: defaults.policyOf(channel.name) }, uses);
}

const ANSWERS = new Map(
  ['3xx', '4xx', '5xx', '408', '425', '429'].map((status) => [status, { kind: 'accept' } as const]),
);

/** The task's input is `url`, `method` and `body` (vendors/camunda7/connector.ts). */
function outboundOf({
  origin,
  contentType,
}: NonNullable<ChannelRequest['http']>): Partial<ChannelDefinition> {
  const base = origin ?? 'http://computed.invalid';
  const connector: Connector = {
    base,
    method: compileExpression('method'),
    path: [],
    url: compileExpression('url'),
    isAnyHost: origin === null,
    query: new Map(),
    headers: new Map(),
    body: compileExpression('body'),
    contentType,
    result: compileExpression(
      '{statusCode: status, headers: header, response: if body = null then "" else body}',
    ),
    statuses: ANSWERS,
    isOfModel: true,
  };
  return { transport: http.name, bind: base, direction: 'outbound', codec: 'text', connector };
}

/** Messages whose names differ only by a space or `-` share a channel. */
function mergedNames(channel: string, uses: readonly ChannelRequest[]): readonly Finding[] {
  const [first, ...others] = uses.filter(({ use }) => use !== 'work');
  const other = others.find(({ messageName }) => messageName !== first?.messageName);
  if (first === undefined || other === undefined) return [];
  const names = [first, other].map(({ messageName = channel }) => quoteText(messageName)).join(' and ');
  const message = `The messages ${names} share the channel ${quoteText(channel)}, so each is taken for the other; rename one.`;
  return [{ code: 'SUTRA.DIALECT.BEHAVIOUR_DIFFERS', severity: 'warning', message, place: other.place }];
}

/** A priority that the channel declares wins over one in the file of a model. */
function withPriority(channel: ChannelDefinition, uses: readonly ChannelRequest[]): ChannelDefinition {
  const { task } = channel;
  if (!saysPriority(uses) || !transportKindOf(channel)?.hasWorkers || task?.priority) return channel;
  return { ...channel, task: { ...(task ?? priorityOfHeader), priority: priorityOfHeader.priority } };
}

function withPublications(channel: ChannelDefinition, uses: readonly ChannelRequest[]): ChannelDefinition {
  const publishedNames = uses.flatMap(({ isPublished, name, messageName = name }) =>
    isPublished === true ? [messageName] : [],
  );
  return publishedNames.length === 0 ? channel : { takesPublications: true, publishedNames, ...channel };
}

function saysPriority(uses: readonly ChannelRequest[]): boolean {
  return uses.some(({ hasPriority }) => hasPriority === true);
}

function usesByName(
  channelRequests: readonly ChannelRequest[],
): ReadonlyMap<string, readonly ChannelRequest[]> {
  const byName = new Map<string, ChannelRequest[]>();
  for (const request of channelRequests) {
    getOrAdd(byName, request.name, () => []).push(request);
  }
  return byName;
}

function transportOf(uses: readonly ChannelRequest[]): TransportKind {
  const isUsed = (use: ChannelRequest['use']): boolean => uses.some((request) => request.use === use);
  if (isUsed('work') || !isUsed('catch')) return pull;
  return isUsed('throw') ? local : http;
}

function implicitChannel(
  name: string,
  uses: readonly ChannelRequest[],
  { place }: ChannelRequest,
  identity: PackageIdentity,
): ChannelDefinition {
  const transport = name === ANY_MESSAGE ? local : transportOf(uses);
  const bound = resolveBind({ transport, name, bind: undefined, direction: undefined }, identity);
  return {
    name,
    transport: transport.name,
    ...(bound.ok ? { bind: bound.bind, direction: bound.direction } : { bind: '', direction: 'both' }),
    codec: null,
    schemaName: null,
    ackMode: 'on-persist',
    dedupKey: null,
    isBroadcast: false,
    maxConcurrentInstances: null,
    payloadCapBytes: null,
    auth: null,
    keepsDeadLetters: false,
    task: saysPriority(uses) ? priorityOfHeader : null,
    place,
  };
}
