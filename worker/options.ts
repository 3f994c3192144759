/** Reads the options of a worker and of a client. One error names all wrong options, and no value is lowered or guessed. */
import type { Classify } from './attempt/outcome.ts';
import type { Place } from './client/client-types.ts';
import { minutesHint, parseDuration } from './duration.ts';
import { messageOf, WorkerOptionsError } from './errors.ts';
import { fetchAnyPort, fetchWith, tlsProblem, type TlsOptions } from './http/any-port.ts';
import { isToken, type Auth } from './http/auth.ts';
import type { Stringify } from './http/body.ts';
import type { HeaderSource } from './http/http-call.ts';
import { nodeHttp, type SendRequest } from './http/node-http.ts';
import { proxyChoice, unusedProxyAdvice, type ChooseProxy } from './http/proxy.ts';
import { wholeJson } from './http/whole-json.ts';
import type { QueryHandler } from './queries.ts';
import type { StandardSchemaV1 } from './standard-schema.ts';
import { openWebSocket, type OpenWebSocket } from './stream/web-socket.ts';
import { isObject, type ChannelHandler, type WorkerHandler } from './task.ts';

export interface ChannelOptions<Body = unknown> {
  readonly handler: ChannelHandler<Body>;
  /** The schema checks and converts each body. A body that does not fit fails permanently, and the error quotes no value. */
  readonly schema?: StandardSchemaV1<unknown, Body>;
  /** The channel's locks last for this ISO 8601 duration. Default: the worker's `lockDuration`. */
  readonly lockDuration?: string;
  /** At most this many tasks of the channel run at once. Default: the worker's `concurrency`. */
  readonly maxTasks?: number;
}

/** `Bodies` has the type of each channel's bodies, which only a schema checks. Durations are ISO 8601. */
export interface WorkerOptions<Bodies extends object = Readonly<Record<string, unknown>>> {
  /** The engine's address, such as `http://127.0.0.1:8080`, may have a path. */
  readonly baseUrl: string;
  /** Give 1 to 100 handlers by the names of their channels. A worker with `queries` needs none. */
  readonly channels: {
    readonly [Name in keyof Bodies]: ChannelHandler<Bodies[Name]> | ChannelOptions<Bodies[Name]>;
  };
  /**
   * `stream`: tasks, cancellations and queries come over one WebSocket. `auto`: a stream, and long polls while none can be
   * opened. Default: `auto` in `createWorker`, else `poll`.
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
  /** On a stream, a large variable in a task's body is a getter, which parses it when it is first read. Default: true in `createWorker`, else false. */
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
  /** An API key or a token; or a function or client credentials, with which the worker renews its token. */
  readonly auth?: Auth;
  /** No task is fetched if a token that cannot be renewed expires sooner than this. Default: PT3M30S. */
  readonly tokenMargin?: string;
  /** The digest or id of an admitted release. The worker registers under it, with `concurrency` as its capacity. */
  readonly release?: string;
  /** A worker with a `release` registers in this tenant and module, if the release and its grants leave a choice. */
  readonly tenant?: string;
  readonly module?: string;
  /** Every call gets these headers, such as those for a proxy. A function is called for each. */
  readonly headers?: HeaderSource;
  /** Default: the runtime's. */
  readonly fetch?: typeof fetch;
  /** This has a client certificate, and the authorities by which the engine is trusted. It excludes the option `fetch`. */
  readonly tls?: TlsOptions;
  /** A proxy's URL, or `'env'` for `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY`. Loopback is reached directly. Default: none. */
  readonly proxy?: string;
  /** Turns other errors into the SDK's own. An error for which it returns undefined is a failure that may be retried. */
  readonly classify?: Classify;
  /** If this is false, a failure is sent with its message and its own `details`, but without its stack. Default: true. */
  readonly sendStacks?: boolean;
  /** Reads every answer of the engine. Default: `JSON.parse`, which rounds numbers beyond 2^53. */
  readonly parseJson?: (text: string) => unknown;
  /** Writes results. Default: `JSON.stringify`. */
  readonly stringify?: Stringify;
  /** Gets lines for people about what is wrong. Default: the console's standard error. */
  readonly log?: (line: string) => void;
  /** Each failed attempt is logged with its error, and without the task's body. Default: true in `createWorker`, else false. */
  readonly logFailures?: boolean;
}

export interface ClientOptions extends Pick<WorkerOptions, (typeof CONNECTION_KEYS)[number]> {
  /** Calls that name no tenant or module of their own use these. Give the labels of your package. */
  readonly tenant?: string;
  readonly module?: string;
  /** One request times out after this long. A channel may hold a request for 30 seconds. Default: PT40S, or longer while its data moves. */
  readonly callTimeout?: string;
  /** A call is repeated for this long while the engine is unavailable. Default: PT30S from its first failure. */
  readonly retryFor?: string;
  /** With `auto`, a client on Node uses the faster `node:http`, unless the option `fetch` is given. Default: `auto` in `createClient`, else `fetch`. */
  readonly transport?: 'fetch' | 'auto';
  /** Concurrent calls of `send` share a request, each with its own key, answer and error. Default: true in `createClient`, else false. */
  readonly batchSends?: boolean;
  /** `duplicate` is true only if another call came first, and never because the client has repeated this one. Default: true in `createClient`, else false. */
  readonly exactDuplicates?: boolean;
}

export interface ClientSettings extends Connection {
  readonly place: Place;
  readonly stringify: Stringify;
  readonly callTimeoutMs: number;
  readonly callStallMs: number | undefined;
  readonly retryForMs: number;
  readonly isRetryForAsked: boolean;
  /** If this is null, requests go through `fetch`. */
  readonly send: SendRequest | null;
  readonly batchesSends: boolean;
  readonly hasExactDuplicates: boolean;
}

interface Connection {
  readonly baseUrl: string;
  readonly auth: Auth | null;
  readonly headers: HeaderSource;
  readonly fetch: typeof fetch;
  /** The proxy on the way to the engine. */
  readonly proxy: URL | null;
  /** Returns advice for the message of a connection to this URL that has failed. */
  readonly adviceFor: (url: string) => string;
  readonly parseJson: (text: string) => unknown;
  readonly stringify: Stringify | null;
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

const CONNECTION_KEYS = [
  'baseUrl',
  'auth',
  'headers',
  'fetch',
  'tls',
  'proxy',
  'parseJson',
  'stringify',
] as const;
export const AUTO_KEYS = ['webSocket', 'valueCacheBytes', 'lazyValues'] as const;
export const STREAM_ONLY_KEYS = ['queries', 'reservedSlots', 'stopOnRejection'] as const;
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
  'tenant',
  'module',
  'classify',
  'sendStacks',
  'log',
  'logFailures',
] as const satisfies readonly (keyof WorkerOptions)[];
const CHANNEL_KEYS = ['handler', 'schema', 'lockDuration', 'maxTasks'] as const;
/** The fields of client credentials, of which the first three are required. */
const CLIENT_KEYS = ['tokenUrl', 'clientId', 'clientSecret', 'scope', 'audience'] as const;
const MAX_NAME_LENGTH = 255;
const MAX_CHANNELS = 100;
const MAX_QUERIES = 100;
const MAX_CONCURRENCY = 10_000;

/** @throws WorkerOptionsError */
export function readOptions(options: unknown): Settings {
  const reader = new OptionsReader(isObject(options) ? options : {});
  reader.refuseUnknown(KEYS);
  const connection = readConnection(reader);
  const channels = reader.channels();
  const workerId = reader.name('workerId') ?? `worker-${crypto.randomUUID()}`;
  const concurrency = reader.count('concurrency', MAX_CONCURRENCY) ?? 8;
  const settings: Settings = {
    ...connection,
    ...reader.stream(concurrency, connection.proxy),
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
    release: reader.release(),
    classify: reader.callable<Classify>('classify'),
    sendsStacks: reader.flag('sendStacks') ?? true,
    logsFailures: reader.flag('logFailures') ?? false,
    log: reader.callable<(line: string) => void>('log') ?? logToConsole,
  };
  reader.finish();
  return settings;
}

/** @throws WorkerOptionsError */
export function readClientOptions(options: unknown): ClientSettings {
  const reader = new OptionsReader(isObject(options) ? options : {});
  reader.refuseUnknown([
    ...CONNECTION_KEYS,
    'callTimeout',
    'retryFor',
    'transport',
    'batchSends',
    'exactDuplicates',
    'tenant',
    'module',
  ]);
  const [tenant, module] = [reader.name('tenant'), reader.name('module')];
  const connection = readConnection(reader);
  const callTimeoutMs = reader.duration('callTimeout', 1) ?? 40_000;
  const retryForMs = reader.duration('retryFor', 0) ?? 30_000;
  const mayUseNode =
    reader.oneOf('transport', ['fetch', 'auto']) === 'auto' && !reader.has('fetch') && !reader.has('tls');
  const batchesSends = reader.batchSends();
  const hasExactDuplicates = reader.flag('exactDuplicates') ?? false;
  reader.finish();
  return {
    ...connection,
    stringify: connection.stringify ?? ((value) => wholeJson(value, logToConsole)),
    place: { ...(tenant !== null && { tenant }), ...(module !== null && { module }) },
    callTimeoutMs,
    callStallMs: reader.has('callTimeout') ? undefined : callTimeoutMs,
    retryForMs,
    isRetryForAsked: reader.has('retryFor'),
    batchesSends,
    hasExactDuplicates,
    send: mayUseNode && connection.proxy === null ? nodeHttp(connection.baseUrl) : null,
  };
}

function readConnection(reader: OptionsReader): Connection {
  const baseUrl = reader.baseUrl();
  const send = reader.callable<typeof fetch>('fetch') ?? fetchAnyPort(fetch);
  const tls = reader.tls(baseUrl);
  const chooseProxy = reader.proxy(baseUrl);
  return {
    baseUrl,
    auth: reader.auth(),
    headers: reader.headers(),
    fetch: fetchWith(baseUrl, tls, chooseProxy, send),
    proxy: chooseProxy?.(new URL(baseUrl)) ?? null,
    adviceFor: reader.has('proxy') || reader.has('fetch') ? (): string => '' : unusedProxyAdvice,
    parseJson: reader.callable<(text: string) => unknown>('parseJson') ?? JSON.parse,
    stringify: reader.callable<Stringify>('stringify'),
  };
}

export function logToConsole(line: string): void {
  // Logging is on by default, because a worker that fails silently would look healthy.
  // oxlint-disable-next-line no-console
  console.error(`sutra worker: ${line}`);
}

class OptionsReader {
  readonly #values: Readonly<Record<string, unknown>>;
  readonly #problems: string[];
  readonly #prefix: string;

  constructor(values: Readonly<Record<string, unknown>>, problems: string[] = [], prefix = '') {
    this.#values = values;
    this.#problems = problems;
    this.#prefix = prefix;
  }

  has(key: string): boolean {
    return this.#values[key] !== undefined;
  }

  refuseUnknown(known: readonly string[]): void {
    for (const key of Object.keys(this.#values)) {
      if (!known.includes(key)) this.#refuse(key, `is no option; there are ${known.join(', ')}`);
    }
  }

  baseUrl(): string {
    const url = parseBaseUrl(this.#values['baseUrl']);
    if (url === null) this.#refuse('baseUrl', 'must be an http or https URL such as http://127.0.0.1:8080');
    return url ?? '';
  }

  channels(): ReadonlyMap<string, ChannelSettings> {
    const value = this.#values['channels'];
    const entries = isObject(value) ? Object.entries(value) : [];
    if (
      (entries.length === 0 && !(isObject(value) && this.has('queries'))) ||
      entries.length > MAX_CHANNELS
    ) {
      this.#refuse('channels', `must be an object of 1 to ${MAX_CHANNELS} handlers by the names of channels`);
    }
    return new Map(entries.map(([name, entry]) => [name, this.#channel(name, entry)]));
  }

  name(key: string): string | null {
    const value = this.#values[key];
    if (value === undefined) return null;
    if (typeof value === 'string' && isName(value)) return value;
    this.#refuse(key, `must be a text of 1 to ${MAX_NAME_LENGTH} characters, without white space around it`);
    return null;
  }

  stream(concurrency: number, proxy: URL | null): StreamSettings {
    const transport = this.oneOf('transport', ['poll', 'stream', 'auto']);
    const stopsOnRejection = this.flag('stopOnRejection') ?? false;
    for (const key of transport === 'poll' || transport === 'auto' ? STREAM_KEYS : []) {
      if (this.has(key) && !(transport === 'auto' && AUTO_KEYS.some((each) => each === key)))
        this.#refuse(key, "has an effect only together with transport: 'stream'");
    }
    const queries = this.#queries();
    const usual = queries.size > 0 && concurrency > 1 ? 1 : 0;
    return {
      transport: transport ?? 'poll',
      queries,
      reservedSlots: this.count('reservedSlots', queries.size > 0 ? concurrency - 1 : 0, 0) ?? usual,
      stopsOnRejection,
      webSocket:
        this.callable<OpenWebSocket>('webSocket') ??
        ((url, headers) => openWebSocket(url, headers, this.#values['tls'] ?? null, proxy)),
      valueCacheBytes: this.count('valueCacheBytes', 2 ** 30, 0) ?? VALUE_CACHE_BYTES,
      hasLazyValues: this.flag('lazyValues') ?? false,
    };
  }

  #queries(): StreamSettings['queries'] {
    const value = this.#values['queries'];
    const entries = isObject(value) ? Object.entries(value) : [];
    const isFine = entries.every(([name, handler]) => isName(name) && typeof handler === 'function');
    if (value !== undefined && (!isFine || entries.length === 0 || entries.length > MAX_QUERIES)) {
      this.#refuse(
        'queries',
        `must be an object of 1 to ${MAX_QUERIES} functions by names of 1 to ${MAX_NAME_LENGTH} characters`,
      );
    }
    return new Map(entries as [string, QueryHandler][]);
  }

  /** The first of `values` is the default. */
  oneOf<Value extends string>(key: string, values: readonly [Value, ...Value[]]): Value | null {
    const found = this.has(key) ? values.find((value) => value === this.#values[key]) : values[0];
    if (found === undefined) this.#refuse(key, `must be ${values.map((value) => `'${value}'`).join(' or ')}`);
    return found ?? null;
  }

  flag(key: string): boolean | null {
    const value = this.#values[key];
    if (typeof value === 'boolean') return value;
    if (value !== undefined) this.#refuse(key, 'must be true or false');
    return null;
  }

  count(key: string, max: number, min = 1): number | null {
    const value = this.#values[key];
    if (value === undefined) return null;
    if (typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max) return value;
    this.#refuse(key, `must be a whole number from ${min} to ${max}`);
    return null;
  }

  duration(key: string, minMs: number): number | null {
    const value = this.#values[key];
    if (value === undefined) return null;
    const ms = typeof value === 'string' ? parseDuration(value) : null;
    if (ms !== null && ms >= minMs) return ms;
    this.#refuse(
      key,
      `must be an ISO-8601 duration of at least ${minMs} ms, such as PT30S${minutesHint(value)}`,
    );
    return null;
  }

  auth(): Auth | null {
    const value = this.#values['auth'];
    if (value === undefined) return null;
    if (isObject(value)) {
      const reader = new OptionsReader(value, this.#problems, 'auth.');
      reader.refuseUnknown(CLIENT_KEYS);
      for (const [index, key] of CLIENT_KEYS.entries()) {
        const isFine =
          index < 3 || reader.has(key) ? typeof value[key] === 'string' && value[key] !== '' : true;
        if (!isFine) reader.#refuse(key, 'must be a string that is not empty');
      }
    } else if (typeof value !== 'function' && !isToken(value)) {
      this.#refuse('auth', 'must be a key or token, a function that returns one, or client credentials');
    }
    return value as Auth;
  }

  tls(baseUrl: string): TlsOptions | null {
    const value = this.#values['tls'];
    if (value === undefined) return null;
    if (isObject(value))
      new OptionsReader(value, this.#problems, 'tls.').refuseUnknown(['cert', 'key', 'passphrase', 'ca']);
    const problem = isObject(value) ? tlsProblem(value) : 'must be an object of cert, key, passphrase and ca';
    if (problem !== null) this.#refuse('tls', problem);
    if (this.has('fetch')) this.#refuse('tls', 'has no effect together with fetch');
    if (baseUrl.startsWith('http:')) this.#refuse('tls', 'needs a baseUrl that begins with https');
    return value;
  }

  proxy(baseUrl: string): ChooseProxy | null {
    if (!this.has('proxy') || baseUrl === '') return null;
    for (const key of ['fetch', 'webSocket'])
      if (this.has(key)) this.#refuse('proxy', `has no effect together with ${key}`);
    try {
      const choose = proxyChoice(this.#values['proxy']);
      // This throws for a wrong variable, which would otherwise fail every call.
      choose?.(new URL(baseUrl));
      return choose;
    } catch (error) {
      this.#refuse('proxy', `cannot be used: ${messageOf(error)}`);
      return null;
    }
  }

  release(): Settings['release'] {
    const given = ['release', 'tenant', 'module'].filter((key) => this.has(key));
    if (this.has('release') && Object.keys(Object(this.#values['channels']) as object).length === 0)
      this.#refuse('release', 'needs a channel');
    if (this.has('release')) return Object.fromEntries(given.map((key) => [key, this.name(key) ?? '']));
    for (const key of given) this.#refuse(key, 'has an effect only together with release');
    return null;
  }

  batchSends(): boolean {
    const isOn = this.flag('batchSends') ?? false;
    if (isOn && typeof this.#values['headers'] === 'function')
      this.#refuse(
        'batchSends',
        'cannot be combined with a function as headers, because a batch shares its headers',
      );
    return isOn;
  }

  headers(): HeaderSource {
    const value = plainHeaders(this.#values['headers']);
    if (value === undefined) return {};
    if (typeof value === 'function')
      return async () => plainHeaders(await (value as () => Promise<Record<string, string>>)());
    const isMap = isObject(value) && Object.values(value).every((text) => typeof text === 'string');
    if (!isMap) this.#refuse('headers', 'must be an object of texts, or a function that gives one');
    return value as HeaderSource;
  }

  callable<Callable>(key: string): Callable | null {
    const value = this.#values[key];
    if (value === undefined) return null;
    if (typeof value !== 'function') this.#refuse(key, 'must be a function');
    return value as Callable;
  }

  schema(): StandardSchemaV1 | null {
    const value = this.#values['schema'];
    if (value === undefined) return null;
    // Some libraries' schemas are functions.
    const props = (value as Record<string, unknown> | null)?.['~standard'];
    if (!isObject(props) || props['version'] !== 1 || typeof props['validate'] !== 'function') {
      this.#refuse('schema', 'must be a Standard Schema of version 1');
    }
    return value as StandardSchemaV1;
  }

  finish(): void {
    if (this.#problems.length > 0) throw new WorkerOptionsError(this.#problems.join('; '));
  }

  #channel(name: string, entry: unknown): ChannelSettings {
    const prefix = `channels['${name}'].`;
    const values = typeof entry === 'function' ? { handler: entry } : isObject(entry) ? entry : {};
    const reader = new OptionsReader(values, this.#problems, prefix);
    reader.refuseUnknown(CHANNEL_KEYS);
    if (!isName(name)) {
      this.#refuse(
        'channels',
        `has a name that is not of 1 to ${MAX_NAME_LENGTH} characters, or has white space around it`,
      );
    }
    const handler = reader.callable<WorkerHandler<never>>('handler');
    if (handler === null) reader.#refuse('handler', 'must be a function');
    return {
      name,
      handler: handler ?? ((): void => {}),
      schema: reader.schema(),
      lockDurationMs: reader.duration('lockDuration', 1),
      maxTasks: reader.count('maxTasks', MAX_CONCURRENCY),
    };
  }

  #refuse(key: string, what: string): void {
    this.#problems.push(`${this.#prefix}${key} ${what}`);
  }
}

/** The entries of a `Headers` or a `Map` are not its properties, so they would otherwise be lost. */
export function plainHeaders<Given>(headers: Given): Given | Record<string, string> {
  return isObject(headers) && Symbol.iterator in headers
    ? Object.fromEntries(headers as Iterable<[string, string]>)
    : headers;
}

/** Returns the URL without a slash at its end, or null if it cannot be an engine's address. */
export function parseBaseUrl(value: unknown): string | null {
  try {
    const { protocol, search, hash, href } = new URL(typeof value === 'string' ? value : '');
    return protocol.startsWith('http') && search === '' && hash === '' ? href.replace(/\/+$/, '') : null;
  } catch {
    return null;
  }
}

export function isName(text: string): boolean {
  return text !== '' && text.length <= MAX_NAME_LENGTH && text === text.trim();
}
