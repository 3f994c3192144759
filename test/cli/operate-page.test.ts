/** `docs/reference/cli.md` has every command for a running engine, and says which takes which filter. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { operateCommands } from '../../cli/operate/commands.ts';
import { nouns } from '../../cli/operate/nouns.ts';

const page = readFileSync(new URL('../../docs/reference/cli.md', import.meta.url), 'utf8');
const sectionOf = (title) => page.split(/^## /m).find((part) => part.startsWith(`${title}\n`)) ?? '';
const section = sectionOf('Commands for a running engine');
const commands = operateCommands();
/** Explained in words, not in the table of filters. */
const otherOptions: ReadonlySet<string> = new Set([
  ...['--url', '--api-key-env', '--header', '--json'],
  ...['--token-url', '--client-id', '--client-secret-env', '--token-scope', '--token-audience'],
  ...['--grant', '--group', '--no-groups', '--subject', '--no-subject', '--name', '--disable', '--enable'],
  ...['--backoff', '--expires', '--actor', '--target', '--after', '--before'],
  ...['--all', '--limit', '--cursor', '--dry-run', '--concurrency', '--reason', '--retries'],
  ...['--result', '--error-code', '--error-message', '--include-once', '--detach', '--stop-when-failing'],
  ...['--from', '--to', '--token', '--variables', '--summary', '--map', '--newest', '--user'],
]);

/** The cells of each row of the table whose head begins with the word. */
function tableOf(head: string): readonly (readonly string[])[] {
  const lines = section.split('\n');
  const from = lines.findIndex((line) => line.startsWith(`| ${head}`) && line.includes('`instance list`'));
  assert.ok(from >= 0, `a table of ${head}`);
  const length = lines.slice(from).findIndex((line) => !line.startsWith('|'));
  return lines.slice(from, from + length).map((line) =>
    line
      .split('|')
      .slice(1, -1)
      .map((cell) => cell.trim()),
  );
}

describe('docs/reference/cli.md, for a running engine,', () => {
  it('has each command with its former name', () => {
    const rows = section.matchAll(/^\| `sutra ([a-z-]+(?: [a-z-]+)?).*\| (?:`([a-z-]+)`)? *\|$/gm);
    const formerName = ([noun, verb]) => nouns[noun]?.verbs[verb] ?? '';
    assert.deepEqual(
      [...rows].map(([, name, former = '']) => `${name}, ${former}`).sort(),
      commands.map((command) => `${command.name()}, ${formerName(command.name().split(' '))}`).sort(),
    );
  });

  it('has the options that all have', () => {
    const rows = sectionOf('Connecting to an engine') + section;
    for (const option of ['--url <url>', '--header <header>', '--api-key-env <name>', '--json']) {
      assert.ok(rows.includes(`| \`${option}\``), option);
      for (const command of commands) {
        assert.ok(
          command.options.some(({ flags }) => flags === option),
          command.name(),
        );
      }
    }
  });

  it('says which command takes which filter', () => {
    const [head = [], , ...rows] = tableOf('filter');
    const documented = new Set<string>();
    for (const [flags = '', ...cells] of rows) {
      for (const [option] of flags.matchAll(/--[a-z-]+/g)) {
        cells.forEach((cell, index) => {
          const name = head[index + 1]?.replaceAll('`', '') ?? '';
          if (cell === 'yes') documented.add(`${name} ${option}`);
        });
      }
    }
    const isInTable = (command) => head.includes(`\`${command.name()}\``);
    for (const command of commands.filter((each) => !isInTable(each))) {
      for (const { long } of command.options.filter((option) => !otherOptions.has(option.long)))
        assert.ok(section.includes(`\`${long}`), `${command.name()} ${long} is documented`);
    }
    const taken = commands.filter(isInTable).flatMap((command) =>
      command.options
        .map(({ long }) => long ?? '')
        .filter((long) => !otherOptions.has(long))
        .map((long) => `${command.name()} ${long}`),
    );
    assert.ok(taken.length > 20);
    // A row of two filters is for either of them.
    const known = new Set(taken);
    for (const each of known) assert.ok(documented.has(each), `${each} is documented`);
    for (const each of documented) {
      assert.ok(known.has(each) || /--status|--state/.test(each), `${each} is no option`);
    }
  });
});
