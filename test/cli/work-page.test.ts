/** `docs/reference/work-command.md` has the command's own options, and the numbers that the program has. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { Command } from 'commander';
import { withEngineOptions } from '../../cli/client/engine-options.ts';
import { workCommand } from '../../cli/work/work-command.ts';

const page = readFileSync(new URL('../../docs/reference/work-command.md', import.meta.url), 'utf8');
const section = page.split(/^## /m).find((part) => part.startsWith('Options\n')) ?? '';

/** `docs/reference/cli.md` has these. */
const shared = withEngineOptions(new Command()).options.map(({ flags }) => flags);
const own = workCommand().options.filter(({ flags }) => !shared.includes(flags));

describe('docs/reference/work-command.md', () => {
  it('has the options', () => {
    const documented = [...section.matchAll(/^\| `(--[^`]*)`/gm)].map(([, flags = '']) => flags);
    const options = own.map(({ flags }) => flags);
    assert.ok(options.length > 0);
    assert.deepEqual(documented.toSorted(), options.toSorted());
  });

  it('has the defaults', () => {
    for (const { flags, defaultValue, defaultValueDescription } of own) {
      if (defaultValue === undefined) continue;
      const row = page.split('\n').find((line) => line.startsWith(`| \`${flags}\``)) ?? '';
      const shown = defaultValueDescription ?? String(defaultValue);
      assert.ok(row.includes(`\`${shown}\``), `${flags}: ${shown} in ${row}`);
    }
  });

  it('has what a command finds in its environment', () => {
    for (const name of ['TASK_ID', 'CHANNEL', 'INSTANCE_ID', 'IDEMPOTENCY_KEY', 'ATTEMPTS', 'RETRIES']) {
      assert.ok(page.includes(`\`SUTRA_${name}\``), name);
    }
  });
});
