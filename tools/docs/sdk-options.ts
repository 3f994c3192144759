/**
 * Writes the table of options into the SDKs' page, whose other parts are not generated. The types demand a row for each option,
 * and most values come from the code that applies them. test/python/parity.test.ts compares the table with Python.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { readClientOptions, type ClientOptions } from '../../worker/options/client-options.ts';
import { readOptions, type WorkerOptions } from '../../worker/options/worker-options.ts';
import { ROOT_DIR } from './code-tables.ts';
import { table } from './markdown.ts';

type Row = readonly [byDefault: string, meaning: string];

const PAGE = 'docs/reference/sdks.md';
const TABLE = /(?<=<!-- prettier-ignore -->\n)(?:\|.*\n)+/;

const noVariables = (): undefined => undefined;
const worker = readOptions({ channels: { any: () => null } }, noVariables);
const client = readClientOptions({}, noVariables);

const sharedRows = {
  baseUrl: ['`ENGINE_URL`', "The engine's address, which may have a path."],
  auth: ['`ENGINE_API_KEY`', 'A key, a token, or a way to get tokens. See [Credentials](#credentials).'],
  proxy: [literal('env'), "A [proxy](#proxies)'s URL, or `'env'` for the usual variables."],
  tls: [
    'none',
    'A client certificate and the trusted authorities, as `{ cert, key, passphrase, ca }` in PEM. Requests for tokens do not use it.',
  ],
  headers: ['none', 'Further headers, or a function that returns them for each request.'],
  fetch: ["the runtime's", 'Makes the HTTP requests. It cannot be combined with `tls` or `proxy`.'],
  parseJson: ["the runtime's", "Parses the engine's responses."],
  stringify: ["the runtime's", 'Writes results and bodies as JSON.'],
} satisfies Partial<Record<keyof WorkerOptions & keyof ClientOptions, Row>>;

const workerRows: Record<Exclude<keyof WorkerOptions, keyof typeof sharedRows>, Row> = {
  channels: [
    'required',
    'Up to 100 channels by name, each with a handler or with [options of its own](#options-of-one-channel).',
  ],
  concurrency: [literal(worker.concurrency), 'How many tasks run at once, at most 10,000.'],
  transport: [
    literal(worker.transport),
    "`'poll'` uses long polls, and `'stream'` a [WebSocket](external-tasks.md#streams-queries-and-sticky-workers). `'auto'` polls only while it cannot open a stream.",
  ],
  workerId: ['random', 'The name that operators see.'],
  lockDuration: [
    "the channel's",
    "How long a crashed worker's task stays locked. If it is too short, a busy event loop loses locks.",
  ],
  classify: [
    'none',
    'Turns any other error of a handler into a `RetryableError`, `NonRetryableError` or `BpmnError`. If it returns undefined, the error counts as retryable.',
  ],
  sendStacks: [literal(worker.sendsStacks), "Sends a failure's [stack and causes](#causes) to the engine."],
  logFailures: [literal(worker.logsFailures), '[Logs](#the-log) each failed attempt.'],
  log: ['standard error', 'A function that gets each entry of the log.'],
  drainTimeout: [
    duration(worker.drainTimeoutMs),
    'How long handlers may go on when the worker [stops](#stopping).',
  ],
  abortGrace: [duration(worker.abortGraceMs), 'How long they then have to react to their `signal`.'],
  unhealthyAfter: [
    duration(worker.unhealthyAfterMs),
    'How long fetches may fail before the worker is [unhealthy](#health).',
  ],
  pollTimeout: [
    duration(worker.pollTimeoutMs),
    "How long a fetch waits for work. The default is lowered to the engine's ceiling.",
  ],
  pollMargin: [
    duration(worker.pollMarginMs),
    'How much longer the worker waits for the response, before it gives the connection up.',
  ],
  callTimeout: [duration(worker.callTimeoutMs), 'The [timeout](#slow-networks) of every other request.'],
  maxBackoff: [duration(worker.maxBackoffMs), 'The longest delay between failed fetches, at least PT0.1S.'],
  tokenMargin: [
    duration(worker.tokenMarginMs),
    "The part of a token's life that is kept for running tasks. Set it to your longest task plus 30 seconds.",
  ],
  release: ['none', 'The digest or id of the [release](#releases) under which the worker registers.'],
  tenant: [
    '`ENGINE_TENANT`',
    'The tenant of that registration. Without `release`, the option is refused and the variable is not read.',
  ],
  module: ['`ENGINE_MODULE`', 'The module of that registration, under the same rule.'],
  queries: [
    'none',
    "A handler for each [query](external-tasks.md#queries). It needs `'stream'`, and `channels` may then be `{}`.",
  ],
  reservedSlots: [
    '1, with queries',
    'How much of `concurrency` is kept free for queries. Nothing is kept if `concurrency` is 1.',
  ],
  stopOnRejection: [
    literal(worker.stopsOnRejection),
    "Stops the worker if the engine [rejects its stream](external-tasks.md#readiness) permanently. It needs `'stream'`.",
  ],
  lazyValues: [
    literal(worker.hasLazyValues),
    'On a stream, parses a large variable only when the handler reads it. Until then, `console.log` shows it as a getter.',
  ],
  valueCacheBytes: [
    `${worker.valueCacheBytes / 2 ** 20} MiB`,
    'A stream keeps this much of large variables, so that the engine need not send them again. 0 turns that off.',
  ],
  webSocket: ["the runtime's, or `ws`", 'A function `(url, headers)` that opens the socket of a stream.'],
};

const clientRows: Record<Exclude<keyof ClientOptions, keyof typeof sharedRows>, Row> = {
  tenant: ['`ENGINE_TENANT`', 'The tenant of each call that names none. It also filters lists.'],
  module: ['`ENGINE_MODULE`', 'The module of each call that names none. It also filters lists.'],
  transport: [
    literal(client.send === null ? 'fetch' : 'auto'),
    "On Node, `'auto'` uses the faster `node:http`. Choose `'fetch'` if your program mocks or wraps the global `fetch`.",
  ],
  batchSends: [
    literal(client.batchesSends),
    'Lets concurrent calls of `send` or `enqueue` share a [request](#batches). It cannot be combined with a function as `headers`.',
  ],
  callTimeout: [
    duration(client.callTimeoutMs),
    'The [timeout](#slow-networks) of one request. Keep it above `sutra.http.max-hold`.',
  ],
  retryFor: [
    duration(client.retryForMs),
    "How long a call is [repeated](#retries-and-errors). A given time counts from the call's start, and the default from its first failure.",
  ],
};

export function sdkPage(): readonly [path: string, text: string] {
  const text = readFileSync(join(ROOT_DIR, PAGE), 'utf8');
  if (!TABLE.test(text)) throw new Error(`${PAGE} has no table of options below "prettier-ignore"`);
  const options = table(
    ['option', 'default', 'meaning'],
    [...group('Both', sharedRows), ...group('Worker', workerRows), ...group('Client', clientRows)],
  );
  return [PAGE, text.replace(TABLE, () => `${options}\n`)];
}

function group(title: string, rows: Readonly<Record<string, Row>>): string[][] {
  return [[`**${title}**`, '', ''], ...Object.entries(rows).map(([name, row]) => [`\`${name}\``, ...row])];
}

function literal(value: unknown): string {
  return `\`${JSON.stringify(value).replaceAll('"', "'")}\``;
}

function duration(ms: number): string {
  const minutes = Math.floor(ms / 60_000);
  return literal(`PT${minutes > 0 ? `${minutes}M` : ''}${(ms % 60_000) / 1_000}S`);
}
