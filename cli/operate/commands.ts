/** The commands that talk to a running engine, in the order in which they are listed. */
import type { Command } from 'commander';
import { changeCommands } from './change-commands.ts';
import { contractCommands } from './contract-commands.ts';
import { listCommands } from './list-commands.ts';
import { migrateCommand } from './migrate-command.ts';
import { moveCommand } from './move-command.ts';
import { principalCommands } from './principal-commands.ts';
import { releaseCommands } from './release-commands.ts';
import { runCommands } from './run-commands.ts';
import { serviceCommands } from './service-commands.ts';
import { deadLetterCommand, instanceCommand, taskCommand } from './show-commands.ts';
import { userTaskCommands } from './user-task-commands.ts';

export function operateCommands(): readonly Command[] {
  return [
    ...listCommands(),
    instanceCommand(),
    taskCommand(),
    deadLetterCommand(),
    moveCommand(),
    migrateCommand(),
    ...changeCommands(),
    ...userTaskCommands(),
    ...runCommands(),
    ...principalCommands(),
    ...releaseCommands(),
    ...contractCommands(),
    ...serviceCommands(),
  ];
}
