/** Today's build offers all that each release of releases.json offered. See contributing/releases.md. */
import assert from 'node:assert/strict';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { before, describe, it } from 'node:test';
import { loadSettings } from '../../../config/load.ts';
import { completeSettings } from '../../../config/settings.ts';
import { currentEntries, lostEntries, RECORD_DIR } from '../../../tools/docs/public-record.ts';
import { hasPython, PACKAGE_DIR } from '../../python/python.ts';
import { projectDir } from '../../support/command.ts';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { recordEvidence } from '../../support/evidence.ts';
import { FIXTURES_DIR } from '../release/fixture-files.ts';
import { hasReleases, releases, triedReleases } from '../release/release-build.ts';
import { commandBreaks } from './command-breaks.ts';
import { unexcused } from './contradictions.ts';
import { openApiBreaks } from './openapi-breaks.ts';
import { pythonBreaks } from './python-breaks.ts';
import { commandsOf, importFrom, manifestOf, openApiAt, openApiOf, settingsOf } from './release-faces.ts';
import { settingBreaks } from './setting-breaks.ts';
import { typeBreaks } from './type-breaks.ts';

it('releases.json lists every release that has a record or a fixture', () => {
  const versions = releases.map(({ version }) => version).sort();
  const records = readdirSync(RECORD_DIR).flatMap((name) => /^(\d.*)\.txt$/.exec(name)?.[1] ?? []);
  assert.deepEqual(records.sort(), versions);
  assert.deepEqual(
    readdirSync(FIXTURES_DIR).filter((name) => !versions.includes(name)),
    [],
  );
  assert.ok(
    !versions.includes(manifestOf(projectDir).version),
    'package.json has the version of the next release',
  );
});

it('settings that lack `buffer`, as those of 0.1.0 do, get its defaults', () => {
  const { buffer, ...others } = loadSettings({ env: {}, cwd: RECORD_DIR }).settings;
  assert.deepEqual(completeSettings(others).buffer, buffer);
});

if (hasReleases) {
  for (const release of triedReleases) {
    describe(`today's build, held against release ${release.version}`, { timeout: 300_000 }, () => {
      const { version, dir } = release;
      before(() => recordEvidence('release'));

      it('is held against the formats that releases.json states', async () => {
        const migrations = readdirSync(join(dir, 'engine/store/migrations'));
        assert.equal(Math.max(...migrations.map((name) => Number.parseInt(name) || 0)), release.schema);
        assert.ok(
          manifestOf(join(dir, 'node_modules/@electric-sql/pglite')).version.startsWith(`${release.pglite}.`),
        );
        const hasEditions = existsSync(join(dir, 'definitions/edition.ts'));
        const editions = hasEditions ? await importFrom(release, 'definitions/edition.js') : {};
        assert.equal(editions.NEWEST_EDITION ?? editions.CURRENT_EDITION ?? 1, release.edition);
      });

      it('has its types, for programs that call, build or implement them', () => {
        assert.deepEqual(unexcused(version, 'types', typeBreaks(dir, projectDir)), []);
      });

      it('has the requests and answers of its OpenAPI document', async (t) => {
        const engine = await TestEngine.start({ database: await anyDatabase()[0].open() });
        t.after(() => engine.stop());
        const found = openApiBreaks(await openApiOf(release), await openApiAt(engine.url));
        assert.deepEqual(unexcused(version, 'routes', found), []);
      });

      it('reads its settings as it did', async () => {
        assert.deepEqual(settingBreaks(await settingsOf(release), loadSettings), []);
      });

      it('takes its commands, arguments and flags', async () => {
        const found = await commandBreaks(await commandsOf(release));
        assert.deepEqual(unexcused(version, 'commands', found), []);
      });

      // 0.1.0 had no record yet; that of 0.2.0 includes it. Up to 0.7.0 it is in test/public.
      const record = ['test/system/public', 'test/public'].map((path) => join(dir, path)).find(existsSync);
      if (record !== undefined)
        it('has the routes, error codes and metrics that its own commit records', async () => {
          assert.deepEqual(lostEntries(record, await currentEntries()), []);
        });

      if (hasPython && existsSync(join(dir, 'python')))
        it('has the names and signatures of its Python package', () => {
          assert.deepEqual(pythonBreaks(join(dir, 'python'), PACKAGE_DIR), []);
        });
    });
  }
}
