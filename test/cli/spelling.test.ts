/** Which command a command line reaches: by noun and verb, or by its former name. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { listedCommands, readCommandLine } from '../../cli/command-loaders.ts';
import { formerCommands, groupedCommands } from '../../cli/operate/commands.ts';
import { nouns } from '../../cli/operate/nouns.ts';
import { overview } from '../../cli/overview.ts';

const ID = '018f0001-0000-7000-8000-000000000099';

describe('the spelling of a command', () => {
  for (const [line, kind, parsed = line] of [
    [`instance ${ID}`, 'former'],
    [`instance --limit 5 --newest ${ID}`, 'former'],
    [`instance --api-key-env list ${ID}`, 'former'],
    [`instance ${ID} --help`, 'former'],
    [`-- task ${ID}`, 'former'],
    [`run ${ID} ${ID}`, 'former'],
    ['retry-task --all', 'former'],
    ['help retry-task', 'former'],
    ['principal billing', 'former'],
    ['principal create', 'former'],
    ['principal --url=http://127.0.0.1:1 update --json', 'former'],
    ['principal -- --odd', 'former'],
    ['instance', 'group'],
    ['instance --help', 'group'],
    ['help instance', 'group'],
    ['help instance retry', 'group', 'instance retry --help'],
    ['instance list', 'group'],
    [`instance show ${ID}`, 'group'],
    ['instance --url http://127.0.0.1:1 list', 'group', 'instance list --url http://127.0.0.1:1'],
    ['principal create list', 'group'],
    ['principal create --help', 'group'],
    ['principal list --all', 'group'],
    ['job enqueue mail', 'group'],
    [`dead-letter retry ${ID}`, 'group'],
    ['service pause pay', 'group'],
  ]) {
    it(`of "sutra ${line}" is the ${kind} one`, async () => {
      const { commands, words } = await readCommandLine(line.split(' '));
      assert.deepEqual(
        commands.map((command) => (command.commands.length > 0 ? 'group' : 'former')),
        [kind],
      );
      assert.equal(words.join(' '), parsed);
    });
  }

  it('changes nothing but the name', () => {
    const [groups, formers] = [groupedCommands(), formerCommands()];
    const helpOf = (commands, name) =>
      commands
        .find((command) => command.name() === name)
        .helpInformation()
        .replace(/^.*?\[options\]/, '');
    for (const group of groups.filter((command) => command.name() in nouns)) {
      for (const [verb, former] of Object.entries(nouns[group.name()].verbs)) {
        if (former !== null) assert.equal(helpOf(group.commands, verb), helpOf(formers, former));
      }
    }
  });
});

describe('sutra --help', () => {
  it('fits one screen', () => {
    const lines = overview().trimEnd().split('\n');
    assert.ok(lines.length <= 45, `${lines.length} lines`);
    assert.deepEqual(
      lines.filter((line) => line.length > 100),
      [],
    );
  });

  it('has every command, and no former name', async () => {
    const shown = [
      ...overview().matchAll(
        /^ {2}(\S+)|(?:sutra|,(?! explain)) (assess|explain|undeploy|import-instances|completion|whoami)/gm,
      ),
    ].map(([, row, last]) => row ?? last);
    assert.deepEqual(shown.sort(), (await listedCommands()).map((command) => command.name()).sort());
  });
});
