/** The options of a client, with their defaults. */
import type { Place } from '../client/client-types.ts';
import type { Stringify } from '../http/body.ts';
import { nodeHttp, type SendRequest } from '../http/node-http.ts';
import { environmentVariable } from '../http/node-modules.ts';
import type { ReadVariable } from '../http/proxy.ts';
import { wholeJson } from '../http/whole-json.ts';
import { logToConsole } from '../warn-once.ts';
import {
  CONNECTION_KEYS,
  readConnection,
  readPlace,
  type Connection,
  type ConnectionOptions,
} from './connection-options.ts';
import { OptionsReader } from './options-reader.ts';

export interface ClientOptions extends ConnectionOptions {
  /** One request times out after this long. A channel may hold a request for 30 seconds. Default: PT40S, or longer while its data moves. */
  readonly callTimeout?: string;
  /** A call is repeated for this long while the engine is unavailable. Default: PT30S from its first failure. */
  readonly retryFor?: string;
  /** With `auto`, a client on Node uses the faster `node:http`, unless the option `fetch` is given. Default: `auto`. */
  readonly transport?: 'fetch' | 'auto';
  /** Concurrent calls of `send` share a request, each with its own key, answer and error. Default: true, unless `headers` is a function. */
  readonly batchSends?: boolean;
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
}

/** @throws WorkerOptionsError */
export function readClientOptions(
  options: unknown,
  read: ReadVariable = environmentVariable,
): ClientSettings {
  const reader = OptionsReader.of('client', options);
  reader.refuseUnknown([...CONNECTION_KEYS, 'callTimeout', 'retryFor', 'transport', 'batchSends']);
  const place = readPlace(reader, read);
  const connection = readConnection(reader, read);
  const callTimeoutMs = reader.duration('callTimeout', 1) ?? 40_000;
  const retryForMs = reader.duration('retryFor', 0) ?? 30_000;
  const transport = reader.oneOf('transport', ['fetch', 'auto']) ?? 'auto';
  const mayUseNode = transport === 'auto' && !reader.has('fetch') && !reader.has('tls');
  const batchesSends = readBatchSends(reader);
  reader.finish();
  return {
    ...connection,
    stringify: connection.stringify ?? ((value) => wholeJson(value, logToConsole)),
    place,
    callTimeoutMs,
    callStallMs: reader.has('callTimeout') ? undefined : callTimeoutMs,
    retryForMs,
    isRetryForAsked: reader.has('retryFor'),
    batchesSends,
    send: mayUseNode && connection.proxy === null ? nodeHttp(connection.baseUrl) : null,
  };
}

/** A batch shares its headers, and a function may give each call its own. */
function readBatchSends(reader: OptionsReader): boolean {
  const mayBatch = typeof reader.value('headers') !== 'function';
  const isOn = reader.flag('batchSends') ?? mayBatch;
  if (isOn && !mayBatch)
    reader.refuse(
      'batchSends',
      'cannot be combined with a function as headers, because a batch shares its headers',
    );
  return isOn;
}
