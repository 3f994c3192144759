/**
 * Reads a package from a `.zip` archive.
 *
 * Nothing is unpacked before all paths and declared sizes are checked, so a small archive cannot become a large package. An
 * archive is refused if a path would leave the package or occurs twice. If all files are in one top folder that is not one of a
 * package's own folders, it is removed from the paths. Its name may give the labels.
 */
import { EngineError } from '../../base/engine-error.ts';
import { quoteText } from '../../base/quote-text.ts';
import type { PackageFile } from '../model/package-model.ts';
import { packageFolderNames, packageLimits, pathProblem, tooLarge } from './layout.ts';
import { invalidArchive, zipEntries, type ZipEntry } from './zip-entries.ts';

export interface PackageArchive {
  /** The files are sorted by path. */
  readonly files: PackageFile[];
  /** This is the name of the removed top folder, from which `compilePackage` may take the labels. */
  readonly folderName: string | null;
}

/** Files that Windows leaves in any folder that it has shown. */
const WINDOWS_FILE = /^(?:thumbs\.db|desktop\.ini)$/i;

/** @throws EngineError SUTRA.PACKAGE.ARCHIVE_INVALID, .TOO_LARGE, .PATH_UNSAFE, .PATH_DUPLICATE */
export function readPackageArchive(bytes: Uint8Array): PackageArchive {
  const files = [...checkedEntries(bytes)].map(([path, entry]) => ({ path, content: entry.unpack() }));
  if (files.length === 0) throw invalidArchive('The archive holds no files.');
  return unwrap(files.sort((one, other) => (one.path < other.path ? -1 : 1)));
}

/** The entries that are files of the package, by path. */
function checkedEntries(bytes: Uint8Array): ReadonlyMap<string, ZipEntry> {
  const entries = new Map<string, ZipEntry>();
  let entryCount = 0;
  let byteCount = 0;
  for (const entry of zipEntries(bytes)) {
    entryCount += 1;
    if (entryCount > packageLimits.maxFiles)
      throw tooLarge(`it has more than ${packageLimits.maxFiles} entries`);
    // Windows PowerShell 5.1 writes backslashes, and bsdtar begins every path with `./`.
    const name = entry.name.replaceAll('\\', '/').replace(/^\.\//, '');
    if (name === '' || name === '/' || name === '.') continue;
    const path = name.endsWith('/') ? name.slice(0, -1) : name;
    const problem = pathProblem(path);
    if (problem !== null) {
      const message = `The archive's path ${quoteText(entry.name)} ${problem}.`;
      throw new EngineError('SUTRA.PACKAGE.PATH_UNSAFE', message);
    }
    if (name.endsWith('/') || isHidden(path)) continue;
    if (entries.has(path)) {
      throw new EngineError('SUTRA.PACKAGE.PATH_DUPLICATE', `The archive holds ${quoteText(path)} twice.`);
    }
    byteCount += entry.size;
    if (byteCount > packageLimits.maxBytes)
      throw tooLarge(`it unpacks to more than ${packageLimits.maxBytes} bytes`);
    entries.set(path, entry);
  }
  return entries;
}

/** As in a folder, dot files are no part of a package. Neither is the folder that macOS adds to each archive. */
function isHidden(path: string): boolean {
  return path.split('/').some((segment) => segment.startsWith('.')) || path.startsWith('__MACOSX/');
}

function unwrap(all: PackageFile[]): PackageArchive {
  const files = all.filter(({ path }) => !WINDOWS_FILE.test(path));
  const [top] = files[0]?.path.split('/') ?? [];
  const isWrapped =
    top !== undefined &&
    files.every(({ path }) => path.startsWith(`${top}/`)) &&
    !packageFolderNames.includes(top);
  if (!isWrapped) return { files: all, folderName: null };
  return {
    files: files.map(({ path, content }) => ({ path: path.slice(top.length + 1), content })),
    folderName: top,
  };
}
