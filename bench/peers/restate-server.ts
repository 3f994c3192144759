/** Restate's server as a process, from the binary in its npm package, with a folder of its own. */
import { spawn, type ChildProcess } from 'node:child_process';
import { statfs } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { onCleanup, stopProcess, temporaryFolder } from '../harness/cleanup.ts';
import type { Backend, Endpoint } from './driven-peer.ts';
import { numberOf, type Settings } from './settings.ts';

/** The `statfs` type of a file system in memory, on which a sync costs nothing. */
const TMPFS = 0x01021994;
const START_MS = 60_000;

export class RestateServer implements Backend {
  readonly database = null;
  readonly hasOwnWorkers = true;
  readonly #parent: string;
  readonly #settings: Settings;
  #adminUrl = '';

  /** @param parent the folder in which the server's data folder is created */
  constructor(parent: string, settings: Settings) {
    this.#parent = parent;
    this.#settings = settings;
  }

  /** @throws Error when the folder is in memory, where nothing is durable and everything is fast */
  async start(): Promise<Endpoint> {
    const { type } = await statfs(this.#parent);
    if (type === TMPFS)
      throw new Error(`${this.#parent} is in memory; name a folder on a disk with --data-dir`);
    // Each start gets a new folder, so that no round pays for compacting the data of the one before.
    const folder = await temporaryFolder(this.#parent);
    const [ingress, admin, fabric] = await freePorts(3);
    const child = spawn(binary(), ['--no-logo'], {
      cwd: folder,
      stdio: ['ignore', 'ignore', 'inherit'],
      env: {
        PATH: process.env['PATH'],
        RESTATE_BASE_DIR: join(folder, 'data'),
        RESTATE_NODE_NAME: 'bench',
        RESTATE_LISTEN_MODE: 'tcp',
        RESTATE_BIND_ADDRESS: `127.0.0.1:${String(fabric)}`,
        RESTATE_ADVERTISED_ADDRESS: `http://127.0.0.1:${String(fabric)}/`,
        RESTATE_INGRESS__BIND_ADDRESS: `127.0.0.1:${String(ingress)}`,
        RESTATE_ADMIN__BIND_ADDRESS: `127.0.0.1:${String(admin)}`,
        RESTATE_DEFAULT_NUM_PARTITIONS: String(numberOf(this.#settings, 'partitions')),
        RESTATE_ROCKSDB_DISABLE_STATISTICS: 'true',
        RESTATE_DISABLE_TELEMETRY: 'true',
        // The server asks GitHub for a newer release, and no setting prevents that. This hides the error when it is offline.
        RESTATE_LOG_FILTER: 'error,octocrab=off',
      },
    });
    onCleanup(() => stopProcess(child, 'SIGKILL'));
    this.#adminUrl = `http://127.0.0.1:${String(admin)}`;
    const url = `http://127.0.0.1:${String(ingress)}`;
    await this.#waitUntilHealthy(child, [`${this.#adminUrl}/health`, `${url}/restate/health`]);
    return { url, adminUrl: this.#adminUrl, pid: child.pid ?? NaN };
  }

  /** Invocations that have no result yet. https://docs.restate.dev/references/sql-introspection */
  async unfinished(): Promise<number> {
    const answer = await fetch(`${this.#adminUrl}/query`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', accept: 'application/json' },
      body: JSON.stringify({
        query: "SELECT count(*) AS open FROM sys_invocation_status WHERE status <> 'completed'",
      }),
    });
    if (!answer.ok)
      throw new Error(`Restate's query answered ${String(answer.status)}: ${await answer.text()}`);
    const { rows } = (await answer.json()) as { rows: { open: number }[] };
    return rows[0]?.open ?? Number.NaN;
  }

  async #waitUntilHealthy(child: ChildProcess, urls: readonly string[]): Promise<void> {
    const giveUpAt = Date.now() + START_MS;
    for (const url of urls) {
      while (!(await isHealthy(url))) {
        if (child.exitCode !== null) throw new Error(`Restate's server ended with ${String(child.exitCode)}`);
        if (Date.now() > giveUpAt) throw new Error(`Restate's server does not answer at ${url}`);
        await sleep(100);
      }
    }
  }
}

async function isHealthy(url: string): Promise<boolean> {
  try {
    const answer = await fetch(url);
    await answer.arrayBuffer();
    return answer.ok;
  } catch {
    return false;
  }
}

/** Finds the server's binary. The package's own command is a wrapper, whose child would survive a kill. */
function binary(): string {
  const require = createRequire(import.meta.url);
  return require.resolve(`@restatedev/restate-server-${process.platform}-${process.arch}/bin/restate-server`);
}

/** All ports stay bound until the last is known, so that they differ. */
async function freePorts(count: number): Promise<readonly number[]> {
  const servers = await Promise.all(
    Array.from({ length: count }, async () => {
      const server = createServer();
      await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
      return server;
    }),
  );
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => new Promise((resolve) => server.close(resolve))));
  return ports;
}
