/**
 * Reads a package from a folder. No other file of `definitions` touches the file system.
 *
 * The number of files, their total size and the depth of folders are bounded. A symbolic link is followed only if it stays inside
 * the folder. Names that begin with a dot are skipped, because editors, version control and mounted volumes create them.
 */
import { readFile, readdir, realpath, stat } from 'node:fs/promises';
import { basename, join, resolve, sep } from 'node:path';
import { isError } from '../../base/as-error.ts';
import { EngineError } from '../../base/engine-error.ts';
import { quoteText } from '../../base/quote-text.ts';
import { prepareXsd } from '../data/xsd/libxml.ts';
import type { PackageFile } from '../model/package-model.ts';
import { packageLimits, tooLarge } from './layout.ts';

/** Returns the folder's own name, from which `identityOfFolderName` may take the labels. */
export function folderNameOf(dir: string): string {
  return basename(resolve(dir));
}

/** All files of the folder, sorted by path. @throws EngineError SUTRA.PACKAGE.FOLDER_UNREADABLE, .TOO_LARGE, .PATH_UNSAFE */
export async function readPackageFolder(dir: string): Promise<PackageFile[]> {
  try {
    const files = await new FolderReader(await realpath(dir)).read();
    // The XSD library is loaded now, so that the caller can compile the files synchronously.
    await prepareXsd(files);
    return files;
  } catch (cause) {
    if (cause instanceof EngineError) throw cause;
    throw new EngineError(
      'SUTRA.PACKAGE.FOLDER_UNREADABLE',
      `The folder ${quoteText(dir)} cannot be read: ${reasonOf(cause)}.`,
      { cause },
    );
  }
}

class FolderReader {
  readonly #root: string;
  readonly #files: PackageFile[] = [];
  #byteCount = 0;

  constructor(root: string) {
    this.#root = root;
  }

  async read(): Promise<PackageFile[]> {
    await this.#readFolder('', 1);
    return this.#files.sort((one, other) => (one.path < other.path ? -1 : 1));
  }

  async #readFolder(path: string, depth: number): Promise<void> {
    if (depth > packageLimits.maxFolderDepth) {
      throw tooLarge(`its folders nest deeper than ${packageLimits.maxFolderDepth} levels`);
    }
    for (const name of (await readdir(join(this.#root, path))).sort()) {
      if (name.startsWith('.')) continue;
      const child = path === '' ? name : `${path}/${name}`;
      const target = await this.#inside(child);
      const found = await stat(target);
      if (found.isDirectory()) await this.#readFolder(child, depth + 1);
      else if (found.isFile()) await this.#readFile(child, target, found.size);
    }
  }

  /** Returns the real path of `child`, and throws if that is outside the package's folder. */
  async #inside(child: string): Promise<string> {
    const target = await realpath(join(this.#root, child));
    if (target.startsWith(this.#root.endsWith(sep) ? this.#root : this.#root + sep)) return target;
    throw new EngineError(
      'SUTRA.PACKAGE.PATH_UNSAFE',
      `${quoteText(child)} is a link that leads out of the package.`,
    );
  }

  async #readFile(path: string, target: string, size: number): Promise<void> {
    if (this.#files.length >= packageLimits.maxFiles)
      throw tooLarge(`it has more than ${packageLimits.maxFiles} files`);
    // The size is checked before the read, so that a huge file is never loaded, and after it, because the file may have grown.
    this.#refuseBeyond(size);
    const content = await readFile(target);
    this.#byteCount += content.byteLength;
    this.#refuseBeyond(0);
    this.#files.push({ path, content });
  }

  #refuseBeyond(more: number): void {
    if (this.#byteCount + more > packageLimits.maxBytes)
      throw tooLarge(`it has more than ${packageLimits.maxBytes} bytes`);
  }
}

/**
 * Returns a cheap fingerprint of the paths, sizes and times of the package's files, which any edit changes. An unreadable folder
 * has a fingerprint too, so that it is reported only once.
 */
export async function folderSignature(dir: string): Promise<string> {
  const parts: string[] = [];
  try {
    await describeFiles(dir, '', 1, parts);
  } catch (error) {
    return `unreadable: ${reasonOf(error)}`;
  }
  return parts.join('\n');
}

async function describeFiles(dir: string, path: string, depth: number, parts: string[]): Promise<void> {
  if (depth > packageLimits.maxFolderDepth) return;
  for (const name of (await readdir(join(dir, path))).sort()) {
    if (name.startsWith('.')) continue;
    if (parts.length > packageLimits.maxFiles) return;
    const child = join(path, name);
    const found = await stat(join(dir, child));
    parts.push(`${child}:${String(found.size)}:${String(found.mtimeMs)}:${String(found.ctimeMs)}`);
    if (found.isDirectory()) await describeFiles(dir, child, depth + 1, parts);
  }
}

function reasonOf(error: unknown): string {
  return isError(error) && 'code' in error ? String(error.code) : 'unreadable';
}
