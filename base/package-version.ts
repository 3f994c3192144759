import { readFileSync } from 'node:fs';
import { isError } from './as-error.ts';

/** The version in `package.json`, which lies beside `base/` in the sources and above `dist/` once built. */
export function packageVersion(): string {
  for (const relative of ['../package.json', '../../package.json']) {
    try {
      const parsed: unknown = JSON.parse(readFileSync(new URL(relative, import.meta.url), 'utf8'));
      if (
        typeof parsed === 'object' &&
        parsed !== null &&
        'version' in parsed &&
        typeof parsed.version === 'string'
      ) {
        return parsed.version;
      }
    } catch (error) {
      if (isError(error) && 'code' in error && error.code === 'ENOENT') continue;
      throw error;
    }
  }
  return 'unknown';
}
