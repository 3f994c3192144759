/**
 * Deploys packages whenever their files change, and tells their author what is wrong.
 *
 * The files on disk become the active deployment, even if they were deployed before. The engine's own watched folder never goes
 * back to an earlier version, which is right in production and wrong after `git checkout`.
 * Files are deployed only when two polls in a row find them unchanged, because an editor saves in several steps.
 * No error ends the watch, and the previous deployment stays active.
 * While the engine is unavailable, the same files are sent again until it answers.
 */
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { asError } from '../../base/as-error.ts';
import { EngineError, type Finding } from '../../base/engine-error.ts';
import { isAboutRunningSystem } from '../../base/operate/change-report.ts';
import type { SaveOutcome } from '../../base/operate/editor.ts';
import { quoteText } from '../../base/quote-text.ts';
import type { PackageFile, PackageModel } from '../../definitions/model/package-model.ts';
import { folderNameOf, folderSignature, readPackageFolder } from '../../definitions/package/folder.ts';
import { formatFindings } from '../../definitions/package/report/format.ts';
import { lintFiles, type LintOptions } from '../../definitions/package/report/lint.ts';
import { compileSavedPackage } from '../../definitions/package/standard-names.ts';
import { codeRegistry } from '../../server/api/errors/code-registry.ts';
import { PASSING_STATUSES } from '../../worker/client/send-batches.ts';
import { statusOf, type EngineClient } from '../client/engine-client.ts';
import { shown } from '../client/row.ts';
import { upload, type UploadOptions } from '../client/upload.ts';
import type { CliCode } from '../codes.ts';
import { inFolder } from '../lint-targets.ts';
import { print } from '../operate/command.ts';
import { writeTypes } from './types-command.ts';

export interface PackageWatchOptions {
  readonly folder: string;
  readonly client: EngineClient;
  readonly lint: LintOptions;
  readonly upload?: UploadOptions;
  /** If this is null, no types are written. */
  readonly typesFile: string | null;
  readonly onHandled?: (folder: string, signature: string, outcome: SaveOutcome) => void;
}

export interface DeployedPackage {
  readonly folder: string;
  readonly model: PackageModel;
}

const RETRY_MS = 1_000;

const codes = Object.fromEntries(codeRegistry);

export class PackageWatch {
  readonly #options: PackageWatchOptions;
  /** Each folder has its files' signature at the last poll, and the signature that was last handled. */
  readonly #seen = new Map<string, { readonly signature: string; readonly handled: string | null }>();
  readonly #deployed = new Map<string, DeployedPackage>();
  /** This is the time of the next try while the engine is unavailable, and otherwise null. */
  #retryAt: number | null = null;

  constructor(options: PackageWatchOptions) {
    this.#options = options;
  }

  /** The latest deployment of each folder. */
  get deployed(): readonly DeployedPackage[] {
    return [...this.#deployed.values()];
  }

  /** Deploys the changed packages, and never rejects. With `isFirst`, it does not wait for a second poll to confirm the files. */
  async poll(isFirst = false): Promise<void> {
    if (performance.now() < (this.#retryAt ?? 0)) return;
    for (const folder of await packageFolders(this.#options.folder)) {
      const signature = await folderSignature(folder);
      const { signature: before = null, handled = null } = this.#seen.get(folder) ?? {};
      const isDue = (isFirst || signature === before) && signature !== handled;
      if (isDue) {
        const errors = await this.#handle(folder);
        const deploymentId =
          errors.length > 0 ? null : (this.#deployed.get(folder)?.model.deploymentId ?? null);
        this.#options.onHandled?.(folder, signature, { deploymentId, errors });
      }
      // A request without an answer may have been carried out, so nothing is known to be deployed then.
      const outcome = this.#retryAt === null ? signature : null;
      this.#seen.set(folder, { signature, handled: isDue ? outcome : handled });
    }
  }

  /** Returns the messages of the errors that kept the package from being deployed. */
  async #handle(folder: string): Promise<readonly string[]> {
    const wasUnavailable = this.#retryAt !== null;
    this.#retryAt = null;
    try {
      const files = await readPackageFolder(folder);
      const folderName = folderNameOf(folder);
      const findings = lintFiles(files, { ...this.#options.lint, folderName });
      const { model } = compileSavedPackage(files, { folderName });
      const refusals = model === null ? [] : await this.#deploy(folder, files, model);
      const all = [
        ...findings,
        ...refusals.filter(({ code }) => !findings.some((each) => each.code === code)),
      ];
      if (all.length > 0) printFindings(all.map(inFolder(folder)));
      if (model === null || refusals.length > 0)
        print(`${folder} is not deployed; save it again when it is corrected`);
      else if (this.#options.typesFile !== null && (await writeTypes(model, this.#options.typesFile)))
        print(`wrote ${this.#options.typesFile}`);
      const causes = model === null ? findings.filter(({ severity }) => severity === 'error') : refusals;
      return causes.map(({ message }) => message);
    } catch (error) {
      if (isUnavailable(error)) {
        this.#retryAt = performance.now() + RETRY_MS;
        if (!wasUnavailable) print(`${asError(error).message}; trying again`);
      } else if (error instanceof EngineError) printFindings(findingsOf(error).map(inFolder(folder)));
      else print(`${folder}: ${asError(error).stack ?? ''}`);
      return [asError(error).message];
    }
  }

  /** Uploads a package, and returns the findings if the engine refuses it. Lint cannot foresee every refusal. */
  async #deploy(
    folder: string,
    files: readonly PackageFile[],
    model: PackageModel,
  ): Promise<readonly Finding[]> {
    try {
      const answer = await upload(this.#options.client, folder, files, this.#options.upload);
      const warnings = ((answer['warnings'] ?? []) as readonly Finding[]).filter(isAboutRunningSystem);
      if (warnings.length > 0) process.stderr.write(`${formatFindings(warnings.map(inFolder(folder)))}\n`);
      this.#deployed.set(folder, { folder, model });
      print(`deployed ${folder} as ${shown(answer, 'deploymentId')}`);
      return [];
    } catch (error) {
      if (!(error instanceof EngineError) || isUnavailable(error)) throw error;
      if (error.code === 'SUTRA.DEPLOYMENT.NOT_ACCEPTED') print(error.message);
      return findingsOf(error);
    }
  }
}

/** Returns true if the engine was unreachable or overloaded, so that the error says nothing about the package. */
function isUnavailable(error: unknown): boolean {
  const unreachable: CliCode = 'SUTRA.CLI.ENGINE_UNREACHABLE';
  if (!(error instanceof EngineError)) return false;
  return error.code === unreachable || PASSING_STATUSES.includes(statusOf(error) ?? 0);
}

/** Returns the package folders in `folder`. @throws EngineError SUTRA.CLI.PACKAGE_NOT_FOUND if there is none */
export async function requirePackages(folder: string): Promise<readonly string[]> {
  const found = await packageFolders(folder);
  if (found.length > 0) return found;
  const code: CliCode = 'SUTRA.CLI.PACKAGE_NOT_FOUND';
  throw new EngineError(
    code,
    `${quoteText(folder)} is no package, and has none in it; "sutra create" makes one`,
  );
}

/** Returns the folder itself if it is a package, and otherwise the packages directly inside it. */
export async function packageFolders(folder: string): Promise<readonly string[]> {
  const namesIn = (path: string): Promise<string[]> => readdir(path).catch(() => []);
  const isPackage = (names: readonly string[]): boolean =>
    names.some((name) => /^(?:(?:package|channels)\.ya?ml|bpmn|flows|rules)$/i.test(name));
  const names = await namesIn(folder);
  if (isPackage(names)) return [folder];
  const found: string[] = [];
  for (const name of names.filter((each) => !each.startsWith('.') && each !== 'node_modules').sort()) {
    if (isPackage(await namesIn(join(folder, name)))) found.push(join(folder, name));
  }
  return found;
}

function findingsOf({
  code,
  message,
  place = {},
  attributes: { findings },
}: EngineError): readonly Finding[] {
  return Array.isArray(findings) ? (findings as Finding[]) : [{ code, severity: 'error', message, place }];
}

export function printFindings(findings: readonly Finding[], hasSummary = true): void {
  const text = formatFindings(findings, {
    codes,
    isColoured: process.stdout.isTTY && process.stdout.hasColors(),
  });
  print(hasSummary ? text : text.slice(0, text.lastIndexOf('\n')));
}
