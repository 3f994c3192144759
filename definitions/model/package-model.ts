/**
 * A checked package: everything that one deployment brings, compiled and immutable.
 */
import type { BrokerAddress } from '../../base/broker-address.ts';
import type { Place } from '../../base/engine-error.ts';
import type { ChannelAuth } from '../../base/http/channel-auth.ts';
import type { Handshake } from '../../base/http/channel-query.ts';
import type { CsvOptions } from '../data/formats/read-csv.ts';
import type { PackageFile } from '../data/package-file.ts';
import type { XsdCodec } from '../data/xsd/xsd-codec.ts';
import type { DecisionDirectory } from '../dmn/decision-directory.ts';
import type { CompiledExpression } from '../feel.ts';
import type { Computed, Connector } from './connector.ts';
import type { DeclaredStore } from './data-store.ts';
import type { ProcessDefinition } from './model.ts';
import type { RetrySettings } from './retry.ts';
import type { KeyLimit, ServicePolicy } from './service-policy.ts';
import type { TaskContract } from './task-contract.ts';
import type { Forms } from './user-task.ts';
import { ANY_JOB_TYPE, ANY_MESSAGE, type ChannelRequest } from './vendor-model.ts';

export type { ChannelAuth } from '../../base/http/channel-auth.ts';
export type { PackageFile } from '../data/package-file.ts';

export interface PackageIdentity {
  readonly tenant: string;
  readonly module: string;
  readonly version: string;
}

export type ChannelDirection = 'inbound' | 'outbound' | 'both';
export type Codec = 'json' | 'xml' | 'yaml' | 'csv' | 'form' | 'text' | 'bytes';

/** This is `task:` of a pull channel. A null field takes the operator's default when a task is parked. */
export interface TaskPolicy {
  readonly lockDurationMs: number | null;
  readonly retries: number | null;
  readonly retryTimeoutMs: number | null;
  /** This has only the written values, so that the service can give the rest. Its attempts are in `retries` too. */
  readonly retry?: RetrySettings;
  readonly priority: CompiledExpression | null;
  /** If this is absent, the service follows from the channel's name. */
  readonly service?: string;
  /** This is the `fairness-key`, or the `concurrency-key` if there is a `keyLimit`. */
  readonly fairnessKey?: CompiledExpression;
  readonly keyLimit?: KeyLimit;
  /** A task waits this long for the worker that had its instance's previous task. Without this, it prefers no worker. */
  readonly stickyMs?: number;
  /** Only workers of the release with this digest get the tasks. Without it, any worker does. */
  readonly release?: string;
  /** The operator's handle for each slot whose secret a worker may lease. */
  readonly credentials?: ReadonlyMap<string, string>;
  /** The codes of the BPMN errors that workers throw. Without this, they may throw any. */
  readonly errors?: readonly string[];
  /** The channel has `effect: harmless`. That asks nothing of workers, so it is no part of the contract. */
  readonly isHarmless?: true;
  /** This is absent if the channel has the default contract. */
  readonly contract?: TaskContract;
  /** The channel has no `task` of its own, so all options come from the file's `defaults`. */
  readonly hasOnlyDefaults?: true;
}

export interface CloudEventDefinition {
  readonly mode: 'binary' | 'structured';
  readonly attributes: ReadonlyMap<string, Computed>;
  /** These attributes are also given as the number or boolean that their text is in YAML. */
  readonly typedConstants?: ReadonlyMap<string, number | boolean>;
}

export interface CodecFolder {
  readonly formats: readonly ('xml' | 'json' | 'yaml')[];
  /** This is null if the folder has JSON Schemas. */
  readonly xsd: XsdCodec | null;
}

/** A routing key, subject or topic that is computed for each message. */
export interface ComputedTarget {
  readonly expression: CompiledExpression;
  /** Says why a value cannot be used, without quoting it. Returns null if it can. */
  readonly problemWith: (text: string) => string | null;
}

export interface ChannelDefinition {
  /** With `sensitive: false`, errors, notes and published values are shown even if the request has held a secret. */
  readonly isOpen?: true;
  /** The schema of the channel's results shows these fields, such as `id` or `charge.status`. */
  readonly shows?: readonly string[];
  readonly name: string;
  readonly transport: string;
  readonly direction: ChannelDirection;
  /** The address is written or derived, such as `POST /channels/x`, a URL, or `pull://tenant/module/version/name`. */
  readonly bind: string;
  /** With null, the message's content type chooses the codec. */
  readonly codec: Codec | null;
  /** Name of the folder under `schemas/` that validates its messages, or null. */
  readonly schemaName: string | null;
  /** The schemas of `schemaName` are here if the codec needs them to tell types. */
  readonly schemas?: ReadonlyMap<string, unknown> | undefined;
  /** The folder of `schemaName` is here if it has XSD files or lists its formats. */
  readonly folder?: CodecFolder;
  /** An element that receives from the channel has `q:onValidation`, so an invalid message is not refused at once. */
  readonly routesIssues?: true;
  /** A process that receives from the channel reads `sourceXml`. */
  readonly keepsText?: true;
  /** A process that receives from this channel has `readsEventFacts`. */
  readonly addsEventFacts?: true;
  readonly csv?: CsvOptions;
  /** This applies in both directions to text whose content type names no charset. The default is UTF-8. */
  readonly charset?: string;
  /** This says how incoming messages are read as CloudEvents. By default, a message is one if it looks like one. */
  readonly eventMode?: 'binary' | 'structured' | 'wrap' | 'none';
  /** The channel's messages leave as CloudEvents. */
  readonly cloudEvent?: CloudEventDefinition;
  readonly ackMode: 'on-persist' | 'on-complete';
  /** With `on-complete`, an HTTP request is answered when its instance first waits, as the original format says. */
  readonly answersAtWait?: true;
  readonly dedupKey: CompiledExpression | null;
  /** The idempotency key is in the header with this lower-case name, instead of the standard one. */
  readonly keyHeader?: string;
  readonly isBroadcast: boolean;
  readonly maxConcurrentInstances: number | null;
  readonly payloadCapBytes: number | null;
  readonly auth: ChannelAuth | null;
  readonly handshake?: Handshake;
  /** Expressions read these query parameters of an incoming request under `event.query`. */
  readonly query?: readonly string[];
  /** A message that is refused permanently when it arrives is kept as a dead letter. An accepted one always is. */
  readonly keepsDeadLetters: boolean;
  /** A message that no instance waits for yet is kept this long. Without this, it is refused. */
  readonly bufferMs?: number;
  /** A Camunda 8 model catches the message of this name, so Camunda 8's rules apply to its publications. */
  readonly takesPublications?: true;
  /** The names of those messages as the models spell them. Several can share the channel, which has `-` for a space. */
  readonly publishedNames?: readonly string[];
  readonly task: TaskPolicy | null;
  /** Without a connector, an outbound HTTP channel posts each message to its bind. */
  readonly connector?: Connector;
  /** One request of an outbound HTTP channel may take this long. */
  readonly timeoutMs?: number;
  /** A replica has at most so many of the channel's deliveries in flight. */
  readonly maxConcurrentRequests?: number;
  /** The service of an outbound HTTP channel. That of a pull channel is in `task`. */
  readonly service?: string;
  /** Says what a request does outside the engine (channel-effect.ts). That of a pull channel is in `task`. */
  readonly effect?: 'once' | 'idempotent' | 'harmless';
  /** The service of an outbound HTTP channel recognises a repeated request for this long. */
  readonly keyLifetimeMs?: number;
  /** Only an outbound HTTP channel has TLS settings here. */
  readonly tls?: BrokerAddress['tls'];
  /** Only a channel on a broker or a folder has this address. */
  readonly broker?: BrokerAddress;
  /** The channel's addresses and names use these environment variables. */
  readonly variables?: readonly string[];
  /** This says why this replica cannot use the channel: one of its environment variables is missing or wrong. */
  readonly unresolved?: string;
  readonly computedTarget?: ComputedTarget;
  readonly place: Place;
}

/** An entry of `services:`. */
export interface ServiceSeed {
  readonly name: string;
  readonly policy: ServicePolicy;
  readonly place: Place;
}

export interface PackageModel {
  readonly identity: PackageIdentity;
  /** `dep-` and the first 24 hex digits of the SHA-256 over the sorted (path, SHA-256) list. */
  readonly deploymentId: string;
  /** `package.yaml` has `engine: {minContract: 1}`. */
  readonly isOriginalFormat?: boolean;
  readonly channels: ReadonlyMap<string, ChannelDefinition>;
  /** The models use these channels, whether or not `channels.yaml` declares them. */
  readonly channelRequests: readonly ChannelRequest[];
  readonly services?: readonly ServiceSeed[];
  /** A job lacks these keys of the package's `defaults`, unless the package has its channel. */
  readonly defaultsThatJobsLack?: readonly string[];
  /** The values at these paths into variables are indexed for search. */
  readonly searchable?: readonly string[];
  /** The values at these searchable paths stay readable under encryption. */
  readonly plainPaths?: readonly string[];
  /** The package's processes declare these variables as subject keys. */
  readonly subjectKeys?: readonly string[];
  /** This maps a process id to the milliseconds for which its ended instances are kept. The default is the operator's. */
  readonly retention?: ReadonlyMap<string, number>;
  /** The name of the channel that gets the notices of incidents, and where `on-incident` is written. */
  readonly noticeChannel?: { readonly value: string; readonly place: Place };
  /** The versions that the Camunda 8 API gave to the package's definitions, by names such as `process order`. */
  readonly versions?: ReadonlyMap<string, DefinitionVersion>;
  /** These are the stores that `datastores.yaml` declares. */
  readonly stores?: readonly DeclaredStore[];
  readonly processes: ReadonlyMap<string, ProcessDefinition>;
  readonly decisions: DecisionDirectory;
  readonly forms: Forms;
  /** JSON Schemas by folder name under `schemas/`, then by file name without ending. */
  readonly schemas: ReadonlyMap<string, ReadonlyMap<string, unknown>>;
  readonly files: readonly PackageFile[];
}

/** The channel whose settings apply to the tasks of that name, which may be a computed job type. */
export function channelOfTask(
  model: Pick<PackageModel, 'channels'> | undefined,
  name: string,
): ChannelDefinition | undefined {
  return model?.channels.get(name) ?? model?.channels.get(ANY_JOB_TYPE);
}

/** The channels on which the package may wait for messages of that name, which may be a computed one. */
export function channelsOfMessage(model: PackageModel | null, name: string): readonly ChannelDefinition[] {
  return [name, ANY_MESSAGE].flatMap((each) => model?.channels.get(each) ?? []);
}

/** Chooses the schema file for a message: the one named after its type, or else `default`, or else the only one. */
export function schemaFileOf(
  folder: ReadonlyMap<string, unknown>,
  messageType: string | null,
): string | undefined {
  if (messageType !== null && folder.has(messageType)) return messageType;
  return folder.has('default') ? 'default' : folder.size === 1 ? [...folder.keys()][0] : undefined;
}

export function hasUserTasks({ processes }: PackageModel): boolean {
  return [...processes.values()].some(({ nodes }) =>
    [...nodes.values()].some(({ kind }) => kind === 'userTask'),
  );
}

export interface DefinitionVersion {
  readonly number: number;
  /** The key is null in the first deployment that has the version, because it is made from that deployment's id. */
  readonly key: string | null;
}
