/**
 * Runs the scenarios of a package, each on its own engine and an empty database in memory. A scenario touches no port, remote
 * service, file or configured database.
 */
import { performance } from 'node:perf_hooks';
import { loadSettings } from '../../config/load.ts';
import type { Settings } from '../../config/settings.ts';
import type { PackageFile, PackageModel } from '../../definitions/model/package-model.ts';
import type { Scenario } from '../../definitions/package/scenarios/scenario.ts';
import type { EmbeddedDatabase } from '../../engine/store/embedded/database.ts';
import { openScratchDatabase } from '../../engine/store/embedded/scratch-database.ts';
import { emptyDatabase } from '../../engine/store/maintenance/empty-database.ts';
import { judge, subjectOf } from './judge.ts';
import type { Mismatch } from './mismatch.ts';
import { ScenarioRun } from './scenario-run.ts';

export type { Mismatch } from './mismatch.ts';

export interface RunScenariosOptions {
  readonly scenarios: readonly Scenario[];
  readonly files: readonly PackageFile[];
  /** The package is deployed as if it came from a folder of this name. */
  readonly folderName: string;
  readonly model: PackageModel;
  /** Without settings, every setting has its default. */
  readonly settings?: Settings;
  /** The engine must come to rest within this many rounds. */
  readonly maxRounds?: number;
  /** This migrated database is emptied and its clock is moved, so it must have no other use. The default is one in memory. */
  readonly database?: EmbeddedDatabase;
}

export interface ScenarioResult {
  readonly file: string;
  readonly name: string;
  readonly isPassed: boolean;
  readonly mismatches: readonly Mismatch[];
  /** This is the instance that the scenario is about, or null if none was started. */
  readonly instance: {
    readonly processId: string;
    readonly status: string;
    readonly path: readonly string[];
    readonly waitingAt: readonly string[];
  } | null;
  readonly durationMs: number;
}

/** Yields the result of each scenario in order, as soon as it has run. */
export async function* runScenarios(options: RunScenariosOptions): AsyncGenerator<ScenarioResult> {
  const settings = options.settings ?? defaultSettings();
  const database = options.database ?? (await openScratchDatabase());
  try {
    for (const scenario of options.scenarios) {
      const startedAt = performance.now();
      await emptyDatabase(database);
      const result = await runOne(scenario, options, settings, database);
      yield { ...result, durationMs: Math.round(performance.now() - startedAt) };
    }
  } finally {
    if (options.database === undefined) await database.close();
  }
}

async function runOne(
  scenario: Scenario,
  { files, folderName, model, maxRounds }: RunScenariosOptions,
  settings: Settings,
  database: EmbeddedDatabase,
): Promise<Omit<ScenarioResult, 'durationMs'>> {
  const run = new ScenarioRun({ scenario, files, folderName, model, settings, database, maxRounds });
  const { found, problems } = await run.run();
  // After a problem in the steps, the expectations are not checked, because their failures would only follow from it.
  const mismatches = problems.length > 0 ? problems : judge(scenario.expect, found);
  const { file, name } = scenario;
  const subject = subjectOf(scenario.expect, found.instances);
  const instance =
    subject === undefined
      ? null
      : {
          processId: subject.processId,
          status: subject.status,
          path: subject.path,
          waitingAt: subject.waitingAt,
        };
  return { file, name, isPassed: mismatches.length === 0, mismatches, instance };
}

function defaultSettings(): Settings {
  return loadSettings({ env: {}, cwd: import.meta.dirname }).settings;
}
