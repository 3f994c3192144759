import { relative, resolve, sep } from 'node:path';
import { Command, Option } from 'commander';
import { EngineError, type Finding } from '../base/engine-error.ts';
import { quoteText } from '../base/quote-text.ts';
import { runAtOnce } from '../base/steps.ts';
import { loadSettings } from '../config/load.ts';
import type { PackageFile } from '../definitions/model/package-model.ts';
import { folderNameOf, readPackageFolder } from '../definitions/package/folder.ts';
import { findingCodes } from '../definitions/package/report/finding-codes.ts';
import { formatFindings } from '../definitions/package/report/format.ts';
import { newPackageSteps } from '../definitions/package/report/proofs.ts';
import { scenarioCodes, type ScenarioCode } from '../definitions/package/scenarios/codes.ts';
import { isScenarioFile, readScenarios } from '../definitions/package/scenarios/read-scenario.ts';
import type { ScenarioResult } from '../server/simulator/run-scenarios.ts';
import { formatResult, formatResultsJson, formatSummary } from './scenario-output.ts';

interface SimulateOptions {
  readonly format: 'text' | 'json';
  readonly config?: string;
}

const codes = { ...findingCodes, ...scenarioCodes };

export function simulateCommand(): Command {
  return new Command('simulate')
    .description(
      'Run the scenarios of a package, each on an engine in memory: no port, no database, no waiting. Exit code 1 when one fails.',
    )
    .argument('<package>', 'the package folder')
    .argument('[scenario...]', 'only these files of its scenarios/')
    .addOption(
      new Option('--format <format>', 'how to print').choices(['text', 'json'] as const).default('text'),
    )
    .option('-c, --config <file>', 'configuration file of the engine that the package is for (default: none)')
    .action(simulate);
}

async function simulate(
  folder: string,
  scenarios: readonly string[],
  options: SimulateOptions,
): Promise<void> {
  const settings =
    options.config === undefined ? {} : { settings: loadSettings({ configFile: options.config }).settings };
  const files = await readPackageFolder(folder);
  const chosen = chooseScenarios(files, folder, scenarios);
  const folderName = folderNameOf(folder);
  const { model, findings } = runAtOnce(newPackageSteps(files, { folderName }));
  if (model === null) {
    report([], findings, options);
    return;
  }
  const reading = readScenarios(chosen, model);
  const results: ScenarioResult[] = [];
  if (reading.scenarios.length > 0) {
    // The import is lazy, so that an invalid file is reported without loading the engine.
    const { runScenarios } = await import('../server/simulator/run-scenarios.ts');
    for await (const result of runScenarios({
      scenarios: reading.scenarios,
      files,
      folderName,
      model,
      ...settings,
    })) {
      results.push(result);
      if (options.format === 'text') process.stdout.write(`${formatResult(result)}\n`);
    }
  }
  report(results, reading.findings, options);
}

function report(
  results: readonly ScenarioResult[],
  findings: readonly Finding[],
  { format }: SimulateOptions,
): void {
  if (format === 'json') process.stdout.write(`${formatResultsJson(results, findings)}\n`);
  else {
    if (findings.length > 0) process.stdout.write(`${formatFindings(findings, { codes })}\n`);
    process.stdout.write(`${formatSummary(results, findings)}\n`);
  }
  if (findings.length > 0 || results.some(({ isPassed }) => !isPassed)) process.exitCode = 1;
}

/**
 * Returns the named scenarios, or all. A name is a file's name, or its path from the package or the working directory.
 * @throws EngineError SUTRA.SCENARIO.NONE_FOUND
 */
function chooseScenarios(
  files: readonly PackageFile[],
  folder: string,
  names: readonly string[],
): readonly PackageFile[] {
  const all = files.filter(isScenarioFile);
  if (all.length === 0) throw noneFound(`there is no .yaml file in scenarios/ of ${quoteText(folder)}`);
  if (names.length === 0) return all;
  const chosen = names.flatMap((name) => {
    const inside = relative(resolve(folder), resolve(name)).split(sep).join('/');
    const found = all.filter(({ path }) => path === name || path === inside || path === `scenarios/${name}`);
    if (found.length > 0) return found;
    throw noneFound(
      `there is no scenario ${quoteText(name)}; there are ${all.map(({ path }) => path).join(', ')}`,
    );
  });
  return all.filter((file) => chosen.includes(file));
}

function noneFound(message: string): EngineError {
  const code: ScenarioCode = 'SUTRA.SCENARIO.NONE_FOUND';
  return new EngineError(code, message);
}
