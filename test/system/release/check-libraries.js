/**
 * Fails unless an installed Sutra contains exactly the libraries of this checkout's lock file, without those for development.
 * A library beside it would not do, even in the right version: the next install could take another one.
 *
 * Usage: node check-libraries.js FOLDER, where the folder has Sutra's package.json.
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const LIBRARY_MANIFEST = /^((?:node_modules\/(?:@[^/]+\/)?[^/]+\/)+)package\.json$/;

const readJson = (path) => JSON.parse(readFileSync(path, 'utf8'));
const root = process.argv[2];

const { packages } = readJson(new URL('../../../package-lock.json', import.meta.url));
const tested = Object.entries(packages)
  .filter(([folder, { dev }]) => folder !== '' && !dev)
  .map(([folder, { version }]) => `${folder}/ ${version}`);

const installed = readdirSync(root, { recursive: true }).flatMap((path) => {
  const [, folder] = LIBRARY_MANIFEST.exec(path) ?? [];
  return folder === undefined ? [] : `${folder} ${readJson(join(root, path)).version}`;
});

assert.deepEqual(new Set(installed), new Set(tested));
console.log(`the installed Sutra has the ${tested.length} libraries of the lock file`);
