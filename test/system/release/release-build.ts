/** The releases of releases.json, oldest first, as build-release.sh builds them. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isFullRun } from '../../support/full-run.ts';
import { isCompiled } from '../../support/program.ts';

export interface Release {
  readonly version: string;
  readonly commit: string;
  /** The database's format number. */
  readonly format: number;
  /** The number of its last migration. */
  readonly schema: number;
  readonly snapshot: number;
  /** The version of PGlite that wrote its data directories. */
  readonly pglite: string;
  /** Its built checkout. */
  readonly dir: string;
  /** Its `sutra` command. */
  readonly program: string;
}

/** Compiled tests run in `.cache/compiled`. */
const CACHE_DIR = fileURLToPath(new URL(isCompiled ? '../../../../' : '../../../.cache/', import.meta.url));

export const releases: readonly Release[] = JSON.parse(
  readFileSync(new URL('../../../releases.json', import.meta.url), 'utf8'),
).map((listed: Omit<Release, 'dir' | 'program'>) => {
  const dir = join(CACHE_DIR, `release-${listed.version}`);
  return { ...listed, dir, program: join(dir, 'dist/bin/sutra.js') };
});

/** The releases whose upgrade is tried in every way: the last, and all in a full run. */
export const triedReleases = isFullRun ? releases : releases.slice(-1);

/** Each build costs most of a minute, so only a full run has them all. */
const builtReleases = (isFull: boolean) => (isFull ? releases : releases.slice(-2));

export const hasReleases = builtReleases(isFullRun).every(({ program }) => existsSync(program));

/** A test that needs one particular release asks this. It moves to the full run by itself when that release grows old. */
export function hasRelease(version: string, isFull = isFullRun): boolean {
  return hasReleases && builtReleases(isFull).some((release) => release.version === version);
}
