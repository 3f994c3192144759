/** A PostgreSQL server, a small disk, a PgBouncer and an nginx of a test's own, for what must not be done to the shared server. */
import assert from 'node:assert/strict';
import { execFile, execFileSync, spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, existsSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import pg from 'pg';
import { freePort } from './engine-process.ts';
import { recordEvidence } from './evidence.ts';
import { freezeTrees, isRunning, killTree, signalEach } from './process-tree.ts';

const DEBIAN = '/usr/lib/postgresql';
const folders = [
  ...(process.env['PATH'] ?? '').split(delimiter),
  '/usr/sbin',
  ...(existsSync(DEBIAN) ? readdirSync(DEBIAN).map((version) => join(DEBIAN, version, 'bin')) : []),
];
export const folderOf = (program: string) => folders.find((folder) => existsSync(join(folder, program)));

/** One folder for all of PostgreSQL's programs, so that they have one version. */
export const serverFolder = folders.find((folder) =>
  ['initdb', 'postgres', 'pg_basebackup', 'pg_dump', 'pg_restore'].every((name) =>
    existsSync(join(folder, name)),
  ),
);

export const hasPgBouncer = folderOf('pgbouncer') !== undefined;
export const hasNginx = folderOf('nginx') !== undefined;
export const hasServerPrograms = serverFolder !== undefined && folderOf('openssl') !== undefined;

/** No server runs as root. */
const idOf = (flag: string) => Number(spawnSync('id', [flag, 'nobody'], { encoding: 'utf8' }).stdout);
export const user = process.getuid?.() === 0 ? { uid: idOf('-u'), gid: idOf('-g') } : undefined;

export function makeDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'sutra-server-'));
  if (user !== undefined) chownSync(directory, user.uid, user.gid);
  return directory;
}

function pathOf(program: string): string {
  return join(
    (/^(?:openssl|pgbouncer|nginx)$/.test(program) ? folderOf(program) : serverFolder) ?? '',
    program,
  );
}

/** Resolves when the server has written `ready` to its log. */
function launch(program: string, args: string[], cwd: string, ready: RegExp): Promise<ChildProcess> {
  const child = spawn(pathOf(program), args, { cwd, stdio: ['ignore', 'ignore', 'pipe'], ...user });
  let log = '';
  return new Promise((resolve, reject) => {
    child.stderr.on('data', (chunk: Buffer) => {
      log = (log + chunk.toString()).slice(-4_000);
      if (ready.test(log)) resolve(child);
    });
    child.once('error', reject).once('exit', () => reject(new Error(`${program} ended: ${log}`)));
  });
}

async function end(child: ChildProcess, signal: NodeJS.Signals, directory: string): Promise<void> {
  if (isRunning(child) && child.kill(signal)) await once(child, 'exit');
  rmSync(directory, { recursive: true, force: true });
}

/** Runs statements, each by itself, on a connection with the server's defaults. Gives the rows of the last. */
export async function sql(url: string, ...texts: string[]): Promise<Record<string, unknown>[]> {
  const client = new pg.Client(url);
  // If the server dies, the query rejects. The same error as an event would be an uncaught exception.
  client.on('error', () => {});
  await client.connect();
  try {
    let rows: Record<string, unknown>[] = [];
    for (const text of texts) ({ rows } = await client.query<Record<string, unknown>>(text));
    return rows;
  } finally {
    await client.end();
  }
}

const mayMount = (owner: typeof user) =>
  spawnSync('unshare', ['-rm', 'mount', '-t', 'tmpfs', 'tmpfs', tmpdir()], { ...owner }).status === 0;
export const canMountDisks = (): boolean => mayMount(user) && mayMount(undefined);

/** A tmpfs in a mount namespace of its own, which goes with the process that holds it. */
export class SmallDisk {
  readonly path: string;
  readonly #holder: ChildProcess;
  readonly #mountPoint = makeDirectory();
  readonly #owner: typeof user;

  private constructor(owner: typeof user) {
    const script = 'mount -t tmpfs -o size=128m tmpfs "$0" && echo mounted && exec cat';
    this.#owner = owner;
    this.#holder = spawn('unshare', ['-rm', 'sh', '-c', script, this.#mountPoint], { ...owner });
    this.path = `/proc/${this.#holder.pid}/root${this.#mountPoint}`;
  }

  static async mount(usedBy: 'server' | 'test'): Promise<SmallDisk> {
    const disk = new SmallDisk(usedBy === 'server' ? user : undefined);
    await once(disk.#holder.stdout as NodeJS.EventEmitter, 'data');
    recordEvidence('tmpfs');
    return disk;
  }

  /** Moves the folder onto the disk, and leaves a link. */
  take(folder: string): void {
    execFileSync('mv', [folder, join(this.path, 'folder')], { ...this.#owner });
    symlinkSync(join(this.path, 'folder'), folder);
  }

  fill(): void {
    spawnSync('sh', ['-c', 'cat /dev/zero >>ballast'], { cwd: this.path, ...this.#owner });
  }

  free(): void {
    execFileSync('rm', ['ballast'], { cwd: this.path, ...this.#owner });
  }

  unmount(): Promise<void> {
    return end(this.#holder, 'SIGTERM', this.#mountPoint);
  }
}

/** It has a self-signed certificate for `localhost`. `postgres` needs no password, `tls_only` needs TLS, and `by_cert` a certificate. */
export class OwnPostgres {
  readonly directory = makeDirectory();
  port = 0;
  #child: ChildProcess | null = null;

  #args: string[] = [];
  #frozen: number[] = [];

  static async start(
    disks: { base?: SmallDisk; pg_wal?: SmallDisk } = {},
    settings = {},
  ): Promise<OwnPostgres> {
    const server = new OwnPostgres();
    await server.run('initdb', '-D', 'data', '-U', 'postgres', '-E', 'UTF8', '--locale=C', '--no-sync');
    for (const [folder, disk] of Object.entries(disks)) disk.take(server.file(`data/${folder}`));
    for (const name of ['localhost', 'by_cert']) {
      const files = ['-keyout', `${name}.key`, '-out', `${name}.crt`, '-subj', `/CN=${name}`];
      await server.run(
        'openssl',
        ...'req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256'.split(' '),
        ...files,
      );
    }
    const rules = [
      'local all all trust',
      'host all,replication postgres all trust',
      'hostnossl all tls_only all reject',
      'hostssl all by_cert all cert',
      'host all all all scram-sha-256',
    ];
    writeFileSync(server.file('data/pg_hba.conf'), rules.join('\n'));
    await server.#launch({
      ...settings,
      ssl: 'on',
      ssl_cert_file: server.file('localhost.crt'),
      ssl_key_file: server.file('localhost.key'),
      ssl_ca_file: server.file('by_cert.crt'),
    });
    recordEvidence('initdb');
    return server;
  }

  /** A streaming standby of this server, without TLS. */
  async startStandby(settings: Record<string, string> = {}): Promise<OwnPostgres> {
    const standby = new OwnPostgres();
    await standby.run(
      'pg_basebackup',
      '-d',
      this.url(),
      '-D',
      'data',
      '-R',
      '--checkpoint=fast',
      '--no-sync',
    );
    await standby.#launch(settings);
    return standby;
  }

  file(name: string): string {
    return join(this.directory, name);
  }

  url(database = 'postgres', credentials = 'postgres'): string {
    return `postgres://${credentials}@127.0.0.1:${this.port}/${database}`;
  }

  async run(program: string, ...args: string[]): Promise<void> {
    await promisify(execFile)(pathOf(program), args, { cwd: this.directory, ...user });
  }

  get isRunning(): boolean {
    return this.#child !== null && isRunning(this.#child);
  }

  /** Stops all its processes, so that it falls silent and closes no socket. */
  freeze(): void {
    assert.ok(this.#child?.pid !== undefined && this.isRunning, 'the server has already ended');
    this.#frozen = freezeTrees(this.#child.pid);
  }

  /** SIGKILL for all its processes. */
  async kill(): Promise<void> {
    assert.ok(this.#child?.pid !== undefined && this.isRunning, 'the server has already ended');
    this.#frozen = [];
    await Promise.all([once(this.#child, 'exit'), killTree(this.#child.pid)]);
  }

  /** After it has ended, on the same port. */
  async restart(): Promise<void> {
    this.#child = await launch('postgres', ['-D', 'data', ...this.#args], this.directory, /ready to accept/);
  }

  /** @param signal SIGQUIT does not wait for a standby */
  async stop(signal: 'SIGINT' | 'SIGQUIT' = 'SIGINT'): Promise<void> {
    signalEach(this.#frozen.splice(0), 'SIGCONT');
    if (this.#child !== null) await end(this.#child, signal, this.directory);
  }

  async #launch(more: Record<string, string>): Promise<void> {
    this.port = await freePort();
    const settings = {
      port: this.port,
      listen_addresses: '127.0.0.1',
      unix_socket_directories: this.directory,
      fsync: 'off',
      ...more,
    };
    this.#args = Object.entries(settings).map(([name, value]) => `--${name}=${value}`);
    await this.restart();
  }
}

/** With its default settings but for `settings`, in front of the database at `serverUrl`. */
export async function startPgBouncer(serverUrl: string, settings: Record<string, string>) {
  const server = new URL(serverUrl);
  const directory = makeDirectory();
  const port = await freePort();
  const all = {
    listen_addr: '127.0.0.1',
    listen_port: port,
    unix_socket_dir: '',
    auth_type: 'any',
    admin_users: server.username,
    ...settings,
  };
  const login = `user=${server.username}${server.password === '' ? '' : ` password=${server.password}`}`;
  const lines = [
    '[databases]',
    `* = host=${server.hostname} port=${server.port || 5432} ${login}`,
    '[pgbouncer]',
    ...Object.entries(all).map(([name, value]) => `${name} = ${value}`),
  ];
  writeFileSync(join(directory, 'pgbouncer.ini'), lines.join('\n'));
  const child = await launch('pgbouncer', ['pgbouncer.ini'], directory, /process up/);
  recordEvidence('pgbouncer');
  const base = `postgres://${server.username}@127.0.0.1:${port}`;
  return {
    url: `${base}${server.pathname}`,
    adminUrl: `${base}/pgbouncer`,
    stop: () => end(child, 'SIGTERM', directory),
  };
}

/** A load balancer in front of the engines at `ports`, which closes a connection that is idle for `idleSeconds`. */
export function startNginx(ports: readonly number[], idleSeconds: number) {
  const servers = ports.map((each) => `server 127.0.0.1:${each} max_fails=0;`);
  const locations = `
    location / { proxy_pass http://sutra; }
    location = /sutra/streams {
      proxy_pass http://sutra;
      proxy_http_version 1.1;
      proxy_set_header Host $http_host;
      proxy_set_header Upgrade $http_upgrade;
      proxy_set_header Connection upgrade;
      proxy_read_timeout ${idleSeconds}s;
    }`;
  return launchNginx(locations, `upstream sutra { ${servers.join(' ')} }`);
}

/** A proxy with all of nginx's defaults. */
export function startPlainNginx(origin: string) {
  return launchNginx(`location / { proxy_pass ${origin}; }`);
}

/** @param upstream further directives of the `http` block, which `reload` replaces */
export async function launchNginx(locations: string, upstream = '') {
  const directory = makeDirectory();
  const port = await freePort();
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (name) => `${name}_temp_path ${name};`,
  );
  const configWith = (directives: string) => `daemon off; pid nginx.pid; error_log stderr notice; events {}
http {
  access_log off; ${temporary.join(' ')}
  ${directives}
  server { listen 127.0.0.1:${port}; ${locations} }
}`;
  writeFileSync(join(directory, 'nginx.conf'), configWith(upstream));
  const child = await launch(
    'nginx',
    ['-p', directory, '-c', 'nginx.conf', '-e', 'stderr'],
    directory,
    /start worker process/,
  );
  recordEvidence('nginx');
  return {
    url: `http://127.0.0.1:${port}`,
    reload: (directives: string) => {
      writeFileSync(join(directory, 'nginx.conf'), configWith(directives));
      child.kill('SIGHUP');
    },
    stop: () => end(child, 'SIGTERM', directory),
  };
}
