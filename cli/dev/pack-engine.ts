/**
 * Packs this installation of Sutra for a new project. The package is on no registry, and the file or URL that it came from
 * may be gone or private. A packed file in the project installs anywhere, without a build.
 */
import { exec } from 'node:child_process';
import { cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import { asError } from '../../base/as-error.ts';
import { EngineError } from '../../base/engine-error.ts';
import type { CliCode } from '../codes.ts';

/** Lists the folders of the libraries that the package contains. In a checkout, they lie among the development dependencies. */
async function libraryFolders(root: string): Promise<string[]> {
  const { packages } = JSON.parse(await readFile(join(root, 'dist/bin/lock.json'), 'utf8')) as {
    packages: Record<string, { inBundle?: true }>;
  };
  return Object.entries(packages)
    .filter(([, { inBundle }]) => inBundle)
    .map(([folder]) => folder);
}

/** @param root the folder with Sutra's package.json @throws EngineError SUTRA.CLI.PACK_FAILED */
export async function packEngine(root: string): Promise<Uint8Array> {
  const copy = await mkdtemp(join(tmpdir(), 'sutra-pack-'));
  try {
    const manifest = JSON.parse(await readFile(join(root, 'package.json'), 'utf8')) as Record<
      string,
      unknown
    > & { files: string[] };
    // For a pattern, the whole folder is copied, because npm applies the pattern itself.
    const shipped = manifest.files
      .filter((entry) => !entry.startsWith('!'))
      .map((entry) => entry.replace(/\/[^/]*\*.*/, ''));
    const filter = (path: string): boolean => basename(path) !== 'node_modules';
    for (const path of new Set(['README.md', ...shipped, ...(await libraryFolders(root))])) {
      await cp(join(root, path), join(copy, path), { recursive: true, dereference: true, filter });
    }
    // The copy has no scripts, because npm 10 runs `prepare` despite --ignore-scripts.
    await writeFile(join(copy, 'package.json'), JSON.stringify({ ...manifest, scripts: {} }, null, 2));
    const { stdout } = await promisify(exec)('npm pack --offline --loglevel error --no-json', { cwd: copy });
    return await readFile(join(copy, stdout.trim()));
  } catch (cause) {
    const code: CliCode = 'SUTRA.CLI.PACK_FAILED';
    throw new EngineError(code, `Sutra cannot be packed for the project: ${asError(cause).message}`, {
      cause,
    });
  } finally {
    await rm(copy, { recursive: true, force: true });
  }
}
