/**
 * The sub-commands, each loaded only when it is asked for: to load all of them takes a second, which whoever runs one of
 * them in a loop would wait for every time.
 */
import type { Command } from 'commander';

/** In the order in which they are listed. */
const loaders: ReadonlyMap<string, () => Promise<Command>> = new Map([
  ['serve', async () => (await import('./serve-command.ts')).serveCommand()],
  ['create', async () => (await import('./create-command.ts')).createCommand()],
  ['lint', async () => (await import('./lint-command.ts')).lintCommand()],
  ['simulate', async () => (await import('./simulate-command.ts')).simulateCommand()],
  ['convert', async () => (await import('./convert-command.ts')).convertCommand()],
  ['decide', async () => (await import('./decide-command.ts')).decideCommand()],
  ['deploy', async () => (await import('./deploy-command.ts')).deployCommand()],
  ['config', async () => (await import('./config-command.ts')).configCommand()],
  ['db', async () => (await import('./db-command.ts')).dbCommand()],
  ['work', async () => (await import('./work/work-command.ts')).workCommand()],
]);

/**
 * What is needed to parse a command line.
 * @param word its first: the name of a command, or anything else, for which all are needed to help or to suggest one
 */
export async function commandsFor(word: string | undefined): Promise<readonly Command[]> {
  if (word === '--version' || word === '-V') return [];
  const load = word === undefined ? undefined : loaders.get(word);
  if (load !== undefined) return [await load()];
  const operating = (await import('./operate/commands.ts')).operateCommands();
  if (operating.some((command) => command.name() === word)) return operating;
  const others = await Promise.all([...loaders.values()].map((loadOne) => loadOne()));
  return [...others, ...operating];
}
