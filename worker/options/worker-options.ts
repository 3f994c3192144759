/** The options of a worker, with their defaults. */
import type { Classify } from '../attempt/outcome.ts';
import { environmentVariable } from '../http/node-modules.ts';
import type { ReadVariable } from '../http/proxy.ts';
import type { QueryHandler } from '../queries.ts';
import type { StandardSchemaV1 } from '../standard-schema.ts';
import { openWebSocket, type OpenWebSocket } from '../stream/web-socket.ts';
import { isObject, type WorkerHandler } from '../task.ts';
import { logToConsole } from '../warn-once.ts';
import {
  CONNECTION_KEYS,
  readConnection,
  readPlace,
  type Connection,
  type ConnectionOptions,
} from './connection-options.ts';
import { isName, MAX_NAME_LENGTH, OptionsReader } from './options-reader.ts';

export interface ChannelOptions<Body = unknown> {
  readonly handler: WorkerHandler<Body>;
  /** The schema checks and converts each body. A body that does not fit fails permanently, and the error quotes no value. */
  readonly schema?: StandardSchemaV1<unknown, Body>;
  /** The channel's locks last for this ISO 8601 duration. Default: the worker's `lockDuration`. */
  readonly lockDuration?: string;
  /** At most this many tasks of the channel run at once. Default: the worker's `concurrency`. */
  readonly maxTasks?: number;
}

/** `Bodies` has the type of each channel's bodies, which only a schema checks. Durations are ISO 8601. */
export interface WorkerOptions<
  Bodies extends object = Readonly<Record<string, unknown>>,
> extends ConnectionOptions {
  /** Give 1 to 100 handlers by the names of their channels. A worker with `queries` needs none. */
  readonly channels: {
    readonly [Name in keyof Bodies]: WorkerHandler<Bodies[Name]> | ChannelOptions<Bodies[Name]>;
  };
  /**
   * `stream`: tasks, cancellations and queries come over one WebSocket. `auto`: a stream, and long polls while none can be
   * opened. Default: `auto`, but `stream` with `queries`, and `poll` with `fetch`.
   */
  readonly transport?: 'poll' | 'stream' | 'auto';
  /** A worker with `transport: 'stream'` can answer up to 100 queries, whose handlers stand here by name. */
  readonly queries?: Readonly<Record<string, QueryHandler>>;
  /** This many of the `concurrency` slots are kept free for `queries`. Default: 1, or 0 if there is only one slot. */
  readonly reservedSlots?: number;
  /** If this is true, the worker stops when the engine refuses its `stream` permanently. By default it tries again. */
  readonly stopOnRejection?: boolean;
  /** Opens the socket of a stream. Default: the package `ws` on Node, and elsewhere the runtime's `WebSocket`. */
  readonly webSocket?: OpenWebSocket;
  /** A stream keeps this much JSON of large variables, so that they are not sent again. 0 turns that off. Default: 16 MiB. */
  readonly valueCacheBytes?: number;
  /** On a stream, a large variable in a task's body is a getter, which parses it when it is first read. Default: true. */
  readonly lazyValues?: boolean;
  /** The id has 1 to 255 characters. By default it is random, so that no two processes share one. */
  readonly workerId?: string;
  /** This many tasks run at once, and no more are claimed. Default: 8. */
  readonly concurrency?: number;
  /** A lock lasts this long, and the worker extends it while the handler runs. Default: each channel's own duration. */
  readonly lockDuration?: string;
  /** A fetch waits this long for tasks. Default: PT20S, or the server's ceiling if that is lower. */
  readonly pollTimeout?: string;
  /** A fetch counts as dead this long after its `pollTimeout`. Default: PT5S, or longer while tasks arrive. */
  readonly pollMargin?: string;
  /** Any call but a fetch times out after this long, and is then repeated. Default: PT10S, or longer while its data moves. */
  readonly callTimeout?: string;
  /** This is the longest wait between tries once an outage has lasted two minutes. It is at least PT0.1S. Default: PT30S. */
  readonly maxBackoff?: string;
  /** The worker reports itself unhealthy once fetches have failed for this long. Default: PT10S. */
  readonly unhealthyAfter?: string;
  /** At `stop`, handlers get this long to finish. Default: PT30S. */
  readonly drainTimeout?: string;
  /** After the drain, handlers get this long to react to their signal before their tasks are given back. Default: PT2S. */
  readonly abortGrace?: string;
  /** No task is fetched if a token that cannot be renewed expires sooner than this. Default: PT3M30S. */
  readonly tokenMargin?: string;
  /** The digest or id of an admitted release. The worker registers under it, with `concurrency` as its capacity. */
  readonly release?: string;
  /** Turns other errors into the SDK's own. An error for which it returns undefined is a failure that may be retried. */
  readonly classify?: Classify;
  /** If this is false, a failure is sent with its message and its own `details`, but without its stack. Default: true. */
  readonly sendStacks?: boolean;
  /** Gets lines for people about what is wrong. Default: the console's standard error. */
  readonly log?: (line: string) => void;
  /** Each failed attempt is logged with its error, and without the task's body. Default: true. */
  readonly logFailures?: boolean;
}

export interface ChannelSettings {
  readonly name: string;
  readonly handler: WorkerHandler<never>;
  readonly schema: StandardSchemaV1 | null;
  readonly lockDurationMs: number | null;
  readonly maxTasks: number | null;
}

interface StreamSettings {
  readonly transport: NonNullable<WorkerOptions['transport']>;
  readonly isTransportAsked: boolean;
  readonly queries: ReadonlyMap<string, QueryHandler>;
  readonly reservedSlots: number;
  readonly stopsOnRejection: boolean;
  readonly webSocket: OpenWebSocket;
  readonly valueCacheBytes: number;
  readonly hasLazyValues: boolean;
}

/** The options with their defaults; times in milliseconds. */
export interface Settings extends Connection, StreamSettings {
  readonly channels: ReadonlyMap<string, ChannelSettings>;
  readonly workerId: string;
  readonly concurrency: number;
  readonly lockDurationMs: number | null;
  readonly pollTimeoutMs: number;
  /** The default timeout may be lowered to the server's ceiling, but one that the user asked for may not. */
  readonly isPollTimeoutAsked: boolean;
  readonly pollMarginMs: number;
  readonly callTimeoutMs: number;
  /** A transfer may stand still for this long. It is undefined if the user has set a timeout, which covers the whole call. */
  readonly callStallMs: number | undefined;
  readonly pollStallMs: number | undefined;
  readonly maxBackoffMs: number;
  readonly unhealthyAfterMs: number;
  readonly drainTimeoutMs: number;
  readonly abortGraceMs: number;
  readonly tokenMarginMs: number;
  /** The worker registers with this release, tenant and module. If this is null, it does not register. */
  readonly release: Readonly<Record<string, string>> | null;
  readonly classify: Classify | null;
  readonly sendsStacks: boolean;
  readonly logsFailures: boolean;
  readonly log: (line: string) => void;
}

const AUTO_KEYS = ['webSocket', 'valueCacheBytes', 'lazyValues'] as const;
const STREAM_ONLY_KEYS = ['queries', 'reservedSlots', 'stopOnRejection'] as const;
const STREAM_KEYS = [...STREAM_ONLY_KEYS, ...AUTO_KEYS] as const;
/** The cache holds some hundred orders of 50 kB. Once parsed, they take about twice as much memory. */
const VALUE_CACHE_BYTES = 16 * 1024 * 1024;
const KEYS = [
  ...CONNECTION_KEYS,
  'transport',
  ...STREAM_KEYS,
  'channels',
  'workerId',
  'concurrency',
  'lockDuration',
  'pollTimeout',
  'pollMargin',
  'callTimeout',
  'maxBackoff',
  'unhealthyAfter',
  'drainTimeout',
  'abortGrace',
  'tokenMargin',
  'release',
  'classify',
  'sendStacks',
  'log',
  'logFailures',
] as const satisfies readonly (keyof WorkerOptions)[];
const CHANNEL_KEYS = ['handler', 'schema', 'lockDuration', 'maxTasks'] as const;
const MAX_CHANNELS = 100;
const MAX_QUERIES = 100;
const MAX_CONCURRENCY = 10_000;

/** @throws WorkerOptionsError */
export function readOptions(options: unknown, read: ReadVariable = environmentVariable): Settings {
  const reader = OptionsReader.of('worker', options);
  reader.refuseUnknown(KEYS);
  const connection = readConnection(reader, read);
  const channels = readChannels(reader);
  const workerId = reader.name('workerId') ?? `worker-${crypto.randomUUID()}`;
  const concurrency = reader.count('concurrency', MAX_CONCURRENCY) ?? 8;
  const settings: Settings = {
    ...connection,
    ...readStream(reader, concurrency, connection.proxy),
    channels,
    workerId,
    concurrency,
    lockDurationMs: reader.duration('lockDuration', 1),
    pollTimeoutMs: reader.duration('pollTimeout', 0) ?? 20_000,
    isPollTimeoutAsked: reader.has('pollTimeout'),
    pollMarginMs: reader.duration('pollMargin', 1) ?? 5_000,
    callTimeoutMs: reader.duration('callTimeout', 1) ?? 10_000,
    callStallMs: reader.has('callTimeout') ? undefined : 10_000,
    pollStallMs: reader.has('pollMargin') ? undefined : 15_000,
    maxBackoffMs: reader.duration('maxBackoff', 100) ?? 30_000,
    unhealthyAfterMs: reader.duration('unhealthyAfter', 0) ?? 10_000,
    drainTimeoutMs: reader.duration('drainTimeout', 0) ?? 30_000,
    abortGraceMs: reader.duration('abortGrace', 0) ?? 2_000,
    tokenMarginMs: reader.duration('tokenMargin', 0) ?? 210_000,
    release: readRelease(reader, channels.size, read),
    classify: reader.callable<Classify>('classify'),
    sendsStacks: reader.flag('sendStacks') ?? true,
    logsFailures: reader.flag('logFailures') ?? true,
    log: reader.callable<(line: string) => void>('log') ?? logToConsole,
  };
  reader.finish();
  return settings;
}

function readChannels(reader: OptionsReader): Settings['channels'] {
  const value = reader.value('channels');
  const entries = isObject(value) ? Object.entries(value) : [];
  const mayBeEmpty = isObject(value) && reader.has('queries');
  if ((entries.length === 0 && !mayBeEmpty) || entries.length > MAX_CHANNELS)
    reader.refuse('channels', `must be an object of 1 to ${MAX_CHANNELS} handlers by the names of channels`);
  return new Map(entries.map(([name, entry]) => [name, readChannel(reader, name, entry)]));
}

function readChannel(ofWorker: OptionsReader, name: string, entry: unknown): ChannelSettings {
  const values = typeof entry === 'function' ? { handler: entry } : isObject(entry) ? entry : {};
  const reader = ofWorker.nested(`channels['${name}']`, values);
  reader.refuseUnknown(CHANNEL_KEYS);
  if (!isName(name)) {
    ofWorker.refuse(
      'channels',
      `has a name that is not of 1 to ${MAX_NAME_LENGTH} characters, or has white space around it`,
    );
  }
  const handler = reader.callable<WorkerHandler<never>>('handler');
  if (handler === null) reader.refuse('handler', 'must be a function');
  return {
    name,
    handler: handler ?? ((): void => {}),
    schema: readSchema(reader),
    lockDurationMs: reader.duration('lockDuration', 1),
    maxTasks: reader.count('maxTasks', MAX_CONCURRENCY),
  };
}

function readSchema(reader: OptionsReader): StandardSchemaV1 | null {
  const value = reader.value('schema');
  if (value === undefined) return null;
  // Some libraries' schemas are functions.
  const props = (value as Record<string, unknown> | null)?.['~standard'];
  if (!isObject(props) || props['version'] !== 1 || typeof props['validate'] !== 'function')
    reader.refuse('schema', 'must be a Standard Schema of version 1');
  return value as StandardSchemaV1;
}

function readStream(reader: OptionsReader, concurrency: number, proxy: URL | null): StreamSettings {
  const asked = reader.oneOf('transport', ['poll', 'stream', 'auto']);
  const transport = asked ?? defaultTransport(reader);
  const withoutEffect = { poll: STREAM_KEYS, auto: STREAM_ONLY_KEYS, stream: [] }[transport];
  for (const key of withoutEffect) {
    if (isUsed(reader, key)) reader.refuse(key, "has an effect only together with transport: 'stream'");
  }
  const queries = readQueries(reader);
  const usual = queries.size > 0 && concurrency > 1 ? 1 : 0;
  return {
    transport,
    isTransportAsked: asked !== null,
    queries,
    reservedSlots: reader.count('reservedSlots', queries.size > 0 ? concurrency - 1 : 0, 0) ?? usual,
    stopsOnRejection: reader.flag('stopOnRejection') ?? false,
    webSocket:
      reader.callable<OpenWebSocket>('webSocket') ??
      ((url, headers) => openWebSocket(url, headers, reader.value('tls') ?? null, proxy)),
    valueCacheBytes: reader.count('valueCacheBytes', 2 ** 30, 0) ?? VALUE_CACHE_BYTES,
    hasLazyValues: reader.flag('lazyValues') ?? true,
  };
}

function defaultTransport(reader: OptionsReader): StreamSettings['transport'] {
  if (STREAM_ONLY_KEYS.some((key) => isUsed(reader, key))) return 'stream';
  // A stream would bypass the given `fetch`, and with it the certificate, proxy or mock that it stands for.
  return reader.has('fetch') && !AUTO_KEYS.some((key) => isUsed(reader, key)) ? 'poll' : 'auto';
}

/** An option for streams that is turned off must neither choose a stream, nor be refused for the lack of one. */
function isUsed(reader: OptionsReader, key: string): boolean {
  return reader.has(key) && reader.value(key) !== false;
}

function readQueries(reader: OptionsReader): StreamSettings['queries'] {
  const value = reader.value('queries');
  const entries = isObject(value) ? Object.entries(value) : [];
  const isFine = entries.every(([name, handler]) => isName(name) && typeof handler === 'function');
  if (value !== undefined && (!isFine || entries.length === 0 || entries.length > MAX_QUERIES)) {
    reader.refuse(
      'queries',
      `must be an object of 1 to ${MAX_QUERIES} functions by names of 1 to ${MAX_NAME_LENGTH} characters`,
    );
  }
  return new Map(entries as [string, QueryHandler][]);
}

/** Only a worker with a release takes its tenant and module from the environment. */
function readRelease(reader: OptionsReader, channelCount: number, read: ReadVariable): Settings['release'] {
  if (reader.has('release')) {
    if (channelCount === 0) reader.refuse('release', 'needs a channel');
    return { release: reader.name('release') ?? '', ...readPlace(reader, read) };
  }
  for (const key of ['tenant', 'module']) {
    if ((reader.value(key) ?? null) !== null) reader.refuse(key, 'has an effect only together with release');
  }
  return null;
}
