/** An install script can download or report anything. `overrides` in package.json pins packages to versions without one. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

test('no dependency has an install script, but for two whose scripts are turned off', () => {
  const { packages } = JSON.parse(readFileSync(new URL('../../package-lock.json', import.meta.url), 'utf8'));
  const scripted = Object.keys(packages).filter((path) => path !== '' && packages[path].hasInstallScript);
  // fsevents is optional, for macOS only.
  assert.deepEqual(
    scripted.filter((path) => !path.endsWith('/fsevents')),
    // dmn-js needs Inferno 5, whose script prints a request for donations.
    ['node_modules/esbuild', 'node_modules/inferno'],
  );
  const { allowScripts } = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8'));
  assert.deepEqual(allowScripts, { esbuild: false, inferno: false });
});
