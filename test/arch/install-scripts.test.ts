/** An install script can download or report anything. `overrides` in package.json pins packages to versions without one. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

test('no dependency but the bundler runs a script when it is installed', () => {
  const { packages } = JSON.parse(readFileSync(new URL('../../package-lock.json', import.meta.url), 'utf8'));
  const scripted = Object.keys(packages).filter((path) => path !== '' && packages[path].hasInstallScript);
  // fsevents is optional, for macOS only.
  assert.deepEqual(
    scripted.filter((path) => !path.endsWith('/fsevents')),
    ['node_modules/esbuild'],
  );
});
