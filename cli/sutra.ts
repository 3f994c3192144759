#!/usr/bin/env node
/** The `sutra` command. Each sub-command is a file of its own; exit codes are in docs/reference/cli.md. */
import { Command } from 'commander';
import { commandsFor } from './command-loaders.ts';
import { reportFailure } from './failure.ts';
import { packageVersion } from './version.ts';

const program = new Command('sutra')
  .description('A BPMN workflow engine whose work is pulled by workers.')
  .version(packageVersion())
  .showHelpAfterError('(see sutra --help)');

try {
  for (const command of await commandsFor(process.argv[2])) program.addCommand(command);
  await program.parseAsync();
} catch (error) {
  reportFailure(error);
}
