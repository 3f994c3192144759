/** Arranges the commands for a running engine under their nouns, as `nouns.ts` says. */
import type { Command } from 'commander';
import { InvariantError } from '../../base/invariant-error.ts';
import { ceilingsCommand } from './ceilings-command.ts';
import { changeCommands } from './change-commands.ts';
import { bareCommand } from './command.ts';
import { contractCommands } from './contract-commands.ts';
import { eraseCommands } from './erase-command.ts';
import { explainCommand } from './explain-command.ts';
import { listCommands } from './list-commands.ts';
import { migrateCommand } from './migrate-command.ts';
import { moveCommand } from './move-command.ts';
import { nouns } from './nouns.ts';
import { operationCommands } from './operations/commands.ts';
import { pauseCommands } from './operations/pause-commands.ts';
import { rerunCommand } from './operations/rerun-command.ts';
import { retryCommand } from './operations/retry-command.ts';
import { principalCommands } from './principal-commands.ts';
import { releaseCommands } from './release-commands.ts';
import { repairCommands } from './repair-commands.ts';
import { runCommands } from './run-commands.ts';
import { serviceCommands } from './service-commands.ts';
import { setCommand } from './set-command.ts';
import {
  deadLetterCommand,
  holdCommand,
  instanceCommand,
  revealCommand,
  taskCommand,
} from './show-commands.ts';
import { tenantListCommand } from './tenants/list-command.ts';
import { tenantRemovalCommands } from './tenants/removal-commands.ts';
import {
  fireTimerCommand,
  pauseTimerStartCommands,
  runTimerStartCommand,
  setTimerCommand,
  skipTimerStartCommand,
} from './timer-command.ts';
import { timingsCommand } from './timings-command.ts';
import { userTaskCommands } from './user-task-commands.ts';

/** Creates all commands for a running engine anew. Each has its full spelling as its name, such as `task show`. */
function operateCommands(): readonly Command[] {
  return [
    ...listCommands(),
    instanceCommand(),
    timingsCommand(),
    explainCommand(),
    revealCommand(),
    taskCommand(),
    deadLetterCommand(),
    holdCommand(),
    setCommand(),
    moveCommand(),
    fireTimerCommand(),
    setTimerCommand(),
    runTimerStartCommand(),
    skipTimerStartCommand(),
    ...pauseTimerStartCommands(),
    migrateCommand(),
    retryCommand(),
    ...pauseCommands(),
    rerunCommand(),
    ...repairCommands(),
    ...changeCommands(),
    ...eraseCommands(),
    ...tenantRemovalCommands(),
    ...operationCommands(),
    ...userTaskCommands(),
    ...runCommands(),
    ...principalCommands(),
    ...releaseCommands(),
    ...contractCommands(),
    ...serviceCommands(),
    ceilingsCommand(),
    tenantListCommand(),
  ];
}

/** Returns a command for each noun, with its verbs as sub-commands, and the few commands that are a single word. */
export function groupedCommands(): readonly Command[] {
  const commands = operateCommands();
  const groups = Object.entries(nouns).map(([noun, { description, verbs }]) => {
    const group = bareCommand(noun).description(description).helpCommand(false);
    for (const verb of verbs) group.addCommand(renamed(commands, `${noun} ${verb}`, verb));
    return group;
  });
  return [...groups, ...commands.filter((command) => command.parent === null)];
}

function renamed(commands: readonly Command[], spelling: string, name: string): Command {
  const command = commands.find((each) => each.name() === spelling);
  if (command === undefined) throw new InvariantError(`no command is named ${spelling}`);
  return command.name(name);
}
