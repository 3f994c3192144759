import { existsSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { Command, Option } from 'commander';
import { EngineError } from '../../base/engine-error.ts';
import { quoteText } from '../../base/quote-text.ts';
import type { PackageFile } from '../../definitions/data/package-file.ts';
import { readInputFile } from '../decision-files.ts';
import { assess, type Handler } from './assessment.ts';
import { modelPaths } from './project-files.ts';
import { reportPage, reportText } from './report.ts';
import { workerFiles } from './worker-skeletons.ts';

interface AssessOptions {
  readonly json?: true;
  readonly html?: true | string;
  readonly workers?: string;
}

export function assessCommand(): Command {
  return new Command('assess')
    .description(
      'Read the BPMN and DMN files of a Camunda project, and report which run, which workers they need, what is refused, and which settings to use. Nothing is run.',
    )
    .argument('<folder>', 'the project; its sub-folders are searched')
    .option('--json', 'print the report as JSON')
    .addOption(
      new Option('--html [file]', 'write the report as a web page, or print that page').conflicts('json'),
    )
    .option('--workers <dir>', 'write a TypeScript worker whose handlers fail until they are filled in')
    .action(run);
}

async function run(folder: string, { json, html, workers }: AssessOptions): Promise<void> {
  const files: PackageFile[] = [];
  for (const path of await modelPaths(folder))
    files.push({ path, content: await readInputFile(join(folder, path)) });
  if (files.length === 0)
    throw new EngineError(
      'SUTRA.CLI.FILE_KIND_UNKNOWN',
      `the folder ${quoteText(folder)} has no .bpmn or .dmn file`,
    );
  const assessment = assess(files);
  if (workers !== undefined) await writeWorker(workers, assessment.handlers);
  if (typeof html === 'string') await write(html, reportPage(assessment, folder));
  else if (html) process.stdout.write(reportPage(assessment, folder));
  else process.stdout.write(json ? `${JSON.stringify(assessment, null, 2)}\n` : reportText(assessment));
}

/** No file is overwritten, because somebody may have filled it in. */
async function writeWorker(folder: string, handlers: readonly Handler[]): Promise<void> {
  const files = handlers.length === 0 ? [] : [...workerFiles(handlers)];
  const taken = files.map(([path]) => join(folder, path)).find((path) => existsSync(path));
  if (taken !== undefined)
    throw new EngineError(
      'SUTRA.CLI.FILE_EXISTS',
      `${quoteText(taken)} exists; choose another folder for --workers`,
    );
  for (const [path, text] of files) await write(join(folder, path), text);
  process.stderr.write(
    files.length === 0 ? 'No worker is needed.\n' : `Wrote ${join(folder, 'worker.ts')} and its handlers.\n`,
  );
}

async function write(path: string, text: string): Promise<void> {
  try {
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, text);
  } catch (cause) {
    const reason = cause instanceof Error && 'code' in cause ? String(cause.code) : 'unwritable';
    throw new EngineError(
      'SUTRA.CLI.FILE_UNWRITABLE',
      `the file ${quoteText(path)} cannot be written: ${reason}`,
      { cause },
    );
  }
}
