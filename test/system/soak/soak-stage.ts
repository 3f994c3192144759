/** The processes of a soak run: NATS, two replicas of the build, and two worker programs. The first replica is never killed. */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { natsPeer } from '../../support/broker-peers.ts';
import { keysEnv } from '../../support/encryption.ts';
import { EngineProcess, freePort } from '../../support/engine-process.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { SHORT_GRACE } from '../../support/locks.ts';
import { LOGIN, OwnBroker } from '../../support/own-brokers.ts';
import { shortLifeArguments } from '../../support/program.ts';
import { RetryLoadClient } from '../../support/retry-load-client.ts';
import type { Memory } from './check.ts';
import type { Ledger } from './ledger.ts';
import { soakPackage } from './soak-package.ts';

export const VICTIMS = ['replica', 'stream', 'poll', 'broker', 'replica'] as const;

const pathOf = (relative: string) => fileURLToPath(new URL(relative, import.meta.url));
const SUTRA = pathOf('../../../dist/bin/sutra.js');

export class SoakStage {
  /** Speaks to the replica that is never killed. */
  client: RetryLoadClient;
  peer: Awaited<ReturnType<typeof natsPeer>>;
  readonly replicas: EngineProcess[] = [];
  readonly #broker = new OwnBroker('nats');
  readonly #workers = new Map();
  readonly #ledger: Ledger;
  readonly #lockDuration: string;
  #sampleCount = 0;

  constructor(ledger: Ledger, lockDuration: string) {
    this.#lockDuration = lockDuration;
    this.#ledger = ledger;
  }

  async start(databaseEnv): Promise<void> {
    await this.#startBroker();
    const env = {
      ...databaseEnv,
      ...keysEnv('k1'),
      BROKER_PASSWORD: LOGIN.password,
      ...SHORT_GRACE,
      SUTRA_OUTBOX_RETRY_BASE_DELAY: 'PT0.2S',
    };
    const probed = ['--expose-gc', '--import', new URL('memory-probe.js', import.meta.url).href, SUTRA];
    for (const command of [probed, [...shortLifeArguments, SUTRA]])
      this.replicas.push(new EngineProcess(await freePort(), env, command));
    await Promise.all(this.replicas.map((replica) => replica.start()));
    this.client = new RetryLoadClient(this.replicas[0].url);
    await new TestEngine(this.replicas[0], null).deploy(soakPackage(this.#natsUrl));
    await Promise.all([this.#startWorker('stream'), this.#startWorker('poll')]);
  }

  /** SIGKILL, and a new start. */
  async kill(victim: (typeof VICTIMS)[number]): Promise<void> {
    if (victim === 'replica') {
      await this.replicas[1].kill();
      await this.replicas[1].start();
    } else if (victim === 'broker') {
      await this.#broker.halt();
      await this.peer.close();
      await this.#startBroker();
    } else {
      await this.#killWorker(victim);
      await this.#startWorker(victim);
    }
  }

  async sampleMemory(): Promise<Memory> {
    const [steady] = this.replicas;
    this.#sampleCount += 1;
    process.kill(steady.pid, 'SIGUSR2');
    const line = new RegExp(`^memory ${this.#sampleCount} (\\d+) (\\d+)\n`, 'm');
    const [, live, resident] = await eventually(() => line.exec(steady.errors));
    return { liveMib: Math.round(live / 2 ** 20), residentMib: Math.round(resident / 2 ** 20) };
  }

  async stop(): Promise<void> {
    this.client?.close();
    await Promise.all([
      ...[...this.#workers.keys()].map((transport) => this.#killWorker(transport)),
      ...this.replicas.map((replica) => replica.kill()),
      this.peer?.close(),
    ]);
    await this.#broker.remove();
  }

  get #natsUrl(): string {
    return `nats://127.0.0.1:${this.#broker.port}`;
  }

  async #startBroker(): Promise<void> {
    await this.#broker.start();
    this.peer = await natsPeer(this.#natsUrl, LOGIN);
    await this.peer.listen('confirmations', ({ id, body }) => this.#ledger.confirm(id, body));
  }

  async #startWorker(transport: string): Promise<void> {
    const args = [transport, this.#lockDuration, this.#ledger.file, ...this.replicas.map(({ url }) => url)];
    const child = fork(pathOf('soak-worker.js'), args, { execArgv: shortLifeArguments, env: {} });
    this.#workers.set(transport, child);
    await new Promise((resolve, reject) => {
      child.once('message', resolve).once('exit', () => reject(new Error('a worker ended at its start')));
    });
  }

  async #killWorker(transport: string): Promise<void> {
    const child = this.#workers.get(transport);
    this.#workers.delete(transport);
    if (child.kill('SIGKILL')) await once(child, 'exit');
  }
}
