/**
 * Chooses the configuration file when none is named. `sutra.yaml` is always the engine's. Another spelling, such as
 * `sutra.yml`, may belong to another program, so it is read only if its content is meant for the engine.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { isError } from '../base/as-error.ts';
import { isSettingKey } from './schema.ts';
import { readSettingsFile } from './yaml-file.ts';

const DEFAULT_FILE = 'sutra.yaml';

/** Returns the name of the configuration file, which need not exist. Adds a warning for each file that it ignores. */
export function findDefaultFile(cwd: string, warnings: string[]): string {
  const names = spellingsIn(cwd);
  const own = names.filter((name) => name === DEFAULT_FILE || isForEngine(resolve(cwd, name)));
  const [found = DEFAULT_FILE] = own.includes(DEFAULT_FILE) ? [] : own;
  for (const name of names.filter((each) => each !== found)) {
    warnings.push(
      own.includes(name)
        ? `${name} is not read, because ${found} is; remove one of them`
        : `${name} is not read, because it has no setting of the engine; to have it read, name it ${DEFAULT_FILE}`,
    );
  }
  return found;
}

function spellingsIn(cwd: string): string[] {
  try {
    return readdirSync(cwd)
      .filter((name) => /^sutra\.ya?ml$/i.test(name))
      .sort();
  } catch {
    // A folder that cannot be listed may still hold a readable sutra.yaml.
    return [];
  }
}

/** A file with mistakes counts as the engine's too. Ignoring it would start the engine on defaults, with an empty database. */
function isForEngine(file: string): boolean {
  let content: Buffer;
  try {
    content = readFileSync(file);
  } catch (error) {
    return !(isError(error) && 'code' in error && error.code === 'EISDIR');
  }
  const { settings, faults } = readSettingsFile(content, file);
  const keys = settings.map(({ key }) => key);
  if (keys.length === 0 && faults.length > 0) {
    // This drops the zero bytes of UTF-16 and any byte order mark.
    const text = content.toString('latin1').replaceAll(/[^\s!-~]/g, '');
    return /^(?:\s*\{\s*)?["']?sutra["']?[.:]/m.test(text);
  }
  // Compose files and Helm values describe a container named sutra.
  const isContainer = keys.some((key) => /^sutra\.(?:image|build)(?:\.|$)/.test(key));
  const isMisspelt = (key: string): boolean => /^sutra(?:\.|$)/i.test(key) || isSettingKey(`sutra.${key}`);
  return keys.some(isSettingKey) || (!isContainer && keys.every(isMisspelt));
}
