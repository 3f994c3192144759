/** A setting is declared by its row alone. Lint refuses a second default, because no field of `Settings` is optional. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { loadSettings } from '../../config/load.ts';
import { SPAN_MAX_MS } from '../../config/rows/row.ts';
import { settingRows } from '../../config/schema.ts';
import { completeSettings } from '../../config/settings.ts';
import { readSources } from './source-files.ts';

const { settings } = loadSettings({ env: {}, cwd: import.meta.dirname });

it('every row has a field of its own', () => {
  const paths = Object.values(settingRows).map(({ field }) => `${field}.`);
  for (const path of paths)
    assert.deepEqual(
      paths.filter((other) => other.startsWith(path)),
      [path],
    );
});

it('the public type of the settings names the field of every row', () => {
  const type = readSources().get('config/public-settings.ts');
  const fields = Object.values(settingRows).map(({ field }) => field);
  assert.deepEqual(
    fields.filter(
      (field) => !field.split('.').every((name) => new RegExp(`readonly ${name}\\??:`).test(type)),
    ),
    [],
  );
});

it('only the types that embedding programs reach have settings that may be incomplete', () => {
  const users = [...readSources()].filter(
    ([path, text]) => !path.startsWith('test/') && text.includes('/public-settings.ts'),
  );
  assert.deepEqual(users.map(([path]) => path).sort(), [
    'config/ceilings.ts',
    'server/engine.ts',
    'server/index.ts',
  ]);
});

it('omitted fields get their defaults, unless a default would delete what the program has kept', () => {
  const { dataDir, history } = settings;
  assert.deepEqual(completeSettings({ dataDir, history }), {
    ...settings,
    instance: { ...settings.instance, maxRetentionMs: Infinity },
    run: { ...settings.run, retentionMs: SPAN_MAX_MS, idleRetentionMs: SPAN_MAX_MS },
    audit: { ...settings.audit, retentionMs: SPAN_MAX_MS },
  });
  assert.equal(completeSettings(settings), settings);
});
