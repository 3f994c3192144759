/** Which command a command line reaches, and what the help lists. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { listedCommands, readCommandLine } from '../../cli/command-loaders.ts';
import { overview } from '../../cli/overview.ts';

describe('a command line', () => {
  for (const [line, loaded, parsed = line] of [
    ['instance', 'instance'],
    ['instance --help', 'instance'],
    ['help instance', 'instance'],
    ['help instance retry', 'instance', 'instance retry --help'],
    ['-- task list', 'task'],
    ['whoami', 'whoami'],
    ['lint orders', 'lint'],
  ]) {
    it(`"sutra ${line}" loads only the command ${loaded}`, async () => {
      const { commands, words } = await readCommandLine(line.split(' '));
      assert.deepEqual(
        commands.map((command) => command.name()),
        [loaded],
      );
      assert.equal(words.join(' '), parsed);
    });
  }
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

  it('has every command', async () => {
    const shown = [
      ...overview().matchAll(
        /^ {2}(\S+)|(?:sutra|,(?! explain)) (assess|explain|undeploy|import-instances|completion|whoami)/gm,
      ),
    ].map(([, row, last]) => row ?? last);
    assert.deepEqual(shown.sort(), (await listedCommands()).map((command) => command.name()).sort());
  });
});
