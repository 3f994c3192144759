/** Release 0.1.0 as build-release.sh builds it. */
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { isCompiled } from '../support/program.ts';

/** Compiled tests run in `.cache/compiled`. */
const cache = isCompiled ? '../../../' : '../../.cache/';
export const RELEASE_PROGRAM = fileURLToPath(
  new URL(`${cache}release-0.1.0/dist/bin/sutra.js`, import.meta.url),
);
export const hasRelease = existsSync(RELEASE_PROGRAM);
