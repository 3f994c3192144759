/** The page `docs/reference/commands.md`, from the tree of commands that `sutra help` shows. */
import { Help, type Command } from 'commander';
import { listedCommands } from '../../cli/command-loaders.ts';
import { GENERATED, line, prose } from './markdown.ts';

const INTRODUCTION = `\`sutra help <command> [verb]\` prints the same. [The command line](cli.md) explains filters, output and exit codes.`;

const help = new Help();
const table = (rows: readonly string[]): string[] =>
  rows.length === 0 ? [] : [[line('argument or option', 'meaning'), line('---', '---'), ...rows].join('\n')];

function rowsOf(command: Command): string[] {
  const row = (term: string, meaning: string): string => line(`\`${term}\``, prose(meaning));
  return [
    ...command.registeredArguments.map((each) => row(each.name(), help.argumentDescription(each))),
    ...command.options
      .filter((each) => !each.hidden)
      .map((each) => row(each.flags, help.optionDescription(each))),
  ];
}

export async function commandsPage(): Promise<string> {
  const commands = (await listedCommands()).flatMap((each) =>
    each.commands.length > 0 && each.options.length === 0 ? each.commands : [each, ...each.commands],
  );
  // `whoami` has no options but those of every command for a running engine.
  const shared = commands.filter((each) => each.name() === 'whoami').flatMap(rowsOf);
  const sections = commands.flatMap((command) => {
    const noun = command.parent?.name() ?? '';
    const name = `${noun} ${command.name()}`.trim();
    const rows = rowsOf(command);
    const own = rows.filter((row) => !shared.includes(row));
    const sharedCount = rows.length - own.length;
    const isConnecting = sharedCount >= shared.length - 1;
    const lacked = shared
      .filter((row) => !rows.includes(row))
      .map((row) => `, except ${row.split(' | ')[0]?.slice(2) ?? ''}`);
    return [
      `## ${name}`,
      `\`${`sutra ${name} ${command.usage()}`.trim()}\``,
      prose(command.description()) +
        (isConnecting ? ` It takes the [shared options](#shared-options)${lacked.join('')}.` : ''),
      ...table(isConnecting ? own : rows),
    ];
  });
  return (
    ['# Commands', GENERATED, INTRODUCTION, '## Shared options', ...table(shared), ...sections].join('\n\n') +
    '\n'
  );
}
