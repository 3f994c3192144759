/** Reads the options of a test engine, and starts it. If a step fails, the parts that have started are stopped again. */
import { fileURLToPath } from 'node:url';
import { EngineError, type Finding } from '../../base/engine-error.ts';
import { quoteText } from '../../base/quote-text.ts';
import { loadSettings } from '../../config/load.ts';
import { parseZonedTime } from '../../definitions/model/time/calendar-text.ts';
import { folderNameOf, readPackageFolder } from '../../definitions/package/folder.ts';
import { findingCodes } from '../../definitions/package/report/finding-codes.ts';
import { formatFindings } from '../../definitions/package/report/format.ts';
import { DEFAULT_START } from '../../definitions/package/scenarios/read-scenario.ts';
import { openScratchDatabase } from '../../engine/store/embedded/scratch-database.ts';
import type { CheckedHandlers, Client, ClientFor, PackageTypes, WorkerOptions } from '../../worker/index.ts';
import { explore } from './explore.ts';
import { RunningTestEngine } from './running-test-engine.ts';
import type { TaskOrder } from './task-order.ts';
import type { TestEngine, TestEngineOptions, RaceControls } from './test-engine.ts';

const OPTIONS: readonly string[] = [
  'packages',
  'tenant',
  'module',
  'handlers',
  'registered',
  'at',
  'fetch',
  'credentials',
  'env',
  'classify',
  'parseJson',
  'stringify',
] satisfies (keyof TestEngineOptions)[];

/** These settings override `env`, so that no other machine can reach a test and no two tests share a port. */
const FIXED_ENV = {
  SUTRA_HTTP_HOST: '127.0.0.1',
  SUTRA_HTTP_PORT: '0',
  SUTRA_AUTH_MODE: 'off',
  SUTRA_ADMIN_OPEN: 'true',
};

/**
 * Starts an engine on an empty database in memory, and deploys the packages. Call `stop` when the test is over.
 * @throws TypeError for a wrong option; EngineError when a package is refused, with its files and lines
 */
export function createTestEngine<Bodies extends object = Readonly<Record<string, unknown>>>(
  options: TestEngineOptions<WorkerOptions<Bodies>['channels']> &
    (Bodies extends PackageTypes ? never : unknown),
): Promise<TestEngine<Client> & RaceControls<Client>>;
/** Starts a test engine whose handlers and client are checked against the types that `sutra types` writes. */
export function createTestEngine<Types extends PackageTypes>(
  options: TestEngineOptions<CheckedHandlers<Types>>,
): Promise<TestEngine<ClientFor<Types>> & RaceControls<ClientFor<Types>>>;
export function createTestEngine(options: TestEngineOptions<object>): Promise<TestEngine<unknown>> {
  return startEngine(options, null);
}

async function startEngine(
  options: TestEngineOptions<object>,
  order: TaskOrder | null,
): Promise<RunningTestEngine> {
  const unknown = Object.keys(options).find((name) => !OPTIONS.includes(name));
  if (unknown !== undefined)
    throw new TypeError(`createTestEngine has no option ${quoteText(unknown)}; it has ${OPTIONS.join(', ')}`);
  const { packages = [], at = DEFAULT_START, env } = options;
  const folders = foldersOf(packages);
  const atMs = instantOf(at);
  // This folder has no sutra.yaml: a test must not depend on where it is run.
  const { settings } = loadSettings({ env: { ...env, ...FIXED_ENV }, cwd: import.meta.dirname });
  const database = await openScratchDatabase();
  let engine: RunningTestEngine | undefined;
  try {
    engine = new RunningTestEngine(options, settings, database, { order, explore: explorerOf(options) });
    await engine.start(atMs);
    for (const folder of folders) await deploy(engine, folder);
    await engine.advance('PT0S');
    return engine;
  } catch (error) {
    // An error of the stop would hide why the start failed.
    await engine?.stop().catch(() => {});
    await database.close();
    throw error;
  }
}

function explorerOf(options: TestEngineOptions<object>): RunningTestEngine['explore'] {
  return async (test, exploreOptions = {}) => {
    if (typeof test !== 'function')
      throw new TypeError('explore takes the test as a function, and then its options');
    await explore(async (order) => {
      const engine = await startEngine(options, order);
      try {
        await test(engine);
        return null;
      } catch (error) {
        return { error };
      } finally {
        await engine.stop();
      }
    }, exploreOptions);
  };
}

function foldersOf(packages: unknown): readonly string[] {
  if (!Array.isArray(packages)) throw new TypeError('packages must be a list of folders');
  return packages.map((folder: string | URL) =>
    typeof folder === 'string' ? folder : fileURLToPath(folder),
  );
}

function instantOf(at: string | Date): number {
  const time = parseZonedTime(
    at instanceof Date && !Number.isNaN(at.getTime()) ? at.toISOString() : String(at),
  );
  if (typeof time === 'string')
    throw new TypeError(`at must be an instant such as ${DEFAULT_START}: ${time}`);
  return time.atMs;
}

/** Puts every finding into the message of a refusal, because a test runner shows only the message. */
async function deploy(engine: RunningTestEngine, folder: string): Promise<void> {
  try {
    await engine.deploy(await readPackageFolder(folder), folderNameOf(folder));
  } catch (error) {
    if (!(error instanceof EngineError) || !Array.isArray(error.attributes['findings'])) throw error;
    const findings = formatFindings(error.attributes['findings'] as Finding[], { codes: findingCodes });
    throw new EngineError(error.code, `the package in ${folder} is refused:\n${findings}`, {
      attributes: error.attributes,
    });
  }
}
