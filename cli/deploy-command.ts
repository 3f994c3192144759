import { basename, resolve } from 'node:path';
import { Command } from 'commander';
import { EngineError, type Finding } from '../base/engine-error.ts';
import { formatFindings } from '../definitions/lint/format.ts';
import type { PackageFile } from '../definitions/package-file.ts';
import { readPackageFolder } from '../definitions/package/folder.ts';
import { Refusal } from './client/engine-client.ts';
import { clientOf, withEngineOptions, type EngineOptions } from './client/engine-options.ts';
import { textOf, type Row } from './client/row.ts';

/** A large package takes long to send and to compile. */
const TIMEOUT_MS = 300_000;

export function deployCommand(): Command {
  return withEngineOptions(new Command('deploy'))
    .description('Send a package to a running engine.')
    .argument('<package>', 'the package folder')
    .action(async (folder: string, options: EngineOptions) => {
      const answer = await send(folder, options);
      process.stderr.write(findingLines(answer['warnings']));
      process.stdout.write(`deployed ${textOf(answer, 'deploymentId') ?? ''}\n`);
    });
}

/** The body of `POST /admin/deployments`. */
export function uploadOf(folder: string, files: readonly PackageFile[]): Row {
  return {
    folderName: basename(resolve(folder)),
    files: files.map((file) => ({ path: file.path, base64: Buffer.from(file.content).toString('base64') })),
  };
}

async function send(folder: string, options: EngineOptions): Promise<Row> {
  const body = uploadOf(folder, await readPackageFolder(folder));
  try {
    return await clientOf(options).post('/admin/deployments', body, TIMEOUT_MS);
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    const findings = findingLines(error.attributes['findings']);
    const message = `${options.url.origin} refused the package: ${error.message}${findings && `\n${findings}`}`;
    throw new EngineError(error.code, message, { cause: error });
  }
}

function findingLines(findings: unknown): string {
  return Array.isArray(findings) && findings.length > 0
    ? `${formatFindings(findings as readonly Finding[])}\n`
    : '';
}
