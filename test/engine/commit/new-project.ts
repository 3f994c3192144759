import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { writeProject } from '../../../bench/peers/project.ts';

/** Returns the package that the benchmark runs, as texts by their paths. */
export async function projectFiles() {
  const folder = await mkdtemp(join(tmpdir(), 'sutra-project-'));
  try {
    await writeProject(folder);
    const paths = (await readdir(folder, { recursive: true })).filter((path) => path.includes('.'));
    const read = async (path) => [path, await readFile(join(folder, path), 'utf8')];
    return Object.fromEntries(await Promise.all(paths.map(read)));
  } finally {
    await rm(folder, { recursive: true });
  }
}
