/**
 * `npm run bench:builds`: whether a change made the engine faster. Several builds run at once and are loaded in turn, in
 * slices so short that a machine which changes its pace does so for all of them. The load is that of `bench:peers`.
 */
import { randomBytes } from 'node:crypto';
import { join, resolve } from 'node:path';
import { performance } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { root, runCommand, startServer, type MeasuredEngine } from './engine-process.ts';
import { channelPackages } from './growth/packages.ts';
import { deploy } from './growth/resources.ts';
import { cpuSecondsOf, familyCpuSeconds } from './peers/cpu.ts';
import { PeerDatabase, readServer } from './peers/database.ts';
import { DriverProcess } from './peers/driver-process.ts';
import { numberOf, settingsOf, type SettingsOf } from './peers/settings.ts';
import { CALL_COUNT } from './peers/unit.ts';
import { withCleanup, type Cleanup } from './support/cleanup.ts';
import { readMetrics } from './support/counted-engine.ts';
import { median, quantile, Report, requireServer, wholeNumber } from './support/report.ts';
import { AUTH_REQUIRED, signIn } from './support/secured-engine.ts';

/** Peers that need nothing but a database. */
const QUEUES = ['graphile-worker', 'pg-boss', 'raw-batched'];

const usage = `npm run bench:builds -- [options] <build> <build>...

A build is a checkout that is installed and built. The others are compared with the first. In the same argument may follow
options of Node, and numbers of peers/settings.ts: ". --max-semi-space-size=64 maxTasks=20". With "channels=1000"
the orders go to so many processes in turn, each with a pull channel that one worker serves.
With "encrypted=1" the engine encrypts its payloads. With "auth=1" it requires authentication, and the load
comes from a principal of one tenant. With "gated=500" the workers' channel has a circuit and that limit on its locks.
With "fiveCallBytes=50000" an order has that size, and is sent to five calls in a row, each with a timeout.
With "processes=2" the engine is started with --processes.
With "sdk=1" the load is that of the peer sutra-sdk, through the SDK of that build.
In the place of a build may stand a peer: ${QUEUES.join(', ')}.

  --workers N   1 sends one order at a time (64)
  --batch       one completing call for all that a fetch brought
  --bytes       also the bytes that are stored, and written to the WAL, for an order
  --slices N    of each build (40)
  --slice-ms N  measured length of each (500)
  --warm-up N   seconds of each build before them (15)
`;

/** Until a closed loop that has just begun is in its stride. */
const RUN_UP_MS = 150;
const WARM_UP_SHARES = 5;
/** As `bench:growth` has them. */
const CHANNELS_OF_A_PACKAGE = 100;

/** Orders, and what they took: milliseconds by the clock, and of processor time. */
type Spent = Record<'orders' | 'elapsed' | 'engine' | 'postgresql' | 'load', number>;

/** The engine's counters that are shown for an order, warm-up included. */
const COUNTERS = {
  batches: 'sutra_batches_total',
  claims: 'sutra_fetch_claims_total',
  requests: 'sutra_http_requests_total',
} as const;

class Side {
  readonly name: string;
  readonly slices: Spent[] = [];
  readonly #database: PeerDatabase;
  readonly #driver = new DriverProcess('sutra');
  /** Arguments of Node. */
  readonly #command: readonly string[];
  /** Of `sutra serve`. */
  readonly #flags: readonly string[];
  readonly #workers: number;
  readonly #keysEnv: Readonly<Record<string, string>>;
  readonly #isSecured: boolean;
  readonly #settings: SettingsOf;
  readonly #postmaster: number | null;
  /** Null: the channel has no gate. */
  readonly #maxConcurrent: number | null;
  /** The peer that stands in the place of a build. */
  readonly #queue: string | null;
  /** Whose adapter makes the load. */
  readonly #peer: string;
  #engine: MeasuredEngine | null = null;
  #orderCount = 0;
  #loggedBytes = 0;
  #emptyBytes = 0;

  constructor(
    name: string,
    peer: string,
    workers: number,
    database: PeerDatabase,
    postmaster: number | null,
  ) {
    const [checkout = '', ...words] = name.split(' ');
    const numbers = words.filter((word) => !word.startsWith('-')).map((word) => word.split('='));
    const overrides = numbers.map(([key = '', text = '']) => [key, wholeNumber(key, text)] as const);
    this.name = name;
    this.#database = database;
    this.#queue = QUEUES.includes(checkout) ? checkout : null;
    this.#command = [...words.filter((word) => word.startsWith('-')), resolve(checkout, 'dist/bin/sutra.js')];
    this.#workers = workers;
    const { auth, channels, encrypted, gated, processes, sdk, ...ofPeer } = Object.fromEntries(overrides);
    if (sdk === 1 && (auth ?? channels) !== undefined)
      throw new Error('sdk=1 takes neither auth nor channels');
    this.#peer = this.#queue ?? (sdk === 1 ? 'sutra-sdk' : peer);
    this.#settings = {
      ...settingsOf(this.#peer, workers, ofPeer),
      ...(sdk === 1 ? { checkout: resolve(checkout) } : {}),
      ...(channels === undefined ? {} : { channels }),
    };
    this.#postmaster = postmaster;
    this.#flags = processes === undefined ? [] : ['--processes', String(processes)];
    this.#isSecured = auth === 1;
    this.#maxConcurrent = gated ?? null;
    const keys = `bench:${randomBytes(32).toString('base64')}`;
    this.#keysEnv = encrypted === 1 ? { SUTRA_ENCRYPTION_KEYS: 'env:KEYS', KEYS: keys } : {};
  }

  async start(cleanup: Cleanup): Promise<void> {
    const database = this.#database;
    cleanup.add(() => database.drop());
    await database.create();
    const url = this.#queue === null ? await this.#startEngine(database, cleanup) : database.url;
    if (values.bytes) this.#emptyBytes = await database.storedBytes();
    cleanup.add(() => this.#driver.end());
    const [workers, settings] = [this.#workers, this.#settings];
    const senders = numberOf(settings, 'senders');
    await this.#driver.ask({
      kind: 'start',
      peer: this.#peer,
      options: { url, adminUrl: '', role: 'all', workers, senders, isLatency: false, index: 0, settings },
    });
  }

  /** Its workers stand still afterwards: their idle fetches would cost the next side, and those of many channels the most. */
  async load(ms: number): Promise<Spent> {
    process.kill(this.#driver.pid, 'SIGCONT');
    const loggedBefore = await this.#database.loggedBytes();
    const spent = await this.#load(ms);
    this.#loggedBytes += (await this.#database.loggedBytes()) - loggedBefore;
    this.#orderCount = (await this.#driver.ask({ kind: 'count' })).recorded;
    process.kill(this.#driver.pid, 'SIGSTOP');
    return spent;
  }

  async #load(ms: number): Promise<Spent> {
    const driver = this.#driver;
    if (this.#workers === 1) return this.#spent(() => driver.ask({ kind: 'oneAtATime', seconds: ms / 1000 }));
    const [senders, maxOpen] = [numberOf(this.#settings, 'senders'), numberOf(this.#settings, 'maxOpen')];
    await driver.ask({ kind: 'load', senders, maxOpen });
    await sleep(RUN_UP_MS);
    const spent = await this.#spent(() => sleep(ms));
    await driver.ask({ kind: 'unload' });
    for (;;) {
      const { sent, recorded } = await driver.ask({ kind: 'count' });
      if (sent === recorded) return spent;
      await sleep(20);
    }
  }

  /** Such as `0.04 batches`. */
  async countsOfAnOrder(): Promise<readonly string[]> {
    if (this.#engine === null) return [];
    const samples = [...(await readMetrics(this.#engine.url))];
    const total = (metric: string, label = ''): number =>
      samples.reduce(
        (sum, [name, count]) => sum + (name.startsWith(metric) && name.includes(label) ? count : 0),
        0,
      );
    const hits = total(COUNTERS.batches, 'remembered') / total(COUNTERS.batches);
    return [
      ...Object.entries(COUNTERS).map(
        ([what, metric]) => `${(total(metric) / this.#orderCount).toFixed(3)} ${what}`,
      ),
      `${(100 * hits).toFixed(0)} % of batches from the row cache`,
    ];
  }

  /** Warm-up included. */
  async bytesOfAnOrder(): Promise<Record<'stored' | 'logged', number>> {
    const stored = (await this.#database.storedBytes()) - this.#emptyBytes;
    return { stored: stored / this.#orderCount, logged: this.#loggedBytes / this.#orderCount };
  }

  async #startEngine(database: PeerDatabase, cleanup: Cleanup): Promise<string> {
    const engine = await startServer([...this.#command, 'serve', ...this.#flags], {
      SUTRA_HTTP_PORT: '0',
      SUTRA_ADMIN_OPEN: 'true',
      SUTRA_DATASOURCE_URL: database.url,
      // A cold engine with large orders would refuse some, and the senders do not retry.
      SUTRA_INTAKE_MAX_WAIT: 'PT30S',
      ...this.#keysEnv,
      ...(this.#isSecured ? AUTH_REQUIRED : {}),
    });
    cleanup.addProcess(engine.process);
    this.#engine = this.#isSecured ? { ...engine, url: await signIn(engine.url) } : engine;
    const count = this.#settings['channels'];
    if (typeof count === 'number') {
      await deploy(engine, await channelPackages(count, Math.ceil(count / CHANNELS_OF_A_PACKAGE)));
    } else {
      await runCommand('deploy', join(root, 'bench/package'), '--url', engine.url);
      if (this.#maxConcurrent !== null) {
        const rules = ['--max-concurrent', String(this.#maxConcurrent), '--circuit', '5,PT1M'];
        await runCommand('service-policy', 'bench-score', ...rules, '--url', engine.url);
      }
    }
    return this.#engine.url;
  }

  async #spent(work: () => Promise<unknown>): Promise<Spent> {
    const postgresqlBefore = await familyCpuSeconds(this.#postmaster);
    const before = await this.#read();
    await work();
    const after = await this.#read();
    const postgresqlAfter = await familyCpuSeconds(this.#postmaster);
    return {
      orders: after.orders - before.orders,
      elapsed: after.elapsed - before.elapsed,
      engine: after.engine - before.engine,
      postgresql: 1000 * ((postgresqlAfter ?? NaN) - (postgresqlBefore ?? NaN)),
      load: after.load - before.load,
    };
  }

  async #read(): Promise<Omit<Spent, 'postgresql'>> {
    const { begun, recorded } = await this.#driver.ask({ kind: 'count' });
    // Orders with five calls end in waves, which a short slice would hit or miss.
    const orders = this.#settings['fiveCallBytes'] ? begun / CALL_COUNT : recorded;
    const elapsed = performance.now();
    const ms = async (pid: number): Promise<number> => 1000 * ((await cpuSecondsOf([pid])) ?? NaN);
    const engine =
      this.#engine === null ? 0 : 1000 * ((await familyCpuSeconds(this.#engine.process.pid ?? 0)) ?? NaN);
    return { orders, elapsed, engine, load: await ms(this.#driver.pid) };
  }
}

async function tell(report: Report, side: Side, first: Side): Promise<void> {
  const { name, slices } = side;
  const rate = (spent: Spent | undefined): number =>
    (1000 * (spent?.orders ?? NaN)) / (spent?.elapsed ?? NaN);
  const total = (key: keyof Spent): number => slices.reduce((sum, spent) => sum + spent[key], 0);
  const cpu = (['engine', 'postgresql', 'load'] as const).map(
    (key) => `${key} ${(total(key) / total('orders')).toFixed(3)} ms`,
  );
  report.figure(name, (1000 * total('orders')) / total('elapsed'), {
    unit: 'orders/s',
    digits: 0,
    note: `an order: ${[...cpu, ...(await side.countsOfAnOrder())].join(', ')}`,
    raw: slices,
  });
  if (values.bytes) {
    for (const [what, bytes] of Object.entries(await side.bytesOfAnOrder()))
      report.figure(`  ${what} for an order`, bytes, { unit: 'bytes', digits: 0 });
  }
  if (slices === first.slices) return;
  const ratios = slices.map((spent, index) => rate(spent) / rate(first.slices[index]));
  const quartiles = [0.25, 0.75].map((share) => quantile(ratios, share).toFixed(2)).join('..');
  report.figure(`  / ${first.name}, median of the slices`, median(ratios), {
    note: `quartiles ${quartiles}`,
  });
}

const { values, positionals: builds } = parseArgs({
  allowPositionals: true,
  options: {
    workers: { type: 'string', default: '64' },
    bytes: { type: 'boolean', default: false },
    batch: { type: 'boolean', default: false },
    slices: { type: 'string', default: '40' },
    'slice-ms': { type: 'string', default: '500' },
    'warm-up': { type: 'string', default: '15' },
    help: { type: 'boolean', default: false },
  },
});

async function compare(cleanup: Cleanup): Promise<void> {
  const workers = wholeNumber('workers', values.workers);
  const sliceCount = wholeNumber('slices', values.slices);
  const sliceMs = wholeNumber('slice-ms', values['slice-ms']);
  const warmUpMs = 1000 * wholeNumber('warm-up', values['warm-up']);
  const server = requireServer();
  const { postmaster } = await readServer(server);
  const sides: Side[] = [];
  for (const [index, build] of builds.entries()) {
    const database = new PeerDatabase(server, `build_${index}`);
    const side = new Side(build, values.batch ? 'sutra-batch' : 'sutra', workers, database, postmaster);
    sides.push(side);
    await side.start(cleanup);
  }
  // In turn too: the runtime of an engine that idles for long gives back memory and compiled code.
  for (let share = 0; share < WARM_UP_SHARES; share += 1) {
    for (const side of sides) await side.load(warmUpMs / WARM_UP_SHARES);
  }
  for (let slice = 0; slice < sliceCount; slice += 1) {
    for (const side of slice % 2 === 0 ? sides : sides.toReversed())
      side.slices.push(await side.load(sliceMs));
  }
  const report = new Report('builds', { builds, ...values });
  for (const side of sides) await tell(report, side, sides[0] ?? side);
  await report.write();
}

if (values.help || builds.length === 0) process.stdout.write(usage);
else await withCleanup(compare);
