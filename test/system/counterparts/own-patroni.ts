/** Two PostgreSQL servers under Patroni, with etcd, synchronous replication and Patroni's default timers. */
import { spawn } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from '../../support/engine-process.ts';
import { eventually } from '../../support/eventually.ts';
import { recordEvidence } from '../../support/evidence.ts';
import { folderOf, makeDirectory, serverFolder, user } from '../../support/own-servers.ts';
import { isRunning, killTree, pidsWith } from '../../support/process-tree.ts';

export const hasPatroni = serverFolder !== undefined && ['patroni', 'etcd'].every(folderOf);

const freeAddress = async () => `127.0.0.1:${await freePort()}`;

export class OwnPatroni {
  #directory = makeDirectory();
  #children = new Map();
  #nodes = [];
  #log = '';

  get url() {
    const hosts = this.#nodes.map(({ address }) => address).join(',');
    return `postgres://postgres@${hosts}/postgres?target_session_attrs=read-write`;
  }

  async start() {
    const [etcd, peer] = [await freeAddress(), await freeAddress()];
    this.#spawn('etcd', 'etcd', [
      `--listen-client-urls=http://${etcd}`,
      `--advertise-client-urls=http://${etcd}`,
      `--listen-peer-urls=http://${peer}`,
      `--initial-advertise-peer-urls=http://${peer}`,
      `--initial-cluster=default=http://${peer}`,
    ]);
    for (const name of ['one', 'two']) {
      const node = { name, address: await freeAddress(), api: await freeAddress() };
      this.#nodes.push(node);
      writeFileSync(join(this.#directory, `${name}.yaml`), JSON.stringify(this.#configOf(node, etcd)));
      this.#spawn(name, 'patroni', [`${name}.yaml`]);
      await this.nodeThatIs('primary');
    }
    recordEvidence('patroni');
  }

  /** Waits for a node that is the `primary`, or the `synchronous` standby. */
  nodeThatIs(role) {
    const isIt = ({ api }) =>
      fetch(`http://${api}/${role}`, { method: 'OPTIONS' }).then(
        ({ ok }) => ok,
        () => false,
      );
    const find = async () => this.#nodes[(await Promise.all(this.#nodes.map(isIt))).indexOf(true)];
    return eventually(find, () => `a node is ${role}:\n${this.#log}`, 180_000);
  }

  async switchOver(primary, standby) {
    const body = JSON.stringify({ leader: primary.name, candidate: standby.name });
    return (await fetch(`http://${primary.api}/switchover`, { method: 'POST', body })).text();
  }

  /** Kills Patroni and its server, as the loss of their machine would. The other node must wait for the leader's key to expire. */
  async kill(name) {
    const child = this.#children.get(name);
    this.#children.delete(name);
    if (isRunning(child)) await killTree(child.pid);
    // Patroni detaches its server.
    for (const pid of pidsWith(`postgres -D ${join(this.#directory, name)} `)) await killTree(pid);
    child.stderr.destroy();
  }

  async stop() {
    for (const name of [...this.#children.keys()]) await this.kill(name);
    rmSync(this.#directory, { recursive: true, force: true });
  }

  #spawn(name, program, args) {
    const env = { PATH: process.env['PATH'], HOME: this.#directory };
    const child = spawn(program, args, {
      cwd: this.#directory,
      env,
      stdio: ['ignore', 'ignore', 'pipe'],
      ...user,
    });
    child.stderr.on('data', (chunk) => (this.#log = `${this.#log}${name}: ${chunk}`.slice(-4_000)));
    this.#children.set(name, child);
  }

  #configOf({ name, address, api }, etcd) {
    return {
      scope: 'sutra',
      name,
      etcd3: { host: etcd },
      restapi: { listen: api, connect_address: api },
      watchdog: { mode: 'off' },
      bootstrap: {
        dcs: { synchronous_mode: true },
        initdb: [{ encoding: 'UTF8' }, { locale: 'C' }, { auth: 'trust' }],
      },
      postgresql: {
        listen: address,
        connect_address: address,
        bin_dir: serverFolder,
        data_dir: join(this.#directory, name),
        basebackup: [{ checkpoint: 'fast' }],
        authentication: { superuser: { username: 'postgres' }, replication: { username: 'replicator' } },
        parameters: { unix_socket_directories: this.#directory, fsync: 'off' },
      },
    };
  }
}
