import { setTimeout as sleep } from 'node:timers/promises';
import { Command, Option } from 'commander';
import { EngineError, type Finding } from '../base/engine-error.ts';
import { DEPLOYMENT_CODES } from '../base/operate/acceptable.ts';
import type { PackageFile } from '../definitions/data/package-file.ts';
import { folderNameOf, readPackageFolder } from '../definitions/package/folder.ts';
import { formatFindings } from '../definitions/package/report/format.ts';
import { acceptOption } from './client/accept-option.ts';
import { Refusal } from './client/engine-client.ts';
import { clientOf, withEngineOptions, type EngineOptions } from './client/engine-options.ts';
import { stringField, type Row } from './client/row.ts';
import { upload, type UploadOptions } from './client/upload.ts';
import { print } from './operate/command.ts';

/** A saved file is deployed at the second poll that sees it. */
const POLL_MS = 200;

type DeployOptions = EngineOptions & UploadOptions & { readonly watch?: true };

export function deployCommand(): Command {
  return withEngineOptions(new Command('deploy'))
    .description(
      "Send a package to a running engine, and print lint's findings. It is refused if it may harm running work or senders.",
    )
    .argument('<package>', 'the package folder')
    .option('--watch', 'keep running, and deploy again after each change')
    .addOption(
      new Option(
        '--dry-run',
        'store nothing, and report conflicts with running versions and missing secrets',
      ).conflicts('watch'),
    )
    .addOption(acceptOption(DEPLOYMENT_CODES))
    .action(async (folder: string, options: DeployOptions) => {
      if (options.watch) return watch(folder, options);
      const files = await readPackageFolder(folder);
      const answer = await send(folder, files, options);
      const warnings = (answer['warnings'] ?? []) as readonly Finding[];
      process.stderr.write(findingLines([...warnings, ...(await lintWarnings(folder, files, warnings))]));
      const id = stringField(answer, 'deploymentId') ?? '';
      process.stdout.write(options.dryRun ? `would deploy ${id}; nothing was stored\n` : `deployed ${id}\n`);
    });
}

/** Runs until the process is ended. */
async function watch(folder: string, options: DeployOptions): Promise<void> {
  // The import is lazy, because lint takes long to load.
  const { PackageWatch, requirePackages } = await import('./dev/package-watch.ts');
  await requirePackages(folder);
  const packages = new PackageWatch({
    folder,
    client: clientOf(options),
    lint: {},
    typesFile: null,
    upload: options,
  });
  await packages.poll(true);
  print(`watching ${folder}; end with Ctrl-C`);
  for (;;) {
    await sleep(POLL_MS);
    await packages.poll();
  }
}

/** Returns the findings of lint that the engine has not reported. It has taken the package, so none is an error. */
async function lintWarnings(
  folder: string,
  files: readonly PackageFile[],
  reported: readonly Finding[],
): Promise<readonly Finding[]> {
  const { lintFiles } = await import('../definitions/package/report/lint.ts');
  const keyOf = ({ code, place }: Finding): string => JSON.stringify([code, place.file, place.line]);
  const known = new Set(reported.map(keyOf));
  return lintFiles(files, { folderName: folderNameOf(folder) })
    .filter((finding) => !known.has(keyOf(finding)))
    .map((finding) => ({ ...finding, severity: 'warning' }));
}

async function send(folder: string, files: readonly PackageFile[], options: DeployOptions): Promise<Row> {
  try {
    return await upload(clientOf(options), folder, files, options);
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    const findings = findingLines(
      [error.attributes['findings'] ?? [], error.attributes['warnings'] ?? []].flat(),
    );
    const message = `${options.url.origin} refused the package: ${error.message}${findings && `\n${findings}`}`;
    throw new EngineError(error.code, message, { cause: error });
  }
}

function findingLines(findings: unknown): string {
  return Array.isArray(findings) && findings.length > 0
    ? `${formatFindings(findings as readonly Finding[])}\n`
    : '';
}
