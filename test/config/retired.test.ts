/** A retired setting accepts the value that always holds, and refuses any other. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { LiveSettings } from '../../config/ceilings.ts';
import { loadSettings } from '../../config/load.ts';
import { retiredSettings } from '../../config/retired.ts';
import { environmentName, isSettingKey } from '../../config/schema.ts';

const cwd = mkdtempSync(join(tmpdir(), 'sutra-retired-'));
after(() => rmSync(cwd, { recursive: true }));

function load(yaml, env = {}) {
  writeFileSync(join(cwd, 'sutra.yaml'), yaml);
  const { settings, entries, warnings } = loadSettings({ cwd, env });
  return { settings, entries, warnings };
}

const rows = retiredSettings.flatMap((row) => row.values.map((value) => ({ ...row, value })));

for (const { name, value, reason } of rows) {
  describe(`the retired setting ${name}: ${value}`, () => {
    const variable = environmentName(name);
    const nested = name.split('.').reduceRight((inner, part) => `{ ${part}: ${inner} }`, value);

    it('is no live setting', () => {
      assert.ok(!isSettingKey(name));
    });

    it('changes nothing with the value that always holds', () => {
      const plain = load('');
      assert.deepEqual(load(`${name}: ${value}`), plain);
      assert.deepEqual(load(nested), plain);
      assert.deepEqual(load('', { [variable]: `${value}\r` }), plain);
    });

    it('refuses any other value with the reason, also if the environment overrides it', () => {
      for (const [yaml, env, line] of [
        [`${name}: other`, {}, 1],
        [`${name}:`, {}, 1],
        [`${name}: other`, { [variable]: value }, 1],
        ['', { [variable]: 'other' }, undefined],
      ])
        assert.throws(
          () => load(yaml, env),
          ({ faults: [fault, ...others] }) => {
            assert.deepEqual(
              [fault.code, fault.place.line, others],
              ['SUTRA.CONFIG.SETTING_RETIRED', line, []],
            );
            assert.ok(fault.message.endsWith(`${reason} Delete the line that sets it`), fault.message);
            return true;
          },
        );
    });

    it('follows the same rules in a reload', () => {
      const live = new LiveSettings(load(''));
      const reload = (text) => live.reload(() => load(`${name}: ${text}\nsutra.http.max-hold: PT5S`));
      assert.match(reload('other').errors.join(), /SETTING_RETIRED/);
      assert.equal(live.settings.http.maxHoldMs, 30_000);
      const { errors, needRestart } = reload(value);
      assert.deepEqual([errors, needRestart, live.settings.http.maxHoldMs], [[], [], 5_000]);
    });
  });
}

it('refuses to leave the raising of the format to a command', () => {
  assert.throws(
    () => load('sutra.datasource.raise-format: by-command'),
    /is retired, and can only be on-use/,
  );
});

it('refuses the rules of an earlier release for uploads, and names the step of the upgrade', () => {
  for (const number of [3, 3.5, 4])
    assert.throws(() => load(`sutra.compat.edition: ${number}`), /can only be 5 or 6.*sutra db migrate/);
});
