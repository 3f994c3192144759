/**
 * Keeps one connection of one channel open, and knows its state.
 *
 *   connecting --> up <--> down or standby        (any) --stop--> closed
 *
 * - No failure of a broker leaves this file as an exception. It becomes the state `down`, and another attempt follows.
 * - The destination and the secrets are checked for each attempt, so a rotated secret needs no restart.
 * - After `stop` there is no socket or timer left, even if the broker does not answer.
 */
import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { isError } from '../../base/as-error.ts';
import { backoffDelayMs } from '../../base/backoff.ts';
import type { BrokerAddress } from '../../base/broker-address.ts';
import { databaseNowMs } from '../../base/database-time.ts';
import { within } from '../../base/within.ts';
import { authSecret, type PackageAccess, type PackageSecret } from '../../config/package-access.ts';
import type { ChannelEndpoint, ConnectionStatus } from '../../engine/ports/transport.ts';
import type { Log } from '../../engine/telemetry/observe.ts';
import { codeOf, UnsendableError, type BrokerAdapter, type Connection } from './adapter.ts';

const RECONNECT_BACKOFF = { baseDelayMs: 200, maxDelayMs: 5_000, jitter: true } as const;
/** A connection that is lost sooner counts as a failed attempt, so that two clients cannot displace each other quickly. */
const STABLE_MS = 30_000;
const CLOSE_TIMEOUT_MS = 3_000;
const MAX_REASON_LENGTH = 300;

export type BrokerEndpoint = ChannelEndpoint & { readonly broker: BrokerAddress };

/** Reports that another replica has the connection. This replica keeps trying, in order to take over. */
export class StandbyError extends Error {
  override readonly name = 'StandbyError';
}

/** Reports that this replica lacks the channel, or one of its secrets or variables. */
export class UnresolvedError extends Error {
  override readonly name = 'UnresolvedError';
}

export interface LinkOptions<Session> {
  readonly adapter: BrokerAdapter;
  readonly endpoint: BrokerEndpoint;
  readonly direction: ConnectionStatus['direction'];
  readonly access: PackageAccess;
  readonly log: Log;
  readonly open: (connection: Connection) => Promise<Session>;
}

export class Link<Session> {
  readonly #options: LinkOptions<Session>;
  readonly #stopped = new AbortController();
  readonly #attempted = new AbortController();
  #state: Pick<ConnectionStatus, 'state' | 'detail' | 'since'> = {
    state: 'connecting',
    detail: null,
    since: new Date(databaseNowMs()),
  };
  #current: { readonly session: Session; readonly ended: AbortSignal } | Error = new Error('not connected');
  #running: Promise<void> | null = null;

  constructor(options: LinkOptions<Session>) {
    this.#options = options;
    setMaxListeners(0, this.#attempted.signal);
  }

  status(): ConnectionStatus {
    const { adapter, endpoint, direction } = this.#options;
    const { tenant, module, name: channel, bind } = endpoint;
    return { transport: adapter.name, tenant, module, channel, direction, bind, ...this.#state };
  }

  start(): void {
    this.#running ??= this.#run();
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    this.#attempted.abort();
    await this.#running;
  }

  /** Resolves when the first attempt to connect is over. */
  attempted(): Promise<void> {
    return whenAborted(this.#attempted.signal);
  }

  /** @throws Error when the link is down, or goes down before `work` is done. */
  async use(work: (session: Session) => Promise<void>): Promise<void> {
    await this.attempted();
    if (this.#current instanceof Error) throw this.#current;
    await unlessAborted(work(this.#current.session), this.#current.ended);
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopped;
    for (let failures = 1; !signal.aborted; failures += 1) {
      const startedAt = performance.now();
      await this.#connectOnce();
      if (performance.now() - startedAt > STABLE_MS) failures = 1;
      await pause(backoffDelayMs(RECONNECT_BACKOFF, failures, Math.random), signal);
    }
  }

  /** Resolves when the connection has failed, was lost or was stopped, and is closed. */
  async #connectOnce(): Promise<void> {
    const [ended, closed] = [new AbortController(), new AbortController()];
    setMaxListeners(0, ended.signal);
    const lost = (cause: unknown): void => ended.abort(cause ?? new Error('the connection was closed'));
    const stop = (): void => lost(new Error('the channel is stopping'));
    this.#stopped.signal.addEventListener('abort', stop);
    const steps: (() => Promise<unknown>)[] = [];
    // A client library may finish connecting after the attempt was given up.
    const onClose: Connection['onClose'] = (step) =>
      void (closed.signal.aborted ? runSteps([step]) : steps.push(step));
    try {
      const notes = new Map<string, string | null>();
      const detail = (): string | null => [...notes.values()].filter(Boolean).join('; ') || null;
      const note: Connection['note'] = (subject, text) => {
        if (text !== null && text !== notes.get(subject))
          this.#options.log.warn('broker.differs', { ...this.#fields(), reason: text });
        notes.set(subject, text);
        if (this.#state.state === 'up' && !ended.signal.aborted)
          this.#state = { ...this.#state, detail: detail() };
      };
      const differs = (how: string): void => note(how, how);
      const life = { ended: ended.signal, closed: closed.signal, lost, differs, note, onClose };
      const session = await unlessAborted(this.#open(life), ended.signal);
      this.#current = { session, ended: ended.signal };
      this.#enter('up', detail());
      await whenAborted(ended.signal);
    } catch (error) {
      lost(error);
    }
    this.#stopped.signal.removeEventListener('abort', stop);
    const cause: unknown = ended.signal.reason;
    const isOwn = cause instanceof UnsendableError || cause instanceof UnresolvedError;
    this.#current = isOwn ? cause : new Error(reasonOf(cause));
    if (!this.#stopped.signal.aborted)
      this.#enter(cause instanceof StandbyError ? 'standby' : 'down', reasonOf(cause));
    await within(CLOSE_TIMEOUT_MS, runSteps(steps), null);
    closed.abort();
    void runSteps(steps);
  }

  async #open(
    life: Pick<Connection, 'ended' | 'closed' | 'lost' | 'differs' | 'note' | 'onClose'>,
  ): Promise<Session> {
    const { adapter, endpoint, access, open } = this.#options;
    const { auth, broker: address } = endpoint;
    if (endpoint.unresolved !== undefined) throw new UnresolvedError(endpoint.unresolved);
    const url = new URL(endpoint.bind);
    const refusalOf = (other: URL): string | null => access.destinationRefusal(endpoint, other);
    const refusal = refusalOf(url);
    if (refusal !== null) throw new UnsendableError(refusal);
    const secretOf = (found: PackageSecret): string => {
      if (found.ok) return found.secret;
      throw found.isForbidden ? new UnsendableError(found.message) : new UnresolvedError(found.message);
    };
    const login = auth && { user: auth.name, secret: secretOf(authSecret(access, endpoint, auth)) };
    const tls = Object.fromEntries(
      Object.entries(address.tls).map(([key, each]) => [key, secretOf(access.secret(endpoint, each))]),
    );
    const missing = await missingClient(adapter);
    if (missing !== null) throw new Error(missing);
    life.ended.throwIfAborted();
    return open({ url, address, login, tls, refusalOf, ...life });
  }

  #enter(state: 'up' | 'down' | 'standby', detail: string | null): void {
    const before = this.#state;
    this.#state = { state, detail, since: before.state === state ? before.since : new Date(databaseNowMs()) };
    this.#attempted.abort();
    if (before.state === state && before.detail === detail) return;
    const fields = this.#fields();
    if (state === 'down') this.#options.log.error('broker.down', { ...fields, reason: detail });
    else this.#options.log.info(state === 'up' ? 'broker.up' : 'broker.standby', fields);
  }

  #fields(): Readonly<Record<string, string>> {
    const { transport, tenant, module, channel, direction } = this.status();
    return { transport, tenant, module, channel, direction };
  }
}

/** Returns a message that says which library to install for this adapter, or null if none is missing. */
export async function missingClient({ name, client }: BrokerAdapter): Promise<string | null> {
  if (client === null) return null;
  try {
    await client.load();
    return null;
  } catch (error) {
    if (codeOf(error) !== 'ERR_MODULE_NOT_FOUND') throw error;
    return `the ${name} transport needs its client library; run \`npm install ${client.install}\` beside the engine, and restart it`;
  }
}

/** Client libraries name hosts and queues in their messages, but no secret or payload. */
export function reasonOf(error: unknown): string {
  const text = isError(error) ? error.message || String(codeOf(error)) : 'unknown error';
  return text.replaceAll(/\p{Cc}/gu, ' ').slice(0, MAX_REASON_LENGTH);
}

/** Ends early when `signal` aborts. */
export function pause(ms: number, signal: AbortSignal): Promise<void> {
  return sleep(ms, undefined, { signal }).catch(() => {});
}

/** Rejects with the reason of `signal` when that aborts first. */
export function unlessAborted<Result>(work: Promise<Result>, signal: AbortSignal): Promise<Result> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(isError(signal.reason) ? signal.reason : new Error('aborted'));
    if (signal.aborted) abort();
    else signal.addEventListener('abort', abort);
    void work.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort));
  });
}

function whenAborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve();
    else signal.addEventListener('abort', () => resolve(), { once: true });
  });
}

/** Runs the closing steps in reverse order. Their errors are ignored, because closing a broken connection fails. */
async function runSteps(steps: (() => Promise<unknown>)[]): Promise<void> {
  for (let step = steps.pop(); step !== undefined; step = steps.pop())
    await Promise.resolve()
      .then(step)
      .catch(() => {});
}
