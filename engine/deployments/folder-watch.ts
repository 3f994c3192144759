/**
 * Watches a folder and deploys its packages. Each sub-folder is a package, unless the folder itself is one.
 *
 * F1 A package is deployed when this replica first sees it with an unknown id, and whenever it changes afterwards. A restart, or
 * a file that is only touched, never makes an older version active again.
 * F2 Files that are being copied are left alone until two polls in a row see them unchanged.
 * F3 An invalid or unreadable package is reported once for each state of its files. The other packages are still deployed.
 * F4 A failure that the package did not cause ends the poll, so that no newer version overtakes it. Later polls retry it as long
 * as the database is unavailable, and otherwise `MAX_TRIES` times. Then it is reported as in F3.
 * F5 While a replica of the previous release forbids a new package, the poll ends without an error, because a rolling upgrade
 * needs this replica to start.
 * F6 A package of a removed tenant is skipped until its files change, or until the next start.
 * F7 The versions that a new installation finds at its start may conflict with each other, because none has had work or senders.
 * F8 A refused package is skipped once another version has become active, even if the cause of its refusal has gone.
 */
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { asError, isError } from '../../base/as-error.ts';
import { EngineError } from '../../base/engine-error.ts';
import { CONFLICT_CODES } from '../../base/operate/acceptable.ts';
import { Poll } from '../../base/wake-loop.ts';
import { folderNameOf, folderSignature, readPackageFolder } from '../../definitions/package/folder.ts';
import { identityOfFolderName, PACKAGE_FILE, readIdentity } from '../../definitions/package/identity.ts';
import { READ_BY_PEOPLE, CHANNELS_FILE } from '../../definitions/package/layout.ts';
import {
  possibleIdsOf,
  standardFileName,
  withStandardPaths,
} from '../../definitions/package/standard-names.ts';
import type { Service } from '../ports/service.ts';
import { isTenantRemoved } from '../store/driver/connection-errors.ts';
import type { Log } from '../telemetry/observe.ts';
import type { Deployer } from './deployer.ts';
import { compareVersions } from './version-order.ts';

export interface FolderWatchOptions {
  readonly dir: string;
  readonly pollIntervalMs: number;
  readonly deployer: Deployer;
  /** The codes of `sutra.deployments.accept`. */
  readonly accepted: readonly string[];
  readonly hasLiveDeployments: () => Promise<boolean>;
  /** Was a deployment of this id ever stored, in whatever state? */
  readonly isKnown: (deploymentId: string) => Promise<boolean>;
  readonly noteRefused: (tenant: string, module: string, packageId: string) => Promise<void>;
  /** Was this package refused, and has its module's active version been replaced since? */
  readonly isOvertaken: (packageId: string) => Promise<boolean>;
  /** Gets the name of each deployment's folder, by its id, after each poll that has left no package waiting. */
  readonly afterPoll?: (packages: ReadonlyMap<string, string>) => Promise<void>;
  readonly log: Log;
}

interface SeenPackage {
  signature: string;
  /** The signature of the files when they were last deployed or reported. */
  handled: string | null;
  /** This deployment was last made from the package's files, or already existed when they were first seen. */
  deploymentId: string | null;
  /** The id of the files when they were last tried or skipped. */
  triedId: string | null;
  /** This replica has not handled the package yet, so its files may have been deployed before a restart. */
  isFirstSight: boolean;
  /** The number of consecutive failures that the package itself did not cause (F4). */
  failedCount: number;
}

/** A deployment that fails for an outside reason is tried this many times. The number is a guess. */
export const MAX_TRIES = 5;

const OVERTAKEN =
  'This package was refused, and another version has been deployed since. To deploy it all the same, run `sutra deploy` on the folder.';

export class FolderWatch implements Service {
  readonly #options: FolderWatchOptions;
  readonly #seen = new Map<string, SeenPackage>();
  #ignoredFiles: ReadonlySet<string> = new Set();
  readonly #poll: Poll;
  #postponed: string | null = null;

  constructor(options: FolderWatchOptions) {
    this.#options = options;
    this.#poll = new Poll(options.pollIntervalMs, () =>
      this.#scan(false).catch((error: unknown) => {
        options.log.warn('deployments-folder-failed', { error: asError(error).message });
      }),
    );
  }

  /** Deploys the existing packages before the engine serves requests. @throws EngineError SUTRA.DEPLOYMENT.DIR_UNREADABLE */
  async start(): Promise<void> {
    await this.#scan(true);
    this.#poll.resume();
  }

  stop(): Promise<void> {
    return this.#poll.stop();
  }

  async #scan(isFirst: boolean): Promise<void> {
    const { names, fileNames } = await listPackages(this.#options.dir);
    for (const file of fileNames.filter((name) => !this.#ignoredFiles.has(name))) {
      const message =
        'Only folders are deployed from sutra.deployments.dir. Put the file into a package folder, or unpack it.';
      this.#options.log.warn('deployments-file-ignored', { file, message });
    }
    this.#ignoredFiles = new Set(fileNames);
    const due: string[] = [];
    for (const name of names) {
      const signature = await folderSignature(join(this.#options.dir, name));
      const seen = this.#seen.get(name) ?? {
        signature: '',
        handled: null,
        deploymentId: null,
        triedId: null,
        isFirstSight: true,
        failedCount: 0,
      };
      const isStable = isFirst || seen.signature === signature;
      seen.signature = signature;
      this.#seen.set(name, seen);
      if (isStable && seen.handled !== signature) due.push(name);
    }
    for (const name of this.#seen.keys()) if (!names.includes(name)) this.#seen.delete(name);
    const isNewInstallation = isFirst && !(await this.#options.hasLiveDeployments());
    const accepted = [...this.#options.accepted, ...(isNewInstallation ? CONFLICT_CODES : [])];
    // Older versions go first, so that the newest is deployed last and stays active.
    for (const name of due.sort(compareVersions)) if (!(await this.#handle(name, accepted))) return;
    const packages = [...this.#seen].flatMap(([name, { deploymentId: id }]) =>
      id === null ? [] : [[id, name] as const],
    );
    await this.#options.afterPoll?.(new Map(packages));
  }

  /** Returns false if the package is postponed (F5). */
  async #handle(name: string, accepted: readonly string[]): Promise<boolean> {
    const seen = this.#seen.get(name);
    if (seen === undefined) return true;
    try {
      await this.#deploy(name, seen, accepted);
      seen.isFirstSight = false;
    } catch (error) {
      const refusal = error instanceof EngineError ? error : null;
      if (refusal?.code === 'SUTRA.PERSISTENCE_UNAVAILABLE') throw error;
      if (refusal?.code === 'SUTRA.STORE.OLD_REPLICA_RUNNING') {
        if (this.#postponed !== name)
          this.#options.log.warn('deployment-postponed', { package: name, message: refusal.message });
        this.#postponed = name;
        return false;
      }
      if (!isCausedByPackage(error)) {
        seen.failedCount += 1;
        if (seen.failedCount < MAX_TRIES) throw error;
      } else if (refusal?.code !== 'SUTRA.PACKAGE.FOLDER_UNREADABLE') seen.isFirstSight = false;
      this.#logRefusal(name, error);
    }
    seen.handled = seen.signature;
    seen.failedCount = 0;
    return true;
  }

  #logRefusal(name: string, error: unknown): void {
    const { log } = this.#options;
    const refusal = error instanceof EngineError ? error : null;
    const fields = {
      package: name,
      code: refusal?.code ?? 'SUTRA.INTERNAL',
      message: asError(error).message,
    };
    if (isTenantRemoved(error)) log.warn('deployment-skipped', fields);
    else log.error('deployment-refused', { ...fields, findings: refusal?.attributes['findings'] });
  }

  async #deploy(name: string, seen: SeenPackage, accepted: readonly string[]): Promise<void> {
    const { dir, isKnown, isOvertaken, noteRefused, deployer, log } = this.#options;
    const files = await readPackageFolder(join(dir, name));
    const folderName = folderNameOf(join(dir, name));
    const ids = possibleIdsOf(files, folderName);
    for (const id of ids) {
      // The removal of its tenant may have deleted a package that this replica has deployed.
      if (!(id === seen.deploymentId || seen.isFirstSight) || !(await isKnown(id))) continue;
      seen.deploymentId = id;
      return;
    }
    const [packageId = null] = ids;
    const isUnchanged = seen.isFirstSight || packageId === seen.triedId;
    seen.triedId = packageId;
    if (packageId !== null && isUnchanged && (await isOvertaken(packageId))) {
      log.warn('deployment-skipped', { package: name, message: OVERTAKEN });
      return;
    }
    const { deploymentId, warnings } = await deployer
      .deploy(files, folderName, null, null, { accepted })
      .catch(async (error: unknown) => {
        const { identity } = readIdentity(withStandardPaths(files), folderName);
        if (identity !== null && packageId !== null && isCausedByPackage(error))
          await noteRefused(identity.tenant, identity.module, packageId);
        throw error;
      });
    seen.deploymentId = deploymentId;
    if (warnings.length > 0)
      log.warn('deployment-warnings', { package: name, deploymentId, findings: warnings });
  }
}

/** A lack of file descriptors is not the package's fault, and neither is an unexpected error. */
function isCausedByPackage(error: unknown): boolean {
  return error instanceof EngineError && !['EMFILE', 'ENFILE'].includes(reasonOf(error.cause));
}

interface Listing {
  /** The packages' names are relative to the watched folder, and `.` is the folder itself. */
  readonly names: readonly string[];
  /** Files that belong to no package. */
  readonly fileNames: readonly string[];
}

/** Links count as folders: a mounted volume often consists of them. */
async function listPackages(dir: string): Promise<Listing> {
  try {
    const names: string[] = [];
    const fileNames: string[] = [];
    for (const entry of await readdir(dir, { withFileTypes: true })) {
      if (entry.name.startsWith('.')) continue;
      if (entry.isDirectory() || entry.isSymbolicLink()) names.push(entry.name);
      else if (!READ_BY_PEOPLE.test(entry.name)) fileNames.push(entry.name);
    }
    return (await isItselfPackage(dir, names, fileNames))
      ? { names: ['.'], fileNames: [] }
      : { names, fileNames };
  } catch (cause) {
    throw new EngineError(
      'SUTRA.DEPLOYMENT.DIR_UNREADABLE',
      `sutra.deployments.dir ${JSON.stringify(dir)} cannot be read: ${reasonOf(cause)}.`,
      { cause },
    );
  }
}

/** A package has a folder of models or, if it is only for jobs, a file of channels. None of its sub-folders has labels. */
async function isItselfPackage(
  dir: string,
  folders: readonly string[],
  files: readonly string[],
): Promise<boolean> {
  const hasChannels = [...files, ...folders].some((name) => standardFileName(name) === CHANNELS_FILE);
  if (!hasChannels && !folders.some((name) => /^(?:bpmn|flows|rules)$/i.test(name))) return false;
  for (const name of folders) {
    const inside = await readdir(join(dir, name)).catch(() => []);
    const hasLabels = inside.some((file) => standardFileName(file) === PACKAGE_FILE);
    if (hasLabels || identityOfFolderName(name) !== null) return false;
  }
  return true;
}

function reasonOf(error: unknown): string {
  return isError(error) && 'code' in error ? String(error.code) : 'unknown';
}
