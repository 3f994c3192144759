import { Option, type Command } from 'commander';
import { retiredFlags } from '../config/retired.ts';

/** Lets the loaded commands accept their retired flags, which no help lists and no action reads. */
export function acceptRetiredFlags(program: Command): void {
  for (const { command, name } of retiredFlags)
    findCommand(program, command.split(' '))?.addOption(new Option(name).hideHelp());
}

function findCommand(parent: Command, [word, ...rest]: readonly string[]): Command | undefined {
  if (word === undefined) return parent;
  const command = parent.commands.find((each) => each.name() === word);
  return command && findCommand(command, rest);
}
