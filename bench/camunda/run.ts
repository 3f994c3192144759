/**
 * `npm run bench:camunda` runs one BPMN file with one REST driver on Camunda 7 and on Sutra.
 * The servers stay up through all rounds, because Java's compiler needs minutes to finish.
 */
import { listOf, oneOf, option, readArguments, wholeNumber } from '../harness/arguments.ts';
import { withCleanup } from '../harness/cleanup.ts';
import { cpuMs, residentBytes, threadCpuMs } from '../harness/cpu.ts';
import { Database, findServer } from '../harness/database.ts';
import type { EngineProcess } from '../harness/engine-process.ts';
import { runBenchmark, type Report } from '../harness/report.ts';
import { DrivenPeer } from '../peers/driven-peer.ts';
import { OPEN_INSTANCES } from '../peers/make-peer.ts';
import { settingsOf, type Settings } from '../peers/settings.ts';
import { COST_FIGURES, perSecond, RATE, recordUsage } from '../peers/usage.ts';
import { buildCamunda, deployModel, startCamunda, startSutra } from './servers.ts';

const WORKERS = 64;

/** Refuses an unknown key at once, because the first driver starts only after minutes. */
function readOverrides(text: string): Settings {
  const overrides = JSON.parse(text) as Settings;
  settingsOf('camunda-rest', WORKERS, overrides);
  return overrides;
}

const options = readArguments('npm run bench:camunda -- [options]', {
  seconds: option(wholeNumber, '8', 'the length of each measurement'),
  history: option(
    listOf(oneOf(['none', 'activity', 'audit', 'full'])),
    'activity,none',
    "Camunda's history levels; each gets a server",
  ),
  'pool-size': option(wholeNumber, '10', "Camunda's connections to the database"),
  'java-options': option(listOf(String), '-XX:+UseParallelGC,-Xmx512m', "options of Camunda's JVM"),
  settings: option(readOverrides, '{}', 'overrides for the driver, such as {"fetchers":2}'),
});

/** A driver is a new process in each turn, so it needs a warm-up of its own. */
const DRIVER_WARM_UP_SECONDS = 4;
/** A server is warm once Java's compiler takes less than this share of its CPU time. */
const WARM_COMPILER_SHARE = 0.05;
const WARM_UP = { sliceSeconds: 20, maxSliceCount: 30 };

const LATENCY = 'a lone order, ms';
const MEMORY = 'memory, MB';
const START = 'start, s';

interface Engine {
  readonly name: string;
  readonly start: (database: Database) => Promise<EngineProcess>;
  /** This statement counts the unfinished orders. */
  readonly unfinished: string;
}

const camundas: readonly Engine[] = options.history.map((history) => ({
  name: `Camunda, history ${history}`,
  start: (database) => startCamunda(database, { ...options, history }),
  unfinished: 'SELECT count(*) FROM act_ru_execution',
}));
const engines = [...camundas, { name: 'Sutra', start: startSutra, unfinished: OPEN_INSTANCES }];

interface Running {
  readonly name: string;
  readonly pid: number;
  readonly peer: DrivenPeer;
}

/** The first start creates the tables, so only the later ones are timed. */
async function start(report: Report, engine: Engine, database: Database): Promise<Running> {
  report.note(`${engine.name} starts ${options.rounds + 1} times`);
  let server = await engine.start(database);
  await deployModel(server);
  for (let round = 0; round < options.rounds; round += 1) {
    await server.stop();
    const startedAt = performance.now();
    server = await engine.start(database);
    report.record(`${engine.name}: ${START}`, (performance.now() - startedAt) / 1000);
  }
  const backend = {
    database,
    start: async () => server,
    unfinished: () => database.count(engine.unfinished),
  };
  return {
    name: engine.name,
    pid: server.pid,
    peer: new DrivenPeer('camunda-rest', backend, options.settings),
  };
}

async function warmUp(report: Report, { name, pid, peer }: Running): Promise<void> {
  const compilerMs = (): number => threadCpuMs(pid, /^C\d Compiler/);
  await peer.start();
  for (let slice = 0; slice < WARM_UP.maxSliceCount; slice += 1) {
    const [compilerBefore, totalBefore] = [compilerMs(), cpuMs([pid])];
    const usage = await peer.throughput({
      workers: WORKERS,
      seconds: WARM_UP.sliceSeconds,
      warmUpSeconds: 0,
    });
    const share = (compilerMs() - compilerBefore) / (cpuMs([pid]) - totalBefore);
    report.note(
      `  ${name} warms up: ${perSecond(usage).toFixed(0)} a second, ${(100 * share).toFixed(0)} % in Java's compiler`,
    );
    if (share < WARM_COMPILER_SHARE) return;
  }
  throw new Error(`${name} did not become warm`);
}

async function measure(report: Report, { name, pid, peer }: Running): Promise<void> {
  const { seconds } = options;
  await peer.start();
  recordUsage(
    report,
    name,
    await peer.throughput({ workers: WORKERS, seconds, warmUpSeconds: DRIVER_WARM_UP_SECONDS }),
  );
  report.record(`${name}: ${MEMORY}`, residentBytes(pid) / 1e6);
  await peer.oneAtATime(DRIVER_WARM_UP_SECONDS);
  report.record(`${name}: ${LATENCY}`, 1000 / (await peer.oneAtATime(seconds / 2)));
}

await runBenchmark('camunda', options, async (report) => {
  const figures = [RATE, LATENCY, ...Object.keys(COST_FIGURES), MEMORY, START];
  const ratioRow = ({ name }: Engine): string => `Sutra / ${name}`;
  report.showAsTable([...engines.map(({ name }) => name), ...camundas.map(ratioRow)], figures);
  const server = await findServer(report);
  report.note("Maven builds Camunda's server");
  await buildCamunda();
  const running: Running[] = [];
  for (const engine of engines) running.push(await start(report, engine, await Database.create(server)));
  for (const each of running) await withCleanup(() => warmUp(report, each));
  for (let round = 1; round <= options.rounds; round += 1) {
    report.note(`round ${round}`);
    for (const each of running) await withCleanup(() => measure(report, each));
  }
  for (const camunda of camundas) {
    for (const figure of figures)
      report.recordRatio(`${ratioRow(camunda)}: ${figure}`, `Sutra: ${figure}`, `${camunda.name}: ${figure}`);
  }
});
