/**
 * Creates workers and clients with the recommended options. The constructors keep the defaults of the first release.
 * Programs rely on the defaults here as well, so none may change once it is released.
 */
import { Client, type ClientFor } from './client/typed-client.ts';
import { WorkerOptionsError } from './errors.ts';
import { isToken } from './http/auth.ts';
import { environmentVariable } from './http/node-modules.ts';
import type { ReadVariable } from './http/proxy.ts';
import {
  AUTO_KEYS,
  isName,
  logToConsole,
  parseBaseUrl,
  plainHeaders,
  STREAM_ONLY_KEYS,
  type ClientOptions,
  type WorkerOptions,
} from './options.ts';
import type { CheckedHandlers, PackageTypes } from './package-types.ts';
import { isObject } from './task.ts';
import { Worker } from './worker.ts';

/** These options come from the environment unless they are given. */
interface EnvironmentOptions {
  /** The engine's address. Default: `ENGINE_URL`, or else `http://127.0.0.1:8080`. */
  readonly baseUrl?: string | undefined;
  /** A key, a token, a function that returns one, or OAuth client credentials. Null sends none. Default: `ENGINE_API_KEY`. */
  readonly auth?: WorkerOptions['auth'] | null;
  /** A proxy's URL, or null for none. Default: `'env'`, which reads `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY`. */
  readonly proxy?: string | null | undefined;
  /** The tenant of a client's calls, or of a worker's `release`. Null names none. Default: `ENGINE_TENANT`. */
  readonly tenant?: string | null | undefined;
  /** The module of a client's calls, or of a worker's `release`. Null names none. Default: `ENGINE_MODULE`. */
  readonly module?: string | null | undefined;
}

export interface CreateWorkerOptions<Bodies extends object = Readonly<Record<string, unknown>>>
  extends Omit<WorkerOptions<Bodies>, keyof EnvironmentOptions>, EnvironmentOptions {}

export interface CreateClientOptions
  extends Omit<ClientOptions, keyof EnvironmentOptions>, EnvironmentOptions {}

type TypedOptions<Types> = Types extends PackageTypes
  ? Omit<CreateWorkerOptions, 'channels'> & { readonly channels: CheckedHandlers<Types> }
  : never;

/** A tenant or module that is given must be the package's. Either may be left to the environment. */
type LabelsOf<Types> = Types extends { readonly modules: infer Modules }
  ? Partial<Modules[keyof Modules]>
  : unknown;

type Options = Readonly<Record<string, unknown>>;

const DEFAULT_URL = 'http://127.0.0.1:8080';
const STREAM_FLAGS = ['stopOnRejection', 'lazyValues'];
const NULLABLE_KEYS = ['auth', 'proxy', 'tenant', 'module'];

/**
 * Creates a worker with the recommended options. It reads `ENGINE_URL` and `ENGINE_API_KEY`, gets its tasks over a stream
 * where it can, and logs each failure. Call `run` or `start` to begin.
 * @example
 * await createWorker<{ greet: { name: string } }>({
 *   channels: { greet: (task) => `Hello, ${task.body.name}` },
 * }).run();
 * @throws WorkerOptionsError if an option or a variable is invalid
 */
export function createWorker<Bodies extends object = Readonly<Record<string, unknown>>>(
  options: CreateWorkerOptions<Bodies> | TypedOptions<Bodies>,
): Worker<Bodies> {
  const complete = withWorkerDefaults(options, environmentVariable);
  const worker = new Worker<Bodies>(complete as unknown as WorkerOptions<Bodies>);
  if (options.transport === undefined && complete['transport'] !== 'poll')
    adviseToPoll(worker, options.log ?? logToConsole);
  return worker;
}

/**
 * Creates a client with the recommended options. It reads `ENGINE_URL`, `ENGINE_API_KEY`, `ENGINE_TENANT` and `ENGINE_MODULE`.
 * @example
 * const client = createClient();
 * const job = await client.enqueue('greet', { name: 'Ada' });
 * console.log(await client.waitForResult(job));
 * @throws WorkerOptionsError if an option or a variable is invalid
 */
export function createClient(options?: CreateClientOptions): Client;
/**
 * Creates a client whose calls are checked against the `Types` that `sutra types` writes.
 * @example
 * const client = createClient<Types>({ tenant: 'main', module: 'orders' });
 */
export function createClient<Types extends PackageTypes>(
  options?: CreateClientOptions & LabelsOf<Types>,
): ClientFor<Types>;
// The plain signature is repeated, because `ReturnType` looks at the last one.
// oxlint-disable-next-line typescript/unified-signatures
export function createClient(options?: CreateClientOptions): Client;
export function createClient(options: unknown = {}): unknown {
  return new Client(withClientDefaults(options, environmentVariable) as unknown as ClientOptions);
}

export function withWorkerDefaults(options: unknown, read: ReadVariable): Options {
  const all = givenOptions('createWorker', options);
  const given = withoutUnusedStreamFlags(all);
  const transport = given['transport'] ?? transportFor(given);
  return withoutNulls({
    transport,
    ...(transport !== 'poll' && { lazyValues: all['lazyValues'] !== false }),
    logFailures: true,
    ...('release' in given && labels(given, read)),
    ...given,
    ...connection(given, read),
  });
}

export function withClientDefaults(options: unknown, read: ReadVariable): Options {
  const given = givenOptions('createClient', options);
  return withoutNulls({
    transport: 'auto',
    // A batch shares its headers, and a function may give each call its own.
    batchSends: typeof given['headers'] !== 'function',
    exactDuplicates: true,
    ...labels(given, read),
    ...given,
    ...connection(given, read),
  });
}

/** An option that is undefined counts as not given. */
function givenOptions(owner: string, options: unknown): Options {
  if (!isObject(options) || options instanceof URL)
    throw new WorkerOptionsError(`${owner} takes an object of options, such as { baseUrl }`);
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined));
}

function withoutNulls(options: Options): Options {
  return Object.fromEntries(
    Object.entries(options).filter(([key, value]) => value !== null || !NULLABLE_KEYS.includes(key)),
  );
}

/** An option for streams that is turned off must neither choose a stream, nor be refused for the lack of one. */
function withoutUnusedStreamFlags(given: Options): Options {
  return Object.fromEntries(
    Object.entries(given).filter(([key, value]) => value !== false || !STREAM_FLAGS.includes(key)),
  );
}

function transportFor(given: Options): WorkerOptions['transport'] {
  if (STREAM_ONLY_KEYS.some((key) => key in given)) return 'stream';
  // A stream would bypass the given `fetch`, and with it the certificate, proxy or mock that it stands for.
  return 'fetch' in given && !AUTO_KEYS.some((key) => key in given) ? 'poll' : 'auto';
}

function connection(given: Options, read: ReadVariable): Options {
  const hasOwnRoute = ['proxy', 'fetch', 'webSocket'].some((key) => key in given);
  return {
    ...(!('baseUrl' in given) && { baseUrl: engineUrl(read) }),
    ...(!hasOwnRoute && { proxy: 'env' }),
    ...(!('auth' in given) && credential(given['headers'], read)),
  };
}

/** An empty variable is refused too, because whoever set it did not mean this machine. */
function engineUrl(read: ReadVariable): string {
  const url = parseBaseUrl(read('ENGINE_URL') ?? DEFAULT_URL);
  if (url !== null) return url;
  throw new WorkerOptionsError(`ENGINE_URL must be an http or https URL such as ${DEFAULT_URL}`);
}

/** The key yields to a credential among the headers, which `auth` would replace. */
function credential(headers: unknown, read: ReadVariable): Options {
  const key = hasCredential(plainHeaders(headers)) ? '' : (read('ENGINE_API_KEY') ?? '').trim();
  if (key === '') return {};
  if (!isToken(key))
    throw new WorkerOptionsError('ENGINE_API_KEY must hold one key or token, and nothing else');
  if (typeof headers !== 'function') return { auth: key };
  return {
    headers: async (): Promise<Options> => {
      const own = plainHeaders(await (headers as () => Options | Promise<Options>)());
      return hasCredential(own) ? own : { ...own, authorization: `Bearer ${key}` };
    },
  };
}

function hasCredential(headers: unknown): boolean {
  return (
    isObject(headers) && Object.keys(headers).some((name) => /^(?:authorization|x-api-key)$/i.test(name))
  );
}

function labels(given: Options, read: ReadVariable): Options {
  return {
    ...(!('tenant' in given) && { tenant: label('ENGINE_TENANT', read) }),
    ...(!('module' in given) && { module: label('ENGINE_MODULE', read) }),
  };
}

function label(variable: string, read: ReadVariable): string | null {
  const value = read(variable) ?? '';
  if (value === '') return null;
  if (isName(value)) return value;
  throw new WorkerOptionsError(
    `${variable} must have at most 255 characters, without white space around them`,
  );
}

/** Only a task tells the worker about its channel's `effect`, so the advice cannot come before the first one. */
function adviseToPoll(worker: Pick<Worker, 'on'>, log: (line: string) => unknown): void {
  const advised = new Set<string>();
  worker.on('task', async ({ task: { channel, effect } }) => {
    if (effect !== 'once' || advised.has(channel)) return;
    advised.add(channel);
    await log(
      `the tasks of ${channel} have effect: once, so each one that runs while a stream breaks raises an incident; ` +
        "give their worker transport: 'poll', or name another transport to accept that",
    );
  });
}
