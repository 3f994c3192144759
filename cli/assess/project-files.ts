import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { EngineError } from '../../base/engine-error.ts';
import { quoteText } from '../../base/quote-text.ts';
import { standardFileName } from '../../definitions/package/standard-names.ts';

const BUILD_FILE = /^(?:pom\.xml|build\.gradle(?:\.kts)?)$/;

export function isDecisionFile(path: string): boolean {
  return standardFileName(path).endsWith('.dmn');
}

/**
 * Returns the sorted paths of the BPMN and DMN files below a folder. It skips links and a build's output.
 * @throws EngineError SUTRA.CLI.FILE_UNREADABLE
 */
export async function modelPaths(folder: string, below = ''): Promise<readonly string[]> {
  const entries = await readdir(join(folder, below), { withFileTypes: true }).catch((cause: unknown) => {
    const reason = cause instanceof Error && 'code' in cause ? String(cause.code) : 'unreadable';
    const message = `the folder ${quoteText(join(folder, below))} cannot be read: ${reason}`;
    throw new EngineError('SUTRA.CLI.FILE_UNREADABLE', message, { cause });
  });
  const isBuilt = entries.some(({ name }) => BUILD_FILE.test(name));
  const paths: string[] = [];
  for (const entry of entries.toSorted((one, other) => (one.name < other.name ? -1 : 1))) {
    const { name } = entry;
    if (name.startsWith('.') || name === 'node_modules' || (isBuilt && /^(?:target|build)$/.test(name)))
      continue;
    if (entry.isDirectory()) paths.push(...(await modelPaths(folder, `${below}${name}/`)));
    else if (entry.isFile() && /\.(?:bpmn|dmn)$/.test(standardFileName(name))) paths.push(below + name);
  }
  return paths;
}
