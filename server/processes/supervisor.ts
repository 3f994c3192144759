/**
 * Runs several replicas behind one port, each as a child process. It runs no engine itself. `node:cluster` accepts the
 * connections and deals them out in turn.
 *
 * S1 If a process fails during the first start, all are stopped, and the supervisor ends with that process's exit code.
 * S2 Later, a process that ends is started again, with backoff. If such a start fails while no other process serves, the
 *    supervisor ends too, as a single engine would.
 * S3 A process that has not answered for a minute is killed, because no probe from outside can see it.
 * S4 No process outlives the supervisor: `node:cluster` ends a process whose channel closes.
 */
import cluster, { type Worker } from 'node:cluster';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { growingDelayMs } from '../../base/backoff.ts';
import { EngineError } from '../../base/engine-error.ts';
import { getOrAdd } from '../../base/get-or-add.ts';
import { listenAddress } from '../../base/http/loopback.ts';
import { within } from '../../base/within.ts';
import type { LiveSettings, SettingsState } from '../../config/ceilings.ts';
import type { Question } from '../../engine/ports/siblings.ts';
import { createLog } from '../../engine/telemetry/log.ts';
import { Lifecycle } from '../lifecycle.ts';
import type { ToProcess, ToSupervisor } from './messages.ts';

/** The backoff for restarts; both values are guesses. A process that lives for the longest delay has recovered. */
const FIRST_DELAY_MS = 100;
const MAX_DELAY_MS = 30_000;
/** Pings are counted, not timed, so that a pause of the whole machine kills nothing. */
const PING_MS = 2_000;
const MAX_MISSED_PINGS = 30;
/** A process has 2 s for its probe of the database, and an orchestrator usually waits for 3 s. */
const ANSWER_MS: Readonly<Record<Question, number>> = { readiness: 2_500, metrics: 5_000 };
/** The supervisor waits this long for a process to stop, which is more than the process's own limit of 30 s. */
const STOP_MS = 35_000;

export interface SupervisorOptions {
  readonly count: number;
  /** The arguments of the command that calls `joinSupervisor`. */
  readonly args: readonly string[];
  readonly live: LiveSettings;
}

/** A slot holds one child process. A restarted process takes over the slot of the one that ended. */
interface Slot {
  readonly number: number;
  worker: Worker | null;
  state: 'starting' | 'serving' | 'stopping';
  missedPings: number;
  failureCount: number;
}

export class Supervisor {
  readonly lifecycle: Lifecycle;
  readonly #options: SupervisorOptions;
  readonly #log = createLog();
  readonly #slots: readonly Slot[];
  readonly #openQuestions = new Map<Question, Promise<readonly unknown[]>>();
  readonly #awaited = new Map<number, (report: unknown) => void>();
  #lastQuestionId = 0;
  #port = 0;
  #isStarted = false;

  /** @throws EngineError SUTRA.CONFIG.PROCESSES_UNAVAILABLE */
  constructor(options: SupervisorOptions) {
    if (options.live.settings.datasource.url === null)
      throw unavailable(
        'needs PostgreSQL, because only one process can open the embedded database: set SUTRA_DATASOURCE_URL',
      );
    if (!cluster.isPrimary) throw unavailable('cannot run under a process manager that uses cluster mode');
    this.#options = options;
    this.#slots = Array.from({ length: options.count }, (_, index) => ({
      number: index + 1,
      worker: null,
      state: 'starting',
      missedPings: 0,
      failureCount: 0,
    }));
    const steps = [{ name: 'processes', run: () => this.#stop() }];
    this.lifecycle = new Lifecycle({ steps, log: this.#log, limitMs: STOP_MS });
  }

  /** Resolves with the engine's address when all processes serve. Never settles if one fails (S1). */
  async start(): Promise<string> {
    const { args, live } = this.#options;
    cluster.setupPrimary({ args: [...args], serialization: 'advanced' });
    process.once('exit', () => this.#slots.forEach(({ worker }) => worker?.process.kill('SIGKILL')));
    live.onReload((reload) => this.#slots.forEach((slot) => send(slot, { kind: 'reload', reload })));
    this.#port = live.settings.http.port || (await freePort(live.settings.http.host));
    let url = '';
    // The first process starts alone, so that only one migrates and an error is printed once.
    for (const slots of [this.#slots.slice(0, 1), this.#slots.slice(1)])
      [url = url] = await Promise.all(slots.map((slot) => this.#launch(slot)));
    this.#isStarted = true;
    setInterval(() => this.#ping(), PING_MS);
    return url;
  }

  #launch(slot: Slot): Promise<string> {
    return new Promise((resolve) => {
      if (this.lifecycle.isStopping) return;
      const worker = cluster.fork();
      const startedAt = performance.now();
      Object.assign(slot, { worker, state: 'starting', missedPings: 0 });
      worker.on('message', (message: ToSupervisor) => {
        this.#receive(slot, message);
        if (message.kind === 'ready') resolve(message.url);
      });
      const ended = (code: number | null, signal: string | null): void => {
        if (slot.worker !== worker) return;
        if (performance.now() - startedAt > MAX_DELAY_MS) slot.failureCount = 0;
        this.#ended(slot, code, signal);
      };
      worker.once('exit', ended);
      // A process that could not be spawned emits no `exit`. Other errors come from messages to a process that is ending.
      worker.on('error', (error) => {
        if (worker.process.pid === undefined) ended(null, error.message);
      });
    });
  }

  #receive(slot: Slot, message: ToSupervisor): void {
    switch (message.kind) {
      case 'hello':
        return send(slot, { kind: 'start', state: this.#state() });
      case 'ready':
      case 'stopping':
        slot.state = message.kind === 'ready' ? 'serving' : 'stopping';
        return;
      case 'pong':
        slot.missedPings = 0;
        return;
      case 'report':
        return this.#awaited.get(message.id)?.(message.report);
      case 'ask': {
        const { question } = message;
        void this.#askAll(question).then((reports) => send(slot, { kind: 'reports', question, reports }));
      }
    }
  }

  #state(): SettingsState {
    const { settings, entries, lastReload } = this.#options.live;
    return { settings: { ...settings, http: { ...settings.http, port: this.#port } }, entries, lastReload };
  }

  #ended(slot: Slot, code: number | null, signal: string | null): void {
    const fields = { processNumber: slot.number, processId: slot.worker?.process.pid, code, signal };
    slot.worker = null;
    if (this.lifecycle.isStopping) return;
    const isAlone = !this.#slots.some(({ worker, state }) => worker !== null && state === 'serving');
    if (!this.#isStarted || (slot.state === 'starting' && code !== null && isAlone)) {
      this.#log.error('process.start-failed', fields);
      void this.lifecycle.shutdown('start failed').then(() => process.exit(code || 1));
      return;
    }
    slot.failureCount += 1;
    const restartInMs = growingDelayMs(slot.failureCount, FIRST_DELAY_MS, MAX_DELAY_MS);
    this.#log.error('process.ended', { ...fields, restartInMs });
    setTimeout(() => void this.#launch(slot), restartInMs);
  }

  #ping(): void {
    for (const slot of this.#slots) {
      // A starting process is not pinged, because it may be compiling a large model or waiting for a migration.
      if (slot.worker === null || slot.state === 'starting') continue;
      slot.missedPings += 1;
      send(slot, { kind: 'ping' });
      if (slot.missedPings <= MAX_MISSED_PINGS) continue;
      this.#log.error('process.unresponsive', { processNumber: slot.number });
      slot.worker.process.kill('SIGKILL');
    }
  }

  /** Asks all processes a question. Concurrent callers with the same question share the answers. */
  #askAll(question: Question): Promise<readonly unknown[]> {
    return getOrAdd(this.#openQuestions, question, () =>
      Promise.all(this.#slots.map((slot) => this.#ask(slot, question))).finally(() =>
        this.#openQuestions.delete(question),
      ),
    );
  }

  async #ask(slot: Slot, question: Question): Promise<unknown> {
    // A process that hangs is skipped, so that it does not slow down every probe.
    if (slot.worker === null || slot.state !== 'serving' || slot.missedPings > 2) return null;
    this.#lastQuestionId += 1;
    const id = this.#lastQuestionId;
    const answered = new Promise((resolve) => this.#awaited.set(id, resolve));
    send(slot, { kind: 'question', id, question });
    return within(ANSWER_MS[question], answered, null).finally(() => this.#awaited.delete(id));
  }

  /** @throws Error if a process has left work unfinished */
  async #stop(): Promise<void> {
    const wereClean = await Promise.all(
      this.#slots.map(async ({ worker, state }) => {
        if (worker === null) return true;
        const ended = new Promise((resolve) => worker.once('exit', resolve));
        worker.process.kill('SIGTERM');
        return (await ended) === 0 || state === 'starting';
      }),
    );
    if (wereClean.includes(false)) throw new Error('a process has not stopped cleanly');
  }
}

function unavailable(reason: string): EngineError {
  return new EngineError('SUTRA.CONFIG.PROCESSES_UNAVAILABLE', `--processes ${reason}`);
}

function send({ worker }: Slot, message: ToProcess): void {
  // A process that has ended meanwhile needs no message.
  worker?.send(message, () => {});
}

/** Picks a port for port 0, which would otherwise change whenever all processes are down. The first process reports errors. */
async function freePort(host: string): Promise<number> {
  const server = createServer().listen(listenAddress({ host, port: 0 }));
  try {
    await once(server, 'listening');
    return (server.address() as AddressInfo).port;
  } catch {
    return 0;
  } finally {
    server.close();
  }
}
