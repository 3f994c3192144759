/** releases.json agrees with the fixtures, and with the builds of the releases. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { projectDir } from '../../support/command.ts';
import { FIXTURES_DIR } from './fixture-files.ts';
import { hasRelease, releases } from './release-build.ts';

const versionIn = (dir: string) => JSON.parse(readFileSync(join(dir, 'package.json'), 'utf8')).version;

it('releases.json lists every release that has a fixture, and not the coming one', () => {
  const versions = releases.map(({ version }) => version);
  assert.deepEqual(
    readdirSync(FIXTURES_DIR).filter((name) => !versions.includes(name)),
    [],
  );
  assert.ok(!versions.includes(versionIn(projectDir)), 'package.json has the version of the next release');
});

for (const { version, dir, schema, pglite } of releases) {
  if (!hasRelease(version)) continue;
  it(`release ${version} has the formats that releases.json states`, () => {
    const migrations = readdirSync(join(dir, 'engine/store/migrations'));
    assert.equal(Math.max(...migrations.map((name) => Number.parseInt(name) || 0)), schema);
    assert.ok(versionIn(join(dir, 'node_modules/@electric-sql/pglite')).startsWith(`${pglite}.`));
  });
}
