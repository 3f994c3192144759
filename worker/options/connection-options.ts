/** The options that a worker and a client share, with their defaults. Most of these come from the environment. */
import { messageOf } from '../errors.ts';
import { fetchAnyPort, fetchWith, tlsProblem, type TlsOptions } from '../http/any-port.ts';
import { isToken, type Auth } from '../http/auth.ts';
import type { Stringify } from '../http/body.ts';
import type { HeaderSource } from '../http/http-call.ts';
import { proxyChoice, unusedProxyAdvice, type ChooseProxy, type ReadVariable } from '../http/proxy.ts';
import { isObject } from '../task.ts';
import { isName, MAX_NAME_LENGTH, type OptionsReader } from './options-reader.ts';

export interface ConnectionOptions {
  /** The engine's address, which may have a path. Default: `ENGINE_URL`, or else `http://127.0.0.1:8080`. */
  readonly baseUrl?: string | undefined;
  /** A key, a token, a function that returns one, or OAuth client credentials. Null sends none. Default: `ENGINE_API_KEY`. */
  readonly auth?: Auth | null | undefined;
  /** The tenant of a client's calls, or of a worker's `release`. Null names none. Default: `ENGINE_TENANT`. */
  readonly tenant?: string | null | undefined;
  /** The module of a client's calls, or of a worker's `release`. Null names none. Default: `ENGINE_MODULE`. */
  readonly module?: string | null | undefined;
  /** Every call gets these headers, such as those for a proxy. A function is called for each. */
  readonly headers?: HeaderSource;
  /** Default: the runtime's. */
  readonly fetch?: typeof fetch;
  /** This has a client certificate, and the authorities by which the engine is trusted. It excludes the option `fetch`. */
  readonly tls?: TlsOptions;
  /** A proxy's URL, or null for none. Default: `'env'`, which reads `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY`. */
  readonly proxy?: string | null | undefined;
  /** Reads every answer of the engine. Default: `JSON.parse`, which rounds numbers beyond 2^53. */
  readonly parseJson?: (text: string) => unknown;
  /** Writes results. Default: `JSON.stringify`. */
  readonly stringify?: Stringify;
}

export interface Connection {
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

export const CONNECTION_KEYS = [
  'baseUrl',
  'auth',
  'tenant',
  'module',
  'headers',
  'fetch',
  'tls',
  'proxy',
  'parseJson',
  'stringify',
] as const satisfies readonly (keyof ConnectionOptions)[];

const DEFAULT_URL = 'http://127.0.0.1:8080';
/** The fields of client credentials, of which the first three are required. */
const CLIENT_KEYS = ['tokenUrl', 'clientId', 'clientSecret', 'scope', 'audience'] as const;
/** These options open connections themselves, so they would bypass a proxy. */
const OWN_ROUTE_KEYS = ['fetch', 'webSocket'];

export function readConnection(reader: OptionsReader, read: ReadVariable): Connection {
  const baseUrl = readBaseUrl(reader, read);
  const send = reader.callable<typeof fetch>('fetch') ?? fetchAnyPort(fetch);
  const tls = readTls(reader, baseUrl);
  const chooseProxy = readProxy(reader, baseUrl);
  const isProxyUnused = chooseProxy === null && !reader.has('fetch');
  return {
    baseUrl,
    ...readCredentials(reader, read),
    fetch: fetchWith(baseUrl, tls, chooseProxy, send),
    proxy: chooseProxy?.(new URL(baseUrl)) ?? null,
    adviceFor: isProxyUnused ? unusedProxyAdvice : (): string => '',
    parseJson: reader.callable<(text: string) => unknown>('parseJson') ?? JSON.parse,
    stringify: reader.callable<Stringify>('stringify'),
  };
}

export function readPlace(
  reader: OptionsReader,
  read: ReadVariable,
): { readonly tenant?: string; readonly module?: string } {
  const tenant = readLabel(reader, 'tenant', 'ENGINE_TENANT', read);
  const module = readLabel(reader, 'module', 'ENGINE_MODULE', read);
  return { ...(tenant !== null && { tenant }), ...(module !== null && { module }) };
}

function readLabel(reader: OptionsReader, key: string, variable: string, read: ReadVariable): string | null {
  if (reader.has(key)) return reader.value(key) === null ? null : reader.name(key);
  const value = read(variable) ?? '';
  if (isName(value)) return value;
  if (value !== '')
    reader.refuse(
      variable,
      `must have at most ${MAX_NAME_LENGTH} characters, without white space around them`,
    );
  return null;
}

/** An empty variable is refused too, because whoever set it did not mean this machine. */
function readBaseUrl(reader: OptionsReader, read: ReadVariable): string {
  const isGiven = reader.has('baseUrl');
  const url = parseBaseUrl(isGiven ? reader.value('baseUrl') : (read('ENGINE_URL') ?? DEFAULT_URL));
  if (url === null)
    reader.refuse(isGiven ? 'baseUrl' : 'ENGINE_URL', `must be an http or https URL such as ${DEFAULT_URL}`);
  return url ?? '';
}

/** Returns the URL without a slash at its end, or null if it cannot be an engine's address. */
function parseBaseUrl(value: unknown): string | null {
  try {
    const { protocol, search, hash, href } = new URL(typeof value === 'string' ? value : '');
    return protocol.startsWith('http') && search === '' && hash === '' ? href.replace(/\/+$/, '') : null;
  } catch {
    return null;
  }
}

function readTls(reader: OptionsReader, baseUrl: string): TlsOptions | null {
  const value = reader.value('tls');
  if (value === undefined) return null;
  if (isObject(value)) reader.nested('tls', value).refuseUnknown(['cert', 'key', 'passphrase', 'ca']);
  const problem = isObject(value) ? tlsProblem(value) : 'must be an object of cert, key, passphrase and ca';
  if (problem !== null) reader.refuse('tls', problem);
  if (reader.has('fetch')) reader.refuse('tls', 'has no effect together with fetch');
  if (baseUrl.startsWith('http:')) reader.refuse('tls', 'needs a baseUrl that begins with https');
  return value;
}

function readProxy(reader: OptionsReader, baseUrl: string): ChooseProxy | null {
  const ownRoutes = OWN_ROUTE_KEYS.filter((key) => reader.has(key));
  const byDefault = ownRoutes.length === 0 ? 'env' : null;
  const option = reader.has('proxy') ? reader.value('proxy') : byDefault;
  if (option === null || baseUrl === '') return null;
  for (const key of ownRoutes) reader.refuse('proxy', `has no effect together with ${key}`);
  try {
    const choose = proxyChoice(option);
    // This throws for a wrong variable, which would otherwise fail every call.
    choose?.(new URL(baseUrl));
    return choose;
  } catch (error) {
    reader.refuse('proxy', `cannot be used: ${messageOf(error)}`);
    return null;
  }
}

/** The key of the environment yields to a credential among the headers, which `auth` would replace. */
function readCredentials(reader: OptionsReader, read: ReadVariable): Pick<Connection, 'auth' | 'headers'> {
  const headers = readHeaders(reader);
  if (reader.has('auth')) return { auth: readAuth(reader), headers };
  const key = hasCredential(headers) ? '' : (read('ENGINE_API_KEY') ?? '').trim();
  if (key === '') return { auth: null, headers };
  if (!isToken(key)) reader.refuse('ENGINE_API_KEY', 'must hold one key or token, and nothing else');
  if (typeof headers !== 'function') return { auth: key, headers };
  return {
    auth: null,
    headers: async () => {
      const own = await headers();
      return hasCredential(own) ? own : { ...own, authorization: `Bearer ${key}` };
    },
  };
}

function hasCredential(headers: unknown): boolean {
  return (
    isObject(headers) && Object.keys(headers).some((name) => /^(?:authorization|x-api-key)$/i.test(name))
  );
}

function readAuth(reader: OptionsReader): Auth | null {
  const value = reader.value('auth');
  if (isObject(value)) {
    const fields = reader.nested('auth', value);
    fields.refuseUnknown(CLIENT_KEYS);
    for (const [index, key] of CLIENT_KEYS.entries()) {
      const isFine =
        index < 3 || fields.has(key) ? typeof value[key] === 'string' && value[key] !== '' : true;
      if (!isFine) fields.refuse(key, 'must be a string that is not empty');
    }
  } else if (value !== null && typeof value !== 'function' && !isToken(value)) {
    reader.refuse('auth', 'must be a key or token, a function that returns one, or client credentials');
  }
  return value as Auth | null;
}

function readHeaders(reader: OptionsReader): HeaderSource {
  const value = plainHeaders(reader.value('headers'));
  if (value === undefined) return {};
  if (typeof value === 'function')
    return async () => plainHeaders(await (value as () => Promise<Record<string, string>>)());
  const isMap = isObject(value) && Object.values(value).every((text) => typeof text === 'string');
  if (!isMap) reader.refuse('headers', 'must be an object of texts, or a function that gives one');
  return value as HeaderSource;
}

/** The entries of a `Headers` or a `Map` are not its properties, so they would otherwise be lost. */
function plainHeaders<Given>(headers: Given): Given | Record<string, string> {
  return isObject(headers) && Symbol.iterator in headers
    ? Object.fromEntries(headers as Iterable<[string, string]>)
    : headers;
}
