/** Users must get the libraries that were tested. See contributing/libraries.md. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

const read = (file) => JSON.parse(readFileSync(new URL(`../../${file}`, import.meta.url), 'utf8'));
const { dependencies, bundleDependencies } = read('package.json');
const { packages } = read('package-lock.json');

test('the packed file contains every dependency', () => {
  assert.deepEqual(bundleDependencies, Object.keys(dependencies));
  const leftOut = Object.keys(packages).filter(
    (folder) => folder !== '' && !packages[folder].dev && !packages[folder].inBundle,
  );
  assert.deepEqual(leftOut, []);
});

test('no library in the packed file is made for one platform', () => {
  const bound = Object.entries(packages).filter(([, { inBundle, os, cpu }]) => inBundle && (os || cpu));
  assert.deepEqual(bound, []);
});

test('an installer that ignores the packed libraries is given the tested version of each dependency', () => {
  for (const [name, version] of Object.entries(dependencies))
    assert.equal(version, packages[`node_modules/${name}`].version, name);
});

test('no installer chooses the FEEL parser or its runtime, whose private states we replace', () => {
  for (const name of ['lezer-feel', '@lezer/lr']) assert.ok(packages[`node_modules/${name}`].dev, name);
});

test('the lock file names no registry', () => {
  assert.deepEqual(
    Object.keys(packages).filter((folder) => 'resolved' in packages[folder]),
    [],
  );
});
