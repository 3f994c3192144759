/** Loads each sub-command on demand. Loading all of them takes a second, which a script would pay on every call. */
import type { Command } from 'commander';

const loaders: ReadonlyMap<string, () => Promise<Command>> = new Map([
  ['serve', async () => (await import('./serve-command.ts')).serveCommand()],
  ['create', async () => (await import('./create-command.ts')).createCommand()],
  ['dev', async () => (await import('./dev/dev-command.ts')).devCommand()],
  ['types', async () => (await import('./dev/types-command.ts')).typesCommand()],
  ['lint', async () => (await import('./lint-command.ts')).lintCommand()],
  ['simulate', async () => (await import('./simulate-command.ts')).simulateCommand()],
  ['convert', async () => (await import('./convert-command.ts')).convertCommand()],
  ['assess', async () => (await import('./assess/assess-command.ts')).assessCommand()],
  ['decide', async () => (await import('./decide-command.ts')).decideCommand()],
  ['deploy', async () => (await import('./deploy-command.ts')).deployCommand()],
  ['import-instances', async () => (await import('./import/import-command.ts')).importCommand()],
  ['export', async () => (await import('./export/export-command.ts')).exportCommand()],
  ['undeploy', async () => (await import('./undeploy-command.ts')).undeployCommand()],
  ['explain', async () => (await import('./explain-command.ts')).explainCommand()],
  ['config', async () => (await import('./config-command.ts')).configCommand()],
  ['db', async () => (await import('./db-command.ts')).dbCommand()],
  ['split', async () => (await import('./split-command.ts')).splitCommand()],
  ['work', async () => (await import('./work/work-command.ts')).workCommand()],
  ['completion', async () => (await import('./completion-command.ts')).completionCommand(listedCommands)],
]);

/** The tree of commands as the help shows it. */
export async function listedCommands(): Promise<readonly Command[]> {
  const { groupedCommands } = await import('./operate/commands.ts');
  return [...(await Promise.all([...loaders.values()].map((load) => load()))), ...groupedCommands()];
}

export interface CommandLine {
  /** Only the commands that are needed to parse the words are loaded. */
  readonly commands: readonly Command[];
  readonly words: readonly string[];
}

/** @param words the arguments after `sutra` */
export async function readCommandLine(words: readonly string[]): Promise<CommandLine> {
  const [name = '', ...rest] = words;
  if (['--version', '-V', '--help', '-h'].includes(name)) return { commands: [], words };
  if (name === '--' && rest[0] !== undefined) {
    const line = await readCommandLine(rest);
    return { commands: line.commands, words: [name, ...line.words] };
  }
  if (name === 'help' && rest[0] !== undefined) {
    const { commands } = await readCommandLine(rest.slice(0, 1));
    const hasVerb = commands.length === 1 && commands[0]?.commands.some((verb) => verb.name() === rest[1]);
    return { commands, words: hasVerb === true ? [...rest.slice(0, 2), '--help'] : words };
  }
  const load = loaders.get(name);
  if (load !== undefined) return { commands: [await load()], words };
  const { groupedCommands } = await import('./operate/commands.ts');
  const found = groupedCommands().find((command) => command.name() === name);
  // An unknown word needs all commands, so that the nearest can be suggested.
  return { commands: found === undefined ? await listedCommands() : [found], words };
}
