import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { Command } from 'commander';
import { EngineError } from '../../base/engine-error.ts';
import { quoteText } from '../../base/quote-text.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';
import { folderNameOf, readPackageFolder } from '../../definitions/package/folder.ts';
import { findingCodes } from '../../definitions/package/report/finding-codes.ts';
import { formatFindings } from '../../definitions/package/report/format.ts';
import { compileSavedPackage } from '../../definitions/package/standard-names.ts';
import type { CliCode } from '../codes.ts';
import { inFolder } from '../lint-targets.ts';
import { packageTypes, TYPES_HEADER } from './package-types.ts';

export function typesCommand(): Command {
  return new Command('types')
    .description("Write TypeScript types for a package's channels, messages and variables, from its schemas.")
    .argument('<package>', 'the package folder')
    .option('-o, --out <file>', 'the file to write (default: standard output)')
    .action(async (folder: string, { out }: { out?: string }) => {
      const files = await readPackageFolder(folder);
      const { model, findings } = compileSavedPackage(files, { folderName: folderNameOf(folder) });
      if (model === null) {
        process.stderr.write(`${formatFindings(findings.map(inFolder(folder)), { codes: findingCodes })}\n`);
        process.exitCode = 1;
      } else if (out === undefined) process.stdout.write(packageTypes(model));
      else process.stdout.write((await writeTypes(model, out)) ? `wrote ${out}\n` : `${out} is up to date\n`);
    });
}

/**
 * Returns false if the file has that text already. It is then not touched, because a watcher would restart the worker.
 * @throws EngineError SUTRA.CLI.FILE_EXISTS, SUTRA.CLI.FILE_UNWRITABLE
 */
export async function writeTypes(model: PackageModel, path: string): Promise<boolean> {
  const text = packageTypes(model);
  const before = await readFile(path, 'utf8').catch(() => '');
  if (before === text) return false;
  if (before !== '' && !before.includes(TYPES_HEADER.trimEnd())) {
    const code: CliCode = 'SUTRA.CLI.FILE_EXISTS';
    throw new EngineError(
      code,
      `${quoteText(path)} was not written by sutra types; name another file, or delete it`,
    );
  }
  try {
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, text);
    return true;
  } catch (cause) {
    const code: CliCode = 'SUTRA.CLI.FILE_UNWRITABLE';
    const reason = cause instanceof Error && 'code' in cause ? String(cause.code) : 'unknown';
    throw new EngineError(code, `the file ${quoteText(path)} cannot be written: ${reason}`, { cause });
  }
}
