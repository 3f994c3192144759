#!/usr/bin/env node
/** The `sutra` command. Each sub-command is a file of its own; exit codes are in docs/reference/cli.md. */
import { Command } from 'commander';
import { packageVersion } from '../base/package-version.ts';
import { readCommandLine } from './command-loaders.ts';
import { reportFailure } from './failure.ts';
import { overview } from './overview.ts';
import { acceptRetiredFlags } from './retired-flags.ts';

const program = new Command('sutra')
  .version(packageVersion())
  .configureHelp({ formatHelp: overview })
  .showHelpAfterError('(see sutra --help)');

try {
  const { commands, words } = await readCommandLine(process.argv.slice(2));
  for (const command of commands) program.addCommand(command);
  acceptRetiredFlags(program);
  await program.parseAsync(words, { from: 'user' });
} catch (error) {
  reportFailure(error);
}
